package controller

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// failoverSchemaIDGap is the number of schema IDs that a failover skips, because copied records may refer to uncopied schemas.
const failoverSchemaIDGap = 10_000

// stopMirror implements MirrorClient.Stop.
func (d *decision) stopMirror(_ int32, req MirrorStop) *apiError {
	mirror, topics, apiErr := d.selectMirrorTopics(req.MirrorSelection)
	if apiErr != nil {
		return apiErr
	}

	if req.All && req.Failover {
		mirror.Ended = true
		d.setMirror(mirror)
	}

	for _, mirrored := range topics {
		topic := d.image.TopicByID(mirrored.ID)
		if !req.Failover {
			// This includes the topics of later batches, so that an obstacle changes nothing.
			if apiErr := checkPromotion(topic, &mirrored, req.Ends[topic.Name]); apiErr != nil {
				return apiErr
			}
		}

		switch {
		case d.batchFull(): // the operation is repeated for the remaining topics
		case mirrored.State == metadata.MirrorReversing:
			d.setMirrorTopic(d.image.BeforeReversing(mirrored)) // it has not become a copy yet, so the reversal is canceled
		case mirrored.State.Copy():
			d.beginStop(topic, mirrored, &req)
		case mirrored.State == metadata.MirrorStopping && req.Failover && !mirrored.Failover:
			d.forceStop(topic, mirrored)
		}
	}
	return nil
}

// checkPromotion returns the reason why a topic cannot be promoted at the source's end offsets, or nil.
func checkPromotion(t *metadata.Topic, mt *metadata.MirrorTopic, ends []int64) *apiError {
	switch {
	case mt.State == metadata.MirrorStopping, mt.State == metadata.MirrorStopped: // nothing is left to promote
	case mt.State != metadata.Mirroring:
		return reject(wire.PolicyViolation, "Topic %s cannot be promoted, because it is %v. Run brolga mirror status.", t.Name, mt.State)
	case mt.Unverified != "":
		return reject(wire.PolicyViolation, "Topic %s is unverified. Run brolga mirror verify first.", t.Name)
	case len(ends) != t.PartitionCount() || slices.Min(ends) < 0:
		return reject(wire.PolicyViolation, "Topic %s has partitions that were not checked. Run brolga mirror promote again.", t.Name)
	}
	return nil
}

// beginStop ends the copying of a topic. Each partition gets a new leader epoch, whose leader reports the stop offset to
// recordMirrorStops.
func (d *decision) beginStop(topic *metadata.Topic, mirrored metadata.MirrorTopic, req *MirrorStop) {
	mirrored.State = metadata.MirrorStopping
	mirrored.Failover = req.Failover
	mirrored.StoppedMs = d.Runtime.Now().UnixMilli()
	d.setMirrorTopic(mirrored)
	d.add(releaseOf(&mirrored).Record(mirrored.Mirror, topic.Name))
	d.inheritDefaults(topic, &mirrored, req.Defaults)

	for number := range topic.Partitions() {
		partition, _ := d.image.MirrorPartition(topic.ID, number)
		partition.StoppingEpoch = d.incrementLeaderEpoch(topic.ID, number)
		if !req.Failover {
			partition.ExpectedOffset = req.Ends[topic.Name][number]
		}
		d.add(partition.Record(topic.ID, number))
	}

	d.protectSchemaIDs(topic, req.Failover)
}

// releaseOf returns the release of a stopping topic. A promotion gives the name to local clients, and a failover only this topic.
func releaseOf(mt *metadata.MirrorTopic) metadata.MirrorRelease {
	if mt.SourceLost { // only a failover can stop it
		return metadata.MirrorRelease{UntilRecreated: true}
	}
	return metadata.MirrorRelease{UntilRecreated: mt.Failover && !mt.SourceID.IsZero(), SourceID: mt.SourceID}
}

// inheritDefaults removes the overrides that only kept a copy independent of this cluster's defaults. No effective value changes.
func (d *decision) inheritDefaults(t *metadata.Topic, mt *metadata.MirrorTopic, defaults map[string]string) {
	if mt.Overrides == "" {
		return // it is unknown which configs the source sets itself
	}

	configs := d.image.Config(metadata.TopicResource, t.Name)
	explicit := config.SplitList(mt.Overrides)
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		value, known := defaults[key]
		equalsDefault := known && value == configs[key]
		if equalsDefault && config.MirroredTopicConfig(key) && !slices.Contains(explicit, key) {
			d.add(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: t.Name, Name: key})
		}
	}
}

