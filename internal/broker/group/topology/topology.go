package topology

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits on a topology. They bound the memory of a group and the time spent on the coordinator's event loop.
const (
	// MaxBytes limits the encoded size of a topology.
	MaxBytes = 1 << 20
	// MaxSubtopologies limits the number of subtopologies.
	MaxSubtopologies = 1_000
	// MaxTopics limits the number of topic references in all subtopologies and copartition groups.
	MaxTopics = 10_000
	// MaxPartitions limits the total number of source, repartition and changelog partitions, and therefore of tasks.
	MaxPartitions = 200_000
	// maxRepeatedInputs limits the partitions of topics that are consumed more than once, which Kafka Streams never does.
	// Otherwise a small request could turn one topic into MaxPartitions tasks.
	maxRepeatedInputs = 1_000
	// maxIDLength limits a subtopology ID, which is repeated in the assignment of every member.
	maxIDLength = 255
)

// Subtopology is a part of a topology, in its stored form.
type Subtopology = wire.StreamsGroupTopologyValueSubtopology

// TopicInfo describes an internal topic, in its stored form.
type TopicInfo = wire.StreamsGroupTopologyValueTopicInfo

// Topology is an immutable topology.
type Topology struct {
	// Record is the stored form, with the subtopologies in the order in which the client sent them.
	Record *wire.StreamsGroupTopologyValue
	// Subtopologies are sorted by ID.
	Subtopologies []Subtopology
	// Topics holds the sorted names of the source, repartition source and changelog topics.
	Topics []string
	// Invalid is the reason why the topology cannot be used, or nil. Its text is a sentence for the client.
	Invalid error

	readers   map[string]string // subtopology IDs by source topic
	canonical []byte            // the encoding with sorted subtopologies and copartition groups
}

// New indexes and validates a topology. It retains record.
func New(record *wire.StreamsGroupTopologyValue) *Topology {
	topo := &Topology{Record: record, Subtopologies: slices.Clone(record.Subtopologies), readers: map[string]string{}}
	slices.SortStableFunc(topo.Subtopologies, func(a, b Subtopology) int { return cmp.Compare(a.SubtopologyId, b.SubtopologyId) })
	topo.canonical = encodeCanonical(record.Epoch, topo.Subtopologies)

	for i := range topo.Subtopologies {
		s := &topo.Subtopologies[i]
		for _, name := range Inputs(s) {
			topo.readers[name] = s.SubtopologyId
			topo.Topics = append(topo.Topics, name)
		}
		for _, changelog := range s.StateChangelogTopics {
			topo.Topics = append(topo.Topics, changelog.Name)
		}
	}
	slices.Sort(topo.Topics)
	topo.Topics = slices.Compact(topo.Topics)

	topo.Invalid = topo.validate()
	return topo
}

// encodeCanonical encodes a topology with its copartition groups and their indexes sorted. Clients derive them from sets, so the
// order can differ between instances of an application (KAFKA-21302).
func encodeCanonical(epoch int32, subtopologies []Subtopology) []byte {
	type group = wire.StreamsGroupTopologyValueCopartitionGroup
	sorted := func(indexes []int16) []int16 { return slices.Sorted(slices.Values(indexes)) }

	canonical := wire.StreamsGroupTopologyValue{Epoch: epoch, Subtopologies: slices.Clone(subtopologies)}
	for i := range canonical.Subtopologies {
		var groups []group
		for _, g := range canonical.Subtopologies[i].CopartitionGroups {
			groups = append(groups, group{
				SourceTopics: sorted(g.SourceTopics), SourceTopicRegex: sorted(g.SourceTopicRegex),
				RepartitionSourceTopics: sorted(g.RepartitionSourceTopics),
			})
		}

		slices.SortFunc(groups, func(a, b group) int {
			return cmp.Or(slices.Compare(a.SourceTopics, b.SourceTopics), slices.Compare(a.SourceTopicRegex, b.SourceTopicRegex),
				slices.Compare(a.RepartitionSourceTopics, b.RepartitionSourceTopics))
		})
		canonical.Subtopologies[i].CopartitionGroups = groups
	}
	return canonical.Append(nil, 0)
}

// FromRequest converts the topology of a heartbeat to its stored form.
func FromRequest(req *wire.StreamsGroupHeartbeatRequestTopology) *wire.StreamsGroupTopologyValue {
	record := &wire.StreamsGroupTopologyValue{Epoch: req.Epoch}
	for i := range req.Subtopologies {
		in := &req.Subtopologies[i]
		s := Subtopology{
			SubtopologyId: in.SubtopologyId, SourceTopics: in.SourceTopics, SourceTopicRegex: in.SourceTopicRegex,
			RepartitionSinkTopics: in.RepartitionSinkTopics, StateChangelogTopics: topicInfos(in.StateChangelogTopics),
			RepartitionSourceTopics: topicInfos(in.RepartitionSourceTopics),
		}
		for _, g := range in.CopartitionGroups {
			s.CopartitionGroups = append(s.CopartitionGroups, wire.StreamsGroupTopologyValueCopartitionGroup(g))
		}
		record.Subtopologies = append(record.Subtopologies, s)
	}
	return record
}

