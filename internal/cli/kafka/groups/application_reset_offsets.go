package groups

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/offsetfile"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// partitionOffsets maps partitions to offsets.
type partitionOffsets = map[clusterinfo.TopicPartition]int64

// resetOffsets moves the input topics to the requested position and the intermediate topics to their end.
func (t *applicationReset) resetOffsets() error {
	input, intermediate := t.topics(t.input), t.topics(t.intermediate)
	if t.set.Has(t.intermediate) {
		t.Env.Outln("WARN: `--intermediate-topics` is deprecated and will be removed in a future release")
	}

	if len(input)+len(intermediate) == 0 {
		t.Env.Outln("No input or intermediate topics specified. Skipping seek.")
		return nil
	}
	if len(input) > 0 {
		t.Env.Outln("Reset-offsets for input topics [" + strings.Join(input, ", ") + "]")
	}
	if len(intermediate) > 0 {
		t.Env.Outln("Seek-to-end for intermediate topics [" + strings.Join(intermediate, ", ") + "]")
	}

	input = t.skipMissing(input, "input", "Topic: ")
	intermediate = t.skipMissing(intermediate, "intermediate", "Topic:") // Kafka's tool also omits the space
	if len(input)+len(intermediate) == 0 {
		return nil
	}

	offsets, err := t.inputOffsets(input)
	if class := java.ExceptionClass(err); class == parseException || class == ioException {
		t.Env.Errln("ERROR: Resetting offsets failed.")
	}
	if err != nil {
		return err
	}

	// A topic that is given as both input and intermediate topic is treated as an input topic.
	intermediate = slices.DeleteFunc(intermediate, func(topic string) bool { return slices.Contains(input, topic) })
	ends, err := t.intermediateOffsets(intermediate)
	if err != nil {
		return err
	}
	maps.Copy(offsets, ends)

	if !t.set.Has(t.dryRun) {
		if err := t.commit(offsets); err != nil {
			return err
		}
	}
	t.Env.Outln("Done.")
	return nil
}

// commit commits the offsets. If the group has members, it reports the rejection as Java's consumer does.
func (t *applicationReset) commit(offsets partitionOffsets) error {
	err := commitOffsets(t.Client, t.group, offsets)
	if !java.HasCode(err, wire.UnknownMemberId) {
		return err
	}

	first := clusterinfo.SortedPartitions(offsets)[0]
	t.Env.Log("ERROR", fmt.Sprintf("[Consumer clientId=consumer-%s-1, groupId=%[1]s] Offset commit failed on partition %s at offset %d: %v",
		t.group, first, offsets[first], err), "org.apache.kafka.clients.consumer.internals.ConsumerCoordinator")
	return &java.Exception{Class: "org.apache.kafka.clients.consumer.CommitFailedException", Text: commitRejected}
}

const (
	parseException = "java.text.ParseException"
	ioException    = "java.io.IOException"

	// commitRejected is the message of Java's consumer, which scripts may match.
	commitRejected = "Commit cannot be completed since the group has already rebalanced and assigned the partitions to another member. " +
		"This means that the time between subsequent calls to poll() was longer than the configured max.poll.interval.ms, which typically " +
		"implies that the poll loop is spending too much time message processing. You can address this either by increasing " +
		"max.poll.interval.ms or by reducing the maximum size of batches returned in poll() with max.poll.records."
)

// skipMissing reports the topics that do not exist, each with label before its name, and returns the others.
func (t *applicationReset) skipMissing(topics []string, kind, label string) []string {
	var found, missing []string
	for _, topic := range topics {
		if slices.Contains(t.existing, topic) {
			found = append(found, topic)
		} else {
			missing = append(missing, label+topic)
		}
	}
	if len(missing) > 0 {
		t.skippedTopics = true
		t.Env.Outln("Following " + kind + " topics are not found, skipping them\n" + strings.Join(missing, "\n"))
	}
	return found
}

func (t *applicationReset) partitionsOf(topics []string) ([]clusterinfo.TopicPartition, error) {
	return (&offsetResetter{Client: t.Client}).partitionsOfTopics(topics)
}

