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
func (d *decision) stopMirror(_ int32, q MirrorStop) *apiError {
	m, topics, f := d.selectMirrorTopics(q.MirrorSelection)
	if f != nil {
		return f
	}

	if q.All && q.Failover {
		m.Ended = true
		d.setMirror(m)
	}

	for _, mt := range topics {
		t := d.image.TopicByID(mt.ID)
		if !q.Failover {
			// This includes the topics of later batches, so that an obstacle changes nothing.
			if f := checkPromotion(t, &mt, q.Ends[t.Name]); f != nil {
				return f
			}
		}

		switch {
		case d.full(): // the operation is repeated for the remaining topics
		case mt.State == metadata.MirrorReversing:
			d.setMirrorTopic(d.image.BeforeReversing(mt)) // it has not become a copy yet, so the reversal is canceled
		case mt.State.Copy():
			d.beginStop(t, mt, &q)
		case mt.State == metadata.MirrorStopping && q.Failover && !mt.Failover:
			d.forceStop(t, mt)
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
func (d *decision) beginStop(t *metadata.Topic, mt metadata.MirrorTopic, q *MirrorStop) {
	mt.State, mt.Failover, mt.StoppedMs = metadata.MirrorStopping, q.Failover, d.Runtime.Now().UnixMilli()
	d.setMirrorTopic(mt)
	d.add(releaseOf(&mt).Record(mt.Mirror, t.Name))
	d.inheritDefaults(t, &mt, q.Defaults)

	for number := range t.Partitions() {
		p, _ := d.image.MirrorPartition(t.ID, number)
		p.StoppingEpoch = d.incrementLeaderEpoch(t.ID, number)
		if !q.Failover {
			p.ExpectedOffset = q.Ends[t.Name][number]
		}
		d.add(p.Record(t.ID, number))
	}

	d.protectSchemaIDs(t, q.Failover)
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
	configs, explicit := d.image.Config(metadata.TopicResource, t.Name), config.SplitList(mt.Overrides)
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		value, known := defaults[key]
		if known && mt.Overrides != "" && value == configs[key] && config.MirroredTopicConfig(key) && !slices.Contains(explicit, key) {
			d.add(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: t.Name, Name: key})
		}
	}
}

// forceStop turns a promotion into a failover, which accepts any stop offset.
func (d *decision) forceStop(t *metadata.Topic, mt metadata.MirrorTopic) {
	mt.State, mt.Failover = metadata.MirrorStopped, true

	// The partitions that have reported a stop offset become writable now, and the others when they do.
	for number := range t.Partitions() {
		switch p, _ := d.image.MirrorPartition(t.ID, number); {
		case p.StopOffset < 0:
			mt.State = metadata.MirrorStopping
		case !p.Writable:
			p.Writable = true
			d.incrementLeaderEpoch(t.ID, number)
			d.add(p.Record(t.ID, number))
		}
	}

	d.setMirrorTopic(mt)
	d.protectSchemaIDs(t, true)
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
	writable := map[metadata.RemoteLogKey]bool{} // the partitions that this decision makes writable, which the image does not show
	var topics []wire.UUID
	for _, r := range reports {

		key := metadata.RemoteLogKey{TopicID: r.TopicID, Partition: r.Partition}
		old, f := d.ledMirrorPartition(broker, MirrorLeader{r.TopicID, r.Partition, r.LeaderEpoch})
		if f != nil || old.StoppingEpoch < 0 || writable[key] || d.full() {
			continue
		}

		if r.StopOffset < 0 || r.ResetOffset < r.StopOffset || r.ResetEpoch < old.StoppingEpoch {
			return reject(wire.InvalidRequest, "Invalid stop offset or reset marker.")
		}

		mt, _ := d.image.MirrorTopic(r.TopicID)
		p := old
		p.StopOffset, p.ResetOffset, p.ResetEpoch = r.StopOffset, r.ResetOffset, r.ResetEpoch
		p.Writable = p.Writable || mt.Failover || p.StopOffset == p.ExpectedOffset
		if p == old {
			continue
		}

		d.add(p.Record(r.TopicID, r.Partition))
		if p.Writable {
			d.incrementLeaderEpoch(r.TopicID, r.Partition)
			writable[key] = true
			topics = append(topics, r.TopicID)
		}
	}

	for _, id := range slices.Compact(topics) {
		d.finishStop(id, writable)
	}
	return nil
}

// finishStop marks a topic as stopped if each partition is writable, or becomes so in this decision.
func (d *decision) finishStop(id wire.UUID, writable map[metadata.RemoteLogKey]bool) {
	mt, _ := d.image.MirrorTopic(id)
	if mt.State != metadata.MirrorStopping {
		return
	}

	for number := range d.image.TopicByID(id).Partitions() {
		if p, _ := d.image.MirrorPartition(id, number); !p.Writable && !writable[metadata.RemoteLogKey{TopicID: id, Partition: number}] {
			return
		}
	}

	mt.State = metadata.MirrorStopped
	d.setMirrorTopic(mt)
}

// beginReverse implements MirrorClient.BeginReverse.
func (d *decision) beginReverse(_ int32, q MirrorSelection) *apiError {
	m, f := d.mirror(q.Mirror)
	if f != nil {
		return f
	}

	for _, name := range slices.Compact(slices.Sorted(slices.Values(q.Topics))) {
		switch t, mt := d.mirrorTopicNamed(name); {
		case t == nil || m.Ended || !m.MatchesTopic(name):
			return reject(wire.UnknownTopicOrPartition, "Topic %s does not exist, or mirror %s does not select it. Check --topics.", name, m.Name)
		case mt.State.Attached() && (mt.Mirror != m.Name || mt.State == metadata.MirrorStopping):
			return reject(wire.PolicyViolation, "Topic %s is %v in mirror %s. Run brolga mirror status.", name, mt.State, mt.Mirror)
		case !mt.State.Attached() && !d.full():
			mt.FormerMirror = mt.Mirror
			mt.ID, mt.Mirror, mt.State = t.ID, m.Name, metadata.MirrorReversing
			d.setMirrorTopic(mt)
			for number := range t.Partitions() {
				d.incrementLeaderEpoch(t.ID, number)
			}
		}
	}
	return nil
}

// cancelReverse implements MirrorClient.CancelReverse.
func (d *decision) cancelReverse(_ int32, q MirrorSelection) *apiError {
	for t, mt := range d.image.MirrorTopics(q.Mirror) {
		if mt.State == metadata.MirrorReversing && !d.full() && (q.All || slices.Contains(q.Topics, t.Name)) {
			d.setMirrorTopic(d.image.BeforeReversing(mt))
		}
	}
	return nil
}

// finishReverse implements MirrorClient.FinishReverse.
func (d *decision) finishReverse(broker int32, q MirrorSourceTopic) *apiError {
	m, f := d.checkSourceTopic(broker, &q)
	t, mt := d.mirrorTopicNamed(q.Name)
	switch {
	case f != nil:
		return f
	case mt.Mirror == m.Name && mt.State.Copy() && mt.SourceID == q.SourceID:
		return nil // a retry
	case mt.Mirror != m.Name || mt.State != metadata.MirrorReversing || m.Paused:
		return reject(wire.PolicyViolation, "Topic %s is not being reversed, or mirror %s is paused. Resume it and try again.", q.Name, m.Name)
	case len(q.Epochs) < t.PartitionCount():
		return reject(wire.PolicyViolation, "Topic %s has more partitions than in the source. Run the command again.", q.Name)
	}

	// Each partition is rewritten, because a PartitionChangeRecord can only increment the leader epoch. updateMirrorTopic raises the
	// epochs in these records above the source's.
	for number, p := range t.Partitions() {
		r := new(wire.PartitionRecord)
		p.FillRecord(r, t.ID, number)
		r.LeaderEpoch++
		r.PartitionEpoch++
		if !d.directories() {
			r.Directories = nil
		}
		d.add(r)
	}

	d.add(&wire.MirrorReleaseRecord{Mirror: m.Name, Topic: t.Name}) // an empty release ends that of an earlier stop
	mt = d.newMirrorTopic(m, t.ID, &q)
	mt.CopiedMs = min(mt.CopiedMs, q.StoppedMs)
	mt.DeleteRetentionMs = d.deleteRetentionMs(d.image.Config(metadata.TopicResource, t.Name)) // the source began with this value
	return d.updateMirrorTopic(t, mt, &q)
}
