package history

import (
	"cmp"
	"slices"
	"time"
)

// observation is evidence that the high watermark had reached an offset at a certain time.
type observation struct {
	at     time.Duration
	offset int64
}

// Watermark checks I7: the high watermark never decreases for any client, and no offset below it is out of range. It
// does not advance while the ISR is too small. No replica reports a high watermark beyond its own log.
func Watermark(h *History) []string {
	var f found
	high := h.observedWatermarks()
	for _, e := range h.Ends {
		if least := highest(high[e.Partition], e.Invoked); e.Offset < least {
			f.add("the end of %v was %d at %v, after %d had been seen", e.Partition, e.Offset, e.Invoked, least)
		}
	}
	gone := h.deletableOffsets()
	for _, o := range h.OutOfRanges {
		if o.Offset < gone[o.Partition] {
			continue
		}
		if least := highest(high[o.Partition], o.Invoked); o.Offset <= least {
			f.add("%v@%d was out of range at %v, after %d had been seen", o.Partition, o.Offset, o.Invoked, least)
		}
	}
	for _, s := range h.Shown {
		if !s.Given {
			f.add("node %d reported that %v is committed up to %d at %v, but does not have the preceding record",
				s.Node, s.Partition, s.HighWatermark, s.At)
		}
	}
	h.checkISR(&f)
	return f
}

// Behind counts how often a broker reported a high watermark that was lower than an earlier
// one by at least this many records, which means that it was a lagging follower.
func (h *History) Behind(records int64) int {
	high := h.observedWatermarks()
	n := 0
	for _, s := range h.Shown {
		if s.HighWatermark+records <= highest(high[s.Partition], s.At) {
			n++
		}
	}
	return n
}

// observedWatermarks returns the observed high watermarks by partition, sorted by time, with each offset replaced by the highest
// so far.
func (h *History) observedWatermarks() map[Partition][]observation {
	all := map[Partition][]observation{}
	for _, e := range h.Ends {
		all[e.Partition] = append(all[e.Partition], observation{e.Ended, e.Offset})
	}
	for _, p := range h.Polls {
		all[p.Partition] = append(all[p.Partition], observation{p.At, p.Offset + 1})
	}
	for _, p := range h.Produces {
		if p.Outcome == OK {
			all[p.Partition] = append(all[p.Partition], observation{p.Ended, p.Offset + 1})
		}
	}
	for _, s := range all {
		runningMax(s)
	}
	return all
}

// highest returns the highest high watermark seen before a time.
func highest(all []observation, before time.Duration) int64 {
	i, _ := slices.BinarySearchFunc(all, before, func(s observation, t time.Duration) int { return cmp.Compare(s.at, t) })
	if i == 0 {
		return 0
	}
	return all[i-1].offset
}

// checkISR finds acknowledged records for which the ISR was too small, in their epoch and all
// later ones.
func (h *History) checkISR(f *found) {
	if len(h.States) == 0 || h.MinISR == 0 {
		return
	}
	enough := map[Partition]int32{} // the last epoch in which the ISR was large enough
	for _, s := range h.States {
		if len(s.ISR) >= h.MinISR {
			enough[s.Partition] = max(enough[s.Partition], s.Epoch+1)
		}
	}
	epochs := map[place]int32{}
	for _, r := range h.Replicas {
		if !r.Final {
			continue
		}
		for _, b := range r.Batches {
			for i := range b.Values {
				epochs[place{r.Partition, b.Base + int64(i)}] = b.Epoch
			}
		}
	}
	for _, p := range h.Produces {
		if p.Outcome != OK {
			continue
		}
		if epoch, ok := epochs[place{p.Partition, p.Offset}]; ok && epoch >= enough[p.Partition] {
			f.add("%s was acknowledged at %v@%d in epoch %d, whose ISR never had %d members", p.Value, p.Partition, p.Offset, epoch, h.MinISR)
		}
	}
}
