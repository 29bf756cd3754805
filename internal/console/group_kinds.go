package console

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

// waitingViews returns the partitions that a member is waiting for, and their current owners.
func waitingViews(s *sampler.Group, m sampler.Member) []view.Waiting {
	var all []view.Waiting
	for _, w := range s.WaitsFor(m) {
		all = append(all, view.Waiting{Topic: w.Topic, Partition: w.Partition, Holder: w.Holder})
	}
	return all
}

// setOffsets sets the committed offsets of an empty group, or the start offsets of an empty share group. It returns the
// per-partition errors.
func (k *managed) setOffsets(ctx context.Context, s *sampler.Group, offsets kadm.Offsets) (map[clusterinfo.TopicPartition]error, error) {
	failed := map[clusterinfo.TopicPartition]error{}
	if s.Kind == sampler.KindShare {
		responses, err := k.Admin.AlterShareGroupOffsets(ctx, s.Name, offsets)
		for topic, partitions := range responses {
			for partition, o := range partitions {
				if o != nil {
					failed[clusterinfo.TopicPartition{Topic: topic, Partition: partition}] = o
				}
			}
		}
		return failed, err
	}
	responses, err := k.Admin.CommitOffsets(ctx, s.Name, offsets)
	responses.EachError(func(o kadm.OffsetResponse) {
		failed[clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = o.Err
	})
	return failed, err
}

// deleteOffsets deletes a group's offsets for some partitions of a topic. For a share group, it deletes the offsets of
// the whole topic, because the protocol offers nothing finer.
func (k *managed) deleteOffsets(ctx context.Context, s *sampler.Group, topic string, set kadm.TopicsSet) (map[int32]error, error) {
	if s.Kind == sampler.KindShare {
		responses, err := k.Admin.DeleteShareGroupOffsets(ctx, s.Name, topic)
		failed := map[int32]error{}
		for partition := range set[topic] {
			failed[partition] = responses[topic]
		}
		return failed, err
	}
	responses, err := k.Admin.DeleteOffsets(ctx, s.Name, set)
	return responses[topic], err
}
