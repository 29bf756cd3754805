package container

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// apacheClusterID is the default cluster ID of Apache's image.
const apacheClusterID = "5L6g3nShT-eMCtK--X86sw"

// container holds the state of a starting container.
type container struct {
	Host
	env      Environ
	kind     Kind
	apache   bool // started like Apache's image
	signals  chan os.Signal
	exitCode int // of the server or service that launch has run

	hostname     string
	mounts       mounts
	zooKeeperDir string            // data directory of a ZooKeeperReplacement; "" selects a mounted volume
	fromFile     map[string]string // variable → property of a mounted file that set it
	additions    string            // the lines that a script has appended to the generated properties
	edited       string            // a copy of the generated properties that a script has changed
	arguments    []string          // the file of zookeeper-server-start
	prepared     bool
	translation  *translation      // maps variables back to the user's names in errors
	properties   map[string]string // nil until determined
	scramUsers   []scramUser       // from Bitnami's variables
	file         string            // path of the properties file
}

// newContainer parses the command line, which may set variables, and the environment.
func newContainer(args []string, host Host, signals chan os.Signal) (*container, error) {
	c := &container{Host: host, env: ParseEnviron(host.Environ), signals: signals, fromFile: map[string]string{}}

	if len(args) > 1 && args[0] == "--image" {
		c.apache = args[1] == "apache"
		args = args[2:]
	}

	if len(args) > 0 {
		c.println("===> Overriding env params with args ...")
	}
	for _, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		if !ok || name == "" {
			return nil, fmt.Errorf("%s is not of the form NAME=VALUE", arg)
		}
		c.env[name] = value
		if err := host.Setenv(name, value); err != nil {
			return nil, err
		}
	}

	var err error
	if c.hostname, err = os.Hostname(); err != nil {
		return nil, err
	}
	c.mounts = readMounts("/proc/self/mountinfo")
	if err := c.readFiles(existing(mountedFiles)); err != nil {
		return nil, err
	}
	return c, c.translate(dockerHost{hostname: c.hostname, resolvConf: "/etc/resolv.conf", socket: engineSocket})
}

// system gives config providers access to the process environment and the file system.
var system = config.Sources{Env: os.LookupEnv, File: textfile.Read}

// translate converts the variables of other images into Confluent's.
func (c *container) translate(host containerHost) error {
	id := c.env[clusterIDVariable]
	t, err := translate(c.env, host)
	if err != nil {
		return err
	}

	maps.Copy(t.originalNames, c.fromFile)
	c.translation = t
	c.env = t.env
	c.kind = t.kind()
	if c.env[clusterIDVariable] != id { // the server reads it from the process environment
		return c.Setenv(clusterIDVariable, c.env[clusterIDVariable])
	}
	return nil
}

// readMounted uses the properties of a mounted file for variables that are not set. If the file is Bitnami's,
// KAFKA_CFG_ variables are ignored.
func (c *container) readMounted(path string) error {
	if path == "" {
		return nil
	}
	props, err := config.ParseFile(path)
	if err != nil {
		return err
	}

	if path == bitnamiFile {
		maps.DeleteFunc(c.env, func(name, _ string) bool { return strings.HasPrefix(name, bitnamiPrefix) })
	}
	if props["listeners"] == "" && props["advertised.listeners"] == "" {
		props["listeners"] = "PLAINTEXT://:" + clientPort // Kafka's default
	}

	for name, value := range props {
		variable := variableOf(name)
		bitnamiVariable := bitnamiPrefix + strings.TrimPrefix(variable, prefix)
		if !c.env.has(variable) && !c.env.has(bitnamiVariable) {
			c.env[variable] = value
			c.fromFile[variable] = name
		}
	}
	return nil
}

// run performs all steps, like the entry points of the original images.
func (c *container) run() error {
	c.println("===> User")
	c.println(whoami())
	c.println("===> Configuring ...")
	if err := c.configure(); err != nil {
		return err
	}

	if !c.kind.isClient() {
		c.println("===> Running preflight checks ... ")
		if err := c.prepare(); err != nil {
			return err
		}
	}

	c.println("===> Launching ... ")
	return c.launch()
}

