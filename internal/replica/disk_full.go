package replica

import (
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/wire"
)

// ErrDiskFull rejects a client's batch because the free space of the partition's disk is below the reserve. Its error code,
// KAFKA_STORAGE_ERROR, is retriable.
var ErrDiskFull = fmt.Errorf("the broker's disk is full: %w", wire.KafkaStorageError)

const (
	// spacePause is the interval at which a follower with a full disk checks for free space.
	spacePause = 500 * time.Millisecond
	// spacePausesPerFetch is the number of pauses between the fetches of a follower with a full disk. The fetches
	// update its high watermark and log start offset, so that it can delete old segments.
	spacePausesPerFetch = 20
)

// admit reports whether the disk has space for bytes of client data. Internal topics may use the reserve.
func (p *Partition) admit(bytes int) bool {
	admit := p.topic.set.o.Admit
	return admit == nil || p.topic.Internal || admit(p.log.Dir(), bytes)
}

// admit is like Partition.admit, for fetched bytes. A rebuild never uses the reserve.
func (fp *followedPartition) admit(bytes int) bool {
	if admit := fp.p.topic.set.o.Admit; admit != nil && fp.rebuild != nil {
		return admit(fp.p.log.Dir(), bytes)
	}
	return fp.p.admit(bytes)
}

// leadingMarkers returns the control batches at the start of records. A follower appends them even if its disk is full,
// so that transactions can complete.
func leadingMarkers(records []byte) []byte {
	n := 0
	for {
		h, err := batch.ParseHeader(records[n:])
		if err != nil || !h.IsControl() || h.Size() > len(records)-n {
			return records[:n]
		}
		n += h.Size()
	}
}

// pauseForSpace pauses a partition because there is no disk space for its next batch.
func (f *fetcher) pauseForSpace(fp *followedPartition) {
	if f.markFull(fp) {
		f.restart(fp) // tells the leader first, which would otherwise wait for this replica
		return
	}
	fp.spacePauses = spacePausesPerFetch
	fp.backoff.pause(spacePause)
	if !fp.paused {
		f.pause(fp)
	}
}

// extendSpacePause renews an expired disk-full pause, unless space is available again or the next fetch is due.
func (fp *followedPartition) extendSpacePause() {
	if fp.spacePauses == 0 || !fp.backoff.expired() {
		return
	}
	fp.spacePauses--
	if fp.admit(0) {
		fp.spacePauses = 0
	}
	if fp.spacePauses > 0 {
		fp.backoff.pause(spacePause)
	}
}

// markFull makes the partition's fetches report a full disk. It returns false if that changes nothing.
func (f *fetcher) markFull(fp *followedPartition) bool {
	if fp.full || !f.s.handsOver() {
		return false
	}
	fp.full = true
	f.full = append(f.full, fp)
	return true
}

// checkFull tells the leader about the partitions that have space again, even if they are idle.
func (f *fetcher) checkFull() {
	if len(f.full) == 0 || f.s.monotonicMs() < f.checkFullMs {
		return
	}
	f.checkFullMs = f.s.monotonicMs() + spacePause.Milliseconds()
	f.full = slices.DeleteFunc(f.full, func(fp *followedPartition) bool {
		fp.full = !fp.p.admit(0)
		if !fp.full && fp.inSession {
			f.markDue(fp)
		}
		return !fp.full
	})
}

// excludesFullLocked reports whether followers with a full disk should be kept out of the ISR, where they would hold up
// producers and could be elected. That is pointless unless enough replicas have space to accept writes.
func (p *Partition) excludesFullLocked(l *leadership) bool {
	withSpace := len(l.isr)
	for i := range p.remotes {
		if r := &p.remotes[i]; r.full && slices.Contains(l.isr, r.id) {
			withSpace--
		}
	}
	return withSpace >= l.minISR && p.admit(0)
}
