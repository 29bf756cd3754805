package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// query returns the status of the destination's mirrors. An error that a broker has responded with is returned without call's prefix.
func (t *tool) query(q adminapi.MirrorQuery) (*adminapi.MirrorStatus, error) {
	status, err := call(t.destination, "describe the mirrors", func(ctx context.Context) (*adminapi.MirrorStatus, error) {
		return adminapi.Call[adminapi.MirrorStatus](ctx, t.destination.conn, adminapi.MirrorStatusOperation, q)
	})
	if rejected, ok := errors.AsType[*wire.Error](err); ok {
		return nil, rejected
	}
	return status, err
}

// copies returns the status of the mirrors of t.source, and the selected topics that are or were copied from it, by name.
func (t *tool) copies() (*adminapi.MirrorStatus, map[string]adminapi.MirrorTopic, error) {
	selected := t.selectedTopics()
	status, err := t.query(adminapi.MirrorQuery{Partitions: true, MetadataOnly: true})
	if err := cmp.Or(selected.err, err); err != nil {
		return nil, nil, err
	}

	status.Mirrors = where(status.Mirrors, func(m adminapi.Mirror) bool { return m.SourceClusterID == t.source.id })
	all := where(status.Detached, func(topic adminapi.MirrorTopic) bool { return topic.SourceClusterID == t.source.id })
	for _, m := range status.Mirrors {
		all = append(all, m.Topics...)
	}

	topics := map[string]adminapi.MirrorTopic{}
	for _, topic := range all {
		if topic.SourceClusterID == t.source.id && selected.matches(topic.Topic) {
			topics[topic.Topic] = topic
		}
	}

	if len(status.Mirrors)+len(all) == 0 {
		return status, topics, fmt.Errorf("%w of cluster %s. Check that the file describes the right source.", errNoMirror, t.source.id)
	}
	return status, topics, nil
}

var errNoMirror = errors.New("The destination has no mirror")

// wasRecreated reports whether a source topic is known not to be the one that was mirrored.
func wasRecreated(source kadm.TopicDetail, mirrored adminapi.MirrorTopic) bool {
	return mirrored.SourceTopicID != "" && mirrored.SourceTopicID != wire.UUID(source.ID).String()
}

// stopOffset returns where the mirrored records of a stopped topic's partition end. That is 0 if it was added later.
func stopOffset(topic adminapi.MirrorTopic, partition int32) (int64, error) {
	i := slices.IndexFunc(topic.Partitions, func(p adminapi.MirrorPartition) bool { return p.Partition == partition })
	switch {
	case i < 0:
		return 0, nil
	case topic.Partitions[i].StopOffset == nil:
		return 0, fmt.Errorf("%s-%d has not finished stopping. Repeat the promotion or failover.", topic.Topic, partition)
	}
	return *topic.Partitions[i].StopOffset, nil
}

const unknown = "unknown"

func numberText(n *int64) string {
	if n == nil {
		return unknown
	}
	return fmt.Sprint(*n)
}

func secondsText(seconds *float64) string {
	if seconds == nil {
		return unknown
	}
	return time.Duration(*seconds * float64(time.Second)).Round(time.Second).String()
}

// lagCells returns the lag in records and in time.
func lagCells(state string, lag adminapi.MirrorLag) string {
	switch {
	case state == adminapi.MirrorStopped:
		return "-\t-"
	case lag.LagRecords == nil && lag.LastLagRecords != nil:
		return fmt.Sprintf("%s (was %d)\t%s", unknown, *lag.LastLagRecords, secondsText(lag.LagSeconds))
	}
	return numberText(lag.LagRecords) + "\t" + secondsText(lag.LagSeconds)
}

func throttleText(rate *int64) string {
	if rate == nil || *rate == 0 {
		return "none"
	}
	return wording.FormatBytes(*rate) + "/s"
}

// stateText keeps a mirror with problems from looking healthy.
func stateText(mirror adminapi.Mirror) string {
	text := mirror.State
	if mirror.Unreachable {
		text += ", source unreachable"
	}
	if failed := where(mirror.Topics, func(t adminapi.MirrorTopic) bool { return t.State == adminapi.MirrorFailed }); len(failed) > 0 {
		text += ", " + wording.Count(len(failed), "failed topic")
	}
	if len(mirror.Conflicts) > 0 {
		text += ", " + wording.Count(len(mirror.Conflicts), "topic") + " not copied"
	}
	return text
}

func (t *tool) list([]string) error {
	status, err := t.query(adminapi.MirrorQuery{})
	switch {
	case err != nil:
		return err
	case t.cli.JSON:
		return t.cli.Result(append([]adminapi.Mirror{}, status.Mirrors...))
	case len(status.Mirrors) == 0:
		t.env.Outln("There are no mirrors.")
		return nil
	}

	rows := []string{"NAME\tSTATE\tSOURCE CLUSTER\tTOPICS\tLAG\tBEHIND\tOFFSET AGE\tTHROTTLE"}
	for _, m := range status.Mirrors {
		rows = append(rows, fmt.Sprintf("%s\t%s\t%s\t%d\t%s\t%s\t%s", m.Name, stateText(m), wording.Escape(m.SourceClusterID), len(m.Topics),
			lagCells(m.State, m.MirrorLag), secondsText(m.OffsetAgeSeconds), throttleText(m.Settings.Throttle)))
	}
	native.PrintRows(t.env, rows)
	return nil
}

