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

// checkSourceTopic validates what the source has reported, removes from req the configs that are not mirrored, and returns the mirror.
func (d *decision) checkSourceTopic(broker int32, req *MirrorSourceTopic) (*metadata.Mirror, *apiError) {
	switch {
	case len(req.Epochs) == 0 || len(req.Epochs) > maxNewPartitions:
		return nil, reject(wire.InvalidPartitions, "A mirror topic must have between 1 and %d partitions. Use MirrorMaker.", maxNewPartitions)
	case slices.Max(req.Epochs) > maxSourceEpoch:
		return nil, reject(wire.PolicyViolation, "The leader epoch of topic %s is too high to be mirrored. Use MirrorMaker.", req.Name)
	}

	maps.DeleteFunc(req.Configs, func(key, _ string) bool { return !config.MirroredTopicConfig(key) })
	return d.coordinatedMirror(broker, req.Mirror, req.Version)
}

// baseEpoch returns the first leader epoch of a copy whose source partition is in sourceEpoch.
func baseEpoch(sourceEpoch int32) int32 { return max(sourceEpoch, 0) + metadata.MirrorEpochGap }

// syncMirrorTopic implements MirrorClient.SyncTopic.
func (d *decision) syncMirrorTopic(broker int32, req MirrorSourceTopic) *apiError {
	mirror, apiErr := d.checkSourceTopic(broker, &req)
	if apiErr != nil {
		return apiErr
	}

	d.caller = Caller{ClientID: "mirror " + mirror.Name, Broker: broker}
	topic, mirrored := d.mirrorTopicNamed(req.Name)
	switch {
	case topic == nil:
		return d.createMirrorTopic(mirror, &req)
	case mirrored.Mirror != mirror.Name:
		return reject(wire.TopicAlreadyExists, "Topic %s already exists in this cluster. Exclude it from the mirror.", req.Name)
	case mirrored.State != metadata.Mirroring:
		return reject(wire.PolicyViolation, "Topic %s is %v. Run brolga mirror status.", req.Name, mirrored.State)
	case !mirrored.SourceID.IsZero() && mirrored.SourceID != req.SourceID:
		return reject(wire.InconsistentTopicId, "The source's topic %s has been re-created. Run brolga mirror status.", req.Name)
	}

	mirrored.SourceID = req.SourceID // the source may have been upgraded to a version with topic IDs
	mirrored.Outdated, mirrored.Overrides = false, req.Overrides
	return d.updateMirrorTopic(topic, mirrored, &req)
}

// markMirrorOutdated records that an update of a topic was rejected; see MirrorClient.SyncTopic.
func (d *decision) markMirrorOutdated(broker int32, req MirrorSourceTopic) *apiError {
	if _, apiErr := d.coordinatedMirror(broker, req.Mirror, req.Version); apiErr != nil {
		return apiErr
	}

	if _, mt := d.mirrorTopicNamed(req.Name); mt.Mirror == req.Mirror && mt.State == metadata.Mirroring {
		mt.Outdated = true
		d.setMirrorTopic(mt)
	}
	return nil
}

// newMirrorTopic returns the state in which a copy begins.
func (d *decision) newMirrorTopic(mirror *metadata.Mirror, id wire.UUID, req *MirrorSourceTopic) metadata.MirrorTopic {
	nowMs := d.Runtime.Now().UnixMilli()
	return metadata.MirrorTopic{
		ID:                id,
		Mirror:            mirror.Name,
		SourceClusterID:   mirror.SourceClusterID,
		SourceID:          req.SourceID,
		State:             metadata.Mirroring,
		IncompleteAt:      d.end + 1,
		StartedMs:         nowMs,
		CopiedMs:          nowMs,
		DeleteRetentionMs: d.deleteRetentionMs(req.Configs),
		Overrides:         req.Overrides,
	}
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
func (d *decision) createMirrorTopic(mirror *metadata.Mirror, req *MirrorSourceTopic) *apiError {
	if mirror.Paused || !d.image.MirrorWants(mirror, req.Name) {
		return reject(wire.PolicyViolation, "Mirror %s is paused or no longer selects topic %s. Run brolga mirror status.", mirror.Name, req.Name)
	}

	values := maps.Clone(mirror.Configs)
	if slices.Contains(config.SplitList(d.topicValue(req.Configs, "cleanup.policy")), "compact") {
		maps.DeleteFunc(values, func(key, _ string) bool { // a compacted topic cannot be tiered
			return strings.HasPrefix(key, "remote.") || strings.HasPrefix(key, "local.retention.")
		})
	}
	maps.Copy(values, req.Configs)
	capLocalRetention(values)

	replicas := int(mirror.ReplicationFactor)
	if replicas == 0 {
		if d.expectsBrokers() {
			return reject(wire.BrokerNotAvailable, "The cluster's brokers are still registering. The next discovery creates topic %s.", req.Name)
		}
		replicas = max(req.ReplicationFactor, d.defaultReplicationFactor())
		replicas = min(replicas, max(len(d.image.PlaceableBrokers()), 1))
	}

	topic := wire.CreateTopicsRequestCreatableTopic{Name: req.Name, NumPartitions: int32(len(req.Epochs)), ReplicationFactor: int16(replicas)}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		topic.Configs = append(topic.Configs, topicConfigs(key, values[key])...)
	}
	configs, partitions, apiErr := d.planTopic(d.caller, &topic)
	if apiErr != nil {
		return apiErr
	}

	id := d.NewUUID()
	d.addTopic(req.Name, id, configs, partitions)
	d.add(d.newMirrorTopic(mirror, id, req).Record())
	d.mirrorNewPartitions(req.Epochs)
	return nil
}

