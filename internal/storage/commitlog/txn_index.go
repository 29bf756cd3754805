package commitlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// txnEntrySize is the size of a transaction index entry: version int16, followed by producerId, firstOffset, lastOffset
// and lastStableOffset as int64.
const txnEntrySize = 34

// maxTxnIndex limits the size of a .txnindex that is read.
const maxTxnIndex = 64 << 20

// AbortedTxn is a transaction whose records read_committed consumers skip.
type AbortedTxn struct {
	ProducerID       int64
	FirstOffset      int64
	LastOffset       int64 // offset of the abort marker
	LastStableOffset int64 // last stable offset after the marker
}

// encode returns t as an entry of version 0.
func (t *AbortedTxn) encode() []byte {
	be := binary.BigEndian

	b := be.AppendUint16(make([]byte, 0, txnEntrySize), 0)
	b = be.AppendUint64(b, uint64(t.ProducerID))
	b = be.AppendUint64(b, uint64(t.FirstOffset))
	b = be.AppendUint64(b, uint64(t.LastOffset))
	return be.AppendUint64(b, uint64(t.LastStableOffset))
}

func encodeTxnIndex(entries []AbortedTxn) []byte {
	var b []byte
	for i := range entries {
		b = append(b, entries[i].encode()...)
	}
	return b
}

// txnChecksum returns the value of segment.txnSum after b has been appended to an index with the checksum sum.
func txnChecksum(sum int64, b []byte) int64 {
	if sum == Unknown {
		return Unknown
	}
	return int64(crc32.Update(uint32(sum), castagnoli, b))
}

// decodeTxnIndex returns the entries of a .txnindex file. ok is false if any entry is invalid for a segment that starts
// at base.
func decodeTxnIndex(b []byte, base int64) (out []AbortedTxn, ok bool) {
	if len(b)%txnEntrySize != 0 {
		return nil, false
	}

	be := binary.BigEndian
	out = make([]AbortedTxn, 0, len(b)/txnEntrySize)
	for ; len(b) > 0; b = b[txnEntrySize:] {
		txn := AbortedTxn{
			ProducerID:       int64(be.Uint64(b[2:])),
			FirstOffset:      int64(be.Uint64(b[10:])),
			LastOffset:       int64(be.Uint64(b[18:])),
			LastStableOffset: int64(be.Uint64(b[26:])),
		}

		version := int16(be.Uint16(b))
		negative := version < 0 || txn.ProducerID < 0 || txn.FirstOffset < 0 || txn.LastStableOffset < 0
		increases := len(out) == 0 || txn.LastOffset > out[len(out)-1].LastOffset
		if negative || txn.LastOffset < max(base, txn.FirstOffset) || !increases {
			return nil, false
		}
		out = append(out, txn)
	}
	return out, true
}

// AbortedTxns returns the aborted transactions that overlap [from, to). The result may not cover records read before
// the call, whose segment may have been removed since. Use ReadCommitted to get a consistent view of both.
func (l *Log) AbortedTxns(from, to int64) ([]AbortedTxn, error) {
	if err := l.Load(); err != nil {
		return nil, err
	}
	// Hold layoutMu, because compaction moves entries between files.
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	return l.collectAborted(from, to)
}

// collectAborted is AbortedTxns for a caller that holds layoutMu.
func (l *Log) collectAborted(from, to int64) ([]AbortedTxn, error) {
	list := l.segmentList()
	var out []AbortedTxn
	for i := max(segmentFor(list, from), 0); i < len(list); i++ {
		entries, err := l.readTxnIndex(list[i])
		if err != nil {
			// A damaged segment after the range matters only if a transaction from the range may have ended in it.
			damagedAfterRange := list[i].damage.Load() != nil && i > 0 && to <= list[i].base
			if damagedAfterRange {
				return out, l.checkDecidedBefore(list[i], to)
			}
			return nil, err
		}

		for _, t := range entries {
			if t.LastOffset >= from && t.FirstOffset < to {
				out = append(out, t)
			}
			// All later aborted transactions started at or after this entry's last stable offset.
			if t.LastStableOffset >= to {
				return out, nil
			}
		}
	}
	return out, nil
}

