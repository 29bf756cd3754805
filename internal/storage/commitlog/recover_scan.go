package commitlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// scanChunk is the size of one read during recovery.
const scanChunk = 1 << 20

// recoveryScan holds the state for verifying the batches above the recovery point.
type recoveryScan struct {
	l               *Log
	next            int64 // offset after the last valid batch
	epoch           int32 // leader epoch of the last valid batch
	scanned         int64 // bytes verified
	sawControlBatch bool  // a control batch was found
	torn            bool  // the file ends inside a batch, as after a torn write
	segmentIndex    int   // index of the current segment
	last            lastBatch
	buf             []byte
}

// lastBatch describes the last valid batch of a scan. The CRC does not cover the base offset and leader epoch, so only
// the following batch can reveal that they are corrupt.
type lastBatch struct {
	segment int   // index of its segment, or -1 if no batch with a known predecessor has been scanned
	pos     int64 // its position in the segment
	flushed bool  // whether it is below the recovery point
	next    int64 // sc.next before this batch; likewise for epoch
	epoch   int32
	suspect bool // the next batch would be valid if this batch were removed
}

// checkLastBatchConflict checks whether a batch or segment that cannot follow the last batch would be valid in its place. If so,
// the offset or epoch of the last batch is corrupt, and that batch must be removed too.
func (sc *recoveryScan) checkLastBatchConflict(offset int64, epoch int32) {
	epochAhead := sc.last.epoch >= 0 && epoch >= 0 && sc.epoch > epoch
	conflicts := sc.next > offset || epochAhead
	fitsInstead := offset >= sc.last.next && (epoch < 0 || epoch >= sc.last.epoch)
	sc.last.suspect = sc.last.segment >= 0 && conflicts && fitsInstead
}

