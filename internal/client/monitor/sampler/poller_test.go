package sampler

import (
	"context"
	"errors"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A poller's interval depends on whether a page is open and on the duration of its requests.
func TestPollerInterval(t *testing.T) {
	for name, c := range map[string]struct {
		watched bool
		cost    time.Duration
		minimum int64 // requests in ten minutes
		limit   int64
	}{
		"watched":            {true, 0, 595, 605},
		"not watched":        {false, 0, 58, 62},
		"watched and costly": {true, 2 * time.Second, 95, 105}, // waits four seconds
		"costly":             {false, 2 * time.Second, 13, 16}, // waits forty seconds
		"very costly":        {false, 9 * time.Second, 8, 10},  // waits a minute
		"watched and cheap":  {true, 10 * time.Millisecond, 585, 605},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var requests atomic.Int64
				p := newPoller(time.Second, 10*time.Second, func(context.Context, *int) (*int, error) {
					requests.Add(1)
					time.Sleep(c.cost)
					return new(int), nil
				})
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				p.run(ctx, time.Now, func() bool { return c.watched })
				if n := requests.Load(); n < c.minimum || n > c.limit {
					t.Errorf("got %d requests in ten minutes", n)
				}
			})
		})
	}
}

// An on-demand poller sends no requests until its data is needed, even while a page is open.
func TestOnDemandPoller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var count atomic.Int64
		p := newPoller(time.Second, 0, func(context.Context, *int) (*int, error) {
			n := int(count.Add(1))
			time.Sleep(100 * time.Millisecond)
			return &n, nil
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go p.run(ctx, time.Now, func() bool { return true })
		time.Sleep(10 * time.Minute)
		if requests := count.Load(); requests != 0 {
			t.Errorf("got %d requests without demand", requests)
		}
		for range 100 { // a page that refreshes four times per second
			p.Fresh(t.Context(), time.Now, p.Interval())
			time.Sleep(250 * time.Millisecond)
		}
		requests := count.Load()
		if requests < 10 || requests > 14 {
			t.Errorf("got %d requests in 25 s, want one every 2 s", requests)
		}
		time.Sleep(time.Hour)
		if more := count.Load() - requests; more > 1 {
			t.Errorf("got %d requests after demand ended", more)
		}
	})
}

func TestPollSoonLimitsItsRateAndFollowsTheLastCall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var requests, writes atomic.Int64
		p := newPoller(time.Hour, 0, func(context.Context, *int64) (*int64, error) {
			requests.Add(1)
			return new(writes.Load()), nil
		})
		go p.run(t.Context(), time.Now, func() bool { return true })

		p.PollSoon()
		synctest.Wait()
		if n := requests.Load(); n != 1 {
			t.Errorf("got %d requests right after the first call, want 1", n)
		}

		for range 950 {
			time.Sleep(time.Millisecond)
			writes.Add(1)
			p.PollSoon()
		}
		time.Sleep(time.Minute)
		if n := requests.Load(); n != 11 {
			t.Errorf("got %d requests for a second of calls, want 11", n)
		}
		if seen := *p.Newest.Load(); seen != 950 {
			t.Errorf("the last request saw %d writes, want 950", seen)
		}
	})
}

func TestFreshSeesEveryAnnouncedChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var writes atomic.Int64
		p := newPoller(time.Hour, time.Hour, func(context.Context, *int64) (*int64, error) { return new(writes.Load()), nil })
		go p.run(t.Context(), time.Now, func() bool { return true })

		for range 3 {
			want := writes.Add(1)
			p.PollSoon()
			if got := *p.Fresh(t.Context(), time.Now, time.Second); got != want {
				t.Errorf("the result has %d writes, want %d", got, want)
			}
			synctest.Wait()
		}
	})
}

// Fresh refreshes an expired result, and keeps the last result after a failure.
func TestPollerFresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := 0
		var failing error
		p := newPoller(time.Hour, time.Hour, func(context.Context, *int) (*int, error) {
			n++
			now := n
			return &now, failing
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go p.run(ctx, time.Now, func() bool { return true })
		if v := p.Fresh(t.Context(), time.Now, time.Second); v == nil || *v < 1 {
			t.Fatal("no result")
		}
		time.Sleep(2 * time.Second)
		before := n
		if v := p.Fresh(t.Context(), time.Now, time.Second); *v != before+1 {
			t.Errorf("got the expired result %d", *v)
		}
		if v := p.Fresh(t.Context(), time.Now, time.Second); *v != before+1 {
			t.Errorf("a current result was refreshed: got %d", *v)
		}
		failing = errors.New("down")
		p.refresh(t.Context())
		if p.Problem() == nil || *p.Newest.Load() != before+1 {
			t.Error("a failure discarded the last result")
		}
		time.Sleep(time.Minute)
		if v := p.Fresh(t.Context(), time.Now, time.Second); v == nil {
			t.Error("Fresh returned nil while requests were failing")
		}
		cancel()
		synctest.Wait()
		short, done := context.WithTimeout(t.Context(), time.Second)
		defer done()
		p.refresh(short) // returns although the poller has stopped
	})
}

func TestSmoothRate(t *testing.T) {
	rate := 0.0
	for second := range 60 {
		rate = smoothRate(rate, int64(second*100), int64(second*100+100), time.Second)
	}
	if math.Abs(rate-100) > 0.1 {
		t.Errorf("got rate %f after a minute at 100 per second", rate)
	}
	for range 60 {
		rate = smoothRate(rate, 6000, 6000, time.Second)
	}
	if rate != 0 {
		t.Errorf("got rate %f after an idle minute", rate)
	}
	for _, was := range []int64{-1, 7000} {
		if r := smoothRate(5, was, 6000, time.Second); r != 0 {
			t.Errorf("from %d: %f", was, r)
		}
	}
}

func TestOnDemandPollerRetriesAfterAnOldError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recovery := time.Now().Add(time.Second)
		p := newPoller(time.Second, 0, func(context.Context, *int) (*int, error) {
			if time.Now().Before(recovery) {
				return nil, errors.New("down")
			}
			return new(int), nil
		})
		go p.run(t.Context(), time.Now, func() bool { return true })
		p.refresh(t.Context())
		<-time.After(time.Minute)
		if p.Fresh(t.Context(), time.Now, time.Second) == nil {
			t.Error("no result a minute after the recovery")
		}
	})
}
