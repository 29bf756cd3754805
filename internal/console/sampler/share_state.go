package sampler

import (
	"context"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/wire"
)

// Returned counts the records after a share partition's start offset by the state that the share coordinator has
// stored. The coordinator does not know which records are acquired.
type Returned struct {
	Again   int64 // released and available for redelivery
	GivenUp int64
}

// Delivery states of records in __share_group_state (KIP-932).
const (
	deliveryAvailable = 0
	deliveryArchiving = 3 // KIP-1191
	deliveryArchived  = 4
)

// Returned reads the state of a group's share partitions from the share coordinators. It requires CLUSTER_ACTION on the
// cluster.
func (k *Cluster) Returned(ctx context.Context, group string, partitions []TopicPartition) (map[TopicPartition]Returned, error) {
	m, err := k.Metadata(ctx)
	if err != nil {
		return nil, err
	}
	find := kmsg.NewPtrFindCoordinatorRequest()
	const shareCoordinator = 2
	find.CoordinatorType = shareCoordinator
	named := map[string]TopicPartition{}
	for _, p := range partitions {
		if t := m.Topics[p.Topic]; t != nil {
			key := group + ":" + wire.UUID(t.ID).String() + ":" + strconv.Itoa(int(p.Partition))
			named[key] = p
			find.CoordinatorKeys = append(find.CoordinatorKeys, key)
		}
	}
	if len(named) == 0 {
		return nil, nil
	}
	found, err := find.RequestWith(ctx, k.Client)
	if err != nil {
		return nil, err
	}
	byNode := map[int32][]TopicPartition{}
	for _, c := range found.Coordinators {
		if err := kerr.ErrorForCode(c.ErrorCode); err != nil {
			return nil, err
		}
		byNode[c.NodeID] = append(byNode[c.NodeID], named[c.Key])
	}
	all := map[TopicPartition]Returned{}
	for node, list := range byNode {
		if err := k.readShareState(ctx, m, node, group, list, all); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// readShareState reads the state from one coordinator. It first requests the stored leader epochs, because reading with a
// newer epoch would update the coordinator's state.
func (k *Cluster) readShareState(
	ctx context.Context, m *Metadata, node int32, group string, partitions []TopicPartition, all map[TopicPartition]Returned,
) error {
	broker := k.Client.Broker(int(node))
	summary := kmsg.NewPtrReadShareGroupStateSummaryRequest()
	summary.GroupID = group
	names := map[[16]byte]string{}
	for _, p := range partitions {
		t := kmsg.NewReadShareGroupStateSummaryRequestTopic()
		t.TopicID = m.Topics[p.Topic].ID
		names[t.TopicID] = p.Topic
		part := kmsg.NewReadShareGroupStateSummaryRequestTopicPartition()
		part.Partition, part.LeaderEpoch = p.Partition, m.Topics[p.Topic].Partitions[p.Partition].Epoch
		t.Partitions = append(t.Partitions, part)
		summary.Topics = append(summary.Topics, t)
	}
	known, err := summary.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	read := kmsg.NewPtrReadShareGroupStateRequest()
	read.GroupID = group
	for _, t := range known.Topics {
		query := kmsg.NewReadShareGroupStateRequestTopic()
		query.TopicID = t.TopicID
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
			part := kmsg.NewReadShareGroupStateRequestTopicPartition()
			part.Partition, part.LeaderEpoch = p.Partition, p.LeaderEpoch
			query.Partitions = append(query.Partitions, part)
		}
		read.Topics = append(read.Topics, query)
	}
	states, err := read.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	for _, t := range states.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
			all[TopicPartition{names[t.TopicID], p.Partition}] = countShareStates(p.StateBatches)
		}
	}
	return nil
}

func countShareStates(batches []kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch) (r Returned) {
	for _, b := range batches {
		n := b.LastOffset - b.FirstOffset + 1
		switch {
		case b.DeliveryState == deliveryArchiving || b.DeliveryState == deliveryArchived:
			r.GivenUp += n
		case b.DeliveryState == deliveryAvailable && b.DeliveryCount > 0:
			r.Again += n
		}
	}
	return r
}

// Metrics of a share partition, which only brolga's brokers export.
const (
	sharePartitionMetrics = "kafka_server_sharepartitionmetrics_"
	acquiredRecords       = sharePartitionMetrics + "acquiredrecordcount"
	archivedRecords       = sharePartitionMetrics + "archivedrecordcount"
)

var labelEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// ShareCounts returns the number of acquired records of a share partition, and of those archived since its leader loaded it.
// ok is false if the leader's metrics are unavailable.
func (k *Cluster) ShareCounts(ctx context.Context, group string, p TopicPartition) (acquired, archived int64, ok bool) {
	m, meta := k.AllBrokerMetrics(ctx), k.Meta.Newest.Load()
	if m == nil || meta == nil || meta.Topics[p.Topic] == nil || int(p.Partition) >= len(meta.Topics[p.Topic].Partitions) {
		return 0, 0, false
	}
	samples := m.Brokers[meta.Topics[p.Topic].Partitions[p.Partition].Leader]
	if samples == nil {
		return 0, 0, false
	}
	labels := `{group="` + labelEscapes.Replace(group) + `",partition="` + strconv.Itoa(int(p.Partition)) + `",topic="` + p.Topic + `"}`
	return int64(samples[acquiredRecords+labels]), int64(samples[archivedRecords+labels]), true // absent until the partition is loaded
}
