package tiering

import (
	"github.com/brolga-io/brolga/internal/model/cleanup"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ExplainCleanup notes when the oldest records of a partition that this broker leads expire, when their local copy is deleted, and what
// that waits for. It does not access the store, and says nothing about a partition that is neither tiered nor being restored.
func (m *Manager) ExplainCleanup(note cleanup.Note, key metadata.PartitionID) error {
	var part *partition
	m.mu.Lock()
	if t := m.topics[key.TopicID]; t != nil {
		part = t.partitions[key.Partition]
	}
	m.mu.Unlock()
	if part == nil {
		return nil
	}

	view, _ := m.view(part) // a pointer that is one update behind will do
	if !view.leads {
		return wire.NotLeaderOrFollower
	}
	layout, err := m.layout(&view)
	if err != nil || len(layout.segments) == 0 {
		return err
	}

	policy, local := view.policy, layout.segments[0]
	oldestMs := local.MaxTimestampMs
	if !view.remote.Empty() {
		if view.manifest.segments == 0 { // the leader has yet to read the manifest
			return errRecovering
		}
		oldestMs = view.manifest.oldest.MaxTimestamp
	}
	note.Limits("", policy.total.ms, policy.total.bytes, oldestMs, layout.nowMs)
	if local.Bytes == 0 || policy.readOnly {
		return nil
	}

	note.Limits("local.", policy.local.ms, policy.local.bytes, local.MaxTimestampMs, layout.nowMs)
	if layout.lastStable < min(local.End, layout.highWatermark) {
		note(0, cleanup.OpenTransaction)
	}

	switch dueTo, _ := layout.uploadable(&policy); {
	case local.End <= layout.remoteEnd: // it has been uploaded
	case policy.copyDisabled:
		note(0, "Nothing is uploaded, because of remote.log.copy.disable=true.")
	case layout.active(&local):
		return view.log.ExplainRoll(note, "it is not uploaded before it expires locally", layout.nowMs)
	case dueTo > layout.remoteEnd:
		note(0, "An upload is pending, and the local segment is kept until it is done. "+
			"Check brolga storage status and remote.log.manager.copy.max.bytes.per.second.")
	default:
		note(0, "The oldest local segment is kept until it is uploaded, which waits until it is committed "+
			"and has reached remote.copy.lag.ms or remote.copy.lag.bytes.")
	}
	return nil
}
