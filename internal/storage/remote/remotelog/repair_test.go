package remotelog

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

func everything() []Range { return []Range{{To: math.MaxInt64}} }

// repair scrubs the whole log, repairs it and commits the result.
func (p *partition) repair(o RepairOptions) RepairPlan {
	p.t.Helper()
	l := p.cold()
	o.Inventory, o.Scrub = l.storage.NewInventory(testStorageID, p.store.List), everything()
	next, plan, err := l.Repair(p.t.Context(), o)
	must(p.t, err)
	if !next.Valid() {
		p.t.Fatalf("the repair changed %+v to the invalid %+v", p.pointer, next)
	}
	if next.EndOffset < p.pointer.EndOffset {
		p.t.Fatalf("the repair lowered the end offset from %d to %d", p.pointer.EndOffset, next.EndOffset)
	}
	if next.StartOffset < p.pointer.StartOffset {
		p.t.Fatalf("the repair lowered the start offset from %d to %d", p.pointer.StartOffset, next.StartOffset)
	}
	p.pointer = next
	p.pointer.StaleGeneration = 0
	return plan
}

// grow uploads segments of two batches, each with one record.
func (p *partition) grow(segments int) {
	for range segments {
		p.produce(0, 20, 1)
		p.produce(0, 20, 1)
		p.upload(p.next)
	}
}

// fork returns a partition with the same store and records, as on a deposed leader or in a copy of the cluster.
func (p *partition) fork() *partition {
	other := newPartition(p.t)
	other.store, other.pointer, other.random = p.store, p.pointer, rand.NewChaCha8([32]byte{1})
	other.leader = other.broker(Options{})
	for _, b := range p.batches {
		h, _ := batch.ParseHeader(b)
		other.epoch = h.PartitionLeaderEpoch
		other.append(slices.Clone(b))
	}
	return other
}

// evict deletes all local records.
func (p *partition) evict() {
	must(p.t, errors.Join(p.src.AttachRemote(0, p.next), p.src.Roll(), p.src.Sync()))
	_, err := p.src.Evict(p.next)
	must(p.t, err)
}

// collect deletes the objects that the pointer does not refer to.
func (p *partition) collect() {
	needed := map[string]bool{}
	must(p.t, p.cold().Objects(p.t.Context(), func(o Object) { needed[o.Name(testStorageID)] = true }))
	for _, name := range p.store.Names("") {
		if !needed[name] {
			must(p.t, p.store.Delete(p.t.Context(), name))
		}
	}
}

// readCommitted returns the offsets of the batches that Kafka's consumer would deliver, with fetches of maxBytes.
func (p *partition) readCommitted(maxBytes int) (offsets []int64, err error) {
	q := query(p.pointer.StartOffset)
	q.Committed, q.MaxBytes = true, maxBytes
	_, err = consume(p.cold(), q, func(r *Records) {
		pending, aborting := slices.Clone(r.Aborted), map[int64]bool{}
		must(p.t, batch.ForEach(r.Bytes, func(h batch.Header, raw []byte) error {
			pending = slices.DeleteFunc(pending, func(t commitlog.AbortedTxn) bool {
				aborting[t.ProducerID] = aborting[t.ProducerID] || t.FirstOffset <= h.LastOffset()
				return t.FirstOffset <= h.LastOffset()
			})
			if h.IsControl() {
				m, _, _, err := batch.ParseMarker(raw)
				aborting[h.ProducerID] = aborting[h.ProducerID] && m.Commit
				return err
			}
			if h.Count > 0 && !bytes.Equal(raw, p.batches[h.BaseOffset]) {
				return fmt.Errorf("offset %d has another batch", h.BaseOffset)
			}
			if h.Count > 0 && !aborting[h.ProducerID] {
				offsets = append(offsets, h.BaseOffset)
			}
			return nil
		}))
	})
	return offsets, err
}

func (p *partition) expectOffsets(want ...int64) {
	p.t.Helper()
	if got, err := p.readCommitted(1 << 20); err != nil || !slices.Equal(got, want) {
		p.t.Fatalf("read the offsets %v, %v; want %v", got, err, want)
	}
}

// randomTransactions uploads interleaved transactions, all of which end.
func (p *partition) randomTransactions(rng *rand.Rand) {
	for range 60 {
		switch producer := rng.Int64N(4); {
		case producer > 0 && rng.IntN(3) == 0:
			p.endTxn(producer, rng.IntN(2) == 0)
		default:
			p.produce(producer, 20, 1)
		}
		if rng.IntN(15) == 0 {
			p.epoch++
		}
		if rng.IntN(7) == 0 {
			p.upload(p.next)
		}
	}
	for producer := range int64(3) {
		p.endTxn(producer+1, rng.IntN(2) == 0)
	}
	p.upload(p.next)
}