// lostOutcomeError indicates a transaction whose marker may have been in a damaged segment.
type lostOutcomeError struct {
	error
	firstOffset int64
}

func (e *lostOutcomeError) Unwrap() error { return e.error }

// checkDecidedBefore returns a lostOutcomeError unless all transactions that start below offset end before the damaged segment.
func (l *Log) checkDecidedBefore(seg *segment, offset int64) error {
	cached := seg.aborts.Load()
	if cached == nil || cached.firstOpen == nil {
		state, err := l.replayBefore(seg.base, seg.base, nil)
		if err != nil {
			return err
		}
		cached = &txnEntries{firstOpen: new(state.firstUnstable())}
		seg.aborts.Store(cached)
	}

	if *cached.firstOpen < offset {
		return &lostOutcomeError{error: seg.damage.Load(), firstOffset: *cached.firstOpen}
	}
	return nil
}

// txnEntries caches the entries of a transaction index. A read_committed fetch may need the entries of every segment up
// to the log end, and must not read a file for each.
type txnEntries struct {
	known bool // false if the file must be read again
	list  []AbortedTxn
	// firstOpen is set for a damaged segment without an index. It is the result of firstUnstable at the segment's base.
	firstOpen *int64
}

// maxKeptTxns limits the number of cached entries per segment (32 bytes each).
const maxKeptTxns = 4096

// readTxnIndex returns the aborted transactions whose marker is in seg. The caller must not modify the result. As in
// Kafka, a missing file means that there are none. An index that is malformed or has the wrong checksum is rebuilt.
func (l *Log) readTxnIndex(seg *segment) ([]AbortedTxn, error) {
	if cached := seg.aborts.Load(); cached != nil && cached.known {
		return cached.list, nil
	}

	l.txnMu.Lock()
	defer l.txnMu.Unlock()
	b, err := vfs.ReadFile(l.env.FS, l.path(seg.base, txnSuffix), maxTxnIndex)
	if errors.Is(err, vfs.ErrTooLarge) {
		return l.rebuildTxnIndex(seg)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, l.storageErr("read transaction index in", err)
	}

	entries, ok := decodeTxnIndex(b, seg.base)
	if !ok || (l.env.VerifyFiles && txnChecksum(0, b) != seg.txnSum.Load()) {
		return l.rebuildTxnIndex(seg)
	}

	if len(entries) <= maxKeptTxns {
		seg.aborts.Store(&txnEntries{known: true, list: entries})
	}
	return entries, nil
}

// appendTxnLocked adds an aborted transaction to the index of seg. The caller holds txnMu.
func (l *Log) appendTxnLocked(seg *segment, txn *completedTxn) error {
	seg.aborts.Store(nil)
	file, err := l.env.FS.Open(l.path(seg.base, txnSuffix), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return l.failLocked("open transaction index in", err)
	}
	defer file.Close()

	size, err := file.Size()
	if err != nil {
		return l.failLocked("read transaction index in", err)
	}

	entry := txn.indexEntry()
	if _, err := file.WriteAt(entry.encode(), size-size%txnEntrySize); err != nil { // overwrites a partial entry
		return l.failLocked("write transaction index in", err)
	}

	// Until the manifest has a checksum for a new index, its loss would look like a segment without aborts.
	if seg.txnSum.Load() == 0 && l.env.VerifyFiles {
		l.manifest.unlistedAbort.Store(txn.lastOffset)
		l.markManifestOutdatedLocked()
	}
	seg.txnSum.Store(txnChecksum(seg.txnSum.Load(), entry.encode()))
	l.flush.txnDirty = append(l.flush.txnDirty, seg.base)
	l.flush.dirDirty = l.flush.dirDirty || size == 0 // a new file's directory entry must be synced too
	return nil
}

// rebuildTxnIndex rebuilds the transaction index of seg from the producer state before seg and its batches. The caller holds
// txnMu, unless the log is being loaded.
func (l *Log) rebuildTxnIndex(seg *segment) ([]AbortedTxn, error) {
	if e := seg.damage.Load(); e != nil {
		return nil, e
	}

	var out []AbortedTxn
	_, err := l.replayBefore(seg.base, seg.base+1, func(t completedTxn) {
		if t.aborted && t.lastOffset >= seg.base {
			out = append(out, t.indexEntry())
		}
	})
	if err != nil {
		return nil, err
	}
	return out, l.writeTxnIndex(seg, out)
}

