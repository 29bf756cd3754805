//go:build integration

package commands

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// startJobs starts a broker with the empty topic jobs, whose groups have two attempts.
func startJobs(t *testing.T) shell {
	t.Parallel()
	s := start(t, func(t testing.TB, usual ...string) *harness.Broker {
		return harness.Start(t, append(usual, "group.share.min.record.lock.duration.ms=1000", "group.share.delivery.count.limit=2")...)
	})
	s.run("brolga topic create jobs -p 1")
	return s
}

// runningWork is brolga work in a process group of its own, as in a terminal.
type runningWork struct {
	*harness.Process
	t *testing.T
}

func (s shell) work(args string) runningWork {
	cmd := s.command(`exec "$BINARY" work ` + args)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	w := runningWork{harness.StartProgram(s.T, cmd), s.T}
	s.Cleanup(func() {
		if s.Failed() {
			s.Logf("brolga work %s:\n%s%s", args, w.Stdout, w.Stderr)
		}
	})
	return w
}

func (w runningWork) await(output *harness.Output, pattern string) {
	w.t.Helper()
	output.Until(w.t, waittest.Timeout, pattern, regexp.MustCompile(pattern).MatchString)
}

// ends checks the exit code and the totals.
func (w runningWork) ends(accepted, rejected, released, unconfirmed int) {
	w.t.Helper()
	if code := w.Wait(w.t, waittest.Timeout); code != 0 {
		w.t.Errorf("the exit code is %d", code)
	}
	want := fmt.Sprintf("Jobs: %d accepted, %d rejected, %d released, %d unconfirmed.\n", accepted, rejected, released, unconfirmed)
	if !strings.HasSuffix(w.Stdout.String(), want) {
		w.t.Errorf("want %s", want)
	}
}

func (w runningWork) stop(accepted, rejected, released, unconfirmed int) {
	w.t.Helper()
	w.Signal(syscall.SIGTERM)
	w.ends(accepted, rejected, released, unconfirmed)
}

// call is a request to a handler, which responds with the status that it is sent.
type call struct {
	body     string
	header   http.Header
	respond  chan<- int
	canceled <-chan struct{}
}

// serveJobs starts a handler at an address. next waits for its next call.
func serveJobs(t *testing.T, address string) (next func() call) {
	calls := make(chan call, 100)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		status := make(chan int, 1)
		calls <- call{string(body), r.Header, status, r.Context().Done()}
		select {
		case code := <-status:
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(code)
		case <-r.Context().Done():
		}
	}))
	server.Listener.Close()
	var err error
	if server.Listener, err = net.Listen("tcp", address); err != nil {
		t.Fatal(err)
	}
	server.Start()
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})

	return func() (c call) {
		t.Helper()
		waittest.Until(t, "the handler is called", func() bool { return len(calls) > 0 })
		return <-calls
	}
}

// is checks the value and the delivery count of a call's job.
func (c call) is(t *testing.T, value string, deliveries int) call {
	t.Helper()
	var job struct {
		Value         string
		DeliveryCount int
	}
	if err := json.Unmarshal([]byte(c.body), &job); err != nil || job.Value != value || job.DeliveryCount != deliveries {
		t.Fatalf("the job is %s, want %q in delivery %d: %v", c.body, value, deliveries, err)
	}
	return c
}

func (c call) awaitCancellation(t *testing.T) {
	t.Helper()
	waittest.Until(t, "the call is canceled", func() bool { return sched.Closed(c.canceled) })
}

