package controller

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxMirrorCause limits the text of a problem, which may quote the source.
	maxMirrorCause = 1024
	// maxSourceEpoch leaves room for elections above the base epoch.
	maxSourceEpoch = math.MaxInt32 - 2*metadata.MirrorEpochGap
	// maxSourceOffset leaves room for appends above a restart offset.
	maxSourceOffset = math.MaxInt64 / 2
)

// checkNotMirrored rejects a client's attempt to add partitions to a mirror topic.
func (d *decision) checkNotMirrored(topic string) *apiError {
	if d.image.MirrorState(topic).Attached() {
		return reject(wire.PolicyViolation, "Topic %s is a read-only mirror. Add the partitions in the source cluster.", topic)
	}
	return nil
}

// checkMirroredConfigs rejects a client's change of a config that is copied from the source.
func (d *decision) checkMirroredConfigs(a *alteration) *apiError {
	if a.resource.Type != metadata.TopicResource || !d.image.MirrorState(a.resource.Name).Attached() {
		return nil
	}
	for _, c := range a.changes {
		if config.MirroredTopicConfig(c.key) && a.changed(c) {
			return reject(wire.PolicyViolation, "Topic %s is a read-only mirror. Change %s in the source cluster.", a.resource.Name, c.key)
		}
	}
	return nil
}

// checkSourceTopic validates what the source has reported, removes the configs that are not mirrored from it, and returns the mirror.
func (d *decision) checkSourceTopic(broker int32, q *MirrorSourceTopic) (*metadata.Mirror, *apiError) {
	switch {
	case len(q.Epochs) == 0 || len(q.Epochs) > maxNewPartitions:
		return nil, reject(wire.InvalidPartitions, "A mirror topic must have between 1 and %d partitions. Use MirrorMaker.", maxNewPartitions)
	case slices.Max(q.Epochs) > maxSourceEpoch:
		return nil, reject(wire.PolicyViolation, "The leader epoch of topic %s is too high to be mirrored. Use MirrorMaker.", q.Name)
	}

	maps.DeleteFunc(q.Configs, func(key, _ string) bool { return !config.MirroredTopicConfig(key) })
	return d.coordinatedMirror(broker, q.Mirror, q.Version)
}

// baseEpoch returns the first leader epoch of a copy whose source partition is in sourceEpoch.
func baseEpoch(sourceEpoch int32) int32 { return max(sourceEpoch, 0) + metadata.MirrorEpochGap }

// syncMirrorTopic implements MirrorClient.SyncTopic.
func (d *decision) syncMirrorTopic(broker int32, q MirrorSourceTopic) *apiError {
	m, f := d.checkSourceTopic(broker, &q)
	if f != nil {
		return f
	}

	d.caller = Caller{ClientID: "mirror " + m.Name, Broker: broker}
	t, mt := d.mirrorTopicNamed(q.Name)
	switch {
	case t == nil:
		return d.createMirrorTopic(m, &q)
	case mt.Mirror != m.Name:
		return reject(wire.TopicAlreadyExists, "Topic %s already exists in this cluster. Exclude it from the mirror.", q.Name)
	case mt.State != metadata.Mirroring:
		return reject(wire.PolicyViolation, "Topic %s is %v. Run brolga mirror status.", q.Name, mt.State)
	case !mt.SourceID.IsZero() && mt.SourceID != q.SourceID:
		return reject(wire.InconsistentTopicId, "The source's topic %s has been re-created. Run brolga mirror status.", q.Name)
	}

	mt.SourceID = q.SourceID // the source may have been upgraded to a version with topic IDs
	mt.Outdated, mt.Overrides = false, q.Overrides
	return d.updateMirrorTopic(t, mt, &q)
}

// markMirrorOutdated records that an update of a topic was rejected; see MirrorClient.SyncTopic.
func (d *decision) markMirrorOutdated(broker int32, q MirrorSourceTopic) *apiError {
	if _, f := d.coordinatedMirror(broker, q.Mirror, q.Version); f != nil {
		return f
	}

	if _, mt := d.mirrorTopicNamed(q.Name); mt.Mirror == q.Mirror && mt.State == metadata.Mirroring {
		mt.Outdated = true
		d.setMirrorTopic(mt)
	}
	return nil
}

