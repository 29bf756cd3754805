package remotelog

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

func (p *partition) onlyStoredSegment() (stored StoredSegment) {
	for s, err := range p.cold().StoredSegments(p.t.Context()) {
		must(p.t, err)
		stored = s
	}
	return stored
}

func noReservation(int64) func() { return func() {} }

func TestVerifyHoldsOnePartOfASegment(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		batches, batchBytes int
		requests, maxHeld   int64
	}{
		"small segment": {batches: 8, batchBytes: 60_000, requests: 1, maxHeld: verifyBytes},
		"large segment": {batches: 80, batchBytes: 60_000, requests: 1 + 5, maxHeld: verifyBytes},
		"large batches": {batches: 3, batchBytes: 2_000_000, requests: 1 + 3, maxHeld: 2_001_000},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPartitionIn(t, vfstest.NewMem(), "t-0", MaxSegmentBytes)
			for range c.batches {
				p.produce(0, c.batchBytes, 1)
			}
			p.upload(p.next)
			stored := p.onlyStoredSegment()

			var held, maxHeld int64
			before := p.store.Stats(objstoretest.Get)
			must(t, stored.Verify(t.Context(), func(bytes int64) func() {
				held += bytes
				maxHeld = max(maxHeld, held)
				return func() { held -= bytes }
			}))

			after := p.store.Stats(objstoretest.Get)
			if got := after.Bytes - before.Bytes; got != stored.Size() {
				t.Errorf("downloaded %d bytes, want %d", got, stored.Size())
			}
			if got := after.Requests - before.Requests; got != c.requests {
				t.Errorf("sent %d requests, want %d", got, c.requests)
			}
			if maxHeld > c.maxHeld {
				t.Errorf("held %d bytes, want at most %d", maxHeld, c.maxHeld)
			}
		})
	}
}

func TestVerifyChecksEveryPart(t *testing.T) {
	t.Parallel()
	p := newPartitionIn(t, vfstest.NewMem(), "t-0", MaxSegmentBytes)
	p.produce(7, 10, 1) // an open transaction, so that the object has a snapshot
	p.fill(1, 3<<20)
	stored, object := p.onlyStoredSegment(), p.object(0)

	positions := []int{int(stored.entry.snapshot().position), int(stored.entry.footer().position), len(object) - 1}
	for i := 0; i < len(object); i += maxBlockBytes / 2 {
		positions = append(positions, i)
	}
	for _, i := range positions {
		object[i] ^= 1
		err := stored.Verify(t.Context(), noReservation)
		object[i] ^= 1
		if _, isDamage := errors.AsType[*DamageError](err); !isDamage || !errors.Is(err, ErrCorrupt) {
			t.Errorf("byte %d: got %v, want %v", i, err, ErrCorrupt)
		}
	}

	// A part that was damaged in transit is requested again.
	requests := 0
	p.injectFunc(func(objstoretest.Op, string) objstoretest.Fault {
		requests++
		return objstoretest.Fault{FlipBit: requests % 2 * 5_000_001}
	})
	must(t, stored.Verify(t.Context(), noReservation))
}
