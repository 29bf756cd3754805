package inprocess

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/test/framework/history"
)

// The tests in this file are named after past failures in Kafka. Most such tests are next to the code that they cover;
// these need complete nodes.

// TestKIP966LastReplicaStanding stops two of three replicas. The last one leads alone and loses power, and the other
// two come back before it does. Two additional nodes maintain the quorum.
func TestKIP966LastReplicaStanding(t *testing.T) {
	runScenario(t, scenario{nodes: 5, want: []string{"stood alone"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		p := c.newestImage().TopicByName(w.topic).Partition(0)
		var down []*Member
		for _, m := range c.Members {
			if m.ID != p.Leader && slices.Contains(p.Replicas, m.ID) {
				m.Kill()
				down = append(down, m)
			}
		}
		c.Within(30*time.Second, "an ISR of one", func() error {
			if p := c.newestImage().TopicByName(w.topic).Partition(0); len(p.ISR) != 1 {
				return fmt.Errorf("ISR %v", p.ISR)
			}
			return nil
		})
		did["stood alone"]++
		time.Sleep(c.randomDuration(100*time.Millisecond, 3*time.Second))
		last := c.Members[c.newestImage().TopicByName(w.topic).Partition(0).Leader-1]
		w.losePower(last, did)
		time.Sleep(c.randomDuration(100*time.Millisecond, 2*time.Second))
		for _, m := range down {
			m.Start()
		}
		time.Sleep(c.randomDuration(time.Second, 5*time.Second))
		last.Start()
	}})
}

// TestKIP903EmptyDisk kills a broker and restarts it immediately with an empty data disk, which invalidates the
// controller's view of its replicas.
func TestKIP903EmptyDisk(t *testing.T) {
	runScenario(t, scenario{overrides: []string{"metadata.log.dir=/meta"}, want: []string{"wiped"},
		inject: func(w *Workload, did faultCounts) {
			for i := range 3 {
				m := w.c.randomMember()
				m.Kill()
				if err := m.wipeData(byte(i + 1)); err != nil {
					t.Fatal(err)
				}
				w.c.logf("node %d has an empty disk", m.ID)
				did["wiped"]++
				time.Sleep(w.c.randomDuration(0, 300*time.Millisecond))
				m.Start()
				w.c.Heal(w.topic) // only one replica may lose data at a time
				time.Sleep(w.c.randomDuration(0, 2*time.Second))
			}
		}})
}

// wipeData gives a stopped member a new, empty data disk.
func (m *Member) wipeData(number byte) error {
	if err := m.files.RemoveAll(dataDir); err != nil {
		return err
	}
	if err := m.files.MkdirAll(dataDir, 0o755); err != nil {
		return err
	}
	id := logdir.UUID{15: byte(m.ID), 14: number, 0: 1, 6: 0x40, 8: 0x80}
	return logdir.WriteMetaProperties(m.files, dataDir, logdir.MetaProperties{NodeID: m.ID, ClusterID: clusterID, DirectoryID: id})
}

// TestKAFKA13315KilledWhileItRecovers kills a broker several times during startup, so that each recovery resumes an
// interrupted one.
func TestKAFKA13315KilledWhileItRecovers(t *testing.T) {
	runScenario(t, scenario{want: []string{"killed while it started"}, inject: func(w *Workload, did faultCounts) {
		m := w.c.randomMember()
		for range 6 {
			m.Kill()
			w.dump(m, fmt.Sprintf("when killed at %v", w.c.now()), false)
			m.Start()
			time.Sleep(w.c.randomDuration(0, 40*time.Millisecond))
			if m.Node() == nil {
				did["killed while it started"]++
			}
		}
	}})
}

// TestKIP279FastFailovers verifies that logs do not diverge when leaders change faster than followers can fetch.
func TestKIP279FastFailovers(t *testing.T) {
	runScenario(t, scenario{want: []string{"leaders"}, inject: func(w *Workload, did faultCounts) {
		before := w.c.newestImage().TopicByName(w.topic).Partition(0).LeaderEpoch
		for range 5 {
			p := w.c.newestImage().TopicByName(w.topic).Partition(0)
			if p.Leader < 0 || !w.c.Members[p.Leader-1].Running() {
				time.Sleep(500 * time.Millisecond)
				continue
			}
			m := w.c.Members[p.Leader-1]
			m.Kill()
			w.dump(m, fmt.Sprintf("when killed at %v", w.c.now()), false)
			time.Sleep(w.c.randomDuration(300*time.Millisecond, 1200*time.Millisecond))
			m.Start()
			time.Sleep(w.c.randomDuration(50*time.Millisecond, 700*time.Millisecond))
		}
		did["leaders"] = int(w.c.newestImage().TopicByName(w.topic).Partition(0).LeaderEpoch - before)
	}})
}

// TestKAFKA14704FollowerBehind verifies that a follower that is far behind learns the leader's high watermark, but
// never reports one beyond its own log.
func TestKAFKA14704FollowerBehind(t *testing.T) {
	runScenario(t, scenario{overrides: []string{"replica.fetch.max.bytes=1024", "replica.fetch.response.max.bytes=1024"},
		want: []string{"told from behind"}, inject: func(w *Workload, did faultCounts) {
			c := w.c
			for range 2 {
				m := c.randomMember()
				m.Kill()
				time.Sleep(c.randomDuration(3*time.Second, 6*time.Second))
				m.Start()
				for _, o := range c.others(m) {
					c.Net.Delay(o, m.Host, 30*time.Millisecond)
				}
				time.Sleep(8 * time.Second)
				c.Net.Heal()
				time.Sleep(c.randomDuration(time.Second, 4*time.Second))
			}
			w.h.Record(func(h *history.History) { did["told from behind"] = h.Behind(20) })
		}})
}
