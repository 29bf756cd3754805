package lab

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const replicated = "testreplicated"

// failoverLab is the state of part E on the host: three brokers, the producer loop and a consumer.
type failoverLab struct {
	*testing.T
	fleet *fleet.Fleet
	tools harness.Tools
	loop  *producerLoop
}

// TestReplicationAndHighAvailability runs part E on the host, in which a broker fails in various ways and then
// recovers.
func TestReplicationAndHighAvailability(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("starts three brolga processes")
	}
	w := &failoverLab{T: t, tools: harness.BrolgaTools(), fleet: fleet.Start(t, 3,
		"offsets.topic.replication.factor=3", "group.initial.rebalance.delay.ms=0")}
	created := w.run("kafka-topics", "--create", "--replication-factor", "3", "--partitions", "2", "--topic", replicated)
	if created.Stdout != "Created topic testreplicated.\n" || created.Code != 0 {
		t.Fatalf("create printed %q %q", created.Stdout, created.Stderr)
	}
	before := w.describe()
	w.expectHealthy(before)
	w.expectControllerReported()

	w.loop = startLoop(t, w.tools, w.fleet.Node(1).Address)
	reader := w.tools.Start(t, "kafka-console-consumer", "--topic", replicated, "--group", "Pizza", "--from-beginning",
		"--bootstrap-server", w.fleet.Node(1).Address)
	w.loop.await(t, 3)
	for _, fault := range []struct {
		name           string
		begin, restore func(*fleet.Node)
	}{
		{"SIGTERM", func(n *fleet.Node) { n.Stop(t) }, func(n *fleet.Node) { n.Start(t) }},
		{"kill -9", func(n *fleet.Node) { n.Kill() }, func(n *fleet.Node) { n.Start(t) }},
		{"SIGSTOP", func(n *fleet.Node) { n.Freeze(t) }, func(n *fleet.Node) { n.Signal(syscall.SIGCONT) }},
	} {
		w.failBroker(fault.name, fault.begin, fault.restore)
	}
	acked := w.loop.end()
	w.storedOnceInOrder(acked)
	w.seen(reader, acked)
}

// run runs a tool against the first broker.
func (w *failoverLab) run(tool string, args ...string) harness.Result {
	w.Helper()
	return w.tools.Run(w, "", tool, append(args, "--bootstrap-server", w.fleet.Node(1).Address)...)
}

// failBroker takes down a leader other than the broker that the tools use, checks that the others
// continue, and restarts it.
func (w *failoverLab) failBroker(name string, begin, restore func(*fleet.Node)) {
	w.Helper()
	victim := 0
	for _, p := range w.describe() {
		if p.leader != 1 {
			victim = p.leader
		}
	}
	started := time.Now()
	begin(w.fleet.Node(int32(victim)))
	waittest.Eventually(w, func() error {
		for _, p := range w.describe() {
			if p.leader == victim || slices.Contains(p.isr, victim) || len(p.isr) != 2 {
				return fmt.Errorf("%s of broker %d: %+v", name, victim, p)
			}
		}
		return nil
	})
	w.loop.await(w.T, 2)
	w.Logf("%s of broker %d: reported offline and two more lines written after %s", name, victim, time.Since(started).Round(time.Millisecond))
	if under := w.run("kafka-topics", "--describe", "--under-replicated-partitions").
		Stdout; strings.Count(under, "Topic: "+replicated+"\t") != 2 {
		w.Errorf("%s: under-replicated: %s", name, under)
	}
	restore(w.fleet.Node(int32(victim)))
	waittest.Eventually(w, func() error {
		for _, p := range w.describe() {
			if len(p.isr) != 3 || p.leader != p.replicas[0] {
				return fmt.Errorf("broker %d is back: %+v", victim, p)
			}
		}
		return nil
	})
	w.loop.await(w.T, 1)
}

// partition is a line of --describe.
type partition struct {
	leader        int
	replicas, isr []int
}

var described = regexp.MustCompile(`(?m)^\tTopic: testreplicated\tPartition: \d+\tLeader: (\d+|none)\tReplicas: ([\d,]+)\tIsr: ([\d,]*)`)

func (w *failoverLab) describe() []partition {
	w.Helper()
	r := w.run("kafka-topics", "--describe", "--topic", replicated)
	var all []partition
	for _, m := range described.FindAllStringSubmatch(r.Stdout, -1) {
		leader, _ := strconv.Atoi(m[1]) // "none" parses as 0
		all = append(all, partition{leader, ids(m[2]), ids(m[3])})
	}
	if len(all) != 2 {
		w.Fatalf("--describe printed %q %q", r.Stdout, r.Stderr)
	}
	return all
}

func ids(list string) []int {
	var all []int
	for f := range strings.SplitSeq(list, ",") {
		if id, err := strconv.Atoi(f); err == nil {
			all = append(all, id)
		}
	}
	return all
}

