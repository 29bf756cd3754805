package inprocess

import (
	"testing"
	"time"
)

// others returns the hosts of all members except one.
func (c *Cluster) others(m *Member) []string {
	var all []string
	for _, o := range c.Members {
		if o != m {
			all = append(all, o.Host)
		}
	}
	return all
}

// held runs a network fault and returns how many operations it delayed.
func (w *Workload) held(did faultCounts, name string, lasts time.Duration, begin, end func()) {
	before := w.c.Net.Held()
	w.c.logf("%s begins", name)
	begin()
	time.Sleep(lasts)
	end()
	w.c.logf("%s ends", name)
	did[name] += w.c.Net.Held() - before
}

// TestSymmetricPartitions verifies the invariants when a node that still considers itself the leader is disconnected
// from the other nodes but not from the clients.
func TestSymmetricPartitions(t *testing.T) {
	runScenario(t, scenario{want: []string{"partition"}, inject: func(w *Workload, did faultCounts) {
		for range 3 {
			m := w.c.randomMember()
			w.held(did, "partition", w.c.randomDuration(500*time.Millisecond, 8*time.Second),
				func() { w.c.Net.Split([]string{m.Host}, w.c.others(m)) }, w.c.Net.Heal)
			time.Sleep(w.c.randomDuration(time.Second, 3*time.Second))
		}
	}})
}

// TestAsymmetricPartitions verifies the invariants when a node can only receive or only send, or when the link between
// two nodes is cut.
func TestAsymmetricPartitions(t *testing.T) {
	runScenario(t, scenario{want: []string{"mute", "deaf", "ring"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		m := c.randomMember()
		w.held(did, "mute", c.randomDuration(time.Second, 7*time.Second), func() {
			for _, o := range c.others(m) {
				c.Net.Cut(m.Host, o)
			}
		}, c.Net.Heal)
		time.Sleep(c.randomDuration(time.Second, 3*time.Second))
		m = c.randomMember()
		w.held(did, "deaf", c.randomDuration(time.Second, 7*time.Second), func() {
			for _, o := range c.others(m) {
				c.Net.Cut(o, m.Host)
			}
		}, c.Net.Heal)
		time.Sleep(c.randomDuration(time.Second, 3*time.Second))
		w.held(did, "ring", c.randomDuration(time.Second, 7*time.Second), func() {
			for i, m := range c.Members {
				c.Net.Cut(m.Host, c.Members[(i+1)%len(c.Members)].Host)
			}
		}, c.Net.Heal)
	}})
}

// TestPauses verifies the invariants when a node is suspended for longer than its session timeout, as with SIGSTOP and
// SIGCONT.
func TestPauses(t *testing.T) {
	runScenario(t, scenario{want: []string{"pause"}, inject: func(w *Workload, did faultCounts) {
		for range 3 {
			m := w.c.randomMember()
			w.held(did, "pause", w.c.randomDuration(500*time.Millisecond, 8*time.Second), m.Pause, m.Resume)
			time.Sleep(w.c.randomDuration(time.Second, 3*time.Second))
		}
	}})
}

// TestSlowNetwork verifies the invariants when responses are delayed beyond the heartbeat timeout.
func TestSlowNetwork(t *testing.T) {
	runScenario(t, scenario{want: []string{"late leader"}, inject: func(w *Workload, did faultCounts) {
		for range 2 {
			m := w.c.randomMember()
			before := w.c.newestImage().EndOffset()
			for _, o := range w.c.others(m) {
				w.c.Net.Delay(m.Host, o, w.c.randomDuration(1200*time.Millisecond, 3*time.Second))
			}
			time.Sleep(w.c.randomDuration(3*time.Second, 8*time.Second))
			w.c.Net.Heal()
			time.Sleep(2 * time.Second)
			did["late leader"] += int(w.c.newestImage().EndOffset() - before)
		}
	}})
}

// TestSlowDisks verifies the invariants when syncs are slow, first on one node and then on all.
func TestSlowDisks(t *testing.T) {
	for _, durability := range []string{"os", "fsync"} {
		t.Run(durability, func(t *testing.T) {
			runScenario(t, scenario{overrides: []string{"log.durability=" + durability}, want: []string{"slow syncs"},
				inject: func(w *Workload, did faultCounts) {
					m := w.c.randomMember()
					m.SlowDisk(w.c.randomDuration(50*time.Millisecond, 3*time.Second))
					time.Sleep(8 * time.Second)
					for _, other := range w.c.Members {
						other.SlowDisk(w.c.randomDuration(10*time.Millisecond, 500*time.Millisecond))
					}
					time.Sleep(8 * time.Second)
					for _, other := range w.c.Members {
						did["slow syncs"] += other.proc.disk.heldSyncs()
						other.SlowDisk(0)
					}
				}})
		})
	}
}
