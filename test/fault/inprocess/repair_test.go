package inprocess

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

const firstSegment = dataDir + "/t-0/00000000000000000000.log"

// committedValues reads topic t from the start with read_committed, up to the value last. It returns the
// distinct values, sorted, and fails the test on any error that the client does not retry.
func (c *Cluster) committedValues(last string) (values []string) {
	c.T.Helper()
	client := c.Client(kgo.ConsumeTopics("t"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	for !slices.Contains(values, last) {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			c.T.Fatalf("after %q: %v", values, err)
		}
		fetches.EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// overwrite changes bytes of a member's file in place.
func (m *Member) overwrite(name string, at int64, b ...byte) {
	f, err := m.files.Open(name, os.O_RDWR, 0)
	if err != nil {
		m.c.T.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(b, at); err != nil {
		m.c.T.Fatal(err)
	}
}

func (m *Member) readFirstSegment() string {
	b, _ := vfs.ReadFile(m.files, firstSegment, maxDumpBytes)
	return string(b)
}

func (m *Member) loggedCorruption() bool {
	return slices.ContainsFunc(m.c.log.errorsOf(m.ID), func(line string) bool { return strings.Contains(line, "corrupt") })
}

func (c *Cluster) produceValues(values ...string) {
	c.T.Helper()
	client := c.Client(kgo.DefaultProduceTopic("t"))
	for _, v := range values {
		if err := client.ProduceSync(context.Background(), kgo.StringRecord(v)).FirstErr(); err != nil {
			c.T.Fatal(err)
		}
	}
}

// TestReplicaMissesMarkerAndTombstone verifies that a replica that was offline for longer than delete.retention.ms
// serves the correct records when it later becomes the leader.
func TestReplicaMissesMarkerAndTombstone(t *testing.T) {
	t.Parallel()
	settings := []string{"log.cleaner.backoff.ms=200", "transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=3"}
	Run(t, 1, 3, settings, func(c *Cluster) {
		c.CreateTopic("t", 1, "cleanup.policy=compact", "delete.retention.ms=500", "segment.ms=300", "min.cleanable.dirty.ratio=0.01")
		c.Heal("t")
		ctx, client := context.Background(), c.Client(kgo.TransactionalID("x"), kgo.DefaultProduceTopic("t"))
		must := func(err error) {
			if err != nil {
				c.T.Fatal(err)
			}
		}
		send := func(key string, value []byte) {
			must(client.BeginTransaction())
			must(client.ProduceSync(ctx, &kgo.Record{Key: []byte(key), Value: value}).FirstErr())
		}
		commit := func(key string, value []byte) { send(key, value); must(client.EndTransaction(ctx, kgo.TryCommit)) }
		commit("a", []byte("deleted"))
		send("b", []byte("aborted"))
		m := c.Members[2]
		m.Stop()
		must(client.EndTransaction(ctx, kgo.TryAbort))
		commit("a", nil)
		for range 20 {
			commit("c", []byte("filler"))
			<-time.After(400 * time.Millisecond)
		}
		commit("d", []byte("last"))
		want := []string{"filler", "last"}
		if got := c.committedValues("last"); !slices.Equal(got, want) {
			c.T.Fatalf("the offline replica blocks compaction: %q", got)
		}
		c.Heal("t")
		w := &Workload{c: c, topic: "t", partitions: 1}
		c.Within(30*time.Second, "the returned replica leads", func() error { return w.makeLeader(m) })
		if got := c.committedValues("last"); !slices.Equal(got, want) {
			c.T.Errorf("the returned replica has %q", got)
		}
	})
}

// TestCorruptBatchIsRepaired verifies that a consumer that hits a leader's corrupt batch sees no error, and that the
// scrubber later finds a follower's corrupt batch. No node restarts.
func TestCorruptBatchIsRepaired(t *testing.T) {
	t.Parallel()
	Run(t, 1, 3, []string{"log.scrub.interval.ms=20000"}, func(c *Cluster) {
		c.CreateTopic("t", 1)
		c.produceValues("1", "2", "3")
		c.Heal("t")
		leader := func() *Member { return c.Members[c.newestImage().TopicByName("t").Partition(0).Leader-1] }
		repaired := func(m *Member, corrupt func()) {
			good, node := m.readFirstSegment(), m.Node()
			corrupt()
			c.Within(30*time.Second, "the repair", func() error {
				if m.readFirstSegment() != good || !m.loggedCorruption() || m.Node() != node {
					return fmt.Errorf("node %d is not repaired, has logged nothing, or has restarted", m.ID)
				}
				return nil
			})
			c.Heal("t")
		}
		first := leader()
		repaired(first, func() {
			first.overwrite(firstSegment, 8, 0, 0, 0, 0)
			if got := c.committedValues("3"); len(got) != 3 {
				c.T.Errorf("the consumer read %q", got)
			}
		})
		for _, m := range c.Members {
			if m != first && m != leader() {
				repaired(m, func() { m.overwrite(firstSegment, 66, 0xff) })
			}
		}
	})
}

// TestCorruptBatchOfOnlyCopy verifies that fetches fail with CORRUPT_MESSAGE, and no restart truncates the log.
func TestCorruptBatchOfOnlyCopy(t *testing.T) {
	t.Parallel()
	Run(t, 1, 1, []string{"min.insync.replicas=1"}, func(c *Cluster) {
		ctx, m := context.Background(), c.Members[0]
		if _, err := c.Admin().CreateTopic(ctx, 1, 1, nil, "t"); err != nil {
			c.T.Fatal(err)
		}
		c.produceValues("1", "2", "3")
		<-time.After(10 * time.Second) // until the log is flushed
		m.overwrite(firstSegment, 8, 0, 0, 0, 0)
		before := m.readFirstSegment()
		for i, stop := range []func(){m.Kill, m.Stop, m.Stop} {
			part := kmsg.NewFetchRequestTopicPartition()
			part.PartitionMaxBytes = 1 << 20
			req := kmsg.NewPtrFetchRequest()
			req.Topics = []kmsg.FetchRequestTopic{{Topic: "t", TopicID: c.newestImage().TopicByName("t").ID,
				Partitions: []kmsg.FetchRequestTopicPartition{part}}}
			resp, err := req.RequestWith(ctx, c.Client().SeedBrokers()[0])
			if err != nil || resp.Topics[0].Partitions[0].ErrorCode != kerr.CorruptMessage.Code {
				c.T.Fatalf("after %d restarts: %+v, %v", i, resp, err)
			}
			if !m.loggedCorruption() || m.readFirstSegment() != before {
				c.T.Fatalf("after %d restarts: nothing was logged, or the segment has changed", i)
			}
			stop()
			c.Heal()
			<-time.After(time.Second)
		}
	})
}

// TestCrashDuringRebuild corrupts one replica at a time under load. While it is being rebuilt, its broker or
// another one is killed or loses power.
func TestCrashDuringRebuild(t *testing.T) {
	overrides := []string{"log.scrub.interval.ms=500", "replica.fetch.max.bytes=2000", "log.segment.delete.delay.ms=0"}
	runScenario(t, scenario{overrides: overrides, want: []string{"interrupted"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		for i := range 3 {
			<-time.After(6 * time.Second) // until the log is flushed, and the last repair's directories are removed
			m := c.randomMember()
			good := m.readFirstSegment()[:100]
			m.overwrite(firstSegment, 66, ^good[66])
			rebuilding := func() bool {
				entries, _ := m.files.ReadDir(dataDir)
				return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasSuffix(e.Name(), "-delete") })
			}
			for end := time.Now().Add(5 * time.Second); !rebuilding() && time.Now().Before(end); {
				<-time.After(time.Millisecond)
			}
			if m.readFirstSegment()[:100] != good {
				did["interrupted"]++
			}
			switch i {
			case 0:
				m.Kill()
			case 1:
				c.Members[c.newestImage().TopicByName("t").Partition(0).Leader-1].Kill()
			default:
				m.LosePower()
			}
			<-time.After(c.randomDuration(0, 5*time.Second))
			c.Heal(w.topic)
			c.Within(30*time.Second, "the repair", func() error {
				if !strings.HasPrefix(m.readFirstSegment(), good) {
					return fmt.Errorf("node %d is corrupt", m.ID)
				}
				return nil
			})
			c.Heal(w.topic)
		}
	}})
}