func TestWorkPostsJobsAndActsOnTheStatus(t *testing.T) {
	s, address := startJobs(t), freeAddress(t)
	s.run(`brolga produce jobs --key k --value '{"note": "<private>"}' --header trace=1
		printf '\xef\xbb\xbfAuthorization: Bearer private\r\n' > headers`)
	next := serveJobs(t, address)
	w := s.work("g jobs --from-beginning --post http://" + address + "/?private --header 'X-Queue: a,b' --header-file headers")

	first := next()
	printed := strings.TrimSuffix(s.run("brolga consume jobs --json --nested"), "}\n")
	printed = regexp.MustCompile(`"valueOriginal":{.*?},`).ReplaceAllString(printed, "")
	if want := printed + `,"group":"g","deliveryCount":1}` + "\n"; first.body != want {
		t.Errorf("the job is %s, want %s", first.body, want)
	}
	for name, want := range map[string]string{"Authorization": "Bearer private", "X-Queue": "a,b", "Content-Type": "application/json"} {
		if got := first.header.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	first.respond <- 204

	s.run("brolga produce jobs --value private-retried")
	next().is(t, "private-retried", 1).respond <- 500
	next().is(t, "private-retried", 2).respond <- 200
	s.run("brolga produce jobs --value private-rejected")
	next().is(t, "private-rejected", 1).respond <- 422
	w.stop(2, 1, 1, 0)

	w.await(w.Stderr, `Offset 1 of partition 0 \(delivery 1\) is released: .* 500\n`)
	w.await(w.Stderr, `Offset 2 .* is rejected: .* 422\n`)
	if strings.Contains(w.Stderr.String(), "private") {
		t.Error("the log has a record or a secret")
	}
	if warns := strings.Contains(w.Stderr.String(), "Group g drops"); warns != harness.Kafka() {
		t.Errorf("warning about dropped jobs: %v", warns)
	}
	if !harness.Kafka() {
		s.soonExits(0, "brolga consume dlq.g --json", `"__dlq.errors.offset","value":"2"`)
	}
}

// spared matches the log of a job that keeps its attempts.
func spared() string {
	if harness.Kafka() {
		return "waits for the end of an outage"
	}
	return "is postponed"
}

func TestWorkUsesNoAttemptsDuringAnOutage(t *testing.T) {
	s, address := startJobs(t), freeAddress(t)
	s.run("brolga group alter g --set share.record.lock.duration.ms=4s")
	w := s.work("g jobs --post http://" + address)
	w.await(w.Stderr, "Started")
	s.run("brolga produce jobs --value a")
	w.await(w.Stderr, "Offset 0 of partition 0 .* "+spared()+": failed to connect")

	next := serveJobs(t, address)
	for _, status := range []int{302, 401, 429, 503, 200} { // the waits outlast the lock
		next().is(t, "a", 1).respond <- status
	}
	w.stop(1, 0, 0, 0)

	// A stop does not wait for the end of an outage. On Kafka, it releases the job, which the idle workers do not take.
	w = s.work("g jobs --workers 8 --post http://" + freeAddress(t))
	s.soonExits(0, `brolga group describe g --json | grep -c '"partitions"'`, "^8$")
	s.run("brolga produce jobs --value b")
	w.await(w.Stderr, "Offset 1 .* "+spared())
	if harness.Kafka() {
		w.stop(0, 0, 1, 0)
	} else {
		w.stop(0, 0, 0, 0)
	}
}

func TestWorkPassesThrottledJobsAndCanBeWatched(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka cannot postpone a job")
	}
	s, address, metrics := startJobs(t), freeAddress(t), "http://"+freeAddress(t)
	s.run(`printf 'limited\nfine\n' | brolga produce jobs; echo 'X-Token: old' > headers`)
	next := serveJobs(t, address)
	w := s.work("g jobs --from-beginning --header-file headers --metrics-listener " + metrics + " --post http://" + address)

	calls := map[string]int{}
	for calls["fine"] == 0 || calls["limited"] < 3 {
		c := next()
		value := regexp.MustCompile(`"value":"(\w+)"`).FindStringSubmatch(c.body)[1]
		calls[value]++
		c.is(t, value, 1).respond <- map[string]int{"limited": 429, "fine": 200}[value]
	}
	s.run(": > headers")
	waittest.Until(t, "the empty file is noticed", func() bool {
		c := next()
		c.respond <- 429
		if c.header.Get("X-Token") != "old" {
			t.Error("a call lacks the header")
		}
		return strings.Contains(w.Stderr.String(), "headers is empty")
	})
	s.run("echo 'X-Token: new' > headers")
	waittest.Until(t, "a call has the new header", func() bool {
		c := next()
		c.respond <- 429
		return c.header.Get("X-Token") == "new"
	})

	for path, want := range map[string]string{"/healthz": "ok", "/metrics": `result="accepted",topic="jobs"} 1`} {
		resp, err := http.Get(metrics + path)
		s.check(err)
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if !strings.Contains(string(body), want) {
			t.Errorf("%s lacks %s: %s", path, want, body)
		}
	}
	host, _ := os.Hostname()
	s.soonExits(0, "brolga group describe g", "brolga-work-"+regexp.QuoteMeta(host))
	if n := strings.Count(w.Stderr.String(), "is postponed"); n != 1 {
		t.Errorf("%d postponements were logged, want only the first", n)
	}
}

