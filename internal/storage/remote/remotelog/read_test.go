package remotelog

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// inBubble runs a test with a fake clock. Latencies cost no real time, and a deadlock fails the test.
func inBubble(t *testing.T, test func(t *testing.T, p *partition)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newPartition(t)) })
}

func (p *partition) gets() objstoretest.Stats { return p.store.Stats(objstoretest.Get) }

func TestConcurrentReadsShareOneDownload(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(1, 2<<20)
		p.inject(objstoretest.Fault{Before: time.Second})
		s := p.broker(Options{})
		var readers sync.WaitGroup
		for i := range int64(50) {
			readers.Go(func() {
				r, err := read(p.on(s), Query{Offset: i % 4, MaxOffset: 4, MaxBytes: 1 << 20})
				if r.Release(); err != nil || !bytes.Equal(r.Bytes, p.want(i%4, 4)) {
					t.Errorf("read at %d: %v", i%4, err)
				}
			})
		}
		readers.Wait()
		if checkIdle(t, s); p.gets().Requests != 3 {
			t.Errorf("a manifest, a footer and an extent took %+v", p.gets())
		}
	})
}

func TestCorruptDataIsNeitherServedNorCached(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.produce(7, 10, 1)
		p.endTxn(7, false)
		p.upload(p.next)
		object, q := p.object(0), query(0)
		q.Committed = true
		for i := range object {
			s := p.broker(Options{})
			object[i] ^= 0x10
			_, readErr := read(p.on(s), q)
			_, stateErr := p.on(s).StateAt(t.Context(), 0)
			if err := errors.Join(readErr, stateErr); !errors.Is(err, ErrCorrupt) || errors.Is(err, commitlog.ErrCorrupt) {
				t.Fatalf("byte %d of %d: %v", i, len(object), err)
			}
			if (p.on(s).Damage() != nil) != (readErr != nil) {
				t.Fatalf("byte %d: the read returned %v, but the damage is %v", i, readErr, p.on(s).Damage())
			}
			object[i] ^= 0x10
			time.Sleep(errorTime)
			if p.checkRead(p.on(s), q); p.on(s).Damage() != nil {
				t.Fatalf("byte %d: the damage is still reported", i)
			}
		}
	})
}

func TestCorruptionInTransitIsRetried(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(1, 1<<20)
		requests := 0
		p.injectFunc(func(objstoretest.Op, string) objstoretest.Fault {
			requests++
			return objstoretest.Fault{FlipBit: requests % 2 * 999}
		})
		p.checkRead(p.cold(), query(0))
	})
}

func TestReadStopsAtDamage(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(3, 2<<20) // 32 offsets per segment, 4 per block
		p.object(0)[5*maxBlockBytes+100] ^= 1
		p.remove(1)
		s := p.broker(Options{})
		for _, c := range []struct {
			from, stop int64
			cause      error
		}{{0, 20, ErrCorrupt}, {24, 32, ErrMissing}, {64, 96, nil}} {
			if stop, err := consume(p.on(s), query(c.from), func(*Records) {}); stop != c.stop || !errors.Is(err, c.cause) {
				t.Errorf("%+v: stopped at %d with %v", c, stop, err)
			}
		}
		checkIdle(t, s)
	})
}

func TestMisplacedObjectsAreNeverServed(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(3, 1<<16)
		s := p.broker(Options{})
		p.checkRead(p.on(s), query(0)) // the cache must not bypass the checks
		rejected := func(what string, l Log) {
			t.Helper()
			if _, err := read(l, query(0)); !errors.Is(err, ErrCorrupt) {
				t.Errorf("%s: %v", what, err)
			}
		}
		l := p.on(s)
		l.key.Partition++
		rejected("another partition's pointer", l)
		l = p.on(s)
		l.key.TopicID[0]++
		rejected("another topic's pointer", l)
		l = p.on(s)
		l.pointer.EndOffset++
		rejected("a pointer with other offsets", l)

		// All sections of these objects are at the same positions.
		original := slices.Clone(p.object(0))
		copy(p.object(0), p.object(1)[:len(p.batches[0])])
		rejected("another segment's batches", p.cold())
		copy(p.object(0), p.object(1))
		rejected("another segment", p.cold())
		must(t, p.store.Put(t.Context(), p.segments()[0].Object.Name(testStorageID), original[:1000]))
		rejected("a truncated segment", p.cold())
	})
}

// busyReaders keep other parts of the log in demand until the returned function is called.
func busyReaders(p *partition, s *Storage, n int, from, to int64) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var readers sync.WaitGroup
	l := p.on(s)
	for i := range n {
		readers.Go(func() {
			for r := rand.New(rand.NewPCG(uint64(i), 0)); sched.Sleep(ctx, time.Millisecond) == nil; {
				records, _ := read(l, query(from+r.Int64N(to-from)))
				records.Release()
			}
		})
	}
	return func() { cancel(); readers.Wait() }
}

