package logdir

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestClockSetBack verifies that background work continues without delay after the wall clock is set back by a day.
func TestClockSetBack(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.Log.RetentionMs, w.cfg.Log.SegmentBytes = 1000, 200
	w.cfg.Stepped = true
	d := w.open()
	defer d.Close(false)
	requested := 0
	d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { requested++; return 0, true })
	l := w.create(d, tp("a", 0), id(1))
	h := housekeeper{d: d, lastRetention: w.now()}
	limiter := d.newLimiter(1000, time.Second)
	limiter.Take(1)
	w.fill(l, 3)
	w.nowMs.Add(-24 * time.Hour.Milliseconds())
	if d.StepFlusher(); l.RecoveryPoint() != 3 {
		t.Errorf("synced up to %d", l.RecoveryPoint())
	}
	requested = 0
	if h.runOnce(w.now()); requested < 2 || h.lastRetention != w.now() { // one of the calls is for the checkpoint
		t.Errorf("retention was not checked: high watermark was requested %d times", requested)
	}
	if !d.throttle(limiter, 1, nil) { // tickers never fire in this test
		t.Error("throttle returned false")
	}
}

// TestClockJumpKeepsProducers verifies that a retry is detected as a duplicate even if the wall clock jumps by more
// than producer.id.expiration.ms.
func TestClockJumpKeepsProducers(t *testing.T) {
	w := newTestEnv(t)
	var uptime atomic.Int64
	w.cfg.Uptime = func() time.Duration { return time.Duration(uptime.Load()) }
	w.cfg.ProducerIDCheckInterval = time.Minute
	d := w.open()
	defer d.Close(false)
	d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { return 0, true })
	l := w.create(d, tp("a", 0), id(1))
	h := housekeeper{d: d, lastRetention: w.now()}
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = 1, 0, 0
	send := func() commitlog.AppendInfo {
		t.Helper()
		b := batch.NewBuilder(o)
		b.Append(w.now(), nil, []byte("v"))
		info, err := l.Append(0, b.Build(nil), commitlog.AppendCheck{})
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	send()
	for range 3 {
		w.nowMs.Add(48 * time.Hour.Milliseconds())
		uptime.Add(int64(time.Minute))
		h.runOnce(w.now())
		if !send().Duplicate {
			t.Fatal("appended twice")
		}
	}
	uptime.Add(int64(25 * time.Hour))
	h.runOnce(w.now() + time.Hour.Milliseconds())
	if ps, err := l.ActiveProducers(); err != nil || len(ps) != 0 {
		t.Errorf("idle for a day: %v %v", ps, err)
	}
}

// TestHousekeepingIsDue verifies that the first retention and producer ID expiration checks run at the configured
// times.
func TestHousekeepingIsDue(t *testing.T) {
	w := newTestEnv(t)
	var uptime atomic.Int64
	w.cfg.Uptime = func() time.Duration { return time.Duration(uptime.Load()) }
	w.cfg.RetentionInterval, w.cfg.FirstRetention, w.cfg.ProducerIDCheckInterval = time.Hour, 7*time.Second, 9*time.Second
	d := w.open()
	defer d.Close(false)
	h := newHousekeeper(d)
	opened, retained, expired := w.now(), time.Duration(0), time.Duration(0)
	for now := time.Second; now < 15*time.Second; now += time.Second {
		uptime.Store(int64(now))
		w.nowMs.Add(1000)
		h.runOnce(w.now())
		if retained == 0 && h.lastRetention > opened {
			retained = now
		}
		if expired == 0 && h.lastExpiry > 0 {
			expired = now
		}
	}
	if retained != 7*time.Second || expired != 9*time.Second {
		t.Errorf("retention after %v, expiry after %v", retained, expired)
	}
}
