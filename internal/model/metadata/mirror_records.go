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
	partitions tree[RemoteLogKey, MirrorPartition]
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
		partitions: newTree[RemoteLogKey, MirrorPartition](compareRemoteLogKeys),
		released:   newTree[releasedName, MirrorRelease](compareReleasedNames),
	}
}

// Record returns the record that sets the mirror. It shares the filters.
func (m *Mirror) Record() *wire.MirrorRecord {
	r := &wire.MirrorRecord{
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
		r.Configs = append(r.Configs, key+"="+m.Configs[key])
	}
	return r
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
	t.State, t.Mirror, t.FormerMirror = MirrorStopped, t.FormerMirror, ""
	return t
}

func (e *Editor) applyMirror(r wire.Record) error {
	switch r := r.(type) {
	case *wire.MirrorRecord:
		return e.setMirror(r)
	case *wire.MirrorTopicRecord:
		return e.setMirrorTopic(r)
	case *wire.MirrorPartitionRecord:
		return e.setMirrorPartition(r)
	case *wire.MirrorReleaseRecord:
		touch(&e.touched.mirrors, r.Mirror)
		if r.Released {
			treeSet(&e.next.mirrors.released, e.owner, releasedName{r.Mirror, r.Topic}, MirrorRelease{r.UntilRecreated, r.SourceId})
		} else {
			treeRemove(&e.next.mirrors.released, e.owner, releasedName{r.Mirror, r.Topic})
		}
	case *wire.ProducerIdJumpRecord:
		e.touched.producerIDs = true
		e.next.mirrors.jump = ProducerIDJump{r.Floor, r.Skipped}
	}
	return nil
}

func (e *Editor) setMirror(r *wire.MirrorRecord) (err error) {
	touch(&e.touched.mirrors, r.Name)
	if r.Removed {
		e.removeMirror(r.Name)
		return nil
	}

	m := &Mirror{
		Name:            r.Name,
		SourceClusterID: r.SourceClusterId,
		Reverse:         r.Reverse,
		Paused:          r.Paused,
		Ended:           r.Ended,
		Unreachable:     r.Unreachable,
		Coordinator:     r.Coordinator,
		Version:         r.Version,
		CreatedMs:       r.CreatedMs,
		SnapshotMs:      r.SnapshotMs,
		Omitted:         slices.Clone(r.Omitted),
		Inventory:       r.Inventory,
		MirrorSettings: MirrorSettings{
			Topics:            slices.Clone(r.Topics),
			ExcludeTopics:     slices.Clone(r.ExcludeTopics),
			PermittedTopics:   slices.Clone(r.PermittedTopics),
			Groups:            slices.Clone(r.Groups),
			ExcludeGroups:     slices.Clone(r.ExcludeGroups),
			Configs:           map[string]string{},
			ReplicationFactor: r.ReplicationFactor,
			Throttle:          r.Throttle,
		},
	}
	for _, setting := range r.Configs {
		key, value, _ := strings.Cut(setting, "=")
		m.Configs[key] = value
	}

	if m.filters, err = m.compile(); err != nil {
		return fmt.Errorf("%w: mirror %s: %v", ErrMismatch, r.Name, err)
	}
	treeSet(&e.next.mirrors.byName, e.owner, m.Name, m)
	return nil
}

// removeMirror also removes all references to the mirror, so that a new one with its name starts without topics.
func (e *Editor) removeMirror(name string) {
	all := &e.next.mirrors
	treeRemove(&all.byName, e.owner, name)

	var released []releasedName
	for key := range all.released.all() {
		if key.mirror == name {
			released = append(released, key)
		}
	}
	for _, key := range released {
		treeRemove(&all.released, e.owner, key)
	}

	// The topics are collected first, because the tree must not change during an iteration.
	for _, old := range slices.Collect(values(all.topics.all())) {
		t := *old
		if t.Mirror == name {
			t.Mirror = ""
		}
		if t.FormerMirror == name {
			t.FormerMirror = ""
		}
		if t != *old {
			touch(&e.touched.mirrorTopics, t.ID)
			treeSet(&all.topics, e.owner, t.ID, &t)
		}
	}
}

