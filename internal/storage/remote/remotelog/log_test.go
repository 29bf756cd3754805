package remotelog

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// randomLog uploads a log with interleaved transactions, leader changes, unordered timestamps and offset gaps.
func randomLog(t *testing.T, r *rand.Rand, segments int) *partition {
	p := newPartition(t)
	open := map[int64]bool{}
	for range segments {
		for range r.IntN(5) + 1 {
			switch id := r.Int64N(5); {
			case r.IntN(30) == 0:
				p.epoch++
			case r.IntN(20) == 0:
				p.next += r.Int64N(10)
			case open[id] && r.IntN(int(id*id*id)+1) == 0:
				p.endTxn(id, r.IntN(2) == 0)
				delete(open, id)
			default:
				size := 10
				if r.IntN(100) == 0 {
					size = maxBlockBytes / 3
				}
				p.produce(id, size, p.next+r.Int64N(500), p.next+r.Int64N(500), p.next+r.Int64N(500))
				open[id] = id > 0
			}
		}
		p.upload(p.src.EndOffset())
	}
	return p
}

// The local log is the model: every lookup must have the same result in both.
func TestRemoteLogEqualsLocalLog(t *testing.T) {
	for seed, segments := range []int{3, 20, 20, 2*pageEntries + 100} {
		r, ctx := rand.New(rand.NewPCG(uint64(seed), 0)), t.Context()
		p := randomLog(t, r, segments)
		end := p.pointer.EndOffset
		for _, start := range []int64{0, end / 5, end / 2, end - 2} {
			p.raiseStart(start)
			must(t, p.src.AdvanceStartOffset(start))
			l := p.cold()
			p.checkRead(l, query(start))
			for range 100 {
				q := Query{Offset: start + r.Int64N(end-start), MaxBytes: r.IntN(2000), MinOneBatch: r.IntN(2) == 0, Committed: true}
				q.MaxOffset = q.Offset + r.Int64N(100)
				checkQuery(t, p, l, q)
				ts := r.Int64N(end + 600)
				want, wantOK, err := p.src.OffsetForTime(ts)
				must(t, err)
				got, ok, err := l.OffsetForTime(ctx, ts)
				if err != nil {
					t.Fatalf("seed %d, start %d: searching for timestamp %d: %v", seed, start, ts, err)
				}
				if ok != wantOK || got != want {
					t.Fatalf("seed %d, start %d: timestamp %d is at %+v (found: %t), want %+v (%t)", seed, start, ts, got, ok, want, wantOK)
				}
			}
			checkMaxTimestamp(t, p, l)
			var size int64
			for _, s := range p.segments() {
				size += s.Bytes
			}
			if size != p.pointer.Bytes {
				t.Fatalf("seed %d: the segments have %d bytes, but the pointer has %d", seed, size, p.pointer.Bytes)
			}
			if first := p.segments()[0]; first.Base > start || first.End <= start {
				t.Fatalf("seed %d: the first segment is [%d, %d), want it to contain %d", seed, first.Base, first.End, start)
			}
		}
		if p.pointer.LastEpoch != p.src.EpochAt(end-1) {
			t.Errorf("seed %d: last epoch %d", seed, p.pointer.LastEpoch)
		}
	}
}

// checkQuery checks the limits of a fetch (KAFKA-19462) and its aborted transactions (KAFKA-17801, Redpanda 7043).
func checkQuery(t *testing.T, p *partition, l Log, q Query) {
	t.Helper()
	got, err := read(l, q)
	must(t, err)
	defer got.Release()
	first, err := p.src.Read(q.Offset, 0, q.MaxOffset, true)
	must(t, err)
	first.Release()
	fits := first.Len() > 0 && (first.Len() <= q.MaxBytes || q.MinOneBatch)
	if fits != (len(got.Bytes) > 0) {
		t.Fatalf("%+v returned %d bytes, want some: %t; the first batch has %d", q, len(got.Bytes), fits, first.Len())
	}
	if limit := max(q.MaxBytes, first.Len()); len(got.Bytes) > limit {
		t.Fatalf("%+v returned %d bytes, want at most %d", q, len(got.Bytes), limit)
	}
	if got.NextOffset > q.MaxOffset {
		t.Fatalf("%+v read up to %d, want at most %d", q, got.NextOffset, q.MaxOffset)
	}
	if !bytes.Equal(got.Bytes, p.want(q.Offset, got.NextOffset)) {
		t.Fatalf("%+v returned %d bytes for [%d, %d) that differ from the source", q, len(got.Bytes), got.FirstOffset, got.NextOffset)
	}
	if fits && got.FirstOffset != first.FirstOffset {
		t.Fatalf("%+v starts at offset %d, want %d", q, got.FirstOffset, first.FirstOffset)
	}
	want, err := p.src.AbortedTxns(q.Offset, got.NextOffset)
	must(t, err)
	if fits && !slices.Equal(got.Aborted, want) {
		t.Fatalf("%+v: aborted %v, want %v", q, got.Aborted, want)
	}
}

