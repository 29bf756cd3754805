package tiering

import (
	"context"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

const (
	// expiryWorkers and expiryTimeout limit the reads of manifests for one call of RestoreExpiry.
	expiryWorkers = 16
	expiryTimeout = 20 * time.Second
)

// RestoreExpiry returns what retention would delete from the restored partitions that this broker leads, if it were resumed now.
func (m *Manager) RestoreExpiry() (result adminapi.RestoreExpiry) {
	type led struct {
		key   metadata.PartitionID
		topic int // index in result.Topics
	}

	var partitions []led
	image := m.currentImage()
	for id := range image.SuspendedTopics() {
		t := image.TopicByID(id)
		settings := m.o.Settings(image, t.Name)
		if !settings.Delete || (settings.RetentionMs < 0 && settings.RetentionBytes < 0) {
			continue
		}

		for number, p := range t.Partitions() {
			if p.Leader == m.o.BrokerID {
				partitions = append(partitions, led{metadata.PartitionID{TopicID: id, Partition: number}, len(result.Topics)})
			}
		}
		result.Topics = append(result.Topics, adminapi.ExpiringTopic{
			Topic: t.Name, RetentionMs: settings.RetentionMs, RetentionBytes: settings.RetentionBytes, Partitions: t.PartitionCount(),
		})
	}

	ctx, cancel := m.withTimeout(expiryTimeout)
	defer cancel()
	var mu sync.Mutex
	_ = m.o.Sched.Parallel(len(partitions), expiryWorkers, func(i int) error {
		// A partition that cannot be read is reported as unchecked.
		if segments, final, err := m.retainedSegments(objstore.WithRetries(ctx), image, partitions[i].key); err == nil {
			mu.Lock()
			defer mu.Unlock()
			t := &result.Topics[partitions[i].topic]
			countExpired(t, segments, m.o.Sched.WallMs())
			if final {
				t.Checked++
			}
		}
		return ctx.Err()
	})
	return result
}

// retainedSegments returns the units in which retention deletes a partition's records, oldest first and without overlaps. They are
// not final during a download, which may split them.
func (m *Manager) retainedSegments(
	ctx context.Context, image *metadata.Image, key metadata.PartitionID,
) (segments []commitlog.SegmentInfo, final bool, _ error) {
	part, err := m.o.Find(image, key.TopicID, key.Partition)
	if err != nil || part.Log() == nil {
		return nil, false, err
	}

	remote, _ := image.RemoteLog(key.TopicID, key.Partition)
	next := remote.StartOffset // the first offset that has not been counted
	final = true
	if image.Restoring(key.TopicID, key.Partition) {
		final = part.Downloaded()
		if final {
			remote = metadata.RemoteLog{} // the local log has everything
		}
	}

	var local []commitlog.SegmentInfo
	if !part.Log().Unused() {
		if local, err = part.Log().Segments(); err != nil {
			return nil, false, err
		}
		next = max(next, part.Log().StartOffset())
	}

	// add appends the part of a segment from next on.
	add := func(s commitlog.SegmentInfo) {
		if s.End <= max(next, s.Base) {
			return
		}
		if s.Base < next && len(segments) > 0 { // the rest has been counted as part of the remote log
			s.Bytes = s.Bytes * (s.End - next) / (s.End - s.Base)
		}
		s.Base, next = max(s.Base, next), s.End
		segments = append(segments, s)
	}

	for s, err := range m.storage.Log(image.Storage().ID, key, remote).Segments(ctx) {
		if err != nil {
			return nil, false, err
		}
		add(commitlog.SegmentInfo{Base: s.Base, End: s.End, Bytes: s.Bytes, MaxTimestampMs: s.MaxTimestamp})
	}
	for _, s := range local {
		add(s)
	}
	return segments, final, nil
}

// countExpired adds one partition's segments to its topic.
func countExpired(total *adminapi.ExpiringTopic, segments []commitlog.SegmentInfo, nowMs int64) {
	var following int64
	for _, s := range segments {
		following += s.Bytes
		total.Offsets += s.End - s.Base
	}

	l := localLayout{nowMs: nowMs}
	for _, s := range segments {
		following -= s.Bytes
		if !l.breaches(limits{ms: total.RetentionMs, bytes: total.RetentionBytes}, s.MaxTimestampMs, following) {
			return
		}
		total.ExpiredOffsets += s.End - s.Base
		total.ExpiredBytes += s.Bytes
	}
}
