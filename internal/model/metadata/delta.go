package metadata

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Delta lists the keys that changed between two images; the values are in the images. Unlisted keys are equal in both.
// Listed keys may also be equal, for example if a config was rewritten with the same value. Changes to roles, to the state of
// schema registries and to an open transaction are not listed.
type Delta struct {
	From, To *Image

	// CreatedTopics are topics of To.
	CreatedTopics []*Topic
	// DeletedTopics are topics of From. A recreated topic appears both here and in CreatedTopics, with different IDs.
	DeletedTopics []*Topic
	ChangedTopics []TopicChange

	Configs          []Resource
	Brokers          []int32
	Controllers      []int32
	Features         []string
	ACLs             []wire.UUID
	ScramCredentials []ScramKey
	// RemoteLogs are the manifest pointers that were set or removed. They do not count as partition changes.
	RemoteLogs []PartitionID
	// Backups are the backups that were registered, changed or removed.
	Backups []wire.UUID
	// RestoredTopics are the topics for which Image.RetentionSuspended has changed.
	RestoredTopics []wire.UUID
	// Mirrors are the mirrors that were created, changed or removed.
	Mirrors []string
	// MirrorTopics are the topics whose MirrorTopic, MirrorPartition or Image.MirrorSuspendsRetention has changed.
	MirrorTopics []wire.UUID
	// These flags report changes without listing keys, because the data is small or is reloaded as a whole.
	ClientQuotas     bool
	DelegationTokens bool
	ProducerIDs      bool
	Storage          bool
	Restore          bool
}

// TopicChange is a topic that is in both images.
type TopicChange struct {
	Old, New *Topic
	// Partitions are the changed or new partitions, sorted.
	Partitions []int32
}

// Empty reports whether the delta lists no change.
func (d *Delta) Empty() bool {
	return len(d.CreatedTopics) == 0 && len(d.DeletedTopics) == 0 && len(d.ChangedTopics) == 0 &&
		len(d.Configs) == 0 && len(d.Brokers) == 0 && len(d.Controllers) == 0 && len(d.Features) == 0 &&
		len(d.ACLs) == 0 && len(d.ScramCredentials) == 0 && len(d.RemoteLogs) == 0 && len(d.Backups) == 0 && len(d.RestoredTopics) == 0 &&
		len(d.Mirrors) == 0 && len(d.MirrorTopics) == 0 &&
		!d.ClientQuotas && !d.DelegationTokens && !d.ProducerIDs && !d.Storage && !d.Restore
}

// touched collects the keys of a Delta.
type touched struct {
	topics      map[wire.UUID]*touchedTopic
	configs     map[Resource]struct{}
	brokers     map[int32]struct{}
	controllers map[int32]struct{}
	features    map[string]struct{}
	acls        map[wire.UUID]struct{}
	scram       map[ScramKey]struct{}
	remoteLogs  map[PartitionID]struct{}
	backups     map[wire.UUID]struct{}
	restored    map[wire.UUID]struct{}
	storage     bool
	restore     bool
	quotas      bool
	tokens      bool
	producerIDs bool

	mirrors      map[string]struct{}
	mirrorTopics map[wire.UUID]struct{}
}

// touchedTopic tracks the changes to one topic ID. old is nil for a topic that was not in the last image, in which case
// partitions is not maintained.
type touchedTopic struct {
	old        *Topic
	removed    bool // it stays set if a topic with the same ID is added again
	partitions []int32
}

// touch adds k to a set, which it creates if necessary.
func touch[K comparable](set *map[K]struct{}, k K) {
	if *set == nil {
		*set = make(map[K]struct{})
	}
	(*set)[k] = struct{}{}
}

// touchTopic records a change to the topic, whose state before the change is was. The first call for an ID therefore
// captures the state in the last image.
func (e *Editor) touchTopic(id wire.UUID, was *Topic) *touchedTopic {
	t := e.touched.topics[id]
	if t == nil {
		t = &touchedTopic{old: was}
		if e.touched.topics == nil {
			e.touched.topics = make(map[wire.UUID]*touchedTopic)
		}
		e.touched.topics[id] = t
	}
	return t
}

// touchPartition records a change to partition p.
func (t *touchedTopic) touchPartition(p int32) {
	if t.old != nil {
		t.partitions = append(t.partitions, p)
	}
}

// delta returns the collected keys as the Delta between two images.
func (t *touched) delta(from, to *Image) *Delta {
	delta := &Delta{
		From:             from,
		To:               to,
		Configs:          sortedKeys(t.configs, compareResources),
		Brokers:          sortedKeys(t.brokers, cmp.Compare),
		Controllers:      sortedKeys(t.controllers, cmp.Compare),
		Features:         sortedKeys(t.features, strings.Compare),
		ACLs:             sortedKeys(t.acls, compareUUIDs),
		ScramCredentials: sortedKeys(t.scram, compareScramKeys),
		RemoteLogs:       sortedKeys(t.remoteLogs, comparePartitionIDs),
		Backups:          sortedKeys(t.backups, compareUUIDs),
		RestoredTopics:   sortedKeys(t.restored, compareUUIDs),
		Storage:          t.storage,
		Restore:          t.restore,
		ClientQuotas:     t.quotas,
		DelegationTokens: t.tokens,
		ProducerIDs:      t.producerIDs,
	}

	for id, touched := range t.topics {
		now := to.TopicByID(id)
		if touched.old != nil && now != nil && !touched.removed {
			slices.Sort(touched.partitions)
			partitions := slices.Compact(touched.partitions)
			delta.ChangedTopics = append(delta.ChangedTopics, TopicChange{Old: touched.old, New: now, Partitions: partitions})
			continue
		}

		if now != nil {
			delta.CreatedTopics = append(delta.CreatedTopics, now)
		}
		if touched.old != nil {
			delta.DeletedTopics = append(delta.DeletedTopics, touched.old)
		}
	}

	delta.sortTopics()
	delta.listMirrors(t)
	return delta
}

func (d *Delta) sortTopics() {
	byName := func(a, b *Topic) int { return strings.Compare(a.Name, b.Name) }
	slices.SortFunc(d.CreatedTopics, byName)
	slices.SortFunc(d.DeletedTopics, byName)
	slices.SortFunc(d.ChangedTopics, func(a, b TopicChange) int { return byName(a.New, b.New) })
}

// sortedKeys returns the elements of a set in order, or nil if it is empty.
func sortedKeys[K comparable](set map[K]struct{}, compare func(a, b K) int) []K {
	if len(set) == 0 {
		return nil
	}
	return slices.SortedFunc(maps.Keys(set), compare)
}