// KAFKA-15776: every fetch times out before its download ends. Meanwhile other readers want the memory, and uploads keep
// replacing the manifest.
func TestReaderAdvancesOnSlowStore(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(4, 1<<20)
		p.injectFunc(func(op objstoretest.Op, _ string) objstoretest.Fault {
			return objstoretest.Fault{Before: map[objstoretest.Op]time.Duration{objstoretest.Get: 700 * time.Millisecond}[op]}
		})
		s := p.broker(Options{CacheBytes: 1 << 20})
		defer busyReaders(p, s, 4, 16, 64)()
		q := query(0)
		q.Committed = true
		for fetches := 0; q.Offset < 16; fetches++ {
			if fetches == 200 {
				t.Fatalf("the reader is stuck at offset %d", q.Offset)
			}
			r, err := p.on(s).Read(q, nil)
			if r.Release(); err == nil {
				q.Offset = r.NextOffset
			}
			time.Sleep(500 * time.Millisecond)
			p.produce(0, 1, 1)
			p.upload(p.next)
		}
	})
}

// The caller adds the aborted transactions from its pointer's end on, so a result for an older pointer may lack some.
func TestPendingReadSeesAbortsUploadedMeanwhile(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.produce(7, 10, 1)
		p.upload(p.next)
		s, q := p.broker(Options{}), Query{MaxOffset: 1, MaxBytes: 1000, Committed: true}
		if _, err := p.on(s).Read(q, nil); !errors.Is(err, ErrPending) {
			t.Fatal(err)
		}
		synctest.Wait()
		p.endTxn(7, false)
		p.upload(p.next)
		checkQuery(t, p, p.on(s), q)
		checkIdle(t, s)
	})
}

func TestFailedReadIsRetriedWithNewPointer(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(2, 1<<16)
		p.remove(0)
		s := p.broker(Options{})
		for range 2 { // all readers that were waiting receive the error
			if _, err := read(p.on(s), query(0)); !errors.Is(err, ErrMissing) {
				t.Fatal(err)
			}
		}
		p.repair(RepairOptions{Local: p.src})
		p.checkRead(p.on(s), query(0))
	})
}

// KAFKA-15481, KAFKA-19763, Redpanda 18756.
func TestSmallBudgetNeitherStallsNorLeaks(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(2, 1<<20)
		p.produce(0, 900<<10, 1) // larger than the smaller budgets
		p.fill(2, 1<<19)
		var mu sync.Mutex
		r := rand.New(rand.NewPCG(1, 2))
		for _, budget := range []int64{1 << 10, 1 << 20, 4 << 20} {
			s := p.broker(Options{CacheBytes: budget, MaxDownloads: 4})
			p.injectFunc(func(objstoretest.Op, string) objstoretest.Fault {
				if used := s.cache.reserved(); used > budget {
					t.Errorf("%d of %d bytes are reserved", used, budget)
				}
				mu.Lock()
				defer mu.Unlock()
				return objstoretest.Fault{Before: time.Duration(r.IntN(50)) * time.Millisecond, LoseResponse: r.IntN(20) == 0,
					FlipBit: max(r.IntN(1<<24)-15<<20, 0)}
			})
			var readers sync.WaitGroup
			for i := range int64(16) {
				readers.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*20*time.Millisecond)
					defer cancel()
					p.on(s).OffsetForTime(ctx, 1) // abandoned at various stages
					abandoned, _ := p.on(s).Read(query(p.next-1-i), nil)
					abandoned.Release()
					q := Query{Offset: 3 * i, MaxOffset: p.next, MaxBytes: int(i) << 16, MinOneBatch: true}
					for err := ErrPending; err != nil; time.Sleep(100 * time.Millisecond) {
						q.Offset, err = consume(p.on(s), q, func(r *Records) {
							time.Sleep(10 * time.Millisecond) // the response is being sent
							if !bytes.Equal(r.Bytes, p.want(r.FirstOffset, r.NextOffset)) {
								t.Errorf("wrong bytes at offset %d", r.FirstOffset)
							}
							r.Release()
						})
					}
				})
			}
			readers.Wait()
			checkIdle(t, s)
		}
	})
}

// KAFKA-14915: a large download is not overtaken by a stream of small ones.
func TestLargeBatchIsNotStarved(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.produce(0, 1000<<10, 1)
		p.fill(4, 1<<20)
		p.inject(objstoretest.Fault{Before: 50 * time.Millisecond})
		s := p.broker(Options{CacheBytes: 2 << 20})
		defer busyReaders(p, s, 20, 1, p.next)()
		time.Sleep(time.Second)
		r, err := Records{}, ErrPending
		for start := time.Now(); errors.Is(err, ErrPending) && time.Since(start) <= 2*time.Second; time.Sleep(100 * time.Millisecond) {
			r, err = p.on(s).Read(query(0), nil)
		}
		r.Release()
		must(t, err)
	})
}

