package controller

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// sessionFixture is a cluster in which the test controls the heartbeats. Broker 1 runs in the controller's process.
type sessionFixture struct {
	*fixture
	epochs []int64
	probed []int32
}

func newSessionFixture(t *testing.T, brokers int, settings ...string) *sessionFixture {
	w := &sessionFixture{}
	w.fixture = newFixtureWith(t, func(o *Options) {
		o.Probe = func(id int32, _ int64, _ []metadata.Endpoint) { w.probed = append(w.probed, id) }
	}, settings...)
	w.epochs = w.start(brokers)
	w.local()
	return w
}

// local sends a heartbeat of the broker in this process.
func (w *sessionFixture) local() {
	req := &wire.BrokerHeartbeatRequest{BrokerId: 1, BrokerEpoch: w.epochs[1], CurrentMetadataOffset: w.log.End() - 1}
	if _, err := w.c.BrokerHeartbeat(Caller{Broker: 1, InProcess: true}, req); err != nil {
		w.t.Fatal(err)
	}
}

// live advances the clock while the given brokers send heartbeats.
func (w *sessionFixture) live(d time.Duration, brokers ...int32) {
	for past := time.Duration(0); past < d; past += 100 * time.Millisecond {
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
		for _, id := range brokers {
			if !w.fenced(id) {
				w.heartbeat(id, w.epochs[id])
			}
		}
	}
}

func (w *sessionFixture) fenced(id int32) bool { return w.image().Broker(id).Fenced }

func (w *sessionFixture) mustBe(what string, fenced ...int32) {
	w.t.Helper()
	var got []int32
	for b := range w.image().Brokers() {
		if b.Fenced {
			got = append(got, b.ID)
		}
	}
	if len(got) != len(fenced) {
		w.t.Fatalf("%s: fenced are %v, want %v", what, got, fenced)
	}
	for i := range got {
		if got[i] != fenced[i] {
			w.t.Fatalf("%s: fenced are %v, want %v", what, got, fenced)
		}
	}
}

func TestBrokersWithExpiredSessionsAreFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSessionFixture(t, 3)
		topic := w.create("t", 6, 3)
		w.live(2800*time.Millisecond, 2)
		w.mustBe("before the end of the session")
		w.live(400*time.Millisecond, 2)
		w.mustBe("after the session", 3) // broker 1 runs in the controller's process and does not expire
		for id, p := range w.image().TopicByID(topic.ID).Partitions() {
			if p.Leader == 3 || len(p.ISR) != 2 {
				t.Errorf("partition %d: %s", id, partitionState(p))
			}
		}
		w.live(10*time.Second, 2)
		w.mustBe("later", 3)
		if resp := w.heartbeat(3, w.epochs[3]); resp.ErrorCode != wire.None || resp.IsFenced {
			t.Fatalf("a broker that is back: %+v", resp)
		}
		w.mustBe("after it reconnects")
		w.check()
	})
}

// As in Kafka's BrokerHeartbeatManager, a broker is unfenced only after it has replayed the record that fenced it.
func TestUnfencingRequiresCaughtUpBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSessionFixture(t, 2)
		seen := w.log.End() - 1
		w.live(4 * time.Second)
		w.mustBe("silent", 2)
		old := func(r *wire.BrokerHeartbeatRequest) { r.CurrentMetadataOffset = seen }
		if resp := w.heartbeat(2, w.epochs[2], old); !resp.IsFenced || resp.IsCaughtUp {
			t.Fatalf("%+v", resp)
		}
		if resp := w.heartbeat(2, w.epochs[2]); resp.IsFenced {
			t.Fatalf("%+v", resp)
		}
	})
}

// A configured session timeout applies, and a longer heartbeat interval extends the default timeout.
func TestSessionTimeouts(t *testing.T) {
	for _, c := range []struct {
		settings []string
		session  time.Duration
		takeover time.Duration
	}{
		{nil, 3 * time.Second, 2 * time.Second},
		{[]string{"broker.session.timeout.ms=9000"}, 9 * time.Second, 9 * time.Second},
		{[]string{"broker.session.timeout.ms=1000"}, time.Second, time.Second},
		{[]string{"broker.heartbeat.interval.ms=2000"}, 6 * time.Second, 6 * time.Second},
		{[]string{"broker.heartbeat.interval.ms=100"}, 3 * time.Second, 2 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newSessionFixture(t, 2, c.settings...)
			w.live(c.session - 200*time.Millisecond)
			w.mustBe("before the end of the session")
			w.live(400 * time.Millisecond)
			w.mustBe("after the session", 2)
			w.heartbeat(2, w.epochs[2])
			w.c.Resign()
			w.c.Lead(2)
			<-w.active
			w.local()
			w.live(c.takeover - 200*time.Millisecond)
			w.mustBe("before the end of the session under another controller")
			w.live(400 * time.Millisecond)
			w.mustBe("after the session under another controller", 2)
		})
	}
}

// Time during which the controller process is paused must not count against broker sessions.
func TestStalledController(t *testing.T) {
	var c sessionClock
	for _, step := range []struct{ at, now, stalled int64 }{
		{100, 100, 0}, {350, 350, 0}, {450, 450, 0},
		{5450, 550, 4900}, // the process is suspended for five seconds, so only one check runs
		{5800, 900, 0}, {6151, 1000, 251},
	} {
		if stalled := c.advance(step.at); stalled != step.stalled || c.nowMs != step.now {
			t.Errorf("at %d: session time %d, stalled %d; want %d, %d", step.at, c.nowMs, stalled, step.now, step.stalled)
		}
	}
}

