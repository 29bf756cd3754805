package mirror

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// comparedBatches and comparedBytes limit the tail of the copy that a continuity check refetches.
	comparedBatches = 5
	comparedBytes   = 8 << 20
)

var errDiverged = errors.New("the source has diverged from the copy")

// errShorter is fatal only if the broker that reported it is still the leader.
var errShorter = fmt.Errorf("%w by losing records", errDiverged)

// comparison is the outcome of a continuity check for a task that has no error.
type comparison struct {
	// hasRecords is set unless the copy is empty, and matched if the source has at least one of its last records.
	hasRecords, matched bool
	// first is the header of the batch at the source's log start, if that is at or beyond the end of the copy. If no such batch was
	// read, only its BaseOffset is set, to the log start offset.
	first batch.Header
}

// compare checks that the source's logs continue the copies, and sets the err of each task for which it cannot tell that they do.
// It also sets their start and end, but changes neither the logs nor the metadata. The tasks have the same route.
func (l *link) compare(tasks []*copyTask) ([]comparison, error) {
	if err := l.readBounds(tasks); err != nil {
		return nil, err
	}

	results := make([]comparison, len(tasks))
	var cursors []*cursor
	for i, task := range tasks {
		if task.err != nil {
			continue
		}

		result := &results[i]
		end := task.local.Log().EndOffset()
		tail, err := task.local.LastBatches(comparedBatches, comparedBytes)
		result.hasRecords = len(tail) > 0
		result.first.BaseOffset = task.start

		switch {
		case err != nil:
			task.err = err
		case task.end < end:
			task.err = fmt.Errorf("%w: it ends at offset %d, and the copy at %d", errShorter, task.end, end)
		case task.start >= end && task.start < task.end && task.start > 0:
			// The logs do not overlap. But the source's may start inside a batch that begins before the end of the copy.
			cursors = append(cursors, headerCursor(task, task.start, &result.first))
		case len(tail) > 0:
			cursors = append(cursors, tailCursor(task, tail, l.allowance.limit, result))
		}
	}

	if err := l.scan(cursors); err != nil {
		return nil, err
	}
	return results, l.checkIDs(tasks)
}

// readBounds sets the start, end and err of each task from the source's log start offset and high watermark.
func (l *link) readBounds(tasks []*copyTask) error {
	var starts, ends []*offsetQuery
	for _, t := range tasks {
		q := offsetQuery{TopicPartition: t.TopicPartition, epoch: t.source.epoch}
		starts, ends = append(starts, new(q)), append(ends, new(q))
	}
	if err := cmp.Or(l.listOffsets(logStart, starts), l.listOffsets(highWatermark, ends)); err != nil {
		return err
	}

	for i, t := range tasks {
		t.start, t.end = starts[i].offset, ends[i].offset
		t.err = cmp.Or(starts[i].err, ends[i].err)
		if t.err == nil && t.start > t.end {
			t.err = fmt.Errorf("%w: the log starts at offset %d and ends at %d", errMalformed, t.start, t.end)
		}
	}
	return nil
}

// checkIDs comes last, because ListOffsets and older fetches name their topics. The coordinator fails a re-created one.
func (l *link) checkIDs(tasks []*copyTask) error {
	names := map[string]bool{}
	for _, t := range tasks {
		names[t.Topic] = true
	}

	meta, err := l.metadata(sortedKeys(names))
	if err != nil {
		return err
	}

	for _, t := range tasks {
		if s := meta.topic(t.Topic); s.err != nil || s.id != t.sourceID {
			t.err = cmp.Or(s.err, errRecreated)
		}
	}
	return nil
}

// tailCursor compares the source with the last batches of a copy, and sets result.matched. For limit, see compareBatches.
func tailCursor(task *copyTask, tail [][]byte, limit int64, result *comparison) *cursor {
	first, _ := batch.ParseHeader(tail[0]) // the log has parsed it
	cur := &cursor{copyTask: task, at: max(first.BaseOffset, task.start), until: task.local.Log().EndOffset()}
	for _, b := range tail {
		cur.maxBytes += int32(len(b))
	}

	cur.visit = func(batches [][]byte) error {
		// The batches are read again, so that those of all partitions are never in memory together.
		tail, err := task.local.LastBatches(comparedBatches, comparedBytes)
		if err != nil {
			return err
		}

		for _, theirs := range batches {
			for _, ours := range tail {
				matched, err := compareBatches(ours, theirs, limit)
				if err != nil {
					return err
				}
				result.matched = result.matched || matched
			}
		}

		// Compaction may have left the batches far apart here, but not in the source.
		for _, ours := range tail {
			if h, _ := batch.ParseHeader(ours); h.NextOffset() > cur.at {
				cur.at = max(cur.at, h.BaseOffset)
				return nil
			}
		}
		cur.at = cur.until
		return nil
	}
	return cur
}

func diverged(offset int64) error {
	return fatal("%w: their records differ at offset %d", errDiverged, offset)
}

