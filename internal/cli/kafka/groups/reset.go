package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// resetResult holds the new offsets of a group.
type resetResult struct {
	group   string
	offsets map[clusterinfo.TopicPartition]int64
}

// resetOffsets implements --reset-offsets.
func (t *groupsTool) resetOffsets() error {
	groups, err := t.chosenGroups()
	if err != nil {
		return err
	}

	var results []resetResult
	for _, group := range groups {
		offsets, err := t.resetGroup(group)
		if err != nil {
			return err
		}
		results = append(results, resetResult{group, offsets})
	}

	t.resetter().report(results)
	return nil
}

func (t *groupsTool) resetter() *offsetResetter {
	current := func(group string) (map[clusterinfo.TopicPartition]committedOffset, error) {
		return committedOffsets(t.Client, group)
	}
	return &offsetResetter{Client: t.Client, resetOptions: &t.resetOptions, current: current}
}

func (t *offsetResetter) report(results []resetResult) {
	if t.set.Has(t.export) {
		t.exportReset(results)
	} else {
		t.printReset(results)
	}
}

// resetGroup computes a group's new offsets and, with --execute, commits them. For a group with active members, whose next commit
// would undo the reset, it prints an error and returns no offsets.
func (t *groupsTool) resetGroup(group string) (map[clusterinfo.TopicPartition]int64, error) {
	described, err := describeGroup(t.Client, group)
	switch {
	case java.HasCode(err, wire.GroupIdNotFound): // a commit creates the group
	case err != nil:
		return nil, runtimeFailed(err)
	case described.state != "Empty" && described.state != "Dead":
		printGroupsError(t.Env,
			"Assignments can only be reset if the group '"+group+"' is inactive, but the current state is "+described.state+".")
		return nil, nil
	}

	partitions, err := t.partitionsToReset(group)
	if err != nil {
		return nil, err
	}
	if err := t.resetter().checkPartitions(partitions); err != nil {
		return nil, err
	}

	offsets, err := t.resetter().newOffsets(group, partitions)
	if errors.Is(err, errNoScenario) {
		return nil, t.scenarioRequired(t.reset)
	}
	if err != nil || !t.set.Has(t.execute) {
		return offsets, err
	}

	return offsets, commitOffsets(t.Client, group, offsets)
}

// commitOffsets commits offsets for a group without members.
func commitOffsets(a *adminclient.Client, group string, offsets map[clusterinfo.TopicPartition]int64) error {
	var commits kadm.Offsets
	for tp, offset := range offsets {
		commits.AddOffset(tp.Topic, tp.Partition, offset, -1) // no leader epoch
	}
	if len(commits) == 0 {
		return nil
	}

	return a.Retry(a.CoordinatorCall("commitOffsets"), func(ctx context.Context) error {
		responses, err := kadm.NewClient(a.Client.Client).CommitOffsets(ctx, group, commits)
		return cmp.Or(err, responses.Error())
	})
}

func (t *groupsTool) partitionsToReset(group string) ([]clusterinfo.TopicPartition, error) {
	switch {
	case t.set.Has(t.allTopics):
		commits, err := committedOffsets(t.Client, group)
		return clusterinfo.SortedPartitions(commits), err
	case t.set.Has(t.topic):
		return t.resetter().partitionsOfTopics(t.set.All(t.topic))
	case t.set.Has(t.fromFile):
		return nil, nil // the file names the partitions; see planned
	}
	return nil, joptsimple.Usage("One of the reset scopes should be defined: --all-topics, --topic.")
}