func checkMaxTimestamp(t *testing.T, p *partition, l Log) {
	t.Helper()
	want := commitlog.TimestampedOffset{Timestamp: -1}
	for _, b := range p.batches {
		r, err := batch.NewReader(b, 1<<20)
		must(t, err)
		for r.Next() {
			if rec := r.Record(); rec.Offset >= l.pointer.StartOffset && rec.Timestamp > want.Timestamp {
				want = commitlog.TimestampedOffset{Offset: rec.Offset, Timestamp: rec.Timestamp, LeaderEpoch: r.Header().PartitionLeaderEpoch}
			}
		}
	}
	got, ok, err := l.MaxTimestamp(t.Context())
	if err != nil {
		t.Fatalf("start %d: searching for the maximum timestamp: %v", l.pointer.StartOffset, err)
	}
	if !ok || got != want {
		t.Fatalf("start %d: the maximum timestamp is %+v (found: %t), want %+v", l.pointer.StartOffset, got, ok, want)
	}
}

func TestMaxTimestampIgnoresDeletedRecords(t *testing.T) {
	p := newPartition(t)
	p.produce(0, 1, 900, 5, 7)
	p.produce(0, 1, 6)
	p.upload(p.next)
	p.raiseStart(1)
	checkMaxTimestamp(t, p, p.cold())
}

// KAFKA-15388.
func TestReadCrossesCompactionGaps(t *testing.T) {
	p := newPartition(t)
	p.produce(0, 10, 1)
	p.next = 100
	p.produce(0, 10, 1)
	p.next = 200
	p.produce(0, 10, 1)
	for _, to := range []int64{10, 50, 150} { // a trailing gap, a segment without batches, and gaps on both sides
		p.upload(to)
	}
	l := p.cold()
	for offset, want := range map[int64][2]int64{1: {100, 101}, 20: {100, 101}, 60: {100, 101}, 101: {101, 150}} {
		r, err := read(l, query(offset))
		if must(t, err); [2]int64{r.FirstOffset, r.NextOffset} != want || !bytes.Equal(r.Bytes, p.want(offset, 150)) {
			t.Errorf("read at %d returned [%d, %d), want %v", offset, r.FirstOffset, r.NextOffset, want)
		}
	}
}

func TestUploadCoversOnlyWholeBatchesBelowItsLimit(t *testing.T) {
	p := newPartition(t)
	p.produce(0, 10, 1, 1, 1)
	p.produce(0, 10, 1, 1, 1)
	for _, to := range []int64{0, 2, 7} {
		if _, err := p.cold().Upload(t.Context(), p.src, to, 0); !errors.Is(err, ErrNoBatches) {
			t.Errorf("upload up to %d: %v", to, err)
		}
	}
	for _, c := range []struct {
		to           int64
		segmentBytes int
	}{{5, 0}, {6, 1}} {
		got, err := p.on(p.broker(Options{SegmentBytes: c.segmentBytes})).Upload(t.Context(), p.src, c.to, 0)
		if must(t, err); got.EndOffset != 3 {
			t.Errorf("%+v: the upload ends at %d", c, got.EndOffset)
		}
	}
	if p.src.RecoveryPoint() < 3 {
		t.Error("records were uploaded without being synced")
	}
}

func TestUploadRejectsCorruptBatches(t *testing.T) {
	for name, position := range map[string]int{"content": 70, "offset": 7} { // the batch's CRC does not cover its offset
		p := newPartition(t)
		for range 3 {
			p.produce(0, 10, 1)
		}
		f, err := p.fs.Open("t-0/00000000000000000000.log", os.O_RDWR, 0)
		must(t, err)
		_, err = f.WriteAt([]byte{p.batches[1][position] ^ 1}, int64(len(p.batches[0])+position))
		must(t, errors.Join(err, f.Close()))
		if _, err := p.cold().Upload(t.Context(), p.src, 3, 0); !errors.Is(err, commitlog.ErrCorrupt) || len(p.store.Names("")) > 0 {
			t.Errorf("corrupt %s: %v", name, err)
		}
	}
}

