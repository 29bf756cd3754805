package tiering

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// errGap is the problem of a leader whose local log starts after the end of the remote log.
var errGap = errors.New("records are missing between the remote log and this replica's local log; run brolga storage repair")

// errStale is the problem of a leader after a quorum recovery.
var errStale = errors.New("after a quorum recovery, the partition is unavailable until its leader has searched the store for uploads")

// errRecovering is the problem of a new leader whose log does not continue the remote log.
var errRecovering = errors.New("the partition is unavailable until its leader has read the end of the remote log")

// inspectionReport is the result of a partition's last inspection.
type inspectionReport struct {
	// backlog is the closed segments beyond the remote end, and due those of them that the leader should upload now.
	backlog, due   amount
	dueFrom, dueTo int64     // the offsets of the due segments
	dueSince       time.Time // when the oldest of them became due; set by setReport
	expired        bool      // the leader's oldest remote segment is beyond retention
	problem        error
}

type amount struct{ segments, bytes int64 }

// dueMark records when the offsets below an offset were first seen to be due.
type dueMark struct {
	offset int64
	at     time.Time
}

// maxDueMarks bounds the memory for a partition's upload lag. Beyond it, neighboring marks are merged.
const maxDueMarks = 32

// markDue updates marks for the offsets [from, to) that are due now.
func markDue(marks []dueMark, from, to int64, now time.Time) []dueMark {
	marks = slices.DeleteFunc(marks, func(m dueMark) bool { return m.offset <= from })

	switch n := len(marks); {
	case to <= from:
		return nil
	case n > 0 && marks[n-1].offset >= to:
		return marks
	case n == maxDueMarks:
		// The merged mark keeps the earlier time, so the lag is never underestimated.
		closest := 0
		for i := range n - 1 {
			if marks[i+1].at.Sub(marks[i].at) < marks[closest+1].at.Sub(marks[closest].at) {
				closest = i
			}
		}
		marks[closest].offset = marks[closest+1].offset
		marks = slices.Delete(marks, closest+1, closest+2)
	}

	return append(marks, dueMark{to, now})
}

// setReport replaces the partition's report.
func (m *Manager) setReport(p *partition, r inspectionReport) {
	m.mu.Lock()
	defer m.mu.Unlock()

	p.dueMarks = markDue(p.dueMarks, r.dueFrom, r.dueTo, m.o.Sched.Now())
	if len(p.dueMarks) > 0 {
		r.dueSince = p.dueMarks[0].at
	}

	if errors.Is(r.problem, errGap) && !errors.Is(p.report.problem, errGap) {
		m.o.Log.Error("Cannot upload", "topic", p.topic.name, "partition", p.key.Partition, "err", r.problem)
	}
	p.report = r
}

// snapshot is a copy of a partition's state, for use without the mutex.
type snapshot struct {
	key      metadata.PartitionID
	topic    string
	remote   metadata.RemoteLog
	leads    bool
	report   inspectionReport
	manifest manifestSummary
	problem  error
	damaged  bool
	// restoring is set if the topic is not tiered.
	restoring bool
	download  download
}

// snapshots returns the image and the state of all partitions, sorted by topic and number.
func (m *Manager) snapshots() (*metadata.Image, []snapshot) {
	m.mu.Lock()
	image := m.image
	var all []snapshot
	for _, t := range m.topics {
		for p := range maps.Values(t.partitions) {
			s := snapshot{key: p.key, topic: t.name, report: p.report, manifest: p.manifest, restoring: !t.tiered, download: p.download}
			s.problem, s.damaged = p.problem()
			all = append(all, s)
		}
	}
	m.mu.Unlock()

	for i := range all {
		s := &all[i]
		s.remote, _ = image.RemoteLog(s.key.TopicID, s.key.Partition)
		s.leads = image.TopicByID(s.key.TopicID).Partition(s.key.Partition).Leader == m.o.BrokerID
	}

	slices.SortFunc(all, func(a, b snapshot) int {
		return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.key.Partition, b.key.Partition))
	})
	return image, all
}

// reportedFailures is the number of consecutive failures at which a task counts as a problem. A single failure is
// normal, for example during a controller election.
const reportedFailures = 2

// problem returns why the partition makes no progress, and whether the cause is lost data.
func (p *partition) problem() (problem error, damaged bool) {
	switch {
	case errors.Is(p.report.problem, errStale) && p.tasks[searchTask].err != nil:
		return fmt.Errorf("%w: %w", errStale, p.tasks[searchTask].err), false
	case p.report.problem != nil:
		return p.report.problem, errors.Is(p.report.problem, errGap) || damageOf(p.report.problem) != nil
	case p.damage() != nil:
		return p.damage(), true
	}

	for kind, s := range p.tasks {
		if s.failures >= reportedFailures {
			return fmt.Errorf("%v failed: %w", taskKind(kind), s.err), false
		}
	}
	return nil, false
}