func TestWorkFinishesItsJobAfterAHangupAndWithoutRenewals(t *testing.T) {
	s := startJobs(t)
	s.run("brolga produce jobs --value a; brolga group alter g --set share.renew.acknowledge.enable=false")
	w := s.work(`g jobs --from-beginning -- sh -c 'echo running; sleep 3'`)
	w.await(w.Stdout, "running")
	if signal.Ignored(syscall.SIGHUP) { // the command has inherited that
		w.stop(1, 0, 0, 0)
		return
	}
	w.Signal(syscall.SIGHUP)
	w.ends(1, 0, 0, 0)
}

func TestWorkRunsALongJobOnceAndHoldsNoOther(t *testing.T) {
	s := startJobs(t)
	s.run("brolga group alter g --set share.record.lock.duration.ms=4s; printf 'long\\nshort\\n' | brolga produce jobs")
	w := s.work(`g jobs --from-beginning -- sh -c 'read job; echo "$job"; case $job in *long*) sleep 12;; esac'`)
	w.await(w.Stdout, `^.*"long".*"deliveryCount":1}\n.*"short".*"deliveryCount":1}\n`)
	w.stop(2, 0, 0, 0)
}

func TestWorkCancelsAJobAfterItsTimeout(t *testing.T) {
	s := startJobs(t)
	s.run("brolga produce jobs --value a")
	w := s.work(`g jobs --from-beginning --timeout 200ms -- sleep 600`)
	w.await(w.Stderr, `\(delivery 2\) is released: .* timed out after 200ms`)
	w.stop(0, 0, 2, 0)
}

func TestWorkCancelsAJobWhoseLockIsLost(t *testing.T) {
	t.Parallel()
	broker := harness.Start(t, "share.coordinator.state.topic.num.partitions=1", "group.share.min.record.lock.duration.ms=1000")
	s, address := newShell(t, broker.Address), freeAddress(t)
	s.run("brolga topic create jobs -p 1; brolga produce jobs --value a; brolga group alter g --set share.record.lock.duration.ms=4s")
	next := serveJobs(t, address)
	w := s.work("g jobs --from-beginning --post http://" + address)

	// A frozen broker responds to no renewal, so the lock runs out.
	running := next()
	s.check(syscall.Kill(broker.Pid(), syscall.SIGSTOP))
	running.awaitCancellation(t)
	s.check(syscall.Kill(broker.Pid(), syscall.SIGCONT))

	running = next()
	broker.Kill()
	running.awaitCancellation(t)
	broker.Restart(t)
	next().respond <- 200
	w.stop(1, 0, 0, 2)
}

