package topology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Status codes of StreamsGroupHeartbeat responses (KIP-1071).
const (
	StaleTopology int8 = iota
	MissingSourceTopics
	IncorrectlyPartitionedTopics
	MissingInternalTopics
	ShutdownApplication
	AssignmentDelayed
	MissingClientTags
)

// Status is a status of a StreamsGroupHeartbeat response.
type Status = wire.StreamsGroupHeartbeatResponseStatus

// Configured is a topology applied to the topics of a cluster. It is immutable.
type Configured struct {
	// Problem is the reason why tasks cannot be assigned, or nil if the topology is ready.
	Problem *Status
	// Tasks maps each subtopology ID to its number of tasks. It is nil unless the topology is ready or only lacks
	// internal topics.
	Tasks map[string]int32
	// Partitions maps each repartition and changelog topic to its partition count. It is set together with Tasks.
	Partitions map[string]int32
	// Missing lists the internal topics to create, sorted by name.
	Missing []wire.CreateTopicsRequestCreatableTopic
}

// problem returns the result for a topology that is not ready.
func problem(code int8, format string, args ...any) *Configured {
	return &Configured{Problem: &Status{StatusCode: code, StatusDetail: fmt.Sprintf(format, args...)}}
}

// Configure derives the tasks and internal topics. existing returns a topic's partition count, or 0 if the topic does not
// exist.
func (t *Topology) Configure(existing func(topic string) int32) *Configured {
	if t.Invalid != nil { // only a topology that was stored by Kafka can be invalid here
		return problem(IncorrectlyPartitionedTopics, "%s", t.Invalid)
	}
	if missing := t.missingSources(existing); len(missing) > 0 {
		return problem(MissingSourceTopics, "Source topics %s are missing.", Summarize(missing))
	}

	decided, err := t.repartitionCounts(existing)
	if err != nil {
		return problem(IncorrectlyPartitionedTopics, "%s", err)
	}
	// A topic that exists keeps its partition count. If that differs from the decided one, it is reported below.
	count := func(topic string) int32 { return cmp.Or(existing(topic), decided[topic]) }
	if err := t.copartition(decided, count); err != nil {
		return problem(IncorrectlyPartitionedTopics, "%s", err)
	}

	// A subtopology has as many tasks as its widest input has partitions, and its changelog topics have a partition for each task.
	configured := &Configured{Tasks: map[string]int32{}, Partitions: map[string]int32{}}
	internal, total := map[string]*TopicInfo{}, int64(0)
	for i := range t.Subtopologies {
		sub := &t.Subtopologies[i]
		tasks := int32(0)
		for _, name := range Inputs(sub) {
			tasks = max(tasks, count(name))
			total += int64(count(name))
		}
		configured.Tasks[sub.SubtopologyId] = tasks

		for k := range sub.RepartitionSourceTopics {
			info := &sub.RepartitionSourceTopics[k]
			internal[info.Name] = info
			configured.Partitions[info.Name] = cmp.Or(info.Partitions, decided[info.Name])
		}
		for k := range sub.StateChangelogTopics {
			info := &sub.StateChangelogTopics[k]
			internal[info.Name] = info
			configured.Partitions[info.Name] = tasks
			total += int64(tasks)
		}
	}

	if total > MaxPartitions {
		return problem(IncorrectlyPartitionedTopics, "The topics of the topology have %d partitions, but the limit is %d.", total, MaxPartitions)
	}
	if n := t.repeatedInputs(count); n > maxRepeatedInputs {
		return problem(IncorrectlyPartitionedTopics,
			"The topology consumes %d partitions repeatedly, but the limit is %d. Consume each topic in one subtopology.", n, maxRepeatedInputs)
	}

	var names []string
	for _, name := range slices.Sorted(maps.Keys(internal)) {
		switch found, expected := existing(name), configured.Partitions[name]; found {
		case 0:
			names = append(names, name)
			configured.Missing = append(configured.Missing, creatable(internal[name], expected))
		case expected: // it exists with the right count
		default:
			return problem(IncorrectlyPartitionedTopics,
				"Existing topic %s has different number of partitions: expected %d, found %d", name, expected, found)
		}
	}

	if len(names) > 0 {
		configured.Problem = &Status{StatusCode: MissingInternalTopics, StatusDetail: "Internal topics are missing: " + Summarize(names)}
	}
	return configured
}

