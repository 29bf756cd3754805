//go:build integration

package docker

import (
	"bytes"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

const multiple = "docker-compose-multiple-kafka.yml"

// TestThreeBrokers runs part E: one broker is stopped and another is killed while a producer loop and a consumer run in
// containers.
func TestThreeBrokers(t *testing.T) {
	up(t, multiple)
	awaitHealthy(t, "kafka1", "kafka2", "kafka3")
	nativeCommands(t, "kafka1", "kafka2", "kafka3")
	failBrokers(lab{t, "kafka1"})
	page(t, "http://127.0.0.1:8080/actuator/health")
}

func failBrokers(l lab) {
	l.prints(`^Created topic testreplicated\.$`, "kafka-topics", "--create", "--replication-factor", "3",
		"--partitions", "2", "--topic", "testreplicated")
	awaitISR(l, 3)
	l.prints(`(?m)^LeaderId: +\d+$`, "kafka-metadata-quorum", "describe", "--status")
	producer := begin(l, `n=0
while [ ! -e /tmp/stop ]; do
  n=$((n+1))
  if echo "Your string message $n" | kafka-console-producer --topic testreplicated --bootstrap-server localhost:19092 `+
		`2>/tmp/err && [ ! -s /tmp/err ]; then echo $n; fi
  sleep 0.2
done`)
	consumer := begin(l,
		`exec kafka-console-consumer --topic testreplicated --group Pizza --from-beginning --bootstrap-server localhost:19092`)
	producer.await(3)
	for victim, take := range map[string]func(string){
		strings.Replace(l.container, "kafka1", "kafka2", 1): func(c string) { stop(l.T, c) },
		strings.Replace(l.container, "kafka1", "kafka3", 1): func(c string) { must(l.T, "docker", "kill", c) },
	} {
		take(victim)
		awaitISR(l, 2)
		producer.await(3)
		must(l.T, "docker", "start", victim)
		awaitHealthy(l.T, victim)
		awaitISR(l, 3)
		awaitPreferredLeaders(l)
	}
	runInContainer(l.T, l.container, "", "touch", "/tmp/stop")
	acked := producer.awaitEnd()
	checkStored(l, acked)
	waittest.Eventually(l.T, func() error {
		seen := consumer.out.String()
		for _, n := range acked {
			if !strings.Contains(seen, "Your string message "+n+"\n") {
				return fmt.Errorf("the consumer has not seen line %s", n)
			}
		}
		return nil
	})
}

// awaitPreferredLeaders waits until each partition, including internal ones, is led by its
// preferred replica. That happens automatically once that replica is in sync.
func awaitPreferredLeaders(l lab) {
	l.Helper()
	begun := time.Now()
	waittest.Eventually(l.T, func() error {
		described := l.tool("", "kafka-topics", "--describe")
		partitions := leaders.FindAllStringSubmatch(described.stdout, -1)
		if len(partitions) == 0 {
			return fmt.Errorf("got no partitions, want some: %s%s", described.stdout, described.stderr)
		}
		for _, m := range partitions {
			if m[1] != m[2] {
				return fmt.Errorf("leader %s of preferred %s", m[1], m[2])
			}
		}
		return nil
	})
	l.Logf("the preferred leaders were back %s after all replicas were in sync", time.Since(begun).Round(100*time.Millisecond))
	r := l.tool("", "kafka-leader-election", "--election-type", "preferred", "--all-topic-partitions")
	if r.code != 0 || r.stdout != "" { // as in Kafka, only the partitions with a new leader are listed
		l.Errorf("with nothing left to elect kafka-leader-election exited with %d and printed %q %q", r.code, r.stdout, r.stderr)
	}
}

var (
	leaders = regexp.MustCompile(`Leader: (\d+)\tReplicas: (\d+)`)
	inSync  = regexp.MustCompile(`Isr: ([\d,]+)`)
	printed = regexp.MustCompile(`^Partition:(\d+)\tYour string message (\d+)$`)
)

// awaitISR waits until both partitions have this number of in-sync replicas.
func awaitISR(l lab, want int) {
	l.Helper()
	waittest.Eventually(l.T, func() error {
		r := l.tool("", "kafka-topics", "--describe", "--topic", "testreplicated")
		all := inSync.FindAllStringSubmatch(r.stdout, -1)
		for _, m := range all {
			if strings.Count(m[1], ",")+1 != want {
				return fmt.Errorf("want %d in sync: %s", want, r.stdout)
			}
		}
		if len(all) != 2 {
			return fmt.Errorf("--describe printed %q %q", r.stdout, r.stderr)
		}
		return nil
	})
}

// checkStored reads the whole topic and checks that each record was stored once and in order.
func checkStored(l lab, acked []string) {
	l.Helper()
	r := l.tool("", "kafka-console-consumer", "--topic", "testreplicated", "--from-beginning", "--timeout-ms", "10000",
		"--formatter-property", "print.partition=true")
	last, stored := map[string]int{}, map[string]int{}
	for line := range strings.Lines(r.stdout) {
		m := printed.FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if m == nil {
			l.Fatalf("the consumer printed %q", line)
		}
		n, _ := strconv.Atoi(m[2]) // the pattern matches only digits
		stored[m[2]]++
		if n <= last[m[1]] {
			l.Errorf("partition %s: line %d after line %d", m[1], n, last[m[1]])
		}
		last[m[1]] = n
	}
	for _, n := range acked {
		if stored[n] != 1 {
			l.Errorf("acknowledged line %s is stored %d times", n, stored[n])
		}
	}
	l.Logf("%d acknowledged lines, %d stored", len(acked), len(stored))
}

// loop is a shell script that runs in a container.
type loop struct {
	*testing.T
	out  *output
	done chan struct{}
}

// begin starts a script in a container. The script runs until it exits or the test ends.
func begin(l lab, script string) *loop {
	l.Helper()
	c := exec.CommandContext(l.T.Context(), "docker", "exec", l.container, "bash", "-c", script)
	p := &loop{T: l.T, out: &output{}, done: make(chan struct{})}
	c.Stdout = p.out
	if err := c.Start(); err != nil {
		l.Fatal(err)
	}
	go func() {
		defer close(p.done)
		_ = c.Wait() // fails if the script was killed at the end of the test
	}()
	l.T.Cleanup(func() { <-p.done })
	return p
}

// await waits for n more lines of output.
func (p *loop) await(n int) {
	p.Helper()
	want := strings.Count(p.out.String(), "\n") + n
	waittest.Eventually(p.T, func() error {
		if have := strings.Count(p.out.String(), "\n"); have < want {
			return fmt.Errorf("%d lines are acknowledged, want %d", have, want)
		}
		return nil
	})
}

// awaitEnd waits for the script to exit and returns its output lines.
func (p *loop) awaitEnd() []string {
	<-p.done
	return strings.Fields(p.out.String())
}

// output is written by a process and read by the test.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(b)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}
