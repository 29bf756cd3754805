package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

const (
	// uploadMemory limits the total size of the segments that are being built and uploaded.
	uploadMemory = 256 << 20
	// commitPoll is how often a leader checks whether a checkpoint offset has been committed.
	commitPoll = 5 * time.Millisecond
	// rewriteDays is the age at which the backup of a compacted log is replaced if it has records that compaction has removed.
	rewriteDays = 7
)

var (
	errDeposed = errors.New("its leader has changed")
	// errCompacted means that a manifest cannot be extended. A missed tombstone would revive its key, and a missed marker could
	// change the outcome of a transaction.
	errCompacted = errors.New("compaction has removed records that are not in the previous backup")
)

// source is a pinned log that is uploaded up to End.
type source struct {
	*replica.Mark
	s *session
}

// forEach calls fn for all entries, on several goroutines.
func (s *session) forEach(entries []entry, fn func(*entry)) {
	_, cfg := s.m.current()
	_ = s.m.o.Sched.Parallel(len(entries), cfg.Uploads, func(i int) error {
		fn(&entries[i])
		return nil
	})
}

// uploadBacklog extends the given manifests by full segments, and returns those that it has extended. It ignores failures, because
// the upload to the checkpoint deals with them.
func (s *session) uploadBacklog(entries []entry) []entry {
	m := s.m
	deadline := m.o.Sched.Now().Add(m.o.Timing.Backlog)
	s.forEach(entries, func(e *entry) {
		before := e.Log
		image, _ := m.current()
		if p, err := m.o.Replicas().FindByID(image, e.Key.TopicID, e.Key.Partition); err == nil {
			s.uploadBacklogOf(p, e, deadline)
		}
		// A manifest that has not grown is emptied, which drops it from the result.
		if e.Log == before {
			e.Log = metadata.RemoteLog{}
		}
	})
	return slices.DeleteFunc(entries, func(e entry) bool { return e.Log.Empty() })
}

// uploadBacklogOf extends saved while a full segment is waiting. It takes a new pin for each segment, so that a long backlog does not
// hold up retention.
func (s *session) uploadBacklogOf(partition *replica.Partition, saved *entry, deadline time.Time) {
	m := s.m
	// A replica cannot lead while its recovery from the store is pending, and the recovery has no timer of its own.
	partition.ResumeRecovery()
	epoch, leads := partition.Leads()
	if s.ctx.Err() != nil || !leads || partition.Log().Unused() {
		return
	}
	// Logs are loaded here, so that the later steps are short.
	if partition.Log().Load() != nil {
		return
	}

	// The end is fixed at the start, so that the loop finishes although producers keep writing.
	end := partition.HighWatermark()
	for partition.Log().Size() >= m.storage.SegmentBytes() && s.pace() == nil {
		pin, err := partition.Log().Pin()
		if err != nil {
			return
		}
		src := source{Mark: &replica.Mark{Partition: partition, Pin: pin, Epoch: epoch, End: end}, s: s}
		src.Remote, src.HasRemote = partition.Remote()
		more := src.uploadFullSegment(saved, deadline)
		pin.Release()
		if !more {
			return
		}
	}
}

// uploadFullSegment extends saved by one segment if that many records are waiting, and reports whether it has.
func (src source) uploadFullSegment(saved *entry, deadline time.Time) bool {
	m := src.s.m
	if src.compacted() || src.Pin.Start >= src.End {
		return false // a compacted log must be uploaded under a single pin
	}

	// Of the previous manifest and the one that needs no backup, the one that reaches further is extended.
	next := src.fresh(saved.Key)
	if src.mismatch(saved.Log) == "" && saved.Log.EndOffset > next.Log.EndOffset {
		next = *saved
	}

	base, limit := next.Log, m.storage.SegmentBytes()
	if bytes, err := src.Pin.Bytes(base.EndOffset, src.End, limit); err != nil || bytes < limit {
		return false
	}
	if m.o.Sched.Now().After(deadline) {
		// The coordinator saves the progress, and continues in another attempt.
		m.update(func() { src.s.response.progress.More = true })
		return false
	}

	if src.checkManifest(base) != nil {
		return false
	}
	requireDense := !src.isPointer(base)
	if src.uploadSegment(&next, requireDense) != nil {
		return false
	}
	*saved = next
	src.offerToPointer(base, next)
	return true
}