// newMirrorTopic returns the state in which a copy begins.
func (d *decision) newMirrorTopic(m *metadata.Mirror, id wire.UUID, q *MirrorSourceTopic) metadata.MirrorTopic {
	nowMs := d.Runtime.Now().UnixMilli()
	return metadata.MirrorTopic{ID: id, Mirror: m.Name, SourceClusterID: m.SourceClusterID, SourceID: q.SourceID, State: metadata.Mirroring,
		IncompleteAt: d.end + 1, StartedMs: nowMs, CopiedMs: nowMs, DeleteRetentionMs: d.deleteRetentionMs(q.Configs), Overrides: q.Overrides}
}

// topicValue returns the effective value of a config for a topic that has the given overrides.
func (d *decision) topicValue(configs map[string]string, key string) string {
	def, _ := config.Topic(key)
	value, _ := config.TopicValue(def, configs, d.cluster().Lookup)
	return value
}

func (d *decision) deleteRetentionMs(configs map[string]string) int64 {
	ms, _ := strconv.ParseInt(strings.TrimSpace(d.topicValue(configs, "delete.retention.ms")), 10, 64) // validated with the other configs
	return ms
}

// createMirrorTopic creates the copy of a source topic, with the mirror's local configs and the source's mirrored ones.
func (d *decision) createMirrorTopic(m *metadata.Mirror, q *MirrorSourceTopic) *apiError {
	if m.Paused || !d.image.MirrorWants(m, q.Name) {
		return reject(wire.PolicyViolation, "Mirror %s is paused or no longer selects topic %s. Run brolga mirror status.", m.Name, q.Name)
	}

	values := maps.Clone(m.Configs)
	if slices.Contains(config.SplitList(d.topicValue(q.Configs, "cleanup.policy")), "compact") {
		maps.DeleteFunc(values, func(key, _ string) bool { // a compacted topic cannot be tiered
			return strings.HasPrefix(key, "remote.") || strings.HasPrefix(key, "local.retention.")
		})
	}
	maps.Copy(values, q.Configs)
	capLocalRetention(values)

	replicas := int(m.ReplicationFactor)
	if replicas == 0 {
		replicas = max(q.ReplicationFactor, d.static().Int("default.replication.factor"))
		replicas = min(replicas, max(newPlacer(d.image, d.Rand).Total, 1))
	}

	t := wire.CreateTopicsRequestCreatableTopic{Name: q.Name, NumPartitions: int32(len(q.Epochs)), ReplicationFactor: int16(replicas)}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		t.Configs = append(t.Configs, topicConfigs(key, values[key])...)
	}
	configs, partitions, f := d.planTopic(d.caller, &t)
	if f != nil {
		return f
	}

	id := d.NewUUID()
	d.addTopic(q.Name, id, configs, partitions)
	d.add(d.newMirrorTopic(m, id, q).Record())
	d.mirrorNewPartitions(q.Epochs)
	return nil
}

// capLocalRetention resets the local limits of a tiered topic that exceed the source's retention, which would otherwise be invalid.
func capLocalRetention(configs map[string]string) {
	for _, key := range []string{"retention.ms", "retention.bytes"} {
		total, totalErr := strconv.ParseInt(configs[key], 10, 64)
		local, localErr := strconv.ParseInt(configs["local."+key], 10, 64)
		if totalErr == nil && localErr == nil && total >= 0 && (local > total || local == -1) {
			configs["local."+key] = "-2" // the same as the total
		}
	}
}

// mirrorNewPartitions raises each PartitionRecord of this decision to its base epoch, and adds the state in which its copy begins.
func (d *decision) mirrorNewPartitions(sourceEpochs []int32) {
	for _, record := range d.records {
		if p, ok := record.(*wire.PartitionRecord); ok {
			p.LeaderEpoch = max(p.LeaderEpoch, baseEpoch(sourceEpochs[p.PartitionId]))
			d.add(metadata.NewMirrorPartition(p.LeaderEpoch).Record(p.TopicId, p.PartitionId))
		}
	}
}

