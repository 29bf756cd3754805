package doctor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/health"
)

// report is the output of `brolga doctor --json`.
type report struct {
	Listeners []clientRoute
	Findings  []result
	Unchecked []string
}

func runDoctor(t *testing.T, args ...string) (int, report) {
	t.Helper()
	code, out, errs := clitest.RunOwnCommand(t, runCommand, nil, append([]string{"--json"}, args...)...)
	var r report
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("exit %d, %v: %s%s", code, err, out, errs)
	}
	return code, r
}

// finding returns the finding with this text, or fails the test.
func (r *report) finding(t *testing.T, level, text string) result {
	t.Helper()
	for _, f := range r.Findings {
		if strings.Contains(f.What+" "+f.Cause, text) {
			if f.Level != level || (len(f.Fix) == 0 && f.Remedy == "") {
				t.Errorf("%+v, want level %s and a remedy", f, level)
			}
			return f
		}
	}
	t.Errorf("no finding contains %q in %+v", text, r.Findings)
	return result{}
}

func (r *report) lacks(t *testing.T, text string) {
	t.Helper()
	for _, f := range r.Findings {
		if strings.Contains(f.What+" "+f.Cause, text) {
			t.Errorf("%+v", f)
		}
	}
}

func TestDoctorChecksConfigFile(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	go func() { // close every connection, so that doctor does not wait for a response
		for conn, err := taken.Accept(); err == nil; conn, err = taken.Accept() {
			conn.Close()
		}
	}()
	free := clitest.ClosedPort(t)
	file := clitest.WriteProperties(t, "process.roles=broker\nnode.id=4\ncontroller.listener.names=C\ncontroller.quorum.voters=1@a:1,2@b:1\n"+
		"listeners=IN://"+taken.Addr().String()+",OUT://127.0.0.1:"+free+"\nadvertised.listeners=IN://"+taken.Addr().String()+
		",OUT://no.such.host.invalid:9092\n"+
		"listener.security.protocol.map=IN:PLAINTEXT,OUT:PLAINTEXT,C:PLAINTEXT\ninter.broker.listener.name=IN\n"+
		"unclean.leader.election.enable=true\nlog.dirs=/tmp/no-such-dir/data") // no trailing newline
	code, r := runDoctor(t, file)
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	if len(r.Listeners) != 2 {
		t.Errorf("got the listeners %+v, want 2", r.Listeners)
	}
	for _, l := range r.Listeners {
		if l.Reached {
			t.Errorf("the listener %s at %s was reached, want it unreachable", l.Listener, l.Address)
		}
	}
	r.finding(t, serious, "Cannot bind listener IN")
	r.finding(t, serious, "no.such.host.invalid:9092, which cannot be resolved")
	r.finding(t, "warning", "has two controllers")
	if described := fmt.Sprint(r); strings.Contains(described, "default.replication.factor") {
		t.Errorf("the file does not set default.replication.factor, but the report names it: %s", described)
	}
	r.finding(t, "warning", "min.insync.replicas=1")
	r.finding(t, serious, "temporary directory (/tmp/no-such-dir/data)")
	fix := r.finding(t, serious, "unclean.leader.election.enable=true").Fix
	if out, err := exec.Command("sh", "-c", strings.Join(fix, "\n")).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	_, r = runDoctor(t, file)
	r.lacks(t, "unclean")
	r.finding(t, serious, "temporary directory (/tmp/no-such-dir/data)")
}

// A separate controller may serve any number of brokers, and the advice for a single one would leave their offsets unreplicated.
func TestDoctorDoesNotCountBrokersByASeparateController(t *testing.T) {
	t.Parallel()
	broker, controller := "PLAINTEXT://127.0.0.1:"+clitest.ClosedPort(t), "127.0.0.1:"+clitest.ClosedPort(t)
	common := "controller.listener.names=C\ncontroller.quorum.voters=1@" + controller + "\nlog.dirs=" + t.TempDir() +
		"\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT\nlog.durability=os\nlisteners=" + broker
	_, r := runDoctor(t, clitest.WriteProperties(t, common+"\nprocess.roles=broker\nnode.id=2"))
	r.lacks(t, "only one broker")
	_, r = runDoctor(t, clitest.WriteProperties(t, common+",C://"+controller+"\nprocess.roles=broker,controller\nnode.id=1"))
	r.finding(t, "warning", "The cluster has only one broker")
}