// uploadAll uploads the given partitions up to the checkpoint, releases all pins, and returns what the store now has of them.
func (s *session) uploadAll(entries []entry) []entry {
	m := s.m
	m.mu.Lock()
	checkpoint := s.checkpoint
	m.mu.Unlock()
	defer checkpoint.Release()
	// The deadline limits the waits for checkpoint offsets to be committed, not the uploads.
	deadline := m.o.Sched.Now().Add(m.o.Timing.Wait)

	// The logs that are not uploaded are released at once.
	wanted := make(map[metadata.PartitionID]bool, len(entries))
	for i := range entries {
		wanted[entries[i].Key] = true
	}
	marks := make(map[metadata.PartitionID]*replica.Mark, len(entries))
	for i := range checkpoint.Marks {
		if mark := &checkpoint.Marks[i]; wanted[mark.Partition.Key()] && mark.Epoch >= 0 {
			marks[mark.Partition.Key()] = mark
		} else {
			mark.Release()
		}
	}

	// Compacted logs go first, because the cleaner waits for their pins.
	front := 0
	for i, e := range entries {
		if mark := marks[e.Key]; mark != nil && (source{mark, s}).compacted() {
			entries[front], entries[i] = e, entries[front]
			front++
		}
	}

	s.forEach(entries, func(e *entry) {
		mark := marks[e.Key]
		e.Complete = false
		if mark == nil {
			return
		}

		err := source{mark, s}.uploadToCheckpoint(e, deadline)
		mark.Release()
		if err != nil {
			mark.Partition.Report(err) // a disk failure or a corrupt log concerns more than the backup
			cause := cmp.Or(context.Cause(s.ctx), err)
			s.noteProblem(fmt.Errorf("failed to upload %s-%d: %w", mark.Partition.Topic(), e.Key.Partition, cause))
			return
		}

		e.Complete = true
		s.noteProgress(1, 0)
	})
	return entries
}

// noteProblem records why an upload has failed, unless the step already has a reason.
func (s *session) noteProblem(err error) {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	s.response.problem = cmp.Or(s.response.problem, err.Error())
}

func (s *session) noteProgress(partitions int32, bytes int64) {
	s.m.o.Metrics.Backup.UploadedBytes.Add(bytes)
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	s.response.progress.Partitions += partitions
	s.response.progress.Bytes += bytes
	s.progressAt = s.m.o.Sched.Now()
}

// pace waits for the upload throttle.
func (s *session) pace() error {
	for throttle := s.m.o.Tiering.Throttle(); s.ctx.Err() == nil && throttle.Delay() > 0; {
		s.m.o.Sched.Sleep(s.ctx, min(throttle.Delay(), s.m.o.Timing.Poll)) // the rate may change
	}
	return context.Cause(s.ctx)
}

// uploadToCheckpoint replaces saved, the partition's previous manifest, by one that ends at the checkpoint. After an error, saved is the
// furthest that the store has.
func (src source) uploadToCheckpoint(saved *entry, deadline time.Time) error {
	if err := src.awaitCommit(deadline); err != nil {
		return err
	}

	next := *saved
	extended, err := src.extendPrevious(&next)
	if _, damaged := errors.AsType[*remotelog.DamageError](err); damaged {
		src.s.m.o.Log.Warn("The previous backup of a partition is damaged; uploading it again", "topic", src.Partition.Topic(),
			"partition", saved.Key.Partition, "err", err)
		*saved, extended = entry{Key: saved.Key}, false
	}

	if !extended {
		next = src.fresh(saved.Key)
		err = src.extend(&next, false)
		if _, damaged := errors.AsType[*remotelog.DamageError](err); damaged && src.HasRemote {
			// This upload has used no earlier backup, so the damage is in the partition's own remote log.
			err = fmt.Errorf("%w; %w", err, errRemoteDamage)
		}
	}

	if err == nil || next.Log.EndOffset > saved.Log.EndOffset {
		*saved = next
	}
	return err
}

