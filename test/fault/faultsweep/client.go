package faultsweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Victim is the ID of the node whose files are damaged. It is the preferred leader of its partitions.
const Victim = 1

const requestTimeoutMs = 3000

// Client sends single requests, so that no retry hides a wrong answer. Every topic has one partition. It is not safe for
// concurrent use.
type Client struct {
	conns []*peer.Conn // by node ID minus 1
}

// NewClient returns a client of the nodes 1 to len(addresses). A nil dial uses TCP.
func NewClient(dial peer.Dial, addresses ...string) *Client {
	c := new(Client)
	for _, address := range addresses {
		o := peer.Options{ClientID: "sweep", Dial: dial, RequestTimeout: 10 * time.Second, MaxBackoff: 100 * time.Millisecond}
		c.conns = append(c.conns, peer.NewConn(o, func() (string, bool) { return address, true }))
	}
	return c
}

// Close closes the connections.
func (c *Client) Close() {
	for _, conn := range c.conns {
		_ = conn.Close() // no request is in flight
	}
}

// Retry repeats each step until it succeeds, and then goes on to the next.
func Retry(steps ...func() error) error {
	for _, step := range steps {
		if err := waittest.Poll(context.Background(), 3*time.Minute, 50*time.Millisecond, step); err != nil {
			return err
		}
	}
	return nil
}

func failure(what string, code wire.ErrorCode) error {
	if code == wire.None {
		return nil
	}
	return fmt.Errorf("%s: %w", what, code)
}

// bootstrap returns the connection to the last node, which is the victim only if there is no other.
func (c *Client) bootstrap() *peer.Conn { return c.conns[len(c.conns)-1] }

func describe(conn *peer.Conn, topic string) (wire.MetadataResponseTopic, error) {
	var resp wire.MetadataResponse
	if err := conn.RoundTrip(&wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{{Name: &topic}}}, 12, &resp); err != nil {
		return wire.MetadataResponseTopic{}, err
	}
	return resp.Topics[0], failure("metadata of "+topic, resp.Topics[0].ErrorCode)
}

// Partition returns the state of a topic's partition.
func (c *Client) Partition(topic string) (wire.MetadataResponsePartition, error) {
	t, err := describe(c.bootstrap(), topic)
	if err != nil {
		return wire.MetadataResponsePartition{}, err
	}
	return t.Partitions[0], nil
}

// call sends a request to the leader of a topic.
func (c *Client) call(topic string, req wire.Request, version int16, resp wire.Message) error {
	p, err := c.Partition(topic)
	if err != nil {
		return err
	}
	if p.LeaderId < 0 {
		return fmt.Errorf("%s has no leader", topic)
	}
	return c.conns[p.LeaderId-1].RoundTrip(req, version, resp)
}

// Prefer returns nil if all replicas of a topic are in sync and the first one leads. It requests an election if necessary.
func (c *Client) Prefer(topic string) error {
	p, err := c.Partition(topic)
	switch {
	case err != nil:
		return err
	case len(p.IsrNodes) < len(p.ReplicaNodes):
		return fmt.Errorf("the ISR of %s is %v", topic, p.IsrNodes)
	case p.LeaderId == p.ReplicaNodes[0]:
		return nil
	}
	req := &wire.ElectLeadersRequest{TimeoutMs: requestTimeoutMs,
		TopicPartitions: []wire.ElectLeadersRequestTopicPartitions{{Topic: topic, Partitions: []int32{0}}}}
	return cmp.Or(c.bootstrap().RoundTrip(req, 1, new(wire.ElectLeadersResponse)), fmt.Errorf("the leader of %s is %d", topic, p.LeaderId))
}

// Create creates a topic with configs of the form key=value, and waits until its leader serves it.
func (c *Client) Create(topic string, replicas []int32, configs ...string) error {
	t := wire.CreateTopicsRequestCreatableTopic{Name: topic, NumPartitions: -1, ReplicationFactor: -1,
		Assignments: []wire.CreateTopicsRequestCreatableReplicaAssignment{{BrokerIds: replicas}}}
	for _, config := range append(slices.Clone(configs), fmt.Sprint("min.insync.replicas=", min(2, len(replicas)))) {
		key, value, _ := strings.Cut(config, "=")
		t.Configs = append(t.Configs, wire.CreateTopicsRequestCreatableTopicConfig{Name: key, Value: &value})
	}
	return Retry(func() error {
		var resp wire.CreateTopicsResponse
		req := &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{t}, TimeoutMs: requestTimeoutMs}
		if err := c.bootstrap().RoundTrip(req, 4, &resp); err != nil || resp.Topics[0].ErrorCode == wire.TopicAlreadyExists {
			return err
		}
		return failure("create "+topic, resp.Topics[0].ErrorCode)
	}, func() error {
		_, err := c.offset(topic, earliest)
		return cmp.Or(err, c.Prefer(topic))
	})
}

func (c *Client) produce(topic string, transaction *string, data []byte) (int64, error) {
	var resp wire.ProduceResponse
	req := &wire.ProduceRequest{TransactionalId: transaction, Acks: -1, TimeoutMs: requestTimeoutMs}
	req.TopicData = []wire.ProduceRequestTopicProduceData{
		{Name: topic, PartitionData: []wire.ProduceRequestPartitionProduceData{{Records: data}}},
	}
	if err := c.call(topic, req, 7, &resp); err != nil {
		return 0, err
	}
	p := resp.Responses[0].PartitionResponses[0]
	return p.BaseOffset, failure("produce to "+topic, p.ErrorCode)
}

