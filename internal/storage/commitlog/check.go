package commitlog

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// maxCheckErrors limits the errors that Check reports for one log.
const maxCheckErrors = 20

// Check reads the whole log and verifies all derived state against the batches: CRCs, ordering, the offset and time
// indexes, leader epochs, the transaction index and producer state. It is intended for tests and the storage tool, and
// blocks appends while it runs.
func (l *Log) Check() error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.loadLocked(); err != nil {
		return err
	}
	// Staged batches are already in the indexes and the producer state, so they must be in the file too.
	if err := l.commitLocked(); err != nil {
		return err
	}
	if err := l.Corruption(); err != nil {
		return err
	}

	check := &checker{l: l, epochs: epochCache{loaded: true}}
	for i, seg := range l.segmentList() {
		if i > 0 && seg.base < check.next {
			check.add(fmt.Errorf("segment %d starts below the previous segment's end offset %d", seg.base, check.next))
		}
		check.next = seg.base
		if err := check.checkSegment(seg); err != nil {
			return err
		}
	}
	if list := l.segmentList(); len(list) > 0 && check.next != l.next {
		check.add(fmt.Errorf("last batch ends at offset %d, but the log end offset is %d", check.next, l.next))
	}

	check.checkEpochs()
	if err := check.checkProducers(); err != nil {
		return err
	}
	return errors.Join(check.errs...)
}

// checker accumulates the errors found by Check.
type checker struct {
	l      *Log
	next   int64      // offset after the last batch that was checked
	epochs epochCache // derived from the batch headers
	errs   []error
}

func (c *checker) add(err error) {
	if len(c.errs) < maxCheckErrors {
		c.errs = append(c.errs, err)
	}
}

// indexedBatch holds the properties of a batch that index entries are verified against.
type indexedBatch struct {
	pos        int64
	base, last int64 // its first and last offset
	maxSoFar   int64 // largest timestamp in the segment up to and including this batch
	max        int64 // its own largest timestamp
}

// checkSegment checks the file, the batches and the indexes of seg. It returns an error only if the check cannot continue, and passes
// other findings to add.
func (c *checker) checkSegment(seg *segment) error {
	handle, err := c.l.openLog(seg)
	if err != nil {
		return c.l.storageErr("open segment in", err)
	}
	defer handle.release()

	var batches []indexedBatch
	largest := batch.NoTimestamp
	size := seg.size.Load()
	if fileSize, err := handle.file.Size(); err != nil || fileSize != size {
		c.add(fmt.Errorf("segment %d: file has %d bytes, expected %d (%w)", seg.base, fileSize, size, err))
	}

	scanner := newHeaderScanner(handle.file, 0, size)
	defer scanner.free()
	for {
		pos := scanner.pos
		header, err := scanner.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return c.l.corruptErr(seg, pos, c.next, err.Error())
		}

		raw := make([]byte, header.Size())
		if err := vfs.ReadFull(handle.file, raw, pos); err != nil {
			return c.l.storageErr("read segment in", err)
		}
		if !batch.CheckCRC(raw) || checkOrder(seg.base, c.next, &header) != nil {
			return c.l.corruptErr(seg, pos, c.next, "batch is out of order or has an invalid CRC")
		}

		largest = max(largest, header.MaxTimestamp)
		batches = append(batches, indexedBatch{
			pos: pos, base: header.BaseOffset, last: header.LastOffset(), maxSoFar: largest, max: header.MaxTimestamp,
		})
		c.next = header.NextOffset()
		if last, ok := c.epochs.latest(); !ok || header.PartitionLeaderEpoch > last {
			c.epochs.assign(header.PartitionLeaderEpoch, header.BaseOffset)
		}
	}
	return c.checkIndexes(seg, batches)
}

