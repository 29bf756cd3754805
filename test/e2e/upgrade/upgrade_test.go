//go:build integration

package upgrade

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	partitions = 3
	topic      = "load"
)

// releases returns the contents of releases.txt, oldest first.
func releases(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile("releases.txt")
	if err != nil {
		t.Fatal(err)
	}
	listed := regexp.MustCompile(`(?m)^[^#\s]+`).FindAllString(string(text), -1)
	if len(listed) == 0 {
		t.Fatal("releases.txt lists no release")
	}
	return listed
}

// TestRollingUpgrade verifies a rolling upgrade from each release to this one, and the rollback.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	all := releases(t)
	for i, release := range all {
		t.Run(release, func(t *testing.T) {
			if i < len(all)-1 {
				harness.FullOnly(t)
			}
			t.Parallel()
			upgrade(t, release)
		})
	}
}

// TestUpgradeOfAStoppedCluster verifies that this release takes over a cluster of the first one whose nodes have all been stopped.
func TestUpgradeOfAStoppedCluster(t *testing.T) {
	t.Parallel()
	from := olderBinary(t, releases(t)[0])
	f := fleet.New(t, 3, "min.insync.replicas=2")
	startAll(t, f, from)
	ctx, cancel := context.WithTimeout(t.Context(), 3*waittest.Timeout)
	defer cancel()
	admin := f.Admin(t)
	if _, err := admin.CreateTopic(ctx, partitions, 3, nil, topic); err != nil {
		t.Fatal(err)
	}
	load := begin(t, ctx, f)
	load.awaitProgress(t)

	for _, n := range f.Nodes {
		n.Stop(t)
	}
	startAll(t, f, harness.Binary(t))
	awaitInSync(t, ctx, admin)
	load.awaitProgress(t)
	load.check(t, ctx, f)
}

// olderBinary returns the executable of an earlier release.
func olderBinary(t *testing.T, release string) string {
	t.Helper()
	var reason strings.Builder
	c := exec.CommandContext(t.Context(), filepath.Join(harness.Root(t), "scripts", "build-commit.sh"), release)
	c.Stderr = &reason
	out, err := c.Output()
	if err != nil {
		t.Fatalf("release %s cannot be built: %v: %s", release, err, reason.String())
	}
	return strings.TrimSpace(string(out))
}

func upgrade(t *testing.T, release string) {
	from, to := olderBinary(t, release), harness.Binary(t)
	f := fleet.New(t, 3, "min.insync.replicas=2")
	startAll(t, f, from)
	ctx, cancel := context.WithTimeout(t.Context(), 3*waittest.Timeout)
	defer cancel()
	admin := f.Admin(t)
	if _, err := admin.CreateTopic(ctx, partitions, 3, nil, topic); err != nil {
		t.Fatal(err)
	}
	load := begin(t, ctx, f)
	for step, program := range []string{to, from} {
		f.Server.Binary = program
		for _, n := range f.Nodes {
			n.Stop(t)
			n.Start(t)
			awaitInSync(t, ctx, admin)
			load.awaitProgress(t)
			// Requests must succeed whichever release the active controller runs.
			for _, node := range f.Nodes {
				name := fmt.Sprintf("made-%d-%d-%d", step, n.ID, node.ID)
				if _, err := f.Admin(t, kgo.SeedBrokers(node.Address)).CreateTopic(ctx, 1, 3, map[string]*string{"retention.ms": new("100000")},
					name); err != nil {
					t.Errorf("create a topic through node %d after node %d: %v", node.ID, n.ID, err)
				}
			}
		}
	}
	load.check(t, ctx, f)
	for _, n := range f.Nodes {
		for line := range strings.Lines(n.Log()) {
			if strings.Contains(line, " ERROR ") || strings.Contains(line, "BUG:") {
				t.Errorf("node %d: %s", n.ID, line)
			}
		}
	}
}

// awaitInSync waits until all partitions have a leader and all replicas are in sync.
func awaitInSync(t *testing.T, ctx context.Context, admin *kadm.Client) {
	t.Helper()
	waittest.Eventually(t, func() error {
		topics, err := admin.ListTopics(ctx)
		if err != nil {
			return err
		}
		for _, topic := range topics {
			if len(topic.Partitions) == 0 {
				return fmt.Errorf("%s has no partitions: %v", topic.Topic, topic.Err)
			}
			for _, p := range topic.Partitions {
				if len(p.ISR) != 3 || p.Leader < 0 {
					return fmt.Errorf("%s-%d is led by %d, in sync are %v", topic.Topic, p.Partition, p.Leader, p.ISR)
				}
			}
		}
		return nil
	})
}

// load runs a writer for each partition, which writes consecutive numbers.
type load struct {
	stop    context.CancelFunc
	writers sync.WaitGroup
	acked   [partitions]atomic.Int64
	errs    [partitions]error
}

func begin(t *testing.T, ctx context.Context, f *fleet.Fleet) *load {
	ctx, stop := context.WithCancel(ctx)
	l := &load{stop: stop}
	for p := range int32(partitions) {
		// A stopping node may close a new connection before its first response, which the client would treat as a fatal
		// SASL error.
		client := f.Client(t, kgo.AlwaysRetryEOF(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic(topic))
		l.writers.Go(func() {
			for n := int64(1); ctx.Err() == nil; n++ {
				// Wait for in-flight records, because their outcome would otherwise be unknown.
				r := &kgo.Record{Partition: p, Value: fmt.Append(nil, n)}
				if err := client.ProduceSync(context.WithoutCancel(ctx), r).FirstErr(); err != nil {
					if l.errs[p] = err; ctx.Err() == nil {
						t.Errorf("partition %d refused record %d: %v", p, n, err)
					}
					return
				}
				l.acked[p].Store(n)
			}
		})
	}
	t.Cleanup(stop)
	return l
}

// awaitProgress waits until every writer has received further acknowledgements.
func (l *load) awaitProgress(t *testing.T) {
	t.Helper()
	var before [partitions]int64
	for p := range before {
		before[p] = l.acked[p].Load()
	}
	waittest.Eventually(t, func() error {
		for p := range before {
			if n := l.acked[p].Load(); n < before[p]+20 {
				return fmt.Errorf("partition %d: record %d after %d", p, n, before[p])
			}
		}
		return nil
	})
}

// check stops the load, reads all records and checks that each was stored once and in order.
func (l *load) check(t *testing.T, ctx context.Context, f *fleet.Fleet) {
	t.Helper()
	l.stop()
	l.writers.Wait()
	var missing int64
	for p := range l.acked {
		if l.errs[p] != nil {
			t.Errorf("partition %d refused a record: %v", p, l.errs[p])
		}
		missing += l.acked[p].Load()
	}
	t.Logf("%d records were acknowledged", missing)
	client := f.Client(t, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	var last [partitions]int64
	for missing > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("%d records are missing: %v", missing, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if want := fmt.Sprint(last[r.Partition] + 1); string(r.Value) != want {
				t.Fatalf("partition %d has %s at offset %d, want %s", r.Partition, r.Value, r.Offset, want)
			}
			last[r.Partition]++
			missing--
		})
	}
}
