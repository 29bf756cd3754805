//go:build integration

package upgrade

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/fault/torture/disk"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// alarms returns the warnings and errors in a log, except the one about the fake free space of test brokers.
func alarms(log string) []string {
	lines := regexp.MustCompile(`(?m)^.* (WARN|ERROR) .*$`).FindAllString(log, -1)
	return slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, "fake free space") })
}

// durableNode is a node with log.durability=fsync, on a disk that can lose power.
type durableNode struct {
	node
	disk *disk.Disk
}

// startDurable starts the built executable. If mounting is not possible, it skips the test, or fails it in CI.
func startDurable(t *testing.T) durableNode {
	if err := disk.Available(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skipf("cannot create a disk: %v", err)
	}

	n := durableNode{node: node{T: t}}
	var err error
	n.disk, err = disk.Make(t.TempDir(), "disk", 2048)
	n.check(err)
	t.Cleanup(func() { n.check(n.disk.Close()) })

	n.Fleet = fleet.New(t, 1, "log.durability=fsync", "log.journal.bytes=33554432", "log.dirs="+n.disk.Path())
	n.start(harness.Binary(t))
	waittest.Until(t, "the journal", func() bool {
		rows, _ := os.ReadFile(filepath.Join(n.disk.Path(), "recovery-point-offset-checkpoint")) // it may not exist yet
		return strings.Contains(string(rows), "brolga:journal")
	})
	return n
}

// cutPower ends the node, and discards what it has not synced.
func (n durableNode) cutPower() {
	n.Nodes[0].Freeze(n.T)
	n.check(n.disk.PowerOff())
	n.Nodes[0].Kill()
	n.check(n.disk.Remount())
}

// startAndLog starts the node with an executable, and returns what it has logged by the time that check returns.
func (n node) startAndLog(program string, check func()) string {
	before := len(n.Nodes[0].Log())
	n.start(program)
	check()
	return n.Nodes[0].Log()[before:]
}

// stream is a sequence of numbered records in one partition.
type stream struct {
	partition int32
	bytes     int // of each record
	acked     atomic.Int64
}

func (s *stream) value(offset int64) string {
	return fmt.Sprintf("%d %0*d", s.partition, s.bytes, offset)
}

// write sends records, one at a time, until it has sent count or one fails.
func (s *stream) write(ctx context.Context, client *kgo.Client, count int64) {
	for offset := range count {
		if client.ProduceSync(ctx, &kgo.Record{Partition: s.partition, Value: []byte(s.value(offset))}).FirstErr() != nil {
			return
		}
		s.acked.Add(1)
	}
}

// TestRollbackAfterAPowerFailure verifies that the latest release replays the journal of this one. The power fails during small
// writes, large ones, and the first writes to new partitions.
func TestRollbackAfterAPowerFailure(t *testing.T) {
	t.Parallel()
	all := releases(t)
	older := olderBinary(t, all[len(all)-1])
	n := startDurable(t)

	streams := []*stream{{partition: 0, bytes: 100}, {partition: 1, bytes: 10_000}, {partition: 2, bytes: 500_000}}
	busy := len(streams)
	for range 200 {
		streams = append(streams, &stream{partition: int32(len(streams)), bytes: 100})
	}
	_, err := n.Admin(t).CreateTopic(t.Context(), int32(len(streams)), 1, nil, topic)
	n.check(err)

	client := n.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic(topic),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))
	var writers sync.WaitGroup
	for _, s := range streams[:busy] {
		writers.Go(func() { s.write(t.Context(), client, 500) })
	}
	writers.Go(func() {
		for _, s := range streams[busy:] {
			s.write(t.Context(), client, 2)
		}
	})
	waittest.Until(t, "writes to 40 new partitions", func() bool { return streams[busy+40].acked.Load() > 0 })
	n.cutPower()
	client.Close()
	writers.Wait()

	log := n.startAndLog(older, func() {
		stored := map[int32]int64{}
		for _, r := range harness.AllRecords(t, n.Bootstrap(), topic) {
			if string(r.Value) != streams[r.Partition].value(stored[r.Partition]) {
				t.Fatalf("partition %d has another record at offset %d", r.Partition, r.Offset)
			}
			stored[r.Partition]++
		}
		for _, s := range streams {
			if acked := s.acked.Load(); stored[s.partition] < acked {
				t.Errorf("partition %d has %d of %d acknowledged records", s.partition, stored[s.partition], acked)
			}
		}
	})
	if !regexp.MustCompile(`Replayed the journal .*partitions=[1-9]`).MatchString(log) {
		t.Error("the release has not replayed the journal")
	}
}

// TestFailedStartOfKafkaKeepsTheJournal starts Apache Kafka after a power failure. It exits because it does not know brolga.version.
func TestFailedStartOfKafkaKeepsTheJournal(t *testing.T) {
	t.Parallel()
	n := startDurable(t)
	n.expect(true, "Created", "kafka-topics --create --topic "+topic)
	client := n.Client(t, kgo.DefaultProduceTopic(topic))
	written := &stream{bytes: 100}
	const count = 300
	written.write(t.Context(), client, count)
	n.cutPower()

	n.Kafka = harness.KafkaPinned
	n.Nodes[0].Start(t)
	n.Nodes[0].Wait(t, 3*waittest.Timeout)
	n.Kafka = ""
	if !strings.Contains(n.Nodes[0].Log(), "FeatureLevelRecord") {
		t.Fatal("Kafka has not rejected the metadata")
	}

	log := n.startAndLog(harness.Binary(t), func() {
		if got := len(harness.AllRecords(t, n.Bootstrap(), topic)); got != count {
			t.Errorf("got %d records, want %d", got, count)
		}
	})
	if lines := alarms(log); len(lines) > 0 {
		t.Errorf("a lossless recovery logged:\n%s", strings.Join(lines, "\n"))
	}
}

// TestTakeoverOfAHealthyDirectoryIsQuiet starts on the directory of a Kafka that was killed, and of one that was stopped.
func TestTakeoverOfAHealthyDirectoryIsQuiet(t *testing.T) {
	t.Parallel()
	n := node{T: t, Fleet: fleet.New(t, 1)}
	harness.KafkaPinned.Format(t, "--cluster-id", n.ClusterID, "--config", n.Nodes[0].Config(t))
	takeOver := func(state string) {
		copied := node{T: t, Fleet: fleet.New(t, 1)}
		n.check(os.CopyFS(copied.Nodes[0].Get("log.dirs"), os.DirFS(n.Nodes[0].Get("log.dirs"))))
		copied.start(harness.Binary(t))
		copied.read("orders")
		if lines := alarms(copied.Nodes[0].Log()); len(lines) > 0 {
			t.Errorf("the takeover of a %s Kafka logged:\n%s", state, strings.Join(lines, "\n"))
		}
	}

	n.startKafka()
	n.expect(true, "Created", "kafka-topics --create --topic orders")
	n.write("orders")
	n.Nodes[0].Kill()
	takeOver("killed")

	n.startKafka()
	n.Kafka = harness.KafkaPinned // Stop expects its exit code
	n.stop()
	takeOver("stopped")
}
