package manage

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// newStartOffsets returns the new and the current start offset of each selected partition.
func (op *Operation) newStartOffsets(topic *clusterinfo.Topic, req DeleteRecords) (to, from map[int32]int64, err error) {
	selections := 0
	for _, given := range []bool{req.All, req.Timestamp != nil, len(req.Offsets) > 0} {
		if given {
			selections++
		}
	}
	if selections != 1 {
		return nil, nil, failure.Invalid("", "Specify exactly one of all, timestamp or offsets.")
	}

	partitions, err := records.ChoosePartitions(topic, req.Partitions)
	if err != nil {
		return nil, nil, err
	}
	if len(req.Offsets) > 0 {
		partitions = nil
		for _, o := range req.Offsets {
			partitions = append(partitions, o.Partition)
		}
		if partitions, err = records.ChoosePartitions(topic, partitions); err != nil {
			return nil, nil, err
		}
	}

	bounds, err := op.Manager.TopicBounds(op, topic.Name, partitions, readUncommitted)
	if err != nil {
		return nil, nil, err
	}

	// By default all records are deleted. A timestamp or explicit offsets then lower the new start offsets.
	to, from = map[int32]int64{}, map[int32]int64{}
	for p, b := range bounds {
		from[p], to[p] = b.Start, b.End
	}
	switch {
	case req.Timestamp != nil:
		err = op.applyTimestamp(topic.Name, int64(*req.Timestamp), to, from)
	case len(req.Offsets) > 0:
		err = applyOffsets(req.Offsets, to, from)
	}
	return to, from, err
}

// applyTimestamp sets each new start offset to the offset of the first record at or after timestamp.
func (op *Operation) applyTimestamp(topic string, timestamp int64, to, from map[int32]int64) error {
	if timestamp < 0 {
		return failure.Invalid("timestamp", "The timestamp must not be before 1970.")
	}

	want := map[clusterinfo.TopicPartition]int64{}
	for p := range to {
		want[clusterinfo.TopicPartition{Topic: topic, Partition: p}] = timestamp
	}
	for p, listed := range op.Manager.ListOffsets(op, readUncommitted, want) {
		switch {
		case listed.Err != nil:
			return failure.OfPartition(topic, p.Partition, listed.Err)
		case listed.Offset >= 0: // otherwise all records are older
			to[p.Partition] = max(listed.Offset, from[p.Partition])
		}
	}
	return nil
}

// applyOffsets sets the new start offsets to those that the user has given. On entry, to has the end offsets.
func applyOffsets(offsets []BeforeOffset, to, from map[int32]int64) error {
	for _, o := range offsets {
		at := int64(o.Offset)
		switch {
		case at == -1:
			continue // -1 means the current end offset
		case at < 0 || at > to[o.Partition]:
			return failure.Invalid("offsets", fmt.Sprintf("The offset for partition %d must be between %d and %d.",
				o.Partition, from[o.Partition], to[o.Partition]))
		}
		to[o.Partition] = max(at, from[o.Partition]) // earlier records are already gone
	}
	return nil
}

// deleteRecordsCommand returns the commands that delete the same records. to has the first offset that each partition keeps.
func deleteRecordsCommand(m *Manager, topic string, req DeleteRecords, to map[int32]int64) string {
	line := func(partitions []int32, selection ...string) string {
		command := m.BrolgaCommand("topic", "delete-records").On(topic).AddIf(len(partitions) > 0, "--partition", CommaList(partitions))
		return command.Add(selection...).Add("--yes").String()
	}

	switch {
	case req.All:
		return line(req.Partitions, "--all")
	case req.Timestamp != nil:
		return line(req.Partitions, "--before-time", TimeFlag(*req.Timestamp))
	}

	var lines []string
	for _, p := range slices.Sorted(maps.Keys(to)) {
		lines = append(lines, line([]int32{p}, "--before-offset", fmt.Sprint(to[p])))
	}
	return strings.Join(lines, " &&\n")
}

// isOnlyCompacted reports whether a topic is known to have the cleanup policy under which brokers refuse to delete records.
func (op *Operation) isOnlyCompacted(topic string) bool {
	described, _ := op.Manager.DescribeConfigs(op, kmsg.ConfigResourceTypeTopic, []string{topic}, []string{"cleanup.policy"})
	return slices.ContainsFunc(described[topic], func(entry kmsg.DescribeConfigsResponseResourceConfig) bool {
		return entry.Name == "cleanup.policy" && entry.Value != nil && strings.TrimSpace(*entry.Value) == "compact"
	})
}

// DeleteRecords advances the log start offsets of a topic's partitions.
func (op *Operation) DeleteRecords(name string, req DeleteRecords) (DeletedRecords, error) {
	manager := op.Manager
	topic, err := op.TopicWithID(name, req.TopicID)
	if err != nil {
		return DeletedRecords{}, err
	}
	if err := manager.CheckTopic(op, auth.Delete, topic.Name); err != nil {
		return DeletedRecords{}, err
	}
	if err := op.ProtectedTopics(topic.Name)[topic.Name]; err != nil {
		return DeletedRecords{}, err
	}

	targets, from, err := op.newStartOffsets(topic, req)
	if err != nil {
		return DeletedRecords{}, err
	}

	result := DeletedRecords{Done: jsontype.Done{DryRun: op.DryRun, Command: deleteRecordsCommand(manager, topic.Name, req, targets)}}
	result.Warnings = records.SchemasWarning(LosesSchemas, topic.Name)

	var responses kadm.DeleteRecordsResponses
	if !op.DryRun {
		offsets := kadm.Offsets{}
		for p, at := range targets {
			offsets.AddOffset(topic.Name, p, at, noLeaderEpoch)
		}
		// Responses that come with an error are still reported below, partition by partition.
		if responses, err = manager.Admin.DeleteRecords(op, offsets); err != nil && len(responses) == 0 {
			return DeletedRecords{}, err
		}
	}

	wouldBeRefused := op.DryRun && op.isOnlyCompacted(topic.Name)
	deleted := int64(0)
	for _, p := range slices.Sorted(maps.Keys(targets)) {
		row := DeletedRange{Partition: p, From: jsontype.Int64(from[p]), To: jsontype.Int64(targets[p])}
		switch resp, responded := responses.Lookup(topic.Name, p); {
		case wouldBeRefused, errors.Is(resp.Err, kerr.PolicyViolation):
			row.Problem = config.DeleteRecordsPolicyMessage
		case resp.Err != nil:
			row.Problem = op.itemProblem(topic.Name, resp.Err)
		case !op.DryRun && !responded:
			row.Problem = kerr.LeaderNotAvailable.Description
		}
		if row.Problem == "" {
			deleted += max(0, targets[p]-from[p])
		}
		result.Partitions = append(result.Partitions, row)
	}

	if op.DryRun {
		result.Message = fmt.Sprintf("%s will be permanently deleted.", wording.Count(int(deleted), "record"))
		return result, nil
	}

	result.Message = fmt.Sprintf("%s deleted from %s.", wording.Count(int(deleted), "record"), topic.Name)
	op.LogChange(history.Event{Topic: topic.Name, Sentence: result.Message})
	manager.RefreshStarts()
	manager.AwaitRefresh(op, manager.Ends)
	return result, nil
}
