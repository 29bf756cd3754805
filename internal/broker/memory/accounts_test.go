package memory

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

const mib = 1 << 20

func withTotal(bytes int64) *Accounts { return New(Limits{Total: func() int64 { return bytes }}) }

func (s *Accounts) meter(user string) *Meter { return s.Open(Owner{Principal: "User:" + user}, nil) }

// pending is a call that may be waiting for memory.
type pending struct {
	done bool
	err  error
}

func start(f func(int64) error, n int64) *pending {
	p := new(pending)
	go func() {
		p.err = f(n)
		p.done = true
	}()
	synctest.Wait()
	return p
}

// fill charges requests of one MiB until the user has to wait, and returns their number.
func (s *Accounts) fill(user string) (n int) {
	for s.meter(user).TryReserve(mib) {
		n++
	}
	return n
}

func TestUserCanTakeMostOfWhatIsLeft(t *testing.T) {
	s := withTotal(1000 * mib)
	for _, step := range []struct {
		user string
		want int
	}{{"alice", 800}, {"bob", 160}, {"carol", 32}, {"alice", 0}} {
		if got := s.fill(step.user); got != step.want {
			t.Errorf("%s got %d MiB, want %d", step.user, got, step.want)
		}
	}
	u := s.Usage()
	if u.Largest != "User:alice" {
		t.Errorf("the largest user is %q, want User:alice", u.Largest)
	}
	if u.LargestUsed != 800*mib {
		t.Errorf("the largest user has %d bytes, want %d", u.LargestUsed, 800*mib)
	}
	if u.Used != 992*mib {
		t.Errorf("%d bytes are in use, want %d", u.Used, 992*mib)
	}
	if u.Rejections != 0 {
		t.Errorf("got %d rejections, want 0", u.Rejections)
	}
}

func TestRequestLimitDoesNotApplyToConnections(t *testing.T) {
	s := New(Limits{Requests: 10 * mib})
	if !s.meter("alice").Admit(100 * mib) {
		t.Error("the connection was rejected")
	}
	if got := s.fill("alice"); got != 8 {
		t.Errorf("requests got %d MiB, want 8", got)
	}
}

func TestBusyUserCanStillConnect(t *testing.T) {
	s := withTotal(100 * mib)
	s.fill("alice")
	connections := 0
	for s.meter("alice").Admit(16 << 10) {
		connections++
	}
	if connections < 500 {
		t.Errorf("only %d connections were admitted", connections)
	}
	if bob := s.meter("bob"); !bob.Admit(16<<10) || !bob.TryReserve(4*mib) {
		t.Error("nothing is left for another user")
	}
}

func TestBusyUserWithManyConnectionsCanStillConnect(t *testing.T) {
	s := withTotal(100 * mib)
	s.meter("alice").Admit(70 * mib)
	for s.meter("alice").TryReserve(smallChargeBytes) {
	}
	if !s.meter("alice").Admit(mib) {
		t.Errorf("no connection is admitted with %d MiB in use", s.Used()/mib)
	}
}

// Requests can exceed the limit for a moment, for example when an overdraft ends before its response has been sent.
func TestOthersCanConnectWhileRequestsExceedTheLimit(t *testing.T) {
	s := withTotal(160 * mib)
	s.meter("alice").Add(170 * mib)
	if s.meter("alice").Admit(16 << 10) {
		t.Error("the user who holds everything can connect")
	}
	users := 0
	for users < 100 && s.meter(strconv.Itoa(users)).Admit(mib/2) {
		users++
	}
	if users != 20 {
		t.Errorf("%d other users got half a MiB, want 20", users)
	}
}

// Long polls end and return all the time, and each of them has been received.
func TestReceivedRequestsDoNotStarveOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, end := withTotal(20*mib), time.Now().Add(10*time.Second)
		var polls sync.WaitGroup
		defer polls.Wait()
		for range 100 {
			polls.Go(func() {
				for m := s.meter("alice"); time.Now().Before(end) && m.Reserve(mib) == nil; m.EndOverdraft() {
					time.Sleep(100 * time.Millisecond)
					m.Shrink(0)
				}
			})
		}
		time.Sleep(time.Second)
		for size, most := range map[int64]time.Duration{32 << 10: 0, mib: time.Second, 50 * mib: 2 * time.Second} {
			m, begin := s.meter("alice"), time.Now()
			if err := m.Acquire(size); err != nil || time.Since(begin) > most {
				t.Errorf("%d bytes: %v after %v", size, err, time.Since(begin))
			}
			m.Release(size)
			m.Close()
		}
	})
}

func TestLongPollsLeaveRoomForOtherRequests(t *testing.T) {
	s := withTotal(300 * mib)
	polls := s.meter("alice")
	polls.SetPolling(true)
	for polls.TryReserve(64 << 10) {
	}
	if got := s.fill("alice"); got != 40 {
		t.Errorf("other requests got %d MiB, want 40", got)
	}
}

