package metadata

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// mirrors is the part of an Image that describes mirroring.
type mirrors struct {
	byName     tree[string, *Mirror]
	topics     tree[wire.UUID, *MirrorTopic]
	partitions tree[PartitionID, MirrorPartition]
	// released outlives the topics, so that deleting a promoted topic does not bring back the source's.
	released tree[releasedName, MirrorRelease]
	jump     ProducerIDJump
}

type releasedName struct{ mirror, topic string }

func compareReleasedNames(a, b releasedName) int {
	return cmp.Or(strings.Compare(a.mirror, b.mirror), strings.Compare(a.topic, b.topic))
}

func newMirrors() mirrors {
	return mirrors{
		byName:     newTree[string, *Mirror](strings.Compare),
		topics:     newTree[wire.UUID, *MirrorTopic](compareUUIDs),
		partitions: newTree[PartitionID, MirrorPartition](comparePartitionIDs),
		released:   newTree[releasedName, MirrorRelease](compareReleasedNames),
	}
}

// Record returns the record that sets the mirror. It shares the filters.
func (m *Mirror) Record() *wire.MirrorRecord {
	record := &wire.MirrorRecord{
		Name:              m.Name,
		SourceClusterId:   m.SourceClusterID,
		Reverse:           m.Reverse,
		Paused:            m.Paused,
		Ended:             m.Ended,
		Unreachable:       m.Unreachable,
		Coordinator:       m.Coordinator,
		Version:           m.Version,
		CreatedMs:         m.CreatedMs,
		SnapshotMs:        m.SnapshotMs,
		Topics:            m.Topics,
		ExcludeTopics:     m.ExcludeTopics,
		PermittedTopics:   m.PermittedTopics,
		Groups:            m.Groups,
		ExcludeGroups:     m.ExcludeGroups,
		ReplicationFactor: m.ReplicationFactor,
		Throttle:          m.Throttle,
		Omitted:           m.Omitted,
		Inventory:         m.Inventory,
	}
	for _, key := range slices.Sorted(maps.Keys(m.Configs)) {
		record.Configs = append(record.Configs, key+"="+m.Configs[key])
	}
	return record
}

// Equal reports whether two mirrors have the same stored form.
func (m *Mirror) Equal(other *Mirror) bool {
	return slices.Equal(wire.AppendMetadataRecord(nil, m.Record(), 0), wire.AppendMetadataRecord(nil, other.Record(), 0))
}

// Record returns the record that sets the topic's state.
func (t MirrorTopic) Record() *wire.MirrorTopicRecord {
	return &wire.MirrorTopicRecord{
		TopicId:            t.ID,
		State:              int8(t.State),
		RetentionChangedMs: t.RetentionChangedMs,
		Outdated:           t.Outdated,
		Unreachable:        t.Unreachable,
		Mirror:             t.Mirror,
		FormerMirror:       t.FormerMirror,
		SourceClusterId:    t.SourceClusterID,
		SourceId:           t.SourceID,
		Cause:              t.Cause,
		Unverified:         t.Unverified,
		UnverifiedAt:       t.UnverifiedAt,
		IncompleteAt:       t.IncompleteAt,
		StartedMs:          t.StartedMs,
		CopiedMs:           t.CopiedMs,
		DeleteRetentionMs:  t.DeleteRetentionMs,
		StoppedMs:          t.StoppedMs,
		Failover:           t.Failover,
		SourceLost:         t.SourceLost,
		Overrides:          t.Overrides,
	}
}

// Record returns the record that releases a topic name from a mirror.
func (r MirrorRelease) Record(mirror, topic string) *wire.MirrorReleaseRecord {
	return &wire.MirrorReleaseRecord{Mirror: mirror, Topic: topic, Released: true, UntilRecreated: r.UntilRecreated, SourceId: r.SourceID}
}

// Record returns the record that sets the partition's state.
func (p MirrorPartition) Record(topicID wire.UUID, partition int32) *wire.MirrorPartitionRecord {
	return &wire.MirrorPartitionRecord{
		TopicId:        topicID,
		PartitionId:    partition,
		BaseEpoch:      p.BaseEpoch,
		LogStart:       p.LogStart,
		RestartOffset:  p.RestartOffset,
		SkippedFrom:    p.SkippedFrom,
		RestartEpoch:   p.RestartEpoch,
		StoppingEpoch:  p.StoppingEpoch,
		ExpectedOffset: p.ExpectedOffset,
		StopOffset:     p.StopOffset,
		ResetOffset:    p.ResetOffset,
		ResetEpoch:     p.ResetEpoch,
		Writable:       p.Writable,
		CopiedOffset:   p.CopiedOffset,
	}
}

// BeforeReversing returns the state to which a MirrorReversing topic returns if it does not become a copy.
func (i *Image) BeforeReversing(t MirrorTopic) MirrorTopic {
	if _, wasCopy := i.MirrorPartition(t.ID, 0); !wasCopy {
		return MirrorTopic{ID: t.ID} // a topic that has never been a copy has no MirrorPartition
	}

	t.State = MirrorStopped
	t.Mirror, t.FormerMirror = t.FormerMirror, ""
	return t
}

