package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// awaitFollowers waits for the whole log of the topic "t" on broker 1, as its last write with acks=1 does during a handover.
func (l *lab) awaitFollowers() (wire.ErrorCode, time.Duration) {
	p, began := l.part(1, "t"), time.Now()
	epoch, _ := p.Leads()
	code := awaitCode(func(to Completer) { p.AwaitFollowers(p.log.EndOffset(), epoch, to, 0) })
	return code, time.Since(began)
}

// withLaggingFollower runs a test once broker 1 has a record that its in-sync follower 3 cannot fetch.
func withLaggingFollower(t *testing.T, test func(t *testing.T, l *lab)) {
	t.Helper()
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		l.disconnect(3, 1)
		time.Sleep(time.Second) // the fetch in flight ends
		l.stageOnly(1, "t", "b")
		test(t, l)
	}, 1, 2, 3)
}

func TestHandoverWaitsForEarlierRecords(t *testing.T) {
	t.Parallel()
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.topic("alone", 1)
		l.mustProduce(1, "t", "a")
		l.stageOnly(1, "t", "b")

		began := time.Now()
		l.brokers[1].set.BeginHandover()
		if took := time.Since(began); took == 0 || took >= handoverPatience {
			t.Errorf("the handover began after %v, want the time of one fetch", took)
		}
		for _, id := range []int32{2, 3} {
			if end := l.part(id, "t").log.EndOffset(); end != 2 {
				t.Errorf("follower %d has %d records, want 2", id, end)
			}
		}
	}, 1, 2, 3)
}

func TestHandoverGivesUpOnAStuckFollower(t *testing.T) {
	t.Parallel()
	withLaggingFollower(t, func(t *testing.T, l *lab) {
		if code, took := l.awaitFollowers(); code != wire.None || took != handoverPatience {
			t.Errorf("the record got %v after %v, want an acknowledgement after %v", code, took, handoverPatience)
		}
	})
}

func TestRecordThatWaitsWhenTheLeadershipMovesIsRejected(t *testing.T) {
	t.Parallel()
	withLaggingFollower(t, func(t *testing.T, l *lab) {
		time.AfterFunc(handoverPatience/2, func() { l.change("t", 3, 2, 3) })
		if code, _ := l.awaitFollowers(); code != ErrNotLeader {
			t.Errorf("the record got %v, want %v", code, ErrNotLeader)
		}
	})
}

func TestHandoverWaitsOnlyForInSyncFollowers(t *testing.T) {
	t.Parallel()
	for _, isr := range [][]int32{{1, 2}, {1}} {
		withLaggingFollower(t, func(t *testing.T, l *lab) {
			time.AfterFunc(handoverPatience/2, func() { l.change("t", 1, isr...) })
			if code, took := l.awaitFollowers(); code != wire.None || took != handoverPatience/2 {
				t.Errorf("with the ISR %v, the record got %v after %v, want an acknowledgement when the ISR shrinks", isr, code, took)
			}
			synctest.Wait()
		})
	}
}