// TestDoctorFindsForeignData verifies that doctor reports a data directory of another node or cluster, which would
// prevent the server from starting.
func TestDoctorFindsForeignData(t *testing.T) {
	var dirs []string
	for _, identity := range []string{
		"version=1\nnode.id=1\ncluster.id=one\n", "version=1\nnode.id=5\ncluster.id=one\n",
		"version=1\nnode.id=1\ncluster.id=two\n", "nonsense", "",
	} {
		dir := t.TempDir()
		if identity != "" {
			if err := os.WriteFile(filepath.Join(dir, "meta.properties"), []byte(identity), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		dirs = append(dirs, dir)
	}
	_, r := runDoctor(t,
		clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=C\n"+
			"controller.quorum.voters=1@localhost:1\n"+
			"listeners=PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0\nlog.dirs="+strings.Join(dirs, ",")+"\n"))
	r.finding(t, serious, dirs[1]+" belongs to node 5, but node.id is 1")
	r.finding(t, serious, dirs[0]+" and "+dirs[2]+" belong to different clusters (one and two)")
	r.finding(t, serious, "Cannot read the data directory's cluster ID: "+dirs[3])
	r.lacks(t, dirs[4]+"/meta.properties")
}

func TestDoctorChecksConsoleListener(t *testing.T) {
	const node = "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://localhost:0\nconsole.listener="
	_, r := runDoctor(t, clitest.WriteProperties(t, node+"http://0.0.0.0:8080\n"))
	r.finding(t, "warning", "The console at http://0.0.0.0:8080 is not secured")
	_, r = runDoctor(t, clitest.WriteProperties(t, node+"https://localhost:8080\nlistener.name.console.ssl.keystore.location=/none\n"))
	r.finding(t, "warning", "Failed to read the certificate of listener console")
	r.lacks(t, "The console at")
}

func TestDoctorReachesARunningBroker(t *testing.T) {
	t.Parallel()
	b := clitest.StartBroker(t, 1)
	_, r := runDoctor(t, "--bootstrap-server", b.Bootstrap)
	switch l := r.Listeners; {
	case len(l) != 1:
		t.Errorf("got the listeners %+v, want one", l)
	case !l[0].Reached:
		t.Errorf("the listener was not reached: %+v", l[0])
	case l[0].Listener != "PLAINTEXT":
		t.Errorf("the listener is %s, want PLAINTEXT", l[0].Listener)
	case l[0].Address != b.Bootstrap:
		t.Errorf("the listener's address is %s, want %s", l[0].Address, b.Bootstrap)
	}

	for _, f := range r.Findings {
		if f.Kind != kindRecommendation {
			t.Errorf("a healthy broker has the finding %+v", f)
		}
	}
	r.lacks(t, "log.durability")
}

func TestDoctorFindsUnresolvableAdvertisedAddress(t *testing.T) {
	t.Parallel()
	bootstrap, controller := "127.0.0.1:"+clitest.ClosedPort(t), "127.0.0.1:"+clitest.ClosedPort(t)
	clitest.StartNode(t, 1, bootstrap, controller, "1@"+controller, false, "advertised.listeners=PLAINTEXT://no.such.host.invalid:9092")
	clitest.AwaitPort(t, bootstrap)
	code, r := runDoctor(t, "--bootstrap-server", bootstrap)
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	switch l := r.Listeners; {
	case len(l) != 1:
		t.Errorf("got the listeners %+v, want one", l)
	case l[0].Reached:
		t.Errorf("the listener was reached at %s, want it unreachable", l[0].Address)
	case l[0].Listener != "PLAINTEXT":
		t.Errorf("the listener is %s, want PLAINTEXT", l[0].Listener)
	}
	f := r.finding(t, serious, "advertises no.such.host.invalid:9092")
	if !strings.Contains(strings.Join(f.Fix, "\n"), "/etc/hosts") {
		t.Errorf("%+v", f)
	}
	if out := clitest.RunBrolga(t, "config", "--json", "--bootstrap-server", bootstrap); !strings.Contains(out, `"node.id"`) {
		t.Error("no configuration")
	}
}

// TestDoctorFindsOneMisadvertisedBroker verifies that a wrong advertised address is attributed to its broker, and that
// the other brokers are still checked.
func TestDoctorFindsOneMisadvertisedBroker(t *testing.T) {
	t.Parallel()
	var clients, controllers, voters []string
	for id := 1; id <= 3; id++ {
		clients = append(clients, "127.0.0.1:"+clitest.ClosedPort(t))
		controllers = append(controllers, "127.0.0.1:"+clitest.ClosedPort(t))
		voters = append(voters, fmt.Sprintf("%d@%s", id, controllers[id-1]))
	}
	closed := "127.0.0.1:" + clitest.ClosedPort(t)
	for i := range clients {
		advertised := clients[i]
		if i == 1 {
			advertised = closed
		}
		clitest.StartNode(t, i+1, clients[i], controllers[i], strings.Join(voters, ","), true,
			"advertised.listeners=PLAINTEXT://"+advertised)
	}
	for _, c := range clients {
		clitest.AwaitPort(t, c)
	}
	var r report
	for end := time.Now().Add(time.Minute); len(r.Listeners) < 3 && time.Now().Before(end); { // wait until all have registered
		_, r = runDoctor(t, "--bootstrap-server", clients[0])
	}
	for _, l := range r.Listeners {
		if l.Listener != "PLAINTEXT" || l.Reached != (l.Broker != 2) {
			t.Errorf("%+v", l)
		}
	}
	fix := strings.Join(r.finding(t, serious, "advertises "+closed).Fix, "\n")
	if !strings.Contains(fix, "of broker 2") {
		t.Error(fix)
	}
	if f := r.finding(t, "warning", "min.insync.replicas=1"); !slices.Equal(f.Brokers, []int32{1, 3}) {
		t.Errorf("the finding lists brokers %v, want 1 and 3", f.Brokers)
	}
}

func TestDoctorTextOutput(t *testing.T) {
	var out bytes.Buffer
	d := doctor{env: &process.Env{Stdout: &out}, cli: &native.Call{}}
	d.report.About = "Cluster x"
	d.findings.add(health.Warning, []int32{1}, "It is slow", "make it fast")
	d.findings.add(health.Warning, []int32{2}, "It is slow", "make it fast")
	d.recommendations.add(health.Critical, []int32{1}, "It is risky", "make it safe")
	d.recommendations[0].Cause, d.recommendations[0].Remedy = "It can break.", "Change it."
	d.addResults(kindFinding, d.findings)
	d.addResults(kindRecommendation, d.recommendations)
	d.report.Listeners = []*clientRoute{{Listener: "PLAINTEXT", Protocol: "PLAINTEXT", Broker: 1, Address: "a:1", Result: "reachable"}}
	if err := d.print(); err != nil {
		t.Fatal(err)
	}
	want := `Cluster x

LISTENER   PROTOCOL   BROKER  ADVERTISED ADDRESS  STATUS
PLAINTEXT  PLAINTEXT  1       a:1                 reachable

WARNING  It is slow (brokers 1, 2)
         make it fast

Recommendations:

SERIOUS  It is risky (broker 1)
         Risk:   It can break.
         Remedy: Change it.
         make it safe
`
	if out.String() != want {
		t.Errorf("got\n%s", out.String())
	}
}

func TestMissingPermissionIsNotAFinding(t *testing.T) {
	t.Parallel()
	b := clitest.StartBroker(t, 1, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:root")
	_, r := runDoctor(t, "--bootstrap-server", b.Bootstrap)
	if len(r.Findings) > 0 || !slices.Contains(r.Unchecked, "broker configs") {
		t.Errorf("got %+v, want no findings and unchecked broker configs", r)
	}
}

func TestDoctorRecognizesARunningSecuredNode(t *testing.T) {
	t.Parallel()
	address, controller := "127.0.0.1:"+clitest.ClosedPort(t), "127.0.0.1:"+clitest.ClosedPort(t)
	secured := []string{"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", "sasl.enabled.mechanisms=PLAIN",
		"sasl.mechanism.inter.broker.protocol=PLAIN", "listener.name.plaintext.plain.sasl.jaas.config=" +
			`org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";`}
	clitest.StartNode(t, 1, address, controller, "1@"+controller, false, secured...)
	clitest.AwaitPort(t, address)
	args := []string{"--override", "listeners=PLAINTEXT://" + address, "--override", "log.dirs=" + t.TempDir()}
	for _, setting := range secured {
		args = append(args, "--override", setting)
	}
	_, r := runDoctor(t, args...)
	r.lacks(t, "Cannot bind listener")
}
