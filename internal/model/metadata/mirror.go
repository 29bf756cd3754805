package metadata

import (
	"fmt"
	"iter"
	"regexp"
	"slices"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// MirrorEpochGap is added to a source partition's leader epoch to get the first epoch of its copy. Clients that move without a
// restart ignore metadata with a lower epoch than they have seen.
const MirrorEpochGap = 1_000_000

// MaxOmittedTopics limits Mirror.Omitted.
const MaxOmittedTopics = 100

// MirrorResource is the config resource type that holds, under a mirror's name, package mirror's JSON document for each group of the
// source. It is specific to brolga, and no config API accepts it.
const MirrorResource int8 = 103

// MirrorSettings are the parts of a Mirror that the operator chooses. Filters are regular expressions that match whole names.
type MirrorSettings struct {
	Topics        []string `json:"topics"`
	ExcludeTopics []string `json:"excludeTopics"`
	// PermittedTopics is the filter in the connection file when the settings were made. It keeps Topics from reserving names that
	// cannot be copied. It is not a security boundary, and permits everything if it is empty.
	PermittedTopics []string `json:"permittedTopics"`
	Groups          []string `json:"groups"`
	ExcludeGroups   []string `json:"excludeGroups"`
	// Configs are local settings for new topics, such as remote.storage.enable.
	Configs map[string]string `json:"configs"`
	// ReplicationFactor applies to new topics, unless it is 0.
	ReplicationFactor int16 `json:"replicationFactor"`
	// Throttle is in bytes per second. 0 means no limit.
	Throttle int64 `json:"throttle"`
}

// Mirror copies topics and group offsets from another cluster. It must not be modified. See internal/broker/mirror/DESIGN.md.
type Mirror struct {
	Name            string
	SourceClusterID string
	MirrorSettings
	// Reverse is set if the mirror was created to fail back.
	Reverse bool
	// Paused and Ended stop the discovery of topics. Ended is permanent: the whole mirror has failed over.
	Paused, Ended bool
	// Unreachable is set while the coordinator cannot read from the source.
	Unreachable bool
	// Coordinator is the broker that has claimed Version, or -1. Versions increase, even across mirrors.
	Coordinator int32
	Version     int64
	// SnapshotMs is when the last recorded snapshot of group offsets was read, or 0.
	CreatedMs, SnapshotMs int64
	// Omitted has the sorted names of up to MaxOmittedTopics matching source topics that are not being copied. They are stored so that a
	// failover can report them after a restart.
	Omitted []string
	// Inventory is package mirror's JSON document of what else the source has that is not copied. It is empty if that is unknown.
	Inventory string

	filters mirrorFilters
}

type nameFilter []*regexp.Regexp

func (f nameFilter) matches(name string) bool {
	return slices.ContainsFunc(f, func(re *regexp.Regexp) bool { return re.MatchString(name) })
}

type mirrorFilters struct{ topics, excludeTopics, permittedTopics, groups, excludeGroups nameFilter }

// CheckFilters returns an error if a filter is invalid, or if all of them together are too expensive.
func (s *MirrorSettings) CheckFilters() error {
	budget := pattern.Budget(pattern.MaxCost)
	for _, expr := range slices.Concat(s.Topics, s.ExcludeTopics, s.PermittedTopics, s.Groups, s.ExcludeGroups) {
		if _, err := budget.Parse(expr); err != nil {
			return fmt.Errorf("filter %.100q: %w", expr, err)
		}
	}

	_, err := s.compile()
	return err
}

// compile compiles the filters so that they match whole names. They must not be used after an error.
func (s *MirrorSettings) compile() (f mirrorFilters, failed error) {
	compile := func(exprs []string) (filter nameFilter) {
		for _, expr := range exprs {
			re, err := pattern.Compile("^(?:" + expr + ")$")
			if err != nil {
				failed = fmt.Errorf("filter %.100q: %w", expr, err)
			}
			filter = append(filter, re)
		}
		return filter
	}

	f = mirrorFilters{
		topics:          compile(s.Topics),
		excludeTopics:   compile(s.ExcludeTopics),
		permittedTopics: compile(s.PermittedTopics),
		groups:          compile(s.Groups),
		excludeGroups:   compile(s.ExcludeGroups),
	}
	return f, failed
}

// MatchesTopic reports whether the operator's filters select a topic. Internal topics never match.
func (m *Mirror) MatchesTopic(name string) bool {
	return !InternalTopic(name) && name != ClusterMetadataTopic && m.filters.topics.matches(name) && !m.filters.excludeTopics.matches(name)
}

// MatchesGroup reports whether the operator's filters select a group.
func (m *Mirror) MatchesGroup(name string) bool {
	return m.filters.groups.matches(name) && !m.filters.excludeGroups.matches(name)
}

// MirrorState is the state of a MirrorTopic. The values are stored.
type MirrorState int8

// The states of a MirrorTopic.
const (
	// NotMirrored is the state of a topic that has never been mirrored.
	NotMirrored MirrorState = iota
	Mirroring
	MirrorPaused
	// MirrorFailed ends only with a failover or the deletion of the topic.
	MirrorFailed
	// MirrorStopping lasts until every partition is writable.
	MirrorStopping
	MirrorStopped
	// MirrorReversing is the state of a local topic that is about to become a copy. It accepts only transaction markers.
	MirrorReversing
)

// String returns the name that operators see.
func (s MirrorState) String() string {
	return [...]string{"NONE", "MIRRORING", "PAUSED", "FAILED", "STOPPING", "STOPPED", "REVERSING"}[s]
}

// Attached reports whether the topic belongs to its mirror rather than to local clients.
func (s MirrorState) Attached() bool { return s != NotMirrored && s != MirrorStopped }

// Copy reports whether the topic is a copy that has not begun to stop.
func (s MirrorState) Copy() bool { return s == Mirroring || s == MirrorPaused || s == MirrorFailed }

// MirrorTopic describes a topic that is or was mirrored. It lasts as long as the topic, because every future leader needs it.
type MirrorTopic struct {
	// ID is the local topic ID.
	ID wire.UUID
	// Mirror is empty if the mirror has been deleted, or dropped by a restore. FormerMirror is its value before MirrorReversing.
	Mirror, FormerMirror string
	SourceClusterID      string
	// SourceID is zero if the source has no topic IDs.
	SourceID wire.UUID
	State    MirrorState
	// Cause explains a failure. It remains while the topic is paused, and after a failover.
	Cause string
	// Unverified is the reason why the copy must be verified before it is promoted, or empty.
	Unverified string
	// UnverifiedAt and IncompleteAt are the metadata offsets at which the copy last became unverified or incomplete, or 0 if it is not.
	UnverifiedAt, IncompleteAt int64
	// StartedMs is when mirroring began.
	StartedMs int64
	// CopiedMs is when the coordinator last read end offsets that have been copied. DeleteRetentionMs is the lowest
	// delete.retention.ms since then, and RetentionChangedMs is when that config last changed.
	CopiedMs, DeleteRetentionMs, RetentionChangedMs int64
	// StoppedMs is when the stop began, and Failover is set unless it is a promotion.
	StoppedMs int64
	Failover  bool
	// Outdated is set while the source's configs or partitions cannot be applied.
	Outdated bool
	// Unreachable is set while the source responds, but hides the topic or has no leader for a partition.
	Unreachable bool
	// SourceLost is set, with Cause, once the source topic has been deleted. Any source topic with its name is then another one.
	SourceLost bool
	// Overrides lists, separated by commas, the mirrored configs that the source topic sets itself, and deletion.protection.enable if that
	// is true. It may be "none", or empty if unknown.
	Overrides string
}

// MirrorRelease keeps a mirror from copying a name again after the topic has stopped. It outlives the topic.
type MirrorRelease struct {
	// UntilRecreated is set if the release does not apply to a source topic with an ID other than SourceID. That is zero if the source
	// topic had already been deleted, so that the release applies to none.
	UntilRecreated bool
	SourceID       wire.UUID
}

// MirrorPartition describes a partition of a MirrorTopic. Partitions that were added after the stop have none.
type MirrorPartition struct {
	// BaseEpoch is the first leader epoch of the copy.
	BaseEpoch int32
	// LogStart is the source's log start offset in the last stored snapshot.
	LogStart int64
	// RestartOffset is where a replica that ends below it restarts. The offsets from SkippedFrom up to it were never copied.
	RestartOffset, SkippedFrom int64
	// RestartEpoch is the first leader epoch after the restart.
	RestartEpoch int32
	// StoppingEpoch is the first leader epoch without mirrored batches, or -1.
	StoppingEpoch int32
	// ExpectedOffset is the source's end offset that a promotion has checked, or -1.
	ExpectedOffset int64
	// StopOffset is the end of the mirrored batches. ResetOffset and ResetEpoch identify the reset marker that follows it; the offsets
	// in between hold one abort marker for each open transaction. All are -1 until the leader reports them.
	StopOffset, ResetOffset int64
	ResetEpoch              int32
	// Writable is set once the partition belongs to local clients.
	Writable bool
	// CopiedOffset is the end of the records that MirrorTopic.CopiedMs refers to. After an unclean election, the log may be shorter.
	CopiedOffset int64
}

// NewMirrorPartition returns the state in which a copy begins.
func NewMirrorPartition(baseEpoch int32) MirrorPartition {
	return MirrorPartition{BaseEpoch: baseEpoch, StoppingEpoch: -1, ExpectedOffset: -1, StopOffset: -1, ResetOffset: -1, ResetEpoch: -1}
}

// ProducerIDJump describes the producer IDs that were skipped to avoid those of source clusters.
type ProducerIDJump struct {
	// Floor is the first ID after the last jump. Brokers discard their blocks below it.
	Floor int64
	// Skipped is the total length of all jumps.
	Skipped int64
}

// ProducerIDJump returns the effect of all mirrors so far on the allocation of producer IDs.
func (i *Image) ProducerIDJump() ProducerIDJump { return i.mirrors.jump }

// Mirror returns a mirror, or nil if it does not exist.
func (i *Image) Mirror(name string) *Mirror {
	m, _ := treeGet(&i.mirrors.byName, name)
	return m
}

// Mirrors returns all mirrors, sorted by name.
func (i *Image) Mirrors() iter.Seq[*Mirror] { return values(treeAll(&i.mirrors.byName)) }

// MirrorCount returns the number of mirrors.
func (i *Image) MirrorCount() int { return i.mirrors.byName.len() }

// MirrorTopic returns the state of a topic that is or was mirrored.
func (i *Image) MirrorTopic(id wire.UUID) (MirrorTopic, bool) {
	if t, ok := treeGet(&i.mirrors.topics, id); ok {
		return *t, true
	}
	return MirrorTopic{}, false
}

// MirrorState returns the state of a topic, which is NotMirrored if it does not exist.
func (i *Image) MirrorState(topic string) MirrorState {
	if i.mirrors.topics.len() == 0 {
		return NotMirrored
	}

	t := i.TopicByName(topic)
	if t == nil {
		return NotMirrored
	}
	mt, _ := i.MirrorTopic(t.ID)
	return mt.State
}

// AllMirrorTopics returns the topics that are or were mirrored, sorted by ID.
func (i *Image) AllMirrorTopics() iter.Seq2[*Topic, MirrorTopic] {
	return func(yield func(*Topic, MirrorTopic) bool) {
		for id, mt := range treeAll(&i.mirrors.topics) {
			if !yield(i.TopicByID(id), *mt) {
				return
			}
		}
	}
}

// MirrorTopics is like AllMirrorTopics for one mirror.
func (i *Image) MirrorTopics(mirror string) iter.Seq2[*Topic, MirrorTopic] {
	return func(yield func(*Topic, MirrorTopic) bool) {
		for t, mt := range i.AllMirrorTopics() {
			if mt.Mirror == mirror && !yield(t, mt) {
				return
			}
		}
	}
}

// MirrorPartition returns the state of a partition that is or was mirrored.
func (i *Image) MirrorPartition(topicID wire.UUID, partition int32) (MirrorPartition, bool) {
	return treeGet(&i.mirrors.partitions, PartitionID{topicID, partition})
}

// MirrorRelease returns the release of a topic name, if the mirror has one.
func (i *Image) MirrorRelease(mirror, topic string) (MirrorRelease, bool) {
	return treeGet(&i.mirrors.released, releasedName{mirror, topic})
}

// MirrorWants reports whether a mirror would copy a source topic: it matches, has not been released, and discovery has not ended.
func (i *Image) MirrorWants(m *Mirror, topic string) bool {
	_, released := i.MirrorRelease(m.Name, topic)
	return !m.Ended && !released && m.MatchesTopic(topic)
}

// ReservedByMirror reports whether a topic must not be created automatically, because a mirror may yet discover it. A mirror
// whose topics have all stopped reserves no names.
func (i *Image) ReservedByMirror(topic string) bool {
	for m := range i.Mirrors() {
		if !i.MirrorWants(m, topic) {
			continue
		}
		permitted := len(m.PermittedTopics) == 0 || m.filters.permittedTopics.matches(topic)
		if permitted && !i.allTopicsStopped(m) {
			return true
		}
	}
	return false
}

// allTopicsStopped reports whether a mirror has topics, and all of them have stopped.
func (i *Image) allTopicsStopped(m *Mirror) (stopped bool) {
	for _, t := range i.MirrorTopics(m.Name) {
		if t.State != MirrorStopped {
			return false
		}
		stopped = true
	}
	return stopped
}

// MirrorSuspendsRetention reports whether a mirror topic may be the last copy of its records, or may have a shorter retention than
// its source.
func (i *Image) MirrorSuspendsRetention(topicID wire.UUID) bool {
	t, _ := i.MirrorTopic(topicID)
	if !t.State.Attached() {
		return false
	}

	m := i.Mirror(t.Mirror)
	unreachable := t.Unreachable || (m != nil && m.Unreachable)
	return t.Cause != "" || t.Outdated || unreachable || t.State == MirrorStopping
}

// MirrorCoordinator returns the broker that coordinates all mirrors: the unfenced one with the lowest ID.
func (i *Image) MirrorCoordinator() (brokerID int32, ok bool) {
	for _, b := range i.brokers {
		if !b.Fenced {
			return b.ID, true
		}
	}
	return -1, false
}

// MirrorStopReport is a leader's report that the markers which end a copy are committed. See MirrorPartition.
type MirrorStopReport struct {
	TopicID     wire.UUID `json:"topicId"`
	Partition   int32     `json:"partition"`
	LeaderEpoch int32     `json:"leaderEpoch"`
	StopOffset  int64     `json:"stopOffset"`
	ResetOffset int64     `json:"resetOffset"`
	ResetEpoch  int32     `json:"resetEpoch"`
}