func TestSessionsLeaveRoomForConnectionsAndRequests(t *testing.T) {
	s := withTotal(100 * mib)
	m := s.meter("alice")
	for m.RetainSession(mib) {
	}
	if used := s.Used(); used != 50*mib {
		t.Fatalf("the sessions use %d bytes, want %d", used, 50*mib)
	}
	if !m.Admit(mib) {
		t.Fatal("a connection was not admitted")
	}
	if got := s.fill("alice"); got < 30 {
		t.Errorf("%d MiB are left for requests, want at least 30", got)
	}
}

func TestEachUserHasOneOverdraft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withTotal(10 * mib)
		first, second, bob := s.meter("alice"), s.meter("alice"), s.meter("bob")
		overdrawn, waiting := start(first.Acquire, 100*mib), start(second.Acquire, 100*mib)
		if !overdrawn.done {
			t.Fatal("the first request did not get the overdraft")
		}
		if waiting.done {
			t.Fatal("the second request got an overdraft too")
		}
		if !start(first.Reserve, 100*mib).done {
			t.Fatal("the first request waits in its next stage")
		}
		if got := s.fill("carol"); got != 8 {
			t.Errorf("the overdraft left %d MiB for another user, want 8", got)
		}
		if !start(bob.Acquire, 100*mib).done {
			t.Error("one user holds all overdrafts")
		}
		first.Release(100 * mib)
		first.Shrink(0)
		synctest.Wait()
		if waiting.done {
			t.Error("the overdraft was passed on before its request had ended")
		}
		first.EndOverdraft()
		synctest.Wait()
		if !waiting.done || waiting.err != nil {
			t.Errorf("the next request did not follow: %+v", waiting)
		}
	})
}

func TestOverdraftGoesToTheUserWhoHoldsLeast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withTotal(10 * mib)
		holder, large := s.meter("a"), s.meter("large")
		start(holder.Reserve, 100*mib)
		start(s.meter("b").Reserve, 100*mib)
		s.fill("large")
		late, early := start(large.Acquire, 100*mib), start(s.meter("small").Acquire, 100*mib)
		if least, waiting := s.Contention(); least != 0 || !waiting {
			t.Errorf("the contention is %d, %v", least, waiting)
		}
		holder.Close()
		synctest.Wait()
		if late.done || !early.done {
			t.Errorf("large user: %+v, small user: %+v", late, early)
		}
		large.Cancel()
		synctest.Wait()
		if !errors.Is(late.err, ErrCanceled) || !errors.Is(large.Acquire(100*mib), ErrCanceled) {
			t.Errorf("after Cancel: %v", late.err)
		}
	})
}

func TestWaitTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withTotal(mib)
		start(s.meter("alice").Acquire, 2*mib)
		begin := time.Now()
		if err := s.meter("alice").Acquire(2 * mib); !errors.Is(err, ErrExhausted) || time.Since(begin) != waitTimeout {
			t.Errorf("got %v after %v", err, time.Since(begin))
		}
		if _, waiting := s.Contention(); waiting || s.Usage().Rejections != 1 {
			t.Errorf("waiting: %v, usage: %+v", waiting, s.Usage())
		}
	})
}

func TestResponsesBeyondTheShareAreDropped(t *testing.T) {
	s := withTotal(100 * mib)
	accepted := 0
	for s.meter("alice").Settle(10*mib) == nil {
		accepted++
	}
	if accepted != 10 { // nine tenths, and the overdraft
		t.Errorf("%d responses were accepted", accepted)
	}
	s.fill("bob")
	s.fill("carol")
	if err := s.meter("dave").Settle(500 << 10); err != nil {
		t.Errorf("the only response of another user: %v", err)
	}
}

// TestRequestsInStagesAlwaysFinish runs requests of several users that hold their bytes while they wait for a reservation.
func TestRequestsInStagesAlwaysFinish(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type request struct{ user, frame, reservation int }
		requests := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) request {
			return request{rapid.IntRange(0, 3).Draw(t, "user"), rapid.IntRange(1, 150).Draw(t, "frame"), rapid.IntRange(1, 150).Draw(t, "work")}
		}), 1, 60).Draw(t, "requests")
		rapid.SyncTest(t, func(t *rapid.T) {
			s := withTotal(100)
			var all sync.WaitGroup
			for _, r := range requests {
				all.Go(func() {
					m := s.meter(fmt.Sprint(r.user))
					defer m.Close()
					err := m.Acquire(int64(r.frame))
					time.Sleep(time.Millisecond)
					if err := errors.Join(err, m.Reserve(int64(r.reservation))); err != nil {
						t.Errorf("%+v: %v", r, err)
					}
					if used := s.Used(); used > 100+2*300 {
						t.Errorf("%d bytes are in use", used)
					}
					time.Sleep(time.Millisecond)
					m.Release(int64(r.frame))
				})
			}
			all.Wait()
			s.Tidy()
			if s.Used() != 0 || len(s.byOwner) != 0 {
				t.Errorf("%d bytes and %d accounts remain", s.Used(), len(s.byOwner))
			}
		})
	})
}

// BenchmarkReadBuffer measures what every read from a connection costs.
func BenchmarkReadBuffer(b *testing.B) {
	m := withTotal(100 * mib).meter("alice")
	for b.Loop() {
		m.TryOptional(64 << 10)
		m.Release(64 << 10)
	}
}
