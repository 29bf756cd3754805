package tiering

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// maxDownloads and downloadMemory limit the concurrent download tasks and the records that they hold.
	maxDownloads   = 8
	downloadMemory = 256 << 20
	// reportIntervals is the number of Config.Interval periods after which a complete replica is reported again.
	reportIntervals = 5
)

var errNoSpace = errors.New("the download is paused, because the disk is too full for the remaining records and the producers; " +
	"free up space or reassign the partition")

// download is the progress of a replica that is being restored.
type download struct {
	// remaining is the approximate size of the records that are not local. It is valid if measured is set.
	remaining int64
	measured  bool
	// rejectedBytes is the size of the last download that did not fit.
	rejectedBytes int64
	// The replica was last reported as complete at reportedAt, in reportedEpoch of the partition.
	reportedAt    time.Time
	reportedEpoch int32
}

// replicaStarted implements replica.Options.Started.
func (m *Manager) replicaStarted(part *replica.Partition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.partitionLocked(metadata.PartitionID{TopicID: part.TopicID(), Partition: part.Number()}); p != nil {
		m.enqueueLocked(p)
		m.scheduleScanLocked()
	}
}

// wantsDownload reports whether the replicas of a topic that is being restored download it.
func wantsDownload(topic string, restore metadata.Restore) bool {
	return !restore.Lazy || metadata.InternalTopic(topic)
}

// recoveryProblem returns the problem of a leader that is waiting for its remote log. Every restored partition starts like that,
// so it has none until an attempt has failed.
func recoveryProblem(view *partitionView) error {
	switch restored, err := view.replica.Starting(); {
	case view.remote.Stale():
		return errStale
	case err != nil:
		return fmt.Errorf("%w: %w", errRecovering, err)
	case !restored:
		return errRecovering
	}
	return nil
}

// planDownload queues the next step of a replica that is being restored.
func (m *Manager) planDownload(view *partitionView) {
	task := &queuedTask{part: view.part, kind: downloadTask, urgent: metadata.InternalTopic(view.part.topic.name)}
	switch {
	case view.replica.Downloaded():
		m.mu.Lock()
		state := &view.part.download
		state.remaining, state.measured = 0, true
		// The report is repeated for a new partition epoch, and at intervals because sendReports drops it after a failure.
		due := state.reportedEpoch != view.partitionEpoch || m.o.Sched.Since(state.reportedAt) >= reportIntervals*m.config.Interval
		m.mu.Unlock()
		if due {
			task.run = m.confirmDownload
			m.queue(task)
		}
	case canDownload(view) && wantsDownload(view.part.topic.name, view.restore):
		task.bytes = min(view.remote.Bytes, int64(m.o.SegmentBytes), downloadMemory)
		task.run = m.download
		m.queue(task)
	}
}

// canDownload reports whether the replica has reached the remote end and lacks earlier records. It may already have applied the
// removal of the view's pointer.
func canDownload(view *partitionView) bool {
	return !view.log.Unused() && view.log.EndOffset() >= view.remote.EndOffset &&
		view.log.LocalStartOffset() > max(view.log.StartOffset(), view.remote.StartOffset)
}

