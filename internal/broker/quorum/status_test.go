package quorum

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// expectCaughtUp checks that the leader reports all replicas as having been caught up within the last second.
func expectCaughtUp(t *testing.T, replicas []ReplicaStatus) {
	t.Helper()
	for _, r := range replicas {
		if age := time.Now().UnixMilli() - r.LastCaughtUpMs; age > 1000 {
			t.Fatalf("node %d was last caught up %d ms ago", r.NodeID, age)
		}
	}
}

// An append must not make followers look as if they had been behind since the previous one.
func TestIdleFollowersWereCaughtUpUntilAnAppend(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		leader.write(epoch, "a")
		time.Sleep(time.Minute)
		c.net.isolate(leader.id(), c.ids, true)
		if _, err := leader.q.Append(epoch, records("b")); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		expectCaughtUp(t, leader.q.Status().Voters)
	})
}

// aheadClock has a wall clock that was set forward by an hour.
type aheadClock struct{ sched.SystemClock }

func (aheadClock) WallMs() int64 { return time.Now().Add(time.Hour).UnixMilli() }

func TestAStepOfTheLeadersClockMakesNoFollowerLookBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 7)
		c.tune = func(o *Options) { o.Clock = aheadClock{} }
		for _, id := range c.ids {
			c.start(id)
		}
		leader, epoch := c.leader()
		leader.write(epoch, "a")
		time.Sleep(time.Second)
		synctest.Wait()

		for _, voter := range leader.q.Status().Voters {
			if age := (aheadClock{}).WallMs() - voter.LastCaughtUpMs; age > 1000 {
				t.Errorf("node %d was last caught up %d ms ago", voter.NodeID, age)
			}
		}
	})
}

// Under a steady load, the log has grown again by the time that an acknowledgement arrives.
func TestFollowerThatKeepsUpWithPipelinedAppendsIsCaughtUp(t *testing.T) {
	var f followerTimes
	now := time.Unix(0, 0)
	for index := uint64(1); index <= 1000; index++ {
		now = now.Add(10 * time.Millisecond)
		f.record(now, index, index+3)
	}
	if age := now.Sub(f.lastCaughtUp); age < 30*time.Millisecond || age > 60*time.Millisecond {
		t.Errorf("a follower that is 30 ms behind was last caught up %v ago", age)
	}
	before := f.lastCaughtUp
	if f.record(now.Add(time.Minute), 0, 1003); f.lastCaughtUp != before {
		t.Errorf("a heartbeat response of a stalled follower moved the time from %v to %v", before, f.lastCaughtUp)
	}
}

func TestObserverThatKeepsUpWithCommitsIsCaughtUp(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		var offset int64
		for range 20 {
			time.Sleep(100 * time.Millisecond)
			end := leader.write(epoch, "a")
			leader.q.ObserverFetched(ObserverID{NodeID: 9}, offset)
			offset = end
		}
		observers := leader.q.Status().Observers
		if expectCaughtUp(t, observers); len(observers) != 1 {
			t.Errorf("got the observers %+v", observers)
		}
	})
}