// Aiven 820, Redpanda 8959: a failed upload must leave nothing behind that hinders the next one.
func TestUploadResumesAfterFailures(t *testing.T) {
	p := newPartition(t)
	p.fill(1, 1<<16)
	p.produce(0, 10, 1)
	for _, fault := range []objstoretest.Fault{{Err: objstore.ErrTimeout}, {LoseResponse: true}, {Late: true}} {
		p.inject(fault)
		got, err := p.on(p.leader).Upload(t.Context(), p.src, p.next, 0)
		if err == nil || errors.Is(err, commitlog.ErrStorage) {
			t.Errorf("%+v: the upload returned %v, want an error that does not blame the local disk", fault, err)
		}
		if got != p.pointer {
			t.Errorf("%+v: the upload changed the pointer from %+v to %+v", fault, p.pointer, got)
		}
		if p.leader.Health().Err == nil {
			t.Errorf("%+v: the store counts as healthy", fault)
		}
	}
	p.inject(objstoretest.Fault{})
	p.produce(0, 10, 1)
	p.upload(p.next)
	p.store.ApplyLate() // names are never reused, so this overwrites nothing
	p.checkRead(p.cold(), query(0))
	if err := p.leader.Health().Err; err != nil {
		t.Errorf("the store is still reported as failing: %v", err)
	}
}

func TestTieringStartsInsideTransactionAndBatch(t *testing.T) {
	p := newPartition(t)
	p.produce(7, 10, 1)
	p.produce(0, 10, 1, 1)
	p.endTxn(7, false)
	must(t, p.src.AdvanceStartOffset(2))
	p.raiseStart(2)
	p.upload(p.next)
	checkQuery(t, p, p.cold(), Query{Offset: 2, MaxOffset: 4, MaxBytes: 1000, Committed: true})
}

// snapshotProducers returns the open transactions and the number of producers in a snapshot.
func snapshotProducers(t *testing.T, p *partition, snapshot []byte) (firstUnstable int64, producers int) {
	r, err := p.src.ResumeReplay(snapshot)
	must(t, err)
	return r.FirstUnstable(), (len(snapshot) - len(commitlog.EmptyProducerSnapshot())) / 46
}

func TestStateAt(t *testing.T) {
	p := newPartition(t)
	p.produce(0, 10, 1)
	p.produce(7, 10, 1)
	p.epoch = 3
	p.produce(8, 10, 1)
	p.endTxn(7, true)
	p.epoch = 5
	p.produce(0, 10, 1)
	for _, to := range []int64{1, 2, 4} {
		p.leader = p.broker(Options{}) // every upload continues from the stored snapshot
		p.upload(to)
	}
	p.src.ExpireProducers(0)
	p.src.ExpireProducers(1 << 40)
	p.upload(5)
	p.raiseStart(1)
	for _, c := range []struct {
		from, offset, firstUnstable int64
		epochs, producers           int
	}{{0, 2, 1, 1, 1}, {2, 2, 1, 1, 1}, {3, 4, 2, 2, 2}, {99, 5, 2, 3, 1}} {
		s, err := p.cold().StateAt(t.Context(), c.from)
		must(t, err)
		epochs := []commitlog.EpochEntry{{Epoch: 0, StartOffset: 1}, {Epoch: 3, StartOffset: 2}, {Epoch: 5, StartOffset: 4}}[:c.epochs]
		first, n := snapshotProducers(t, p, s.Producers)
		if s.Offset != c.offset {
			t.Errorf("from %d: the state is at offset %d, want %d", c.from, s.Offset, c.offset)
		}
		if !slices.Equal(s.Epochs, epochs) {
			t.Errorf("from %d: the epochs are %v, want %v", c.from, s.Epochs, epochs)
		}
		if first != c.firstUnstable {
			t.Errorf("from %d: the first unstable offset is %d, want %d", c.from, first, c.firstUnstable)
		}
		if n != c.producers {
			t.Errorf("from %d: got %d producers, want %d", c.from, n, c.producers)
		}
	}
}

// Garbage collection may delete whatever Objects omits, so no later manifest may need it (Redpanda 9597).
func TestOnlyReportedObjectsAreNeeded(t *testing.T) {
	p := newPartition(t)
	for i := range int64(2*pageEntries + 20) {
		p.produce(0, 1, 1)
		if p.upload(p.next); i != 100 && i != 400 && i != 2*pageEntries+10 {
			continue
		}
		p.raiseStart(i / 3)
		needed := map[string]bool{}
		must(t, p.cold().Objects(t.Context(), func(o Object) { needed[o.Name(testStorageID)] = true }))
		if len(needed) != int(p.next-i/3) {
			t.Fatalf("%d objects are needed for the offsets %d to %d", len(needed), i/3, i)
		}
		for _, name := range p.store.Names("") {
			if !needed[name] {
				must(t, p.store.Delete(t.Context(), name))
			}
		}
		p.checkRead(p.cold(), query(p.pointer.StartOffset))
	}
	p.checkRead(p.cold(), query(p.pointer.StartOffset))
	if size := p.pointer.Manifest.Length; size > pageEntries*entrySize {
		t.Errorf("the manifest has grown to %d bytes", size)
	}
}