// harm deletes, truncates, corrupts or overwrites an object. It reports whether it has only flipped a bit.
func (p *partition) harm(rng *rand.Rand, s Segment) (flipped bool) {
	name := s.Object.Name(testStorageID)
	object := p.store.Object(name)
	switch kind := rng.IntN(6); {
	case kind == 0 || len(object) == 0:
		must(p.t, p.store.Delete(p.t.Context(), name))
	case kind == 1:
		must(p.t, p.store.Put(p.t.Context(), name, object[:rng.IntN(len(object))]))
	case kind == 2:
		other := newPartition(p.t)
		other.random, other.epoch = rand.NewChaCha8([32]byte{2}), p.src.EpochAt(s.Base)
		for other.next < s.End {
			other.produce(0, 20, 1)
		}
		other.upload(s.Base)
		other.upload(s.End)
		must(p.t, p.store.Put(p.t.Context(), name, other.object(len(other.segments())-1)))
	default:
		object[rng.IntN(len(object))] ^= 1 << rng.IntN(8)
		return true
	}
	return false
}

// TestRepairSweep damages objects at random, repairs the log, accepts the loss and compares what a consumer reads.
func TestRepairSweep(t *testing.T) {
	seeds := uint64(200)
	if os.Getenv("BROLGA_TEST_FULL") != "" {
		seeds = 20_000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inBubble(t, func(_ *testing.T, p *partition) {
				rng := rand.New(rand.NewPCG(seed, 0))
				p.randomTransactions(rng)
				p.raiseStart(rng.Int64N(2) * rng.Int64N(20))
				p.sweep(rng, rng.IntN(4))
				p.sweep(rng, 2*rng.IntN(2)) // the older segments now have outdated manifests
			})
		})
	}
}

// sweep runs one round. The leader has no log if local is 0, all records if it is 1, and otherwise has evicted them.
func (p *partition) sweep(rng *rand.Rand, local int) {
	before, segments := p.pointer, p.segments()
	committed, err := p.readCommitted(1 << 20)
	must(p.t, err)
	var harmed []Range
	flipped := false
	for _, i := range rng.Perm(len(segments))[:min(len(segments), 1+rng.IntN(3))] {
		flipped = p.harm(rng, segments[i])
		harmed = append(harmed, Range{From: segments[i].Base, To: segments[i].End})
	}
	var o RepairOptions
	if local > 0 {
		o.Local = p.src
	}
	if local > 1 {
		p.evict()
	}

	plan := p.repair(o)
	got, err := p.readCommitted(1 << 20)
	if !slices.Equal(got, committed[:min(len(got), len(committed))]) {
		p.t.Fatalf("before accepting a loss, read %v, %v; want a prefix of %v; plan %+v", got, err, committed, plan)
	}
	if err == nil && len(got) < len(committed) {
		p.t.Fatalf("before accepting a loss, read only %v without an error; want %v; plan %+v", got, committed, plan)
	}
	if err != nil && len(plan.Lost) == 0 {
		p.t.Fatalf("the read failed although nothing is lost: %v; plan %+v", err, plan)
	}
	if local == 1 && len(plan.Lost) > 0 {
		p.t.Fatalf("records are lost although the leader has all of them; plan %+v", plan)
	}
	if !p.repaired && len(harmed) == 1 && flipped &&
		(len(plan.Lost) > 1 || (len(plan.Lost) == 1 && plan.Lost[0].To > plan.Lost[0].From+1) || plan.Aborted != nil) {
		p.t.Errorf("one flipped bit costs %+v", plan)
	}
	o.Accept, p.repaired = plan.Lost, true
	plan = p.repair(o)
	p.collect()
	if again := p.repair(o); len(again.Damaged)+len(again.Found) > 0 {
		p.t.Fatalf("after %+v, there remains %+v", plan, again)
	}
	if now := p.pointer; now.StartOffset != before.StartOffset || now.EndOffset != before.EndOffset {
		p.t.Errorf("the offsets changed from [%d, %d) to [%d, %d)", before.StartOffset, before.EndOffset, now.StartOffset, now.EndOffset)
	}
	if p.pointer.LastEpoch != before.LastEpoch {
		p.t.Errorf("the last epoch changed from %d to %d", before.LastEpoch, p.pointer.LastEpoch)
	}
	want := slices.DeleteFunc(committed, func(offset int64) bool {
		h, _ := batch.ParseHeader(p.batches[offset])
		// Only the markers of undecided transactions may displace the batches of an intact object.
		if within(plan.Lost, offset) && !within(harmed, offset) && len(plan.Aborted) == 0 {
			p.t.Errorf("offset %d is lost, although only %v are damaged", offset, harmed)
		}
		return within(plan.Lost, offset) || slices.ContainsFunc(plan.Aborted, func(t commitlog.AbortedTxn) bool {
			return t.ProducerID == h.ProducerID && t.FirstOffset <= offset && offset < t.LastOffset
		})
	})
	for _, maxBytes := range []int{1, 1 << 20} {
		if got, err := p.readCommitted(maxBytes); err != nil || !slices.Equal(got, want) {
			p.t.Fatalf("with fetches of %d bytes, read\n%v, %v; want\n%v; damaged %v; plan %+v", maxBytes, got, err, want, harmed, plan)
		}
	}
	if open, err := p.cold().OpenTransactions(p.t.Context()); len(open) > 0 || err != nil {
		p.t.Errorf("open transactions: %v, %v", open, err)
	}
	p.grow(1)
}