// Heartbeats that are queued behind a long operation are processed before sessions expire.
func TestQueuedHeartbeatsRenewSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSessionFixture(t, 2)
		w.live(2700 * time.Millisecond)
		long, seen := make(chan struct{}), make(chan struct{})
		w.c.shard.Submit(func(int64) shard.Result {
			go close(long)
			time.Sleep(300 * time.Millisecond) // blocks the loop without stalling the process
			return shard.Result{}
		}, nil)
		<-long
		go func() {
			w.heartbeat(2, w.epochs[2])
			close(seen)
		}()
		<-seen
		w.live(500 * time.Millisecond)
		w.mustBe("after the heartbeat")
	})
}

func TestLostConnections(t *testing.T) {
	lose := func(w *sessionFixture, ids ...int32) {
		for _, id := range ids {
			w.c.BrokerConnectionLost(id, w.epochs[id])
		}
	}
	for name, c := range map[string]struct {
		brokers int
		do      func(w *sessionFixture)
		alive   []int32 // brokers that keep sending heartbeats
		wait    time.Duration
		want    []int32
	}{
		"shorter session": {3, func(w *sessionFixture) { lose(w, 3) }, []int32{2}, 1200 * time.Millisecond, []int32{3}},
		"not immediately": {3, func(w *sessionFixture) { lose(w, 3) }, []int32{2}, 800 * time.Millisecond, nil},
		"reconnected":     {3, func(w *sessionFixture) { lose(w, 3); w.heartbeat(3, w.epochs[3]) }, []int32{2}, 2700 * time.Millisecond, nil},
		"of an old process": {3, func(w *sessionFixture) { w.c.BrokerConnectionLost(3, w.epochs[3]-1) }, []int32{2},
			2700 * time.Millisecond, nil},
		"of this process": {3, func(w *sessionFixture) { lose(w, 1) }, []int32{2, 3}, 5 * time.Second, nil},
		"of most":         {3, func(w *sessionFixture) { lose(w, 2, 3) }, nil, 2700 * time.Millisecond, nil},
		"of most, longer": {3, func(w *sessionFixture) { lose(w, 2, 3) }, nil, 3300 * time.Millisecond, []int32{2, 3}},
		"of most, but not at the same time": {3, func(w *sessionFixture) { lose(w, 2); w.live(1100*time.Millisecond, 3); lose(w, 3) }, nil,
			1200 * time.Millisecond, []int32{2, 3}},
		"the third time": {3, func(w *sessionFixture) {
			for range 3 {
				lose(w, 3)
				w.heartbeat(3, w.epochs[3])
			}
			lose(w, 3)
		}, []int32{2}, 2700 * time.Millisecond, nil},
		"the third time, a minute later": {3, func(w *sessionFixture) {
			for range 2 {
				lose(w, 3)
				w.heartbeat(3, w.epochs[3])
			}
			w.live(time.Minute, 2, 3)
			lose(w, 3)
		}, []int32{2}, 1200 * time.Millisecond, []int32{3}},
		"proof of death": {3, func(w *sessionFixture) { lose(w, 3); w.c.BrokerProcessDead(3, w.epochs[3]) }, nil, 100 * time.Millisecond,
			[]int32{3}},
		"proof without loss": {3, func(w *sessionFixture) { w.c.BrokerProcessDead(3, w.epochs[3]) }, nil, 100 * time.Millisecond, nil},
		"late proof of death": {3, func(w *sessionFixture) {
			lose(w, 3)
			w.heartbeat(3, w.epochs[3])
			w.c.BrokerProcessDead(3, w.epochs[3])
		}, nil, 100 * time.Millisecond, nil},
		"proof for an old process": {3, func(w *sessionFixture) { lose(w, 3); w.c.BrokerProcessDead(3, w.epochs[3]-1) }, nil,
			100 * time.Millisecond, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newSessionFixture(t, c.brokers)
				c.do(w)
				w.live(c.wait, c.alive...)
				w.mustBe(name, c.want...)
			})
		})
	}
}

// Every lost connection triggers a probe, even if the session is not shortened.
func TestProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSessionFixture(t, 3)
		for _, id := range []int32{2, 3, 1} {
			w.c.BrokerConnectionLost(id, w.epochs[id])
		}
		if want := []int32{2, 3}; !slices.Equal(w.probed, want) {
			t.Fatalf("probed %v, want %v", w.probed, want)
		}
	})
}

// Once a broker process is known to be dead, its successor can register immediately.
func TestRegistrationAfterDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSessionFixture(t, 2)
		w.c.BrokerConnectionLost(2, w.epochs[2])
		resp, err := w.c.BrokerRegistration(Caller{Broker: 2}, registration(2, 2))
		if err != nil || resp.ErrorCode != wire.DuplicateBrokerRegistration {
			t.Fatalf("%+v, %v", resp, err)
		}
		w.c.BrokerProcessDead(2, w.epochs[2])
		resp, err = w.c.BrokerRegistration(Caller{Broker: 2}, registration(2, 2))
		if err != nil || resp.ErrorCode != wire.None {
			t.Fatalf("%+v, %v", resp, err)
		}
	})
}
