package sampler

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// Partition 0 is being reassigned, the reassignment of 1 ends before it is listed, and 2 has a replica that is behind.
func TestExplainMissingReplicas(t *testing.T) {
	t.Parallel()
	one, both := []int32{1}, []int32{1, 2}
	request := func(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
		if req.Key() == kmsg.Metadata.Int16() {
			partitions := []kmsg.MetadataResponseTopicPartition{
				{Replicas: both, ISR: one}, {Partition: 1, Replicas: both, ISR: both}, {Partition: 2, Replicas: both, ISR: one},
			}
			return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("t"), Partitions: partitions}}}, nil
		}
		moves := []kmsg.ListPartitionReassignmentsResponseTopicPartition{{AddingReplicas: []int32{2}}, {Partition: 3}, {Partition: -1}}
		return &kmsg.ListPartitionReassignmentsResponse{Topics: []kmsg.ListPartitionReassignmentsResponseTopic{
			{Topic: "t", Partitions: moves}, {Topic: "unknown", Partitions: moves},
		}}, nil
	}

	topic := &clusterinfo.Topic{Partitions: make([]clusterinfo.Partition, 3)}
	explainMissingReplicas(t.Context(), &clusterinfo.Metadata{Topics: map[string]*clusterinfo.Topic{"t": topic}}, request)
	if diff := cmp.Diff([]clusterinfo.Partition{{Adding: []int32{2}}, {CaughtUp: true}, {}}, topic.Partitions); diff != "" {
		t.Errorf("partitions (-want +got):\n%s", diff)
	}
}
