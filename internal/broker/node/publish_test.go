package node

import (
	"log/slog"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// stored returns a committed batch of records that ends at the given offset.
func stored(end int64, recs ...wire.Record) quorum.Batch {
	b := quorum.Batch{BaseOffset: end - int64(len(recs)), EndOffset: end, Epoch: 1}
	for _, r := range recs {
		b.Records = append(b.Records, wire.AppendMetadataRecord(nil, r, metadata.RecordVersion(r, metadata.LastMetadataVersion)))
	}
	return b
}

// published records one call of a publisher step.
type published struct {
	image *metadata.Image
	delta *metadata.Delta
}

func newTestPublisher(ready func(*metadata.Image) bool) (*publisher, *[]published) {
	p := newPublisher(slog.New(slog.DiscardHandler))
	p.ready = ready
	updates := &[]published{}
	p.steps = []func(*metadata.Image, *metadata.Delta){func(i *metadata.Image, d *metadata.Delta) {
		if p.Image() != i {
			panic("a step is told of an image that is not published")
		}
		*updates = append(*updates, published{i, d})
	}}
	return p, updates
}

// TestCatchingUpPublishesOnce verifies that the steps never see topics that were created and deleted before the broker
// was ready.
func TestCatchingUpPublishesOnce(t *testing.T) {
	p, updates := newTestPublisher(func(i *metadata.Image) bool { return i.EndOffset() >= 4 })
	for i, r := range []wire.Record{
		&wire.TopicRecord{Name: "gone", TopicId: wire.UUID{1}}, &wire.TopicRecord{Name: "stays", TopicId: wire.UUID{2}},
		&wire.RemoveTopicRecord{TopicId: wire.UUID{1}},
	} {
		if err := p.Batch(stored(int64(i)+1, r)); err != nil {
			t.Fatal(err)
		}
	}
	if len(*updates) != 0 || p.Image().TopicCount() != 0 {
		t.Fatalf("told %d times before it was ready", len(*updates))
	}
	if err := p.Batch(stored(4, &wire.TopicRecord{Name: "last", TopicId: wire.UUID{3}})); err != nil {
		t.Fatal(err)
	}
	if len(*updates) != 1 {
		t.Fatalf("told %d times", len(*updates))
	}
	d := (*updates)[0].delta
	if len(d.CreatedTopics) != 2 || len(d.DeletedTopics) != 0 {
		t.Errorf("%d topics created, %d deleted", len(d.CreatedTopics), len(d.DeletedTopics))
	}
	if err := p.Batch(stored(5, &wire.RemoveTopicRecord{TopicId: wire.UUID{3}})); err != nil {
		t.Fatal(err)
	}
	if d := (*updates)[1].delta; len(d.DeletedTopics) != 1 || d.DeletedTopics[0].Name != "last" {
		t.Errorf("deleted %v", d.DeletedTopics)
	}
}

// TestSnapshotReplacesTheImage verifies that after a snapshot the steps receive only the differences.
func TestSnapshotReplacesTheImage(t *testing.T) {
	p, updates := newTestPublisher(func(*metadata.Image) bool { return true })
	if err := p.Batch(stored(1, &wire.TopicRecord{Name: "old", TopicId: wire.UUID{1}})); err != nil {
		t.Fatal(err)
	}
	err := p.Snapshot(quorum.SnapshotID{EndOffset: 9, Epoch: 2}, func(each func([]byte) error) error {
		return each(wire.AppendMetadataRecord(nil, &wire.TopicRecord{Name: "new", TopicId: wire.UUID{2}}, 0))
	})
	if err != nil {
		t.Fatal(err)
	}
	last := (*updates)[len(*updates)-1]
	if len(last.delta.CreatedTopics) != 1 {
		t.Errorf("%d topics were created, want 1", len(last.delta.CreatedTopics))
	}
	if len(last.delta.DeletedTopics) != 1 {
		t.Errorf("%d topics were deleted, want 1", len(last.delta.DeletedTopics))
	}
	if last.image.EndOffset() != 9 {
		t.Errorf("the image ends at %d, want 9", last.image.EndOffset())
	}
	if last.image.Epoch() != 2 {
		t.Errorf("the image has the epoch %d, want 2", last.image.Epoch())
	}
}

// TestInvalidRecordStopsPublisher verifies that an invalid record is never skipped.
func TestInvalidRecordStopsPublisher(t *testing.T) {
	p, updates := newTestPublisher(func(*metadata.Image) bool { return true })
	if err := p.Batch(quorum.Batch{EndOffset: 1, Records: [][]byte{{1, 2}}}); err == nil {
		t.Error("half a record is applied")
	}
	if err := p.Batch(stored(1, &wire.RemoveTopicRecord{TopicId: wire.UUID{9}})); err == nil {
		t.Error("a topic that never was is removed")
	}
	if len(*updates) != 0 {
		t.Errorf("told %d times", len(*updates))
	}
}

func TestAwait(t *testing.T) {
	p, _ := newTestPublisher(func(*metadata.Image) bool { return true })
	arrived := make(chan int64)
	go func() {
		image := p.Await(waittest.Timeout, func(i *metadata.Image) bool { return i.EndOffset() >= 2 })
		arrived <- image.EndOffset()
	}()
	for end := int64(1); end <= 2; end++ {
		if err := p.Batch(stored(end, &wire.NoOpRecord{})); err != nil {
			t.Fatal(err)
		}
	}
	if end := <-arrived; end != 2 {
		t.Errorf("woken at %d", end)
	}
	if image := p.Await(time.Millisecond, func(*metadata.Image) bool { return false }); image.EndOffset() != 2 {
		t.Errorf("too late at %d", image.EndOffset())
	}
}
