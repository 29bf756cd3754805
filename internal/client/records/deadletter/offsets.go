package deadletter

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Offsets is a set of offsets in a partition: all offsets below Next, plus a list of ranges above it.
type Offsets struct {
	Next   int64
	ranges []offsetRange // sorted; not adjacent to each other or to Next
}

// offsetRange contains the offsets from first to last.
type offsetRange struct{ first, last int64 }

// Has reports whether an offset is in the set.
func (o *Offsets) Has(offset int64) bool {
	if o == nil {
		return false
	}
	_, ok := slices.BinarySearchFunc(o.ranges, offset, func(r offsetRange, at int64) int {
		switch {
		case r.last < at:
			return -1
		case r.first > at:
			return 1
		}
		return 0
	})
	return ok || offset < o.Next
}

// AddRange adds the offsets [from, to).
func (o *Offsets) AddRange(from, to int64) {
	if from < to {
		o.add(offsetRange{from, to - 1})
	}
}

// add adds a range, merging it with those that it overlaps or adjoins.
func (o *Offsets) add(added offsetRange) {
	if added.last < o.Next {
		return
	}

	from, _ := slices.BinarySearchFunc(o.ranges, added.first, func(r offsetRange, first int64) int { return cmp.Compare(r.last+1, first) })
	to := from
	for to < len(o.ranges) && o.ranges[to].first <= added.last+1 {
		added.first, added.last = min(added.first, o.ranges[to].first), max(added.last, o.ranges[to].last)
		to++
	}
	o.ranges = slices.Replace(o.ranges, from, to, added)

	o.StartAt(o.Next) // the first range may now adjoin Next
}

// StartAt adds all offsets below start, the log start offset, to the set.
func (o *Offsets) StartAt(start int64) {
	o.Next = max(o.Next, start)
	for len(o.ranges) > 0 && o.ranges[0].first <= o.Next {
		o.Next = max(o.Next, o.ranges[0].last+1)
		o.ranges = o.ranges[1:]
	}
}

// Count returns the number of offsets in the set that are at or above start.
func (o *Offsets) Count(start int64) int64 {
	n := max(0, o.Next-start)
	for _, r := range o.ranges {
		n += max(0, r.last-max(r.first, start)+1)
	}
	return n
}

// MaxMetadata is the default of offset.metadata.max.bytes.
const MaxMetadata = 4096

// metadataPrefix is the prefix of the text that Metadata returns.
const metadataPrefix = "sent back:"

// Metadata encodes the ranges above Next as base-36 gaps and lengths. If the text would exceed MaxMetadata, the highest
// ranges are omitted and whole is false.
func (o *Offsets) Metadata() (text string, whole bool) {
	var b strings.Builder
	b.WriteString(metadataPrefix)
	at := o.Next
	for _, r := range o.ranges {
		part := strconv.FormatInt(r.first-at, 36)
		if n := r.last - r.first; n > 0 {
			part += "+" + strconv.FormatInt(n, 36)
		}
		if b.Len()+len(part)+1 > MaxMetadata {
			return b.String(), false
		}
		b.WriteString(" " + part)
		at = r.last
	}
	return b.String(), true
}

// ParseOffsets decodes the set stored in a committed offset and its metadata.
func ParseOffsets(next int64, metadata string) *Offsets {
	offsets := &Offsets{Next: max(0, next)}
	text, ok := strings.CutPrefix(metadata, metadataPrefix)
	if !ok {
		return offsets
	}

	at := offsets.Next
	for _, part := range strings.Fields(text) {
		gap, length, _ := strings.Cut(part, "+")
		skip, gapErr := strconv.ParseInt(gap, 36, 64)
		n, lengthErr := strconv.ParseInt("0"+length, 36, 64) // the length is omitted for a single offset
		if gapErr != nil || lengthErr != nil || skip < 0 || at+skip+n < at {
			return offsets // not written by Metadata
		}
		offsets.add(offsetRange{at + skip, at + skip + n})
		at += skip + n
	}
	return offsets
}