// checkIndexes checks that every index entry points to a batch.
func (c *checker) checkIndexes(seg *segment, batches []indexedBatch) error {
	index, err := c.l.indexesOf(seg)
	if err != nil {
		return err
	}

	index.mu.Lock()
	defer index.mu.Unlock()
	offsets, times, err := c.l.indexEntries(seg, index)
	if err != nil {
		return err
	}

	for _, e := range offsets {
		i := slices.IndexFunc(batches, func(b indexedBatch) bool { return b.pos == int64(e.pos) })
		// An entry written by Kafka may hold a later offset than its batch; see entryMatches.
		if i < 0 || batches[i].last > seg.base+int64(e.rel) {
			c.add(fmt.Errorf("segment %d: offset index entry (%d, %d) does not point to a batch", seg.base, seg.base+int64(e.rel), e.pos))
		}
	}

	for _, e := range times {
		at := seg.base + int64(e.rel)
		i := slices.IndexFunc(batches, func(b indexedBatch) bool { return b.base <= at && at <= b.last })
		if i < 0 || batches[i].maxSoFar != e.timestamp || batches[i].max != e.timestamp {
			c.add(fmt.Errorf("segment %d: time index entry (%d, %d) does not match its batch", seg.base, e.timestamp, at))
		}
	}

	if n := len(batches); n > 0 && index.max.timestamp != batches[n-1].maxSoFar {
		c.add(fmt.Errorf("segment %d: indexed max timestamp is %d, expected %d", seg.base, index.max.timestamp, batches[n-1].maxSoFar))
	}
	return nil
}

// indexEntries returns all index entries of seg.
func (l *Log) indexEntries(seg *segment, index *indexes) (offsets []offsetEntry, times []timeEntry, err error) {
	b, err := l.readIndexFile(&index.offsets.file, seg.base, indexSuffix)
	if err != nil {
		return nil, nil, err
	}
	for i := range index.offsets.onDisk {
		offsets = append(offsets, decodeOffsetEntry(b[i*offsetEntrySize:]))
	}

	if b, err = l.readIndexFile(&index.times.file, seg.base, timeSuffix); err != nil {
		return nil, nil, err
	}
	for i := range index.times.onDisk {
		times = append(times, decodeTimeEntry(b[i*timeEntrySize:]))
	}
	return append(offsets, index.offsets.pending...), append(times, index.times.pending...), nil
}

// checkEpochs compares the epoch cache with the batches. The cache may also contain epochs without batches, and the
// start of an epoch whose first segments were deleted.
func (c *checker) checkEpochs() {
	if err := c.l.loadEpochsLocked(); err != nil {
		c.add(err)
		return
	}

	for _, e := range c.epochs.entries {
		if e.start < c.l.start.Load() {
			continue
		}
		if got, ok := c.l.epochs.at(e.start); !ok || got != e.epoch {
			c.add(fmt.Errorf("cached leader epoch at offset %d is %d, but the batch has epoch %d", e.start, got, e.epoch))
		}
	}

	for i, e := range c.l.epochs.entries {
		if e.start > c.l.next || (i > 0 && e.start < c.l.start.Load()) {
			c.add(fmt.Errorf("leader epoch %d starts at offset %d, outside the log", e.epoch, e.start))
		}
	}
}

// checkProducers replays the batches on top of the oldest snapshot and compares the result
// with the current state.
func (c *checker) checkProducers() error {
	l := c.l
	if err := l.loadProducersLocked(); err != nil {
		return err
	}
	list := l.segmentList()
	if len(list) == 0 {
		return nil
	}

	state, from, err := l.producersBefore(list[0].base)
	if err != nil {
		return err
	}
	if from < list[0].base {
		// The batches between the snapshot and the log start were deleted, so compare only the remaining ones.
		state = newProducers(l.env.maxProducers())
	}

	replayer := replay{l: l, state: state, from: from}
	for _, seg := range list {
		if err := replayer.replaySegment(seg, 0); err != nil {
			return err
		}
		if _, err := l.readTxnIndex(seg); err != nil {
			return err
		}
	}

	for id, current := range l.producers.byID {
		replayed := state.byID[id]
		if replayed == nil {
			continue // its batches were deleted, or it appears only in a later snapshot
		}
		if !sameProducer(current, replayed, l.Config().Compact) {
			c.add(fmt.Errorf("producer %d: state is %+v, but replaying the log yields %+v", id, *current, *replayed))
		}
	}
	return nil
}

// sameProducer reports whether a producer's replayed state is consistent with its current one. Compaction removes markers
// that have no records left, so in a compacted log the replayed epochs may be lower.
func sameProducer(current, replayed *producer, compacted bool) bool {
	if compacted && replayed.epoch < current.epoch {
		return true
	}

	coordinatorCompacted := compacted && replayed.coordinatorEpoch < current.coordinatorEpoch
	if replayed.coordinatorEpoch != current.coordinatorEpoch && !coordinatorCompacted {
		return false
	}
	return current.epoch == replayed.epoch && current.lastSeq() == replayed.lastSeq() && current.txnFirstOffset == replayed.txnFirstOffset
}
