package replica

import (
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ErrDiskFull rejects a client's batch because the free space of the partition's disk is below the reserve. Its error code,
// KAFKA_STORAGE_ERROR, is retriable.
var ErrDiskFull = fmt.Errorf("the broker's disk is full: %w", wire.KafkaStorageError)

// diskFullFetchInterval is the time between the fetches of a follower with a full disk. They update its high watermark and log start
// offset, so that it can delete old segments.
const diskFullFetchInterval = 10 * time.Second

// unlimitedBytes stands for unknown free space. Sizes can be added to it.
const unlimitedBytes = 1 << 62

// admit reports whether the disk has space for bytes of client data. Internal topics may use the reserve.
func (p *Partition) admit(bytes int) bool {
	admit := p.topic.set.opts.Admit
	return admit == nil || p.topic.Internal || admit(p.log.Dir(), bytes)
}

// admitReplacement is like admit, for a replacement log. A rebuild never uses the reserve.
func (p *Partition) admitReplacement(bytes int) bool {
	admit := p.topic.set.opts.Admit
	return admit == nil || admit(p.log.Dir(), bytes)
}

// freeBytes returns the space that the replica's disk has for client data.
func (p *Partition) freeBytes() int64 {
	if !p.admitReplacement(0) {
		return 0
	}
	if free := p.topic.set.opts.FreeBytes; free != nil {
		return min(free(p.log.Dir()), unlimitedBytes)
	}
	return unlimitedBytes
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
func (f *fetcher) pauseForSpace(followed *followedPartition) {
	if f.fire(followed, eventDiskFull) {
		f.restart(followed) // reports it to the leader first, which would otherwise wait for this replica
		return
	}

	followed.backoff.pause(diskFullFetchInterval)
	f.pause(followed)
}

// excludesFullLocked reports whether followers with a full disk should be kept out of the ISR, where they would hold up
// producers and could be elected. That is pointless unless enough replicas have space to accept writes.
func (p *Partition) excludesFullLocked(leader *leadership) bool {
	withSpace := len(leader.isr) // this leader's own disk is checked last
	for i := range p.remotes {
		if r := &p.remotes[i]; r.full() && slices.Contains(leader.isr, r.id) {
			withSpace--
		}
	}
	return withSpace >= leader.minISR && p.admit(0)
}
