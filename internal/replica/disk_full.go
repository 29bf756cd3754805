package replica

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/wire"
)

// ErrDiskFull rejects a client's batch because the free space of the partition's disk is below the reserve. Its error code,
// KAFKA_STORAGE_ERROR, is retriable.
var ErrDiskFull = fmt.Errorf("the broker's disk is full: %w", wire.KafkaStorageError)

const (
	// spacePause is how often a follower on a full disk checks whether there is space again.
	spacePause = 500 * time.Millisecond
	// spacePausesPerFetch is how many pauses pass between its fetches, from which it learns the high watermark and the log
	// start offset, so that it can delete old segments.
	spacePausesPerFetch = 20
)

// admit reports whether the disk has space for bytes of client data. Internal topics may use the reserve.
func (p *Partition) admit(bytes int) bool {
	admit := p.topic.set.o.Admit
	return admit == nil || p.topic.Internal || admit(p.log.Dir(), bytes)
}

// admit is Partition.admit for fetched bytes. A rebuild never uses the reserve.
func (fp *followedPartition) admit(bytes int) bool {
	if admit := fp.p.topic.set.o.Admit; admit != nil && fp.rebuild != nil {
		return admit(fp.p.log.Dir(), bytes)
	}
	return fp.p.admit(bytes)
}

// leadingMarkers returns the control batches at the start of records. A follower appends them even on a full disk, so that
// transactions can end.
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

// pauseForSpace pauses a partition whose next batch the disk has no space for.
func (f *fetcher) pauseForSpace(fp *followedPartition) {
	fp.spacePauses = spacePausesPerFetch
	fp.backoff.pause(spacePause)
	if !fp.paused {
		f.pause(fp)
	}
}

// extendSpacePause extends a pause for space that is over, unless there is space now or the next fetch is due.
func (fp *followedPartition) extendSpacePause() {
	if fp.spacePauses == 0 || !fp.backoff.over() {
		return
	}
	if fp.spacePauses--; fp.admit(0) {
		fp.spacePauses = 0
	}
	if fp.spacePauses > 0 {
		fp.backoff.pause(spacePause)
	}
}