// repeatedInputs returns the number of input partitions, without the first reference to each topic.
func (t *Topology) repeatedInputs(count func(topic string) int32) (partitions int64) {
	seen := map[string]bool{}
	for i := range t.Subtopologies {
		for _, name := range Inputs(&t.Subtopologies[i]) {
			if seen[name] {
				partitions += int64(count(name))
			}
			seen[name] = true
		}
	}
	return partitions
}

// missingSources returns the source topics that do not exist, sorted.
func (t *Topology) missingSources(existing func(topic string) int32) []string {
	var missing []string
	for i := range t.Subtopologies {
		for _, name := range t.Subtopologies[i].SourceTopics {
			if existing(name) == 0 {
				missing = append(missing, name)
			}
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

// Summarize lists the first three topics and counts the others.
func Summarize(topics []string) string {
	const shown = 3
	if len(topics) <= shown {
		return strings.Join(topics, ", ")
	}
	return fmt.Sprintf("%s and %d additional topics", strings.Join(topics[:shown], ", "), len(topics)-shown)
}

// creatable returns the CreateTopics entry for an internal topic. Without a replication factor, it requests the broker's default.
func creatable(info *TopicInfo, partitions int32) wire.CreateTopicsRequestCreatableTopic {
	topic := wire.CreateTopicsRequestCreatableTopic{
		Name: info.Name, NumPartitions: partitions, ReplicationFactor: cmp.Or(info.ReplicationFactor, -1),
	}
	for _, c := range info.TopicConfigs {
		topic.Configs = append(topic.Configs, wire.CreateTopicsRequestCreatableTopicConfig{Name: c.Key, Value: &c.Value})
	}
	return topic
}

// repartitionCounts returns the partition counts of the repartition topics, before copartitioning. A topic without a fixed
// count gets the highest count among the inputs of the first subtopology that writes to it.
func (t *Topology) repartitionCounts(existing func(topic string) int32) (map[string]int32, error) {
	counts := map[string]int32{}
	for i := range t.Subtopologies {
		for _, info := range t.Subtopologies[i].RepartitionSourceTopics {
			if info.Partitions != 0 {
				counts[info.Name] = info.Partitions
			}
		}
	}

	if !sizeSinks(t.inKafkaOrder(), counts, existing) {
		return nil, invalid("Failed to compute number of partitions for all repartition topics. " +
			"There may be loops in the topology that cannot be resolved.")
	}

	for i := range t.Subtopologies {
		for _, info := range t.Subtopologies[i].RepartitionSourceTopics {
			if counts[info.Name] == 0 {
				return nil, invalid("Failed to compute number of partitions for all repartition topics, " +
					"because a repartition source topic is never used as a sink topic.")
			}
		}
	}
	return counts, nil
}

// sizeSinks sets the counts of the repartition sinks, in repeated passes over the subtopologies, and reports whether all
// of them are now known. There can be one pass per subtopology, so a pass must not scan the topics of those that still wait.
func sizeSinks(order []*Subtopology, counts map[string]int32, existing func(topic string) int32) bool {
	type writer struct {
		sinks  []string // those that have not been sized yet
		widest int32    // the highest count among the inputs so far
	}

	waiting, readers := make([]*writer, len(order)), map[string][]*writer{}
	for i, s := range order {
		w := &writer{sinks: s.RepartitionSinkTopics}
		for _, name := range s.SourceTopics {
			w.widest = max(w.widest, existing(name))
		}
		for _, info := range s.RepartitionSourceTopics {
			w.widest = max(w.widest, counts[info.Name])
			readers[info.Name] = append(readers[info.Name], w)
		}
		waiting[i] = w
	}

	// Each pass removes the writers whose sinks are all sized. The passes end when one removes none.
	for before := 0; len(waiting) != before; {
		before = len(waiting)
		waiting = slices.DeleteFunc(waiting, func(w *writer) bool {
			for ; len(w.sinks) > 0; w.sinks = w.sinks[1:] {
				sink := w.sinks[0]
				if counts[sink] != 0 {
					continue
				}
				if w.widest == 0 {
					return false // none of its inputs is sized yet
				}
				counts[sink] = w.widest
				for _, reader := range readers[sink] {
					reader.widest = max(reader.widest, w.widest)
				}
			}
			return true
		})
	}
	return len(waiting) == 0
}

// inKafkaOrder returns the subtopologies in the iteration order of a Java HashMap keyed by their IDs. The derived
// partition counts can depend on this order, and must agree with the topics that Kafka has created for the application.
func (t *Topology) inKafkaOrder() []*Subtopology {
	list := make([]*Subtopology, len(t.Record.Subtopologies))
	// A HashMap starts with 16 buckets, and doubles them when it is more than three quarters full.
	buckets := uint32(16)
	for int(buckets)*3/4 < len(list) {
		buckets *= 2
	}

	// The hash is that of String.hashCode, with the high bits folded in as HashMap does. Within a bucket, the order is that of
	// insertion.
	bucket := make(map[*Subtopology]uint32, len(list))
	for i := range list {
		list[i] = &t.Record.Subtopologies[i]
		h := uint32(0)
		for _, r := range list[i].SubtopologyId {
			h = 31*h + uint32(r)
		}
		bucket[list[i]] = (h ^ h>>16) % buckets
	}
	slices.SortStableFunc(list, func(a, b *Subtopology) int { return cmp.Compare(bucket[a], bucket[b]) })
	return list
}

// copartition gives the topics of each copartition group the same partition count, by changing the decided counts of the
// repartition topics that have no fixed one.
func (t *Topology) copartition(decided map[string]int32, count func(topic string) int32) error {
	for _, sub := range t.inKafkaOrder() {
		for _, group := range sub.CopartitionGroups {
			sources, fixed, repartition := map[string]int32{}, map[string]int32{}, map[string]int32{}
			for _, i := range group.SourceTopics {
				sources[sub.SourceTopics[i]] = count(sub.SourceTopics[i])
			}
			for _, i := range group.RepartitionSourceTopics {
				info := &sub.RepartitionSourceTopics[i]
				repartition[info.Name] = count(info.Name)
				if info.Partitions != 0 {
					fixed[info.Name] = count(info.Name)
				}
			}

			common, err := commonCount(sources, fixed, repartition)
			if err != nil {
				return err
			}
			for name := range repartition {
				decided[name] = common
			}
		}
	}
	return nil
}

// commonCount returns the partition count of a copartition group: that of its source topics, else that of its repartition
// topics with a fixed count, else the highest of its repartition topics.
func commonCount(sources, fixed, repartition map[string]int32) (int32, error) {
	highest := func(counts map[string]int32) (most int32, allSame bool) {
		list := slices.Sorted(maps.Values(counts))
		if len(list) == 0 {
			return 0, true
		}
		return list[len(list)-1], list[0] == list[len(list)-1]
	}

	ofSources, same := highest(sources)
	if !same {
		return 0, differentCounts(sources)
	}
	if ofSources != 0 {
		for _, name := range slices.Sorted(maps.Keys(fixed)) {
			if fixed[name] != ofSources {
				return 0, invalid("Number of partitions [%d] of repartition topic [%s] doesn't match number of partitions [%d] of the source topic.",
					fixed[name], name, ofSources)
			}
		}
		return ofSources, nil
	}

	ofFixed, same := highest(fixed)
	if !same {
		return 0, differentCounts(repartition)
	}
	ofAll, _ := highest(repartition)
	return cmp.Or(ofFixed, ofAll), nil
}

// differentCounts returns the error for copartitioned topics whose partition counts differ.
func differentCounts(counts map[string]int32) error {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		list = append(list, fmt.Sprintf("%s=%d", name, counts[name]))
	}
	const shown = 100 // keeps the text within the length limit of a protocol string
	text := strings.Join(list[:min(len(list), shown)], ", ")
	return invalid("Following topics do not have the same number of partitions: [{%s}]", text)
}
