package remotelog

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// uploadMerging uploads the new records like a backup.
func (p *partition) uploadMerging() {
	p.t.Helper()
	var err error
	p.pointer, err = p.on(p.leader).UploadMerging(p.t.Context(), p.src, p.next, 0)
	must(p.t, err)
}

func TestMergingKeepsRecordsTransactionsAndEpochs(t *testing.T) {
	merged, plain := newPartition(t), newPartition(t)
	for _, p := range []*partition{merged, plain} {
		for i := range int64(70) {
			p.epoch = int32(i / 9)
			p.produce(1+i/3, 20<<10, 100+i, 200-i)
			if i%3 == 2 {
				p.endTxn(1+i/3, i%2 == 0)
			}
			if p == merged {
				p.uploadMerging()
			} else {
				p.upload(p.next)
			}
			if i == 3 {
				p.raiseStart(3) // inside a batch of the second segment
			}
		}
	}
	if got := len(merged.segments()); got != 2+5 || merged.pointer.Bytes != plain.pointer.Bytes {
		t.Errorf("%d segments of %d bytes, want 7 of %d", got, merged.pointer.Bytes, plain.pointer.Bytes)
	}
	describe := func(p *partition) (aborted []commitlog.AbortedTxn, state State) {
		for offset := p.pointer.StartOffset; offset < p.next; offset += 7 {
			q := query(offset)
			q.Committed, q.MaxBytes = true, 1
			r, err := read(p.on(p.leader), q)
			must(t, err)
			aborted = append(aborted, r.Aborted...)
			r.Release()
		}
		state, err := p.cold().StateAt(t.Context(), p.next)
		must(t, err)
		return aborted, state
	}
	gotAborted, gotState := describe(merged)
	wantAborted, wantState := describe(plain)
	if !slices.Equal(gotAborted, wantAborted) {
		t.Errorf("the aborted transactions are %v, want %v", gotAborted, wantAborted)
	}
	if len(wantAborted) == 0 {
		t.Error("the test has aborted no transaction")
	}
	if !reflect.DeepEqual(gotState, wantState) {
		t.Errorf("the state is %+v, want %+v", gotState, wantState)
	}
	merged.checkRead(merged.cold(), query(3))
	for s, err := range merged.cold().StoredSegments(t.Context()) {
		must(t, err)
		_, err = s.Download(t.Context())
		must(t, err)
		must(t, s.Verify(t.Context(), noReservation))
	}
	if got := merged.segments()[0].MaxTimestamp; got != 199 {
		t.Errorf("the maximum timestamp is %d, want 199", got)
	}
}

func TestMergingUploadsNoRecordThreeTimes(t *testing.T) {
	p := newPartition(t)
	const uploads = 33 * mergeRun // enough for a run of merged segments, which are still small
	for range uploads {
		p.produce(0, 100, 1)
		p.uploadMerging()
	}
	if puts := p.store.Stats(objstoretest.Put).Requests; puts != uploads || len(p.segments()) != 33 {
		t.Errorf("%d PUTs and %d segments", puts, len(p.segments()))
	}
	p.checkRead(p.cold(), query(0))
}

func TestMergingAtMostDoublesTheUploadedBytes(t *testing.T) {
	p := newPartition(t)
	for range 4 * mergeRun {
		p.produce(0, 16<<10, 1)
		p.uploadMerging()
	}
	ratio := float64(p.store.Stats(objstoretest.Put).Bytes) / float64(p.pointer.Bytes)
	if t.Logf("uploaded %.2f times the records", ratio); ratio > 2.2 || len(p.segments()) != 4 {
		t.Errorf("want at most 2.2 times, and 4 segments instead of %d", len(p.segments()))
	}
}

func TestLargeSegmentEndsARun(t *testing.T) {
	p := newPartition(t)
	p.leader = p.broker(Options{SegmentBytes: mergeRun << 10})
	for i := range 3 * mergeRun {
		size := 100
		if i == mergeRun-1 {
			size = 2 << 10
		}
		p.produce(0, size, 1)
		p.uploadMerging()
	}
	if got := len(p.segments()); got != mergeRun+2 {
		t.Errorf("%d segments, want %d", got, mergeRun+2)
	}
}

func TestMergingDoesNotHideCorruption(t *testing.T) {
	p := newPartition(t)
	for range mergeRun - 1 {
		p.produce(0, 100, 1)
		p.uploadMerging()
	}
	p.object(5)[80] ^= 1
	p.produce(0, 100, 1)
	next, err := p.on(p.leader).UploadMerging(t.Context(), p.src, p.next, 0)
	if d, ok := errors.AsType[*DamageError](err); !ok || d.From != 5 {
		t.Errorf("got %v, want damage from offset 5", err)
	}
	if next != p.pointer {
		t.Errorf("the upload changed the pointer from %+v to %+v", p.pointer, next)
	}
}

func TestRepairContinuesFromAMergedSegment(t *testing.T) {
	p := newPartition(t)
	for range mergeRun + 3 {
		p.produce(0, 100, 1)
		p.uploadMerging()
	}
	p.remove(1)
	p.repair(RepairOptions{Local: p.src})
	p.checkRead(p.cold(), query(0))
}