// updateMirrorTopic stores mt, and brings the topic's configs and partition count up to date.
func (d *decision) updateMirrorTopic(t *metadata.Topic, mt metadata.MirrorTopic, q *MirrorSourceTopic) *apiError {
	a := newAlteration(metadata.Resource{Type: metadata.TopicResource, Name: t.Name}, d.image.Config(metadata.TopicResource, t.Name))
	values := a.after()
	maps.Copy(values, q.Configs)
	capLocalRetention(values)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		a.set(key, new(values[key]))
	}
	if f := cmp.Or(d.checkAlteration(d.caller, a), d.admitConfigs(a)); f != nil {
		return f
	}

	d.records = append(d.records, a.records()...)
	// DeleteRetentionMs is the lowest value since CopiedMs, so only recordMirrorProgress raises it.
	mt.DeleteRetentionMs = min(mt.DeleteRetentionMs, d.deleteRetentionMs(values))
	if d.deleteRetentionMs(values) != d.deleteRetentionMs(a.old) {
		mt.RetentionChangedMs = d.Runtime.Now().UnixMilli()
	}

	if len(q.Epochs) > t.PartitionCount() {
		if f := d.addPartitions(&wire.CreatePartitionsRequestCreatePartitionsTopic{Name: t.Name, Count: int32(len(q.Epochs))}); f != nil {
			return f
		}
		mt.IncompleteAt = d.end + 1
	}

	d.setMirrorTopic(mt)
	d.mirrorNewPartitions(q.Epochs)
	return nil
}

// recordMirrorProgress implements MirrorClient.Progress.
func (d *decision) recordMirrorProgress(broker int32, q MirrorProgress) *apiError {
	m, f := d.coordinatedMirror(broker, q.Mirror, q.Version)
	if f != nil {
		return f
	}

	if q.Unreachable != nil {
		m.Unreachable = *q.Unreachable
	}
	if q.Omitted != nil && !m.Ended {
		m.Omitted = *q.Omitted
	}
	m.Inventory = cmp.Or(q.Inventory, m.Inventory)
	m.SnapshotMs = max(m.SnapshotMs, q.SnapshotMs)
	d.setMirror(m)
	d.raiseSchemaIDs(m, q.SchemaIDs)

	for _, progress := range q.Topics {
		mt, _ := d.image.MirrorTopic(progress.TopicID) // zero, and therefore skipped, if the topic has been deleted
		if progress.Unreachable != nil && mt.Mirror == m.Name && !d.full() {
			mt.Unreachable = *progress.Unreachable
			d.setMirrorTopic(mt)
			continue
		}

		if mt.Mirror != m.Name || mt.State != metadata.Mirroring || d.full() {
			continue
		}

		if progress.CopiedMs > mt.CopiedMs {
			mt.CopiedMs = progress.CopiedMs
			// The earlier values of delete.retention.ms no longer matter once the copy is newer than the last change.
			if mt.CopiedMs > mt.RetentionChangedMs {
				mt.DeleteRetentionMs = d.deleteRetentionMs(d.image.Config(metadata.TopicResource, d.image.TopicByID(mt.ID).Name))
			}
		}
		if progress.SnapshotAt >= mt.IncompleteAt {
			mt.IncompleteAt = 0
		}
		d.setMirrorTopic(mt)
		d.raiseMirrorOffsets(&progress)
	}
	return nil
}

// raiseMirrorOffsets stores the reported log starts and copied offsets of a topic, unless they are lower than the stored ones.
func (d *decision) raiseMirrorOffsets(progress *MirrorTopicProgress) {
	for number := range d.image.TopicByID(progress.TopicID).Partitions() {
		old, _ := d.image.MirrorPartition(progress.TopicID, number)
		p := old
		if int(number) < len(progress.LogStarts) {
			p.LogStart = max(p.LogStart, progress.LogStarts[number])
		}
		if int(number) < len(progress.CopiedOffsets) {
			p.CopiedOffset = max(p.CopiedOffset, progress.CopiedOffsets[number])
		}
		if p != old {
			d.add(p.Record(progress.TopicID, number))
		}
	}
}

// raiseSchemaIDs reserves the IDs that the source's registry has used, if the mirror copies its topic.
func (d *decision) raiseSchemaIDs(m *metadata.Mirror, highest map[string]int32) {
	if _, mt := d.mirrorTopicNamed(metadata.SchemasTopic); mt.Mirror != m.Name || !mt.State.Copy() {
		return
	}

	topic := adminapi.SchemaTopic{Topic: metadata.SchemasTopic}
	for _, context := range slices.Sorted(maps.Keys(highest)) {
		// A context without room for a counter cannot get new IDs either.
		if counter, err := d.schemaCounter(topic, context); err == nil && !d.full() {
			d.addSchemaIDs(&counter, adminapi.SchemaIDs{SchemaTopic: topic, Context: context, Highest: highest[context]})
		}
	}
}