func TestAbandonedReadsDelayOthersBriefly(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(1, 5<<20)
		s, start := p.broker(Options{CacheBytes: 1 << 20}), time.Now()
		for offset := int64(4); offset < p.next; offset += 4 {
			p.on(s).Read(query(offset), nil)
		}
		synctest.Wait()
		r, err := read(p.on(s), query(0))
		if r.Release(); err != nil || time.Since(start) > 2*resultTime {
			t.Errorf("the read took %v: %v", time.Since(start), err)
		}
	})
}

func TestUnsentResponsesCountButDoNotBlockUploads(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(1, 1<<20)
		p.leader = p.broker(Options{CacheBytes: 1 << 20})
		l := p.on(p.leader)
		first, _ := read(l, query(0))
		second, _ := read(l, query(4))
		defer second.Release()
		l.Read(query(8), nil)
		time.Sleep(time.Minute)
		if _, err := l.Read(query(8), nil); !errors.Is(err, ErrPending) {
			t.Fatalf("a third block fits into the budget: %v", err)
		}
		p.fill(2, 1<<16)
		must(t, p.on(p.leader).Verify(t.Context(), 0, p.next))
		first.Release()
		p.checkRead(l, query(8))
	})
}

func TestHungObjectDelaysOnlyItsReaders(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(3, 1<<20)
		hung := p.segments()[0].Object.Name(testStorageID)
		p.injectFunc(func(_ objstoretest.Op, name string) objstoretest.Fault {
			return map[string]objstoretest.Fault{hung: {Before: time.Minute, Err: objstore.ErrTimeout}}[name]
		})
		s, start := p.broker(Options{}), time.Now()
		p.on(s).Read(query(0), nil)
		if p.checkRead(p.on(s), query(16)); time.Since(start) > 0 {
			t.Errorf("another reader waited for %v", time.Since(start))
		}
		if _, err := read(p.on(s), query(0)); !errors.Is(err, objstore.ErrTimeout) || p.on(s).Damage() != nil {
			t.Errorf("the hung read returned %v", err)
		}
	})
}

func TestReadAhead(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		const latency, size = 50 * time.Millisecond, 32 << 20
		p.fill(4, 4<<20)
		p.fill(16, 1<<20)
		if put := p.store.Stats(objstoretest.Put).Bytes; put > size*101/100 {
			t.Errorf("uploaded %d bytes", put)
		}
		p.inject(objstoretest.Fault{Before: latency})
		s := p.broker(Options{})
		r, _ := read(p.on(s), query(200))
		r.Release()
		checkIdle(t, s)
		single := p.gets()
		if single.Bytes > 1<<20+8<<10 {
			t.Errorf("a single fetch downloaded %+v", single)
		}
		s, start := p.broker(Options{CacheBytes: 64 << 20}), time.Now()
		p.checkRead(p.on(s), query(0))
		// Without read-ahead, the manifest, 20 footers and 32 extents are downloaded one after another.
		if rounds, downloaded := time.Since(start)/latency, p.gets().Bytes-single.Bytes; rounds > 16 || downloaded > size*101/100 {
			t.Errorf("reading took %d round trips and downloaded %d bytes", rounds, downloaded)
		}
		checkIdle(t, s)
	})
}

func TestThrottle(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(2, 4<<20)
		throttle := ratelimit.New(time.Now, 1<<20, time.Second)
		s, start := p.broker(Options{Throttle: throttle}), time.Now()
		if p.checkRead(p.on(s), query(0)); time.Since(start) < 5*time.Second || time.Since(start) > 8*time.Second {
			t.Errorf("8 MiB at 1 MiB/s took %v", time.Since(start))
		}
		throttle.SetRate(1)
		throttle.Take(1 << 20)
		s, start = p.broker(Options{Throttle: throttle}), time.Now()
		time.AfterFunc(time.Minute, func() { throttle.SetRate(ratelimit.Unlimited) })
		p.on(s).Read(query(100), nil)
		if _, ok, err := p.on(s).OffsetForTime(t.Context(), 1); !ok || time.Since(start) > 0 {
			t.Errorf("a timestamp lookup took %v: %v", time.Since(start), err)
		}
		if p.checkRead(p.on(s), query(100)); time.Since(start) > time.Minute+2*throttleRecheck {
			t.Errorf("lifting the throttle took effect after %v", time.Since(start))
		}
	})
}

func TestPendingReadsAreLimited(t *testing.T) {
	p := newPartition(t)
	p.next = maxPendingReads
	p.produce(0, 1, 1)
	p.upload(p.next)
	s := p.broker(Options{Sched: sched.Scheduler{Stepper: stalled{}}})
	var err error
	for offset := range p.next {
		_, err = p.on(s).Read(query(offset), nil)
		p.on(s).Read(query(0), nil)
	}
	if waiters := len(s.reads.byKey[readKey{log: p.key}].waiters); !errors.Is(err, ErrBusy) || waiters > maxWaiters {
		t.Errorf("got %v and %d waiters", err, waiters)
	}
}

// stalled is a sched.Stepper that never starts a download.
type stalled struct{ sched.Inline }

func (stalled) Call(func()) {}
