package mirror

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// progress is the state of one partition's copy. It is the metadata of an offset that each transaction commits in the source.
type progress struct {
	// Next is the offset in the destination after the last copied record.
	Next int64 `json:"next"`
	// Lost counts the offsets below Next that the destination had deleted before they could be copied.
	Lost int64 `json:"lost,omitempty"`
	// Translated maps the offsets that groups have in the destination to offsets in the source.
	Translated map[int64]int64 `json:"translated,omitempty"`
}

// byHand is the remedy when the logs do not continue each other. An earlier run may have copied some records.
const byHand = "Compare both topics, and copy the records that the source lacks with a consumer and a producer."

// maxStoredTranslations keeps a progress below the default of offset.metadata.max.bytes.
const maxStoredTranslations = 90

// encode returns the progress as JSON. It keeps only the maxStoredTranslations lowest translations.
func (p progress) encode() (string, error) {
	stored := progress{Next: p.Next, Lost: p.Lost, Translated: map[int64]int64{}}
	for _, offset := range sortedKeys(p.Translated)[:min(len(p.Translated), maxStoredTranslations)] {
		stored.Translated[offset] = p.Translated[offset]
	}
	text, err := json.Marshal(stored)
	return string(text), err
}

// returningPartition copies the records of one partition from the destination back to the source.
type returningPartition struct {
	source, destination partitionLog
	stop                int64   // both logs are equal below this offset
	span                bounds  // of the destination
	groupOffsets        []int64 // in the destination

	progress
	begun     bool  // a transaction has been committed, possibly by an earlier run
	sourceEnd int64 // no other producer has written between stop and this offset
}

// resume loads the progress of earlier runs.
func (p *returningPartition) resume(stored kadm.Offsets) error {
	p.Next, p.sourceEnd = p.stop, p.stop
	p.Translated = map[int64]int64{}
	offset, ok := stored.Lookup(p.source.topic.Topic, p.source.partition)
	if !ok {
		return nil
	}

	earlier := progress{Next: -1} // metadata without this field then fails the check below
	err := json.Unmarshal([]byte(offset.Metadata), &earlier)
	if err != nil || earlier.Next < p.stop || earlier.Next > p.span.end || offset.At < p.stop {
		return fmt.Errorf("The progress that an earlier copy-back stored for %s does not match the destination's log. %s", p.source, byHand)
	}

	p.Next, p.Lost = earlier.Next, earlier.Lost
	p.begun, p.sourceEnd = true, offset.At
	for _, at := range p.groupOffsets {
		if translated, ok := earlier.Translated[at]; ok {
			p.Translated[at] = translated
		}
	}
	return nil
}

// foreignWrite returns the error for a record that another producer has written to the source.
func (p *returningPartition) foreignWrite(offset int64) error {
	return fmt.Errorf("Another producer has written to %s in the source, at offset %d; the mirror stopped at offset %d. "+
		"The two histories cannot be merged automatically. %s", p.source, offset, p.stop, byHand)
}

// checkSource verifies that nothing was committed after sourceEnd, and advances that past markers and aborted records.
func (p *returningPartition) checkSource(current bounds) error {
	switch {
	case current.end < p.sourceEnd:
		return fmt.Errorf("%s ends at offset %d in the source instead of %d. It has lost records or was re-created. %s",
			p.source, current.end, p.sourceEnd, byHand)
	case current.stable < current.end:
		return fmt.Errorf("%s has an open transaction in the source at offset %d. Stop its producer and wait until it ends.",
			p.source, current.stable)
	}

	records := p.source.read(p.sourceEnd, current.end, committedAndMarkers)
	err := records.each(func(r *kgo.Record) error {
		// A commit marker alone belongs to a transaction that a failover aborted in the destination.
		if !r.Attrs.IsControl() || (!p.begun && bytes.Equal(r.Key, batch.AppendControlKey(nil, batch.ControlCommit))) {
			return p.foreignWrite(r.Offset)
		}
		return nil
	})

	// Offsets that the source has deleted could not be examined, and may have held another producer's records.
	known := p.sourceEnd
	if p.begun {
		known++ // the marker of the last transaction
	}
	if err == nil && records.floor > known {
		return p.foreignWrite(known)
	}
	p.sourceEnd = current.end
	return err
}

// checkHistory verifies that the last records below the stop offset are equal, where both logs still have them.
func (p *returningPartition) checkHistory() error {
	const offsets = 100
	c := comparison{source: p.source, copy: p.destination, span: bounds{start: max(0, p.stop-offsets)}}
	err := c.walk(p.stop, everything, func(_, _ *kgo.Record) error { return nil })
	if errors.As(err, new(mismatch)) {
		return fmt.Errorf("%s was truncated or re-created in the source. %w %s", p.source, err, byHand)
	}
	return err
}

// lost returns the number of offsets after the stop that the destination has deleted before they were copied.
func (p *returningPartition) lost() int64 { return p.Lost + max(0, p.span.start-p.Next) }

// copyRecords copies the committed records from Next on, and returns their number.
func (p *returningPartition) copyRecords(writer *transactionWriter) (int, error) {
	var pending []*kgo.Record
	count, size := 0, 0
	records := p.destination.read(p.Next, p.span.end, committedData)
	err := records.each(func(record *kgo.Record) error {
		pending = append(pending, detached(record))
		count++
		size += recordSize(record)
		p.Lost += records.deleted
		records.deleted = 0
		if len(pending) < transactionRecords && size < writer.maxBytes {
			return nil
		}
		full := pending
		pending, size = nil, 0
		return p.write(writer, full)
	})

	p.span.start = max(p.span.start, records.floor) // so that lost counts what was deleted after the last record
	if err != nil || len(pending) == 0 {
		return count, err
	}
	return count, p.write(writer, pending)
}

