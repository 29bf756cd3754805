package groups

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (t *streamsGroupsTool) resetter() *offsetResetter {
	current := func(group string) (map[clusterinfo.TopicPartition]committedOffset, error) {
		return committedOffsets(t.Client, group)
	}
	return &offsetResetter{Client: t.Client, resetOptions: &t.resetOptions, current: current}
}

// resetOffsets runs --reset-offsets.
func (t *streamsGroupsTool) resetOffsets() error {
	groups, err := t.chosenGroups()
	if err != nil {
		return err
	}

	var results []resetResult
	for _, group := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		offsets, err := t.resetGroup(group)
		if err != nil {
			return err
		}
		results = append(results, resetResult{group, offsets})
	}

	if t.set.Has(t.export) {
		t.resetter().exportReset(results)
		return nil
	}

	const format = "\n%-30s %-30s %-10v %-15v"
	if len(results) > 0 {
		t.Env.Outf(format, "GROUP", "TOPIC", "PARTITION", "NEW-OFFSET")
	}
	for _, r := range results {
		for _, tp := range clusterinfo.SortedPartitions(r.offsets) {
			t.Env.Outf(format, r.group, tp.Topic, tp.Partition, r.offsets[tp])
		}
	}
	t.Env.Outln("")
	return nil
}

// resetGroup computes a group's new offsets. With --execute, it commits them and then deletes the selected internal
// topics, even if there were no offsets to commit. It changes nothing if the group has members or lacks a given input topic.
func (t *streamsGroupsTool) resetGroup(group string) (map[clusterinfo.TopicPartition]int64, error) {
	described, err := describeStreamsGroup(t.Client, group, false)
	exists := err == nil
	switch {
	case java.HasCode(err, wire.GroupIdNotFound): // a commit creates the group
	case err != nil:
		return nil, runtimeFailed(err)
	case described.State != "Empty" && described.State != "Dead":
		printGroupsError(t.Env,
			"Assignments can only be reset if the group '"+group+"' is inactive, but the current state is "+described.State+".")
		return nil, nil
	}

	partitions, err := t.partitionsToReset(group)
	if err != nil {
		return nil, err
	}
	offsets, err := t.resetter().newOffsets(group, partitions)
	if errors.Is(err, errNoScenario) {
		return nil, t.scenarioRequired(t.reset)
	}
	if err != nil || !t.set.Has(t.execute) {
		return offsets, err
	}

	if err := commitOffsets(t.Client, group, offsets); err != nil {
		return nil, err
	}
	topicsRefused := t.set.Has(t.topic) && len(partitions) == 0 // see selectedPartitions
	if exists && !topicsRefused {
		t.deleteTopicsAfterReset(group)
	}
	return offsets, nil
}

// deleteTopicsAfterReset deletes the topics that --delete-all-internal-topics or --delete-internal-topic selects, and prints any
// error.
func (t *streamsGroupsTool) deleteTopicsAfterReset(group string) {
	topics := t.set.All(t.deleteInternal)
	if t.set.Has(t.deleteAllInternal) {
		topics = t.internalTopics(group)
	}

	switch _, err := t.DeleteTopics(topics); {
	case java.HasCode(err, wire.UnknownTopicOrPartition):
		printGroupsError(t.Env, "Deleting internal topics for group '"+group+"' failed because the topics do not exist.")
	case err != nil:
		printGroupsError(t.Env, fmt.Sprintf("Deleting internal topics for group '%s' failed due to %s", group, java.ExceptionLine(err)))
		t.Env.Errln(java.ExceptionLine(java.ExecutionFailed(err)))
	}
}

func (t *streamsGroupsTool) partitionsToReset(group string) ([]clusterinfo.TopicPartition, error) {
	switch {
	case t.set.Has(t.allTopics):
		return t.committedInputs(group)
	case t.set.Has(t.topic):
		return t.selectedPartitions(group)
	case t.set.Has(t.fromFile):
		return nil, nil // the file names the partitions; see offsetResetter.planned
	}
	return nil, joptsimple.Usage("One of the reset scopes should be defined: --all-input-topics, --input-topic.")
}

// selectedPartitions returns the partitions given with --input-topic. Unless the group has committed offsets for all of
// them, it prints an error and returns none.
func (t *streamsGroupsTool) selectedPartitions(group string) ([]clusterinfo.TopicPartition, error) {
	r := t.resetter()
	partitions, err := r.partitionsOfTopics(t.set.All(t.topic))
	if err != nil {
		return nil, err
	}
	if err := r.checkPartitions(partitions); err != nil {
		return nil, err
	}

	commits, err := committedOffsets(t.Client, group)
	if err != nil {
		return nil, err
	}
	for _, tp := range partitions {
		if _, ok := commits[tp]; !ok {
			printGroupsError(t.Env, "One or more topics are not part of the group '"+group+"'.")
			return nil, nil
		}
	}
	return partitions, nil
}

// committedInputs returns the partitions of a group's input topics that have a committed offset.
func (t *streamsGroupsTool) committedInputs(group string) ([]clusterinfo.TopicPartition, error) {
	d, err := describeStreamsGroup(t.Client, group, false)
	if err != nil {
		return nil, runtimeFailed(err)
	}

	commits, err := committedOffsets(t.Client, group)
	if err != nil {
		return nil, err
	}

	inputs := d.inputTopics()
	partitions := clusterinfo.SortedPartitions(commits)
	return slices.DeleteFunc(partitions, func(tp clusterinfo.TopicPartition) bool { return !inputs[tp.Topic] }), nil
}

// deleteGroupOffsets implements --delete-offsets.
func (t *streamsGroupsTool) deleteGroupOffsets() error {
	group := t.set.All(t.group)[0] // checkDelete has verified that there is exactly one
	var partitions []clusterinfo.TopicPartition
	var err error
	outcome := map[clusterinfo.TopicPartition]error{}
	if t.set.Has(t.allTopics) {
		partitions, err = t.committedInputs(group)
	} else {
		partitions, outcome, err = offsetsToDelete(t.Client, t.set.All(t.topic))
	}
	if err != nil {
		return err
	}
	deleteAndReport(t.Client, group, partitions, outcome)
	return nil
}