// run scans the log from position from in segment i, and truncates it at the first invalid batch or segment.
func (sc *recoveryScan) run(list []*segment, i int, from int64) error {
	for first := i; i < len(list); i++ {
		seg := list[i]
		if i > first {
			reason, err := sc.checkFollows(list[i-1], seg)
			if err != nil {
				return err
			}
			if reason != "" {
				sc.checkLastBatchConflict(seg.base, batch.NoLeaderEpoch)
				sc.noteUnwritten(seg.base > sc.next)
				return sc.truncate(list, i, -1, reason) // -1 removes the whole segment
			}

			sc.next, from = seg.base, 0
			if err := sc.l.keepIndexes(seg, 0); err != nil {
				return err
			}
		}

		sc.segmentIndex = i
		good, reason, err := sc.verifySegment(seg, from)
		if err != nil {
			return err
		}
		if reason != "" {
			sc.l.recovery.Torn = sc.torn && i == len(list)-1
			return sc.truncate(list, i, good, reason)
		}

		// The scan has rebuilt the indexes in memory, and those of a sealed segment are complete.
		if i < len(list)-1 {
			if err := sc.l.writeIndexes(seg, seg.index.Load(), true); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFollows returns why seg cannot follow prev, or "". A segment is created at the end of the log,
// so a gap before it means that the tail of the previous one was lost, unless compaction
// removed it.
func (sc *recoveryScan) checkFollows(prev, seg *segment) (string, error) {
	if seg.base == sc.next {
		return "", nil
	}

	if seg.base > sc.next && sc.l.isJournaled(sc.next) {
		return "the end of the previous segment is only in the journal", nil
	}
	if seg.base > sc.next {
		handle, err := sc.l.openLog(prev)
		if err != nil {
			return "", sc.l.storageErr("open segment in", err)
		}
		defer handle.release()
		if sc.l.mayEndInGapLocked(prev, handle.file, seg.base-sc.next) {
			return "", nil
		}
	}

	reason := fmt.Sprintf("segment starts at %d, expected %d", seg.base, sc.next)
	if sc.l.opts.recoveryPoint == Unknown && !sc.l.opts.salvage {
		// Without a recovery point, a lost tail cannot be distinguished from corruption.
		return "", sc.l.corruptErr(seg, 0, sc.next, reason)
	}
	return reason, nil
}

// verifySegment verifies seg from position from, and writes the unsynced batches again unless they are known to be on the disk. It returns
// the position after the last valid batch, and the reason why the next batch is invalid, if any.
func (sc *recoveryScan) verifySegment(seg *segment, from int64) (good int64, reason string, err error) {
	handle, err := sc.l.openLog(seg)
	if err != nil {
		return 0, "", sc.l.storageErr("open segment in", err)
	}
	defer handle.release()

	size := seg.size.Load()
	if size > maxSegmentBytes {
		return 0, "", sc.l.corruptErr(seg, maxSegmentBytes, sc.next, "segment larger than 2 GiB")
	}

	for pos := from; pos < size; {
		n, reason, err := sc.verifyChunk(seg, handle.file, pos, size)
		if err != nil {
			return pos, "", sc.l.storageErr("read segment in", err)
		}

		// The buffer begins with the verified bytes. Reading them again could return something else, if their pages were evicted.
		if n > 0 && !sc.l.opts.onDisk && sc.next > sc.l.flushedLocked() {
			if err := vfs.Rewrite(handle.file, sc.buf[:n], pos); err != nil {
				return pos, "", sc.l.storageErr("rewrite segment in", err)
			}
		}
		sc.scanned += n
		pos += n
		if reason != "" {
			endsEarly := sc.torn && sc.segmentIndex < len(sc.l.segmentList())-1
			sc.noteUnwritten(endsEarly || sc.hasZeroSector(handle.file, pos, size))
			return pos, reason, nil
		}
	}
	return size, "", nil
}

// noteUnwritten records whether the invalid data at sc.next looks like a write that has not reached the disk. The segment has then not
// been synced since, so with Options.SyncedAcks, the only later batches that were acknowledged are those in the journal. A high
// watermark beyond them proves that it is damage instead.
func (sc *recoveryScan) noteUnwritten(unwritten bool) {
	l := sc.l
	reachesWatermark := l.opts.watermark <= sc.next || l.isJournaled(l.opts.watermark-1)
	l.recovery.unacknowledged = unwritten && l.opts.syncedAcks && reachesWatermark
}

// hasZeroSector reports whether the invalid batch at start has only zeros in a sector, or from its start to the end of one. Records may
// consist of zeros, so the sector must have part of this batch's header or the next one's offset, unless the journal has the batch.
func (sc *recoveryScan) hasZeroSector(file io.ReaderAt, start, size int64) bool {
	const sectorBytes, offsetBytes = 512, 8
	header, _ := fullyWritten(file, start, size) // an invalid header only limits the search to itself
	end := start + int64(max(header.Size(), batch.HeaderSize))

	for pos := start; pos < end; {
		var sector [sectorBytes]byte
		n, err := file.ReadAt(sector[pos%sectorBytes:], pos)
		leadingZeros := pos == start && n < offsetBytes && header.BaseOffset == sc.next // of the right offset
		hasHeader := pos < start+batch.HeaderSize || pos+int64(n) >= end+offsetBytes
		zeroed := n > 0 && sector == [sectorBytes]byte{} && !leadingZeros
		if zeroed && (hasHeader || sc.l.isJournaled(sc.next)) {
			return true
		}
		if err != nil {
			break // the file ends here, or cannot be read
		}
		pos += int64(n)
	}
	return false
}

// verifyChunk reads a chunk at pos and verifies the complete batches in it, growing the read to cover at least one. It
// returns the number of valid bytes.
func (sc *recoveryScan) verifyChunk(seg *segment, file io.ReaderAt, pos, size int64) (validBytes int64, reason string, err error) {
	want := min(scanChunk, size-pos)
	b, err := sc.readAt(file, pos, want)
	if err != nil {
		return 0, "", err
	}

	if len(b) < batch.HeaderSize {
		sc.torn = true
		return 0, "incomplete batch header", nil
	}

	// If the first batch is larger than the chunk, either the file ends inside it or it needs a larger read.
	if header, err := batch.ParseHeader(b); err == nil && int64(header.Size()) > int64(len(b)) {
		sc.torn = int64(header.Size()) > size-pos
		if !sc.torn {
			if b, err = sc.readAt(file, pos, int64(header.Size())); err != nil {
				return 0, "", err
			}
		}
	}

	for len(b) >= batch.HeaderSize {
		header, raw, rest, err := batch.Next(b)
		if err != nil {
			if IsLegacy(b) {
				return 0, "", sc.l.corruptErr(seg, pos+validBytes, sc.next, "message formats 0 and 1 are not supported")
			}
			if validBytes > 0 {
				return validBytes, "", nil // the batch may extend past the buffer, so read again from its start
			}
			return 0, err.Error(), nil
		}

		if reason := sc.checkBatch(seg, &header, raw); reason != "" {
			// Only a batch that is intact in itself is evidence against its predecessor.
			if batch.CheckCRC(raw) {
				sc.checkLastBatchConflict(header.BaseOffset, header.PartitionLeaderEpoch)
			}
			return validBytes, reason, nil
		}

		sc.add(seg, &header, pos+validBytes)
		validBytes += int64(len(raw))
		b = rest
	}
	return validBytes, "", nil
}

// IsLegacy reports whether b starts with an intact message in format 0 or 1. Data written by old Kafka versions must
// not be truncated as garbage.
func IsLegacy(b []byte) bool {
	const magicAt = 16 // as in format 2
	if len(b) <= magicAt || b[magicAt] > 1 {
		return false
	}

	// A message starts with an offset of 8 bytes and a size of 4. Its CRC follows, and covers the bytes from the magic on.
	const sizeAt, crcAt = 8, 12
	size := int64(binary.BigEndian.Uint32(b[sizeAt:]))
	if size <= crc32.Size || crcAt+size > int64(len(b)) {
		return false
	}
	return crc32.ChecksumIEEE(b[magicAt:crcAt+size]) == binary.BigEndian.Uint32(b[crcAt:])
}

// readAt returns want bytes at pos, or fewer if the file is shorter.
func (sc *recoveryScan) readAt(file io.ReaderAt, pos, want int64) ([]byte, error) {
	if int64(cap(sc.buf)) < want {
		sc.buf = make([]byte, max(want, min(scanChunk, want*2)))
	}

	b := sc.buf[:want]
	err := vfs.ReadFull(file, b, pos)
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		return b, err
	}

	// ReadFull does not report how much it has read.
	n, err := file.ReadAt(b, pos)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return b[:n], nil
}

// checkBatch returns the reason why the batch cannot follow the previous one, or "".
func (sc *recoveryScan) checkBatch(seg *segment, header *batch.Header, raw []byte) string {
	switch {
	case header.BaseOffset < sc.next:
		return fmt.Sprintf("batch offset %d is below the expected offset %d", header.BaseOffset, sc.next)
	case checkOrder(seg.base, sc.next, header) != nil:
		return fmt.Sprintf("invalid batch offset %d or leader epoch %d", header.BaseOffset, header.PartitionLeaderEpoch)
	case header.PartitionLeaderEpoch >= 0 && header.PartitionLeaderEpoch < sc.epoch:
		// These are stale bytes from before a truncation that were never overwritten.
		return fmt.Sprintf("leader epoch %d follows epoch %d", header.PartitionLeaderEpoch, sc.epoch)
	case !batch.CheckCRC(raw):
		return "CRC mismatch"
	}
	return ""
}

// add applies a valid batch to the indexes, the epoch cache and the scan state.
func (sc *recoveryScan) add(seg *segment, header *batch.Header, pos int64) {
	sc.last = lastBatch{segment: sc.segmentIndex, pos: pos, next: sc.next, epoch: sc.epoch}
	seg.index.Load().addBatch(seg.base, header, pos, sc.l.Config().IndexIntervalBytes)
	sc.l.recordEpochLocked(header)
	sc.epoch = max(sc.epoch, header.PartitionLeaderEpoch)
	sc.sawControlBatch = sc.sawControlBatch || (header.IsControl() && header.HasProducerID())
	sc.next = header.NextOffset()
}

// truncate truncates the log after the last valid batch: it truncates segment i at position at (or removes it if at is -1)
// and removes all later segments. If the last batch was itself found to be corrupt, it removes that too and returns
// errRecoverAgain, unless that batch was flushed. It then removes nothing and returns ErrCorrupt.
func (sc *recoveryScan) truncate(list []*segment, i int, at int64, reason string) error {
	if !sc.last.suspect {
		return sc.l.truncateRecoveredLocked(list, i, at, reason)
	}

	seg := list[sc.last.segment]
	if sc.last.flushed {
		return sc.l.corruptErr(seg, sc.last.pos, sc.last.next, reason)
	}

	if err := sc.l.truncateRecoveredLocked(list, sc.last.segment, sc.last.pos, reason); err != nil {
		return err
	}
	return errRecoverAgain
}

// truncateRecoveredLocked truncates segment i at position at (or removes it if at is -1) and removes all later
// segments.
func (l *Log) truncateRecoveredLocked(list []*segment, i int, at int64, reason string) error {
	if err := l.keepDiscardedLocked(list[i:], at); err != nil {
		return err
	}

	l.recovery.TruncatedReason = reason
	keep := i
	if at >= 0 {
		keep = i + 1
		seg := list[i]
		l.recovery.TruncatedBytes += seg.size.Load() - at
		if err := l.truncateFile(seg, at); err != nil {
			return err
		}
	}

	for _, seg := range list[keep:] {
		l.recovery.TruncatedBytes += seg.size.Load()
	}
	return l.dropSegmentsLocked(keep)
}

// keepDiscardedLocked saves the data that recovery is about to remove. A salvage saves all of it. Other recoveries save it only with
// Env.VerifyFiles, and only if it may hold committed records; see mayHoldCommitted.
func (l *Log) keepDiscardedLocked(list []*segment, at int64) error {
	if l.opts.salvage {
		return l.keepSalvagedLocked(list, at, l.flushedLocked(), keptSuffix)
	}
	if !l.env.VerifyFiles || l.recovery.unacknowledged {
		return nil
	}

	if keep, err := l.mayHoldCommitted(list, max(at, 0)); !keep {
		return err
	}
	l.recovery.Torn = false // a corrupt length makes a batch look torn
	l.recovery.Preserved = true
	return l.keepSalvagedLocked(list, at, l.opts.watermark, unflushedSuffix)
}

// truncateFile truncates and syncs the log file of seg, so that the removed bytes cannot
// reappear after new ones.
func (l *Log) truncateFile(seg *segment, size int64) error {
	handle, err := seg.log.acquire(l, seg.base, logSuffix, 0) // the segment may be damaged
	if err != nil {
		return l.storageErr("open segment in", err)
	}
	defer handle.release()

	if err := handle.file.Truncate(size); err != nil {
		return l.storageErr("truncate segment in", err)
	}
	seg.size.Store(size)
	return l.storageErr("sync segment in", handle.file.Sync())
}

// dropSegmentsLocked removes the segments from index keep on.
func (l *Log) dropSegmentsLocked(keep int) error {
	list := l.segmentList()
	if keep >= len(list) {
		return nil
	}

	rest := append([]*segment(nil), list[:keep]...)
	l.segments.Store(&rest)
	return l.storageErr("remove segment in", l.removeSegments(list[keep:]))
}
