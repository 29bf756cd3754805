package history

import "time"

// Delivery is a record that a member of a share group received, and its acknowledgement.
type Delivery struct {
	Partition
	Group, Member string
	Offset        int64
	Asked         time.Duration // a lower bound on the send time of the fetch that returned the record
	At            time.Duration
	Settled       bool          // accepted or rejected, so it must not be redelivered
	Answered      time.Duration // when the member sent the acknowledgement; 0 if it never did
	Ended         time.Duration
	Outcome       Outcome // outcome of the acknowledgement
}

// QueueStart is the start offset of a share group, as an administrator sees it. All earlier records are complete.
type QueueStart struct {
	Partition
	Group          string
	Offset         int64
	Invoked, Ended time.Duration
}

// queue is a partition of a share group.
type queue struct {
	Partition
	group string
}

// settled summarizes the acknowledgements of a record.
type settled struct {
	sent      time.Duration // when the first acknowledgement was sent
	confirmed time.Duration // when an acknowledgement was first confirmed; 0 if none was
	by        string
}

func (h *History) settled() map[queue]map[int64]settled {
	all := map[queue]map[int64]settled{}
	for _, d := range h.Deliveries {
		if !d.Settled || d.Outcome == Failed {
			continue
		}
		q := queue{d.Partition, d.Group}
		if all[q] == nil {
			all[q] = map[int64]settled{}
		}
		s, known := all[q][d.Offset]
		if !known || d.Answered < s.sent {
			s.sent = d.Answered
		}
		if d.Outcome == OK && (s.confirmed == 0 || d.Ended < s.confirmed) {
			s.confirmed, s.by = d.Ended, d.Member
		}
		all[q][d.Offset] = s
	}
	return all
}

// Skipped checks I29: a share group's start offset moves past a record only after a member has accepted or rejected it.
func Skipped(h *History) []string {
	var f found
	all, gone := h.settled(), h.deletableOffsets()
	next := map[queue]int64{} // first offset that has not been examined
	for _, s := range h.QueueStarts {
		q := queue{s.Partition, s.Group}
		for at := max(next[q], gone[s.Partition]); at < s.Offset; at++ {
			switch result, ok := all[q][at]; {
			case !ok:
				f.add("group %s was past %v@%d at %v, which no member has accepted or rejected", s.Group, s.Partition, at, s.Ended)
			case result.sent > s.Ended:
				f.add("group %s was past %v@%d at %v, which was accepted or rejected only at %v", s.Group, s.Partition, at, s.Ended, result.sent)
			}
		}
		next[q] = max(next[q], s.Offset)
	}
	return f
}

// Redelivery checks I30: an accepted or rejected record is never redelivered, and the start offset of a share group
// never decreases.
func Redelivery(h *History) []string {
	var f found
	all := h.settled()
	for _, d := range h.Deliveries {
		if s := all[queue{d.Partition, d.Group}][d.Offset]; s.confirmed != 0 && s.confirmed < d.Asked {
			f.add("%s got %v@%d at %v, which %s had accepted or rejected at %v", d.Member, d.Partition, d.Offset, d.At, s.by, s.confirmed)
		}
	}
	highest := map[queue]QueueStart{} // the highest start offset observed so far
	for _, s := range h.QueueStarts {
		q := queue{s.Partition, s.Group}
		before, ok := highest[q]
		if ok && s.Offset < before.Offset && before.Ended < s.Invoked {
			f.add("group %s began at %v@%d at %v, at %v it had been %d", s.Group, s.Partition, s.Offset, s.Invoked, before.Ended, before.Offset)
		}
		if !ok || s.Offset > before.Offset {
			highest[q] = s
		}
	}
	return f
}
