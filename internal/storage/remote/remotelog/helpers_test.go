package remotelog

import (
	"bytes"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

var testStorageID = wire.UUID{1}

// partition is a local log, its remote log and the batches that both should have.
type partition struct {
	t       testing.TB
	fs      vfs.FS
	src     *commitlog.Log
	store   *objstoretest.Client
	fault   atomic.Pointer[func(objstoretest.Op, string) objstoretest.Fault]
	leader  *Storage // the uploader
	key     metadata.PartitionID
	pointer metadata.RemoteLog
	batches [][]byte
	next    int64
	epoch   int32
	random  *rand.ChaCha8

	repaired bool // the remote log may have holes
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newPartition(t testing.TB) *partition { return newPartitionIn(t, vfstest.NewMem(), "t-0", 1<<20) }

func newPartitionIn(t testing.TB, fs vfs.FS, dir string, segmentBytes int64) *partition {
	p := &partition{t: t, fs: fs, store: objstoretest.New(), key: metadata.PartitionID{TopicID: wire.UUID{2}},
		pointer: metadata.RemoteLog{LastEpoch: -1, Version: 1}, random: rand.NewChaCha8([32]byte{})}
	p.store.Sleep, p.store.Now = sched.Sleep, time.Now
	p.store.Inject = func(op objstoretest.Op, name string) objstoretest.Fault {
		if f := p.fault.Load(); f != nil {
			return (*f)(op, name)
		}
		return objstoretest.Fault{}
	}
	p.leader = p.broker(Options{})
	must(t, fs.MkdirAll(dir, 0o755))
	cfg := commitlog.DefaultConfig()
	cfg.SegmentBytes = segmentBytes
	env := &commitlog.Env{FS: fs, Now: func() int64 { return 0 }, FDs: commitlog.NewFDCache(64)}
	var err error
	p.src, err = commitlog.Open(dir, commitlog.Options{Env: env, Config: &cfg, RecoveryPoint: commitlog.Unknown})
	must(t, err)
	t.Cleanup(func() { p.src.Close(false) })
	return p
}

// broker returns a Storage with an empty cache.
func (p *partition) broker(o Options) *Storage {
	if o.Store == nil {
		o.Store = p.store
	}
	s := New(o)
	p.t.Cleanup(s.Close)
	return s
}

func (p *partition) inject(f objstoretest.Fault) {
	p.injectFunc(func(objstoretest.Op, string) objstoretest.Fault { return f })
}

func (p *partition) injectFunc(f func(objstoretest.Op, string) objstoretest.Fault) { p.fault.Store(&f) }

func (p *partition) on(s *Storage) Log { return s.Log(testStorageID, p.key, p.pointer) }
func (p *partition) cold() Log         { return p.on(p.broker(Options{})) }

func (p *partition) append(b []byte) {
	p.t.Helper()
	batch.SetBaseOffset(b, p.next)
	batch.SetLeaderEpoch(b, p.epoch)
	_, err := p.src.AppendAsFollower(b)
	must(p.t, err)
	p.batches, p.next = append(p.batches, b), p.src.EndOffset()
}

// produce appends a batch with one record of the given size per timestamp. A producer ID above 0 makes it transactional.
func (p *partition) produce(producerID int64, size int, timestamps ...int64) {
	p.t.Helper()
	o := batch.NoProducer()
	if producerID > 0 {
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = producerID, 0, 0, true
	}
	b, value := batch.NewBuilder(o), make([]byte, size)
	for _, ts := range timestamps {
		p.random.Read(value)
		b.Append(ts, nil, value)
	}
	p.append(b.Build(nil))
}

func (p *partition) endTxn(producerID int64, commit bool) {
	p.append(batch.BuildMarker(producerID, 0, batch.EndTxnMarker{Commit: commit}, 1))
}

// fill appends and uploads segments of 64 KiB batches.
func (p *partition) fill(segments, segmentBytes int) {
	for range segments {
		for range segmentBytes >> 16 {
			p.produce(0, 64<<10-100, 1)
		}
		p.upload(p.next)
	}
}

func (p *partition) upload(to int64) {
	p.t.Helper()
	for p.pointer.EndOffset < to {
		next, err := p.on(p.leader).Upload(context.Background(), p.src, to, 0)
		must(p.t, err)
		if p.pointer = next; !next.Valid() {
			p.t.Fatalf("invalid pointer %+v", next)
		}
	}
}

func (p *partition) raiseStart(start int64) {
	p.t.Helper()
	var err error
	p.pointer, err = p.cold().WithStart(context.Background(), start)
	must(p.t, err)
}

func (p *partition) segments() (all []Segment) {
	p.t.Helper()
	for s, err := range p.on(p.leader).Segments(context.Background()) {
		must(p.t, err)
		all = append(all, s)
	}
	return all
}

// object returns the stored bytes of the ith segment.
func (p *partition) object(i int) []byte {
	return p.store.Object(p.segments()[i].Object.Name(testStorageID))
}

func (p *partition) remove(i int) {
	must(p.t, p.store.Delete(context.Background(), p.segments()[i].Object.Name(testStorageID)))
}

// want returns the batches that end in (from, to].
func (p *partition) want(from, to int64) (out []byte) {
	for _, b := range p.batches {
		if h, _ := batch.ParseHeader(b); h.NextOffset() > from && h.NextOffset() <= to {
			out = append(out, b...)
		}
	}
	return out
}

func query(offset int64) Query {
	return Query{Offset: offset, MaxOffset: math.MaxInt64, MaxBytes: 1 << 20, MinOneBatch: true}
}

// read is Read with a caller that waits for the download.
func read(l Log, q Query) (Records, error) {
	for {
		var ready sync.WaitGroup
		ready.Add(1)
		r, err := l.Read(q, ready.Done)
		if !errors.Is(err, ErrPending) {
			return r, err
		}
		ready.Wait()
	}
}

// consume reads to the remote end, and returns the offset that it has reached.
func consume(l Log, q Query, fn func(*Records)) (int64, error) {
	for q.Offset < l.pointer.EndOffset {
		r, err := read(l, q)
		if err != nil {
			return q.Offset, err
		}
		if r.NextOffset <= q.Offset {
			return q.Offset, errors.New("the read did not advance")
		}
		fn(&r)
		r.Release()
		q.Offset = r.NextOffset
	}
	return q.Offset, nil
}

// checkRead checks that a consumer receives exactly the batches from an offset up to the remote end.
func (p *partition) checkRead(l Log, q Query) {
	p.t.Helper()
	var got []byte
	if _, err := consume(l, q, func(r *Records) { got = append(got, r.Bytes...) }); err != nil {
		p.t.Errorf("read from %d: %v", q.Offset, err)
	} else if want := p.want(q.Offset, l.pointer.EndOffset); !bytes.Equal(got, want) {
		p.t.Errorf("read from %d: the %d bytes differ from the expected %d", q.Offset, len(got), len(want))
	}
}

// checkIdle waits for downloads and retained results, and checks that nothing has leaked. It needs a synctest bubble.
func checkIdle(t *testing.T, s *Storage) {
	t.Helper()
	time.Sleep(time.Hour)
	c := &s.cache
	s.reads.mu.Lock()
	defer s.reads.mu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	var evictable int64
	keys := 0
	for class := range c.evictable {
		for e := c.evictable[class].Front(); e != nil; e = e.Next() {
			evictable, keys = evictable+e.Value.(*item).reserved, keys+len(e.Value.(*item).keys)
		}
	}
	used := c.usedLocked()
	if used != evictable {
		t.Errorf("%d bytes are evictable, want all %d that are reserved", evictable, used)
	}
	if used > c.capacity {
		t.Errorf("%d bytes are reserved, want at most %d", used, c.capacity)
	}
	if keys != len(c.items) {
		t.Errorf("%d keys are evictable, want all %d", keys, len(c.items))
	}
	if c.downloads+len(s.reads.byKey) != 0 {
		t.Errorf("%d downloads and %d reads are pending, want none", c.downloads, len(s.reads.byKey))
	}
}
