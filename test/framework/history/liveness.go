package history

import "time"

// Time limits for automatic recovery after all faults are healed.
const (
	LeaderLimit = 10 * time.Second // every partition has a leader
	ISRLimit    = 60 * time.Second // all replicas are in sync, except those with much data to copy
)

// Liveness checks I24: after all faults the cluster recovers in time, and producers get responses.
func Liveness(h *History) []string {
	var f found
	for _, w := range h.Waits {
		switch {
		case !w.Done:
			f.add("%s: timed out after %v", w.What, w.Took)
		case w.Took > w.Limit:
			f.add("%s: took %v, the limit is %v", w.What, w.Took, w.Limit)
		}
	}
	if h.Healed == 0 {
		return f
	}
	tried, acked := map[Partition]string{}, map[Partition]bool{}
	for _, p := range h.Produces {
		if p.Invoked < h.Healed+LeaderLimit {
			continue
		}
		if p.Outcome == OK {
			acked[p.Partition] = true
			continue
		}
		tried[p.Partition] = p.Value
		if took := p.Ended - p.Invoked; took > LeaderLimit {
			f.add("%s was sent to %v at %v, after all faults were healed at %v, and was not acknowledged within %v",
				p.Value, p.Partition, p.Invoked, h.Healed, took)
		}
	}
	for p, value := range tried {
		if !acked[p] {
			f.add("nothing was acknowledged by %v after all faults were healed at %v, including %s", p, h.Healed, value)
		}
	}
	return f
}
