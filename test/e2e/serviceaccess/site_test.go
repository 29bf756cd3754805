package serviceaccess

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/service/console/sso/ssotest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site holds what all clusters share: files, certificates and identity providers.
type site struct {
	binary       string
	dir          string
	roots        *x509.CertPool
	certificates map[string]tls.Certificate
	oauth        *oauthtest.Provider
	openID       *ssotest.Provider
	signOnMu     sync.Mutex // openID signs on one user at a time
}

func newSite(t *testing.T) *site {
	binary, err := proctest.Binary()
	check(t, err)
	s := &site{binary: binary, dir: t.TempDir(), oauth: oauthtest.Start(t, time.Hour), openID: ssotest.Start(t, time.Now)}

	authority := authtest.NewAuthority(t)
	s.roots = authority.Trust(s.dir + "/ca.pem")
	s.certificates = map[string]tls.Certificate{"forged": authtest.NewAuthority(t).Store(s.dir+"/forged.pem", "alice")}
	for _, name := range []string{"admin", "alice", "bob", "service"} {
		s.certificates[name] = authority.Store(s.dir+"/"+name+".pem", name, "localhost")
	}

	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	check(t, err)
	check(t, proctest.WriteConfig(s.dir+"/users", []string{"editor:" + string(hash), "viewer:" + string(hash) + ":read-only"}))
	for name, lines := range clientFiles {
		check(t, proctest.WriteConfig(s.dir+"/"+name, s.expand(lines, nil)))
	}
	return s
}

// expand replaces the placeholders in settings, including those in more.
func (s *site) expand(settings []string, more map[string]string) (expanded []string) {
	pairs := []string{
		"{dir}", s.dir, "{oauth}", s.oauth.URL, "{oauth keys}", s.oauth.KeysURL(),
		"{openid}", s.openID.URL, "{openid keys}", s.openID.KeysFile, "{openid ca}", s.openID.CAFile,
	}
	for name, value := range more {
		pairs = append(pairs, "{"+name+"}", value)
	}

	replacer := strings.NewReplacer(pairs...)
	for _, setting := range settings {
		expanded = append(expanded, replacer.Replace(setting))
	}
	return expanded
}

// writeTable creates the table payroll. All catalogs serve it from the same directory, so that none has to wait for a writer.
func (s *site) writeTable(t *testing.T) {
	b := s.startBroker(t, cluster{settings: []string{"tables.interval.ms=1000"}})
	check(t, b.err)
	admin := b.populate(t)
	enable := []kadm.AlterConfig{{Name: "table.enable", Value: new("true")}}
	_, err := admin.AlterTopicConfigs(t.Context(), enable, "payroll")
	check(t, err)

	reader := s.newClient(t, caller{}, b.services["catalog"].api)
	waittest.Eventually(t, func() error {
		if outcome, body := reader.send(t.Context(), requestsFor("catalog")[0]); outcome != "200" {
			return errors.New(body)
		}
		return nil
	})
}

// process is a program that has either opened its ports or exited.
type process struct {
	err    error // nil if it is running
	output func() string
}

// reserve returns n addresses, which are reserved until the test ends.
func reserve(t *testing.T, n int) (addresses []string) {
	ports := &proctest.Ports{}
	t.Cleanup(ports.Release)
	first, err := ports.Reserve(n)
	check(t, err)
	for i := range n {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", first+i))
	}
	return addresses
}

// start runs cmd until the test ends, and waits until it listens on all addresses or exits.
func start(t *testing.T, cmd *exec.Cmd, addresses []string) process {
	cmd.Dir = t.TempDir()
	cmd.Env = append(cmd.Environ(), "XDG_CONFIG_HOME="+cmd.Dir) // a console stores the clusters that were added there
	file := filepath.Join(cmd.Dir, "output")
	output := func() string {
		text, _ := os.ReadFile(file)
		return strings.ReplaceAll(string(text), filepath.Dir(cmd.Dir), "") // the test's name must not pass for a part of an error
	}

	p, err := proctest.StartLogged(cmd, file)
	check(t, err)
	t.Cleanup(p.Kill)

	err = p.AwaitReady(t.Context(), func(context.Context) (err error) {
		for _, address := range addresses {
			err = cmp.Or(err, proctest.Connect(address))
		}
		return err
	})
	if err != nil && (p.Running() || p.ExitState().ExitCode() <= 0) {
		t.Fatalf("%s neither started nor reported a failure: %v\n%s", cmd, err, output())
	}
	if err != nil {
		err = fmt.Errorf("%s does not start:\n%s", cmd, output())
	}
	return process{err, output}
}

