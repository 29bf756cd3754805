package replica

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// writeFor appends a record to topic t every interval, without waiting for the followers.
func (l *lab) writeFor(length, interval time.Duration) {
	for range length / interval {
		l.stageOnly(1, "t", "x")
		<-time.After(interval)
	}
}

func TestFollowerDelay(t *testing.T) {
	t.Parallel()
	const pause = 1500 * time.Millisecond
	for name, tc := range map[string]struct {
		pauses      func(fetch int) bool
		interval    time.Duration
		least, most int64
	}{
		"idle waiting does not count": {func(int) bool { return false }, 5 * time.Second, 0, 0},
		"one pause does not count":    {func(fetch int) bool { return fetch == 50 }, 100 * time.Millisecond, 0, 0},
		"pauses between fast fetches": {func(fetch int) bool { return fetch%50 == 0 }, 100 * time.Millisecond, 1400, 1500},
		"too few records":             {func(int) bool { return true }, 30 * time.Second, -1, -1},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				fetches := 0
				l.fetched = func(*wire.FetchResponse) {
					if fetches++; tc.pauses(fetches) {
						<-time.After(pause)
					}
				}
				l.topic("t", 1, 2)
				l.writeFor(time.Minute, tc.interval)
				if got := l.brokers[1].set.Followers()[2].DelayMs; got < tc.least || got > tc.most {
					t.Errorf("got a delay of %d ms, want %d to %d", got, tc.least, tc.most)
				}
			}, 1, 2)
		})
	}
}

func TestNoRecordsWaitForAFollowerOutsideTheISR(t *testing.T) {
	t.Parallel()
	inLab(t, func(t *testing.T, l *lab) {
		l.onAlter(func(*wire.AlterPartitionRequest) error { return errNoConnection })
		l.topic("t", 1, 2)
		l.change("t", 1, 1)
		l.writeFor(time.Minute, time.Second)
		if stats, measured := l.brokers[1].set.Followers()[2]; measured {
			t.Errorf("got %+v", stats)
		}
	}, 1, 2)
}

func TestOldDelaysBecomeUsualAndThenExpire(t *testing.T) {
	t.Parallel()
	var history followerHistory
	record := func(from, to time.Duration, delayMs int64) {
		for at := from; at < to; at += time.Second {
			history.recordDelay(2, delayMs, at.Milliseconds())
		}
	}
	check := func(at time.Duration, want FollowerStats) {
		t.Helper()
		if got := history.byID[2].stats(at.Milliseconds()); got != want {
			t.Errorf("after %v: got %+v, want %+v", at, got, want)
		}
	}

	record(0, 5*time.Minute, 2)
	record(5*time.Minute, 15*time.Minute, 900)
	check(15*time.Minute, FollowerStats{DelayMs: 900, UsualMs: 2, Throttle: -1})
	record(15*time.Minute, time.Hour, 3)
	check(time.Hour, FollowerStats{DelayMs: 3, UsualMs: 3, Throttle: -1})
	check(2*time.Hour, FollowerStats{DelayMs: -1, UsualMs: -1, Throttle: -1})
}
