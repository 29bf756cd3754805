package inprocess

import (
	"fmt"
	"testing"
	"time"
)

// active returns the active controller, as seen by another member.
func (c *Cluster) active() *Member {
	for _, m := range c.Members {
		if n := m.Node(); n != nil && n.ActiveController() == m.ID {
			return m
		}
	}
	return nil
}

// TestHangingDisk blocks every fsync on a node, which may be the active controller. The node must hand over all its
// leaderships, including that of the quorum, and resume when the disk does. No write may fail in the meantime.
func TestHangingDisk(t *testing.T) {
	runScenario(t, scenario{
		overrides: []string{"log.durability=fsync"}, want: []string{"a controller gave way", "leaderships moved"},
		inject: func(w *Workload, did faultCounts) {
			for range 3 {
				m := w.c.active()
				if m == nil {
					w.c.failf("no active controller")
					return
				}
				led := w.leads(m)
				w.c.logf("the disk of node %d hangs", m.ID)
				m.HangDisk()
				began := time.Now()
				w.c.Within(5*time.Second, "another controller fences who cannot write", func() error {
					for _, other := range w.c.Members {
						if b := other.image().Broker(m.ID); other != m && b != nil && b.Fenced && other.Node().ActiveController() != m.ID {
							return nil
						}
					}
					return fmt.Errorf("node %d is not fenced", m.ID)
				})
				w.c.logf("node %d was fenced after %v", m.ID, time.Since(began))
				did["a controller gave way"]++
				did["leaderships moved"] += led
				time.Sleep(w.c.randomDuration(time.Second, 20*time.Second))
				m.Resume()
				w.c.Heal(w.topic)
				time.Sleep(time.Second)
			}
		},
	})
}
