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
func (m *Manager) Status(q adminapi.MirrorQuery) (adminapi.MirrorStatus, error) {
	local := m.noReports()
	status := adminapi.MirrorStatus{MetadataOffset: local.image.EndOffset(), Mirrors: []adminapi.Mirror{}}
	status.Coordinator, _ = local.image.MirrorCoordinator()

	only, err := newFilter(q.Topics)
	if err == nil && len(q.Candidates) > 0 {
		status.Unselected, err = m.unselected(local.image, q.Name, q.Candidates)
	}
	if err != nil || q.CoordinatorOnly {
		return status, err
	}

	defs := slices.Collect(local.image.Mirrors())
	if q.Name == "" {
		status.Detached = local.describeTopics("", only, q.Partitions) // the topics whose mirror is gone
	} else {
		def, err := findMirror(local.image, q.Name)
		if err != nil {
			return status, err
		}
		defs = []*metadata.Mirror{def}
	}

	status.Mirrors = make([]adminapi.Mirror, len(defs))
	m.each(len(defs), func(i int) error {
		r := local
		if !q.MetadataOnly {
			r = m.gather(PeerRequest{Mirror: defs[i].Name, Topics: q.Topics})
		}
		status.Mirrors[i] = r.describeMirror(defs[i], only, q.Partitions)

		if _, _, err := selectTopics(r.image, &adminapi.MirrorChange{Name: defs[i].Name, Topics: q.Topics}); err != nil {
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
	t, mt := localTopic(r.image, topic)
	if mt.State == metadata.NotMirrored {
		return adminapi.MirrorTopic{Topic: topic}
	}
	return r.describeTopic(t, &mt)
}

// secondsSince returns the age of a wall-clock time when the reports were requested.
func (r *reports) secondsSince(ms int64) *float64 { return new(float64(max(0, r.askedMs-ms)) / 1000) }

// describeMirror returns the status of a mirror and of the topics that only selects. partitions includes the rows of their partitions.
func (r *reports) describeMirror(def *metadata.Mirror, only filter, partitions bool) adminapi.Mirror {
	f := &r.findings
	d := adminapi.Mirror{
		Name: def.Name, SourceClusterID: def.SourceClusterID, Reverse: def.Reverse, CreatedMs: def.CreatedMs, State: adminapi.MirrorMirroring,
		Settings: adminapi.MirrorSettings{
			Topics: def.Topics, ExcludeTopics: def.ExcludeTopics, Groups: def.Groups, ExcludeGroups: def.ExcludeGroups, Configs: def.Configs,
			ReplicationFactor: new(def.ReplicationFactor), Throttle: new(def.Throttle),
		},
		Topics: r.describeTopics(def.Name, only, partitions), Groups: f.Groups,
	}

	if ms := max(def.SnapshotMs, f.SnapshotMs); ms > 0 {
		d.OffsetAgeSeconds = r.secondsSince(ms)
	}
	d.Conflicts, d.Warnings = r.omissions(r.image, def, only), inventoryOf(def).Unmatched

	if def.Ended {
		d.State = adminapi.MirrorStopped
		return d
	}
	if def.Paused {
		d.State = adminapi.MirrorPaused
	}

	d.Unreachable, d.Error = def.Unreachable, f.Error
	d.OffsetObstacles, d.SkippedGroups = f.OffsetObstacles, f.SkippedGroups

	var lags []adminapi.MirrorLag
	for i := range d.Topics {
		if t := &d.Topics[i]; t.State != adminapi.MirrorStopped && t.State != adminapi.MirrorStopping {
			lags = append(lags, t.MirrorLag)
		}
	}
	// Partitions without a copy have an unknown lag, and then so has the mirror.
	if !slices.ContainsFunc(f.Uncreated, only.selects) {
		d.MirrorLag = totalLag(lags)
	}
	return d
}

func (r *reports) describeTopics(mirror string, only filter, partitions bool) []adminapi.MirrorTopic {
	activity := map[string][]issue{}
	for _, i := range r.findings.Activity {
		activity[i.Topic] = append(activity[i.Topic], i)
	}

	topics := []adminapi.MirrorTopic{}
	for t, mt := range r.image.MirrorTopics(mirror) {
		if !only.selects(t.Name) {
			continue
		}

		d := r.describeTopic(t, &mt)
		if mt.State == metadata.Mirroring {
			d.Error = cmp.Or(d.Error, r.findings.Unsynced[t.Name])
		}

		if reason := cmp.Or(stateObstacle(r.image, t, &mt), r.copyObstacle(t, &d)); reason != "" {
			d.Obstacles = []issue{{Topic: t.Name, Reason: reason}}
		}
		if mt.State.Copy() {
			d.Obstacles = append(d.Obstacles, activity[t.Name]...)
		}

		if !partitions {
			d.Partitions = nil
		}
		topics = append(topics, d)
	}

	slices.SortFunc(topics, func(a, b adminapi.MirrorTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return topics
}

// stateObstacle returns the reason why a topic cannot be promoted until an operator acts, or "".
func stateObstacle(image *metadata.Image, t *metadata.Topic, mt *metadata.MirrorTopic) string {
	switch {
	case mt.State == metadata.MirrorReversing:
		return "it is read-only but not yet mirrored; " + reverseAdvice
	case mt.State == metadata.MirrorStopping:
		for number := range t.Partitions() {
			if p, _ := image.MirrorPartition(t.ID, number); p.StopOffset >= 0 && !p.Writable {
				return fmt.Sprintf("partition %d stopped at offset %d instead of %d, and stays read-only; %s",
					number, p.StopOffset, p.ExpectedOffset, failoverAdvice)
			}
		}
	case !mt.State.Copy():
	case mt.Cause != "":
		return "it has failed: " + mt.Cause
	case mt.State == metadata.MirrorPaused:
		return "it is paused; run brolga mirror resume NAME --topics TOPIC"
	case mt.Unverified != "":
		return "it is unverified (" + mt.Unverified + "); run brolga mirror verify FILE"
	}
	return ""
}

// copyObstacle returns the reason why a topic that is being mirrored is not known to have caught up, or "". d is its status.
func (r *reports) copyObstacle(t *metadata.Topic, d *adminapi.MirrorTopic) string {
	switch {
	case d.State != adminapi.MirrorMirroring:
		return ""
	case d.Error != "":
		return d.Error
	case d.LagRecords == nil:
		return "its lag is unknown"
	}

	// The lag is known, so every partition has a report.
	for number := range t.Partitions() {
		p := r.partitions[partitionID{t.ID, number}]
		if reason := behind(p, number, p.SourceEnd); reason != "" {
			return reason
		}
	}

	if !r.findings.Observed {
		return "the source's groups have not been read"
	}
	return ""
}

func (r *reports) describeTopic(t *metadata.Topic, mt *metadata.MirrorTopic) adminapi.MirrorTopic {
	d := adminapi.MirrorTopic{
		Topic: t.Name, TopicID: t.ID.String(), SourceClusterID: mt.SourceClusterID, State: mt.State.String(), Cause: mt.Cause,
		Unverified: mt.Unverified, Incomplete: mt.IncompleteAt != 0, StoppedMs: mt.StoppedMs, Failover: mt.Failover,
		PartitionCount: t.PartitionCount(), CopiedRecords: new(int64), RetentionSuspended: r.image.MirrorSuspendsRetention(t.ID),
	}

	if !mt.SourceID.IsZero() {
		d.SourceTopicID = mt.SourceID.String()
	}
	if growth, known := r.findings.Growth[t.Name]; known && mt.State == metadata.MirrorStopped {
		d.SourceGrowth = &growth
	}
	if mt.State.Copy() && mt.Cause == "" && compacted(r.image.Config(metadata.TopicResource, t.Name)) {
		d.TombstoneAgeSeconds, d.TombstoneLimitSeconds = r.secondsSince(r.copiedMs(t, mt)), new(float64(mt.DeleteRetentionMs)/1000)
	}

	var lags []adminapi.MirrorLag
	for number, local := range t.Partitions() {
		state, mirrored := r.image.MirrorPartition(t.ID, number)
		if !mirrored {
			continue // it was added after the stop
		}

		report := r.partitions[partitionID{t.ID, number}]
		p := r.describePartition(mt, &state, report)
		p.Partition, p.Leader = number, local.Leader

		if report == nil {
			d.CopiedRecords = nil // the total is unknown
		} else if d.CopiedRecords != nil {
			*d.CopiedRecords += max(0, *cmp.Or(p.StopOffset, p.HighWatermark)-report.Start)
		}
		if d.Error == "" && p.Error != "" {
			d.Error = fmt.Sprintf("partition %d: %s", number, p.Error)
		}
		d.AbortedTransactions += p.AbortedTransactions
		d.Partitions, lags = append(d.Partitions, p), append(lags, p.MirrorLag)
	}

	if _, partial := slices.BinarySearch(r.findings.Uncreated, t.Name); !partial {
		d.MirrorLag = totalLag(lags)
	}
	return d
}

// describePartition returns the status of a partition. p is its leader's report, or nil.
func (r *reports) describePartition(
	mt *metadata.MirrorTopic, state *metadata.MirrorPartition, p *PartitionReport,
) adminapi.MirrorPartition {
	d := adminapi.MirrorPartition{SkippedFrom: state.SkippedFrom, SkippedTo: state.RestartOffset}
	d.Writable = state.Writable && mt.State != metadata.MirrorReversing

	if state.StopOffset >= 0 {
		// The offsets between the stop and the reset marker hold one abort marker for each transaction.
		d.StopOffset, d.AbortedTransactions = new(state.StopOffset), state.ResetOffset-state.StopOffset
	}

	if p == nil {
		return d
	}

	d.HighWatermark = new(p.HighWatermark)
	if p.ContactAge >= 0 {
		d.SourceEnd, d.LastContactMs = new(p.SourceEnd), r.askedMs-p.ContactAge.Milliseconds()
		d.LastLagRecords = new(max(0, p.SourceEnd-*cmp.Or(d.StopOffset, d.HighWatermark)))
	}
	if mt.State.Copy() {
		d.OpenTransactions = p.OpenTransactions
	}

	if mt.State != metadata.Mirroring {
		return d
	}

	d.Error = p.Error
	if p.Corrupt {
		d.Error = corruptCopy
	}

	// The current lag needs a recent response from a checked source. Otherwise, only the last one is known.
	if d.Error != "" || !r.confirms(p, r.asked.Add(-maxContactAge)) {
		return d
	}

	d.LagRecords = d.LastLagRecords
	switch {
	case *d.LagRecords == 0:
		d.LagSeconds = new(float64)
	case p.CaughtUpAge >= 0:
		d.LagSeconds = new(p.CaughtUpAge.Seconds())
	default: // this leader has not caught up yet
		d.LagSeconds = r.secondsSince(mt.CopiedMs)
	}
	return d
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
		total.LagRecords, total.LastLagRecords = sum(total.LagRecords, p.LagRecords), sum(total.LastLagRecords, p.LastLagRecords)
		total.LastContactMs = min(total.LastContactMs, p.LastContactMs)
		if total.LagSeconds != nil && (p.LagSeconds == nil || *p.LagSeconds > *total.LagSeconds) {
			total.LagSeconds = p.LagSeconds
		}
	}
	return total
}