// download adds the newest remote records that are not local to the local log.
func (m *Manager) download(view *partitionView) (*update, error) {
	first := view.log.LocalStartOffset()
	cfg := view.log.Config()
	m.mu.Lock()
	rejectedBytes := view.part.download.rejectedBytes
	m.mu.Unlock()

	switch {
	case !canDownload(view):
		return nil, errConflict
	case first > view.remote.EndOffset:
		return nil, fmt.Errorf("offsets %d to %d: %w", view.remote.EndOffset, first-1, errGap)
	case !view.replica.Admit(0), !m.hasRoom(view, max(rejectedBytes, 1)):
		// Without space for the size that did not fit last time, the same records would be fetched again in vain.
		return nil, errNoSpace
	}

	prefix, remaining, err := m.remoteLog(view).Prefix(m.ctx, first, min(cfg.SegmentBytes, int64(m.o.SegmentBytes)), cfg.SegmentMs)
	if err != nil {
		return nil, err
	}

	bytes := 0
	for _, run := range prefix.Batches {
		bytes += len(run)
	}

	// The space must also suffice for what other downloads are writing.
	allBytes := m.prepending.Add(int64(bytes))
	defer m.prepending.Add(-int64(bytes))
	if !m.hasRoom(view, allBytes) || !view.replica.Admit(bytes) {
		m.mu.Lock()
		defer m.mu.Unlock()
		view.part.download.rejectedBytes = int64(bytes)
		return nil, errNoSpace
	}

	switch err := view.replica.Prepend(prefix); {
	case errors.Is(err, commitlog.ErrSegmentsChanged), errors.Is(err, commitlog.ErrClosed):
		return nil, errConflict
	case err != nil:
		return nil, err
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	view.part.download.remaining, view.part.download.measured = remaining, true
	view.part.download.rejectedBytes = 0
	m.enqueueLocked(view.part) // for the next segment, or the report
	return nil, nil
}

// hasRoom reports whether a download leaves enough space for producers. Clients need the internal topics in any case.
func (m *Manager) hasRoom(view *partitionView, bytes int64) bool {
	if m.o.Space == nil || metadata.InternalTopic(view.part.topic.name) {
		return true
	}
	room, known := m.o.Space(view.log.Dir())
	return !known || bytes <= room
}

// confirmDownload syncs a complete replica and queues its report to the controller. The view's partition epoch was read first, so
// the log was complete in that epoch.
func (m *Manager) confirmDownload(view *partitionView) (*update, error) {
	if ok, err := view.replica.ConfirmDownload(); !ok {
		return nil, cmp.Or(err, errConflict)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	view.part.download.reportedAt, view.part.download.reportedEpoch = m.o.Sched.Now(), view.partitionEpoch

	key := view.part.key
	m.reports = append(m.reports, controller.Download{TopicID: key.TopicID, Partition: key.Partition, PartitionEpoch: view.partitionEpoch})
	if !m.reporting {
		m.reporting = true
		m.startLocked(m.sendReports)
	}
	return nil, nil
}

// sendReports sends the queued reports, one request at a time. After a failure it drops them, because the scanner repeats them.
func (m *Manager) sendReports() {
	for failed := false; ; {
		m.mu.Lock()
		n := min(len(m.reports), controller.MaxDownloads)
		if n == 0 || failed || m.ctx.Err() != nil {
			m.reports, m.reporting = nil, false
			m.mu.Unlock()
			return
		}
		report := controller.DownloadReport{Partitions: m.reports[:n:n]}
		m.reports = m.reports[n:]
		m.mu.Unlock()

		failed = m.changeStorage(controller.ReportDownloads, report) != nil
	}
}

// changeStorage is callController for an operation without a result.
func (m *Manager) changeStorage(operation string, arguments any) error {
	return m.callController(operation, arguments, nil)
}

// callController runs an operation of a ChangeStorage request on the active controller.
func (m *Manager) callController(operation string, arguments, result any) error {
	if m.o.ChangeStorage == nil {
		return wire.UnsupportedVersion
	}
	client := controller.StorageClient{BrokerID: m.o.BrokerID, BrokerEpoch: m.o.BrokerEpoch, Send: m.o.ChangeStorage}
	return client.Call(operation, arguments, result)
}

// RestoreStatus returns this broker's view of the restores that are not finished. It does not access the store.
func (m *Manager) RestoreStatus() (status adminapi.RestoreStatus) {
	image, all := m.snapshots()
	restore := image.Restore()

	for range image.SuspendedTopics() {
		status.SuspendedTopics++
	}
	status.WithheldSchedule = len(image.Config(metadata.WithheldResource, metadata.WithheldSchedule)) > 0
	for name, id := range image.Config(metadata.WithheldResource, metadata.WithheldTables) {
		if t := image.TopicByName(name); t != nil && t.ID.String() == id {
			status.WithheldTables = append(status.WithheldTables, name)
		}
	}
	slices.Sort(status.WithheldTables)

	for key := range image.RemoteLogs() {
		if image.Restoring(key.TopicID, key.Partition) {
			status.Partitions++
		}
	}

	// Only one problem is reported. That of the store comes first, then that of the first partition, and then the copier's.
	var problem error
	for i := range all {
		snap := &all[i]
		if !snap.restoring && !restore.NeedsSource() {
			continue
		}

		if snap.restoring && wantsDownload(snap.topic, restore) {
			if snap.download.measured {
				snap.remote.Bytes = min(snap.remote.Bytes, snap.download.remaining)
			}
			status.DownloadBytes += snap.remote.Bytes
		}

		if d := m.storage.Log(image.Storage().ID, snap.key, snap.remote).Damage(); d != nil {
			snap.problem = d
		}
		if problem == nil && snap.problem != nil {
			problem = fmt.Errorf("partition %s-%d: %w", snap.topic, snap.key.Partition, snap.problem)
		}
	}

	if restore.NeedsSource() || !restore.HoldID.IsZero() {
		status.SourceURL, status.BackupTimeMs, status.Lazy = restore.SourceURL, restore.BackupTimeMs, restore.Lazy
		m.mu.Lock()
		status.CopyBytes = m.copier.remaining
		problem = cmp.Or(problem, m.copier.err)
		m.mu.Unlock()
	}

	if _, err := m.storeFailure(); err != nil && (status.Partitions > 0 || restore.NeedsSource()) {
		problem = err
	}
	if problem != nil {
		status.Error = problem.Error()
	}
	return status
}