// ledMirrorPartition returns the state of a partition, unless the broker does not lead it in that epoch.
func (d *decision) ledMirrorPartition(broker int32, q MirrorLeader) (metadata.MirrorPartition, *apiError) {
	state, ok := d.image.MirrorPartition(q.TopicID, q.Partition)
	if !ok {
		return state, reject(wire.UnknownTopicOrPartition, "The partition is not mirrored.")
	}
	if p := d.image.TopicByID(q.TopicID).Partition(q.Partition); p.Leader != broker || p.LeaderEpoch != q.LeaderEpoch {
		return state, rejectWithDefaultMessage(wire.FencedLeaderEpoch)
	}
	return state, nil
}

// recordMirrorProblem implements MirrorClient.ReportProblem.
func (d *decision) recordMirrorProblem(broker int32, q MirrorProblem) (f *apiError) {
	mt, _ := d.image.MirrorTopic(q.TopicID)
	if q.Version != 0 {
		_, f = d.coordinatedMirror(broker, mt.Mirror, q.Version)
	} else {
		_, f = d.ledMirrorPartition(broker, q.MirrorLeader)
	}

	// Truncating the text may split a character.
	cause := strings.ToValidUTF8(q.Cause[:min(len(q.Cause), maxMirrorCause)], "")
	switch {
	case f != nil:
		return f
	case cause == "":
		return reject(wire.InvalidRequest, "The cause is missing.")
	case !mt.State.Copy():
		return reject(wire.PolicyViolation, "The topic is %v.", mt.State)
	case q.Unverified:
		mt.Unverified, mt.UnverifiedAt = cause, d.end+1
	case mt.Cause == "" && mt.State == metadata.MirrorPaused:
		mt.Cause = cause // the topic becomes failed when it is resumed
	case mt.Cause == "":
		mt.State, mt.Cause = metadata.MirrorFailed, cause
	}

	mt.SourceLost = mt.SourceLost || q.SourceLost
	d.setMirrorTopic(mt)
	return nil
}

// recordMirrorVerified implements MirrorClient.Verified.
func (d *decision) recordMirrorVerified(_ int32, q MirrorVerification) *apiError {
	_, topics, f := d.selectMirrorTopics(q.MirrorSelection)
	for _, mt := range topics {
		if mt.UnverifiedAt > q.StartedAt {
			return reject(wire.PolicyViolation, "Topic %s became unverified during the comparison. Run brolga mirror verify again.",
				d.image.TopicByID(mt.ID).Name)
		}
		if !d.full() {
			mt.Unverified, mt.UnverifiedAt = "", 0
			d.setMirrorTopic(mt)
		}
	}
	return f
}

// restartMirror implements MirrorClient.Restart.
func (d *decision) restartMirror(broker int32, q MirrorRestart) *apiError {
	p, f := d.ledMirrorPartition(broker, q.MirrorLeader)
	mt, _ := d.image.MirrorTopic(q.TopicID)
	remote, tiered := d.image.RemoteLog(q.TopicID, q.Partition)
	switch {
	case f != nil:
		return f
	case mt.State != metadata.Mirroring:
		return reject(wire.PolicyViolation, "The topic is %v.", mt.State)
	case q.Offset <= max(q.EndOffset, p.RestartOffset, remote.EndOffset) || q.Offset > maxSourceOffset:
		return reject(wire.InvalidRequest, "A partition that ends at offset %d cannot restart at offset %d.", q.EndOffset, q.Offset)
	}

	p.RestartOffset, p.SkippedFrom = q.Offset, q.EndOffset
	p.RestartEpoch = d.incrementLeaderEpoch(q.TopicID, q.Partition)
	d.add(p.Record(q.TopicID, q.Partition))

	mt.IncompleteAt = d.end + 1
	d.setMirrorTopic(mt)
	if tiered {
		empty := metadata.RemoteLog{StartOffset: q.Offset, EndOffset: q.Offset, LastEpoch: -1, Version: remote.Version + 1}
		d.add(new(empty.Record(metadata.RemoteLogKey{TopicID: q.TopicID, Partition: q.Partition})))
	}
	return nil
}

// incrementLeaderEpoch starts a new epoch with the same leader, or without one, and returns it.
func (d *decision) incrementLeaderEpoch(topicID wire.UUID, number int32) int32 {
	p := d.image.TopicByID(topicID).Partition(number)

	r := new(wire.PartitionChangeRecord)
	r.SetDefaults()
	// Naming a leader increments the epoch, even if it is the current one.
	r.TopicId, r.PartitionId, r.Leader = topicID, number, p.Leader
	d.add(r)
	return p.LeaderEpoch + 1
}
