package mirror

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// mismatch is the error for a difference between the clusters. Any other error leaves a comparison incomplete.
type mismatch string

func (m mismatch) Error() string { return string(m) }

func mismatchf(format string, args ...any) error { return mismatch(fmt.Sprintf(format, args...)) }

// comparison compares the records of one partition.
type comparison struct {
	source, copy partitionLog
	span         bounds       // both logs have reached its ends
	configs      topicConfigs // of the source
	now          func() time.Time
	maxKeys      int

	compared      int64 // records, or keys if the topic is compacted
	expired       bool  // the destination's retention has deleted records that the source still has
	transactional bool  // a record belongs to a transaction
}

// run returns a mismatch for the first difference.
func (c *comparison) run() error {
	if c.configs.hasPolicy("compact") {
		return inShares(c.compareKeys)
	}
	// Without transactions, both isolation levels return the same records.
	if err := c.compareRecords(c.span.end, everything); err != nil || !c.transactional {
		return err
	}
	return c.compareRecords(c.span.stable, committedData)
}

// compareRecords compares the records up to end, and treats one that only one side has as a difference, unless it has expired.
func (c *comparison) compareRecords(end int64, visible visibility) error {
	level := "read_uncommitted"
	if visible == committedData {
		level = "read_committed"
	}

	return c.walk(end, visible, func(original, copied *kgo.Record) error {
		switch {
		case copied == nil:
			return mismatchf("Offset %d is missing in the destination (%s).", original.Offset, level)
		case original == nil:
			return mismatchf("Offset %d exists only in the destination (%s).", copied.Offset, level)
		case visible == everything && !original.Attrs.IsControl():
			c.compared++
		}
		c.transactional = c.transactional || original.Attrs.IsTransactional()
		return nil
	})
}

// walk checks that records at the same offset are equal, and calls visit for each offset that neither side has expired.
func (c *comparison) walk(end int64, visible visibility, visit func(original, copied *kgo.Record) error) error {
	originals, copies := c.source.read(c.span.start, end, visible), c.copy.read(c.span.start, end, visible)
	checkedFloor := int64(0)
	isFull := sync.OnceValues(c.copyIsFull)
	return pairUp(originals, copies, func(original, copied *kgo.Record) error {
		if copies.floor > checkedFloor { // the destination may have followed a newer log start of the source
			current, err := c.source.bounds()
			if err != nil {
				return err
			}
			checkedFloor, c.span.start = copies.floor, current.start
		}
		c.span.start = max(c.span.start, originals.floor)

		switch {
		case original != nil && copied != nil:
			if part := recordDifference(original, copied); part != "" {
				return mismatchf("The records at offset %d have different %s.", original.Offset, part)
			}
		case cmp.Or(original, copied).Offset < c.span.start:
			return nil // the source has deleted the offset
		case copied == nil && original.Offset < copies.floor && c.configs.hasPolicy("delete"):
			// The clusters apply retention at different times, because their segments differ.
			full, err := isFull()
			retention := c.configs.number("retention.ms")
			if err != nil || full || (retention >= 0 && c.now().Sub(original.Timestamp).Milliseconds() > retention) {
				c.expired = true
				return err
			}
		}
		return visit(original, copied)
	})
}

// copyIsFull reports whether the copy may hold retention.bytes, as it does after that limit has deleted a segment.
func (c *comparison) copyIsFull() (bool, error) {
	missing := c.configs.number("retention.bytes")
	if missing < 0 {
		return false, nil
	}

	current, err := c.copy.bounds()
	records := c.copy.read(current.start, current.end, everything)
	for r := records.next(); r != nil && missing > 0; r = records.next() {
		missing -= int64(recordSize(r))
	}
	return missing <= 0, cmp.Or(err, records.err)
}

// recordDifference names the first part of two records that differs, or returns "".
func recordDifference(a, b *kgo.Record) string {
	switch part := contentDifference(a, b); {
	case a.Attrs.IsControl() != b.Attrs.IsControl() || a.Attrs.IsTransactional() != b.Attrs.IsTransactional():
		return "transaction flags"
	case part != "":
		return part
	case !a.Timestamp.Equal(b.Timestamp):
		return "timestamps"
	case a.ProducerID != b.ProducerID || a.ProducerEpoch != b.ProducerEpoch:
		return "producers"
	}
	return ""
}

// valueOffset is the offset of a key's last committed value. It is not live if the key is absent or deleted.
type valueOffset struct {
	offset int64
	live   bool
}

// apply makes a record the key's last one. A nil record, which this side lacks, changes nothing.
func (v *valueOffset) apply(r *kgo.Record) {
	switch {
	case r == nil:
	case r.Value == nil:
		*v = valueOffset{}
	default:
		*v = valueOffset{offset: r.Offset, live: true}
	}
}

func (v valueOffset) String() string {
	if !v.live {
		return "no value"
	}
	return fmt.Sprint("the value of offset ", v.offset)
}

// compareKeys compares the last committed value of each key. Offsets stand for the values, which walk has compared.
func (c *comparison) compareKeys(share keyShare) error {
	type values struct{ original, copied valueOffset }
	keys := map[keyDigest]values{}
	err := c.walk(c.span.stable, committedData, func(original, copied *kgo.Record) error {
		if key, ok := share.digest(cmp.Or(original, copied)); ok {
			last := keys[key]
			last.original.apply(original)
			last.copied.apply(copied)
			keys[key] = last
		}
		if len(keys) > c.maxKeys {
			return errTooManyKeys
		}
		return nil
	})
	if err != nil {
		return err
	}

	c.compared += int64(len(keys))
	maps.DeleteFunc(keys, func(_ keyDigest, v values) bool { return v.original == v.copied })
	if len(keys) == 0 {
		return nil
	}

	// A later record of a key allows either side to remove the compared one.
	for _, side := range []partitionLog{c.source, c.copy} {
		current, err := side.bounds()
		if err != nil {
			return err
		}
		err = side.read(c.span.stable, current.stable, committedData).each(func(r *kgo.Record) error {
			if key, ok := share.digest(r); ok {
				delete(keys, key)
			}
			return nil
		})
		if err != nil || len(keys) == 0 {
			return err
		}
	}

	first := slices.MinFunc(slices.Collect(maps.Values(keys)), func(a, b values) int {
		return cmp.Compare(max(a.original.offset, a.copied.offset), max(b.original.offset, b.copied.offset))
	})
	return mismatchf("The last value differs for at least %s. One has %s in the source and %s in the destination.",
		wording.Count(len(keys), "key"), first.original, first.copied)
}
