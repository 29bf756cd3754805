package groups

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// deleteGroupOffsets implements --delete-offsets.
func (t *groupsTool) deleteGroupOffsets() error {
	group, err := t.set.Value(t.group)
	if err != nil {
		return err
	}

	partitions, outcome, err := offsetsToDelete(t.Client, t.set.All(t.topic))
	if err != nil {
		return err
	}
	deleteAndReport(t.Client, group, partitions, outcome)
	return nil
}

// deleteAndReport deletes committed offsets, adds the results to outcome and prints it.
func deleteAndReport(
	admin *adminclient.Client, group string, partitions []clusterinfo.TopicPartition, outcome map[clusterinfo.TopicPartition]error,
) {
	firstErr := deleteCommits(admin, group, partitions, outcome)
	switch {
	case firstErr == nil:
		admin.Env.Outln("Request succeeded for deleting offsets from group " + group + ".")
	case java.HasCode(firstErr, wire.InvalidGroupId), java.HasCode(firstErr, wire.GroupIdNotFound),
		java.HasCode(firstErr, wire.GroupAuthorizationFailed), java.HasCode(firstErr, wire.NonEmptyGroup):
		printGroupsError(admin.Env, firstErr.Error())
	case java.HasCode(firstErr, wire.GroupSubscribedToTopic), java.HasCode(firstErr, wire.TopicAuthorizationFailed),
		java.HasCode(firstErr, wire.UnknownTopicOrPartition):
		printGroupsError(admin.Env, "Encountered some partition-level error, see the follow-up details.")
	default:
		printGroupsError(admin.Env, "Encountered some unknown error: "+java.ExceptionLine(firstErr))
	}

	printDeleted(admin.Env, outcome)
}

// offsetsToDelete parses the values of --topic, and returns the sorted partitions and the errors so far. A topic that is given
// without partitions and cannot be described is reported as an error of partition -1.
func offsetsToDelete(admin *adminclient.Client, args []string) ([]clusterinfo.TopicPartition, map[clusterinfo.TopicPartition]error, error) {
	outcome := map[clusterinfo.TopicPartition]error{}
	var partitions []clusterinfo.TopicPartition
	var wholeTopics []string
	for _, arg := range args {
		if !strings.Contains(arg, ":") {
			wholeTopics = append(wholeTopics, arg)
			continue
		}
		listed, err := parseTopicPartitions(arg)
		if err != nil {
			return nil, nil, err
		}
		partitions = append(partitions, listed...)
	}

	if len(wholeTopics) > 0 {
		resp, err := admin.Metadata("describeTopics", wholeTopics)
		if err != nil {
			return nil, nil, err
		}
		for _, topic := range resp.Topics {
			if err := java.BrokerError(topic.ErrorCode, nil); err != nil {
				outcome[clusterinfo.TopicPartition{Topic: *topic.Topic, Partition: -1}] = java.ExecutionFailed(err)
			}
			for _, p := range topic.Partitions {
				partitions = append(partitions, clusterinfo.TopicPartition{Topic: *topic.Topic, Partition: p.Partition})
			}
		}
	}

	slices.SortFunc(partitions, clusterinfo.ComparePartitions)
	return slices.Compact(partitions), outcome, nil
}

// deleteCommits deletes committed offsets and adds each partition's result to outcome. It returns the request-level error or, if
// there is none, the first partition error.
func deleteCommits(
	admin *adminclient.Client, group string, partitions []clusterinfo.TopicPartition, outcome map[clusterinfo.TopicPartition]error,
) error {
	req := kmsg.NewPtrOffsetDeleteRequest()
	req.Group = group
	for topic, ids := range adminclient.ByTopic(partitions) {
		rt := kmsg.NewOffsetDeleteRequestTopic()
		rt.Topic = topic
		for _, id := range ids {
			rp := kmsg.NewOffsetDeleteRequestTopicPartition()
			rp.Partition = id
			rt.Partitions = append(rt.Partitions, rp)
		}
		req.Topics = append(req.Topics, rt)
	}

	resp, err := adminclient.Call[*kmsg.OffsetDeleteResponse](admin, admin.CoordinatorCall("deleteConsumerGroupOffsets"), req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, nil)
	}
	if err != nil {
		for _, tp := range partitions {
			outcome[tp] = java.ExecutionFailed(err)
		}
		return err
	}

	var first error
	for _, rt := range resp.Topics {
		for _, rp := range rt.Partitions {
			tp := clusterinfo.TopicPartition{Topic: rt.Topic, Partition: rp.Partition}
			outcome[tp] = nil // listed as successful
			if err := java.BrokerError(rp.ErrorCode, nil); err != nil {
				outcome[tp] = java.ExecutionFailed(err)
				first = cmp.Or(first, err)
			}
		}
	}
	return first
}

func printDeleted(env *process.Env, outcome map[clusterinfo.TopicPartition]error) {
	tab := &table{columns: []tableColumn{{"TOPIC", 15}, {"PARTITION", 10}, {"STATUS", 15}}}
	for _, tp := range clusterinfo.SortedPartitions(outcome) {
		partition, status := "-", "Successful"
		if tp.Partition >= 0 {
			partition = strconv.Itoa(int(tp.Partition))
		}
		if err := outcome[tp]; err != nil {
			status = "Error: " + err.Error()
		}
		tab.add(tp.Topic, partition, status)
	}
	tab.fit(0)

	env.Outf("\n%s", tab.header())
	for _, row := range tab.rows {
		env.Outf("\n%s", env.Cell(tab.format(row)))
	}
	env.Outln("")
}
