package history

import "strings"

// IndicatesBug reports whether a line of a node's log indicates a bug, rather than an injected
// fault.
func IndicatesBug(line string) bool {
	for _, word := range []string{"panic:", "BUG:", "DATA RACE", "fatal error:", "all goroutines are asleep"} {
		if strings.Contains(line, word) {
			return true
		}
	}
	return false
}

// Allowed growth of a process's resource usage during a run: 5%, plus a few descriptors and goroutines for short-lived
// connections.
const (
	growthPercent   = 5
	spareGoroutines = 40
	spareFiles      = 40
	// Once there is a share group, nodes keep four connections to each other, in both directions.
	sharePerNode = 10
)

// Hygiene checks I25: no process panics, has a data race or reports a bug of its own. After the faults, no process of a
// node uses more resources than before.
func Hygiene(h *History) []string {
	var f found
	for _, l := range h.Lines {
		if IndicatesBug(l.Text) {
			f.add("node %d wrote: %s", l.Node, l.Text)
		}
	}
	baseline, share := map[int32]Sample{}, 0
	if len(h.Deliveries) > 0 {
		nodes := map[int32]bool{}
		for _, s := range h.Samples {
			nodes[s.Node] = true
		}
		share = sharePerNode * len(nodes)
	}
	for _, s := range h.Samples {
		if h.MemoryCap > 0 && s.MemoryBytes > h.MemoryCap {
			f.add("node %d used %d bytes of memory at %v, the cap is %d", s.Node, s.MemoryBytes, s.At, h.MemoryCap)
		}
		if !s.Quiet {
			continue
		}
		before, ok := baseline[s.Node]
		if !ok {
			baseline[s.Node] = s
			continue
		}
		if exceedsGrowth(before.Goroutines, s.Goroutines, spareGoroutines+share) {
			f.add("node %d had %d goroutines at %v and %d at %v", s.Node, before.Goroutines, before.At, s.Goroutines, s.At)
		}
		if exceedsGrowth(before.Files, s.Files, spareFiles+share) {
			f.add("node %d had %d descriptors open at %v and %d at %v", s.Node, before.Files, before.At, s.Files, s.At)
		}
	}
	return f
}

func exceedsGrowth(before, now, spare int) bool { return now > before+before*growthPercent/100+spare }
