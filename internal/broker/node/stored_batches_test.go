package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
)

// startWithStoredBatch starts a node whose topic t begins with a gzip batch of three records with the same key, as if Kafka had stored
// it. The records have consecutive timestamps from firstMs, and edit changes the batch's bytes.
func startWithStoredBatch(t *testing.T, firstMs int64, edit func([]byte) []byte) *testNode {
	dir := t.TempDir()
	n := start(t, dir)
	n.create("t")
	n.produceRaw("t", keyedAt(firstMs))
	n.stop()

	raw := keyedAt(firstMs, firstMs+1, firstMs+2)
	h := must(batch.ParseHeader(raw))(t)
	edited := edit(raw)
	h.BatchLength += int32(len(edited) - len(raw))
	h.PartitionLeaderEpoch = 0
	batch.PutHeader(edited, h)
	for _, pattern := range []string{"t-0/0*", ".kafka_cleanshutdown"} {
		for _, file := range must(filepath.Glob(filepath.Join(dir, pattern)))(t) {
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := os.WriteFile(fmt.Sprintf("%s/t-0/%020d.log", dir, 0), edited, 0o644); err != nil {
		t.Fatal(err)
	}

	n = start(t, dir, "log.cleaner.backoff.ms=10", "log.roll.ms=1000")
	n.produceRaw("t", keyedAt(firstMs+60_000)) // rolls the segment
	return n
}

func keyedAt(timestamps ...int64) []byte {
	o := batch.NoProducer()
	o.Codec = batch.Gzip
	b := batch.NewBuilder(o)
	for _, ms := range timestamps {
		b.Append(ms, []byte("key"), []byte("value"))
	}
	return b.Build(nil)
}

func (r *testNode) wantOffsetForTime(ms, want int64) {
	r.t.Helper()
	found := must(r.client().ListOffsetsAfterMilli(limit(r.t), ms, "t"))(r.t)
	if got := found["t"][0]; got.Offset != want {
		r.t.Errorf("the search by time returned %+v, want offset %d", got, want)
	}
}

func TestPaddedBatchIsSearchedAndCompacted(t *testing.T) {
	t.Parallel()
	firstMs := time.Now().Add(-time.Hour).UnixMilli()
	n := startWithStoredBatch(t, firstMs, func(b []byte) []byte { return slices.Concat(b, make([]byte, 8)) })
	defer n.stop()
	n.wantOffsetForTime(firstMs+1, 1)

	n.set("t", "cleanup.policy", "compact")
	waittest.Until(t, "the compaction", func() bool { return must(batch.ParseHeader(n.fetchRaw("t", 0).Records))(t).Count == 1 })
}

func TestUnreadableBatchStopsCompactionWithAFinding(t *testing.T) {
	t.Parallel()
	firstMs := time.Now().Add(-time.Hour).UnixMilli()
	n := startWithStoredBatch(t, firstMs, func(b []byte) []byte { return b[:batch.HeaderSize+12] })
	defer n.stop()
	n.wantOffsetForTime(firstMs+1, 0)

	n.set("t", "cleanup.policy", "compact")
	stuck := func() *health.Finding { return n.Health().Find(health.CompactionStuck) }
	waittest.Until(t, "the finding", func() bool { return stuck() != nil })
	if cause := stuck().Cause; !strings.Contains(cause, "t-0") {
		t.Errorf("the cause does not name the partition: %s", cause)
	}

	n.set("t", "cleanup.policy", "delete")
	waittest.Until(t, "the end of the finding", func() bool { return stuck() == nil })
}