// capLocalRetention resets the local limits of a tiered topic that exceed the source's retention, which would otherwise be invalid.
func capLocalRetention(configs map[string]string) {
	for _, key := range []string{"retention.ms", "retention.bytes"} {
		total, totalErr := strconv.ParseInt(configs[key], 10, 64)
		local, localErr := strconv.ParseInt(configs["local."+key], 10, 64)
		if totalErr != nil || localErr != nil {
			continue
		}
		if total >= 0 && (local > total || local == -1) { // -1 is unlimited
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

// updateMirrorTopic stores the state of a mirror topic, and brings the topic's configs and partition count up to date.
func (d *decision) updateMirrorTopic(topic *metadata.Topic, mirrored metadata.MirrorTopic, req *MirrorSourceTopic) *apiError {
	alt := newAlteration(metadata.Resource{Type: metadata.TopicResource, Name: topic.Name}, d.image.Config(metadata.TopicResource, topic.Name))
	values := alt.after()
	maps.Copy(values, req.Configs)
	capLocalRetention(values)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		alt.set(key, new(values[key]))
	}
	if apiErr := cmp.Or(d.checkAlteration(d.caller, alt), d.admitConfigs(alt)); apiErr != nil {
		return apiErr
	}

	d.records = append(d.records, alt.records()...)
	// DeleteRetentionMs is the lowest value since CopiedMs, so only recordMirrorProgress raises it.
	mirrored.DeleteRetentionMs = min(mirrored.DeleteRetentionMs, d.deleteRetentionMs(values))
	if d.deleteRetentionMs(values) != d.deleteRetentionMs(alt.old) {
		mirrored.RetentionChangedMs = d.Runtime.Now().UnixMilli()
	}

	if len(req.Epochs) > topic.PartitionCount() {
		grown := &wire.CreatePartitionsRequestCreatePartitionsTopic{Name: topic.Name, Count: int32(len(req.Epochs))}
		if apiErr := d.addPartitions(grown); apiErr != nil {
			return apiErr
		}
		mirrored.IncompleteAt = d.end + 1
	}

	d.setMirrorTopic(mirrored)
	d.mirrorNewPartitions(req.Epochs)
	return nil
}

// recordMirrorProgress implements MirrorClient.Progress.
func (d *decision) recordMirrorProgress(broker int32, req MirrorProgress) *apiError {
	mirror, apiErr := d.coordinatedMirror(broker, req.Mirror, req.Version)
	if apiErr != nil {
		return apiErr
	}

	if req.Unreachable != nil {
		mirror.Unreachable = *req.Unreachable
	}
	if req.Omitted != nil && !mirror.Ended {
		mirror.Omitted = *req.Omitted
	}
	mirror.Inventory = cmp.Or(req.Inventory, mirror.Inventory)
	mirror.SnapshotMs = max(mirror.SnapshotMs, req.SnapshotMs)
	d.setMirror(mirror)
	d.raiseSchemaIDs(mirror, req.SchemaIDs)

	for _, progress := range req.Topics {
		mirrored, _ := d.image.MirrorTopic(progress.TopicID) // zero, and therefore skipped, if the topic has been deleted
		if mirrored.Mirror != mirror.Name || d.batchFull() {
			continue
		}
		if progress.Unreachable != nil {
			mirrored.Unreachable = *progress.Unreachable
			d.setMirrorTopic(mirrored)
			continue
		}
		if mirrored.State != metadata.Mirroring {
			continue
		}

		if progress.CopiedMs > mirrored.CopiedMs {
			mirrored.CopiedMs = progress.CopiedMs
			// The earlier values of delete.retention.ms no longer matter once the copy is newer than the last change.
			if mirrored.CopiedMs > mirrored.RetentionChangedMs {
				mirrored.DeleteRetentionMs = d.deleteRetentionMs(d.image.Config(metadata.TopicResource, d.image.TopicByID(mirrored.ID).Name))
			}
		}
		if progress.SnapshotAt >= mirrored.IncompleteAt {
			mirrored.IncompleteAt = 0
		}
		d.setMirrorTopic(mirrored)
		d.raiseMirrorOffsets(&progress)
	}
	return nil
}

// raiseMirrorOffsets stores the reported log starts and copied offsets of a topic, unless they are lower than the stored ones.
func (d *decision) raiseMirrorOffsets(progress *MirrorTopicProgress) {
	for number := range d.image.TopicByID(progress.TopicID).Partitions() {
		old, _ := d.image.MirrorPartition(progress.TopicID, number)
		next := old
		if int(number) < len(progress.LogStarts) {
			next.LogStart = max(next.LogStart, progress.LogStarts[number])
		}
		if int(number) < len(progress.CopiedOffsets) {
			next.CopiedOffset = max(next.CopiedOffset, progress.CopiedOffsets[number])
		}
		if next != old {
			d.add(next.Record(progress.TopicID, number))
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
		if counter, err := d.schemaCounter(topic, context); err == nil && !d.batchFull() {
			d.addSchemaIDs(&counter, adminapi.SchemaIDs{SchemaTopic: topic, Context: context, Highest: highest[context]})
		}
	}
}

// ledMirrorPartition returns the state of a partition, unless the broker does not lead it in that epoch.
func (d *decision) ledMirrorPartition(broker int32, leader MirrorLeader) (metadata.MirrorPartition, *apiError) {
	state, ok := d.image.MirrorPartition(leader.TopicID, leader.Partition)
	if !ok {
		return state, reject(wire.UnknownTopicOrPartition, "The partition is not mirrored.")
	}
	if p := d.image.TopicByID(leader.TopicID).Partition(leader.Partition); p.Leader != broker || p.LeaderEpoch != leader.LeaderEpoch {
		return state, rejectWithDefaultMessage(wire.FencedLeaderEpoch)
	}
	return state, nil
}

// recordMirrorProblem implements MirrorClient.ReportProblem.
func (d *decision) recordMirrorProblem(broker int32, req MirrorProblem) (apiErr *apiError) {
	mirrored, _ := d.image.MirrorTopic(req.TopicID)
	if req.Version != 0 {
		_, apiErr = d.coordinatedMirror(broker, mirrored.Mirror, req.Version)
	} else {
		_, apiErr = d.ledMirrorPartition(broker, req.MirrorLeader)
	}
	if apiErr != nil {
		return apiErr
	}

	// Truncating the text may split a character.
	cause := strings.ToValidUTF8(req.Cause[:min(len(req.Cause), maxMirrorCause)], "")
	switch {
	case cause == "":
		return reject(wire.InvalidRequest, "The cause is missing.")
	case !mirrored.State.Copy():
		return reject(wire.PolicyViolation, "The topic is %v.", mirrored.State)
	case req.Unverified:
		mirrored.Unverified, mirrored.UnverifiedAt = cause, d.end+1
	case mirrored.Cause == "" && mirrored.State == metadata.MirrorPaused:
		mirrored.Cause = cause // the topic becomes failed when it is resumed
	case mirrored.Cause == "":
		mirrored.State, mirrored.Cause = metadata.MirrorFailed, cause
	}

	mirrored.SourceLost = mirrored.SourceLost || req.SourceLost
	d.setMirrorTopic(mirrored)
	return nil
}

// recordMirrorVerified implements MirrorClient.Verified.
func (d *decision) recordMirrorVerified(_ int32, req MirrorVerification) *apiError {
	_, topics, apiErr := d.selectMirrorTopics(req.MirrorSelection)
	if apiErr != nil {
		return apiErr
	}

	for _, mirrored := range topics {
		if mirrored.UnverifiedAt > req.StartedAt {
			return reject(wire.PolicyViolation, "Topic %s became unverified during the comparison. Run brolga mirror verify again.",
				d.image.TopicByID(mirrored.ID).Name)
		}
		if !d.batchFull() {
			mirrored.Unverified, mirrored.UnverifiedAt = "", 0
			d.setMirrorTopic(mirrored)
		}
	}
	return nil
}

// restartMirror implements MirrorClient.Restart.
func (d *decision) restartMirror(broker int32, req MirrorRestart) *apiError {
	partition, apiErr := d.ledMirrorPartition(broker, req.MirrorLeader)
	if apiErr != nil {
		return apiErr
	}

	mirrored, _ := d.image.MirrorTopic(req.TopicID)
	remote, tiered := d.image.RemoteLog(req.TopicID, req.Partition)
	switch {
	case mirrored.State != metadata.Mirroring:
		return reject(wire.PolicyViolation, "The topic is %v.", mirrored.State)
	case req.Offset <= max(req.EndOffset, partition.RestartOffset, remote.EndOffset) || req.Offset > maxSourceOffset:
		return reject(wire.InvalidRequest, "A partition that ends at offset %d cannot restart at offset %d.", req.EndOffset, req.Offset)
	}

	partition.RestartOffset, partition.SkippedFrom = req.Offset, req.EndOffset
	partition.RestartEpoch = d.incrementLeaderEpoch(req.TopicID, req.Partition)
	d.add(partition.Record(req.TopicID, req.Partition))

	mirrored.IncompleteAt = d.end + 1
	d.setMirrorTopic(mirrored)
	if tiered {
		empty := metadata.RemoteLog{StartOffset: req.Offset, EndOffset: req.Offset, LastEpoch: -1, Version: remote.Version + 1}
		d.add(new(empty.Record(metadata.PartitionID{TopicID: req.TopicID, Partition: req.Partition})))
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