// compareBatches returns a fatal error if two batches contradict each other, and reports whether they share a record. Compaction
// removes records from a batch, but keeps its offsets and its producer. Neither is decompressed to more than limit bytes.
func compareBatches(ours, theirs []byte, limit int64) (matched bool, _ error) {
	local, errOurs := batch.ParseHeader(ours)
	source, errTheirs := batch.ParseHeader(theirs)
	switch {
	case errOurs != nil || errTheirs != nil:
		return false, cmp.Or(errOurs, errTheirs)
	case local.LastOffset() < source.BaseOffset || source.LastOffset() < local.BaseOffset:
		return false, nil // they do not overlap
	case local.Count == 0 || source.Count == 0:
		return false, nil
	case local.BaseOffset == source.BaseOffset && bytes.Equal(ours[magicAt:], theirs[magicAt:]): // ignores the leader epoch
		return true, nil
	case !batch.CheckCRC(ours):
		return false, fmt.Errorf("the local batch at offset %d is corrupt", local.BaseOffset) // which says nothing about the source
	case local.BaseOffset != source.BaseOffset, local.LastOffsetDelta != source.LastOffsetDelta, local.ProducerID != source.ProducerID,
		local.ProducerEpoch != source.ProducerEpoch, local.IsControl() != source.IsControl(), local.IsTransactional() != source.IsTransactional():
		return false, diverged(max(local.BaseOffset, source.BaseOffset))
	}

	// The batches have the same offsets and producer, but compaction may have removed other records from each. Only the offsets that
	// both still have must agree.
	ourRecords, errOurs := batch.NewReader(ours, min(limit, batch.OutputCap(len(ours))))
	theirRecords, errTheirs := batch.NewReader(theirs, min(limit, batch.OutputCap(len(theirs))))
	if err := cmp.Or(errOurs, errTheirs); err != nil {
		return false, fmt.Errorf("failed to compare the source's batch at offset %d, which may use %d MiB under this broker's memory limit: %w",
			source.BaseOffset, limit>>20, err)
	}

	for more := ourRecords.Next() && theirRecords.Next(); more; {
		switch x, y := ourRecords.Record(), theirRecords.Record(); {
		case x.Offset < y.Offset:
			more = ourRecords.Next()
		case x.Offset > y.Offset:
			more = theirRecords.Next()
		case !sameRecord(&x, &y):
			return false, diverged(x.Offset)
		default:
			matched = true
			more = ourRecords.Next() && theirRecords.Next()
		}
	}
	return matched, cmp.Or(ourRecords.Err(), theirRecords.Err())
}

// sameRecord distinguishes null from empty, because only a null value is a tombstone.
func sameRecord(x, y *batch.Record) bool {
	same := func(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }
	return x.Timestamp == y.Timestamp && same(x.Key, y.Key) && same(x.Value, y.Value) &&
		slices.EqualFunc(x.Headers, y.Headers, func(a, b batch.RecordHeader) bool { return a.Key == b.Key && same(a.Value, b.Value) })
}

// check runs the continuity check, and acts on its outcome. It sets the err of each task that cannot continue.
func (f *fetcher) check(tasks []*copyTask) error {
	began := f.m.o.Sched.Now()
	results, err := f.link.compare(tasks)
	if err != nil {
		return err
	}
	f.link.release()

	for i, task := range tasks {
		if task.err == nil {
			task.err = f.conclude(task, &results[i])
		}
		if task.err == nil {
			task.continuous, task.respondedAt = true, f.m.o.Sched.Now()
			f.update(task, func(p *partitionProgress) {
				p.checked = began
				p.last = reading{at: began, start: task.fetchedStart, end: task.end}
			})
		}
	}
	return nil
}

// conclude returns an error unless a task may continue after a comparison. It may restart the copy or mark its topic as unverified.
func (f *fetcher) conclude(task *copyTask, compared *comparison) error {
	end := task.local.Log().EndOffset()
	// A task that is still continuous needs no record to compare, because its connection and epoch prove that the log is the same.
	unproven := compared.hasRecords && !compared.matched && !task.continuous
	restart := min(task.start, compared.first.BaseOffset)

	switch {
	case task.local.Log().LossAccepted():
		return fatal("brolga log accept-loss has given up records of the copy, which the source may still have")
	case unproven && task.sourceID.IsZero():
		return fatal("%w, or has deleted the last copied records and has no topic IDs to show that it is the same topic", errDiverged)
	case task.start >= end && restart < end:
		return diverged(restart) // a batch of the source straddles the end of the copy
	case restart > end:
		return f.restart(task, end, restart)
	case unproven:
		return f.markUnverified(task, "the source no longer had the last records of the copy, so they could not be compared")
	}
	return nil
}

// restart discards a copy that ends below the source's log start. It first has the source confirm that with a fetch, so that no
// single malformed response deletes records.
func (f *fetcher) restart(task *copyTask, end, offset int64) error {
	if err := f.link.scan([]*cursor{headerCursor(task, end, new(batch.Header))}); err != nil {
		return err
	}
	if !errors.Is(task.err, wire.OffsetOutOfRange) {
		return cmp.Or(task.err, fmt.Errorf("%w: it has records below its log start offset", errMalformed))
	}

	if _, err := f.m.o.Controller.Restart(controller.MirrorRestart{MirrorLeader: task.leader(), EndOffset: end, Offset: offset}); err != nil {
		return fmt.Errorf("failed to restart the copy at offset %d: %w", offset, err)
	}

	f.m.o.Log.Info("Skipping offsets that the source has deleted", "topic", task.Topic, "partition", task.Partition, "from", end, "to", offset)
	return errReassign // the restart begins a new leader epoch
}

// markUnverified marks the task's topic as unverified, and waits until this broker has the change.
func (f *fetcher) markUnverified(t *copyTask, reason string) error {
	cause := fmt.Sprintf("partition %d: %s", t.Partition, reason)
	return f.m.awaitApplied(f.m.o.Controller.ReportProblem(controller.MirrorProblem{MirrorLeader: t.leader(), Cause: cause, Unverified: true}))
}