// checkRefusal verifies that the process has exited with a message that contains a word.
func (p process) checkRefusal(t *testing.T, name, word string) {
	switch {
	case p.err == nil:
		t.Errorf("the %s starts, want an error about %s", name, word)
	case !strings.Contains(p.output(), word):
		t.Errorf("want an error about %s, but %v", word, p.err)
	}
}

// broker is a single node that runs all four services.
type broker struct {
	*site
	process
	cluster   cluster
	protocols []string
	listeners map[string]string // addresses by protocol
	services  map[string]endpoints
}

func (s *site) startBroker(t *testing.T, c cluster) *broker {
	b := &broker{site: s, cluster: c, protocols: strings.Split(cmp.Or(c.listeners, "PLAINTEXT"), ","), listeners: map[string]string{}}
	addresses := reserve(t, 5+len(b.protocols))
	url := func(i int) string { return scheme(c.https) + addresses[i] }

	var listeners []string
	for i, protocol := range b.protocols {
		b.listeners[protocol] = addresses[5+i]
		listeners = append(listeners, protocol+"://"+addresses[5+i])
	}

	settings := append([]string{
		"listeners=" + strings.Join(listeners, ","), "security.inter.broker.protocol=" + b.protocols[0],
		"console.listener=" + url(0), "schema.registry.listener=" + url(1), "http.proxy.listener=" + url(2), "tables.listener=" + url(3),
		"metrics.listener=" + url(4), "tables.url=file://{dir}/tables",
		"offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0", "connection.failed.authentication.delay.ms=0",
	}, c.settings...)
	// The data directory is relative, because log.dirs would split t.TempDir at the commas in the test's name.
	b.process = start(t, proctest.Standalone(s.binary, "data", s.expand(settings, nil)...), addresses)

	b.services = map[string]endpoints{}
	for i, service := range []string{"console", "registry", "proxy", "catalog"} {
		b.services[service] = endpoints{url(i), url(4), b.output}
	}
	return b
}

func scheme(https bool) string {
	if https {
		return "https://"
	}
	return "http://"
}

// populate creates the topic payroll, the user carol and the ACLs. It returns the super user's client.
func (b *broker) populate(t *testing.T) *kadm.Client {
	options := []kgo.Opt{kgo.SeedBrokers(b.listeners[b.protocols[0]]), kgo.MetadataMinAge(10 * time.Millisecond)}
	if strings.HasPrefix(b.protocols[0], "SASL_") {
		options = append(options, kgo.SASL(plain.Auth{User: "admin", Pass: password}.AsMechanism()))
	}
	if strings.HasSuffix(b.protocols[0], "SSL") {
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: b.roots, Certificates: []tls.Certificate{b.certificates["admin"]}}))
	}
	kafka, err := kgo.NewClient(options...)
	check(t, err)
	t.Cleanup(kafka.Close)
	admin := kadm.NewClient(kafka)

	_, err = admin.CreateTopic(t.Context(), 1, 1, nil, "payroll")
	check(t, err)
	check(t, kafka.ProduceSync(t.Context(), &kgo.Record{Topic: "payroll", Value: []byte("1")}).FirstErr())
	carol := kadm.UpsertSCRAM{User: "carol", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: password}
	altered, err := admin.AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{carol})
	check(t, cmp.Or(err, altered.Error()))

	if slices.Contains(b.cluster.settings, authorizer) {
		grant(t, admin)
	}
	return admin
}