func TestVerifyReadsFromTheStore(t *testing.T) {
	p, ctx := newPartition(t), t.Context()
	p.fill(3, 1<<16)
	l := p.on(p.leader)
	p.checkRead(l, query(0))
	must(t, l.Verify(ctx, 0, 3))
	if err := l.Verify(ctx, 0, 4); !errors.Is(err, ErrNotCovered) {
		t.Errorf("beyond the remote end: %v", err)
	}
	p.remove(1)
	must(t, errors.Join(l.Verify(ctx, 0, 1), l.Verify(ctx, 2, 3)))
	if err := l.Verify(ctx, 0, 2); !errors.Is(err, ErrMissing) {
		t.Errorf("missing object: %v", err)
	}
	if err := p.on(p.broker(Options{Store: objstoretest.New()})).Verify(ctx, 0, 1); !errors.Is(err, ErrMissing) {
		t.Errorf("wrong bucket: %v", err)
	}
}

func TestFindDamageAndReupload(t *testing.T) {
	ctx := t.Context()
	for name, c := range map[string]struct {
		harm     func(p *partition)
		from, to int64
	}{
		"segment":  {func(p *partition) { p.remove(5); p.remove(9) }, 5, 10},
		"batch":    {func(p *partition) { p.object(pageEntries + 1)[30] ^= 1 }, pageEntries + 1, pageEntries + 2},
		"page":     {func(p *partition) { p.remove(pageEntries - 1) }, 0, pageEntries},
		"manifest": {func(p *partition) { p.remove(pageEntries + 3) }, 0, pageEntries + 4},
	} {
		p := newPartition(t)
		for i := range int64(pageEntries + 4) {
			p.produce(i%3, 1, 1)
			p.upload(p.next)
		}
		c.harm(p)
		d, err := p.cold().FindDamage(ctx, p.next, 1<<30)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if d == nil {
			t.Fatalf("%s: no damage was found", name)
		}
		if d.From != c.from || d.To != c.to {
			t.Fatalf("%s: the damage is from %d to %d, want from %d to %d", name, d.From, d.To, c.from, c.to)
		}
		before := p.pointer
		p.repair(RepairOptions{Local: p.src})
		if before.Manifest = p.pointer.Manifest; before != p.pointer {
			t.Errorf("%s: the pointer changed from %+v to %+v", name, before, p.pointer)
		}
		p.checkRead(p.cold(), query(0))
		if d, err := p.cold().FindDamage(ctx, p.next, 1<<30); d != nil || err != nil {
			t.Errorf("%s: after the repair: %v, %v", name, d, err)
		}
		p.inject(objstoretest.Fault{Err: objstore.ErrUnreachable})
		if d, err := p.cold().FindDamage(ctx, p.next, 0); d != nil || err == nil {
			t.Errorf("%s: an outage was reported as %v", name, d)
		}
	}
}

func TestCheck(t *testing.T) {
	p := newPartition(t)
	for _, c := range []struct {
		op    objstoretest.Op
		fault objstoretest.Fault
		want  string
	}{
		{objstoretest.Put, objstoretest.Fault{Err: objstore.ErrNoBucket}, "correct storage.url"},
		{objstoretest.Put, objstoretest.Fault{Err: objstore.ErrCredentials}, "AWS_SECRET_ACCESS_KEY"},
		{objstoretest.Get, objstoretest.Fault{FlipBit: 1}, "corrupt data"},
		{objstoretest.Get, objstoretest.Fault{Err: objstore.ErrNotFound}, "strongly consistent"},
		{objstoretest.List, objstoretest.Fault{Err: objstore.ErrDenied}, "failed to list"},
		{objstoretest.Delete, objstoretest.Fault{LoseResponse: true}, "failed to delete"},
	} {
		p.injectFunc(func(op objstoretest.Op, _ string) objstoretest.Fault {
			return map[objstoretest.Op]objstoretest.Fault{c.op: c.fault}[op]
		})
		for _, err := range []error{p.leader.Check(t.Context()), p.leader.Health().Err} {
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		}
		p.inject(objstoretest.Fault{})
		must(t, errors.Join(p.leader.Check(t.Context()), p.leader.Health().Err))
	}
	if left := p.store.Names(""); len(left) > 0 {
		t.Errorf("the checks left %v", left)
	}
}
