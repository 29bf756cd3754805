package manage

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// deleteTargets returns the new and the current start offset of each selected partition.
func (c *Operation) deleteTargets(t *clusterinfo.Topic, in DeleteRecords) (to, from map[int32]int64, err error) {
	ways := 0
	for _, given := range []bool{in.All, in.Timestamp != nil, len(in.Offsets) > 0} {
		if given {
			ways++
		}
	}
	if ways != 1 {
		return nil, nil, failure.Invalid("", "Specify exactly one of all, timestamp or offsets.")
	}

	partitions, err := records.ChoosePartitions(t, in.Partitions)
	if err != nil {
		return nil, nil, err
	}
	if len(in.Offsets) > 0 {
		partitions = nil
		for _, o := range in.Offsets {
			partitions = append(partitions, o.Partition)
		}
		if partitions, err = records.ChoosePartitions(t, partitions); err != nil {
			return nil, nil, err
		}
	}

	ends, err := c.Cluster.TopicBounds(c, t.Name, partitions, 0)
	if err != nil {
		return nil, nil, err
	}

	// By default all records are deleted. A timestamp or explicit offsets then lower the new start offsets.
	to, from = map[int32]int64{}, map[int32]int64{}
	for p, b := range ends {
		from[p], to[p] = b.Start, b.End
	}
	switch {
	case in.Timestamp != nil:
		err = c.deleteBefore(t.Name, int64(*in.Timestamp), to, from)
	case len(in.Offsets) > 0:
		err = deleteAt(in.Offsets, to, from)
	}
	return to, from, err
}

// deleteBefore sets each new start offset to the offset of the first record at or after timestamp.
func (c *Operation) deleteBefore(topic string, timestamp int64, to, from map[int32]int64) error {
	if timestamp < 0 {
		return failure.Invalid("timestamp", "The timestamp must not be before 1970.")
	}
	want := map[clusterinfo.TopicPartition]int64{}
	for p := range to {
		want[clusterinfo.TopicPartition{Topic: topic, Partition: p}] = timestamp
	}
	for p, l := range c.Cluster.ListOffsets(c, 0, want) {
		switch {
		case l.Err != nil:
			return failure.OfPartition(topic, p.Partition, l.Err)
		case l.Offset >= 0: // otherwise all records are older
			to[p.Partition] = max(l.Offset, from[p.Partition])
		}
	}
	return nil
}

// deleteAt sets the new start offsets to those that the user has given. On entry, to has the end offsets.
func deleteAt(offsets []BeforeOffset, to, from map[int32]int64) error {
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
func deleteRecordsCommand(k *Manager, topic string, in DeleteRecords, to map[int32]int64) string {
	line := func(partitions []int32, selection ...string) string {
		c := k.BrolgaCommand("topic", "delete-records").On(topic).AddIf(len(partitions) > 0, "--partition", CommaList(partitions))
		return c.Add(selection...).Add("--yes").String()
	}

	switch {
	case in.All:
		return line(in.Partitions, "--all")
	case in.Timestamp != nil:
		return line(in.Partitions, "--before-time", TimeFlag(*in.Timestamp))
	}

	var lines []string
	for _, p := range slices.Sorted(maps.Keys(to)) {
		lines = append(lines, line([]int32{p}, "--before-offset", fmt.Sprint(to[p])))
	}
	return strings.Join(lines, " &&\n")
}

// DeleteRecords advances the log start offsets of a topic's partitions.
func (c *Operation) DeleteRecords(topic string, in DeleteRecords) (DeletedRecords, error) {
	k := c.Cluster
	_, t, err := k.FindTopic(c, topic)
	if err != nil {
		return DeletedRecords{}, err
	}
	if err := k.CheckTopic(c, auth.Delete, t.Name); err != nil {
		return DeletedRecords{}, err
	}

	targets, from, err := c.deleteTargets(t, in)
	if err != nil {
		return DeletedRecords{}, err
	}

	result := DeletedRecords{Done: jsontype.Done{DryRun: c.DryRun, Command: deleteRecordsCommand(k, t.Name, in, targets)}}
	result.Warnings = records.SchemasWarning(LosesSchemas, t.Name)

	var responses kadm.DeleteRecordsResponses
	if !c.DryRun {
		offsets := kadm.Offsets{}
		for p, at := range targets {
			offsets.AddOffset(t.Name, p, at, -1)
		}
		// Responses that come with an error are still reported below, partition by partition.
		if responses, err = k.Admin.DeleteRecords(c, offsets); err != nil && len(responses) == 0 {
			return DeletedRecords{}, err
		}
	}

	records := int64(0)
	for _, p := range slices.Sorted(maps.Keys(targets)) {
		row := DeletedRange{Partition: p, From: jsontype.Int64(from[p]), To: jsontype.Int64(targets[p])}
		if r, ok := responses.Lookup(t.Name, p); ok && r.Err != nil {
			row.Problem = c.itemProblem(t.Name, r.Err)
		} else if !c.DryRun && !ok {
			row.Problem = kerr.LeaderNotAvailable.Description
		}
		if row.Problem == "" {
			records += max(0, targets[p]-from[p])
		}
		result.Partitions = append(result.Partitions, row)
	}

	if c.DryRun {
		result.Message = fmt.Sprintf("%s will be permanently deleted.", wording.Count(int(records), "record"))
		return result, nil
	}

	result.Message = fmt.Sprintf("%s deleted from %s.", wording.Count(int(records), "record"), t.Name)
	c.LogChange(history.Event{Topic: t.Name, Sentence: result.Message})
	k.RefreshStarts()
	k.AwaitRefresh(c, k.Ends)
	return result, nil
}