// setMirrorTopic sets the mirror state of a topic. NotMirrored removes it.
func (e *Editor) setMirrorTopic(r *wire.MirrorTopicRecord) error {
	t, state := e.next.TopicByID(r.TopicId), MirrorState(r.State)
	switch {
	case t == nil:
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, r.TopicId)
	case state < NotMirrored || state > MirrorReversing:
		return fmt.Errorf("%w: unknown mirror state %d", ErrMismatch, r.State)
	case state == NotMirrored:
		e.removeMirrorTopic(t)
		return nil
	}

	touch(&e.touched.mirrorTopics, t.ID)
	treeSet(&e.next.mirrors.topics, e.owner, t.ID, &MirrorTopic{
		ID:                 t.ID,
		State:              state,
		RetentionChangedMs: r.RetentionChangedMs,
		Outdated:           r.Outdated,
		Unreachable:        r.Unreachable,
		Mirror:             r.Mirror,
		FormerMirror:       r.FormerMirror,
		SourceClusterID:    r.SourceClusterId,
		SourceID:           r.SourceId,
		Cause:              r.Cause,
		Unverified:         r.Unverified,
		UnverifiedAt:       r.UnverifiedAt,
		IncompleteAt:       r.IncompleteAt,
		StartedMs:          r.StartedMs,
		CopiedMs:           r.CopiedMs,
		DeleteRetentionMs:  r.DeleteRetentionMs,
		StoppedMs:          r.StoppedMs,
		Failover:           r.Failover,
		SourceLost:         r.SourceLost,
		Overrides:          r.Overrides,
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
		treeRemove(&e.next.mirrors.partitions, e.owner, RemoteLogKey{t.ID, number})
	}
}

func (e *Editor) setMirrorPartition(r *wire.MirrorPartitionRecord) error {
	if _, ok := e.next.MirrorTopic(r.TopicId); !ok || e.next.TopicByID(r.TopicId).Partition(r.PartitionId) == nil {
		return fmt.Errorf("%w: partition %d of topic ID %v is not mirrored", ErrMismatch, r.PartitionId, r.TopicId)
	}

	touch(&e.touched.mirrorTopics, r.TopicId)
	treeSet(&e.next.mirrors.partitions, e.owner, RemoteLogKey{r.TopicId, r.PartitionId}, MirrorPartition{
		BaseEpoch:      r.BaseEpoch,
		LogStart:       r.LogStart,
		RestartOffset:  r.RestartOffset,
		SkippedFrom:    r.SkippedFrom,
		RestartEpoch:   r.RestartEpoch,
		StoppingEpoch:  r.StoppingEpoch,
		ExpectedOffset: r.ExpectedOffset,
		StopOffset:     r.StopOffset,
		ResetOffset:    r.ResetOffset,
		ResetEpoch:     r.ResetEpoch,
		Writable:       r.Writable,
		CopiedOffset:   r.CopiedOffset,
	})
	return nil
}

func (i *Image) writeMirrors(yield func(wire.Record) bool) bool {
	for m := range i.Mirrors() {
		if !yield(m.Record()) {
			return false
		}
	}

	for name, release := range i.mirrors.released.all() {
		if !yield(release.Record(name.mirror, name.topic)) {
			return false
		}
	}

	for _, t := range i.mirrors.topics.all() {
		if !yield(t.Record()) {
			return false
		}
	}

	for key, p := range i.mirrors.partitions.all() {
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

	var t touched
	for _, name := range diffKeys(from.byName.all(), to.byName.all(), strings.Compare, (*Mirror).Equal) {
		touch(&t.mirrors, name)
	}
	for _, name := range diffKeys(from.released.all(), to.released.all(), compareReleasedNames, equalDeep) {
		touch(&t.mirrors, name.mirror)
	}

	for _, id := range diffKeys(from.topics.all(), to.topics.all(), compareUUIDs, func(a, b *MirrorTopic) bool { return *a == *b }) {
		touch(&t.mirrorTopics, id)
	}
	same := func(a, b MirrorPartition) bool { return a == b }
	for _, key := range diffKeys(from.partitions.all(), to.partitions.all(), compareRemoteLogKeys, same) {
		touch(&t.mirrorTopics, key.TopicID)
	}

	d.listMirrors(&t)
}

// listMirrors sets Mirrors and MirrorTopics. A source that becomes reachable or unreachable affects the retention of all its topics.
func (d *Delta) listMirrors(t *touched) {
	d.Mirrors = sortedKeys(t.mirrors, strings.Compare)
	for _, name := range d.Mirrors {
		old, now := d.From.Mirror(name), d.To.Mirror(name)
		if old == nil || now == nil || old.Unreachable == now.Unreachable {
			continue
		}
		for topic := range d.To.MirrorTopics(name) {
			touch(&t.mirrorTopics, topic.ID)
		}
	}
	d.MirrorTopics = sortedKeys(t.mirrorTopics, compareUUIDs)
}