func (e *Editor) applyMirror(record wire.Record) error {
	switch record := record.(type) {
	case *wire.MirrorRecord:
		return e.setMirror(record)
	case *wire.MirrorTopicRecord:
		return e.setMirrorTopic(record)
	case *wire.MirrorPartitionRecord:
		return e.setMirrorPartition(record)
	case *wire.MirrorReleaseRecord:
		touch(&e.touched.mirrors, record.Mirror)
		name := releasedName{record.Mirror, record.Topic}
		if record.Released {
			treeSet(&e.next.mirrors.released, e.owner, name, MirrorRelease{UntilRecreated: record.UntilRecreated, SourceID: record.SourceId})
		} else {
			treeRemove(&e.next.mirrors.released, e.owner, name)
		}
	case *wire.ProducerIdJumpRecord:
		e.touched.producerIDs = true
		e.next.mirrors.jump = ProducerIDJump{record.Floor, record.Skipped}
	}
	return nil
}

func (e *Editor) setMirror(record *wire.MirrorRecord) (err error) {
	touch(&e.touched.mirrors, record.Name)
	if record.Removed {
		e.removeMirror(record.Name)
		return nil
	}

	mirror := &Mirror{
		Name:            record.Name,
		SourceClusterID: record.SourceClusterId,
		Reverse:         record.Reverse,
		Paused:          record.Paused,
		Ended:           record.Ended,
		Unreachable:     record.Unreachable,
		Coordinator:     record.Coordinator,
		Version:         record.Version,
		CreatedMs:       record.CreatedMs,
		SnapshotMs:      record.SnapshotMs,
		Omitted:         slices.Clone(record.Omitted),
		Inventory:       record.Inventory,
		MirrorSettings: MirrorSettings{
			Topics:            slices.Clone(record.Topics),
			ExcludeTopics:     slices.Clone(record.ExcludeTopics),
			PermittedTopics:   slices.Clone(record.PermittedTopics),
			Groups:            slices.Clone(record.Groups),
			ExcludeGroups:     slices.Clone(record.ExcludeGroups),
			Configs:           map[string]string{},
			ReplicationFactor: record.ReplicationFactor,
			Throttle:          record.Throttle,
		},
	}
	for _, setting := range record.Configs {
		key, value, _ := strings.Cut(setting, "=")
		mirror.Configs[key] = value
	}

	if mirror.filters, err = mirror.compile(); err != nil {
		return fmt.Errorf("%w: mirror %s: %v", ErrMismatch, record.Name, err)
	}
	treeSet(&e.next.mirrors.byName, e.owner, mirror.Name, mirror)
	return nil
}

// removeMirror also removes all references to the mirror, so that a new one with its name starts without topics.
func (e *Editor) removeMirror(name string) {
	all := &e.next.mirrors
	treeRemove(&all.byName, e.owner, name)
	for group := range e.next.Config(MirrorResource, name) {
		e.setConfig(&wire.ConfigRecord{ResourceType: MirrorResource, ResourceName: name, Name: group})
	}

	var released []releasedName
	for key := range treeAll(&all.released) {
		if key.mirror == name {
			released = append(released, key)
		}
	}
	for _, key := range released {
		treeRemove(&all.released, e.owner, key)
	}

	// The topics are collected first, because the tree must not change during an iteration.
	for _, old := range slices.Collect(values(treeAll(&all.topics))) {
		topic := *old
		if topic.Mirror == name {
			topic.Mirror = ""
		}
		if topic.FormerMirror == name {
			topic.FormerMirror = ""
		}
		if topic != *old {
			touch(&e.touched.mirrorTopics, topic.ID)
			treeSet(&all.topics, e.owner, topic.ID, &topic)
		}
	}
}

// setMirrorTopic sets the mirror state of a topic. NotMirrored removes it.
func (e *Editor) setMirrorTopic(record *wire.MirrorTopicRecord) error {
	topic := e.next.TopicByID(record.TopicId)
	state := MirrorState(record.State)
	switch {
	case topic == nil:
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, record.TopicId)
	case state < NotMirrored || state > MirrorReversing:
		return fmt.Errorf("%w: unknown mirror state %d", ErrMismatch, record.State)
	case state == NotMirrored:
		e.removeMirrorTopic(topic)
		return nil
	}

	touch(&e.touched.mirrorTopics, topic.ID)
	treeSet(&e.next.mirrors.topics, e.owner, topic.ID, &MirrorTopic{
		ID:                 topic.ID,
		State:              state,
		RetentionChangedMs: record.RetentionChangedMs,
		Outdated:           record.Outdated,
		Unreachable:        record.Unreachable,
		Mirror:             record.Mirror,
		FormerMirror:       record.FormerMirror,
		SourceClusterID:    record.SourceClusterId,
		SourceID:           record.SourceId,
		Cause:              record.Cause,
		Unverified:         record.Unverified,
		UnverifiedAt:       record.UnverifiedAt,
		IncompleteAt:       record.IncompleteAt,
		StartedMs:          record.StartedMs,
		CopiedMs:           record.CopiedMs,
		DeleteRetentionMs:  record.DeleteRetentionMs,
		StoppedMs:          record.StoppedMs,
		Failover:           record.Failover,
		SourceLost:         record.SourceLost,
		Overrides:          record.Overrides,
	})
	return nil
}