// grant lets alice and carol read and write payroll, and User:ANONYMOUS read it. bob has no permissions. The user service has those that
// the registry and the table writer need.
func grant(t *testing.T, admin *kadm.Client) {
	for _, acl := range []*kadm.ACLBuilder{
		kadm.NewACLs().Allow("User:alice", "User:carol").Topics("payroll").Operations(kadm.OpRead, kadm.OpWrite),
		kadm.NewACLs().Deny("User:alice").DenyHosts(deniedAddress).Topics("payroll").Operations(kadm.OpAll),
		kadm.NewACLs().Allow("User:ANONYMOUS").Topics("payroll").Operations(kadm.OpRead),
		kadm.NewACLs().Allow("User:service").Topics("_schemas").Operations(kadm.OpCreate, kadm.OpRead, kadm.OpWrite, kadm.OpDescribeConfigs),
		kadm.NewACLs().Allow("User:service").Topics("idle").Groups("brolga-tables").Operations(kadm.OpRead),
		kadm.NewACLs().Allow("User:service").Clusters().Operations(kadm.OpDescribe),
	} {
		results, err := admin.CreateACLs(t.Context(), acl.ResourcePatternType(kadm.ACLPatternLiteral))
		check(t, err)
		for _, result := range results {
			check(t, result.Err)
		}
	}
}

// startService starts a standalone service for the broker's cluster.
func (b *broker) startService(t *testing.T, d deployment, service string) (process, endpoints) {
	addresses := reserve(t, 2)
	at := endpoints{api: scheme(d.https) + addresses[0], metrics: scheme(d.https) + addresses[1]}
	bootstrap := b.listeners[cmp.Or(d.via, b.protocols[0])]

	command := map[string]string{"console": "console", "registry": "schema-registry", "proxy": "http-proxy", "catalog": "table-writer"}
	cmd := exec.Command(b.binary, command[service], "--bootstrap-server", bootstrap, "--listener", at.api)
	if strings.Contains(d.want, "GET /metrics") {
		cmd.Args = append(cmd.Args, "--metrics-listener", at.metrics)
	} else {
		addresses = addresses[:1]
	}

	var properties []string
	switch {
	case d.container:
		cmd.Args = []string{b.binary, "container", "run"}
	case service == "console":
		cmd.Args = append(cmd.Args, "--name", "brolga")
	case service == "catalog": // the topic does not exist, so the writer leaves the shared table alone
		properties = []string{"topics=idle", "tables.url=file://" + b.dir + "/tables"}
	}

	cmd.Env = os.Environ()
	for _, setting := range b.expand(d.services[service], map[string]string{"bootstrap": bootstrap, "listener": at.api}) {
		switch {
		case strings.HasPrefix(setting, "--"):
			cmd.Args = append(cmd.Args, setting)
		case unicode.IsUpper(rune(setting[0])):
			cmd.Env = append(cmd.Env, setting)
		default:
			properties = append(properties, setting)
		}
	}
	if len(properties) > 0 {
		file := filepath.Join(t.TempDir(), service+".properties")
		check(t, proctest.WriteConfig(file, properties))
		cmd.Args = append(cmd.Args, file)
	}
	p := start(t, cmd, addresses)
	at.output = p.output
	return p, at
}

// checkClusters runs a subtest for each cluster.
func (s *site) checkClusters(t *testing.T, table []cluster) {
	for _, c := range table {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s.checkCluster(t, c)
		})
	}
}

// checkCluster starts a broker, and checks its own services and the standalone ones.
func (s *site) checkCluster(t *testing.T, c cluster) {
	b := s.startBroker(t, c)
	if c.refuses != "" {
		b.checkRefusal(t, "broker", c.refuses)
		return
	}
	check(t, b.err)
	b.populate(t)

	if c.inBroker != "" {
		t.Run("in the broker", func(t *testing.T) { s.checkGrid(t, c.inBroker, b.services) })
	}
	for _, d := range c.standalone {
		t.Run("standalone, "+d.name, func(t *testing.T) {
			t.Parallel()
			b.checkDeployment(t, d)
		})
	}
}

func (b *broker) checkDeployment(t *testing.T, d deployment) {
	running := map[string]endpoints{}
	for service := range d.services {
		p, at := b.startService(t, d, service)
		if d.refuses != "" {
			p.checkRefusal(t, service, d.refuses)
			continue
		}
		check(t, p.err)
		running[service] = at
	}

	if d.refuses == "" {
		b.checkGrid(t, d.want, running)
	}
}