// forceStop turns a promotion into a failover, which accepts any stop offset.
func (d *decision) forceStop(topic *metadata.Topic, mirrored metadata.MirrorTopic) {
	mirrored.State, mirrored.Failover = metadata.MirrorStopped, true

	// The partitions that have reported a stop offset become writable now, and the others when they do.
	for number := range topic.Partitions() {
		switch partition, _ := d.image.MirrorPartition(topic.ID, number); {
		case partition.StopOffset < 0:
			mirrored.State = metadata.MirrorStopping
		case !partition.Writable:
			partition.Writable = true
			d.incrementLeaderEpoch(topic.ID, number)
			d.add(partition.Record(topic.ID, number))
		}
	}

	d.setMirrorTopic(mirrored)
	d.protectSchemaIDs(topic, true)
}

// protectSchemaIDs keeps new schemas from getting the source's IDs, if t is the registry's topic. The registry includes the highest ID of
// the copy in each reservation. Until it has reported them, the topic counts as unread, so that its loss would skip IDs.
func (d *decision) protectSchemaIDs(t *metadata.Topic, failover bool) {
	if t.Name != metadata.SchemasTopic {
		return
	}

	p, _ := d.image.MirrorPartition(t.ID, 0)
	d.setSchemaTopic(wire.SchemaTopicRecord{Topic: t.Name, TopicId: t.ID, StartOffset: max(p.LogStart, p.RestartOffset), Unread: true})
	if failover {
		d.add(&wire.SchemaIdsRecord{Skipped: d.image.SkippedSchemaIDs() + failoverSchemaIDGap})
	}
}

// recordMirrorStops implements MirrorClient.ReportStops. A partition becomes writable if the stop is a failover, or if it has stopped
// at the offset that the promotion has checked.
func (d *decision) recordMirrorStops(broker int32, reports []metadata.MirrorStopReport) *apiError {
	writable := map[metadata.PartitionID]bool{} // the partitions that this decision makes writable, which the image does not show
	var topics []wire.UUID
	for _, report := range reports {
		key := metadata.PartitionID{TopicID: report.TopicID, Partition: report.Partition}
		leader := MirrorLeader{TopicID: report.TopicID, Partition: report.Partition, LeaderEpoch: report.LeaderEpoch}
		// The report of a replaced leader is ignored, and does not fail the reports for other partitions.
		old, apiErr := d.ledMirrorPartition(broker, leader)
		if apiErr != nil || old.StoppingEpoch < 0 || writable[key] || d.batchFull() {
			continue
		}

		// The leader writes the reset marker after the mirrored batches, in the stopping epoch or a later one.
		if report.StopOffset < 0 || report.ResetOffset < report.StopOffset || report.ResetEpoch < old.StoppingEpoch {
			return reject(wire.InvalidRequest, "Invalid stop offset or reset marker.")
		}

		mirrored, _ := d.image.MirrorTopic(report.TopicID)
		next := old
		next.StopOffset, next.ResetOffset, next.ResetEpoch = report.StopOffset, report.ResetOffset, report.ResetEpoch
		next.Writable = next.Writable || mirrored.Failover || next.StopOffset == next.ExpectedOffset
		if next == old {
			continue
		}

		d.add(next.Record(report.TopicID, report.Partition))
		if next.Writable {
			d.incrementLeaderEpoch(report.TopicID, report.Partition)
			writable[key] = true
			topics = append(topics, report.TopicID)
		}
	}

	for _, id := range slices.Compact(topics) { // a broker sorts its reports by topic
		d.finishStop(id, writable)
	}
	return nil
}