// intermediateOffsets prints a line for each partition of the topics and returns their end offsets.
func (t *applicationReset) intermediateOffsets(topics []string) (partitionOffsets, error) {
	partitions, err := t.partitionsOf(topics)
	if err != nil || len(partitions) == 0 {
		return nil, err
	}

	t.Env.Outln("Following intermediate topics offsets will be reset to end (for consumer group " + t.group + ")")
	for _, tp := range partitions {
		t.Env.Outln("Topic: " + tp.Topic)
	}
	return t.offsetsAt(partitions, adminclient.LatestOffset)
}

// inputOffsets prints and returns the new offsets of the input topics. Without an error, the map is not nil.
func (t *applicationReset) inputOffsets(topics []string) (partitionOffsets, error) {
	partitions, err := t.partitionsOf(topics)
	if err != nil || len(partitions) == 0 {
		return partitionOffsets{}, err
	}

	t.Env.Outln("Following input topics offsets will be reset to (for consumer group " + t.group + ")")
	offsets, err := t.newOffsets(partitions)
	if err != nil {
		return nil, err
	}

	for _, tp := range partitions {
		t.Env.Outf("Topic: %s Partition: %d Offset: %d\n", tp.Topic, tp.Partition, offsets[tp])
	}
	return offsets, nil
}

// newOffsets computes the offsets that the options select. The default is --to-earliest.
func (t *applicationReset) newOffsets(partitions []clusterinfo.TopicPartition) (partitionOffsets, error) {
	switch {
	case t.set.Has(t.toOffset):
		offset, err := t.set.Number(t.toOffset)
		if err != nil {
			return nil, err
		}
		return t.clamp(partitions, func(clusterinfo.TopicPartition) int64 { return offset })
	case t.set.Has(t.toLatest):
		return t.offsetsAt(partitions, adminclient.LatestOffset)
	case t.set.Has(t.shiftBy):
		return t.shifted(partitions)
	case t.set.Has(t.toDatetime), t.set.Has(t.byDuration):
		at, err := t.targetTime()
		if err != nil {
			return nil, err
		}
		return t.atTimestamp(partitions, at)
	case t.set.Has(t.fromFile):
		return t.planned(partitions)
	}
	return t.offsetsAt(partitions, adminclient.EarliestOffset)
}

// offsetsAt returns the offsets for a timestamp as a consumer with the configured isolation.level sees them.
func (t *applicationReset) offsetsAt(partitions []clusterinfo.TopicPartition, timestamp int64) (partitionOffsets, error) {
	var isolation int8
	if strings.EqualFold(t.props["isolation.level"], "read_committed") {
		isolation = 1
	}

	listed, err := t.ListOffsetsAt(partitions, timestamp, isolation)
	if err != nil {
		return nil, err
	}

	offsets := partitionOffsets{}
	for _, tp := range partitions {
		if err := listed[tp].Err; err != nil {
			return nil, err
		}
		offsets[tp] = listed[tp].Offset
	}
	return offsets, nil
}

// clamp limits the requested offsets to the range of the log. Like Kafka's tool, it also reports an offset that is
// exactly at either end.
func (t *applicationReset) clamp(
	partitions []clusterinfo.TopicPartition, want func(clusterinfo.TopicPartition) int64,
) (partitionOffsets, error) {
	starts, err := t.offsetsAt(partitions, adminclient.EarliestOffset)
	if err != nil {
		return nil, err
	}
	offsets, err := t.offsetsAt(partitions, adminclient.LatestOffset)
	if err != nil {
		return nil, err
	}

	for _, tp := range partitions {
		switch offset := want(tp); {
		case offset >= offsets[tp]:
			t.Env.Outf("New offset (%d) is higher than latest offset. Value will be set to %d\n", offset, offsets[tp])
		case offset <= starts[tp]:
			t.Env.Outf("New offset (%d) is lower than earliest offset. Value will be set to %d\n", offset, starts[tp])
			offsets[tp] = starts[tp]
		default:
			offsets[tp] = offset
		}
	}
	return offsets, nil
}