func topicInfos(list []wire.StreamsGroupHeartbeatRequestTopicInfo) []TopicInfo {
	var infos []TopicInfo
	for _, in := range list {
		info := TopicInfo{Name: in.Name, Partitions: in.Partitions, ReplicationFactor: in.ReplicationFactor}
		for _, c := range in.TopicConfigs {
			info.TopicConfigs = append(info.TopicConfigs, wire.StreamsGroupTopologyValueTopicConfig(c))
		}
		infos = append(infos, info)
	}
	return infos
}

// Equal reports whether both topologies have the same epoch and subtopologies.
func (t *Topology) Equal(o *Topology) bool { return bytes.Equal(t.canonical, o.canonical) }

// Reader returns the ID of the subtopology that consumes the topic.
func (t *Topology) Reader(topic string) (id string, ok bool) {
	id, ok = t.readers[topic]
	return id, ok
}

// Inputs returns the source and repartition source topics of a subtopology.
func Inputs(s *Subtopology) []string {
	names := slices.Clone(s.SourceTopics)
	for _, info := range s.RepartitionSourceTopics {
		names = append(names, info.Name)
	}
	return names
}

// clientError is an error whose text is a message for the client, in Kafka's wording where Kafka has one.
type clientError string

func (e clientError) Error() string { return string(e) }

func invalid(format string, args ...any) error { return clientError(fmt.Sprintf(format, args...)) }

// validate finds the errors that do not depend on the cluster's topics.
func (t *Topology) validate() error {
	switch {
	case t.Record.Epoch < 0:
		return invalid("Topology epoch must be non-negative.")
	case len(t.canonical) > MaxBytes:
		return invalid("The topology has %d bytes, but the limit is %d. Split the application.", len(t.canonical), MaxBytes)
	case len(t.Subtopologies) > MaxSubtopologies:
		return invalid("The topology has %d subtopologies, but the limit is %d. Split the application.", len(t.Subtopologies), MaxSubtopologies)
	}

	references := 0
	for i := range t.Subtopologies {
		sub := &t.Subtopologies[i]
		if i > 0 && t.Subtopologies[i-1].SubtopologyId == sub.SubtopologyId {
			return invalid("Subtopology %s is defined twice.", sub.SubtopologyId)
		}
		if err := validateSubtopology(sub); err != nil {
			return err
		}
		references += len(sub.SourceTopics) + len(sub.RepartitionSourceTopics) + len(sub.RepartitionSinkTopics) + len(sub.StateChangelogTopics)
		for _, g := range sub.CopartitionGroups {
			references += max(len(g.SourceTopics)+len(g.RepartitionSourceTopics), 1) // an empty group counts too, so that their number is limited
		}
	}
	if references > MaxTopics {
		return invalid("The topology has %d topic references, but the limit is %d. Split the application.", references, MaxTopics)
	}

	// Whether every repartition topic gets a partition count does not depend on the counts of the source topics.
	if _, err := t.repartitionCounts(func(string) int32 { return 1 }); err != nil {
		return err
	}

	for i := range t.Subtopologies {
		if sub := &t.Subtopologies[i]; len(sub.SourceTopics)+len(sub.RepartitionSourceTopics) == 0 {
			return invalid("No source topics found for subtopology %s", sub.SubtopologyId)
		}
	}
	return nil
}

// validateSubtopology checks the rules that concern only one subtopology.
func validateSubtopology(sub *Subtopology) error {
	if len(sub.SubtopologyId) > maxIDLength {
		return invalid("A subtopology ID has %d bytes, but the limit is %d.", len(sub.SubtopologyId), maxIDLength)
	}
	for _, info := range sub.StateChangelogTopics {
		if info.Partitions != 0 {
			return invalid("Changelog topic %s must have an undefined partition count, but it is set to %d.", info.Name, info.Partitions)
		}
	}
	for _, info := range sub.RepartitionSourceTopics {
		if info.Partitions < 0 {
			return invalid("Repartition topic %s has a negative partition count.", info.Name)
		}
	}

	inRange := func(indexes []int16, length int) bool {
		return !slices.ContainsFunc(indexes, func(i int16) bool { return i < 0 || int(i) >= length })
	}
	for _, g := range sub.CopartitionGroups {
		if !inRange(g.SourceTopics, len(sub.SourceTopics)) || !inRange(g.RepartitionSourceTopics, len(sub.RepartitionSourceTopics)) {
			return invalid("A copartition group of subtopology %s refers to a topic that the subtopology does not have.", sub.SubtopologyId)
		}
	}
	return nil
}