// earliest is the timestamp that selects the log start offset.
const earliest = -2

func (c *Client) offset(topic string, timestamp int64) (int64, error) {
	var resp wire.ListOffsetsResponse
	req := &wire.ListOffsetsRequest{ReplicaId: -1, Topics: []wire.ListOffsetsRequestListOffsetsTopic{
		{Name: topic, Partitions: []wire.ListOffsetsRequestListOffsetsPartition{{CurrentLeaderEpoch: -1, Timestamp: timestamp}}},
	}}
	if err := c.call(topic, req, 5, &resp); err != nil {
		return 0, err
	}
	p := resp.Topics[0].Partitions[0]
	return p.Offset, failure("list offsets of "+topic, p.ErrorCode)
}

func (c *Client) epochEnd(topic string, epoch int32) (int64, error) {
	var resp wire.OffsetForLeaderEpochResponse
	req := &wire.OffsetForLeaderEpochRequest{ReplicaId: -1, Topics: []wire.OffsetForLeaderEpochRequestOffsetForLeaderTopic{
		{Topic: topic, Partitions: []wire.OffsetForLeaderEpochRequestOffsetForLeaderPartition{{CurrentLeaderEpoch: -1, LeaderEpoch: epoch}}},
	}}
	if err := c.call(topic, req, 3, &resp); err != nil {
		return 0, err
	}
	p := resp.Topics[0].Partitions[0]
	return p.EndOffset, failure("epoch lookup in "+topic, p.ErrorCode)
}

func (c *Client) deleteRecords(topic string, before int64) error {
	var resp wire.DeleteRecordsResponse
	req := &wire.DeleteRecordsRequest{TimeoutMs: requestTimeoutMs, Topics: []wire.DeleteRecordsRequestDeleteRecordsTopic{
		{Name: topic, Partitions: []wire.DeleteRecordsRequestDeleteRecordsPartition{{Offset: before}}},
	}}
	if err := c.call(topic, req, 1, &resp); err != nil {
		return err
	}
	return failure("delete records of "+topic, resp.Topics[0].Partitions[0].ErrorCode)
}

// record is a consumed record. A tombstone has an empty value.
type record struct {
	offset     int64
	key, value string
}

// fetch sends one request like a read_committed consumer that checks CRCs. It returns the records and the next offset.
func (c *Client) fetch(topic string, from int64, maxBytes int32) (records []record, next int64, err error) {
	var resp wire.FetchResponse
	req := &wire.FetchRequest{ReplicaId: -1, MaxWaitMs: 200, MinBytes: 1, MaxBytes: 1 << 20, IsolationLevel: 1}
	req.Topics = []wire.FetchRequestFetchTopic{
		{Topic: topic, Partitions: []wire.FetchRequestFetchPartition{{FetchOffset: from, LogStartOffset: -1, PartitionMaxBytes: maxBytes}}},
	}
	if err := c.call(topic, req, 6, &resp); err != nil {
		return nil, 0, err
	}
	p, aborted := resp.Responses[0].Partitions[0], map[int64]bool{}
	next = from
	for h, raw, rest, end := batch.Next(p.Records); end == nil; h, raw, rest, end = batch.Next(rest) {
		r, err := batch.NewReader(raw, 1<<20)
		if err != nil || !batch.CheckCRC(raw) {
			return nil, 0, errors.New("CRC error in the consumer of " + topic)
		}
		p.AbortedTransactions = slices.DeleteFunc(p.AbortedTransactions, func(t wire.FetchResponseAbortedTransaction) bool {
			begun := t.FirstOffset <= h.LastOffset()
			aborted[t.ProducerId] = aborted[t.ProducerId] || begun
			return begun
		})
		for r.Next() {
			switch rec := r.Record(); {
			case h.IsControl():
				if kind, _ := batch.ParseControlKey(rec.Key); kind == batch.ControlAbort {
					delete(aborted, h.ProducerID)
				}
			case rec.Offset >= next && !aborted[h.ProducerID]:
				records = append(records, record{rec.Offset, string(rec.Key), string(rec.Value)})
			}
		}
		next = max(next, h.NextOffset())
	}
	if next == from {
		err = fmt.Errorf("the consumer of %s stalls at offset %d", topic, from)
	}
	return records, next, cmp.Or(failure("fetch from "+topic, p.ErrorCode), err)
}

// readAll returns a topic's records. It first appends a probe and then reads up to it, so that a lagging high watermark is not
// mistaken for a loss.
func (c *Client) readAll(topic string) (all []record, err error) {
	const probe = "probe"
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(time.Now().UnixMilli(), []byte(probe), []byte(probe))
	last, err := c.produce(topic, nil, b.Build(nil))
	if err != nil {
		return nil, err
	}
	next, err := c.offset(topic, earliest)
	for err == nil && next <= last {
		var records []record
		records, next, err = c.fetch(topic, next, 1<<20)
		all = append(all, records...)
	}
	return slices.DeleteFunc(all, func(r record) bool { return r.key == probe }), err
}
