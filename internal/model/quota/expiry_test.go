package quota

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestDebtExpiresWithTheWindow(t *testing.T) {
	for _, kind := range []Kind{Produce, Fetch, Request} {
		inBubble(t, func(t *testing.T, f *fixture) {
			f.set("user", kind, 1000)
			l := f.limit(kind, "u", "c")
			for range 7 {
				l.Charge(40_000)
			}
			want(t, "the eighth burst, as in Kafka", l.Charge(40_000), 310*time.Second)

			time.Sleep(10 * time.Second)
			want(t, "throttled within the window", l.Charge(1) > 0, true)
			for range 20 {
				time.Sleep(time.Second)
				want(t, "a light client after the window", l.Charge(50), 0)
			}

			time.Sleep(time.Minute)
			want(t, "the next burst, which gets no credit", l.Charge(12_000), 2*time.Second)
		})
	}
}

func TestMutationDebtDoesNotExpire(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("user", Mutation, 1)
		f.Table().Mutations("u", "c", true).Admit(100)
		time.Sleep(time.Minute)
		want(t, "admitted", f.Table().Mutations("u", "c", true).Admit(1), false)
	})
}

func TestBatchesLargerThanTheWindowKeepAnEvenRate(t *testing.T) {
	for _, seconds := range []int{12, 15, 40} {
		inBubble(t, func(t *testing.T, f *fixture) {
			f.set("user", Produce, 1000)
			l := f.limit(Produce, "u", "c")
			for i := range 10 {
				wait := l.Charge(seconds * 1000)
				if i >= 2 {
					want(t, "throttle time", wait, time.Duration(seconds)*time.Second)
				}
				time.Sleep(wait - time.Second)
				f.Usage() // a scrape changes nothing
				time.Sleep(time.Second)
			}
		})
	}
}

// Kafka withholds every fetch beyond the quota, so expiry must not benefit consumers that wait at the same time and then leave.
func TestReconnectingConsumersStayWithinTheQuota(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("user", Fetch, 1000)
		l := f.limit(Fetch, "u", "c")

		var fetched atomic.Int64
		begin := time.Now()
		for range 20 {
			var consumers sync.WaitGroup
			for range 100 {
				consumers.Go(func() {
					wait := l.TryCharge(1000)
					time.Sleep(wait)
					if wait == 0 || l.TryChargeAfterWait(1000, wait) == 0 {
						fetched.Add(1000)
					}
				})
			}
			consumers.Wait()
			time.Sleep(11 * time.Second)
		}

		if rate := float64(fetched.Load()) / time.Since(begin).Seconds(); rate > 1000 {
			t.Errorf("the consumers fetched %.0f bytes per second, with a quota of 1000", rate)
		}
	})
}

// fetch waits, as a consumer does, until a batch is admitted.
func fetch(l *Limit, bytes int) {
	var waited time.Duration
	for wait := l.TryCharge(bytes); wait > 0; wait = l.TryChargeAfterWait(bytes, waited) {
		time.Sleep(wait)
		waited += wait
	}
}

func TestConsumersThatShareAQuotaTakeTurns(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("user", Fetch, 1000)
		l := f.limit(Fetch, "u", "c")

		var consumers sync.WaitGroup
		var fetched atomic.Int64
		begin := time.Now()
		for i := range 24 { // one batch for each takes 29 s
			bytes := 900
			if i == 0 {
				bytes = 8000
			}
			consumers.Go(func() {
				for time.Sleep(time.Duration(i) * 37 * time.Millisecond); time.Since(begin) < 10*time.Minute; {
					asked := time.Now()
					fetch(l, bytes)
					fetched.Add(int64(bytes))
					if waited := time.Since(asked); waited > time.Minute {
						t.Errorf("consumer %d waited %v for a batch", i, waited)
					}
				}
			})
		}
		consumers.Wait()

		if rate := float64(fetched.Load()) / time.Since(begin).Seconds(); rate < 950 || rate > 1050 {
			t.Errorf("the consumers fetched %.0f bytes per second, with a quota of 1000", rate)
		}
	})
}
