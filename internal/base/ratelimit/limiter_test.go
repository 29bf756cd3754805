package ratelimit

import (
	"math"
	"testing"
	"time"
)

type clock struct{ t time.Time }

func (c *clock) now() time.Time          { return c.t }
func (c *clock) advance(d time.Duration) { c.t = c.t.Add(d) }
func newClock() *clock                   { return &clock{time.Unix(1_000_000, 0)} }

func TestRateHoldsForAnyChargeSize(t *testing.T) {
	const perSecond, seconds = 1000, 600
	for _, size := range []int{1, 999, 2000, 2001, 100_000} {
		c := newClock()
		l, total := New(c.now, perSecond, 2*time.Second), 0
		for end := c.t.Add(seconds * time.Second); c.t.Before(end); total += size {
			c.advance(l.Take(size))
		}
		if least, most := perSecond*seconds, perSecond*(seconds+2)+size; total < least || total > most {
			t.Errorf("charges of %d: %d units, want %d to %d", size, total, least, most)
		}
	}
}

func TestBurstIsLimitedToTheWindow(t *testing.T) {
	c := newClock()
	l := New(c.now, 100, 5*time.Second)
	for _, step := range []struct {
		after time.Duration
		units int
		delay time.Duration
	}{
		{0, 500, 0},
		{0, 100, time.Second},
		{time.Second, 0, 0},
		{time.Second, 100, 0},
		{time.Hour, 501, 10 * time.Millisecond},
		{time.Hour, 501, 10 * time.Millisecond}, // the large charge has not increased the burst size
		{-24 * time.Hour, 0, 10 * time.Millisecond},
		{10 * time.Millisecond, 0, 0}, // the debt is paid although the clock was set back
	} {
		c.advance(step.after)
		if got := l.Take(step.units); got != step.delay {
			t.Errorf("%+v: delay = %v", step, got)
		}
	}
}

func TestSetRateKeepsTheDebt(t *testing.T) {
	l := New(newClock().now, 100, time.Second)
	l.Take(1100)
	for _, step := range []struct {
		perSecond float64
		delay     time.Duration
	}{{100, 10 * time.Second}, {1000, time.Second}, {0, math.MaxInt64}, {10, 100 * time.Second}, {Unlimited, 0}, {10, 0}} {
		l.SetRate(step.perSecond)
		if got := l.Delay(); got != step.delay {
			t.Errorf("at %v per second: delay = %v, want %v", step.perSecond, got, step.delay)
		}
	}
}

func TestAllowNeverGoesIntoDebt(t *testing.T) {
	c := newClock()
	l, allowed := New(c.now, 10, time.Second), 0
	for range 100 {
		if l.Allow() {
			allowed++
		}
	}
	c.advance(-time.Hour)
	l.Allow()
	c.advance(500 * time.Millisecond)
	if allowed != 10 || l.Available() != 5 {
		t.Errorf("allowed %d, then %d available; want 10 and 5", allowed, l.Available())
	}
}
