package commitlog

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// The leader epoch checkpoint has no checksum, and a wrong entry makes followers and consumers truncate at the wrong offset.
// Its entries are therefore compared with the batches, from newest to oldest, when they are first needed.

// checkLatestEpochLocked verifies the newest epoch once the partition's current epoch is known. That is needed to tell an
// outdated checkpoint from a corrupt batch header.
func (l *Log) checkLatestEpochLocked() error {
	c := &l.epochs
	if c.unchecked == 0 || c.latestChecked {
		return nil
	}
	if epochUnknown := l.fence.Load() < 0; epochUnknown || !l.loaded.Load() {
		return nil
	}

	if err := l.checkEpochAtLocked(min(c.unchecked, l.end.Load()) - 1); err != nil {
		return err
	}
	c.latestChecked = true
	return nil
}

// CheckEpochs returns the error, if any, that keeps EndOffsetForEpoch from finding an epoch.
func (l *Log) CheckEpochs() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.checkEpochsLocked(0)
}

// checkEpochsLocked loads the epochs and verifies those of the offsets from on.
func (l *Log) checkEpochsLocked(from int64) error {
	if err := l.loadEpochsLocked(); err != nil {
		return err
	}

	cache := &l.epochs
	for i := len(cache.entries) - 1; i >= 0 && cache.unchecked > max(from, 0); i-- {
		start := cache.entries[i].start
		if start >= cache.unchecked {
			continue
		}
		// An epoch is right if its last and its first batch have it. A rebuild sets unchecked to 0, and leaves nothing to verify.
		for _, offset := range []int64{cache.unchecked - 1, start} {
			if err := l.checkEpochAtLocked(offset); err != nil || cache.unchecked == 0 {
				return err
			}
		}
		cache.unchecked = start
	}
	return nil
}

// checkEpochAtLocked rebuilds the epochs if they disagree with the batch at offset. Corrupt batches prove nothing.
func (l *Log) checkEpochAtLocked(offset int64) error {
	list := l.segmentList()
	i := segmentFor(list, offset)
	if i < 0 || !l.loaded.Load() {
		return nil
	}
	if offset < l.start.Load() || offset >= l.end.Load() {
		return nil
	}

	seg := list[i]
	handle, err := l.openLog(seg)
	if err != nil {
		return l.damage.noteIfCorrupt(l.storageErr("open segment in", err))
	}
	defer handle.release()

	found, err := l.search(seg, handle.file, offset, seg.size.Load())
	header := &found.header
	if err != nil || !found.ok || header.PartitionLeaderEpoch < 0 {
		return l.damage.noteIfCorrupt(err)
	}

	// If the partition has not reached the batch's epoch, the batch is wrong rather than the checkpoint.
	if l.isFutureEpoch(header.PartitionLeaderEpoch) {
		if header.NextOffset() == l.next {
			l.epochs.truncateEnd(header.BaseOffset) // recovery may have taken the epoch from this batch
		}
		return l.damage.noteIfCorrupt(l.corruptErr(seg, found.pos, header.BaseOffset, badEpochReason(header)))
	}

	if epoch, _ := l.epochs.at(max(offset, header.BaseOffset)); epoch == header.PartitionLeaderEpoch {
		return nil
	}

	// After a read error the epochs are still wrong, so they must stay unchecked.
	err = l.damage.noteIfCorrupt(l.correctEpochsLocked())
	if err == nil {
		l.epochs.unchecked = 0
	}
	return err
}

// isFutureEpoch reports whether the partition has not reached the epoch yet.
func (l *Log) isFutureEpoch(epoch int32) bool {
	fence := l.fence.Load()
	return l.env.VerifyFiles && fence >= 0 && epoch > fence
}

func badEpochReason(h *batch.Header) string {
	return fmt.Sprintf("leader epoch %d is out of order", h.PartitionLeaderEpoch)
}

// correctEpochsLocked replaces the epochs of the local batches by those in their headers. It changes nothing if the headers
// are inconsistent themselves.
func (l *Log) correctEpochsLocked() error {
	list := l.segmentList()
	list = list[max(segmentFor(list, l.start.Load()), 0):]
	var local epochCache
	for _, seg := range list {
		handle, err := l.openLog(seg)
		if err != nil {
			return l.storageErr("open segment in", err)
		}

		var disorder error
		_, err = l.eachHeader(seg, handle.file, 0, seg.size.Load(), func(header *batch.Header, pos int64) {
			epoch := header.PartitionLeaderEpoch
			latest, _ := local.latest()
			// eachHeader cannot be stopped, so the first conflict is remembered.
			if disorder == nil && epoch >= 0 && (epoch < latest || l.isFutureEpoch(epoch)) {
				disorder = l.corruptErr(seg, pos, header.BaseOffset, badEpochReason(header))
			}
			local.assign(epoch, header.BaseOffset)
		})
		handle.release()
		if err = errors.Join(disorder, err); err != nil {
			return err
		}
	}

	// The local batches say nothing about the epochs before the first segment or at the log end, so those entries are kept.
	old := l.epochs.entries
	evicted := slices.DeleteFunc(slices.Clone(old), func(e epochEntry) bool {
		return e.start >= list[0].base || (len(local.entries) > 0 && e.epoch > local.entries[0].epoch)
	})
	unwritten := slices.DeleteFunc(slices.Clone(old), func(e epochEntry) bool { return e.start < l.end.Load() })

	l.epochs.entries = nil
	for _, e := range slices.Concat(evicted, local.entries, unwritten) {
		l.epochs.assign(e.epoch, e.start)
	}

	l.epochs.truncateStart(l.start.Load())
	l.flush.dirDirty = true // makes the next Sync write the checkpoint
	return nil
}
