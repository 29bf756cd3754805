package tiering

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// manifestSummary is what the leader has read from the manifest of one pointer version.
type manifestSummary struct {
	version  int64
	segments int64
	oldest   remotelog.Segment
}

// oldestExpired reports whether the oldest remote segment is known to be beyond retention.
func oldestExpired(view *partitionView, layout *localLayout) bool {
	oldest := &view.manifest.oldest
	if view.remote.Empty() || view.manifest.version != view.remote.Version {
		return false
	}

	_, local := layout.localOnly()
	return layout.breaches(view.policy.total, oldest.MaxTimestamp, view.remote.Bytes-oldest.Bytes+local)
}

// mayExpire reports whether expire has work besides what oldestExpired finds. It does not access the store.
func mayExpire(view *partitionView, layout *localLayout) bool {
	switch {
	case view.log.StartOffset() > layout.start: // the pointer lacks this replica's start offset
		return true
	case view.remote.Empty():
		return layout.expiredLocally(&view.policy) > layout.start
	}
	return view.manifest.version != view.remote.Version // the summary is outdated
}

// expire applies retention.ms and retention.bytes to the remote log and the local records beyond it. It also commits a
// start offset that this replica had reached before the partition was tiered.
func (m *Manager) expire(view *partitionView) (*update, error) {
	if !view.leads {
		return nil, errConflict
	}

	layout, err := m.layout(view)
	if err != nil {
		return nil, err
	}

	log, counts := m.remoteLog(view), view.part.topic.counts
	start, expired, err := m.expiredBefore(view, layout)
	var next metadata.RemoteLog
	if err == nil {
		next, err = log.WithStart(m.ctx, max(start, view.log.StartOffset()))
	}
	if err != nil {
		counts.DeleteErrors.Inc()
		return nil, fmt.Errorf("failed to read the manifest: %w", err)
	}

	if next.StartOffset == layout.start {
		return nil, nil
	}

	counts.DeleteRequests.Add(expired)
	m.o.Log.Info("Incrementing the log start offset due to retention", "topic", view.replica.Topic(), "partition", view.part.key.Partition,
		"logStartOffset", next.StartOffset, "remoteSegments", expired)
	return view.replaceWith(next, noObjects), nil
}

// expiredBefore returns the log start offset that retention allows, and the number of remote segments below it. It also
// updates the partition's summary.
func (m *Manager) expiredBefore(view *partitionView, layout *localLayout) (start, expired int64, err error) {
	log := m.remoteLog(view)
	found := manifestSummary{version: view.remote.Version}
	if found.segments, err = log.SegmentCount(m.ctx); err != nil {
		return 0, 0, err
	}

	start = layout.start
	_, following := layout.localOnly()
	following += view.remote.Bytes
	for segment, err := range log.Segments(m.ctx) {
		if err != nil {
			return 0, 0, err
		}
		if expired == 0 {
			found.oldest = segment
		}
		following -= segment.Bytes
		if !layout.breaches(view.policy.total, segment.MaxTimestamp, following) {
			break
		}
		start = segment.End
		expired++
	}

	// Retention deletes from the start of the log, so local records expire only after the whole remote log.
	if start == layout.remoteEnd {
		start = layout.expiredLocally(&view.policy)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	view.part.manifest = found
	return start, expired, nil
}
