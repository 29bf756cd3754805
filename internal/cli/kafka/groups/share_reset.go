package groups

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// resetter returns a resetter for which the group's start offsets take the place of committed offsets.
func (t *shareGroupsTool) resetter() *offsetResetter {
	current := func(group string) (map[clusterinfo.TopicPartition]committedOffset, error) {
		starts, err := t.startOffsets(group)
		if err != nil {
			return nil, err
		}

		offsets := map[clusterinfo.TopicPartition]committedOffset{}
		for tp, p := range starts {
			if p.start >= 0 {
				offsets[tp] = committedOffset{offset: p.start, epoch: p.epoch}
			}
		}
		return offsets, nil
	}
	return &offsetResetter{Client: t.Client, resetOptions: &t.resetOptions, current: current}
}

// resetOffsets runs --reset-offsets. It rejects a group with active members, as the broker would.
func (t *shareGroupsTool) resetOffsets() error {
	group, err := t.set.Value(t.group)
	if err != nil {
		return err
	}

	described, err := t.describeGroup(group)
	switch {
	case java.HasCode(err, wire.GroupIdNotFound): // offsets can be set before the group exists
	case err != nil:
		return process.Terse(err.Error())
	case described.GroupState != "Empty" && described.GroupState != "Dead":
		return process.Terse("Share group '" + group + "' is not empty.")
	}

	resetter := t.resetter()
	partitions, err := t.partitionsToReset(resetter, group)
	if err != nil {
		return err
	}
	if err := resetter.checkPartitions(partitions); err != nil {
		return err
	}

	offsets, err := resetter.newOffsets(group, partitions)
	if err != nil {
		return err
	}
	if t.set.Has(t.execute) {
		if err := t.alterOffsets(group, offsets); err != nil {
			return err
		}
	}

	var results []resetResult
	if len(offsets) > 0 {
		results = append(results, resetResult{group, offsets})
	}
	resetter.report(results)
	return nil
}

// partitionsToReset returns the partitions given with --topic, or else those that the group has offsets for.
func (t *shareGroupsTool) partitionsToReset(r *offsetResetter, group string) ([]clusterinfo.TopicPartition, error) {
	if t.set.Has(t.topic) {
		return r.partitionsOfTopics(t.set.All(t.topic))
	}
	offsets, err := t.startOffsets(group)
	return clusterinfo.SortedPartitions(offsets), err
}

func (t *shareGroupsTool) alterOffsets(group string, offsets map[clusterinfo.TopicPartition]int64) error {
	req := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	req.GroupID = group
	for topic, ids := range adminclient.ByTopic(clusterinfo.SortedPartitions(offsets)) {
		rt := kmsg.NewAlterShareGroupOffsetsRequestTopic()
		rt.Topic = topic
		for _, id := range ids {
			rp := kmsg.NewAlterShareGroupOffsetsRequestTopicPartition()
			rp.Partition, rp.StartOffset = id, offsets[clusterinfo.TopicPartition{Topic: topic, Partition: id}]
			rt.Partitions = append(rt.Partitions, rp)
		}
		req.Topics = append(req.Topics, rt)
	}

	resp, err := adminclient.Call[*kmsg.AlterShareGroupOffsetsResponse](t.Client, t.CoordinatorCall("alterShareGroupOffsets"), req)
	if err != nil {
		return err
	}
	err = java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	for _, rt := range resp.Topics {
		for _, rp := range rt.Partitions {
			err = cmp.Or(err, java.BrokerError(rp.ErrorCode, rp.ErrorMessage))
		}
	}
	return err
}
