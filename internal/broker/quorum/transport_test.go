package quorum

import (
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"
)

// withMemNetwork runs a test with controllers that communicate over connections.
func withMemNetwork(t *testing.T, fn func(t *testing.T, c *cluster, w *memNetwork)) {
	synctest.Test(t, func(t *testing.T) {
		cryptotest.SetGlobalRandom(t, 7)
		c, w := memNetworkCluster(t, 3)
		for _, id := range c.ids {
			c.start(id)
		}
		fn(t, c, w)
	})
}

func TestNetworkElectsAndCommits(t *testing.T) {
	withMemNetwork(t, func(t *testing.T, c *cluster, _ *memNetwork) {
		leader, epoch := c.leader()
		leader.write(epoch, "a")
		leader.write(epoch, strings.Repeat("b", 3<<20)) // enough for more than one request
		leader.write(epoch, "c")
		c.converge()
	})
}

// When the leader's process dies, a new leader is elected without waiting for an election timeout.
func TestDeadLeaderIsReplacedImmediately(t *testing.T) {
	withMemNetwork(t, func(t *testing.T, c *cluster, w *memNetwork) {
		for round := range 5 {
			leader, epoch := c.leader()
			leader.write(epoch, "v")
			c.converge()
			id, died := leader.id(), time.Now()
			w.kill(id)
			next, newer := c.leader()
			if took := time.Since(died); newer <= epoch || took > 400*time.Millisecond {
				t.Errorf("round %d: epoch %d after %d, leaderless for %v", round, newer, epoch, took)
			}
			next.write(newer, "w")
			c.start(id)
			c.converge()
		}
	})
}

// After two of three controllers die, no leader is elected until one of them restarts.
func TestMinorityDoesNotElect(t *testing.T) {
	withMemNetwork(t, func(t *testing.T, c *cluster, w *memNetwork) {
		leader, _ := c.leader()
		first, second := c.followers(leader)[0].id(), leader.id()
		w.kill(first)
		w.kill(second)
		time.Sleep(5 * time.Second)
		for _, n := range c.nodes {
			if epoch, _ := n.role.leads(); epoch != 0 {
				t.Error("one of three leads")
			}
		}
		c.start(second)
		c.leader()
		c.converge()
	})
}

// A leader that accepts connections but does not respond may still be alive, so its followers wait for the election
// timeout.
func TestFrozenLeaderIsReplaced(t *testing.T) {
	withMemNetwork(t, func(t *testing.T, c *cluster, w *memNetwork) {
		leader, epoch := c.leader()
		c.converge()
		began := time.Now()
		w.freeze(leader.id(), true)
		// The frozen leader cannot send messages either.
		w.mu.Lock()
		network := w.network[leader.id()]
		w.mu.Unlock()
		network.Close()
		for {
			next, newer := c.leader()
			if newer > epoch && next != leader {
				break
			}
			time.Sleep(10 * time.Millisecond)
		}
		if took := time.Since(began); took < 300*time.Millisecond || took > 3*time.Second {
			t.Errorf("replaced after %v", took)
		}
	})
}

// A voter that is behind the leader's log start offset fetches a snapshot over the network.
func TestNetworkFetchesSnapshots(t *testing.T) {
	withMemNetwork(t, func(t *testing.T, c *cluster, w *memNetwork) {
		tune := c.tune
		c.tune = func(o *Options) { smallSegments(o); tune(o) }
		leader, epoch := c.leader()
		timeout := c.followers(leader)[0].id()
		w.kill(timeout)
		for i := range 3 {
			leader.fill(epoch, i*100, 100)
			leader.snapshot()
		}
		n := c.start(timeout)
		c.converge()
		if len(n.q.Snapshots()) == 0 {
			t.Error("the late voter has no snapshot")
		}
	})
}