// configure checks the environment and writes the properties.
func (c *container) configure() error {
	if err := check(c.env, c.kind); err != nil {
		return c.translation.withUserNames(err)
	}
	if c.kind == KRaft {
		c.println("Running in KRaft mode...")
	}
	c.println("This container is a " + string(c.kind) + ".")

	for _, note := range c.translation.notes {
		c.log("WARN", note)
	}
	if voters := "KAFKA_CONTROLLER_QUORUM_VOTERS"; c.kind == ZooKeeperBroker && c.env.has(voters) {
		c.log("WARN", "Ignoring "+c.translation.nameOf(voters)+" because "+zooKeeperConnect+" is set and KAFKA_PROCESS_ROLES is not")
	}
	if without := ignored(c.env); without != nil {
		c.info("Ignoring JVM settings because brolga does not run on the JVM: " + strings.Join(without, ", "))
	}
	agent := regexp.MustCompile(exporterAgent)
	for _, name := range c.env.names() {
		if agent.MatchString(c.env[name]) {
			c.log("WARN", "Ignoring the jmx_exporter agent in "+name+", so its scrapes will fail. Scrape brolga's metrics.listener "+
				"instead, which on a node is "+c.env.or("KAFKA_METRICS_LISTENER", "port 9404"))
		}
	}
	if _, invalid := levels(c.env); invalid != nil {
		c.info("Ignoring invalid log level settings: " + strings.Join(invalid, ", "))
	}

	if c.kind.isClient() {
		return nil
	}
	if err := c.readProperties(); err != nil {
		return err
	}
	var text bytes.Buffer
	if err := WriteProperties(&text, c.properties); err != nil {
		return err
	}
	text.WriteString(generatedEnd + c.additions)

	c.file = propertiesFile
	// err stays set if propertiesFile is not tried, so that the other file is used then too.
	err := errors.ErrUnsupported
	if c.kind != ZooKeeperReplacement && c.mounts.writes(c.file) {
		err = os.WriteFile(c.file, text.Bytes(), 0o600)
	}
	if err != nil { // the file is mounted, owned by another user, or on a read-only file system
		c.file = c.otherFile()
		err = os.WriteFile(c.file, text.Bytes(), 0o600)
	}
	return err
}

// otherFile returns the path of the properties if propertiesFile is not writable. A ZooKeeperReplacement uses a different name,
// because a broker may run in the same container.
func (c *container) otherFile() string {
	name := filepath.Base(propertiesFile)
	if c.kind == ZooKeeperReplacement {
		name = "controller.properties"
	}
	return filepath.Join(os.TempDir(), name)
}

// findFile locates the properties file that an earlier process wrote when the steps of run are invoked separately, and
// creates it if there is none.
func (c *container) findFile() error {
	if c.file != "" {
		return nil
	}

	for _, path := range []string{propertiesFile, c.otherFile()} {
		if text, err := textfile.Read(path); err == nil && c.mounts.writes(path) && !strings.HasPrefix(string(text), imageDefaults) {
			c.file = path
			return nil
		}
	}
	return c.configure()
}

// readProperties computes the properties on first use.
func (c *container) readProperties() error {
	if c.properties != nil {
		return nil
	}

	// The node ID of a formatted directory is an input to the properties, so the directories are determined first.
	node := nodeContext{hostname: c.hostname, dataDir: c.mounts.brokerDir(isFormatted), zooKeeperDir: c.zooKeeperDir}
	if node.zooKeeperDir == "" {
		node.zooKeeperDir = c.mounts.dir(zooKeeperVolumes)
	}
	dirs := propertiesOf(c.env)
	if len(dirsOf(dirs)) == 0 {
		dirs = map[string]string{"log.dirs": node.dataDir}
	}
	stored, err := readStoredIdentity(dirs)
	if err != nil {
		return err
	}
	node.storedID = stored.nodeID
	node.formatted = stored.clusterID != ""

	props, err := properties(c.env, c.kind, node)
	if err := cmp.Or(err, c.checkProtections()); err != nil {
		return err
	}
	if c.kind != ZooKeeperReplacement {
		if err := errors.Join(readSecrets(props, textfile.Read), c.findJAAS(props), readJAAS(c.env, props, textfile.Read)); err != nil {
			return err
		}
	}
	if c.translation.bitnami && c.kind != ZooKeeperReplacement {
		if c.scramUsers, err = bitnamiSecurity(c.env, props, textfile.Read); err != nil {
			return err
		}
	}

	// The server's own validation runs here, so that its errors can name the user's variables.
	if _, err := config.LoadFrom(maps.Clone(props), nil, system); err != nil {
		return c.translation.withUserNames(err)
	}

	resolved, err := config.Properties(props).Resolve(system)
	if err != nil {
		return err
	}
	for _, key := range []string{"log.dirs", "log.dir"} { // prepare needs the resolved paths before the server starts
		if _, set := props[key]; set {
			props[key] = resolved[key]
		}
	}
	c.properties = props
	return nil
}