// replayBefore replays the segments that start below end onto the latest snapshot at or before offset snapshot.
func (l *Log) replayBefore(snapshot, end int64, completed func(completedTxn)) (*producers, error) {
	state, from, err := l.producersBefore(snapshot)
	if err != nil {
		return nil, err
	}

	r := replay{l: l, state: state, from: from, completed: completed}
	list := l.segmentList()
	for i := max(segmentFor(list, from), 0); i < len(list) && list[i].base < end; i++ {
		if err := r.replaySegment(list[i], 0); err != nil {
			return nil, err
		}
	}
	return state, nil
}

// writeTxnIndex replaces the transaction index of seg. The caller holds txnMu, or both layoutMu and mu, unless the log is
// being loaded.
func (l *Log) writeTxnIndex(seg *segment, entries []AbortedTxn) error {
	b := encodeTxnIndex(entries)
	seg.aborts.Store(nil)
	seg.txnSum.Store(txnChecksum(0, b))
	path := l.path(seg.base, txnSuffix)
	if len(entries) == 0 {
		return l.storageErr("remove transaction index in", l.removeIfExists(path))
	}
	return l.storageErr("write transaction index in", vfs.WriteFileAtomic(l.env.FS, path, b))
}

// repairTxnIndexesLocked rebuilds transaction indexes whose damage would be masked by later writes: an index that ends
// in a partial entry, or one that is missing along with its segment's offset index (as in Kafka's LogLoader). entries
// is the directory listing from before the log was loaded.
func (l *Log) repairTxnIndexesLocked(entries []fs.DirEntry) error {
	if l.env.VerifyFiles && !l.opts.adopt {
		return l.checkBareSegmentLocked(entries) // otherwise, the checksums reveal such damage
	}

	indexed, aborted := map[int64]bool{}, map[int64]bool{}
	for _, e := range entries {
		switch base, suffix, _ := parseOffsetName(e.Name()); suffix {
		case indexSuffix:
			indexed[base] = true
		case txnSuffix:
			aborted[base] = true
		}
	}

	for _, seg := range l.segmentList() {
		if seg.size.Load() == 0 || (indexed[seg.base] && !aborted[seg.base]) {
			continue
		}

		info, err := l.env.FS.Stat(l.path(seg.base, txnSuffix))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return l.storageErr("read transaction index in", err)
		}
		if err == nil && info.Size()%txnEntrySize == 0 {
			continue
		}

		if _, err := l.rebuildTxnIndex(seg); err != nil {
			return err
		}
	}
	return nil
}

// checkBareSegmentLocked rebuilds the transaction index of a flushed segment that has neither a manifest nor an offset index. A missing
// manifest normally means that there are no aborts, but here someone may have kept only the .log file.
func (l *Log) checkBareSegmentLocked(entries []fs.DirEntry) error {
	list := l.segmentList()
	if len(list) != 1 || list[0].size.Load() == 0 {
		return nil
	}
	if list[0].txnSum.Load() != 0 || l.manifest.written != 0 {
		return nil // the checksum reveals a missing index
	}
	if l.opts.recoveryPoint == 0 {
		return nil // nothing was flushed
	}

	if hasFile(entries, offsetName(list[0].base, indexSuffix)) {
		return nil
	}

	_, err := l.rebuildTxnIndex(list[0])
	if errors.Is(err, ErrCorrupt) { // the intact batches remain readable
		list[0].txnSum.Store(Unknown)
		return nil
	}
	return err
}

// truncateTxnIndex removes the entries of seg whose marker is at or above end.
func (l *Log) truncateTxnIndex(seg *segment, end int64) error {
	entries, err := l.readTxnIndex(seg)
	if err != nil {
		return err
	}

	n := len(entries)
	for n > 0 && entries[n-1].LastOffset >= end {
		n--
	}
	if n == len(entries) {
		return nil
	}
	return l.writeTxnIndex(seg, entries[:n])
}
