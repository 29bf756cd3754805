package console

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/records"
)

// deleteTargets returns the current and the new start offset of each partition.
func (c *operation) deleteTargets(t *clusterinfo.Topic, in view.DeleteRecords) (to, from map[int32]int64, err error) {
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
func (c *operation) deleteBefore(topic string, timestamp int64, to, from map[int32]int64) error {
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

func deleteAt(offsets []view.BeforeOffset, to, from map[int32]int64) error {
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
func deleteRecordsCommand(k *managed, topic string, in view.DeleteRecords, to map[int32]int64) string {
	line := func(partitions []int32, selection ...string) string {
		c := k.brolgaCommand("topic", "delete-records").on(topic).addIf(len(partitions) > 0, "--partition", commaList(partitions))
		return c.add(selection...).add("--yes").String()
	}
	switch {
	case in.All:
		return line(in.Partitions, "--all")
	case in.Timestamp != nil:
		return line(in.Partitions, "--before-time", timeFlag(*in.Timestamp))
	}
	var lines []string
	for _, p := range slices.Sorted(maps.Keys(to)) {
		lines = append(lines, line([]int32{p}, "--before-offset", fmt.Sprint(to[p])))
	}
	return strings.Join(lines, " &&\n")
}
