//go:build integration && linux

package resourcelimits

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/daemon"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	// own is the name of the tenant's topic, group and transactional ID, and the prefix of its ACLs.
	own = "own"
	// patience is how long a request may wait, for example for a rebalance, before it is measured anyway.
	patience = 5 * time.Second
)

// TestMain runs a node if the first argument is "server". It reports its memory on its output for each line of its input.
func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != "server" {
		proctest.Main(m)
	}
	reports := os.Stdout
	go func() {
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			if in.Text() == "collect" {
				runtime.GC()
				runtime.GC() // empties sync.Pools
			}
			var stats runtime.MemStats
			runtime.ReadMemStats(&stats)
			fmt.Fprintln(reports, stats.TotalAlloc, stats.HeapAlloc)
		}
		os.Exit(1)
	}()
	os.Exit(daemon.RunWith(os.Args[2:], daemon.Options{Started: func() { fmt.Fprintln(reports, 0, 0) }}, os.Stderr, os.Stderr))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// node is the process under test.
type node struct {
	t                        *testing.T
	dir                      string
	kafka, console, registry string // addresses
	proxy, clusterID         string
	process                  *exec.Cmd
	commands                 io.Writer
	reports                  *os.File
	stderr                   bytes.Buffer
	sessions                 map[string]string // console cookies by user
	// known holds the field values that the node has issued, by field name.
	known map[string]any
	// baseline is the live heap when it was last measured.
	baseline int
	// doing describes the current input, for failures.
	doing string
	// overrides are further settings, which take precedence.
	overrides []string
	// image, if set, runs the node in a container, which limits its memory instead of ulimit.
	image string
}

func newNode(t *testing.T, dir string) *node {
	address := func() string { return fmt.Sprint("127.0.0.1:", harness.FreePort(t)) }
	n := &node{t: t, dir: dir, kafka: address(), console: address(), registry: address(), proxy: address(), known: map[string]any{}}
	t.Cleanup(n.kill)
	return n
}

// launcher returns the command that runs this program with 1 GiB of memory.
func (n *node) launcher() []string {
	program := must(os.Executable())
	if n.image == "" {
		return []string{"sh", "-c", `ulimit -d 1048576; exec "$@"`, "sh", program}
	}
	return []string{
		"docker", "run", "--rm", "--interactive", "--name", n.containerName(), "--memory", "1g", "--memory-swap", "1g", "--network", "host",
		"--no-healthcheck", "--user", fmt.Sprint(os.Getuid()), "--volume", program + ":/node:ro", "--volume", n.dir + ":" + n.dir,
		n.image, "/node",
	}
}

func (n *node) containerName() string {
	return "brolga-amplification-" + strings.ReplaceAll(n.kafka, ":", "-")
}