func TestWorkStopsSafely(t *testing.T) {
	s, address := startJobs(t), freeAddress(t)
	s.run("brolga group alter g --set share.delivery.count.limit=5 --set share.auto.offset.reset=earliest; seq 2 | brolga produce jobs")

	// Ctrl-C signals the process group. The running job finishes, and the next is left alone.
	w := s.work(`g jobs -- sh -c 'echo running; until [ -e finish ]; do sleep 0.05; done'`)
	w.await(w.Stdout, "running")
	s.check(syscall.Kill(-w.Pid(), syscall.SIGINT))
	w.await(w.Stderr, "Finishing")
	s.check(os.WriteFile(filepath.Join(s.dir, "finish"), nil, 0o600))
	w.ends(1, 0, 0, 0)

	// A second signal releases the job.
	next := serveJobs(t, address)
	w = s.work("g jobs --post http://" + address)
	running := next().is(t, "2", 1)
	w.Signal(syscall.SIGTERM)
	w.await(w.Stderr, "Finishing")
	signaled := time.Now()
	waittest.Until(t, "a signal no longer counts as a duplicate of the first", func() bool { return time.Since(signaled) > time.Second })
	w.Signal(syscall.SIGTERM)
	running.awaitCancellation(t)
	w.ends(0, 0, 1, 0)

	// SIGKILL also ends the children of the command.
	w = s.work(`g jobs -- sh -c 'cat; sleep 600 & echo child $!; wait'`)
	w.await(w.Stdout, `"deliveryCount":2}\nchild \d+\n`)
	_, child, _ := strings.Cut(strings.TrimSpace(w.Stdout.String()), "child ")
	w.Kill()
	s.soonExits(1, "grep -qs 'State:.[RS]' /proc/"+child+"/status || exit 1", "")

	w = s.work("g jobs --post http://" + address)
	next().is(t, "2", 3).respond <- 200
	w.stop(1, 0, 0, 0)
}

func TestWorkSkipsNothingBySurprise(t *testing.T) {
	s := startJobs(t)
	s.run("brolga produce jobs --value old; brolga topic create empty -p 1")
	s.exits(1, "brolga work g jobs -- cat", "add --from-beginning .* or --from-latest")
	s.exits(1, "brolga work g missing -- cat", "missing")
	s.exits(1, "brolga work g jobs --from-latest -- ./missing.sh", "missing.sh")

	w := s.work("e empty -- cat")
	w.await(w.Stderr, "Started")
	w.stop(0, 0, 0, 0)
	s.soonExits(0, `"$BINARY" configs --bootstrap-server `+s.address+" --describe --group e", "share.auto.offset.reset=earliest")

	skipsOld := func(flag string) runningWork {
		w := s.work("g jobs " + flag + " -- cat")
		waittest.Until(t, "a new record is delivered", func() bool {
			s.run("brolga produce jobs --value new")
			return strings.Contains(w.Stdout.String(), `"new"`)
		})
		w.Signal(syscall.SIGTERM)
		w.Wait(t, waittest.Timeout)
		if strings.Contains(w.Stdout.String(), `"old"`) {
			t.Errorf("with %s, the old record was delivered", flag)
		}
		return w
	}
	skipsOld("--from-latest")
	w = skipsOld("--from-beginning")
	w.await(w.Stderr, "keeps its setting share.auto.offset.reset=latest")

	if !harness.Kafka() {
		s.run("brolga group alter d --set share.failed.records=drop")
		w = s.work("d empty -- cat")
		w.await(w.Stderr, "Warning: Group d drops")
	}
}

func TestWorkNamesMissingPermissions(t *testing.T) {
	s := startJobs(t)
	s.run("brolga produce jobs --value a; echo secret > password; brolga user create w --password-file password")
	const args = "g jobs --from-beginning -b $SASL --sasl-user w --sasl-password-file password -- cat"
	allow := func(what string) { s.run("brolga acl create --principal w " + what) }

	allow("--topic jobs --operation describe")
	s.soonExits(1, "brolga work "+args, "You need READ on group g")
	allow("--group g --operation read")
	s.soonExits(1, "brolga work "+args, "You need DESCRIBE_CONFIGS on group g")
	allow("--group g --operation describe_configs")
	s.soonExits(1, "brolga work "+args, "You need ALTER_CONFIGS on group g")
	s.run("brolga group alter g --set share.auto.offset.reset=earliest")
	s.soonExits(1, "brolga work "+args, "You need READ on topic jobs")
	allow("--topic jobs --operation read")
	s.soonExits(0, "as w consume jobs", "a")
	w := s.work(args)
	w.await(w.Stdout, `"a"`)
	if harness.Kafka() {
		w.await(w.Stderr, "Warning: Group g runs the jobs of aborted transactions.* You need ALTER_CONFIGS on group g")
	}
	w.stop(1, 0, 0, 0)

	// With a position, READ is enough.
	s.run("brolga group alter g --unset share.auto.offset.reset; brolga produce jobs --value b")
	s.run("brolga acl delete -y --principal w --group g --operation describe_configs")
	w = s.work(args)
	w.await(w.Stdout, `"b"`)
	w.stop(1, 0, 0, 0)
}

