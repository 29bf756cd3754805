package remotelog

import (
	"errors"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// The budget holds two blocks. Another consumer seeks twice per second, and never collects what it has requested.
func TestSeekingReaderDoesNotStallOthers(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(4, 5<<20)
		s, seeks := p.broker(Options{CacheBytes: 1 << 20}), int64(0)
		for offset := int64(0); offset < 40; offset += 4 {
			for range 2 {
				seeks++
				p.on(s).Read(query(p.next-4*seeks), nil)
				time.Sleep(500 * time.Millisecond)
			}
			start := time.Now()
			r, err := read(p.on(s), query(offset))
			if r.Release(); err != nil || time.Since(start) > 0 {
				t.Fatalf("the read at %d took %v: %v", offset, time.Since(start), err)
			}
		}
		checkIdle(t, s)
	})
}

// A consumer has left with a read queued for each of its partitions. The other reader asks only when it is notified.
func TestAbandonedReadsLeaveTheQueue(t *testing.T) {
	for name, o := range map[string]func() Options{
		"memory":   func() Options { return Options{CacheBytes: 1 << 20} },
		"throttle": func() Options { return Options{Throttle: ratelimit.New(time.Now, 1<<20, time.Second)} },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, p *partition) {
				p.fill(4, 5<<20)
				s, start := p.broker(o()), time.Now()
				for offset := int64(4); offset < p.next; offset += 4 {
					q := query(offset)
					q.MaxBytes = 1
					p.on(s).Read(q, nil)
				}
				time.Sleep(time.Millisecond)
				r, err := read(p.on(s), query(0))
				if r.Release(); err != nil || time.Since(start) > 3*time.Second {
					t.Errorf("the read took %v: %v", time.Since(start), err)
				}
				if checkIdle(t, s); p.gets().Bytes > 8<<20 {
					t.Errorf("downloaded %+v", p.gets())
				}
			})
		})
	}
}

// The reader's interval is longer than a first read stays queued, and the queue is never empty.
func TestInfrequentReaderAdvancesBehindThrottle(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(2, 1<<20)
		throttle := ratelimit.New(time.Now, 1<<20, time.Second)
		s := p.broker(Options{Throttle: throttle})
		for range 3 {
			throttle.Take(30 << 20)
			r, err := p.on(s).Read(query(0), nil)
			if r.Release(); !errors.Is(err, ErrPending) {
				must(t, err)
				return
			}
			time.Sleep(time.Minute)
		}
		t.Error("the reader is stuck")
	})
}

// Other readers evict every result that is not retained. The slow reader loses only its first one.
func TestSlowReaderLosesOneDownload(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		p.fill(1, 2<<20)
		p.fill(2, 4<<20)
		p.inject(objstoretest.Fault{Before: 10 * time.Millisecond})
		s := p.broker(Options{CacheBytes: 1 << 20})
		defer busyReaders(p, s, 4, 32, p.next)()
		misses := 0
		for q := query(0); q.Offset < 32 && misses < 100; {
			r, err := p.on(s).Read(q, nil)
			if r.Release(); err == nil {
				q.Offset = r.NextOffset
				continue
			}
			misses++
			time.Sleep(2 * time.Second)
		}
		if misses > 8+1 {
			t.Errorf("8 blocks took %d downloads", misses)
		}
	})
}
