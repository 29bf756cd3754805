package cluster

import (
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// RunMetadataQuorum runs kafka-metadata-quorum.
func RunMetadataQuorum(env *process.Env, args []string) int {
	parser := newQuorumArgs()
	given, err := parser.Parse(args)
	if err != nil {
		return parser.Stop(env, err)
	}

	t := &quorumTool{env: env, args: parser, given: given}
	if err := t.run(); err != nil {
		return argparse.ArgsExitCode(env, err)
	}
	return 0
}

// quorumTool holds the state of one invocation of kafka-metadata-quorum.
type quorumTool struct {
	env    *process.Env
	args   *quorumArgs
	given  *argparse.Result
	props  connection.Props
	admin  *adminclient.Client // connected to the brokers or to the active controller
	quorum *adminclient.Controllers
}

func (t *quorumTool) run() error {
	var err error
	if t.props, err = t.readConfig(); err != nil {
		return err
	}
	if err := t.check(); err != nil {
		return err
	}

	switch t.given.Parser {
	case t.args.add:
		return t.addController()
	case t.args.remove:
		return t.removeController()
	}

	if err := t.open(); err != nil {
		return err
	}
	defer t.Close()

	if t.given.Has(t.args.replication) {
		return t.describeReplication()
	}
	return t.describeStatus()
}

func (t *quorumTool) readConfig() (connection.Props, error) {
	path := t.given.Value(t.args.config)
	if path == "" {
		return connection.Props{}, nil
	}
	if _, err := os.Stat(path); err != nil {
		return nil, process.Terse("Properties file " + path + " does not exist.")
	}
	return connection.LoadProps(path)
}

// check rejects option combinations that the subcommand does not allow.
func (t *quorumTool) check() error {
	status, replication := t.given.Has(t.args.status), t.given.Has(t.args.replication)
	switch {
	case t.given.Parser == t.args.add && !t.given.Has(t.args.config):
		return process.Terse("You must supply the configuration file of the controller you are adding when using add-controller.")
	case t.given.Parser != t.args.describe: // the remaining cases are about describe
	case status && replication:
		return process.Terse("Only one of --status or --replication should be specified with describe sub-command")
	case status && t.given.Has(t.args.human):
		return process.Terse("The option --human-readable is only supported along with --replication")
	case !status && !replication:
		return process.Terse("One of --status or --replication must be specified with describe sub-command")
	}
	return nil
}

// open connects to the brokers or, with --bootstrap-controller, to the active controller. If it fails, there is nothing to close.
func (t *quorumTool) open() error {
	var err error
	if t.given.Has(t.args.server) {
		t.admin, err = adminclient.New(t.env, t.props, t.given.Value(t.args.server))
		return err
	}

	if t.quorum, err = adminclient.OpenControllers(t.env, t.props, t.given.Value(t.args.controller)); err != nil {
		return err
	}
	if t.admin, err = t.quorum.Active(); err != nil {
		t.quorum.Close()
	}
	return err
}

func (t *quorumTool) Close() {
	if t.quorum != nil {
		t.quorum.Close()
	} else {
		t.admin.Close()
	}
}

func (t *quorumTool) clusterID() (string, error) {
	if t.quorum != nil {
		return t.quorum.Cluster.ID, nil
	}
	cluster, err := t.admin.DescribeCluster(adminclient.ClusterQuery{})
	if err != nil {
		return "", java.ExecutionFailed(err)
	}
	return cluster.ID, nil
}

// removeController removes a voter from the quorum (KIP-853).
func (t *quorumTool) removeController() error {
	id := int32(t.given.Number(t.args.controllerID))
	if id < 0 {
		return process.Terse(fmt.Sprintf("Invalid negative --controller-id: %d", id))
	}
	directory, err := parseDirectoryID(t.given.Value(t.args.directoryID))
	if err != nil {
		return process.Terse("Failed to parse --controller-directory-id: " + err.Error())
	}

	unregister := t.given.Has(t.args.unregister)
	if t.given.Has(t.args.dryRun) {
		t.env.Outf("DRY RUN of removing KRaft controller %d with directory id %s\n", id, directory)
		if unregister {
			t.env.Outf("DRY RUN of unregistering KRaft controller %d\n", id)
		}
		return nil
	}

	if err := t.open(); err != nil {
		return err
	}
	defer t.Close()

	if err := t.removeVoter(id, directory); err != nil {
		if unregister && (adminclient.IsUnsupported(err) || java.HasCode(err, wire.VoterNotFound)) {
			return process.Terse(fmt.Sprintf("Failed to remove KRaft voter %d: %s. %s", id, err, howToUnregister(id)))
		}
		return java.ExecutionFailed(err)
	}
	t.env.Outf("Removed KRaft controller %d with directory id %s\n", id, directory)

	if !unregister {
		return nil
	}
	if err := t.unregister(id); err != nil {
		return process.Terse(fmt.Sprintf("Failed to unregister controller %d: %s. %s", id, err, howToUnregister(id)))
	}
	t.env.Outf("Unregistered KRaft controller %d\n", id)
	return nil
}

func howToUnregister(id int32) string {
	return fmt.Sprintf("To unregister the controller from the cluster, run `kafka-cluster.sh unregister-controller --id %d`.", id)
}

// parseDirectoryID parses a directory ID. Its errors have the text of Java's Uuid class.
func parseDirectoryID(text string) (wire.UUID, error) {
	if len(text) > 24 { // the length of 16 bytes in padded base64
		return wire.UUID{}, fmt.Errorf("Input string with prefix `%s` is too long to be decoded as a base64 UUID", text[:24])
	}
	id, err := wire.ParseUUID(text)
	if err != nil {
		return id, fmt.Errorf("Input string `%s` decoded as %d bytes, which is not equal to the expected 16 bytes of a base64-encoded UUID",
			text, len(text)*6/8) // a base64 character holds six bits
	}
	return id, nil
}

// addController adds the controller described by a configuration file to the quorum.
func (t *quorumTool) addController() error {
	controller, err := readControllerConfig(t.props)
	if err != nil {
		return err
	}

	done := "Added"
	if t.given.Has(t.args.dryRun) {
		done = "DRY RUN of adding"
	} else {
		if err := t.open(); err != nil {
			return err
		}
		defer t.Close()
		if err := t.addVoter(controller); err != nil {
			return java.ExecutionFailed(err)
		}
	}

	endpoints := make([]string, len(controller.listeners))
	for i, l := range controller.listeners {
		endpoints[i] = endpointText(l.Name, l.Host, l.Port)
	}
	t.env.Outf("%s controller %d with directory id %s and endpoints: %s\n",
		done, controller.id, controller.directory, strings.Join(endpoints, ", "))
	return nil
}

func endpointText(name, host string, port uint16) string {
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return name + "://" + host + ":" + strconv.Itoa(int(port))
}

// controllerConfig holds the settings that add-controller reads from a controller's configuration file.
type controllerConfig struct {
	id        int32
	directory wire.UUID
	listeners []kmsg.AddRaftVoterRequestListener
}

const validConfigHint = " Is this a valid controller configuration file?"

func readControllerConfig(props connection.Props) (*controllerConfig, error) {
	text, set := props["node.id"]
	if !set {
		return nil, process.Terse("node.id not found in configuration file." + validConfigHint)
	}

	id, err := java.ParseInt32(text)
	switch {
	case err != nil:
		return nil, err
	case id < 0:
		return nil, process.Terse("node.id was negative in configuration file." + validConfigHint)
	case !strings.Contains(props["process.roles"], "controller"):
		return nil, process.Terse("process.roles did not contain 'controller' in configuration file." + validConfigHint)
	}

	c := &controllerConfig{id: id}
	if c.directory, err = metadataDirectoryID(props); err != nil {
		return nil, err
	}
	c.listeners, err = controllerListeners(props)
	return c, err
}

// metadataDirectoryID reads the ID of the metadata directory, which is metadata.log.dir or else the first of log.dirs.
func metadataDirectoryID(props connection.Props) (wire.UUID, error) {
	dir, set := props["metadata.log.dir"]
	if !set {
		dirs, ok := props["log.dirs"]
		if !ok {
			return wire.UUID{}, process.Terse("Neither metadata.log.dir nor log.dirs were found." + validConfigHint)
		}
		dir, _, _ = strings.Cut(strings.TrimSpace(dirs), ",")
	}

	meta, err := readMeta(dir)
	if _, missing := err.(*fs.PathError); missing {
		return wire.UUID{}, process.Terse("Unable to read meta.properties from " + dir)
	}
	if err != nil {
		return wire.UUID{}, err
	}

	text, set := meta["directory.id"]
	if !set {
		return wire.UUID{}, process.Terse("No directory id found in " + dir)
	}
	return parseDirectoryID(text)
}

// controllerListeners returns the controller's listeners with their advertised addresses, falling back to their bind
// addresses.
func controllerListeners(props connection.Props) ([]kmsg.AddRaftVoterRequestListener, error) {
	names, set := props["controller.listener.names"]
	if !set {
		return nil, process.Terse("controller.listener.names was not found." + validConfigHint)
	}

	// The advertised listeners come last, so that they replace the bind addresses.
	known := map[string]kmsg.AddRaftVoterRequestListener{}
	for _, entry := range strings.Split(props["listeners"]+","+props["advertised.listeners"], ",") {
		if l, ok := parseEndpoint(strings.TrimSpace(entry)); ok {
			known[strings.ToUpper(l.Name)] = l
		}
	}

	var listeners []kmsg.AddRaftVoterRequestListener
	for _, name := range strings.Split(names, ",") {
		name = strings.ToUpper(strings.TrimSpace(name))
		l, ok := known[name]
		if !ok {
			return nil, process.Terse("Cannot find information about controller listener name: " + name)
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// parseEndpoint parses NAME://host:port. An empty host means localhost.
func parseEndpoint(entry string) (kmsg.AddRaftVoterRequestListener, bool) {
	listener := kmsg.NewAddRaftVoterRequestListener()
	name, address, ok := strings.Cut(entry, "://")
	colon := strings.LastIndexByte(address, ':')
	if !ok || colon < 0 {
		return listener, false
	}
	port, err := strconv.ParseUint(address[colon+1:], 10, 16)
	if err != nil {
		return listener, false
	}

	listener.Name, listener.Host, listener.Port = strings.ToUpper(name), strings.Trim(address[:colon], "[]"), uint16(port)
	if listener.Host == "" {
		listener.Host = "localhost"
	}
	return listener, true
}