// damage returns the missing or corrupt data on which one of the partition's tasks is failing, or nil.
func (p *partition) damage() *remotelog.DamageError {
	for _, kind := range []taskKind{evictTask, uploadTask, expireTask, downloadTask} {
		if d := damageOf(p.tasks[kind].err); d != nil {
			return d
		}
	}
	return nil
}

// maxSilence is how long the store may leave all requests unanswered before Status reports it. They time out much later.
const maxSilence = 3 * time.Second

// Status returns this broker's view of tiered storage. It does not wait for the store, and loads no log.
func (m *Manager) Status(req adminapi.StorageStatusQuery) adminapi.StorageStatus {
	image, all := m.snapshots()
	status := adminapi.StorageStatus{URL: m.url(), Topics: []adminapi.TieredTopic{}, Partitions: []adminapi.TieredPartition{}}
	if id := image.Storage().ID; id != wire.ZeroUUID {
		status.StorageID = id.String()
	}

	if since, err := m.storeFailure(); err != nil {
		status.Error, status.ErrorSinceMs = err.Error(), since.UnixMilli()
	} else if silent := m.storage.Health().Silent; silent >= maxSilence {
		status.Error, status.ErrorSinceMs = "the store is not responding", m.o.Sched.WallMs()-silent.Milliseconds()
	}

	status.Testing = req.Test && status.Error == "" && m.testIfIdle()
	status.Coordinator, _ = image.StorageCoordinator()
	if status.Coordinator == m.o.BrokerID {
		status.Collection = new(m.collector.Status())
	}

	for i := range all {
		snap := &all[i]
		row := m.describe(image, snap)
		status.BacklogBytes += snap.report.backlog.bytes

		// A query for a topic gets its partitions, and any other the partitions with problems.
		wanted := snap.topic == req.Topic || (req.Topic == "" && row.Problem != "")
		if wanted && len(status.Partitions) < adminapi.MaxStoragePartitions {
			status.Partitions = append(status.Partitions, row)
		}

		// Only leaders count, so that the totals of all brokers can be added up. The snapshots are sorted by topic.
		if !snap.leads || snap.restoring {
			continue
		}
		if n := len(status.Topics); n == 0 || status.Topics[n-1].Topic != snap.topic {
			status.Topics = append(status.Topics, adminapi.TieredTopic{Topic: snap.topic})
		}
		total := &status.Topics[len(status.Topics)-1]
		total.Partitions++
		total.LocalBytes += row.LocalBytes
		total.RemoteBytes += row.RemoteBytes
		total.LagBytes += row.LagBytes
		total.LagMs = max(total.LagMs, row.LagMs)
	}
	return status
}

// describe returns the status of a partition. The local offsets are -1 if the replica is unavailable.
func (m *Manager) describe(image *metadata.Image, snap *snapshot) adminapi.TieredPartition {
	row := adminapi.TieredPartition{
		Topic: snap.topic, Partition: snap.key.Partition, Leader: snap.leads,
		StartOffset: snap.remote.StartOffset, RemoteEndOffset: snap.remote.EndOffset,
		LocalStartOffset: -1, EndOffset: -1, Damaged: snap.damaged,
	}
	row.RemoteBytes, row.LagBytes = snap.remote.Bytes, snap.report.due.bytes
	if row.LagBytes > 0 {
		row.LagMs = m.o.Sched.Since(snap.report.dueSince).Milliseconds()
	}

	if d := m.storage.Log(image.Storage().ID, snap.key, snap.remote).Damage(); d != nil && !snap.damaged {
		row.Problem, row.Damaged = d.Error(), true // a consumer has run into it
	} else if snap.problem != nil {
		row.Problem = snap.problem.Error()
	}

	if part, err := m.o.Find(image, snap.key.TopicID, snap.key.Partition); err == nil && part.Log() != nil {
		log := part.Log()
		overview := log.Overview()
		row.LocalBytes, row.LocalStartOffset, row.EndOffset = overview.Bytes, overview.Start, overview.End
		if log.Loaded() {
			row.LocalStartOffset = log.LocalStartOffset()
		}
	}
	return row
}

// topicSizes returns the gauges of the topics that have partitions led by this broker.
func (m *Manager) topicSizes() []metrics.RemoteTopicSizes {
	_, all := m.snapshots()
	var sizes []metrics.RemoteTopicSizes
	for i := range all {
		snap := &all[i]
		if !snap.leads || snap.restoring {
			continue
		}

		if n := len(sizes); n == 0 || sizes[n-1].Topic != snap.topic {
			sizes = append(sizes, metrics.RemoteTopicSizes{Topic: snap.topic})
		}
		total := &sizes[len(sizes)-1]
		total.SizeBytes += snap.remote.Bytes
		total.CopyLagBytes += snap.report.due.bytes
		total.CopyLagSegments += snap.report.due.segments
		if !snap.remote.Empty() {
			total.Segments += snap.manifest.segments
		}
		if snap.report.expired { // later segments may have expired too, but retention has not got that far
			total.DeleteLagBytes += snap.manifest.oldest.Bytes
			total.DeleteLagSegments++
		}
	}
	return sizes
}
