package remotelog

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// adopt moves the partition to a new topic, and appends the new markers to its local log.
func (p *partition) adopt(committed ...int64) {
	p.t.Helper()
	id := p.key.TopicID
	id[1]++
	p.epoch++
	pointer, err := p.cold().Adopt(p.t.Context(), Adoption{TopicID: id, LeaderEpoch: p.epoch, TimestampMs: 1,
		Commits: func(id int64, _ int16) bool { return slices.Contains(committed, id) }})
	must(p.t, err)
	p.key.TopicID, p.pointer = id, pointer
	var markers []byte
	must(p.t, p.cold().Scan(p.t.Context(), func(h batch.Header, raw []byte) error {
		if h.BaseOffset >= p.next {
			markers, p.batches = append(markers, raw...), append(p.batches, bytes.Clone(raw))
		}
		return nil
	}))
	_, err = p.src.AppendAsFollower(markers)
	must(p.t, err)
	p.next = p.src.EndOffset()
	if !pointer.Valid() {
		p.t.Fatalf("the pointer %+v is invalid", pointer)
	}
	if pointer.EndOffset != p.next {
		p.t.Fatalf("the pointer ends at %d, want %d", pointer.EndOffset, p.next)
	}
	if pointer.LastEpoch != p.epoch {
		p.t.Fatalf("the pointer's last epoch is %d, want %d", pointer.LastEpoch, p.epoch)
	}
}

func TestAdoptEndsTransactionsAndResetsProducers(t *testing.T) {
	p := newPartition(t)
	p.produce(1, 10, 1)
	p.produce(2, 10, 1)
	p.upload(p.next)
	p.produce(3, 10, 1)
	p.endTxn(3, true)
	p.upload(p.next)
	original := p.cold()
	p.adopt(1)

	q := query(0)
	q.Committed = true
	r, err := read(p.cold(), q)
	must(t, err)
	if want := []commitlog.AbortedTxn{{ProducerID: 2, FirstOffset: 1, LastOffset: 5, LastStableOffset: 6}}; !slices.Equal(r.Aborted, want) {
		t.Errorf("aborted transactions %+v, want %+v", r.Aborted, want)
	}
	state, err := p.cold().StateAt(t.Context(), p.next)
	must(t, err)
	if want := []commitlog.EpochEntry{{Epoch: 0}, {Epoch: 1, StartOffset: 4}}; !slices.Equal(state.Epochs, want) ||
		!bytes.Equal(state.Producers, commitlog.EmptyProducerSnapshot()) {
		t.Errorf("final state %+v", state)
	}
	if producers, err := p.src.ActiveProducers(); err != nil || len(producers) > 0 {
		t.Errorf("the local log has producers %+v, %v", producers, err)
	}
	if open, err := original.OpenTransactions(t.Context()); err != nil || len(open) != 2 {
		t.Errorf("the original has open transactions %+v, %v", open, err)
	}
}

func TestAdoptSplitsManyMarkers(t *testing.T) {
	p := newPartition(t)
	for id := range int64(maxSegmentAborts + 1) {
		p.produce(id+1, 1, 1)
	}
	p.upload(p.next)
	p.adopt()
	if lso, err := p.src.LastStableOffset(p.next); err != nil || lso != p.next {
		t.Errorf("the last stable offset is %d, %v; want %d", lso, err, p.next)
	}
	if n := len(p.segments()); n != 3 {
		t.Errorf("got %d segments, want 3", n)
	}
}

func TestAdoptedLogSharesSegmentsAndPages(t *testing.T) {
	p := newPartition(t)
	extend := func(segments int) {
		for range segments {
			p.produce(0, 10, 1)
			p.upload(p.next)
		}
	}
	extend(pageEntries) // the original's manifest becomes a page
	p.adopt()
	extend(2)
	p.raiseStart(3)
	p.adopt()
	extend(1)
	p.checkRead(p.cold(), query(3))
	must(t, p.cold().Verify(t.Context(), 0, p.next))

	// A page that is in the cache must not pass as the new topic's manifest.
	s := p.broker(Options{})
	p.checkRead(p.on(s), query(3))
	m, err := p.on(s).access(t.Context(), direct).root()
	must(t, err)
	l, at := p.on(s), m.pages[0].at
	l.pointer.Manifest.Object, l.pointer.Manifest.Offset, l.pointer.Manifest.Length = at.ID, at.position, at.length
	l.pointer.EndOffset = m.pages[0].end
	if _, err := read(l, query(3)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a pointer to the original's manifest: %v", err)
	}

	// A repair keeps the segments of the original.
	p.remove(10)
	p.repair(RepairOptions{Local: p.src})
	p.checkRead(p.cold(), query(3))
}
