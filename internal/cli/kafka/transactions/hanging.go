package transactions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

type activeProducer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

// maxPartitionsPerRequest is the maximum number of partitions per DescribeProducers request.
const maxPartitionsPerRequest = 500

// describeProducers returns the active producers of partitions, as reported by their leaders or by the specified
// broker.
func describeProducers(
	admin *adminclient.Client, partitions []clusterinfo.TopicPartition, broker *int32,
) (map[clusterinfo.TopicPartition][]activeProducer, error) {
	found := map[clusterinfo.TopicPartition][]activeProducer{}
	for chunk := range slices.Chunk(partitions, maxPartitionsPerRequest) {
		err := admin.Retry("describeProducers", func(ctx context.Context) error {
			leaders, err := admin.Leaders(chunk)
			if err != nil {
				return err
			}

			byLeader := map[int32][]clusterinfo.TopicPartition{}
			for _, tp := range chunk {
				leader, exists := leaders[tp]
				switch {
				case !exists:
					return java.BrokerError(int16(wire.UnknownTopicOrPartition), nil)
				case broker != nil:
					leader = *broker
				case leader < 0:
					return kerr.LeaderNotAvailable // retry until a leader is elected
				}
				byLeader[leader] = append(byLeader[leader], tp)
			}

			for node, hosted := range byLeader {
				if err := producersOn(ctx, admin, node, hosted, found, broker != nil); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// producersOn sends DescribeProducers to one broker. If the broker is no longer the leader, the caller can retry. If
// the user chose the broker, NOT_LEADER_OR_FOLLOWER means that it hosts no replica, which is an error.
func producersOn(
	ctx context.Context, admin *adminclient.Client, node int32, partitions []clusterinfo.TopicPartition,
	found map[clusterinfo.TopicPartition][]activeProducer, chosenByUser bool,
) error {
	req := kmsg.NewPtrDescribeProducersRequest()
	for name, ids := range adminclient.ByTopic(partitions) {
		topic := kmsg.NewDescribeProducersRequestTopic()
		topic.Topic, topic.Partitions = name, ids
		req.Topics = append(req.Topics, topic)
	}

	resp, err := admin.Broker(int(node)).RetriableRequest(ctx, req)
	if err != nil {
		return err
	}

	for _, topic := range resp.(*kmsg.DescribeProducersResponse).Topics {
		for _, p := range topic.Partitions {
			tp := clusterinfo.TopicPartition{Topic: topic.Topic, Partition: p.Partition}
			switch code := wire.ErrorCode(p.ErrorCode); {
			case code == wire.None:
				found[tp] = p.ActiveProducers
			case chosenByUser && code == wire.NotLeaderOrFollower:
				return &java.Exception{Class: java.ErrorsPackage + java.ExceptionOfCode(code), Code: code,
					Text: fmt.Sprintf("Failed to describe active producers for partition %s on brokerId %d", tp, node)}
			case code.Retriable():
				return kerr.ErrorForCode(p.ErrorCode)
			default:
				return java.BrokerError(p.ErrorCode, p.ErrorMessage)
			}
		}
	}
	return nil
}

// brokerID returns the value of --broker-id, or nil.
func (t *transactionTool) brokerID() *int32 {
	v := t.given.Given(t.args.broker)
	if len(v) == 0 {
		return nil
	}
	id, _ := java.ParseInt32(v[len(v)-1]) // validated by the parser
	return &id
}

func (t *transactionTool) describeProducers() error {
	tp := clusterinfo.TopicPartition{Topic: t.given.Value(t.args.topic), Partition: int32(t.given.Number(t.args.partition))}
	broker, on := t.brokerID(), "leader"
	if broker != nil {
		on = fmt.Sprintf("broker %d", *broker)
	}

	found, err := describeProducers(t.admin, []clusterinfo.TopicPartition{tp}, broker)
	if err != nil {
		return failedTo("describe producers for partition "+tp.String()+" on "+on, err)
	}

	rows := [][]string{
		{"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence", "LastTimestamp", "CurrentTransactionStartOffset"},
	}
	for _, p := range found[tp] {
		start := "None"
		if p.CurrentTxnStartOffset >= 0 {
			start = fmt.Sprint(p.CurrentTxnStartOffset)
		}
		rows = append(rows, []string{fmt.Sprint(p.ProducerID), fmt.Sprint(p.ProducerEpoch), fmt.Sprint(p.CoordinatorEpoch),
			fmt.Sprint(p.LastSequence), fmt.Sprint(p.LastTimestamp), start})
	}
	adminclient.PrintTabbed(t.env, rows)
	return nil
}

// checkSearch validates the options of find-hanging.
func (t *transactionTool) checkSearch() error {
	topic := t.given.Has(t.args.searchedTopic)
	switch {
	case !topic && t.brokerID() == nil:
		return errors.New("The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search")
	case !topic && t.given.Has(t.args.searchedPartition):
		return errors.New("The --partition argument requires --topic to be provided")
	}
	return nil
}

// openTransaction is a transaction that is open in a partition.
type openTransaction struct {
	clusterinfo.TopicPartition
	activeProducer
}

// findHanging prints the transactions that no coordinator will ever complete: either no transactional ID has the
// producer ID, or its transaction does not include the partition.
func (t *transactionTool) findHanging() error {
	partitions, err := t.partitionsToSearch()
	if err != nil {
		return err
	}

	now := t.env.Now()
	oldest := now.Add(-time.Duration(t.given.Number(t.args.maxTimeoutMinutes)) * time.Minute).UnixMilli()
	producers, err := describeProducers(t.admin, partitions, t.brokerID())
	if err != nil {
		return failedTo(fmt.Sprintf("describe producers for %d partitions", len(partitions)), err)
	}

	// A transaction is suspect only if its producer's last timestamp in the partition is older than --max-transaction-timeout.
	var open []openTransaction
	for _, tp := range partitions {
		for _, p := range producers[tp] {
			if p.CurrentTxnStartOffset >= 0 && p.LastTimestamp < oldest {
				open = append(open, openTransaction{tp, p})
			}
		}
	}

	if open, err = t.unknownToCoordinators(open); err != nil {
		return err
	}

	rows := [][]string{
		{"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch", "StartOffset", "LastTimestamp", "Duration(min)"},
	}
	for _, o := range open {
		minutes := int(now.Sub(time.UnixMilli(o.LastTimestamp)).Minutes())
		rows = append(rows, []string{
			o.Topic, fmt.Sprint(o.Partition), fmt.Sprint(o.ProducerID), fmt.Sprint(o.ProducerEpoch),
			fmt.Sprint(o.CoordinatorEpoch), fmt.Sprint(o.CurrentTxnStartOffset), fmt.Sprint(o.LastTimestamp), fmt.Sprint(minutes),
		})
	}
	adminclient.PrintTabbed(t.env, rows)
	return nil
}

// partitionsToSearch returns the sorted partitions to search.
func (t *transactionTool) partitionsToSearch() ([]clusterinfo.TopicPartition, error) {
	topic := t.given.Value(t.args.searchedTopic)
	if t.given.Has(t.args.searchedPartition) {
		return []clusterinfo.TopicPartition{{Topic: topic, Partition: int32(t.given.Number(t.args.searchedPartition))}}, nil
	}

	var topics []string // nil means all topics
	if topic != "" {
		topics = []string{topic}
	}
	resp, err := t.admin.Metadata("describeTopics", topics)
	if err != nil {
		return nil, failedTo("describe topics", err)
	}

	broker := t.brokerID()
	var all []clusterinfo.TopicPartition
	for _, found := range resp.Topics {
		if err := java.BrokerError(found.ErrorCode, nil); err != nil {
			return nil, failedTo(fmt.Sprintf("describe %d topics", max(1, len(topics))), err)
		}
		for _, p := range found.Partitions {
			if broker == nil || slices.Contains(p.Replicas, *broker) {
				all = append(all, clusterinfo.TopicPartition{Topic: *found.Topic, Partition: p.Partition})
			}
		}
	}
	slices.SortFunc(all, clusterinfo.ComparePartitions)
	return all, nil
}

// unknownToCoordinators filters out the transactions that a coordinator will complete.
func (t *transactionTool) unknownToCoordinators(open []openTransaction) ([]openTransaction, error) {
	if len(open) == 0 {
		return nil, nil
	}

	req := kmsg.NewPtrListTransactionsRequest()
	for _, o := range open {
		req.ProducerIDFilters = append(req.ProducerIDFilters, o.ProducerID)
	}
	slices.Sort(req.ProducerIDFilters)
	req.ProducerIDFilters = slices.Compact(req.ProducerIDFilters)
	listed, err := listTransactions(t.admin, req)
	if err != nil {
		return nil, failedTo(fmt.Sprintf("list transactions for %d producers", len(req.ProducerIDFilters)), err)
	}

	ids, ofProducer := []string{}, map[int64]string{}
	for _, l := range listed {
		ids = append(ids, l.TransactionalID)
		ofProducer[l.ProducerID] = l.TransactionalID
	}
	known := map[string]transactionDescription{}
	if len(ids) > 0 {
		if known, err = describeTransactions(t.admin, ids); err != nil {
			return nil, failedTo(fmt.Sprintf("describe %d transactions", len(ids)), err)
		}
	}

	return slices.DeleteFunc(open, func(o openTransaction) bool {
		d, exists := known[ofProducer[o.ProducerID]]
		return exists && slices.Contains(d.partitions(), o.TopicPartition)
	}), nil
}
