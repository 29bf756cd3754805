package tiering

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// summary is what the leader has read from the manifest of one pointer version.
type summary struct {
	version  int64
	segments int64
	oldest   remotelog.Segment
}

// oldestExpired reports whether the oldest remote segment is known to be beyond retention.
func oldestExpired(v *view, l *layout) bool {
	oldest := &v.manifest.oldest
	if v.remote.Empty() || v.manifest.version != v.remote.Version {
		return false
	}

	_, local := l.localOnly()
	return l.breaches(v.policy.total, oldest.MaxTimestamp, v.remote.Bytes-oldest.Bytes+local)
}

// mayExpire reports whether expire has work besides what oldestExpired finds. It does not access the store.
func mayExpire(v *view, l *layout) bool {
	switch {
	case v.log.StartOffset() > l.start: // the pointer lacks this replica's start offset
		return true
	case v.remote.Empty():
		return l.expiredLocally(&v.policy) > l.start
	}
	return v.manifest.version != v.remote.Version // the summary is outdated
}

// expire applies retention.ms and retention.bytes to the remote log and the local records beyond it. It also commits a
// start offset that this replica had reached before the partition was tiered.
func (m *Manager) expire(v *view) (*update, error) {
	if !v.leads {
		return nil, errConflict
	}

	l, err := m.layout(v)
	if err != nil {
		return nil, err
	}

	log, counts := m.remoteLog(v), v.p.topic.counts
	start, expired, err := m.expiredBefore(v, l)
	var next metadata.RemoteLog
	if err == nil {
		next, err = log.WithStart(m.ctx, max(start, v.log.StartOffset()))
	}
	if err != nil {
		counts.DeleteErrors.Inc()
		return nil, fmt.Errorf("failed to read the manifest: %w", err)
	}

	if next.StartOffset == l.start {
		return nil, nil
	}

	counts.DeleteRequests.Add(expired)
	m.o.Log.Info("Incrementing the log start offset due to retention", "topic", v.replica.Topic(), "partition", v.p.key.Partition,
		"logStartOffset", next.StartOffset, "remoteSegments", expired)
	return v.replaceWith(next, noObjects), nil
}

// expiredBefore returns the log start offset that retention allows, and the number of remote segments below it. It also
// updates the partition's summary.
func (m *Manager) expiredBefore(v *view, l *layout) (start, expired int64, err error) {
	log, found := m.remoteLog(v), summary{version: v.remote.Version}
	if found.segments, err = log.SegmentCount(m.ctx); err != nil {
		return 0, 0, err
	}

	start = l.start
	_, following := l.localOnly()
	following += v.remote.Bytes
	for s, err := range log.Segments(m.ctx) {
		if err != nil {
			return 0, 0, err
		}
		if expired == 0 {
			found.oldest = s
		}
		following -= s.Bytes
		if !l.breaches(v.policy.total, s.MaxTimestamp, following) {
			break
		}
		start, expired = s.End, expired+1
	}

	// Retention deletes from the start of the log, so local records expire only after the whole remote log.
	if start == l.remoteEnd {
		start = l.expiredLocally(&v.policy)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	v.p.manifest = found
	return start, expired, nil
}
