package mirror

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// maxContactAge is the age beyond which the source's end offset no longer gives the lag.
const maxContactAge = 5 * time.Second

const corruptCopy = "the copy is corrupt, and another replica may repair it; otherwise, " + recopyAdvice

func findMirror(image *metadata.Image, name string) (*metadata.Mirror, error) {
	if def := image.Mirror(name); def != nil {
		return def, nil
	}
	return nil, wire.Errorf(wire.ResourceNotFound, "There is no mirror named %.249s. To see the mirrors, run brolga mirror list.", name)
}

// Status implements adminapi.MirrorStatusOperation.
func (m *Manager) Status(req adminapi.MirrorQuery) (adminapi.MirrorStatus, error) {
	stored := m.noReports()
	status := adminapi.MirrorStatus{MetadataOffset: stored.image.EndOffset(), Mirrors: []adminapi.Mirror{}}
	status.Coordinator, _ = stored.image.MirrorCoordinator()

	only, err := newFilter(req.Topics)
	if err == nil && len(req.Candidates) > 0 {
		status.Unselected, err = m.unselected(stored.image, req.Name, req.Candidates)
	}
	if err != nil || req.CoordinatorOnly {
		return status, err
	}

	defs := slices.Collect(stored.image.Mirrors())
	if req.Name == "" {
		status.Detached = stored.describeTopics("", only, req.Partitions) // the topics whose mirror is gone
	} else {
		def, err := findMirror(stored.image, req.Name)
		if err != nil {
			return status, err
		}
		defs = []*metadata.Mirror{def}
	}

	status.Mirrors = make([]adminapi.Mirror, len(defs))
	m.parallel(len(defs), func(i int) error {
		r := stored
		if !req.MetadataOnly {
			r = m.gather(PeerRequest{Mirror: defs[i].Name, Topics: req.Topics})
		}
		status.Mirrors[i] = r.describeMirror(defs[i], only, req.Partitions)

		if _, _, err := selectTopics(r.image, &adminapi.MirrorChange{Name: defs[i].Name, Topics: req.Topics}); err != nil {
			status.Mirrors[i].Warnings = append(status.Mirrors[i].Warnings, issue{Reason: textOf(err)})
		}
		return nil
	})
	return status, nil
}

// unselected returns the names that a mirror's filters or its connection file omit.
func (m *Manager) unselected(image *metadata.Image, mirror string, names []string) (omitted adminapi.MirrorNames, _ error) {
	def, err := findMirror(image, mirror)
	if err != nil {
		return omitted, err
	}

	if len(names) > adminapi.MaxMirrorCandidates {
		return omitted, wire.Errorf(wire.InvalidRequest, "Use at most %d candidates in one query.", adminapi.MaxMirrorCandidates)
	}

	source := m.newClient(identityOf(def))
	defer source.close()
	if err := source.load(); err != nil {
		return omitted, unusable(m.o.BrokerID, err)
	}

	for _, name := range names {
		if metadata.InvalidTopicNameReason(name) != "" || !source.topics.matches(name) || !def.MatchesTopic(name) {
			omitted.Topics = append(omitted.Topics, name)
		}
		if !source.copiesGroup(def, name) {
			omitted.Groups = append(omitted.Groups, name)
		}
	}
	return omitted, nil
}

// Origin implements adminapi.MirrorOriginOperation.
func (m *Manager) Origin(topic string) adminapi.MirrorTopic {
	r := m.noReports()
	t, mirrored := localTopic(r.image, topic)
	if mirrored.State == metadata.NotMirrored {
		return adminapi.MirrorTopic{Topic: topic}
	}
	return r.describeTopic(t, &mirrored)
}

// secondsSince returns the age of a wall-clock time when the reports were requested.
func (r *leaderReports) secondsSince(ms int64) *float64 {
	return new(float64(max(0, r.requestedMs-ms)) / 1000)
}