// awaitCommit waits until the records up to the checkpoint are committed.
func (src source) awaitCommit(deadline time.Time) error {
	if src.Committed {
		return src.check()
	}

	for src.End > src.Pin.Start && src.Partition.HighWatermark() < src.End {
		if err := src.check(); err != nil {
			return err
		}
		if src.s.m.o.Sched.Now().After(deadline) {
			return fmt.Errorf("offset %d has not been committed; check the partition's in-sync replicas", src.End-1)
		}
		src.s.m.o.Sched.Sleep(src.s.ctx, commitPoll)
	}

	// The high watermark proves the commit only if this broker still leads in the epoch of the checkpoint.
	err := src.check()
	src.Committed = err == nil
	return err
}

// check returns nil if everything that has been read so far was the leader's log at the checkpoint.
// Committed records remain valid when the leadership moves, unless an unclean election truncates them.
func (src source) check() error {
	if src.Committed {
		return cmp.Or(context.Cause(src.s.ctx), src.Pin.CheckBelow(src.End))
	}
	if epoch, leads := src.Partition.Leads(); !leads || epoch != src.Epoch {
		return errDeposed
	}
	return cmp.Or(context.Cause(src.s.ctx), src.Pin.Check())
}

// compacted reports whether the cleaner may remove records. The cleaner skips a partition that has a manifest pointer.
func (src source) compacted() bool { return src.Pin.Config().Compact && !src.HasRemote }

func (src source) log(p metadata.RemoteLog) remotelog.Log {
	return src.s.m.storage.Log(src.s.id.StorageID, src.Partition.Key(), p)
}

// fresh returns the manifest that needs no previous backup: the partition's pointer, or else an empty one.
func (src source) fresh(key metadata.PartitionID) entry {
	e := entry{Key: key, Log: emptyLog(src.Pin.Start), RewrittenMs: src.s.m.nowMs()}
	if src.HasRemote && src.Remote.EndOffset >= src.Pin.Start {
		e.Log = src.Remote
		e.Log.Version = 0
	}
	return e
}

// isPointer reports whether p has the same manifest and end as the partition's manifest pointer.
func (src source) isPointer(p metadata.RemoteLog) bool {
	return src.HasRemote && p.Manifest == src.Remote.Manifest && p.EndOffset == src.Remote.EndOffset
}

// mismatch returns why the local log does not continue a previous backup, or "".
func (src source) mismatch(previous metadata.RemoteLog) string {
	switch {
	case previous.Empty():
		return "there is none"
	case previous.EndOffset > src.End:
		return "the log is shorter"
	case previous.EndOffset <= src.Pin.Start:
		return "retention has overtaken it"
	case src.Pin.EpochAt(previous.EndOffset-1) != previous.LastEpoch:
		return "the log has diverged"
	}
	return ""
}

// extendPrevious extends the manifest of a previous backup. It returns false if that is impossible or wasteful, and the caller should start
// a new manifest. With any error other than errCompacted, it returns true.
func (src source) extendPrevious(saved *entry) (extended bool, err error) {
	previous := saved.Log
	behindLogStart := previous.EndOffset <= src.Pin.Start
	behindPointer := src.HasRemote && previous.EndOffset <= src.Remote.EndOffset
	if previous.Empty() || behindLogStart || behindPointer {
		return false, nil // routine, for example because Kafka Streams purges its repartition topics
	}
	if reason := src.mismatch(previous); reason != "" {
		src.s.m.o.Log.Warn("The previous backup of a partition cannot be extended, because "+reason+"; starting a new manifest",
			"topic", src.Partition.Topic(), "partition", saved.Key.Partition, "backupEndOffset", previous.EndOffset,
			"logStartOffset", src.Pin.Start, "highWatermark", src.End)
		return false, nil
	}

	if src.compacted() {
		rewrite, err := src.needsRewrite(saved)
		if err != nil {
			return true, err
		}
		if rewrite {
			return false, nil
		}
	}

	err = src.extend(saved, true)
	return !errors.Is(err, errCompacted), err
}

