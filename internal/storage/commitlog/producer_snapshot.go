package commitlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"sort"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Layout of a producer snapshot: version int16, crc uint32, count int32, followed by the entries.
const (
	snapshotHeaderSize = 10
	snapshotEntrySize  = 46
	snapshotVersion    = 1
)

// maxSnapshotFile limits the size of a snapshot that is read.
const maxSnapshotFile = 256 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var errBadSnapshot = errors.New("malformed producer snapshot")

// encode returns the contents of a snapshot file, which includes only the last batch of each producer.
func (ps *producers) encode() []byte {
	all := make([]*producer, 0, len(ps.byID))
	for _, p := range ps.byID {
		all = append(all, p)
	}
	sort.Slice(all, func(i, j int) bool { return all[i].id < all[j].id })

	bigEndian := binary.BigEndian
	b := make([]byte, snapshotHeaderSize, snapshotHeaderSize+len(all)*snapshotEntrySize)
	bigEndian.PutUint16(b, snapshotVersion)
	bigEndian.PutUint32(b[6:], uint32(len(all)))

	for _, p := range all {
		last := batchMeta{lastOffset: -1, lastSeq: batch.NoSequence} // a producer may have only a marker
		if p.n > 0 {
			last = *p.last()
		}
		b = bigEndian.AppendUint64(b, uint64(p.id))
		b = bigEndian.AppendUint16(b, uint16(p.epoch))
		b = bigEndian.AppendUint32(b, uint32(last.lastSeq))
		b = bigEndian.AppendUint64(b, uint64(last.lastOffset))
		b = bigEndian.AppendUint32(b, uint32(last.offsetDelta))
		b = bigEndian.AppendUint64(b, uint64(p.lastTimestamp))
		b = bigEndian.AppendUint32(b, uint32(p.coordinatorEpoch))
		b = bigEndian.AppendUint64(b, uint64(p.txnFirstOffset))
	}

	bigEndian.PutUint32(b[2:], crc32.Checksum(b[6:], castagnoli))
	return b
}

// decodeProducers decodes a snapshot file. It returns errBadSnapshot if the version, CRC or size is wrong, or an entry is invalid.
func decodeProducers(b []byte, max int) (*producers, error) {
	bigEndian := binary.BigEndian
	if len(b) < snapshotHeaderSize || bigEndian.Uint16(b) != snapshotVersion {
		return nil, errBadSnapshot
	}
	if bigEndian.Uint32(b[2:]) != crc32.Checksum(b[6:], castagnoli) {
		return nil, errBadSnapshot
	}

	n := int64(bigEndian.Uint32(b[6:]))
	b = b[snapshotHeaderSize:]
	if n*snapshotEntrySize != int64(len(b)) {
		return nil, errBadSnapshot
	}

	state := newProducers(max)
	for ; len(b) > 0; b = b[snapshotEntrySize:] {
		decoded := &producer{
			id:               int64(bigEndian.Uint64(b)),
			epoch:            int16(bigEndian.Uint16(b[8:])),
			lastTimestamp:    int64(bigEndian.Uint64(b[26:])),
			coordinatorEpoch: int32(bigEndian.Uint32(b[34:])),
			txnFirstOffset:   int64(bigEndian.Uint64(b[38:])),
		}
		last := batchMeta{
			lastSeq:     int32(bigEndian.Uint32(b[10:])),
			lastOffset:  int64(bigEndian.Uint64(b[14:])),
			offsetDelta: int32(bigEndian.Uint32(b[22:])),
			timestamp:   decoded.lastTimestamp,
		}
		if decoded.id < 0 || state.byID[decoded.id] != nil || last.offsetDelta < 0 || decoded.txnFirstOffset < Unknown {
			return nil, errBadSnapshot
		}

		if last.lastOffset >= 0 {
			decoded.batches[0] = last
			decoded.n = 1
			decoded.partial = true
			decoded.usedOffset = last.lastOffset
		}
		if decoded.txnFirstOffset != Unknown {
			state.open = append(state.open, openTxn{firstOffset: decoded.txnFirstOffset, producerID: decoded.id})
		}
		state.put(decoded)
	}

	sort.Slice(state.open, func(i, j int) bool { return state.open[i].firstOffset < state.open[j].firstOffset })
	return state, nil
}