// write commits copies of records together with the progress. A record that is not from the destination has the offset -1.
func (p *returningPartition) write(writer *transactionWriter, records []*kgo.Record) error {
	offsets, err := writer.begin(p.source, records)
	if err != nil {
		return err
	}

	for i, record := range records {
		if offsets[i] != p.sourceEnd {
			if err := p.checkGap(offsets[i]); err != nil {
				return err
			}
		}
		// A group that is at this record, or in the gap before it, continues at the record's copy.
		for _, at := range p.groupOffsets {
			if p.Next <= at && at <= record.Offset {
				p.Translated[at] = offsets[i]
			}
		}
		p.Next = max(p.Next, record.Offset+1)
		p.sourceEnd = offsets[i] + 1
	}

	text, err := p.encode()
	if err != nil {
		return err
	}
	p.begun = true
	return writer.commit(p.source, p.sourceEnd, text)
}

// checkGap verifies that the source has only markers between sourceEnd and the offset of a record that was just written.
func (p *returningPartition) checkGap(offset int64) error {
	if offset < p.sourceEnd {
		return fmt.Errorf("%s was truncated in the source during the copy. %s", p.source, byHand)
	}
	return p.source.read(p.sourceEnd, offset, everything).each(func(r *kgo.Record) error {
		if !r.Attrs.IsControl() {
			return p.foreignWrite(r.Offset)
		}
		return nil
	})
}

// restoreTombstones deletes the keys that have a value in the source and no record in the destination. Compaction has removed their
// tombstones, so copying the remaining records would revive them. It returns the number of keys.
func (p *returningPartition) restoreTombstones(writer *transactionWriter) (count int, err error) {
	err = inShares(func(share keyShare) error {
		stale := map[keyDigest]int64{} // the offset of each key's value in the source

		err := p.source.read(0, p.sourceEnd, committedData).each(func(record *kgo.Record) error {
			switch key, ok := share.digest(record); {
			case !ok: // the key is null or belongs to another share
			case record.Value == nil:
				delete(stale, key)
			case len(stale) >= maxKeys:
				return errTooManyKeys
			default:
				stale[key] = record.Offset
			}
			return nil
		})
		if err != nil {
			return err
		}

		kept := p.destination.read(0, p.span.end, committedData)
		err = kept.each(func(record *kgo.Record) error {
			if key, ok := share.digest(record); ok {
				delete(stale, key)
			}
			return nil
		})

		// The destination's retention may have removed these values, which is no reason to delete them from the source.
		maps.DeleteFunc(stale, func(_ keyDigest, offset int64) bool { return min(offset, p.stop) < kept.floor })
		if err != nil || len(stale) == 0 {
			return err
		}

		count += len(stale)
		return p.deleteKeys(writer, slices.Sorted(maps.Values(stale)))
	})
	return count, err
}

// deleteKeys writes tombstones for the keys of the source's records at the given offsets, which are sorted.
func (p *returningPartition) deleteKeys(writer *transactionWriter, offsets []int64) error {
	// A record that was written after span.end allows compaction to remove a key's earlier ones, although the key is not deleted.
	current, err := p.destination.bounds()
	if err != nil {
		return err
	}
	if current.end != p.span.end {
		return p.stillWritten()
	}

	for part := range slices.Chunk(offsets, transactionRecords) {
		var tombstones []*kgo.Record
		err := p.source.read(part[0], part[len(part)-1]+1, committedData).each(func(r *kgo.Record) error {
			if _, ok := slices.BinarySearch(part, r.Offset); ok {
				tombstones = append(tombstones, &kgo.Record{Key: bytes.Clone(r.Key), Offset: -1})
			}
			return nil
		})

		if err == nil && len(tombstones) > 0 {
			err = p.write(writer, tombstones)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// stillWritten returns the error for a partition whose end has moved in the destination.
func (p *returningPartition) stillWritten() error {
	return fmt.Errorf("A producer is still writing to %s in the destination. Stop it and run the command again.", p.destination)
}

// translate returns the offset in the source at which a group continues, once all records have been copied.
func (p *returningPartition) translate(offset int64) (int64, error) {
	translated, known := p.Translated[offset]
	switch {
	case offset <= p.stop:
		return offset, nil
	case offset >= p.Next:
		return p.sourceEnd, nil
	case known:
		return translated, nil
	}
	return p.countBack(offset)
}

// countBack translates an offset that no group had when an earlier run copied it. The records from there on are the source's last.
func (p *returningPartition) countBack(offset int64) (int64, error) {
	unread := func() *cursor { return p.destination.read(offset, p.Next, committedData) }
	copied := func() *cursor { return p.source.read(p.stop, p.sourceEnd, committedData) }
	wanted, unreadErr := unread().count()
	total, copiedErr := copied().count()
	if err := cmp.Or(unreadErr, copiedErr); err != nil {
		return 0, err
	}

	// The copies of the records that the group has already consumed are skipped. The rest must match the originals one by one.
	copies := copied()
	for range total - wanted {
		copies.next()
	}

	first := p.sourceEnd
	err := unread().each(func(original *kgo.Record) error {
		r := copies.next()
		if r == nil || contentDifference(original, r) != "" {
			return cmp.Or(copies.err, errUntranslatable)
		}
		first = min(first, r.Offset)
		return nil
	})
	return first, err
}

var errUntranslatable = errors.New("the logs have changed since an earlier copy-back")

// translateDown returns the translation of the nearest known offset that is not above the given one.
func (p *returningPartition) translateDown(offset int64) int64 {
	nearest := p.stop
	for at, translated := range p.Translated {
		if at <= offset {
			nearest = max(nearest, translated)
		}
	}
	return nearest
}
