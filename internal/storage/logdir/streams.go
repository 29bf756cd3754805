package logdir

import (
	"maps"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// streamWindow is the period over which a streamDetector measures.
	streamWindow = 200 * time.Millisecond
	// streamPeriod is how long streams bypass the journal before it is tried again.
	streamPeriod = 20 * time.Second
	// The journal is saturated if it writes at least saturatedRate, in bytes per second, and spends saturatedShare of the time on
	// transferring them.
	saturatedRate  = 16 << 20
	saturatedShare = 0.7
	// maxStreams is the number of logs that may be streams. With more, their syncs would cost more than the second copy.
	maxStreams = 2 * directSyncThreads
)

// streamDetector finds the logs that are better off without the journal. The journal writes each byte twice, which halves the rate of a
// disk that is limited by its bandwidth. The size of a round does not reveal such a disk, because it depends on the clients, but the time
// that the frames take does. Only the rounds use a streamDetector, except for its field direct.
type streamDetector struct {
	fastest time.Duration // the shortest time of any frame, which stands for the disk's latency

	// These fields describe the current window.
	began     time.Duration
	transfer  time.Duration          // the time of the frames beyond fastest
	journaled map[*commitlog.Log]int // bytes
	direct    atomic.Int64           // bytes that logs have synced themselves

	wasSaturated bool                   // in the previous window; one window alone may be due to a single stall
	streams      map[*commitlog.Log]int // the logs that bypass the journal
	until        time.Duration          // when they return to it
	journalRate  float64                // bytes per second before they left it
}

func (s *streamDetector) isStream(log *commitlog.Log) bool { return s.streams[log] > 0 }

// recordFrame records how long it took to write and sync a frame.
func (s *streamDetector) recordFrame(took time.Duration) {
	if s.fastest == 0 || took < s.fastest {
		s.fastest = took
	}
	s.transfer += took - s.fastest
}

// update chooses the streams again if the current window has ended.
func (s *streamDetector) update(now time.Duration) {
	elapsed := now - s.began
	if elapsed < streamWindow {
		return
	}

	total := int(s.direct.Swap(0))
	for _, bytes := range s.journaled {
		total += bytes
	}
	rate := float64(total) / elapsed.Seconds()
	saturated := rate >= saturatedRate && s.transfer.Seconds() >= saturatedShare*elapsed.Seconds()

	switch {
	case len(s.streams) > 0:
		// A clearly lower rate means that the load has fallen, or that the disk is limited by its latency after all.
		if now >= s.until || rate < 0.8*s.journalRate {
			s.streams = nil
		}
		saturated = false
	case saturated && s.wasSaturated:
		s.streams = maps.Clone(s.journaled)
		maps.DeleteFunc(s.streams, func(_ *commitlog.Log, bytes int) bool { return bytes < total/maxStreams })
		s.until, s.journalRate = now+streamPeriod, rate
	}

	s.began, s.transfer, s.wasSaturated = now, 0, saturated
	clear(s.journaled)
}