// finishStop marks a topic as stopped if each partition is writable, or becomes so in this decision.
func (d *decision) finishStop(id wire.UUID, writable map[metadata.PartitionID]bool) {
	mirrored, _ := d.image.MirrorTopic(id)
	if mirrored.State != metadata.MirrorStopping {
		return
	}

	for number := range d.image.TopicByID(id).Partitions() {
		if p, _ := d.image.MirrorPartition(id, number); !p.Writable && !writable[metadata.PartitionID{TopicID: id, Partition: number}] {
			return
		}
	}

	mirrored.State = metadata.MirrorStopped
	d.setMirrorTopic(mirrored)
}

// beginReverse implements MirrorClient.BeginReverse.
func (d *decision) beginReverse(_ int32, req MirrorSelection) *apiError {
	mirror, apiErr := d.mirror(req.Mirror)
	if apiErr != nil {
		return apiErr
	}

	for _, name := range slices.Compact(slices.Sorted(slices.Values(req.Topics))) {
		switch topic, mirrored := d.mirrorTopicNamed(name); {
		case topic == nil || mirror.Ended || !mirror.MatchesTopic(name):
			return reject(wire.UnknownTopicOrPartition, "Topic %s does not exist, or mirror %s does not select it. Check --topics.",
				name, mirror.Name)
		case mirrored.State.Attached() && (mirrored.Mirror != mirror.Name || mirrored.State == metadata.MirrorStopping):
			return reject(wire.PolicyViolation, "Topic %s is %v in mirror %s. Run brolga mirror status.", name, mirrored.State, mirrored.Mirror)
		case !mirrored.State.Attached() && !d.batchFull():
			mirrored.FormerMirror = mirrored.Mirror
			mirrored.ID, mirrored.Mirror, mirrored.State = topic.ID, mirror.Name, metadata.MirrorReversing
			d.setMirrorTopic(mirrored)
			for number := range topic.Partitions() {
				d.incrementLeaderEpoch(topic.ID, number)
			}
		}
	}
	return nil
}

// cancelReverse implements MirrorClient.CancelReverse.
func (d *decision) cancelReverse(_ int32, req MirrorSelection) *apiError {
	for t, mt := range d.image.MirrorTopics(req.Mirror) {
		if mt.State == metadata.MirrorReversing && !d.batchFull() && (req.All || slices.Contains(req.Topics, t.Name)) {
			d.setMirrorTopic(d.image.BeforeReversing(mt))
		}
	}
	return nil
}

// finishReverse implements MirrorClient.FinishReverse.
func (d *decision) finishReverse(broker int32, req MirrorSourceTopic) *apiError {
	mirror, apiErr := d.checkSourceTopic(broker, &req)
	if apiErr != nil {
		return apiErr
	}

	topic, mirrored := d.mirrorTopicNamed(req.Name)
	switch {
	case mirrored.Mirror == mirror.Name && mirrored.State.Copy() && mirrored.SourceID == req.SourceID:
		return nil // a retry
	case mirrored.Mirror != mirror.Name || mirrored.State != metadata.MirrorReversing || mirror.Paused:
		return reject(wire.PolicyViolation, "Topic %s is not being reversed, or mirror %s is paused. Resume it and try again.",
			req.Name, mirror.Name)
	case len(req.Epochs) < topic.PartitionCount():
		return reject(wire.PolicyViolation, "Topic %s has more partitions than in the source. Run the command again.", req.Name)
	}

	// Each partition is rewritten, because a PartitionChangeRecord can only increment the leader epoch. updateMirrorTopic raises the
	// epochs in these records above the source's.
	for number, p := range topic.Partitions() {
		r := new(wire.PartitionRecord)
		p.FillRecord(r, topic.ID, number)
		r.LeaderEpoch++
		r.PartitionEpoch++
		if !d.recordsDirectories() {
			r.Directories = nil
		}
		d.add(r)
	}

	d.add(&wire.MirrorReleaseRecord{Mirror: mirror.Name, Topic: topic.Name}) // an empty release ends that of an earlier stop
	mirrored = d.newMirrorTopic(mirror, topic.ID, &req)
	mirrored.CopiedMs = min(mirrored.CopiedMs, req.StoppedMs)
	mirrored.DeleteRetentionMs = d.deleteRetentionMs(d.image.Config(metadata.TopicResource, topic.Name)) // the source began with this value
	return d.updateMirrorTopic(topic, mirrored, &req)
}
