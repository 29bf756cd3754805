package mirror

import (
	"encoding/json"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// PeerRequest is a request to another broker. Unless it has Probe, Store, Groups, Defaults, Compare or Share, it gets a report.
type PeerRequest struct {
	Mirror string `json:"mirror"`
	// MetadataOffset is the metadata that the broker must have first.
	MetadataOffset int64 `json:"metadataOffset,omitempty"`
	// Probe asks the broker to connect to the source.
	Probe bool                   `json:"probe,omitempty"`
	Store *group.MirroredOffsets `json:"store,omitempty"`
	// Groups asks for the broker's groups that have offsets from the mirror.
	Groups bool `json:"groups,omitempty"`
	// Defaults asks for the broker's defaults of topic configs.
	Defaults bool `json:"defaults,omitempty"`
	// Compare asks for a continuity check of the broker's partitions of a topic that is being reversed.
	Compare string `json:"compare,omitempty"`
	// Share is the fraction of the throttle that the broker may use.
	Share float64 `json:"share,omitempty"`

	// Topics are filters for the report. Topic instead names one topic, which need not be mirrored.
	Topic  string   `json:"topic,omitempty"`
	Topics []string `json:"topics,omitempty"`
	// CheckedWithin makes the reported partitions repeat a continuity check that is older.
	CheckedWithin time.Duration `json:"checkedWithin,omitempty"`
	// FollowStarts makes the broker apply the stored log start offsets first.
	FollowStarts bool `json:"followStarts,omitempty"`
	// LastWrites asks for PartitionReport.LastWriteMs, which reads the logs.
	LastWrites bool `json:"lastWrites,omitempty"`
	// StartTimes asks for PartitionReport.StartTimesMs. It reads the logs, but is not Slow, because a failover must not wait for it.
	StartTimes bool `json:"startTimes,omitempty"`
}

// Slow reports whether the response may have to wait for the source or for a write.
func (q *PeerRequest) Slow() bool {
	return q.Probe || q.Store != nil || q.Compare != "" || q.FollowStarts || q.LastWrites
}

// PeerResponse is the response to a PeerRequest.
type PeerResponse struct {
	SourceClusterID string            `json:"sourceClusterId,omitempty"`
	Defaults        map[string]string `json:"defaults,omitempty"`
	// Offsets counts the mirrored offsets of the broker's groups. The coordinator adds SourceOffsets, which are those of its last snapshot.
	Offsets       group.OffsetCounts `json:"offsets,omitempty"`
	SourceOffsets group.OffsetCounts `json:"sourceOffsets,omitzero"`
	// Skipped is the reason why some offsets were not stored.
	Skipped string `json:"skipped,omitempty"`
	// Compared is the number of partitions that passed the check, and Diverged describes one that never will.
	Compared int    `json:"compared,omitempty"`
	Diverged string `json:"diverged,omitempty"`

	Partitions []PartitionReport `json:"partitions,omitempty"`
	// ThrottledBytes only increases while the broker runs. Limited is set if it could use a larger share.
	ThrottledBytes int64 `json:"throttledBytes,omitempty"`
	Limited        bool  `json:"limited,omitempty"`
	// Findings are set by the coordinator.
	Findings *Findings `json:"findings,omitempty"`
}

// PartitionReport is a leader's view of a partition. It has ages instead of times, so that clocks need not agree. An age is
// negative if the event has not happened.
type PartitionReport struct {
	TopicID          string `json:"topicId"`
	Partition        int32  `json:"partition"`
	LeaderEpoch      int32  `json:"leaderEpoch"`
	Start            int64  `json:"start"`
	Stable           int64  `json:"stable"`
	HighWatermark    int64  `json:"highWatermark"`
	End              int64  `json:"end"`
	OpenTransactions int    `json:"openTransactions,omitempty"`
	Error            string `json:"error,omitempty"`
	// Corrupt is set if the leader has found missing or damaged records in its log.
	Corrupt bool `json:"corrupt,omitempty"`
	// SourceStart and SourceEnd were read ContactAge ago.
	SourceStart int64         `json:"sourceStart"`
	SourceEnd   int64         `json:"sourceEnd"`
	ContactAge  time.Duration `json:"contactAge"`
	// CheckAge is the age of the continuity check on the current connection, whose leader has SourceEpoch.
	CheckAge    time.Duration `json:"checkAge"`
	SourceEpoch int32         `json:"sourceEpoch"`
	// CaughtUpAge is the age of the latest source end that is committed here.
	CaughtUpAge time.Duration `json:"caughtUpAge"`
	// LastWriteMs is as in adminapi.PlannedTopic. Being a record's timestamp, it cannot be an age.
	LastWriteMs int64 `json:"lastWriteMs,omitempty"`
	// StartTimesMs has, for each recorded share group, the timestamp of the batch at its start offset. It is 0 if that is unknown.
	StartTimesMs map[string]int64 `json:"startTimesMs,omitempty"`
}

// Serve handles a request from a broker of this cluster.
func (m *Manager) Serve(req PeerRequest) (resp PeerResponse, err error) {
	if err := m.awaitApplied(req.MetadataOffset, nil); err != nil {
		return resp, err
	}

	switch {
	case req.Probe:
		resp.SourceClusterID, err = m.probe(req.Mirror)
	case req.Store != nil:
		resp.Skipped, err = m.o.Groups.StoreMirrored(*req.Store)
	case req.Groups:
		resp.Offsets, err = m.o.Groups.MirroredGroups(req.Mirror)
		m.locked(func() {
			if c := m.coordinators[req.Mirror]; c != nil {
				resp.SourceOffsets = c.counts
			}
		})
	case req.Defaults:
		resp.Defaults = m.o.TopicDefaults(m.image.Load())
	case req.Compare != "":
		return m.compareTopic(req.Mirror, req.Compare)
	case req.Share > 0:
		m.locked(func() {
			if c := m.copiers[req.Mirror]; c != nil {
				c.throttle.grant(min(req.Share, 1))
			}
		})
	default:
		return m.report(&req)
	}
	return resp, err
}

// ServeJSON implements adminapi.MirrorPeerOperation.
func (m *Manager) ServeJSON(text json.RawMessage) (json.RawMessage, error) {
	var req PeerRequest
	if err := json.Unmarshal(text, &req); err != nil {
		return nil, wire.Errorf(wire.InvalidRequest, "Invalid arguments: %v.", err)
	}

	resp, err := m.Serve(req)
	if err != nil {
		return nil, err
	}
	return json.Marshal(resp)
}

func (m *Manager) send(broker int32, req PeerRequest) (PeerResponse, error) {
	if broker == m.o.BrokerID {
		return m.Serve(req)
	}
	return m.o.Send(broker, req)
}

// brokerResponse is one broker's part of a broadcast.
type brokerResponse struct {
	PeerResponse
	broker int32
	err    error
}

// broadcast sends a request to all unfenced brokers.
func (m *Manager) broadcast(image *metadata.Image, req PeerRequest) (responses []brokerResponse) {
	for b := range image.Brokers() {
		if !b.Fenced {
			responses = append(responses, brokerResponse{broker: b.ID})
		}
	}

	// Each response has its own error.
	m.parallel(len(responses), func(i int) error {
		r := &responses[i]
		r.PeerResponse, r.err = m.send(r.broker, req)
		return r.err
	})
	return responses
}

// age returns the time since t, or -1 if t is zero.
func (m *Manager) age(t time.Time) time.Duration {
	if t.IsZero() {
		return -1
	}
	return m.o.Sched.Since(t)
}

// report describes the selected partitions that this broker leads, its use of the throttle and, on the coordinator, the findings.
func (m *Manager) report(req *PeerRequest) (resp PeerResponse, _ error) {
	topics, err := newFilter(req.Topics)
	if err == nil && req.FollowStarts {
		err = m.o.Replicas.FollowMirrorStarts()
	}
	if err != nil {
		return resp, err
	}

	image := m.image.Load()
	var selected []*metadata.Topic
	if t := image.TopicByName(req.Topic); t != nil {
		selected = append(selected, t)
	} else if req.Mirror != "" {
		for t := range image.MirrorTopics(req.Mirror) {
			if topics.selects(t.Name) {
				selected = append(selected, t)
			}
		}
	}

	var groups groupStates
	if req.StartTimes {
		groups = recordedGroups(image, req.Mirror)
	}

	for _, t := range selected {
		for number, p := range t.Partitions() {
			if p.Leader != m.o.BrokerID {
				continue
			}
			id := metadata.PartitionID{TopicID: t.ID, Partition: number}
			if r, err := m.reportPartition(image, id, req, groups); err == nil { // the others count as having no leader
				resp.Partitions = append(resp.Partitions, r)
			}
		}
	}

	m.locked(func() {
		if c := m.copiers[req.Mirror]; c != nil {
			resp.ThrottledBytes, resp.Limited = c.throttle.usage()
		}
		if c := m.coordinators[req.Mirror]; c != nil {
			resp.Findings = new(c.findings)
		}
	})
	return resp, nil
}

// reportPartition returns an error unless this broker leads the partition and can read its log. It reports the start times of groups.
func (m *Manager) reportPartition(
	image *metadata.Image, id metadata.PartitionID, req *PeerRequest, groups groupStates,
) (PartitionReport, error) {
	report := PartitionReport{TopicID: id.TopicID.String(), Partition: id.Partition, ContactAge: -1, CheckAge: -1, CaughtUpAge: -1}
	local, epoch, err := m.leading(image, id)
	if err != nil {
		return report, err
	}

	open, err := local.Log().OpenTransactions()
	if err != nil {
		return report, err
	}

	report.LeaderEpoch, report.OpenTransactions = epoch, len(open)
	report.Corrupt = local.Log().Corrupt()
	report.Start, report.HighWatermark, report.End = local.Log().StartOffset(), local.HighWatermark(), local.Log().EndOffset()
	if report.Stable, err = local.Log().LastStableOffset(report.HighWatermark); err != nil {
		return report, err
	}

	if req.LastWrites {
		last, err := local.LastBatches(1, 0)
		if err != nil {
			return report, err
		}
		for _, b := range last {
			h, _ := batch.ParseHeader(b)                // the log has parsed it
			report.LastWriteMs = max(1, h.MaxTimestamp) // 0 would mean that there is no record
		}
	}

	report.StartTimesMs = map[string]int64{}
	for _, name := range groups.names(true) {
		if g := groups[name]; g.Starts[report.TopicID] != nil {
			report.StartTimesMs[name] = local.TimestampAt(max(g.Start(report.TopicID, id.Partition), report.Start))
		}
	}

	// The rest is what the copier knows about the source.
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.copiers[req.Mirror]
	if c == nil || c.partitions[id] == nil {
		return report, nil
	}

	progress := c.partitions[id]
	report.SourceStart, report.SourceEnd = progress.last.start, progress.last.end
	report.ContactAge, report.Error = m.age(progress.last.at), textOf(progress.err)
	if req.LastWrites && !progress.grown.IsZero() { // producers choose the timestamps, so a busy topic may have old ones
		report.LastWriteMs = max(report.LastWriteMs, m.o.Sched.WallMs()-m.age(progress.grown).Milliseconds())
	}

	if progress.epoch != epoch {
		return report, nil // the progress is from another leader epoch
	}

	progress.advance(report.HighWatermark)
	report.CaughtUpAge = m.age(progress.caughtUp)
	if progress.task != nil && !progress.task.canceled.Load() {
		report.CheckAge, report.SourceEpoch = m.age(progress.checked), progress.task.source.epoch
		if req.CheckedWithin > 0 && report.CheckAge > req.CheckedWithin {
			progress.task.recheck.Store(true)
		}
	}
	return report, nil
}

// leaderReports are the leaders' reports for one mirror.
type leaderReports struct {
	image *metadata.Image
	// requestedAt precedes all reports, so subtracting an age from it never gives too late a time.
	requestedAt time.Time
	requestedMs int64
	responses   []brokerResponse
	partitions  map[metadata.PartitionID]*PartitionReport
	findings    Findings
}

// gather collects reports. A partition has none unless its current leader responds.
func (m *Manager) gather(req PeerRequest) *leaderReports {
	all := m.noReports()
	all.responses = m.broadcast(all.image, req)
	all.image = m.image.Load() // so that the reports of leaders that have been replaced meanwhile are dropped

	coordinator, _ := all.image.MirrorCoordinator()
	for _, resp := range all.responses {
		if resp.broker == coordinator && resp.Findings != nil {
			all.findings = *resp.Findings
		}
		for i := range resp.Partitions {
			report := &resp.Partitions[i]
			id, _ := wire.ParseUUID(report.TopicID) // an invalid ID matches no topic
			t := all.image.TopicByID(id)
			exists := t != nil && report.Partition >= 0 && int(report.Partition) < t.PartitionCount()
			if exists && t.Partition(report.Partition).LeaderEpoch == report.LeaderEpoch {
				all.partitions[metadata.PartitionID{TopicID: id, Partition: report.Partition}] = report
			}
		}
	}
	return all
}

// noReports returns reports that have only the current image and time.
func (m *Manager) noReports() *leaderReports {
	return &leaderReports{
		image: m.image.Load(), requestedAt: m.o.Sched.Now(), requestedMs: m.o.Sched.WallMs(),
		partitions: map[metadata.PartitionID]*PartitionReport{},
	}
}

// confirms reports whether a leader has read, since a given time, from a source log that continues its copy. p may be nil.
func (r *leaderReports) confirms(p *PartitionReport, since time.Time) bool {
	return p != nil && p.CheckAge >= 0 && p.ContactAge >= 0 && p.ContactAge <= r.requestedAt.Sub(since)
}
