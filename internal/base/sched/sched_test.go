package sched

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	b := Backoff{Min: 3, Max: 25}
	for range 2 {
		var got []time.Duration
		for range 6 {
			got = append(got, b.Next())
		}
		if want := []time.Duration{3, 6, 12, 24, 25, 25}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		b.Reset()
	}
}

func TestBackoffDoesNotOverflow(t *testing.T) {
	b := Backoff{Min: time.Second, Max: math.MaxInt64}
	for _, retries := range []int{34, 63, 64, math.MaxInt} {
		if got := b.Delay(retries); got != b.Max {
			t.Errorf("the delay after %d retries is %v", retries, got)
		}
	}
}

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := Sleep(ctx, time.Second); err != nil || time.Since(began) != time.Second {
			t.Errorf("a full sleep returned %v after %v", err, time.Since(began))
		}
		if err := Sleep(ctx, time.Hour); err == nil || time.Since(began) != time.Minute {
			t.Errorf("an interrupted sleep returned %v after %v", err, time.Since(began))
		}
		if SleepUnless(ctx.Done(), 0) || (Scheduler{}).Sleep(ctx, 0) {
			t.Error("a retry loop without a delay would not stop")
		}
	})
}

func TestWaitPrefersCompletion(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var s Scheduler
	done := make(chan struct{})
	if s.Wait(ctx, done) {
		t.Error("an open channel was reported as closed")
	}
	close(done)
	for range 100 {
		if !s.Wait(ctx, done) {
			t.Fatal("a closed channel was reported as open")
		}
	}
}

func TestParallelLimitsItsWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var seen atomic.Int64
		err := Scheduler{}.Parallel(10, 3, func(i int) error {
			time.Sleep(time.Second)
			seen.Add(1 << i)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := seen.Load(); got != 1<<10-1 {
			t.Errorf("got the calls %b, want each of the 10 once", got)
		}
		if took := time.Since(began); took != 4*time.Second {
			t.Errorf("took %v, want 4s", took)
		}
	})
}

func TestParallelStopsAtTheFirstError(t *testing.T) {
	failure, calls := errors.New("failure"), 0
	fail := func(int) error {
		calls++
		return failure
	}
	s := Scheduler{Stepper: Inline{}}
	if err := s.Parallel(0, 3, fail); err != nil {
		t.Errorf("without tasks: %v", err)
	}
	if err := s.Parallel(10, 3, fail); err != failure || calls != 1 {
		t.Errorf("got %v after %d calls", err, calls)
	}
}

func TestHedge(t *testing.T) {
	failure := errors.New("failed")
	for name, c := range map[string]struct {
		hanging int32 // the number of calls that fail after a minute
		err     error // the result of the others
		calls   int32
		took    time.Duration
	}{
		"success":        {0, nil, 1, 0},
		"failure":        {0, failure, 1, 0},
		"two hang":       {2, nil, 3, 2 * hedgeDelay},
		"all calls hang": {9, failure, hedgeAttempts, time.Minute + 3*hedgeDelay},
	} {
		synctest.Test(t, func(t *testing.T) {
			var calls atomic.Int32
			began := time.Now()
			_, err := Hedge(func() (int, error) {
				if calls.Add(1) <= c.hanging {
					time.Sleep(time.Minute)
					return 0, failure
				}
				return 0, c.err
			})
			if took := time.Since(began); took != c.took {
				t.Errorf("%s: took %v, want %v", name, took, c.took)
			}
			if !errors.Is(err, c.err) {
				t.Errorf("%s: got the error %v, want %v", name, err, c.err)
			}
			if got := calls.Load(); got != c.calls {
				t.Errorf("%s: got %d calls, want %d", name, got, c.calls)
			}
			time.Sleep(time.Hour)
		})
	}
}