// describeMirror returns the status of a mirror and of the topics that only selects. partitions includes the rows of their partitions.
func (r *leaderReports) describeMirror(def *metadata.Mirror, only filter, partitions bool) adminapi.Mirror {
	findings := &r.findings
	status := adminapi.Mirror{
		Name: def.Name, SourceClusterID: def.SourceClusterID, Reverse: def.Reverse, CreatedMs: def.CreatedMs, State: adminapi.MirrorMirroring,
		Settings: adminapi.MirrorSettings{
			Topics: def.Topics, ExcludeTopics: def.ExcludeTopics, Groups: def.Groups, ExcludeGroups: def.ExcludeGroups, Configs: def.Configs,
			ReplicationFactor: new(def.ReplicationFactor), Throttle: new(def.Throttle),
		},
		Topics: r.describeTopics(def.Name, only, partitions), Groups: findings.Groups,
	}

	if ms := max(def.SnapshotMs, findings.SnapshotMs); ms > 0 {
		status.OffsetAgeSeconds = r.secondsSince(ms)
	}
	status.Conflicts = r.omissions(r.image, def, only)
	status.Warnings = inventoryOf(def).Unmatched

	if def.Ended {
		status.State = adminapi.MirrorStopped
		return status
	}
	if def.Paused {
		status.State = adminapi.MirrorPaused
	}

	status.Unreachable, status.Error = def.Unreachable, findings.Error
	status.OffsetObstacles, status.SkippedGroups = findings.OffsetObstacles, findings.SkippedGroups

	var lags []adminapi.MirrorLag
	for i := range status.Topics {
		if t := &status.Topics[i]; t.State != adminapi.MirrorStopped && t.State != adminapi.MirrorStopping {
			lags = append(lags, t.MirrorLag)
		}
	}
	// Partitions without a copy have an unknown lag, and then so has the mirror.
	if !slices.ContainsFunc(findings.Uncreated, only.selects) {
		status.MirrorLag = totalLag(lags)
	}
	return status
}