// shifted shifts the committed offsets. A partition without one starts from the position given by auto.offset.reset.
func (t *applicationReset) shifted(partitions []clusterinfo.TopicPartition) (partitionOffsets, error) {
	by, err := t.set.Number(t.shiftBy)
	if err != nil {
		return nil, err
	}
	commits, err := committedOffsets(t.Client, t.group)
	if err != nil {
		return nil, err
	}

	uncommitted := slices.DeleteFunc(slices.Clone(partitions), func(tp clusterinfo.TopicPartition) bool {
		_, ok := commits[tp]
		return ok
	})
	fallback := int64(adminclient.LatestOffset)
	switch policy := t.props["auto.offset.reset"]; {
	case policy == "earliest":
		fallback = adminclient.EarliestOffset
	case policy != "" && policy != "latest" && len(uncommitted) > 0:
		return nil, &java.Exception{Class: "org.apache.kafka.clients.consumer.NoOffsetForPartitionException",
			Text: "Partition " + uncommitted[0].String() + " has no committed offset to shift. Set auto.offset.reset to earliest or latest."}
	}

	current, err := t.offsetsAt(uncommitted, fallback)
	if err != nil {
		return nil, err
	}
	for tp, c := range commits {
		current[tp] = c.offset
	}

	return t.clamp(partitions, func(tp clusterinfo.TopicPartition) int64 { return current[tp] + by })
}

// targetTime returns the time that --to-datetime or --by-duration selects.
func (t *applicationReset) targetTime() (time.Time, error) {
	if t.set.Has(t.toDatetime) {
		text, err := t.set.Value(t.toDatetime)
		if err != nil {
			return time.Time{}, err
		}
		return java.ParseDatetime(text)
	}

	text, err := t.set.Value(t.byDuration)
	if err != nil {
		return time.Time{}, err
	}
	d, err := java.ParseDuration(text)
	return t.Env.Now().Add(-d), err
}

// atTimestamp returns the first offset with this or a later timestamp, or the end of the log if there is none.
func (t *applicationReset) atTimestamp(partitions []clusterinfo.TopicPartition, at time.Time) (partitionOffsets, error) {
	offsets, err := t.offsetsAt(partitions, max(at.UnixMilli(), 0)) // negative timestamps have special meanings in ListOffsets
	if err != nil {
		return nil, err
	}

	beyond := slices.DeleteFunc(slices.Clone(partitions), func(tp clusterinfo.TopicPartition) bool { return offsets[tp] >= 0 })
	for _, tp := range beyond {
		t.Env.Outf("Partition %d from topic %s is empty, without a committed record. Falling back to latest known offset.\n",
			tp.Partition, tp.Topic)
	}

	ends, err := t.offsetsAt(beyond, adminclient.LatestOffset)
	maps.Copy(offsets, ends)
	return offsets, err
}

// planned returns the offsets from --from-file, which must list exactly the partitions of the input topics.
func (t *applicationReset) planned(partitions []clusterinfo.TopicPartition) (partitionOffsets, error) {
	path, err := t.set.Value(t.fromFile)
	if err != nil {
		return nil, err
	}

	raw, err := textfile.Read(path)
	if err != nil {
		return nil, &java.Exception{Class: ioException, Text: "Unable to read file " + path, Cause: err}
	}
	plan, err := parseApplicationPlan(raw, t.group)
	if err != nil {
		return nil, err
	}

	for _, tp := range partitions {
		if _, ok := plan[tp]; !ok {
			return nil, java.IllegalArgument("The reset plan has no offset for partition " + tp.String() + ".")
		}
	}
	for _, tp := range clusterinfo.SortedPartitions(plan) {
		if !slices.Contains(partitions, tp) {
			return nil, java.IllegalArgument("The reset plan includes " + tp.String() + ", which is not a partition of the input topics.")
		}
	}

	return t.clamp(partitions, func(tp clusterinfo.TopicPartition) int64 { return plan[tp] })
}

// parseApplicationPlan returns the offsets that a file has for an application.
func parseApplicationPlan(text []byte, application string) (partitionOffsets, error) {
	plan, err := offsetfile.Parse(text, false, application)
	switch {
	case err != nil:
		const format = "Reset plan CSV file is not following the format `TOPIC,PARTITION,OFFSET`."
		return nil, &java.Exception{Class: parseException, Text: format + "\nCaused by: " + err.Error()}
	case len(plan) == 0:
		return nil, &java.Exception{Class: parseException, Text: "Error parsing reset plan CSV file. It is empty,"}
	}
	return plan[application], nil
}