// removeMirrorTopic removes the mirror state of a topic and of its partitions, if there is any.
func (e *Editor) removeMirrorTopic(t *Topic) {
	if !treeRemove(&e.next.mirrors.topics, e.owner, t.ID) {
		return
	}

	touch(&e.touched.mirrorTopics, t.ID)
	for number := range t.Partitions() {
		treeRemove(&e.next.mirrors.partitions, e.owner, PartitionID{t.ID, number})
	}
}

func (e *Editor) setMirrorPartition(record *wire.MirrorPartitionRecord) error {
	if _, ok := e.next.MirrorTopic(record.TopicId); !ok || e.next.TopicByID(record.TopicId).Partition(record.PartitionId) == nil {
		return fmt.Errorf("%w: partition %d of topic ID %v is not mirrored", ErrMismatch, record.PartitionId, record.TopicId)
	}

	touch(&e.touched.mirrorTopics, record.TopicId)
	treeSet(&e.next.mirrors.partitions, e.owner, PartitionID{record.TopicId, record.PartitionId}, MirrorPartition{
		BaseEpoch:      record.BaseEpoch,
		LogStart:       record.LogStart,
		RestartOffset:  record.RestartOffset,
		SkippedFrom:    record.SkippedFrom,
		RestartEpoch:   record.RestartEpoch,
		StoppingEpoch:  record.StoppingEpoch,
		ExpectedOffset: record.ExpectedOffset,
		StopOffset:     record.StopOffset,
		ResetOffset:    record.ResetOffset,
		ResetEpoch:     record.ResetEpoch,
		Writable:       record.Writable,
		CopiedOffset:   record.CopiedOffset,
	})
	return nil
}

func (i *Image) writeMirrors(yield func(wire.Record) bool) bool {
	for m := range i.Mirrors() {
		if !yield(m.Record()) {
			return false
		}
	}

	for name, release := range treeAll(&i.mirrors.released) {
		if !yield(release.Record(name.mirror, name.topic)) {
			return false
		}
	}

	for _, t := range treeAll(&i.mirrors.topics) {
		if !yield(t.Record()) {
			return false
		}
	}

	for key, p := range treeAll(&i.mirrors.partitions) {
		if !yield(p.Record(key.TopicID, key.Partition)) {
			return false
		}
	}

	jump := i.mirrors.jump
	return jump.Skipped == 0 || yield(&wire.ProducerIdJumpRecord{Floor: jump.Floor, Skipped: jump.Skipped})
}

// diffMirrors is the part of Diff that compares the mirrors.
func (d *Delta) diffMirrors() {
	from, to := &d.From.mirrors, &d.To.mirrors
	d.ProducerIDs = d.ProducerIDs || from.jump != to.jump

	var changed touched
	for _, name := range diffKeys(treeAll(&from.byName), treeAll(&to.byName), strings.Compare, (*Mirror).Equal) {
		touch(&changed.mirrors, name)
	}
	for _, name := range diffKeys(treeAll(&from.released), treeAll(&to.released), compareReleasedNames, equalDeep) {
		touch(&changed.mirrors, name.mirror)
	}

	for _, id := range diffKeys(treeAll(&from.topics), treeAll(&to.topics), compareUUIDs, func(a, b *MirrorTopic) bool { return *a == *b }) {
		touch(&changed.mirrorTopics, id)
	}
	same := func(a, b MirrorPartition) bool { return a == b }
	for _, key := range diffKeys(treeAll(&from.partitions), treeAll(&to.partitions), comparePartitionIDs, same) {
		touch(&changed.mirrorTopics, key.TopicID)
	}

	d.listMirrors(&changed)
}

// listMirrors sets Mirrors and MirrorTopics. A source that becomes reachable or unreachable affects the retention of all its topics.
func (d *Delta) listMirrors(changed *touched) {
	d.Mirrors = sortedKeys(changed.mirrors, strings.Compare)
	for _, name := range d.Mirrors {
		old, now := d.From.Mirror(name), d.To.Mirror(name)
		if old == nil || now == nil || old.Unreachable == now.Unreachable {
			continue
		}
		for topic := range d.To.MirrorTopics(name) {
			touch(&changed.mirrorTopics, topic.ID)
		}
	}
	d.MirrorTopics = sortedKeys(changed.mirrorTopics, compareUUIDs)
}