func (r *leaderReports) describeTopics(mirror string, only filter, partitions bool) []adminapi.MirrorTopic {
	activity := map[string][]issue{}
	for _, i := range r.findings.Activity {
		activity[i.Topic] = append(activity[i.Topic], i)
	}

	topics := []adminapi.MirrorTopic{}
	for topic, mirrored := range r.image.MirrorTopics(mirror) {
		if !only.selects(topic.Name) {
			continue
		}

		status := r.describeTopic(topic, &mirrored)
		if mirrored.State == metadata.Mirroring {
			status.Error = cmp.Or(status.Error, r.findings.Unsynced[topic.Name])
		}

		if reason := cmp.Or(stateObstacle(r.image, topic, &mirrored), r.copyObstacle(topic, &status)); reason != "" {
			status.Obstacles = []issue{{Topic: topic.Name, Reason: reason}}
		}
		if mirrored.State.Copy() {
			status.Obstacles = append(status.Obstacles, activity[topic.Name]...)
		}

		if !partitions {
			status.Partitions = nil
		}
		topics = append(topics, status)
	}

	slices.SortFunc(topics, func(a, b adminapi.MirrorTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return topics
}

// stateObstacle returns the reason why a topic cannot be promoted until an operator acts, or "".
func stateObstacle(image *metadata.Image, topic *metadata.Topic, mirrored *metadata.MirrorTopic) string {
	switch {
	case mirrored.State == metadata.MirrorReversing:
		return "it is read-only but not yet mirrored; " + reverseAdvice
	case mirrored.State == metadata.MirrorStopping:
		for number := range topic.Partitions() {
			if p, _ := image.MirrorPartition(topic.ID, number); p.StopOffset >= 0 && !p.Writable {
				return fmt.Sprintf("partition %d stopped at offset %d instead of %d, and stays read-only; %s",
					number, p.StopOffset, p.ExpectedOffset, failoverAdvice)
			}
		}
	case !mirrored.State.Copy():
	case mirrored.Cause != "":
		return "it has failed: " + mirrored.Cause
	case mirrored.State == metadata.MirrorPaused:
		return "it is paused; run brolga mirror resume NAME --topics TOPIC"
	case mirrored.Unverified != "":
		return "it is unverified (" + mirrored.Unverified + "); run brolga mirror verify FILE"
	}
	return ""
}

// copyObstacle returns the reason why a topic that is being mirrored is not known to have caught up, or "".
func (r *leaderReports) copyObstacle(topic *metadata.Topic, status *adminapi.MirrorTopic) string {
	switch {
	case status.State != adminapi.MirrorMirroring:
		return ""
	case status.Error != "":
		return status.Error
	case status.LagRecords == nil:
		return "its lag is unknown"
	}

	// The lag is known, so every partition has a report.
	for number := range topic.Partitions() {
		report := r.partitions[metadata.PartitionID{TopicID: topic.ID, Partition: number}]
		if reason := behind(report, number, report.SourceEnd); reason != "" {
			return reason
		}
	}

	if !r.findings.Observed {
		return "the source's groups have not been read"
	}
	return ""
}

func (r *leaderReports) describeTopic(topic *metadata.Topic, mirrored *metadata.MirrorTopic) adminapi.MirrorTopic {
	status := adminapi.MirrorTopic{
		Topic: topic.Name, TopicID: topic.ID.String(), SourceClusterID: mirrored.SourceClusterID,
		State: mirrored.State.String(), Cause: mirrored.Cause, Unverified: mirrored.Unverified, Incomplete: mirrored.IncompleteAt != 0,
		StoppedMs: mirrored.StoppedMs, Failover: mirrored.Failover,
		PartitionCount: topic.PartitionCount(), CopiedRecords: new(int64), RetentionSuspended: r.image.MirrorSuspendsRetention(topic.ID),
	}

	if !mirrored.SourceID.IsZero() {
		status.SourceTopicID = mirrored.SourceID.String()
	}
	if growth, known := r.findings.Growth[topic.Name]; known && mirrored.State == metadata.MirrorStopped {
		status.SourceGrowth = &growth
	}
	if mirrored.State.Copy() && mirrored.Cause == "" && compacted(r.image.Config(metadata.TopicResource, topic.Name)) {
		status.TombstoneAgeSeconds = r.secondsSince(r.copiedMs(topic, mirrored))
		status.TombstoneLimitSeconds = new(float64(mirrored.DeleteRetentionMs) / 1000)
	}

	var lags []adminapi.MirrorLag
	for number, local := range topic.Partitions() {
		state, ok := r.image.MirrorPartition(topic.ID, number)
		if !ok {
			continue // it was added after the stop
		}

		report := r.partitions[metadata.PartitionID{TopicID: topic.ID, Partition: number}]
		partition := r.describePartition(mirrored, &state, report)
		partition.Partition, partition.Leader = number, local.Leader

		if report == nil {
			status.CopiedRecords = nil // the total is unknown
		} else if status.CopiedRecords != nil {
			*status.CopiedRecords += max(0, *cmp.Or(partition.StopOffset, partition.HighWatermark)-report.Start)
		}
		if status.Error == "" && partition.Error != "" {
			status.Error = fmt.Sprintf("partition %d: %s", number, partition.Error)
		}
		status.AbortedTransactions += partition.AbortedTransactions
		status.Partitions = append(status.Partitions, partition)
		lags = append(lags, partition.MirrorLag)
	}

	if _, partial := slices.BinarySearch(r.findings.Uncreated, topic.Name); !partial {
		status.MirrorLag = totalLag(lags)
	}
	return status
}

// describePartition returns the status of a partition. report is its leader's, or nil.
func (r *leaderReports) describePartition(
	mirrored *metadata.MirrorTopic, state *metadata.MirrorPartition, report *PartitionReport,
) adminapi.MirrorPartition {
	status := adminapi.MirrorPartition{SkippedFrom: state.SkippedFrom, SkippedTo: state.RestartOffset}
	status.Writable = state.Writable && mirrored.State != metadata.MirrorReversing

	if state.StopOffset >= 0 {
		status.StopOffset = new(state.StopOffset)
		// The offsets between the stop and the reset marker hold one abort marker for each transaction.
		status.AbortedTransactions = state.ResetOffset - state.StopOffset
	}

	if report == nil {
		return status
	}

	status.HighWatermark = new(report.HighWatermark)
	if report.ContactAge >= 0 {
		status.SourceEnd = new(report.SourceEnd)
		status.LastContactMs = r.requestedMs - report.ContactAge.Milliseconds()
		status.LastLagRecords = new(max(0, report.SourceEnd-*cmp.Or(status.StopOffset, status.HighWatermark)))
	}
	if mirrored.State.Copy() {
		status.OpenTransactions = report.OpenTransactions
	}

	if mirrored.State != metadata.Mirroring {
		return status
	}

	status.Error = report.Error
	if report.Corrupt {
		status.Error = corruptCopy
	}

	// The current lag needs a recent response from a checked source. Otherwise, only the last one is known.
	if status.Error != "" || !r.confirms(report, r.requestedAt.Add(-maxContactAge)) {
		return status
	}

	status.LagRecords = status.LastLagRecords
	switch {
	case *status.LagRecords == 0:
		status.LagSeconds = new(float64)
	case report.CaughtUpAge >= 0:
		status.LagSeconds = new(report.CaughtUpAge.Seconds())
	default: // this leader has not caught up yet
		status.LagSeconds = r.secondsSince(mirrored.CopiedMs)
	}
	return status
}

// totalLag combines lags. A total is unknown if any part is, or if there are none.
func totalLag(parts []adminapi.MirrorLag) (total adminapi.MirrorLag) {
	sum := func(a, b *int64) *int64 {
		if a == nil || b == nil {
			return nil
		}
		return new(*a + min(*b, math.MaxInt64-*a)) // saturates instead of overflowing
	}

	for i, p := range parts {
		if i == 0 {
			total = p
			continue
		}
		total.LagRecords = sum(total.LagRecords, p.LagRecords)
		total.LastLagRecords = sum(total.LastLagRecords, p.LastLagRecords)
		total.LastContactMs = min(total.LastContactMs, p.LastContactMs)
		if total.LagSeconds != nil && (p.LagSeconds == nil || *p.LagSeconds > *total.LagSeconds) {
			total.LagSeconds = p.LagSeconds
		}
	}
	return total
}
