package history

import "slices"

// Contiguity checks I6: a consumer that continues from its position reads every record in order. It may skip only
// offsets that are also absent at the end, because they belonged to a marker or to aborted, compacted or deleted
// records.
func Contiguity(h *History) []string {
	var f found
	type reading struct {
		Partition
		consumer string
		session  int
	}
	there := map[Partition][]int64{}
	for _, p := range h.Final {
		there[p.Partition] = append(there[p.Partition], p.Offset)
	}
	for _, offsets := range there {
		slices.Sort(offsets)
	}
	last := map[reading]int64{}
	for _, p := range h.Polls {
		if p.Session == 0 {
			continue
		}
		r := reading{p.Partition, p.Consumer, p.Session}
		before, continues := last[r]
		last[r] = p.Offset
		if !continues {
			continue
		}
		if p.Offset <= before {
			f.add("%s got %v@%d after %d", p.Consumer, p.Partition, p.Offset, before)
			continue
		}
		offsets := there[p.Partition]
		if i, _ := slices.BinarySearch(offsets, before+1); i < len(offsets) && offsets[i] < p.Offset {
			f.add("%s got %v@%d after %d and skipped the record at %d", p.Consumer, p.Partition, p.Offset, before, offsets[i])
		}
	}
	return f
}