// prepare checks that the data directories are writable, and formats them if needed.
func (c *container) prepare() error {
	c.prepared = true
	if err := c.readProperties(); err != nil {
		return err
	}

	for _, dir := range dirsOf(c.properties) {
		c.println("===> Check if " + dir + " is writable ...")
		if err := writable(dir); err != nil {
			return fmt.Errorf("%w%s\nCommand [/usr/local/bin/dub path %s writable] FAILED !", err, ownerAdvice(dir), dir)
		}
	}

	if _, err := parseTopics(c.env); err != nil {
		return c.translation.withUserNames(err)
	}

	stored, err := readStoredIdentity(c.properties)
	if err != nil {
		return err
	}
	// The ID is checked even if nothing is left to format, so that a mismatch with the stored one is reported.
	id, err := c.clusterID(stored)
	if err != nil || stored.allFormatted || id == "" {
		return err
	}

	cfg, err := config.LoadFrom(maps.Clone(config.Properties(c.properties)), nil, system)
	if err != nil {
		return err
	}
	if err := c.checkRestore(cfg, id); err != nil {
		return err
	}
	c.println("===> Using provided cluster id " + id + " ...")
	return c.format(cfg, id, stored)
}

// checkRestore rejects the ID of the cluster whose backup this node is to restore. The server would reject it too, but only after
// the directories had been formatted with it.
func (c *container) checkRestore(cfg *config.Static, id string) error {
	plan, err := clusterrestore.ReadPlan(vfs.OS, cfg.MetadataLogDir())
	if plan != nil && logdir.SameClusterID(plan.SourceClusterID, id) {
		return fmt.Errorf("This node is to restore a backup of cluster %s, and cannot have that cluster's ID. Set %s to a new ID from "+
			"kafka-storage random-uuid, the same on every node", id, c.translation.nameOf(clusterIDVariable))
	}
	return err
}

// clusterID returns the cluster ID to format with, or "" if the server generates one.
func (c *container) clusterID(stored storedIdentity) (string, error) {
	wanted := strings.TrimSpace(c.env[clusterIDVariable])
	switch {
	case stored.clusterID != "" && wanted != "" && !logdir.SameClusterID(wanted, stored.clusterID):
		return "", fmt.Errorf("Invalid cluster.id in: %s. Expected %s, but read %s",
			strings.Join(dirsOf(c.properties), ","), wanted, stored.clusterID)
	case stored.clusterID != "":
		return stored.clusterID, nil
	case wanted != "":
		return wanted, nil
	case c.kind == ZooKeeperReplacement && strings.Contains(c.properties["controller.quorum.voters"], ","):
		// Several controllers have to be formatted with the same ID, and the Compose file of a ZooKeeper ensemble has none.
		return agreedClusterID(c.properties["controller.quorum.voters"]), nil
	case c.kind == ZooKeeperBroker:
		return c.controllerClusterID()
	case c.kind == KRaft && c.apache:
		return apacheClusterID, nil
	}

	// Without a given ID, a node can start only if it is the whole quorum.
	cfg, err := config.LoadFrom(maps.Clone(config.Properties(c.properties)), nil, system)
	if err != nil {
		return "", err
	}
	quorum := cfg.Voters()
	soleVoter := len(quorum) == 1 && quorum[0].ID == cfg.NodeID()
	if cfg.IsStandalone() || soleVoter {
		if c.scramUsers != nil {
			return bootstrap.NewUUID().String(), nil // only kafka-storage can add users
		}
		return "", nil
	}
	return "", missingVariable(c.translation.nameOf(clusterIDVariable))
}

