package share

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// acceptOnSuccessor has a member accept the first ten records on a second broker, which leads in the next epoch. The first broker
// does not learn of that.
func (w *leaderEnv) acceptOnSuccessor() {
	next := &leaderEnv{t: w.t, c: w.c, source: &fakeSource{log: w.source.log, epoch: w.source.epoch + 1}, states: w.states}
	next.start()
	defer next.l.Close()
	b := next.consumer("b")
	b.wait = time.Second
	w.expect(b.poll(), "0-9:1 ")
	w.expect(b.ack(ackRange{0, 9, accept}), "")
}

func TestDeposedLeaderDoesNotRedeliver(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "")
		w.produce(10)
		w.acceptOnSuccessor()
		w.expect(a.poll(), "error "+wire.NotLeaderOrFollower.Error())
	})
}

// A write from before a fetch's wait says nothing about the leadership after it.
func TestLeaderDeposedWhileAFetchWaits(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-9:1 ")
		a.wait = time.Minute
		got := make(chan string)
		go func() { got <- a.poll(ackRange{0, 9, accept}) }()
		synctest.Wait()
		w.states.leaderEpoch++
		w.produce(10)
		w.expect(<-got, "error "+wire.NotLeaderOrFollower.Error())
	})
}

func TestAcknowledgementsConfirmTheLeadership(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-9:1 ")
		w.produce(10)
		w.states.slow(time.Second)
		before := w.states.writeCount()
		w.expect(a.poll(ackRange{0, 9, accept}), "10-19:1 ")
		time.Sleep(5 * time.Second)
		if n := w.states.writeCount() - before; n != 1 {
			t.Errorf("the fetch caused %d writes, expected 1", n)
		}
	})
}

// An outage of the coordinator neither uses up delivery attempts nor delays every fetch.
func TestUnconfirmedRecordsAreWithheld(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "")
		w.produce(10)
		w.states.slow(time.Minute)
		w.expect(a.poll(), "")
		w.states.slow(0)
		begin := time.Now()
		w.expect(a.poll(), "")
		if waited := time.Since(begin); waited != a.wait {
			t.Errorf("the second fetch took %v, expected %v", waited, a.wait)
		}
		a.wait = time.Hour
		w.expect(a.poll(), "0-9:1 ")
		if waited := time.Since(begin); waited > time.Minute {
			t.Errorf("the records arrived after %v", waited)
		}
	})
}

// A lock that is shorter than the wait for a confirmation must not expire before the member has the records. Other members would
// acquire them in turn, and the delivery limit would archive records that nobody has seen.
func TestShortLocksDoNotExpireDuringAConfirmation(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.LockMs, w.c.Deliveries = 1000, 2
		w.l.opts.MaxSessions = 10
		var members []*consumer
		for _, id := range []string{"a", "b", "c"} {
			m := w.consumer(id)
			m.wait = time.Second
			w.expect(m.poll(), "")
			members = append(members, m)
		}
		w.states.slow(20 * time.Second)
		w.produce(1)
		got := make(chan string)
		for _, m := range members {
			m.wait = 10 * time.Second
			go func() { got <- m.poll() }()
		}
		synctest.Wait()
		w.states.slow(0)
		for range members {
			w.expect(<-got, "")
		}
		time.Sleep(time.Minute)
		w.expect(members[0].poll(), "0-0:1 ")
	})
}

func TestLockStartsAfterTheConfirmation(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.LockMs = 1000
		a, b := w.consumer("a"), w.consumer("b")
		a.wait, b.wait = time.Second, time.Minute
		w.expect(a.poll(), "")
		w.produce(10)
		w.states.slow(3 * time.Second)
		w.expect(a.poll(), "0-9:1 ")
		w.states.slow(0)
		delivered := time.Now()
		w.expect(b.poll(), "0-9:2 ")
		if held := time.Since(delivered); held != time.Second {
			t.Errorf("the lock lasted %v after the delivery, expected 1s", held)
		}
	})
}
