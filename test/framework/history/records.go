package history

import (
	"fmt"
	"slices"
	"strings"
)

// place is an offset in a partition.
type place struct {
	Partition
	offset int64
}

func (p place) String() string { return fmt.Sprintf("%v@%d", p.Partition, p.offset) }

// found collects the violations that a checker finds.
type found []string

func (f *found) add(format string, args ...any) { *f = append(*f, fmt.Sprintf(format, args...)) }

func (h *History) finalRead() map[place]string {
	all := make(map[place]string, len(h.Final))
	for _, p := range h.Final {
		all[place{p.Partition, p.Offset}] = p.Value
	}
	return all
}

// Durability checks I1: every acknowledged record is found at its offset at the end, unless it was deleted.
func Durability(h *History) []string {
	var f found
	final, gone := h.finalRead(), h.deletableOffsets()
	for _, p := range h.Produces {
		if p.Outcome != OK || p.Offset < gone[p.Partition] {
			continue
		}
		at := place{p.Partition, p.Offset}
		switch value, ok := final[at]; {
		case !ok:
			f.add("%s was acknowledged at %v and is lost", p.Value, at)
		case value != p.Value:
			f.add("%s was acknowledged at %v, where %s is", p.Value, at, value)
		}
	}
	return f
}

// Identity checks I2: all readers of an offset get the same record.
func Identity(h *History) []string {
	var f found
	type sight struct{ value, by string }
	seen := map[place]sight{}
	see := func(at place, value, by string) {
		if first, ok := seen[at]; !ok {
			seen[at] = sight{value, by}
		} else if first.value != value {
			f.add("%v is %s for %s and %s for %s", at, first.value, first.by, value, by)
		}
	}
	for _, p := range h.Produces {
		if p.Outcome == OK {
			see(place{p.Partition, p.Offset}, p.Value, "the producer "+p.Producer)
		}
	}
	for _, p := range slices.Concat(h.Polls, h.Final) {
		see(place{p.Partition, p.Offset}, p.Value, "the consumer "+p.Consumer)
	}
	for _, r := range h.Replicas {
		for _, b := range r.Batches {
			for i, value := range b.Values {
				if offset := b.Base + int64(i); offset < r.HighWatermark {
					see(place{r.Partition, offset}, value, fmt.Sprintf("the replica on %d %s", r.Node, r.When))
				}
			}
		}
	}
	return f
}

// PhantomRecords checks I3: every record that is read was sent to this partition.
func PhantomRecords(h *History) []string {
	var f found
	sent := map[string]Partition{}
	for _, p := range h.Produces {
		if _, twice := sent[p.Value]; twice {
			f.add("%s was sent twice, which is a bug in the test", p.Value)
		}
		sent[p.Value] = p.Partition
		if p.Outcome == OK && p.Offset < 0 {
			f.add("%s was acknowledged at %d", p.Value, p.Offset)
		}
	}
	for _, p := range slices.Concat(h.Polls, h.Final) {
		switch to, ok := sent[p.Value]; {
		case !ok:
			f.add("%s was read at %v@%d and never sent", p.Value, p.Partition, p.Offset)
		case to != p.Partition:
			f.add("%s was sent to %v and read at %v@%d", p.Value, to, p.Partition, p.Offset)
		}
	}
	return f
}

// Idempotent is the prefix of the names of idempotent producers.
const Idempotent = "idempotent"

// onceOnly returns the values sent by idempotent producers.
func (h *History) onceOnly() map[string]bool {
	once := map[string]bool{}
	for _, p := range h.Produces {
		once[p.Value] = strings.HasPrefix(p.Producer, Idempotent)
	}
	return once
}

// Duplicates checks I4 without transactions: a record of an idempotent producer exists at most once.
func Duplicates(h *History) []string {
	var f found
	for _, d := range h.duplicates() {
		if !d.resent() {
			f.add("%s is at %v@%d and %d%v", d.value, d.Partition, d.first.offset, d.second.offset, d.senders())
		}
	}
	return f
}

// Resent counts the records that producers sent twice under different epochs; see Produce.MayResend. A broker cannot
// recognize these as duplicates.
func (h *History) Resent() int {
	n := 0
	for _, d := range h.duplicates() {
		if d.resent() {
			n++
		}
	}
	return n
}

// duplicate is a value of an idempotent producer that exists at two offsets.
type duplicate struct {
	Partition
	value         string
	mayResend     bool
	first, second copied
}

// copied is one of the two copies and the sender of its batch.
type copied struct {
	offset int64
	sender Sender
	known  bool
}

// resent reports whether the producer itself sent the record twice under different epochs.
func (d *duplicate) resent() bool {
	return d.mayResend && d.first.known && d.second.known && d.first.sender != d.second.sender
}

func (d *duplicate) senders() string {
	if !d.first.known || !d.second.known {
		return ""
	}
	return fmt.Sprintf(", of producer id %d epoch %d and producer id %d epoch %d",
		d.first.sender.ID, d.first.sender.Epoch, d.second.sender.ID, d.second.sender.Epoch)
}

func (h *History) duplicates() []duplicate {
	var all []duplicate
	once, resent, senders := h.onceOnly(), map[string]bool{}, map[place]Sender{}
	for _, p := range h.Produces {
		resent[p.Value] = p.MayResend
	}
	for _, r := range h.Replicas {
		for _, b := range r.Batches {
			for i := range b.Values {
				if r.Final {
					senders[place{r.Partition, b.Base + int64(i)}] = b.Sender
				}
			}
		}
	}
	first := map[string]int64{}
	for _, p := range h.Final {
		if at, again := first[p.Value]; again && at != p.Offset && once[p.Value] {
			d := duplicate{Partition: p.Partition, value: p.Value, mayResend: resent[p.Value]}
			d.first.offset, d.second.offset = at, p.Offset
			d.first.sender, d.first.known = senders[place{p.Partition, at}]
			d.second.sender, d.second.known = senders[place{p.Partition, p.Offset}]
			all = append(all, d)
		}
		first[p.Value] = p.Offset
	}
	return all
}

// Order checks I5: records that a producer sent to a partition one after the other are stored in this order.
func Order(h *History) []string {
	var f found
	type sender struct {
		Partition
		producer string
	}
	last := map[sender]Produce{}
	for _, p := range h.Produces {
		if p.Outcome != OK {
			continue
		}
		s := sender{p.Partition, p.Producer}
		if before, ok := last[s]; ok && p.Offset <= before.Offset {
			f.add("%s was sent before %s and is at %v@%d, not before %d", before.Value, p.Value, p.Partition, before.Offset, p.Offset)
		}
		last[s] = p
	}
	return f
}

// ReadThenLost checks I8: a record that any consumer has read is never lost.
func ReadThenLost(h *History) []string {
	var f found
	final, gone := h.finalRead(), h.deletableOffsets()
	for _, p := range h.Polls {
		if p.Offset < gone[p.Partition] {
			continue
		}
		at := place{p.Partition, p.Offset}
		if value, ok := final[at]; !ok || value != p.Value {
			f.add("%s was read by %s at %v and is not there at the end (%q)", p.Value, p.Consumer, at, value)
		}
	}
	return f
}