func TestRepairAdoptsNoDivergentUpload(t *testing.T) {
	for name, c := range map[string]struct {
		epoch int32
		lost  []int
		want  []int64
	}{
		"copy of the cluster":            {0, []int{3}, []int64{0, 1, 2, 3, 4, 5}},
		"copy of the cluster, no link":   {0, []int{2, 3}, []int64{0, 1}},
		"deposed leader":                 {1, []int{2, 3}, []int64{0, 1, 2, 3}},
		"deposed leader, the only rival": {1, []int{1, 2, 3}, []int64{0, 1}},
		"same offsets as a lost object":  {0, []int{1}, []int64{0, 1, 4, 5, 6, 7}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPartition(t)
			p.grow(1)
			p.fork().grow(3)
			p.epoch = c.epoch
			p.grow(3)
			p.evict()
			for _, i := range c.lost {
				p.remove(i)
			}
			p.repair(RepairOptions{Local: p.src, Accept: everything()})
			p.expectOffsets(c.want...)
		})
	}
}

func TestRepairKeepsTheHoleUntilItsObjectReturns(t *testing.T) {
	p := newPartition(t)
	p.grow(3)
	name, object := p.segments()[2].Object.Name(testStorageID), p.object(2)
	p.remove(2)
	p.repair(RepairOptions{Accept: []Range{{From: 4, To: 5}}})
	if got, err := p.readCommitted(1); len(got) != 4 || !errors.Is(err, ErrMissing) {
		t.Fatalf("read %v, %v", got, err)
	}
	if err := p.cold().Objects(t.Context(), func(Object) {}); !errors.Is(err, ErrMissing) {
		t.Errorf("garbage collection would continue: %v", err)
	}
	must(t, p.store.Put(t.Context(), name, object))
	p.repair(RepairOptions{})
	p.checkRead(p.cold(), query(0))
}

func TestRepairOfARepairedLog(t *testing.T) {
	p := newPartition(t)
	p.grow(4)
	p.remove(1)
	p.repair(RepairOptions{Local: p.src})
	p.collect()
	p.remove(3) // the manifest before it still lists the replaced object
	p.repair(RepairOptions{Accept: everything()})
	p.expectOffsets(0, 1, 2, 3, 4, 5)
}

func TestRepairThatTheMetadataHasLost(t *testing.T) {
	p := newPartition(t)
	p.grow(3)
	old := p.pointer
	p.remove(1)
	p.repair(RepairOptions{Local: p.src})
	p.collect()
	p.pointer = old
	p.repair(RepairOptions{})
	p.checkRead(p.cold(), query(0))
}

func TestUnlinkedObjectWithACorruptManifest(t *testing.T) {
	for _, stale := range []bool{false, true} {
		p := newPartition(t)
		p.grow(1)
		old := p.pointer
		p.grow(3)
		p.evict()
		p.object(1)[len(p.object(1))-1] ^= 1
		p.remove(2)
		p.remove(3)
		o := RepairOptions{Local: p.src, Accept: everything()}
		if stale {
			old.StaleGeneration = 1
			p.pointer, o = old, RepairOptions{}
		}
		p.repair(o)
		p.expectOffsets(0, 1, 2, 3)
	}
}

func TestLaterUploadReplacesOnlyUncommittedRecords(t *testing.T) {
	for watermark, want := range map[int64]int64{2: 4, 3: 2} {
		p := newPartition(t)
		p.grow(1)
		other := p.fork()
		other.epoch++
		other.grow(1)
		p.produce(0, 20, 1)
		p.pointer.StaleGeneration = 1
		p.repair(RepairOptions{Local: p.src, HighWatermark: watermark})
		if p.pointer.EndOffset != want {
			t.Errorf("with the high watermark %d, the remote log ends at %d", watermark, p.pointer.EndOffset)
		}
	}
}