func TestWorkReadsAllPartitionsAndPassesTransactionMarkers(t *testing.T) {
	s := startJobs(t)
	s.run("brolga topic create many -p 3")
	producer := harness.NewFranz(t, s.address, kgo.TransactionalID("t"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	for range 2 {
		s.check(producer.BeginTransaction())
		for range 9 {
			producer.Produce(t.Context(), &kgo.Record{Topic: "many", Value: []byte("v")}, nil)
		}
		s.check(producer.Flush(t.Context()))
		s.check(producer.EndTransaction(t.Context(), kgo.TryCommit))
	}

	w := s.work("g many --from-beginning -- cat")
	w.await(w.Stdout, `^(.*"deliveryCount":1}\n){18}`)
	for partition := range 3 {
		w.await(w.Stdout, fmt.Sprintf(`"partition":%d,"offset":6,`, partition))
	}
	if !harness.Kafka() { // Kafka stores its position later
		s.soonExits(0, `brolga group describe g --json | grep -c '"committedOffset": 8,'`, "^3$")
	}
	w.stop(18, 0, 0, 0)
}

// On Kafka, the command has to set the group's isolation level.
func TestWorkSkipsAbortedJobs(t *testing.T) {
	s := startJobs(t)
	producer := harness.NewFranz(t, s.address, kgo.TransactionalID("t"))
	for _, commit := range []bool{false, true} {
		s.check(producer.BeginTransaction())
		s.check(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "jobs", Value: fmt.Append(nil, "committed=", commit)}).FirstErr())
		s.check(producer.EndTransaction(t.Context(), kgo.TransactionEndTry(commit)))
	}

	w := s.work("g jobs --from-beginning -- cat")
	w.await(w.Stdout, "committed=true")
	w.stop(1, 0, 0, 0)

	s.run("brolga group alter own --set share.isolation.level=read_uncommitted")
	s.soonExits(0, `"$BINARY" configs --bootstrap-server `+s.address+" --describe --group own", "share.isolation.level=read_uncommitted")
	w = s.work("own jobs --from-beginning -- cat")
	w.await(w.Stdout, "committed=true")
	w.stop(2, 0, 0, 0)
}

func TestWorkDecodesWithTheRegistryAndOutlastsItsOutage(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no schema registry")
	}
	t.Parallel()
	registry, relayed := freeAddress(t), freeAddress(t)
	s := newShell(t, harness.Start(t, "schema.registry.listener=http://"+registry, "group.share.delivery.count.limit=2").Address)
	s.run(`brolga topic create jobs -p 1
		echo '{"type": "record", "name": "Job", "fields": [{"name": "n", "type": "int"}]}' > job.avsc
		brolga schema register jobs-value job.avsc
		brolga produce jobs --value '{"n": 10000}' # has the size of a long
		printf '\0\0\0\0\x63private' > unknown; brolga produce jobs --raw --value-file unknown`)

	w := s.work("g jobs --from-beginning --value-deserializer schema --registry http://" + relayed + " -- cat")
	w.await(w.Stderr, "Offset 0 .* is postponed")
	listener, err := net.Listen("tcp", relayed)
	s.check(err)
	t.Cleanup(func() { listener.Close() })
	go http.Serve(listener, httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: registry}))

	w.await(w.Stdout, `"value":{"n":10000},.*"deliveryCount":1}`)
	w.await(w.Stderr, `Offset 1 .*delivery 2\) is released: Schema 99 is not in`)
	w.stop(1, 0, 2, 0)

	w = s.work("own jobs --from-beginning -- cat")
	w.await(w.Stdout, `"value":{"n":10000},"headers".*\n.*"offset":1,.*"valueEncoding":"base64"`)
	w = s.work("raw jobs --from-beginning --raw -- cat")
	w.await(w.Stdout, `"offset":1,.*"valueEncoding":"base64"`)
}

