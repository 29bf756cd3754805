package commitlog

import (
	"hash/crc32"
	"hash/fnv"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// manifestState tracks the manifest of a loaded log.
type manifestState struct {
	// Guarded by Log.mu.
	written  uint64 // hash of the file's contents, or 0 if there is no valid file
	outdated bool   // the next Flush should write the file
	// start and flushed are lower bounds on the log start offset and the recovery point. They are used only while loading.
	start, flushed int64

	// writeMu is held while the file is written. It is acquired under Log.mu, so versions reach the disk in order.
	writeMu sync.Mutex

	// unlistedAbort is the offset of an abort marker that created a transaction index since the last write, or 0. The
	// checkpointed recovery point stays below the marker, so that recovery would find it even without the index.
	unlistedAbort atomic.Int64

	snapshotMu sync.Mutex       // no lock is acquired while it is held
	snapshots  map[int64]uint32 // checksums of the producer snapshots, by offset; guarded by snapshotMu
}

// Flush calls Sync and then updates the manifest if necessary. It is meant for a background flusher: acknowledgements wait
// only for Sync, so the manifest adds no fsync to them.
func (l *Log) Flush() error {
	if err := l.restoreActive(); err != nil {
		return err
	}
	if err := l.Sync(); err != nil {
		return err
	}
	return l.saveManifest(false)
}

// markManifestOutdatedLocked requests a Flush from the owner.
func (l *Log) markManifestOutdatedLocked() {
	if !l.env.VerifyFiles {
		return
	}
	l.manifest.outdated = true
	if l.env.Dirty != nil {
		l.env.Dirty(l)
	}
}

// saveManifest durably updates the manifest without blocking appends. Unless always is set, it does so only after
// markManifestOutdatedLocked.
func (l *Log) saveManifest(always bool) error {
	l.mu.Lock()
	if err := l.failed; err != nil || !l.loaded.Load() {
		l.mu.Unlock()
		return err
	}
	if !always && !l.manifest.outdated {
		l.mu.Unlock()
		return nil
	}

	write := l.prepareManifestLocked(l.buildManifestLocked())
	l.mu.Unlock()
	return l.fail("write the manifest in", write())
}

// saveManifestLocked durably updates the manifest. An operation that removes or changes a sealed segment first takes it out
// of the segment list, then saves the manifest, and only then touches the file. A crash therefore never looks like damage.
func (l *Log) saveManifestLocked() error { return l.writeManifestLocked(l.buildManifestLocked()) }

// writeManifestLocked durably writes m, while holding mu. An error fails the log.
func (l *Log) writeManifestLocked(m *manifest) error {
	if err := l.prepareManifestLocked(m)(); err != nil {
		return l.failLocked("write the manifest in", err)
	}
	return nil
}

// prepareManifestLocked returns a function that writes the manifest, unless the file already has that content. The caller must call
// it before acquiring any other lock.
func (l *Log) prepareManifestLocked(current *manifest) (write func() error) {
	state := &l.manifest
	// A sealed segment that is not listed yet needs another Flush.
	state.outdated = l.env.VerifyFiles && current.tail < l.activeBase()

	var b []byte
	// Without a manifest, a compacted log would not know after a restart that nothing has been purged from it.
	if l.env.VerifyFiles && (state.written != 0 || !current.trivial() || (l.Config().Compact && l.next > 0)) {
		b = current.encode()
	}
	changed := b != nil && state.written != hashManifest(b)
	if changed {
		state.written = hashManifest(b)
	}

	abort := state.unlistedAbort.Load()
	// The lock is needed even without a change, because an earlier caller may still be writing this content.
	state.writeMu.Lock()
	return func() error {
		defer state.writeMu.Unlock()
		if changed {
			if err := vfs.WriteFileAtomic(l.env.FS, l.join(manifestName), b); err != nil {
				return err
			}
		}
		state.unlistedAbort.CompareAndSwap(abort, 0) // a later abort remains unlisted
		return nil
	}
}

func hashManifest(b []byte) uint64 {
	h := fnv.New64a()
	h.Write(b)
	return h.Sum64()
}

// buildManifestLocked returns the manifest for the current segments.
func (l *Log) buildManifestLocked() *manifest {
	current := &manifest{start: l.start.Load(), tail: l.next}
	if !l.env.VerifyFiles {
		return current
	}
	current.history = &history{purgedTo: l.purgedTo.Load(), startEpoch: l.startEpochLocked()}

	list := l.segmentList()
	for i, seg := range list {
		// Damage to a segment without an entry is found again by the next load, as long as the tail does not pass it.
		unlistedDamage := seg.entry == nil && seg.damage.Load() != nil
		isActive := i == len(list)-1
		if isActive || list[i+1].base > l.recoveryPoint.Load() || unlistedDamage { // only synced segments are listed
			current.tail, current.tailTxnSum = seg.base, seg.txnSum.Load()
			break
		}

		if seg.compacting {
			continue
		}

		if seg.entry == nil {
			seg.entry = &sealedSegment{base: seg.base, end: list[i+1].base, size: seg.size.Load(), firstCRC: Unknown}
			// A file that cannot be opened is listed without its CRC.
			if handle, err := seg.log.acquire(l, seg.base, logSuffix, 0); err == nil {
				seg.entry.firstCRC = firstCRC(handle.file, seg.entry.size)
				handle.release()
			}
		}

		entry := *seg.entry
		entry.txnSum = seg.txnSum.Load()
		current.sealed = append(current.sealed, entry)
	}

	l.manifest.snapshotMu.Lock()
	defer l.manifest.snapshotMu.Unlock()
	maps.DeleteFunc(l.manifest.snapshots, func(offset int64, _ uint32) bool {
		_, exists := slices.BinarySearch(l.snapshots, offset)
		return !exists || offset < current.first() || offset > l.next
	})
	current.snapshots = maps.Clone(l.manifest.snapshots)
	return current
}

// firstCRC returns the CRC in the first batch header of a segment file, or Unknown.
func firstCRC(r io.ReaderAt, size int64) int64 {
	var b [batch.HeaderSize]byte
	if size < batch.HeaderSize || vfs.ReadFull(r, b[:], 0) != nil {
		return Unknown
	}
	header, err := batch.ParseHeader(b[:])
	if err != nil {
		return Unknown
	}
	return int64(header.CRC)
}

// saveLowerStartLocked persists a log start offset that has decreased. Loading uses the higher of the values in the manifest
// and the checkpoint, so both must change.
func (l *Log) saveLowerStartLocked() error {
	if f := l.env.SaveStartOffset; f != nil {
		if err := f(l.Dir()); err != nil {
			return l.failLocked("save the start offset of", err)
		}
	}
	return l.saveManifestLocked()
}

// recordSnapshot notes the contents of a producer snapshot for the manifest. The file's own CRC does not cover its offset.
func (l *Log) recordSnapshot(offset int64, b []byte) {
	if !l.env.VerifyFiles {
		return
	}

	state := &l.manifest
	state.snapshotMu.Lock()
	defer state.snapshotMu.Unlock()
	if state.snapshots == nil {
		state.snapshots = map[int64]uint32{}
	}
	state.snapshots[offset] = crc32.ChecksumIEEE(b)
}

// snapshotSum returns the checksum of the producer snapshot at offset, if the manifest or recordSnapshot has supplied it.
func (l *Log) snapshotSum(offset int64) (sum uint32, known bool) {
	l.manifest.snapshotMu.Lock()
	defer l.manifest.snapshotMu.Unlock()
	sum, known = l.manifest.snapshots[offset]
	return sum, known
}

// decodeSnapshot decodes the producer snapshot at offset. It returns errBadSnapshot if the log wrote other contents there.
func (l *Log) decodeSnapshot(offset int64, b []byte) (*producers, error) {
	sum, known := l.snapshotSum(offset)
	if known && sum != crc32.ChecksumIEEE(b) {
		return nil, errBadSnapshot
	}

	state, err := decodeProducers(b, l.env.maxProducers())
	if err != nil || known {
		return state, err
	}

	// Only its name ties an unlisted snapshot to an offset. State from a later one would make new batches look like duplicates.
	for _, p := range state.byID {
		if (p.n > 0 && p.last().lastOffset >= offset) || p.txnFirstOffset >= offset {
			return nil, errBadSnapshot
		}
	}
	return state, nil
}