// controllerClusterID fetches the cluster ID from the controllers that replace ZooKeeper.
func (c *container) controllerClusterID() (string, error) {
	addresses, err := ensembleAddresses(c.env[zooKeeperConnect])
	if err != nil {
		return "", err
	}
	seconds, err := strconv.ParseUint(c.env.or("KAFKA_CUB_ZK_TIMEOUT", "40"), 10, 16)
	if err != nil {
		return "", fmt.Errorf("Invalid number of seconds in KAFKA_CUB_ZK_TIMEOUT: %s", c.env["KAFKA_CUB_ZK_TIMEOUT"])
	}

	c.println("===> Check if Zookeeper is healthy ...")
	ctx, cancel := signal.NotifyContext(context.Background(), stopsignal.All()...)
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, time.Duration(seconds)*time.Second)
	defer cancel()
	return fetchClusterID(ctx, addresses)
}

// format runs kafka-storage format.
func (c *container) format(cfg *config.Static, id string, stored storedIdentity) error {
	if err := c.findFile(); err != nil {
		return err
	}
	args := []string{"kafka-storage", "format", "--ignore-formatted", "--cluster-id", id, "-c", c.file}
	if cfg.HasRole(config.RoleController) && len(cfg.Voters()) == 0 && !cfg.IsStandalone() {
		// The server finds the existing quorum, or agrees on a new one with the other controllers if it has never had data.
		args = append(args, "--no-initial-controllers")
		if stored.clusterID == "" {
			if err := bootstrap.MarkVotersUndecided(vfs.OS, cfg.MetadataLogDir()); err != nil {
				return err
			}
		}
	}

	if isOneOf("controller", c.properties["process.roles"]) {
		for _, u := range c.scramUsers {
			args = append(args, "--add-scram", fmt.Sprintf("%s=[name=%s,password=%s]", u.mechanism, u.name, u.password))
		}
	}

	if code := c.Tool(c.Stdout, c.Stderr, args...); code != 0 {
		return fmt.Errorf("Command [kafka-storage format] FAILED !")
	}
	return nil
}

// writable checks that this user may create files in a directory, or may create the directory. It writes nothing, so it
// also passes on a full disk.
func writable(dir string) error {
	err := unix.Access(dir+"/.", unix.W_OK|unix.X_OK) // the "/." suffix makes the check fail for a regular file
	if parent := filepath.Dir(dir); errors.Is(err, os.ErrNotExist) && parent != dir {
		return writable(parent)
	}
	if err != nil {
		return &os.PathError{Op: "access", Path: dir, Err: err}
	}
	return nil
}

// ownerAdvice returns advice for a data directory that another user has formatted, as in Bitnami's image, or else "".
func ownerAdvice(dir string) string {
	var st unix.Stat_t
	if unix.Stat(filepath.Join(dir, "meta.properties"), &st) != nil || int(st.Uid) == os.Getuid() {
		return ""
	}
	return fmt.Sprintf(". The data belongs to user %d: run the container with --user %[1]d:%d (user: \"%[1]d:%[2]d\" in a Compose file)",
		st.Uid, st.Gid)
}

// whoami returns the user and group in the format of id(1).
func whoami() string {
	text := fmt.Sprintf("uid=%d", os.Getuid())
	if u, err := user.Current(); err == nil {
		text += "(" + u.Username + ")"
	}
	return text + fmt.Sprintf(" gid=%d", os.Getgid())
}

// println prints a plain line, as the scripts of the original images do.
func (c *container) println(text string) { fmt.Fprintln(c.Stdout, text) }

// info prints an INFO line in the server's log format.
func (c *container) info(text string) { c.log("INFO", text) }

func (c *container) log(level, text string) {
	fmt.Fprintf(c.Stdout, "[%s] %s %s (brolga.container)\n", time.Now().Format("2006-01-02 15:04:05,000"), level, text)
}