func (n *node) start() {
	args := append(n.launcher(), "server")
	for _, setting := range append([]string{
		"log.dirs=" + n.dir, "listeners=SASL_PLAINTEXT://" + n.kafka, "inter.broker.listener.name=SASL_PLAINTEXT",
		"console.listener=http://" + n.console, "schema.registry.listener=http://" + n.registry, "metrics.listener=none",
		"http.proxy.listener=http://" + n.proxy,
		"sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN", "super.users=User:admin",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
			`username="admin" password="pw" user_admin="pw" user_tenant="pw";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "group.initial.rebalance.delay.ms=0",
		"offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		"group.streams.initial.rebalance.delay.ms=0", "telemetry.enable=true",
	}, n.overrides...) {
		args = append(args, "--override", setting)
	}
	reports, sink, err := os.Pipe()
	if err != nil {
		n.t.Fatal(err)
	}
	n.process = exec.Command(args[0], args[1:]...)
	n.process.Env = append(os.Environ(), "GOGC=100", "GOMEMLIMIT=")
	n.process.Stderr = &n.stderr
	n.process.Stdout = sink
	n.commands = must(n.process.StdinPipe())
	n.reports = reports
	n.sessions = map[string]string{}
	if err := errors.Join(n.process.Start(), sink.Close()); err != nil {
		n.t.Fatal(err)
	}
	n.report()
	n.until("the groups are loaded", func() bool {
		var resp wire.ListGroupsResponse
		return n.ask("admin", &wire.ListGroupsRequest{}, 0, &resp) && resp.ErrorCode == wire.None
	})
	n.until("the schemas are loaded", func() bool { return n.http("admin", "GET", "http://"+n.registry+"/subjects", nil) == http.StatusOK })
}

func (n *node) until(what string, done func() bool) {
	waittest.Until(n.t, what, func() bool {
		n.allocated() // fails if the node has ended
		return done()
	})
}

func (n *node) kill() {
	if n.process != nil {
		if n.image != "" {
			exec.Command("docker", "rm", "--force", "--volumes", n.containerName()).Run()
		}
		n.process.Process.Kill()
		n.process.Wait()
		n.reports.Close()
		n.process = nil
	}
}

func (n *node) report() (allocated, heap int) {
	if _, err := fmt.Fscanln(n.reports, &allocated, &heap); err != nil {
		process := n.process
		n.kill()
		n.t.Fatalf("%s: the node has ended (%v): %.3000s", n.doing, process.ProcessState, crash(n.stderr.String()))
	}
	return allocated, heap
}

// crash returns the part of a node's log that explains its end.
func crash(log string) string {
	return log[max(0, strings.Index(log, "fatal error:"), strings.Index(log, "panic:")):]
}

// allocated returns the bytes that the node has allocated since it started.
func (n *node) allocated() int {
	fmt.Fprintln(n.commands)
	allocated, _ := n.report()
	return allocated
}

// retained returns the node's live heap.
func (n *node) retained() int {
	fmt.Fprintln(n.commands, "collect")
	_, heap := n.report()
	return heap
}

func (n *node) partitions() (count int) {
	var resp wire.MetadataResponse
	n.ask("admin", &wire.MetadataRequest{}, 0, &resp)
	for _, topic := range resp.Topics {
		count += len(topic.Partitions)
	}
	return count
}

// stored returns the size of all logs.
func (n *node) stored() (bytes int64) {
	for _, path := range must(filepath.Glob(n.dir + "/*/*.log")) {
		if info, err := os.Stat(path); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// ask sends a request on a new connection, and reports whether there was a response. resp may be nil.
func (n *node) ask(user string, req wire.Request, version int16, resp wire.Message) bool {
	conn, err := net.Dial("tcp", n.kafka)
	if err != nil {
		return false
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(patience))
	return authenticate(conn, user) && exchange(conn, req, version, resp)
}

func authenticate(conn net.Conn, user string) bool {
	return exchange(conn, &wire.SaslHandshakeRequest{Mechanism: "PLAIN"}, 1, nil) &&
		exchange(conn, &wire.SaslAuthenticateRequest{AuthBytes: []byte("\x00" + user + "\x00pw")}, 1, nil)
}

func headerOf(req wire.Request, version int16) wire.RequestHeader {
	header := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version}
	if reflect.ValueOf(req).Elem().FieldByName("GroupId").IsValid() { // coordinators store the client ID
		header.ClientID = new(strings.Repeat("c", 10_000))
	}
	return header
}

func frameOf(req wire.Request, version int16) []byte { return encode(headerOf(req, version), req) }

func encode(header wire.RequestHeader, req wire.Request) []byte {
	frame := req.Append(header.Append(make([]byte, 4)), header.APIVersion)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

func exchange(conn net.Conn, req wire.Request, version int16, resp wire.Message) bool {
	return roundTrip(conn, headerOf(req, version), req, resp)
}

func roundTrip(conn net.Conn, header wire.RequestHeader, req wire.Request, resp wire.Message) bool {
	version := header.APIVersion
	var size uint32
	if _, err := conn.Write(encode(header, req)); err != nil || binary.Read(conn, binary.BigEndian, &size) != nil {
		return false
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(conn, body); err != nil {
		return false
	}
	if resp != nil {
		api, _ := wire.LookupAPI(req.APIKey())
		var r wire.Reader
		r.Reset(body[4+api.ResponseHeaderVersion(version):])
		resp.Decode(&r, version)
	}
	return true
}

// http sends a request to the console or the registry, and returns the status, or 0 if there was no response.
func (n *node) http(user, method, url string, body []byte) int {
	return n.httpAs("application/json", user, method, url, body)
}

func (n *node) httpAs(contentType, user, method, url string, body []byte) int {
	req := must(http.NewRequest(method, url, bytes.NewReader(body)))
	req.Close = true
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("Cookie", n.sessions[user])
	req.SetBasicAuth(user, "pw")
	resp, err := (&http.Client{Timeout: patience}).Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	if cookie := resp.Header.Get("Set-Cookie"); cookie != "" {
		n.sessions[user], _, _ = strings.Cut(cookie, ";")
	}
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") || req.URL.Query().Has("follow") {
		io.Copy(io.Discard, resp.Body)
	}
	return resp.StatusCode
}

func (n *node) login(user string) {
	if n.sessions[user] != "" {
		return
	}
	body := fmt.Appendf(nil, `{"user":%q,"password":"pw"}`, user)
	n.until(user+" has logged in", func() bool { return n.http(user, "POST", "http://"+n.console+"/api/v1/login", body) == http.StatusOK })
}

// provision creates the tenant's ACLs, topic and subject, and the internal topics.
func (n *node) provision() {
	const topic, group, transactionalID, prefixed, all, allow = 2, 3, 5, 4, 2, 3
	var acls wire.CreateAclsRequest
	for _, resource := range []int8{topic, group, transactionalID} {
		acls.Creations = append(acls.Creations, wire.CreateAclsRequestAclCreation{
			ResourceType: resource, ResourceName: own, ResourcePatternType: prefixed,
			Principal: "User:tenant", Host: "*", Operation: all, PermissionType: allow,
		})
	}
	n.ask("admin", &acls, 1, nil)
	var created wire.CreateTopicsResponse
	n.ask("admin", n.plain(wire.APIKeyCreateTopics), 7, &created)
	n.known["TopicId"] = created.Topics[0].TopicId
	for kind := range int8(3) {
		req := &wire.FindCoordinatorRequest{KeyType: kind, CoordinatorKeys: []string{fmt.Sprint("own:", n.known["TopicId"], ":0")}}
		n.until("there is a coordinator", func() bool {
			var resp wire.FindCoordinatorResponse
			return n.ask("admin", req, 6, &resp) && resp.Coordinators[0].ErrorCode == wire.None
		})
	}
	n.until("a record is stored", func() bool {
		var resp wire.ProduceResponse
		return n.ask("tenant", n.plain(wire.APIKeyProduce), 9, &resp) && resp.Responses[0].PartitionResponses[0].ErrorCode == wire.None
	})
	root := "http://" + n.registry
	if n.http("tenant", "POST", root+"/subjects/own-key/versions", []byte(`{"schema":"\"int\""}`)) != http.StatusOK {
		n.t.Fatal("failed to register a schema")
	}
	n.stop()
}

// stop shuts the node down cleanly.
func (n *node) stop() {
	n.process.Process.Signal(syscall.SIGTERM)
	n.process.Wait()
	n.kill()
}