// needsRewrite reports whether a compacted log must be uploaded again, or should be because its backup has many removed records.
func (src source) needsRewrite(saved *entry) (bool, error) {
	previous, m := saved.Log, src.s.m
	if previous.Bytes > 0 && previous.Bytes >= 2*src.Pin.Size() {
		return true, nil // a new manifest would be at most half as large
	}

	if m.nowMs()-saved.RewrittenMs >= rewriteDays*m.o.Timing.Day.Milliseconds() {
		if local, err := src.Pin.Bytes(src.Pin.Start, previous.EndOffset, math.MaxInt64); err != nil || local < previous.Bytes {
			return true, err
		}
	}

	dense, err := src.Pin.Dense(previous.EndOffset, src.End)
	return !dense, err
}

// extend makes saved cover the log from its start to the checkpoint. If requireDense is set, it fails with errCompacted unless each new
// offset has its record.
func (src source) extend(saved *entry, requireDense bool) error {
	s, base := src.s, saved.Log
	if base.EndOffset > src.End {
		return fmt.Errorf("the remote log ends at offset %d, beyond the checkpoint", base.EndOffset)
	}

	trimmed, err := src.log(base).WithStart(s.ctx, max(src.Pin.Start, src.Remote.StartOffset))
	if err != nil {
		return err
	}
	saved.Log = trimmed

	if saved.Log.EndOffset == src.End {
		return src.check()
	}

	if err := src.checkManifest(saved.Log); err != nil {
		return err
	}
	for saved.Log.EndOffset < src.End {
		if err := src.uploadSegment(saved, requireDense); err != nil {
			return err
		}
	}
	src.offerToPointer(base, *saved)
	return nil
}

// checkManifest returns a *remotelog.DamageError if a manifest is missing or corrupt in the store. An upload would not notice, because
// it takes the manifest from the cache.
func (src source) checkManifest(p metadata.RemoteLog) error {
	// The first step of the iteration reads the manifest. The other segments are left to the verification.
	for _, err := range src.log(p).StoredSegments(src.s.ctx) {
		return err
	}
	return nil
}

// uploadSegment extends saved by one segment. See extend for requireDense.
func (src source) uploadSegment(saved *entry, requireDense bool) error {
	s, m := src.s, src.s.m
	from := saved.Log.EndOffset
	bytes, err := src.Pin.Bytes(from, src.End, m.storage.SegmentBytes())
	if err = cmp.Or(err, s.pace()); err != nil {
		return err
	}
	m.o.Tiering.Throttle().Take(int(bytes))

	// An upload that would be the only one is admitted whatever its size.
	var image *metadata.Image
	reserved := m.await(s.ctx, 0, func() bool {
		image = m.image
		if m.uploadBytes > 0 && m.uploadBytes+bytes > uploadMemory {
			return false
		}
		m.uploadBytes += bytes
		return true
	})
	if !reserved {
		return context.Cause(s.ctx)
	}
	defer m.update(func() { m.uploadBytes -= bytes })

	upload := src.log(saved.Log).UploadMerging
	if image.Restoring(saved.Key.TopicID, saved.Key.Partition) {
		upload = src.log(saved.Log).Upload // the replicas are downloading the existing segments
	}
	next, err := upload(s.ctx, src.Pin, src.End, s.id.Probe.Generation)
	if err == nil && requireDense {
		// The topic may have been compacted under an earlier config, or on another replica.
		var dense bool
		if dense, err = src.Pin.Dense(from, next.EndOffset); err == nil && !dense {
			err = errCompacted
		}
	}
	// A failed check takes precedence, because a log that has changed during the upload can cause the other errors.
	if err = cmp.Or(src.check(), err); err != nil {
		return err
	}

	s.noteProgress(0, max(0, next.Bytes-saved.Log.Bytes))
	saved.Log = next
	return nil
}

// offerToPointer saves tiered storage from uploading the same records again.
func (src source) offerToPointer(base metadata.RemoteLog, next entry) {
	if src.isPointer(base) {
		src.s.m.o.Tiering.ExtendRemoteLog(src.s.ctx, next.Key, src.Epoch, base, next.Log)
	}
}