func TestWorkGivesAJobOfAnyPartitionToAnIdleWorker(t *testing.T) {
	s, address := startJobs(t), freeAddress(t)
	s.run("brolga topic create many -p 3")
	next := serveJobs(t, address)
	var processes []runningWork
	for range 3 {
		processes = append(processes, s.work("g many --post http://"+address))
	}
	members := `"$BINARY" share-groups --bootstrap-server ` + s.address + ` --describe --group g --members`
	s.soonExits(0, members+` | grep -cE 'many:[0-9]( |$)'`, "^3$")

	s.run("seq 3 | brolga produce many --partition 0")
	running := []call{next(), next(), next()}

	// The jobs outlast their assignment.
	other := s.work("g many --workers 6 -- true")
	s.soonExits(0, `brolga group describe g --json | grep -c '"partitions"'`, "^9$")
	for _, c := range running {
		c.respond <- 200
	}
	for _, w := range processes {
		w.stop(1, 0, 0, 0)
	}
	other.stop(0, 0, 0, 0)
}

func TestWorkWaitsForRoomInTheGroup(t *testing.T) {
	t.Parallel()
	s := newShell(t, harness.Start(t, "share.coordinator.state.topic.num.partitions=1", "group.share.max.size=1").Address)
	s.run("brolga topic create jobs -p 1; brolga produce jobs --value a")
	first := s.work("g jobs --from-beginning -- cat")
	first.await(first.Stdout, `"a"`)

	w := s.work("g jobs -- cat")
	w.await(w.Stderr, "trying again: .*GROUP_MAX_SIZE_REACHED")
	first.stop(1, 0, 0, 0)
	s.run("brolga produce jobs --value b")
	w.await(w.Stdout, `"b"`)
	w.stop(1, 0, 0, 0)
}

func TestWorkNamesTheInvalidLineOfAHeaderFile(t *testing.T) {
	s := startJobs(t)
	s.run(`printf 'A: b\r\n \r\nBearer secret\r\n' > headers`)
	s.exits(2, "brolga work g jobs --post http://"+freeAddress(t)+" --header 'C: d' --header-file headers", "line 3 of headers")
}

func TestWorkKeepsItsJobUntilAScriptIsRepaired(t *testing.T) {
	s := startJobs(t)
	s.run(`brolga produce jobs --value a; printf '#!/bin/sh\r\ncat\r\n' > crlf.sh; chmod +x crlf.sh`)
	w := s.work("g jobs --from-beginning -- ./crlf.sh")
	w.await(w.Stderr, "CRLF")
	s.run(`printf '#!/bin/sh\ncat\n' > new.sh; chmod +x new.sh; mv new.sh crlf.sh`)
	w.await(w.Stdout, `"deliveryCount":1`)
	w.stop(1, 0, 0, 0)
}

func TestWorkOutlastsTheDeletionOfItsTopic(t *testing.T) {
	s := startJobs(t)
	s.run("brolga produce jobs --value a")
	w := s.work("g jobs --from-beginning -- cat")
	w.await(w.Stdout, `"a"`)
	s.run("brolga topic delete jobs -y")
	w.await(w.Stderr, "topic jobs may have been deleted")
	s.soonExits(0, "brolga topic create jobs -p 1", "")
	s.run("brolga produce jobs --value b")
	w.await(w.Stdout, `"b"`)
}
