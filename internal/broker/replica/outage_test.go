package replica

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// served returns the errors of a produce request, a fetch and an offset lookup.
func (l *lab) served(broker int32, topic string) []error {
	p := l.part(broker, topic)
	_, produceErr := l.produce(broker, topic, "x")
	_, offsetErr := p.OffsetFor(OffsetQuery{Timestamp: LatestTimestamp, LeaderEpoch: -1})
	return []error{produceErr, l.consume(broker, topic, 13, "", -1, 0, 0).err, offsetErr}
}

func TestLeaderWithoutASession(t *testing.T) {
	for _, tc := range []struct {
		name     string
		replicas []int32
		fault    func(l *lab)
		want     error
	}{
		{"followers fetch", []int32{1, 2, 3}, func(*lab) {}, nil},
		{"no other replica", []int32{1}, func(*lab) {}, nil},
		{"a follower outside the ISR is down", []int32{1, 2, 3}, func(l *lab) { l.kill(3) }, nil},
		{"no follower in the ISR", []int32{1, 2}, func(l *lab) { l.kill(2) }, ErrNotLeader},
		{"a follower has stopped fetching", []int32{1, 2, 3}, func(l *lab) { l.freeze(1); l.disconnect(3, 1) }, ErrNotLeader},
		{"the followers have another leader", []int32{1, 2, 3}, func(l *lab) { l.freeze(1); l.change("t", 2, 1, 2, 3) }, ErrNotLeader},
		{"a follower has a later epoch", []int32{1, 2}, func(l *lab) {
			l.freeze(1)
			l.change("t", 2, 1, 2)
			l.change("t", 1, 1, 2)
		}, ErrNotLeader},
		{"fenced", []int32{1}, func(l *lab) { l.brokers[1].set.opts.Fenced = func() bool { return true } }, ErrNotLeader},
	} {
		t.Run(tc.name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.topic("other", 1, 2, 3) // keeps the followers' sessions going
				l.topic("t", tc.replicas...)
				l.mustProduce(1, "t", "a")
				tc.fault(l)
				l.freeze(1)
				time.Sleep(5 * time.Minute)
				if got := l.served(1, "t"); !slices.Equal(got, []error{tc.want, tc.want, tc.want}) {
					t.Errorf("produce, fetch and offset lookup: %v, want %v", got, tc.want)
				}
			}, 1, 2, 3)
		})
	}
}

func TestAcksOneMustReplicateWithoutASession(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mustProduce(1, "t", "a")
		for _, frozen := range []bool{false, true} {
			if frozen {
				l.freeze(1)
			}
			var at Staged
			if err := l.part(1, "t").Stage(someBatch("b"), StageOptions{NowMs: testNowMs}, &at); err != nil || at.MustReplicate != frozen {
				t.Errorf("without a session: %v, must replicate: %v, error: %v", frozen, at.MustReplicate, err)
			}
		}
	}, 1, 2)
}

// TestConsumersWithoutASession verifies that a leader which may have been replaced neither resets a consumer nor redirects it.
func TestConsumersWithoutASession(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.brokers[1].set.opts.Replication.RackAware = true
		l.topic("t", 1, 2)
		l.topic("single", 1)
		l.mustProduce(1, "t", "a")
		l.freeze(1)
		if c := l.consume(1, "t", 13, "", -1, 5, 0); c.err != ErrNotLeader {
			t.Errorf("beyond the log end: %+v", c)
		}
		if c := l.consume(1, "single", 13, "", -1, 5, 0); c.err != ErrOffsetOutOfRange {
			t.Errorf("beyond the end of an unreplicated log: %+v", c)
		}
		if c := l.consume(1, "t", 13, "rack 2", -1, 0, 0); len(c.values) != 1 {
			t.Errorf("from the follower's rack: %+v", c)
		}
	}, 1, 2)
}

func TestConfirm(t *testing.T) {
	pending := error(wire.RequestTimedOut)
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("other", 1, 2, 3)
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		p := l.part(1, "t")
		epoch, _ := p.Leads()
		results := make(chan error, 2)
		confirm := func() { p.Confirm(epoch, func(err error) { results <- err }) }
		expect := func(what string, want error) {
			t.Helper()
			synctest.Wait() // no time passes, so the followers' fetches were not left waiting
			got := pending
			if len(results) > 0 {
				got = <-results
			}
			if got != want {
				t.Fatalf("%s: %v, want %v", what, got, want)
			}
		}
		l.freeze(1)
		confirm()
		confirm()
		expect("the first of two calls", nil)
		expect("the second of two calls", nil)

		l.change("t", 2, 1, 2, 3)
		synctest.Wait()
		if !p.Confirmable() {
			t.Fatal("the followers' last fetches are not recent")
		}
		confirm()
		time.Sleep(time.Minute)
		expect("a replaced leader", pending)
		l.thaw(1)
		expect("after the new metadata", shard.ErrNotLeader)
	}, 1, 2, 3)
}
