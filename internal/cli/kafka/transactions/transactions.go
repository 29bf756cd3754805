package transactions

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Run runs kafka-transactions (KIP-664, KIP-994, KIP-1152).
func Run(env *process.Env, args []string) int {
	parser := newTransactionArgs()
	given, err := parser.Parse(args)
	if err != nil {
		if code := parser.Stop(env, err); code != 0 {
			return code
		}
		return 1 // as in Kafka, even --help makes this tool exit with 1
	}

	if given.Has(parser.version) {
		env.Outln(process.Version)
		return 0
	}

	t := &transactionTool{env: env, args: parser, given: given}
	if err := t.run(); err != nil {
		env.Errln(err.Error())
		return 1
	}
	return 0
}

// transactionTool holds the state of one invocation of kafka-transactions.
type transactionTool struct {
	env   *process.Env
	args  *transactionArgs
	given *argparse.Result
	admin *adminclient.Client
}

// failedTo returns the tool's error message for a failed request.
func failedTo(what string, err error) error {
	return errors.New("Failed to " + what + ": " + err.Error() + ". Enable debug logging for additional detail.")
}

func (t *transactionTool) run() error {
	props := connection.Props{}
	if path := t.given.Value(t.args.config); path != "" {
		if _, err := os.Stat(path); err != nil {
			return failedTo("load admin client properties", errors.New(path))
		}
		var err error
		if props, err = connection.LoadProps(path); err != nil {
			return failedTo("load admin client properties", err)
		}
	}

	if err := t.check(); err != nil {
		return err
	}

	var err error
	if t.admin, err = adminclient.New(t.env, props, t.given.Value(t.args.server)); err != nil {
		return err
	}
	defer t.admin.Close()

	switch t.given.Parser {
	case t.args.list:
		return t.list()
	case t.args.describe:
		return t.describe()
	case t.args.producers:
		return t.describeProducers()
	case t.args.abort:
		return t.abort()
	case t.args.hanging:
		return t.findHanging()
	}
	return t.forceTerminate()
}

// check reports missing options before any request is sent.
func (t *transactionTool) check() error {
	switch {
	case t.given.Parser == t.args.hanging:
		return t.checkSearch()
	case t.given.Parser != t.args.abort || t.given.Has(t.args.startOffset):
		return nil
	case !t.given.Has(t.args.producer):
		return errors.New("The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) " +
			"or with --producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)")
	}

	for _, needed := range []*argparse.Argument{t.args.producerEpoch, t.args.coordinator} {
		if !t.given.Has(needed) {
			return errors.New("Missing required argument " + needed.String())
		}
	}
	return nil
}

// transactionListing is a transactional ID and its coordinator.
type transactionListing struct {
	kmsg.ListTransactionsResponseTransactionState
	coordinator int32
}

// listTransactions lists the transactional IDs of all coordinators.
func listTransactions(admin *adminclient.Client, req *kmsg.ListTransactionsRequest) ([]transactionListing, error) {
	cluster, err := admin.DescribeCluster(adminclient.ClusterQuery{})
	if err != nil {
		return nil, err
	}

	var all []transactionListing
	for _, node := range cluster.Nodes {
		nodeReq := *req
		resp, err := adminclient.Call[*kmsg.ListTransactionsResponse](admin.ForNode(admin.Broker(int(node.ID))), "listTransactions", &nodeReq)
		if err != nil {
			return nil, err
		}
		if code := wire.ErrorCode(resp.ErrorCode); code != wire.None {
			request := fmt.Sprintf("request sent to broker %d failed ", node.ID)
			admin.Env.Log("ERROR", fmt.Sprintf("[AdminClient clientId=adminclient-1] The `ListTransactions` %sbecause of an unexpected error %s",
				request, code.Name()),
				"org.apache.kafka.clients.admin.internals.ListTransactionsHandler")
			return nil, &java.Exception{
				Class: java.ErrorsPackage + java.ExceptionOfCode(code),
				Text:  "ListTransactions " + request + "with an unexpected exception", Code: code,
			}
		}

		for _, s := range resp.TransactionStates {
			all = append(all, transactionListing{s, node.ID})
		}
	}
	return all, nil
}