func (t *tool) status(args []string) error {
	status, err := t.query(adminapi.MirrorQuery{Name: args[0], Topics: t.topics, Partitions: true})
	switch {
	case err != nil:
		return err
	case len(status.Mirrors) != 1:
		return fmt.Errorf("There is no mirror named %q. To see the mirrors, run brolga mirror list.", args[0])
	case t.cli.JSON:
		return t.cli.Result(status.Mirrors[0])
	}

	mirror := status.Mirrors[0]
	native.PrintRows(t.env, []string{
		"State:\t" + stateText(mirror),
		"Source cluster:\t" + wording.Escape(mirror.SourceClusterID),
		"Topics:\t" + filterText(mirror.Settings.Topics, mirror.Settings.ExcludeTopics),
		"Groups:\t" + filterText(mirror.Settings.Groups, mirror.Settings.ExcludeGroups),
		"Throttle:\t" + throttleText(mirror.Settings.Throttle),
		"Group offset age:\t" + secondsText(mirror.OffsetAgeSeconds),
	})

	topics := []string{"", "TOPIC\tSTATE\tPARTITIONS\tLAG\tBEHIND\tREADY TO PROMOTE"}
	partitions := []string{"", "PARTITION\tLEADER\tEND\tSOURCE END\tLAG\tBEHIND\tSTOP OFFSET"}
	for _, topic := range mirror.Topics {
		topics = append(topics, fmt.Sprintf("%s\t%s\t%d\t%s\t%s", topic.Topic, topic.State, topic.PartitionCount,
			lagCells(topic.State, topic.MirrorLag), readiness(topic)))
		for _, p := range topic.Partitions {
			stop := "-"
			if p.StopOffset != nil {
				stop = numberText(p.StopOffset)
			}
			partitions = append(partitions, fmt.Sprintf("%s-%d\t%d\t%s\t%s\t%s\t%s", topic.Topic, p.Partition, p.Leader,
				numberText(p.HighWatermark), numberText(p.SourceEnd), lagCells(topic.State, p.MirrorLag), stop))
		}
	}
	native.PrintRows(t.env, topics)
	if t.partitions {
		native.PrintRows(t.env, partitions)
	}

	if lines := remarks(mirror); len(lines) > 0 {
		t.env.Outln("")
		t.printLines(lines)
	}
	return nil
}

// filterText describes the patterns that select a mirror's topics or groups.
func filterText(included, excluded []string) string {
	text := cmp.Or(strings.Join(included, ", "), "none")
	if len(excluded) > 0 {
		text += " except " + strings.Join(excluded, ", ")
	}
	return text
}

// readiness returns the cell that says whether a topic is ready to be promoted.
func readiness(topic adminapi.MirrorTopic) string {
	switch {
	case topic.State == adminapi.MirrorStopped:
		return "-"
	case topic.State == adminapi.MirrorMirroring && len(topic.Obstacles) == 0:
		return "yes"
	}
	return "no"
}

// remarks returns a line for each problem of a mirror.
func remarks(mirror adminapi.Mirror) []string {
	var lines []string
	if mirror.Error != "" {
		lines = append(lines, "Retrying: "+mirror.Error)
	}
	for _, topic := range mirror.Topics {
		add := func(label, reason string) {
			if reason != "" {
				lines = append(lines, fmt.Sprintf("%s: topic %s: %s", label, topic.Topic, reason))
			}
		}

		add("Failed", topic.Cause)
		add("Retrying", topic.Error)
		add("Unverified", topic.Unverified)
		if age, limit := topic.TombstoneAgeSeconds, topic.TombstoneLimitSeconds; age != nil && limit != nil && *age > *limit/2 {
			add("At risk", fmt.Sprintf("uncopied tombstones may be %s old, and the source keeps them for %s", secondsText(age), secondsText(limit)))
		}

		for _, p := range topic.Partitions {
			if p.SkippedTo > p.SkippedFrom {
				add("Skipped", fmt.Sprintf("the source deleted offsets %d to %d of partition %d before they were copied",
					p.SkippedFrom, p.SkippedTo-1, p.Partition))
			}
		}
		if topic.Cause == "" {
			lines = append(lines, describeEach("Not ready: ", topic.Obstacles)...)
		}
	}

	return slices.Concat(lines,
		describeEach("Not copied: ", adminapi.GrowthWarnings(mirror.Topics)),
		describeEach("Not copied: ", mirror.Conflicts),
		describeEach("Offsets delayed: ", mirror.OffsetObstacles),
		describeEach("Offsets skipped: ", mirror.SkippedGroups),
		describeEach("Warning: ", mirror.Warnings))
}