// expectHealthy checks step E2: each partition has three replicas, all in sync, and the leaders are spread across the
// brokers.
func (w *failoverLab) expectHealthy(all []partition) {
	w.Helper()
	for _, p := range all {
		switch {
		case len(p.replicas) != 3:
			w.Errorf("the new partition %+v has %d replicas, want 3", p, len(p.replicas))
		case len(p.isr) != 3:
			w.Errorf("the new partition %+v has %d replicas in sync, want 3", p, len(p.isr))
		case p.leader != p.replicas[0]:
			w.Errorf("the new partition %+v is not led by its first replica", p)
		}
	}
	if all[0].leader == all[1].leader {
		w.Errorf("one broker leads both partitions: %+v", all)
	}
}

// expectControllerReported checks that the tools report which broker is the controller.
func (w *failoverLab) expectControllerReported() {
	w.Helper()
	r := w.tools.Run(w, "", "kafka-metadata-quorum", "--bootstrap-server", w.fleet.Node(1).Address, "describe", "--status")
	if !regexp.MustCompile(`(?m)^LeaderId: +[123]$`).MatchString(r.Stdout) {
		w.Errorf("kafka-metadata-quorum printed %q %q", r.Stdout, r.Stderr)
	}
}

var printed = regexp.MustCompile(`^Partition:(\d+)\tYour string message (\d+)$`)

// storedOnceInOrder reads the whole topic and checks that each acknowledged line is stored once, in send order within
// its partition.
func (w *failoverLab) storedOnceInOrder(acked []int) {
	w.Helper()
	var ends [2]int
	waittest.Eventually(w, func() error {
		out := w.run("kafka-get-offsets", "--topic", replicated).Stdout
		_, err := fmt.Sscanf(out, replicated+":0:%d\n"+replicated+":1:%d\n", &ends[0], &ends[1])
		return err
	})
	r := w.run("kafka-console-consumer", "--topic", replicated, "--from-beginning", "--max-messages", strconv.Itoa(ends[0]+ends[1]),
		"--formatter-property", "print.partition=true")
	last, stored := map[string]int{}, map[int]int{}
	for line := range strings.Lines(r.Stdout) {
		m := printed.FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if m == nil {
			w.Fatalf("the consumer printed %q", line)
		}
		n, _ := strconv.Atoi(m[2])
		stored[n]++
		if n <= last[m[1]] {
			w.Errorf("partition %s: line %d after line %d", m[1], n, last[m[1]])
		}
		last[m[1]] = n
	}
	for _, n := range acked {
		if stored[n] != 1 {
			w.Errorf("acknowledged line %d is stored %d times", n, stored[n])
		}
	}
	w.Logf("%d acknowledged lines, %d stored", len(acked), len(stored))
}

// seen checks that the long-running consumer has printed every acknowledged line.
func (w *failoverLab) seen(reader *harness.Process, acked []int) {
	w.Helper()
	waittest.Eventually(w, func() error {
		out := reader.Stdout.String()
		for _, n := range acked {
			if !strings.Contains(out, fmt.Sprintf("Your string message %d\n", n)) {
				return fmt.Errorf("the consumer has not seen line %d", n)
			}
		}
		return nil
	})
	reader.Signal(syscall.SIGINT)
	if code := reader.Wait(w, limit); code != 130 || !strings.Contains(reader.Stderr.String(), "Processed a total of") {
		w.Errorf("the consumer exited with %d and %q", code, reader.Stderr)
	}
}

// producerLoop is `while true; do echo … | kafka-console-producer …; sleep; done`.
type producerLoop struct {
	tools harness.Tools
	stop  chan struct{}
	ended chan struct{}

	mu    sync.Mutex
	acked []int
}

func startLoop(t *testing.T, tools harness.Tools, address string) *producerLoop {
	l := &producerLoop{tools: tools, stop: make(chan struct{}), ended: make(chan struct{})}
	go l.run(t, address)
	t.Cleanup(func() { l.end() })
	return l
}

func (l *producerLoop) run(t *testing.T, address string) {
	defer close(l.ended)
	const pause = 100 * time.Millisecond
	for n := 1; ; n++ {
		r := l.tools.Run(t, fmt.Sprintf("Your string message %d\n", n), "kafka-console-producer", "--topic", replicated,
			"--bootstrap-server", address)
		if r.Code == 0 && r.Stderr == "" { // lines without an acknowledgement are reported on standard error
			l.mu.Lock()
			l.acked = append(l.acked, n)
			l.mu.Unlock()
		}
		select {
		case <-l.stop:
			return
		case <-time.After(pause):
		}
	}
}

// await waits until n more lines are acknowledged.
func (l *producerLoop) await(t *testing.T, n int) {
	t.Helper()
	want := l.count() + n
	waittest.Eventually(t, func() error {
		if have := l.count(); have < want {
			return fmt.Errorf("%d lines are acknowledged, want %d", have, want)
		}
		return nil
	})
}

func (l *producerLoop) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acked)
}

// end stops the loop and returns the acknowledged lines. It may be called twice.
func (l *producerLoop) end() []int {
	select {
	case <-l.stop:
	default:
		close(l.stop)
	}
	<-l.ended
	return l.acked
}
