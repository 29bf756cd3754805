package inprocess

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// randomMember returns a random running member.
func (c *Cluster) randomMember() *Member {
	for {
		if m := c.Members[c.rng.IntN(len(c.Members))]; m.Running() {
			return m
		}
	}
}

// randomDuration returns a random duration.
func (c *Cluster) randomDuration(least, most time.Duration) time.Duration {
	return least + time.Duration(c.rng.Int64N(int64(most-least)))
}

// leads returns the number of partitions of the topic that a member leads.
func (w *Workload) leads(m *Member) int {
	n := 0
	image := w.c.newestImage()
	for _, p := range image.TopicByName(w.topic).Partitions() {
		if p.Leader == m.ID {
			n++
		}
	}
	return n
}

// randomLeader returns a random running member that leads a partition of the topic.
func (w *Workload) randomLeader() *Member {
	for {
		if m := w.c.randomMember(); w.leads(m) > 0 {
			return m
		}
		time.Sleep(100 * time.Millisecond) // an election may be in progress
	}
}

// TestKills kills processes with the equivalent of kill -9 and restarts them. Everything that they wrote must survive.
func TestKills(t *testing.T) {
	runScenario(t, scenario{want: []string{"a leader died"}, inject: func(w *Workload, did faultCounts) {
		for i := range 4 {
			m := w.c.randomMember()
			if i == 0 {
				m = w.randomLeader()
			}
			did["a leader died"] += w.leads(m)
			w.c.logf("kill node %d", m.ID)
			m.Kill()
			w.dump(m, fmt.Sprintf("when killed at %v", w.c.now()), false)
			time.Sleep(w.c.randomDuration(200*time.Millisecond, 5*time.Second))
			m.Start()
			time.Sleep(w.c.randomDuration(time.Second, 4*time.Second))
		}
	}})
}

// TestAllNodesAreKilled kills all processes simultaneously, and again during recovery. Everything that they wrote must
// survive, synced or not.
func TestAllNodesAreKilled(t *testing.T) {
	runScenario(t, scenario{want: []string{"all died"}, inject: func(w *Workload, did faultCounts) {
		for range 3 {
			for _, m := range w.c.Members {
				m.Kill()
				w.dump(m, fmt.Sprintf("when killed at %v", w.c.now()), false)
			}
			did["all died"]++
			time.Sleep(w.c.randomDuration(0, 2*time.Second))
			for _, m := range w.c.Members {
				m.Start()
			}
			time.Sleep(w.c.randomDuration(time.Millisecond, 8*time.Second))
		}
	}})
}

// TestPowerLossOnOneNode verifies that with log.durability=os, one machine at a time may lose its unsynced data, as long as
// all replicas are in sync (min.insync.replicas is 2).
func TestPowerLossOnOneNode(t *testing.T) {
	runScenario(t, scenario{want: []string{"a leader died"}, inject: func(w *Workload, did faultCounts) {
		for i := range 4 {
			m := w.c.randomMember()
			if i == 0 {
				m = w.randomLeader()
			}
			w.losePower(m, did)
			time.Sleep(w.c.randomDuration(200*time.Millisecond, 5*time.Second))
			w.c.Heal(w.topic)
			time.Sleep(w.c.randomDuration(time.Second, 3*time.Second))
		}
	}})
}

func (w *Workload) losePower(m *Member, did faultCounts) {
	did["a leader died"] += w.leads(m)
	w.c.logf("node %d loses power", m.ID)
	m.LosePower()
	w.dump(m, fmt.Sprintf("after it lost power at %v", w.c.now()), false)
}

// TestPowerLoss verifies that with log.durability=fsync, any number of machines may lose their unsynced data, even
// simultaneously.
func TestPowerLoss(t *testing.T) {
	runScenario(t, scenario{overrides: []string{"log.durability=fsync"}, want: []string{"a leader died", "all died"},
		inject: func(w *Workload, did faultCounts) {
			for range 2 {
				m := w.c.randomMember()
				w.losePower(m, did)
				time.Sleep(w.c.randomDuration(200*time.Millisecond, 5*time.Second))
				m.Start()
				time.Sleep(w.c.randomDuration(2*time.Second, 5*time.Second))
			}
			for _, m := range w.c.Members {
				w.losePower(m, did)
			}
			did["all died"]++
			time.Sleep(time.Second)
			for _, m := range w.c.Members {
				m.Start()
			}
			time.Sleep(10 * time.Second)
		}})
}

// TestPowerLossAfterFsyncWasTurnedOn enables log.durability=fsync in a running cluster. All machines may then lose
// power simultaneously without losing records, including earlier ones. Restarted processes get the setting from the
// metadata.
func TestPowerLossAfterFsyncWasTurnedOn(t *testing.T) {
	runScenario(t, scenario{want: []string{"all died"}, inject: func(w *Workload, did faultCounts) {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		value := "fsync"
		_, err := w.c.Admin().AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: "log.durability", Value: &value}})
		if err != nil {
			w.c.failf("turning fsync on: %v", err)
		}
		for range 2 {
			time.Sleep(w.c.randomDuration(time.Second, 3*time.Second))
			for _, m := range w.c.Members {
				w.losePower(m, did)
			}
			did["all died"]++
			time.Sleep(time.Second)
			for _, m := range w.c.Members {
				m.Start()
			}
			time.Sleep(10 * time.Second)
		}
	}})
}