// writeSnapshotLocked writes a snapshot of the producer state at the log end offset. The file is not synced. If its CRC
// is invalid after a crash, the state is rebuilt from the previous snapshot and the batches after it.
func (l *Log) writeSnapshotLocked() error {
	if l.producers == nil || l.lastSnapshot() >= l.next {
		return nil
	}

	path := l.path(l.next, snapshotSuffix)
	file, err := l.env.FS.Open(path, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return l.failLocked("create snapshot in", err)
	}

	b := l.producers.encode()
	l.recordSnapshot(l.next, b)
	_, err = file.WriteAt(b, 0)
	if cerr := file.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return l.failLocked("write snapshot in", err)
	}

	l.flush.sinceSnapshot = 0
	l.snapshots = append(l.snapshots, l.next)
	return l.pruneSnapshotsLocked()
}

// syncSnapshotLocked syncs a snapshot before the batches that it covers are deleted. An empty log has none.
func (l *Log) syncSnapshotLocked(offset int64) error {
	l.flush.dirDirty = true // the file's directory entry must be synced too
	return l.resyncFile(l.path(offset, snapshotSuffix))
}

// lastSnapshot returns the offset of the newest snapshot, or Unknown. The caller holds mu.
func (l *Log) lastSnapshot() int64 {
	if n := len(l.snapshots); n > 0 {
		return l.snapshots[n-1]
	}
	return Unknown
}

// pruneSnapshotsLocked removes all snapshots except the latest two and those at segment boundaries, which are needed to
// rebuild the producer state after a truncation.
func (l *Log) pruneSnapshotsLocked() error {
	list := l.segmentList()
	kept := l.snapshots[:0]
	for i, off := range l.snapshots {
		at := segmentFor(list, off)
		isRecent := i >= len(l.snapshots)-2
		atBoundary := at >= 0 && list[at].base == off
		if isRecent || atBoundary {
			kept = append(kept, off)
			continue
		}
		if err := l.removeIfExists(l.path(off, snapshotSuffix)); err != nil {
			return l.failLocked("remove snapshot in", err)
		}
	}

	l.snapshots = kept
	return nil
}

// dropSnapshotsLocked removes the snapshots for which drop returns true.
func (l *Log) dropSnapshotsLocked(drop func(offset int64) bool) error {
	kept := l.snapshots[:0]
	for _, off := range l.snapshots {
		if !drop(off) {
			kept = append(kept, off)
			continue
		}
		if err := l.removeIfExists(l.path(off, snapshotSuffix)); err != nil {
			return l.storageErr("remove snapshot in", err)
		}
		l.flush.dirDirty = true
	}
	l.snapshots = kept
	return nil
}

// newestSnapshotLocked returns the state in the newest readable snapshot and its offset. It
// removes unreadable ones.
func (l *Log) newestSnapshotLocked() (*producers, int64, error) {
	for n := len(l.snapshots); n > 0; n = len(l.snapshots) {
		offset := l.snapshots[n-1]
		b, err := vfs.ReadFile(l.env.FS, l.path(offset, snapshotSuffix), maxSnapshotFile)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, vfs.ErrTooLarge) {
			return nil, 0, l.storageErr("read snapshot in", err)
		}
		if err == nil {
			if state, err := l.decodeSnapshot(offset, b); err == nil {
				return state, offset, nil
			}
		}

		if err := l.removeIfExists(l.path(offset, snapshotSuffix)); err != nil {
			return nil, 0, l.storageErr("remove snapshot in", err)
		}
		l.snapshots = l.snapshots[:n-1]
	}
	return newProducers(l.env.maxProducers()), Unknown, nil
}
