//go:build integration

package compat

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// diskOverrides make the broker delete and compact segments within seconds.
var diskOverrides = []string{
	"log.cleaner.backoff.ms=100", "log.initial.task.delay.ms=100", "log.retention.check.interval.ms=300", "log.segment.delete.delay.ms=100",
	"group.min.session.timeout.ms=1000",
}

// writtenData describes the data that fillDisk has written.
type writtenData struct {
	once  sequence // the producer of the topic "once"; first is the first sequence of its last batch
	last  int64    // offset of that batch
	start int64    // start offset of the topic "mixed" after DeleteRecords
	ids   int64    // highest producer ID used
}

// diskTopics returns the names of the test topics, each of which has one partition.
func diskTopics() []string { return []string{"mixed", "odd", "once", "compacted"} }

// fillDisk writes data of every kind: all codecs, several segments and leader epochs, deleted records, edge-case
// records, idempotent batches, and a compacted topic with tombstones.
func fillDisk(t *testing.T, b *harness.Broker) writtenData {
	t.Helper()
	createDiskTopics(t, b)
	var d writtenData
	codecs := harness.Codecs()
	for round, codec := range codecs {
		if round == 3 {
			b.Stop(t)
			b.Restart(t)
		}
		fillMixed(t, b, round, codec)
	}
	d.start = 150
	deleteRecords(t, b, "mixed", d.start)
	for _, codec := range codecs {
		harness.Send(t, harness.Franz{}, b.Address, []harness.Target{{Topic: "odd", Codec: codec}}, edgeCaseRecords())
	}
	client := harness.NewFranz(t, b.Address)
	d.once = newProducerID(t, client)
	for ; d.once.first < 30; d.once.first += 3 {
		offset, err := produce(t, client, "once", batch(d.once, "a", "b", fmt.Sprint(d.once.first)))
		if err != nil {
			t.Fatal(err)
		}
		d.last = offset
	}
	d.once.first -= 3
	fillCompacted(t, b)
	compactionLag(t, b, time.Hour)
	d.ids = newProducerID(t, client).id
	return d
}

// compactionLag changes how long records of the compacted topic stay uncompacted, and waits
// until the cleaner has finished its current work.
func compactionLag(t *testing.T, b *harness.Broker, lag time.Duration) {
	t.Helper()
	value := fmt.Sprint(lag.Milliseconds())
	change := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "min.compaction.lag.ms", Value: &value}}
	if _, err := harness.Admin(t, b.Address).AlterTopicConfigs(t.Context(), change, "compacted"); err != nil {
		t.Fatal(err)
	}
	last := -1
	waittest.Eventually(t, func() error {
		n := len(harness.AllRecords(t, b.Address, "compacted"))
		if n != last {
			last = n
			return fmt.Errorf("%d records, changing", n)
		}
		return nil
	})
}

func createDiskTopics(t *testing.T, b *harness.Broker) {
	t.Helper()
	harness.CreateTopic(t, b.Address, "mixed", 1, "segment.bytes=1048576", "file.delete.delay.ms=100")
	harness.CreateTopic(t, b.Address, "odd", 1)
	harness.CreateTopic(t, b.Address, "once", 1)
	harness.CreateTopic(t, b.Address, "compacted", 1, "cleanup.policy=compact", "segment.ms=200",
		"min.cleanable.dirty.ratio=0.001", "delete.retention.ms=600000")
}

// fillMixed writes 120 records, half of them compressible. Timestamps are unordered within a batch but ordered across
// batches, because Kafka finds no offset for a timestamp that only deleted records of a segment reach.
func fillMixed(t *testing.T, b *harness.Broker, round int, codec string) {
	t.Helper()
	for part := range 4 {
		var records []harness.Record
		for i := range 30 {
			value := make([]byte, 5000)
			for j := range value {
				value[j] = byte(rand.Uint32())
			}
			r := harness.Text(fmt.Sprintf("%s-%d-%d", codec, part, i), fmt.Sprintf("%x", value))
			r.Partition, r.Timestamp = 0, earlier()+int64(round*4+part)*50_000+rand.Int64N(40_000)
			if i%7 == 0 {
				r.Headers = []harness.Header{{Key: "codec", Value: []byte(codec)}, {Key: "part", Value: []byte{byte(part)}}}
			}
			records = append(records, r)
		}
		harness.Send(t, harness.Franz{}, b.Address, []harness.Target{{Topic: "mixed", Codec: codec}}, records)
	}
}

// deleteRecords advances the start of partition 0 and waits until the earlier segments are
// deleted.
func deleteRecords(t *testing.T, b *harness.Broker, topic string, before int64) {
	t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, before, -1)
	deleted, err := harness.Admin(t, b.Address).DeleteRecords(t.Context(), offsets)
	if err == nil {
		err = deleted.Error()
	}
	if err != nil {
		t.Fatal(err)
	}
	first := filepath.Join(b.Dir, "data", topic+"-0", "00000000000000000000.log")
	waittest.Within(t, 20*time.Second, func() error { // the default file.delete.delay.ms is a minute
		if len(glob(t, first+"*")) > 0 {
			return fmt.Errorf("%s still exists", first)
		}
		return nil
	})
}

// fillCompacted writes the same keys repeatedly, deletes some of them, and waits until only
// the latest record of each is left.
func fillCompacted(t *testing.T, b *harness.Broker) {
	t.Helper()
	for i := range 20 {
		var records []harness.Record
		for k := range 10 {
			r := harness.Text(fmt.Sprint("key-", k), fmt.Sprint("edition ", i))
			if i == 19 && k < 3 {
				r.Value = nil
			}
			records = append(records, r)
		}
		codec := harness.Codecs()[i%5]
		harness.Send(t, harness.Franz{}, b.Address, []harness.Target{{Topic: "compacted", Codec: codec}}, records)
	}
	ends, err := harness.Admin(t, b.Address).ListEndOffsets(t.Context(), "compacted")
	if err != nil {
		t.Fatal(err)
	}
	written := ends["compacted"][0].Offset
	// Batches with a producer ID may be retained, so the records that advance the clock are written without one.
	client := harness.NewFranz(t, b.Address, kgo.DisableIdempotentWrite(), kgo.DefaultProduceTopic("compacted"))
	waittest.Eventually(t, func() error {
		tick := &kgo.Record{Key: []byte("clock"), Value: []byte(time.Now().String())}
		if err := client.ProduceSync(t.Context(), tick).FirstErr(); err != nil {
			return err
		}
		times := map[string]int{}
		for _, r := range harness.AllRecords(t, b.Address, "compacted") {
			if r.Offset >= written {
				break
			}
			if times[string(r.Key)]++; times[string(r.Key)] > 1 {
				return fmt.Errorf("there is more than one record of %s", r.Key)
			}
		}
		return nil
	})
}

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	return files
}
