package sampler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
)

// explainMissingReplicas sets Partition.Adding and Partition.CaughtUp in metadata that has not been published yet. If a request fails,
// the new replicas of reassignments count as out of sync.
func explainMissingReplicas(ctx context.Context, meta *clusterinfo.Metadata,
	request func(context.Context, kmsg.Request) (kmsg.Response, error),
) {
	ctx, cancel := context.WithTimeout(ctx, healthcheck.Timeout)
	defer cancel()

	// Later responses can have topics and partitions that the metadata lacks. Those get a partition that is thrown away.
	find := func(name string, number int32) *clusterinfo.Partition {
		if topic := meta.Topics[name]; topic != nil && number >= 0 && int(number) < len(topic.Partitions) {
			return &topic.Partitions[number]
		}
		return new(clusterinfo.Partition)
	}

	listed, err := request(ctx, kmsg.NewPtrListPartitionReassignmentsRequest())
	if err != nil {
		return
	}
	for _, topic := range listed.(*kmsg.ListPartitionReassignmentsResponse).Topics {
		for _, p := range topic.Partitions {
			find(topic.Topic, p.Partition).Adding = p.AddingReplicas
		}
	}

	// A small partition moves within milliseconds, so its reassignment may have ended before it was listed. Only a second look tells it
	// from a replica that is behind. During an outage, which degrades most topics, that is not worth its cost.
	if meta.Online() < len(meta.Brokers) {
		return
	}
	again := kmsg.NewPtrMetadataRequest()
	again.AllowAutoTopicCreation = false
	for _, name := range meta.Degraded {
		again.Topics = append(again.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	current, err := request(ctx, again)
	if err != nil {
		return
	}
	for _, topic := range current.(*kmsg.MetadataResponse).Topics {
		for _, p := range topic.Partitions {
			if topic.Topic != nil {
				find(*topic.Topic, p.Partition).CaughtUp = len(p.ISR) == len(p.Replicas)
			}
		}
	}
}
