package history

// A checker that reports nothing either found no violation or had nothing to examine. To distinguish the two cases,
// this file counts the observations that each checker examines.

// Examined returns the number of observations that each checker examined, by invariant ID.
func Examined(h *History) map[string]int {
	all := map[string]int{}
	for _, c := range Checkers() {
		all[c.ID()] = c.facts(h)
	}
	return all
}

// ID returns the ID of the invariant, such as "I1".
func (c *Checker) ID() string {
	for i, r := range c.Name {
		if r == ' ' {
			return c.Name[:i]
		}
	}
	return c.Name
}

// Idle returns the checkers that had nothing to examine, in order.
func Idle(h *History) []string {
	var all []string
	for _, c := range Checkers() {
		if c.facts(h) == 0 {
			all = append(all, c.ID())
		}
	}
	return all
}

func polled(h *History) int { return len(h.Polls) + len(h.Final) }

// observations counts the observations that Identity compares.
func observations(h *History) int {
	n := h.Acked() + polled(h)
	for _, r := range h.Replicas {
		n += len(r.Batches)
	}
	return n
}

// idempotent counts the records at the end that must exist exactly once.
func idempotent(h *History) int {
	n := 0
	once := h.onceOnly()
	for _, p := range h.Final {
		if once[p.Value] {
			n++
		}
	}
	return n
}

// ongoing counts the polls that continue from the position of a previous poll.
func ongoing(h *History) int {
	n := 0
	for _, p := range h.Polls {
		if p.Session != 0 {
			n++
		}
	}
	return n
}

func watermarks(h *History) int { return len(h.Ends) + len(h.OutOfRanges) + len(h.Shown) }

func fetchedCommits(h *History) int {
	n := 0
	for _, c := range h.Commits {
		if c.Fetched && c.Outcome == OK {
			n++
		}
	}
	return n
}

// finalBatches counts the batches that partitions with several replicas contain at the end.
func finalBatches(h *History) int {
	replicas, batches := map[Partition]int{}, map[Partition]int{}
	for _, r := range h.Replicas {
		if r.Final {
			replicas[r.Partition]++
			batches[r.Partition] += len(r.Batches)
		}
	}
	n := 0
	for p, count := range replicas {
		if count > 1 {
			n += batches[p]
		}
	}
	return n
}

// terms counts the batches and states that Leadership compares.
func terms(h *History) int {
	n := len(h.States)
	for _, r := range h.Replicas {
		n += len(r.Batches)
	}
	return n
}

// changes counts the operations that must be linearizable.
func changes(h *History) int {
	n := 0
	for _, c := range h.Changes {
		if c.Outcome == OK {
			n++
		}
	}
	return n
}

// repeated counts the images that can be compared with another one.
func repeated(h *History) int {
	at := map[int64]int{}
	for _, m := range h.Metadata {
		at[m.EndOffset]++
	}
	n := 0
	for _, count := range at {
		if count > 1 {
			n += count
		}
	}
	return n
}

// countAdvancedStarts counts start offsets and complete reads of partitions whose start has moved. In other partitions the start
// offset is 0 and cannot decrease.
func countAdvancedStarts(h *History) int {
	moved := map[Partition]bool{}
	for _, d := range h.Deletes {
		if d.Outcome == OK && d.Before > 0 {
			moved[d.Partition] = true
		}
	}
	n := 0
	for _, s := range h.Starts {
		moved[s.Partition] = moved[s.Partition] || s.Offset > 0
	}
	for _, s := range h.Starts {
		if moved[s.Partition] {
			n++
		}
	}
	for _, p := range h.Final {
		if moved[p.Partition] {
			n++
		}
	}
	return n
}

// identified counts the replicas whose topic ID is checked, and the values of topics that were
// deleted and created again.
func identified(h *History) int {
	n := 0
	for _, r := range h.Replicas {
		if r.Final && r.TopicID != "" && h.TopicIDs[r.Topic] != "" {
			n++
		}
	}
	for _, p := range h.Produces {
		if nameOf(p.Topic) != p.Topic {
			n++
		}
	}
	return n
}

// awaited counts the recovery waits and the records sent after all faults were healed.
func awaited(h *History) int {
	n := len(h.Waits)
	for _, p := range h.Produces {
		if h.Healed > 0 && p.Invoked >= h.Healed+LeaderLimit {
			n++
		}
	}
	return n
}

// grownSamples counts the samples that are compared with a baseline.
func grownSamples(h *History) int {
	quiet := map[int32]int{}
	for _, s := range h.Samples {
		if s.Quiet {
			quiet[s.Node]++
		}
	}
	n := 0
	for _, count := range quiet {
		n += count - 1
	}
	return n
}
