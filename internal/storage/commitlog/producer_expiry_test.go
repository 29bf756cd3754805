package commitlog

import "testing"

const yearMs = 365 * 24 * 3600 * 1000

// expireIdle expires the producers that have been idle for ms, by simulating two periodic expiration checks.
func expireIdle(l *Log, ms int64) {
	l.ExpireProducers(0)
	l.ExpireProducers(ms)
}

// TestClockJumpDoesNotExpireProducers verifies that a retried batch is detected regardless of wall clock jumps on the broker
// or the client.
func TestClockJumpDoesNotExpireProducers(t *testing.T) {
	for _, jump := range []int64{-10 * yearMs, 0, 10 * yearMs} {
		w := newTestEnv(t)
		l := w.open()
		original := produced(1, 0, 0, 2, w.nowMs)
		again := func(phase string) {
			t.Helper()
			if info := w.append(l, 0, append([]byte(nil), original...)); !info.Duplicate || info.BaseOffset != 0 {
				t.Errorf("%d ms, %s: %+v", jump, phase, info)
			}
		}
		w.append(l, 0, append([]byte(nil), original...))
		w.nowMs += jump
		expireIdle(l, defaultProducerExpirationMs-1)
		again("running")
		if err := l.Close(true); err != nil {
			t.Fatal(err)
		}
		l = w.open(cleanAt(2))
		again("stopped")
		l.ExpireProducers(5 * yearMs) // the first check since startup
		again("first check after restart")
		l.ExpireProducers(5*yearMs + defaultProducerExpirationMs)
		if n := len(l.producers.byID); n != 0 {
			t.Errorf("%d ms: %d idle producers are retained", jump, n)
		}
	}
}

// TestWritingProducersDoNotExpire verifies that each write resets a producer's idle time.
func TestWritingProducersDoNotExpire(t *testing.T) {
	w := newTestEnv(t)
	w.env.ProducerIDExpirationMs = 1000
	l := w.open()
	w.append(l, 0, produced(1, 0, 0, 1, w.nowMs))
	w.append(l, 0, produced(2, 0, 0, 1, w.nowMs))
	for i := range int32(5) {
		l.ExpireProducers(int64(i) * 600)
		w.append(l, 0, produced(2, 0, i+1, 1, w.nowMs))
	}
	if l.producers.byID[1] != nil || l.producers.byID[2] == nil {
		t.Errorf("remembered: %v", l.producers.byID)
	}
}

// TestProducersAreEvictedInLogOrder verifies that a producer with a slow clock is not evicted before producers that wrote
// earlier.
func TestProducersAreEvictedInLogOrder(t *testing.T) {
	w := newTestEnv(t)
	w.env.MaxProducerIDs = 10
	l := w.open()
	for id := range int64(10) {
		w.append(l, 0, produced(id, 0, 0, 1, w.nowMs-id*yearMs))
	}
	w.append(l, 0, produced(10, 0, 0, 1, w.nowMs))
	if l.producers.byID[9] == nil || l.producers.byID[0] != nil {
		t.Errorf("remembered: %v", l.producers.byID)
	}
}