func (t *transactionTool) list() error {
	req := kmsg.NewPtrListTransactionsRequest()
	req.DurationFilterMillis = t.given.Number(t.args.duration)
	if t.given.Has(t.args.pattern) {
		req.TransactionalIDPattern = kmsg.StringPtr(t.given.Value(t.args.pattern))
	}

	found, err := listTransactions(t.admin, req)
	if err != nil {
		return failedTo("list transactions", err)
	}

	rows := [][]string{{"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}}
	for _, l := range found {
		rows = append(rows, []string{l.TransactionalID, fmt.Sprint(l.coordinator), fmt.Sprint(l.ProducerID), l.TransactionState})
	}
	adminclient.PrintTabbed(t.env, rows)
	return nil
}

// transactionDescription describes a transactional ID, as reported by its coordinator.
type transactionDescription struct {
	kmsg.DescribeTransactionsResponseTransactionState
	coordinator int32
}

// partitions returns the sorted partitions of the open transaction, including those whose marker has not been written
// yet.
func (d *transactionDescription) partitions() []clusterinfo.TopicPartition {
	var all []clusterinfo.TopicPartition
	for _, topic := range d.Topics {
		for _, p := range topic.Partitions {
			all = append(all, clusterinfo.TopicPartition{Topic: topic.Topic, Partition: p})
		}
	}
	slices.SortFunc(all, clusterinfo.ComparePartitions)
	return all
}

// describeTransactions returns the descriptions by transactional ID. Each has its own error code.
func describeTransactions(a *adminclient.Client, ids []string) (map[string]transactionDescription, error) {
	req := kmsg.NewPtrDescribeTransactionsRequest()
	req.TransactionalIDs = ids
	found := map[string]transactionDescription{}
	err := adminclient.CallEach(a, "describeTransactions", req, func(meta kgo.BrokerMetadata, resp *kmsg.DescribeTransactionsResponse) {
		for _, s := range resp.TransactionStates {
			found[s.TransactionalID] = transactionDescription{s, meta.NodeID}
		}
	})
	return found, err
}

func (t *transactionTool) describe() error {
	id := t.given.Value(t.args.id)
	what := "describe transaction state of transactional-id `" + id + "`"
	found, err := describeTransactions(t.admin, []string{id})
	if err != nil {
		return failedTo(what, err)
	}

	txn := found[id]
	switch err := java.BrokerError(txn.ErrorCode, nil); {
	case wire.ErrorCode(txn.ErrorCode) == wire.TransactionalIdNotFound:
		return failedTo(what, errors.New("DescribeTransactions request for transactionalId `"+id+"` failed because the ID could not be found"))
	case err != nil:
		return failedTo(what, err)
	}

	start, duration := "None", "None"
	if txn.StartTimestamp >= 0 {
		start, duration = fmt.Sprint(txn.StartTimestamp), fmt.Sprint(t.env.Now().UnixMilli()-txn.StartTimestamp)
	}
	var partitions []string
	for _, tp := range txn.partitions() {
		partitions = append(partitions, tp.String())
	}

	adminclient.PrintTabbed(t.env, [][]string{
		{"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState", "TransactionTimeoutMs",
			"CurrentTransactionStartTimeMs", "TransactionDurationMs", "TopicPartitions"},
		{fmt.Sprint(txn.coordinator), id, fmt.Sprint(txn.ProducerID), fmt.Sprint(txn.ProducerEpoch), txn.State, fmt.Sprint(txn.TimeoutMillis),
			start, duration, strings.Join(partitions, ",")}})
	return nil
}

// forceTerminate aborts the open transaction of a transactional ID by fencing its producer, as
// a new producer with this ID would.
func (t *transactionTool) forceTerminate() error {
	id := t.given.Value(t.args.terminatedID)
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = kmsg.StringPtr(id), int32(t.admin.Timeout.Milliseconds())

	err := t.admin.Retry("fenceProducer", func(ctx context.Context) error {
		resp, err := t.admin.Send(ctx, req)
		if err == nil {
			err = kerr.ErrorForCode(resp.(*kmsg.InitProducerIDResponse).ErrorCode)
		}
		return err
	})
	if err != nil {
		return failedTo("force terminate transactionalId `"+id+"`", err)
	}
	return nil
}

// abort writes an abort marker directly to a partition, for a transaction that the coordinator does not track.
func (t *transactionTool) abort() error {
	tp := clusterinfo.TopicPartition{Topic: t.given.Value(t.args.topic), Partition: int32(t.given.Number(t.args.partition))}
	marker := kmsg.NewWriteTxnMarkersRequestMarker()
	marker.ProducerID = t.given.Number(t.args.producer)
	marker.ProducerEpoch = int16(t.given.Number(t.args.producerEpoch))
	// If the producer's first transaction hangs, there is no coordinator epoch yet, and describe-producers shows -1. No real epoch is
	// lower than 0.
	marker.CoordinatorEpoch = max(0, int32(t.given.Number(t.args.coordinator)))

	if t.given.Has(t.args.startOffset) {
		open, err := t.openAt(tp, t.given.Number(t.args.startOffset))
		if err != nil {
			return err
		}
		marker.ProducerID = open.ProducerID
		marker.ProducerEpoch = int16(open.ProducerEpoch)
		marker.CoordinatorEpoch = max(0, open.CoordinatorEpoch)
	}

	spec := fmt.Sprintf("AbortTransactionSpec(topicPartition=%s, producerId=%d, producerEpoch=%d, coordinatorEpoch=%d)",
		tp, marker.ProducerID, marker.ProducerEpoch, marker.CoordinatorEpoch)
	if err := writeAbort(t.admin, tp, marker, spec); err != nil {
		return failedTo("abort transaction "+spec, err)
	}
	return nil
}

// openAt returns the producer whose open transaction starts at this offset.
func (t *transactionTool) openAt(tp clusterinfo.TopicPartition, offset int64) (activeProducer, error) {
	found, err := describeProducers(t.admin, []clusterinfo.TopicPartition{tp}, nil)
	if err != nil {
		return activeProducer{}, failedTo("validate producer state for partition "+tp.String(), err)
	}

	for _, p := range found[tp] {
		if p.CurrentTxnStartOffset == offset {
			return p, nil
		}
	}
	return activeProducer{}, errors.New("Could not find any open transactions starting at offset " +
		strconv.FormatInt(offset, 10) + " on partition " + tp.String())
}

// writeAbort sends an abort marker to the leader of a partition. spec describes the marker in error messages.
func writeAbort(admin *adminclient.Client, tp clusterinfo.TopicPartition, marker kmsg.WriteTxnMarkersRequestMarker, spec string) error {
	topic := kmsg.NewWriteTxnMarkersRequestMarkerTopic()
	topic.Topic, topic.Partitions = tp.Topic, []int32{tp.Partition}
	marker.Topics = append(marker.Topics, topic)
	req := kmsg.NewPtrWriteTxnMarkersRequest()
	req.Markers = append(req.Markers, marker)

	return admin.Retry("abortTransaction", func(ctx context.Context) error {
		resp, err := admin.Request(ctx, req)
		if err != nil {
			return err
		}
		for _, m := range resp.(*kmsg.WriteTxnMarkersResponse).Markers {
			for _, topic := range m.Topics {
				for _, p := range topic.Partitions {
					err = markerError(wire.ErrorCode(p.ErrorCode), marker.CoordinatorEpoch, spec)
				}
			}
		}
		return err
	})
}

// markerError converts the error code for a marker. A retriable code becomes the client library's error, so that Retry repeats the
// request.
func markerError(code wire.ErrorCode, coordinatorEpoch int32, spec string) error {
	reason := "due to unexpected error " + code.Name()
	switch code {
	case wire.None:
		return nil
	case wire.ClusterAuthorizationFailed:
		reason = "due to cluster authorization error"
	case wire.InvalidProducerEpoch:
		reason = "due an invalid producer epoch"
	case wire.TransactionCoordinatorFenced:
		reason = fmt.Sprintf("since the provided coordinator epoch %d has been fenced by the active coordinator", coordinatorEpoch)
	}

	if code.Retriable() {
		return kerr.ErrorForCode(int16(code))
	}
	return &java.Exception{
		Class: java.ErrorsPackage + java.ExceptionOfCode(code), Text: "WriteTxnMarkers request with " + spec + " failed " + reason, Code: code,
	}
}