// partitionsOfTopics parses the values of --topic: "topic:0,1" or just a topic.
func (t *offsetResetter) partitionsOfTopics(args []string) ([]clusterinfo.TopicPartition, error) {
	var partitions []clusterinfo.TopicPartition
	var wholeTopics []string
	for _, arg := range args {
		if !strings.Contains(arg, ":") {
			wholeTopics = append(wholeTopics, arg)
			continue
		}
		listed, err := parseTopicPartitions(arg)
		if err != nil {
			return nil, err
		}
		partitions = append(partitions, listed...)
	}
	if len(wholeTopics) == 0 {
		return partitions, nil
	}

	resp, err := t.Metadata("describeTopics", wholeTopics)
	if err != nil {
		return nil, err
	}
	for _, topic := range resp.Topics {
		if err := java.BrokerError(topic.ErrorCode, nil); err != nil {
			return nil, err
		}
		for _, p := range topic.Partitions {
			partitions = append(partitions, clusterinfo.TopicPartition{Topic: *topic.Topic, Partition: p.Partition})
		}
	}

	slices.SortFunc(partitions, clusterinfo.ComparePartitions)
	return slices.Compact(partitions), nil
}

// parseTopicPartitions parses "topic:0,1".
func parseTopicPartitions(arg string) ([]clusterinfo.TopicPartition, error) {
	parts := strings.Split(strings.TrimRight(arg, ":"), ":") // Java's split drops trailing empty parts
	if len(parts) != 2 {
		return nil, java.IllegalArgument("Invalid topic arg '" + arg + "', expected topic name and partitions")
	}

	var partitions []clusterinfo.TopicPartition
	for _, word := range strings.Split(parts[1], ",") {
		id, err := strconv.ParseInt(word, 10, 32)
		if err != nil {
			// Kafka's message also ends with two quotes.
			return nil, java.IllegalArgument("Invalid partition '" + word + "' specified in topic arg '" + arg + "''")
		}
		partitions = append(partitions, clusterinfo.TopicPartition{Topic: parts[0], Partition: int32(id)})
	}
	return partitions, nil
}

// checkPartitions returns an error unless all partitions exist and have a leader.
func (t *offsetResetter) checkPartitions(partitions []clusterinfo.TopicPartition) error {
	leaders, err := t.Leaders(partitions)
	if err != nil {
		return err
	}

	var missing, leaderless []string
	for _, tp := range partitions {
		leader, exists := leaders[tp]
		switch {
		case !exists:
			missing = append(missing, tp.String())
		case leader < 0:
			leaderless = append(leaderless, tp.String())
		}
	}

	if len(missing) > 0 {
		return &java.Exception{
			Class: java.ErrorsPackage + "UnknownTopicOrPartitionException",
			Text:  fmt.Sprintf("The partitions \"%s\" do not exist", strings.Join(missing, ",")),
		}
	}
	if len(leaderless) > 0 {
		return &java.Exception{
			Class: java.ErrorsPackage + "LeaderNotAvailableException",
			Text:  fmt.Sprintf("The partitions \"%s\" have no leader", strings.Join(leaderless, ",")),
		}
	}
	return nil
}

func (t *offsetResetter) printReset(results []resetResult) {
	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"NEW-OFFSET", 0}}}
	for _, r := range results {
		for _, tp := range clusterinfo.SortedPartitions(r.offsets) {
			tab.add(r.group, tp.Topic, strconv.Itoa(int(tp.Partition)), strconv.FormatInt(r.offsets[tp], 10))
		}
		tab.columns[0].width = max(tab.columns[0].width, len(r.group)) // a group without offsets counts too
	}
	tab.fit(1) // TOPIC

	if len(results) > 0 {
		t.Env.Outf("\n%s", tab.header())
	}
	for _, row := range tab.rows {
		t.Env.Outf("\n%s", t.Env.Cell(tab.format(row)))
	}
	t.Env.Outln("")
}

// exportReset prints the new offsets in the format that --from-file reads. The group is omitted if --group was given exactly once.
func (t *offsetResetter) exportReset(results []resetResult) {
	single := len(t.set.All(t.group)) == 1
	for _, r := range results {
		for _, tp := range clusterinfo.SortedPartitions(r.offsets) {
			fields := []string{r.group, tp.Topic, strconv.Itoa(int(tp.Partition)), strconv.FormatInt(r.offsets[tp], 10)}
			if single {
				fields = fields[1:]
			}
			t.Env.Outln(csvLine(fields))
		}
	}
	t.Env.Outln("")
}