func TestTruncatedForeignObjectIsNotSalvaged(t *testing.T) {
	p, other := newPartition(t), newPartition(t)
	p.grow(2)
	other.produce(0, 20, 0)
	other.produce(0, 20, 0)
	must(t, p.store.Put(t.Context(), p.segments()[0].Object.Name(testStorageID), other.want(0, 2)))
	p.repair(RepairOptions{Accept: everything()})
	p.expectOffsets(2, 3)
}

func TestRepairOfPages(t *testing.T) {
	for _, lost := range []int{5, pageEntries - 1, pageEntries, 2*pageEntries - 1, 2 * pageEntries} {
		p := newPartition(t)
		p.grow(2*pageEntries + 1)
		p.raiseStart(int64(lost % 2 * 3))
		p.remove(lost - lost%2)
		puts := p.store.Stats(objstoretest.Put).Requests
		plan := p.repair(RepairOptions{})
		if want := []Range{{From: int64(2 * lost), To: int64(2*lost + 2)}}; !slices.Equal(plan.Lost, want) {
			t.Fatalf("lost %v, want %v", plan.Lost, want)
		}
		p.repair(RepairOptions{Local: p.src})
		if puts = p.store.Stats(objstoretest.Put).Requests - puts; puts > 6 {
			t.Errorf("the repair wrote %d objects", puts)
		}
		p.grow(pageEntries)
		p.collect()
		p.checkRead(p.cold(), query(3))
	}
}

func TestLaterUploads(t *testing.T) {
	for name, c := range map[string]struct {
		history    func(p *partition)
		start, end int64
		omitted    bool
	}{
		"none":            {func(*partition) {}, 0, 2, false},
		"two":             {func(p *partition) { p.grow(2) }, 0, 6, false},
		"deleted records": {func(p *partition) { p.grow(1); p.raiseStart(3); p.grow(1) }, 3, 6, false},
		"deposed leader":  {func(p *partition) { p.fork().grow(3); p.epoch++; p.grow(1) }, 0, 4, false},
		"copy":            {func(p *partition) { p.grow(1); p.fork().grow(3); p.grow(1) }, 0, 4, true},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPartition(t)
			p.fork().grow(9) // a copy that split off earlier
			p.grow(1)
			old := p.pointer
			c.history(p)
			p.pointer = old
			later, err := p.cold().FindLater(t.Context(), p.leader.NewInventory(testStorageID, p.store.List), 0, false)
			p.pointer.StaleGeneration = 1
			p.repair(RepairOptions{})
			must(t, err)
			if later.Omitted != c.omitted {
				t.Fatalf("omitted is %v, want %v: %+v", later.Omitted, c.omitted, later)
			}
			for _, got := range []metadata.RemoteLog{later.Log, p.pointer} {
				if got.StartOffset != c.start || got.EndOffset != c.end {
					t.Fatalf("got the log %+v, want the offsets [%d, %d)", got, c.start, c.end)
				}
				if got.Bytes != p.pointer.Bytes {
					t.Fatalf("the later log has %d bytes, want the repaired log's %d", got.Bytes, p.pointer.Bytes)
				}
				p.checkRead(p.leader.Log(testStorageID, p.key, got), query(c.start))
			}
		})
	}
}

func TestRepairNeverTakesAnOutageForALoss(t *testing.T) {
	for _, fault := range []objstoretest.Fault{{Err: objstore.ErrUnreachable}, {FlipBit: 700}} {
		for failing := range int32(40) {
			p := newPartition(t)
			p.grow(3)
			p.object(2)[len(p.object(2))-1] ^= 1
			var requests atomic.Int32
			p.injectFunc(func(objstoretest.Op, string) (f objstoretest.Fault) {
				if requests.Add(1) == failing {
					return fault
				}
				return f
			})
			o := RepairOptions{Inventory: p.leader.NewInventory(testStorageID, p.store.List), Scrub: everything(), Accept: everything()}
			next, _, err := p.cold().Repair(t.Context(), o)
			if p.inject(objstoretest.Fault{}); err == nil {
				p.pointer = next
				p.checkRead(p.cold(), query(0))
			} else if !errors.Is(err, fault.Err) {
				t.Errorf("request %d: %v", failing, err)
			}
		}
	}
}

func FuzzSalvage(f *testing.F) {
	p := newPartition(f)
	p.produce(1, 20, 1)
	p.endTxn(1, false)
	p.grow(1)
	f.Add(p.object(0), p.pointer.Manifest.Object[:])
	f.Fuzz(func(t *testing.T, object, name []byte) {
		id := identity{log: p.key}
		copy(id.object[:], name)
		for _, r := range salvage(object, id, 0, 4, func(*batch.Header) bool { return true }).runs {
			must(t, batch.ForEach(r.data, func(_ batch.Header, raw []byte) error {
				if !batch.CheckCRC(raw) {
					return ErrCorrupt
				}
				return nil
			}))
		}
	})
}
