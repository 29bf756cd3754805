//go:build integration

package differential

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// producer is a transactional producer or, without a transactional ID, an idempotent one.
type producer struct {
	number          int
	transactionalID string
	unknownID       int64 // an ID that no broker has issued, and no other producer uses
	id              int64
	epoch           int16
	sequences       map[string]int32 // partition → the next sequence number
	previous        map[string]int32 // partition → the first sequence number of the last accepted batch
	written         map[string]bool  // partition → whether the transaction, to which it may belong, has records in it
	createTime      map[string]bool  // partition → whether the last appended batch got no log append time
	open            bool             // a request may have begun a transaction
	bumpedItself    bool             // the last epoch bump was not that of a new instance
	keptEpoch       int16            // the last epoch in which an EndTxn ended a transaction without a bump
}

func (p *producer) restart(id int64, epoch int16) {
	p.id = id
	p.epoch = epoch
	p.sequences = map[string]int32{}
	p.previous = map[string]int32{}
	p.written = map[string]bool{}
	p.createTime = map[string]bool{}
}

func (p *producer) add(topic string, index int32) {
	p.open = true
	if partition := fmt.Sprint(topic, index); !p.written[partition] {
		p.written[partition] = false
	}
}

func (c *call) producer(transactional bool) *producer {
	initial := producer{number: c.actorNumber(2)}
	name := []string{"t", "u"}[initial.number-1]
	initial.unknownID = unknownProducerID + int64(initial.number)
	if transactional {
		initial.transactionalID = c.prefix + name
		initial.unknownID += 2
	}
	initial.restart(initial.unknownID, 0)
	return stateOf(c.producers, initial, name, transactional)
}

// identity returns the producer's ID and epoch or, rarely, wrong ones.
func (c *call) identity(p *producer) (id int64, epoch int16) {
	id = p.id
	if c.rarely() && c.oneIn(3) {
		id = p.unknownID
	}
	return id, max(0, mostly(c, p.epoch, p.epoch-1, p.epoch-1, p.epoch-2, p.epoch+1))
}

func initProducerID(transactional bool) builder {
	return func(c *call) wire.Request {
		c.useVersion(wire.APIKeyInitProducerId)
		p := c.producer(transactional)
		req := &wire.InitProducerIdRequest{
			TransactionalId:      mostly(c, nullable(p.transactionalID), new("")),
			TransactionTimeoutMs: mostly[int32](c, longTimeoutMs, longTimeoutMs-1, longTimeoutMs+1, 0),
			ProducerId:           -1,
			ProducerEpoch:        -1,
		}
		if c.oneIn(3) {
			req.ProducerId, req.ProducerEpoch = c.identity(p)
			req.ProducerEpoch = mostly(c, req.ProducerEpoch, -1)
		}
		if p.open {
			c.remarks = append(c.remarks, "during a transaction")
		}
		if p.bumpedItself && req.ProducerId >= 0 && req.ProducerEpoch <= p.epoch {
			c.remarks = append(c.remarks, "follows its own bump")
		}
		zombie := c.rarely() // another instance initializes, and this one continues with its old epoch
		onResponse(c, func(resp *wire.InitProducerIdResponse) {
			if resp.ErrorCode != wire.None {
				return
			}
			p.open = false
			p.bumpedItself = req.ProducerId >= 0 && c.version >= 3
			if !zombie {
				p.restart(resp.ProducerId, resp.ProducerEpoch)
			}
		})
		return req
	}
}

// bumpEpoch produces with a locally incremented epoch, as an idempotent producer does after an error (KIP-360).
func bumpEpoch(c *call) wire.Request {
	p := c.producer(false)
	p.restart(p.id, p.epoch+1)
	return produceIdempotently(c)
}

func produce(c *call) wire.Request { return c.produce(nil) }

func produceIdempotently(c *call) wire.Request { return c.produce(c.producer(false)) }

func produceTransactionally(c *call) wire.Request { return c.produce(c.producer(true)) }

func (c *call) produce(p *producer) wire.Request {
	c.useVersion(wire.APIKeyProduce)
	name := c.topicName()
	index := c.partition()
	req := &wire.ProduceRequest{Acks: mostly[int16](c, -1, 1, 1, 2), TimeoutMs: timeoutMs}
	options := batch.NoProducer()
	options.Codec = pick(c, batch.None, batch.None, batch.None, batch.Gzip, batch.Snappy, batch.LZ4, batch.Zstd)
	count := pick[int32](c, 2, 1, 3)
	if p != nil {
		partition := fmt.Sprint(name, index)
		next := p.sequences[partition]
		p.add(name, index)
		options.ProducerID, options.ProducerEpoch = c.identity(p)
		options.BaseSequence = mostly(c, next, next+1, 0)
		if c.rarely() { // a retry, if the batch has the same size
			options.BaseSequence = p.previous[partition]
		}
		if options.BaseSequence < next {
			c.remarks = append(c.remarks, "repeats a sequence")
		}
		if options.BaseSequence < next && p.createTime[partition] {
			c.remarks = append(c.remarks, "stored with CreateTime")
		}
		if options.BaseSequence > next && p.transactionalID != "" {
			c.remarks = append(c.remarks, "skips a sequence")
		}
		options.Transactional = (p.transactionalID != "") != c.rarely()
		req.TransactionalId = mostly(c, nullable(p.transactionalID), nullable(p.transactionalID), nil)
		onResponse(c, func(resp *wire.ProduceResponse) {
			code := resp.Responses[0].PartitionResponses[0].ErrorCode
			notWritten := slices.Contains(invalidBatch, code) || (code == wire.None && options.BaseSequence < next)
			if notWritten && options.Transactional && req.TransactionalId != nil && c.version >= 12 {
				c.followUp = addRejectedPartition(p.number, name, index, options.ProducerEpoch)
			}
			if code == wire.None && options.BaseSequence >= next {
				p.createTime[partition] = resp.Responses[0].PartitionResponses[0].LogAppendTimeMs == batch.NoTimestamp
			}
			if code == wire.None && options.ProducerEpoch == p.epoch {
				p.written[partition] = p.written[partition] || options.Transactional
				p.previous[partition] = options.BaseSequence
				p.sequences[partition] = max(next, options.BaseSequence+count)
			}
		})
	}
	b := batch.NewBuilder(options)
	for range count {
		timestamp := mostly(c, recordTime+int64(c.intN(10)), startTime+24*time.Hour.Milliseconds())
		b.Append(timestamp, mostly(c, []byte(fmt.Sprint("k", c.intN(1000))), nil), bytes.Repeat([]byte("v"), mostly(c, 1, 300)))
	}
	partitions := []wire.ProduceRequestPartitionProduceData{{Index: index, Records: b.Build(nil)}}
	req.TopicData = []wire.ProduceRequestTopicProduceData{{Name: name, TopicId: c.topicID(name), PartitionData: partitions}}
	return req
}

// produceCompressed sends a compressed batch with a correct CRC, whose header or records may be wrong.
func produceCompressed(c *call) wire.Request {
	req := c.produce(nil).(*wire.ProduceRequest)
	options := batch.NoProducer()
	options.Codec = pick(c, batch.Gzip, batch.Snappy, batch.LZ4, batch.Zstd)
	builder := batch.NewBuilder(options)
	for range 3 {
		builder.Append(recordTime+int64(c.intN(10)), []byte(fmt.Sprint("k", c.intN(1000))), []byte("v"))
	}
	b := builder.Build(nil)
	h, _ := batch.ParseHeader(b)
	remark := pick(c, "intact", "wrong timestamp", "wrong timestamp", "wrong count", "damaged records", "cut stream", "foreign stream")
	switch remark {
	case "wrong timestamp":
		h.MaxTimestamp = pick(c, batch.NoTimestamp, recordTime-1, recordTime+20)
	case "wrong count":
		h.Count = pick[int32](c, 2, 4)
		h.LastOffsetDelta = h.Count - 1
	case "damaged records":
		records, _ := batch.Decompress(h.Codec(), b[batch.HeaderSize:], batch.OrdinaryOutput)
		b = batch.AppendBatch(nil, h, pick(c, records[:len(records)-1], append(records, 0)), batch.DefaultLevel)
	case "cut stream":
		b = b[:len(b)-pick(c, 12, 20)]
	case "foreign stream":
		copy(b[batch.HeaderSize:], "not compressed")
	}
	c.remarks = append(c.remarks, remark)
	h.BatchLength += int32(len(b) - h.Size())
	batch.PutHeader(b, h)
	req.TopicData[0].PartitionData[0].Records = b
	return req
}

// clientAddPartitionsVersion is the highest version of AddPartitionsToTxn for clients. The later ones are for brokers.
const clientAddPartitionsVersion = 3

func addPartitionsToTxn(c *call) wire.Request {
	c.useVersion(wire.APIKeyAddPartitionsToTxn)
	c.version = min(c.version, clientAddPartitionsVersion)
	p := c.producer(true)
	req := &wire.AddPartitionsToTxnRequest{V3AndBelowTransactionalId: p.transactionalID}
	req.V3AndBelowProducerId, req.V3AndBelowProducerEpoch = c.identity(p)
	for _, name := range some(c, c.topicName) {
		topic := wire.AddPartitionsToTxnRequestAddPartitionsToTxnTopic{Name: name, Partitions: c.partitions()}
		req.V3AndBelowTopics = append(req.V3AndBelowTopics, topic)
		for _, index := range topic.Partitions {
			p.add(name, index)
		}
	}
	return req
}

// invalidBatch are the errors after which Kafka, but not brolga, has added the partition to the transaction.
var invalidBatch = []wire.ErrorCode{
	wire.InvalidTimestamp, wire.InvalidRecord, wire.MessageTooLarge, wire.InvalidRequiredAcks, wire.OutOfOrderSequenceNumber,
}

func addRejectedPartition(number int, topic string, index int32, epoch int16) builder {
	return func(c *call) wire.Request {
		c.version = clientAddPartitionsVersion
		c.actor = number
		p := c.producer(true)
		return &wire.AddPartitionsToTxnRequest{
			V3AndBelowTransactionalId: p.transactionalID, V3AndBelowProducerId: p.id, V3AndBelowProducerEpoch: epoch,
			V3AndBelowTopics: []wire.AddPartitionsToTxnRequestAddPartitionsToTxnTopic{{Name: topic, Partitions: []int32{index}}},
		}
	}
}

func addOffsetsToTxn(c *call) wire.Request {
	c.useVersion(wire.APIKeyAddOffsetsToTxn)
	p := c.producer(true)
	req := &wire.AddOffsetsToTxnRequest{TransactionalId: p.transactionalID, GroupId: c.groupID()}
	p.open = true
	req.ProducerId, req.ProducerEpoch = c.identity(p)
	return req
}

func endTxn(c *call) wire.Request {
	c.useVersion(wire.APIKeyEndTxn)
	p := c.producer(true)
	req := &wire.EndTxnRequest{TransactionalId: p.transactionalID, Committed: !c.oneIn(2)}
	req.ProducerId, req.ProducerEpoch = c.identity(p)
	lost := c.rarely() // the producer does not receive the response
	if slices.Contains(slices.Collect(maps.Values(p.written)), false) {
		c.remarks = append(c.remarks, "a partition has no records")
	}
	if c.version >= 5 && req.ProducerEpoch == p.keptEpoch-1 {
		c.remarks = append(c.remarks, "the next epoch has ended a transaction without a bump")
		return req // it changes nothing on either broker, so the producer ignores the response
	}
	onResponse(c, func(resp *wire.EndTxnResponse) {
		if resp.ErrorCode == wire.None && c.version < 5 && p.open {
			p.keptEpoch = req.ProducerEpoch
		}
		if resp.ErrorCode == wire.None {
			clear(p.written)
			p.open = false
			p.bumpedItself = p.bumpedItself || c.version >= 5
		}
		if resp.ErrorCode == wire.None && resp.ProducerId >= 0 && !lost {
			p.restart(resp.ProducerId, resp.ProducerEpoch)
		}
	})
	return req
}

func describeTransactions(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeTransactions)
	return &wire.DescribeTransactionsRequest{TransactionalIds: []string{c.prefix + "t", mostly(c, c.prefix+"u", "")}}
}

func listTransactions(c *call) wire.Request {
	c.useVersion(wire.APIKeyListTransactions)
	req := &wire.ListTransactionsRequest{DurationFilter: mostly[int64](c, -1, 1<<40)}
	if c.oneIn(2) {
		req.StateFilters = some(c, func() string {
			return pick(c, "Ongoing", "Empty", "CompleteCommit", "CompleteAbort", "ongoing", "Dead")
		})
	}
	if c.oneIn(4) {
		req.ProducerIdFilters = []int64{c.producer(true).id}
	}
	req.TransactionalIdPattern = nullable(pick(c, "", "", "", c.prefix+"t", ".*u", "t", "("))
	return req
}

func describeProducers(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeProducers)
	topic := wire.DescribeProducersRequestTopicRequest{Name: c.topicName(), PartitionIndexes: mostly(c, []int32{0, 1}, []int32{-1})}
	return &wire.DescribeProducersRequest{Topics: []wire.DescribeProducersRequestTopicRequest{topic}}
}

type fetchSession struct{ id, epoch int32 }

func fetch(isolationLevel int8) builder {
	return func(c *call) wire.Request {
		c.useVersion(wire.APIKeyFetch)
		name := c.topicName()
		topic := wire.FetchRequestFetchTopic{Topic: name, TopicId: c.topicID(name)}
		for _, index := range mostly(c, []int32{0, 1}, []int32{-1}, []int32{1, 0}) {
			var partition wire.FetchRequestFetchPartition
			partition.SetDefaults()
			partition.Partition = index
			partition.CurrentLeaderEpoch = c.leaderEpoch()
			partition.FetchOffset = mostly(c, int64(c.intN(4)), -1, 100)
			partition.PartitionMaxBytes = 1 << 20
			topic.Partitions = append(topic.Partitions, partition)
		}
		req := new(wire.FetchRequest)
		req.SetDefaults()
		req.IsolationLevel = isolationLevel
		req.Topics = []wire.FetchRequestFetchTopic{topic}
		if c.oneIn(2) && c.version >= 7 {
			c.useFetchSession(req)
		}
		return req
	}
}

// useFetchSession opens or continues a fetch session (KIP-227).
func (c *call) useFetchSession(req *wire.FetchRequest) {
	session := &c.fetchSession
	req.SessionId = session.id
	req.SessionEpoch = mostly(c, session.epoch, session.epoch+1, 0, -1)
	if topic := req.Topics[0]; c.oneIn(3) && req.SessionEpoch > 0 {
		req.Topics = nil
		if c.oneIn(2) {
			req.ForgottenTopicsData = []wire.FetchRequestForgottenTopic{{Topic: topic.Topic, TopicId: topic.TopicId, Partitions: c.partitions()}}
		}
	}
	onResponse(c, func(resp *wire.FetchResponse) {
		*session = fetchSession{}
		if resp.ErrorCode == wire.None && resp.SessionId != 0 {
			*session = fetchSession{resp.SessionId, req.SessionEpoch + 1}
		}
	})
}

func listOffsets(c *call) wire.Request {
	c.useVersion(wire.APIKeyListOffsets)
	partitions := some(c, func() wire.ListOffsetsRequestListOffsetsPartition {
		timestamp := pick(c, -1, -2, -3, recordTime+int64(c.intN(10)), pick[int64](c, -4, -5, -6, -7, 0))
		return wire.ListOffsetsRequestListOffsetsPartition{
			PartitionIndex: c.partition(), CurrentLeaderEpoch: c.leaderEpoch(), Timestamp: timestamp,
		}
	})
	topics := []wire.ListOffsetsRequestListOffsetsTopic{{Name: c.topicName(), Partitions: partitions}}
	return &wire.ListOffsetsRequest{ReplicaId: -1, IsolationLevel: pick[int8](c, 0, 1), Topics: topics, TimeoutMs: timeoutMs}
}

func offsetForLeaderEpoch(c *call) wire.Request {
	c.useVersion(wire.APIKeyOffsetForLeaderEpoch)
	partitions := []wire.OffsetForLeaderEpochRequestOffsetForLeaderPartition{
		{Partition: c.partition(), CurrentLeaderEpoch: c.leaderEpoch(), LeaderEpoch: pick[int32](c, 0, 0, -1, 50)},
	}
	topics := []wire.OffsetForLeaderEpochRequestOffsetForLeaderTopic{{Topic: c.topicName(), Partitions: partitions}}
	return &wire.OffsetForLeaderEpochRequest{ReplicaId: -1, Topics: topics}
}

func deleteRecords(c *call) wire.Request {
	c.useVersion(wire.APIKeyDeleteRecords)
	offset := pick[int64](c, 1, 2, 3, -1, 0, -2, 100)
	partitions := []wire.DeleteRecordsRequestDeleteRecordsPartition{{PartitionIndex: c.partition(), Offset: offset}}
	topics := []wire.DeleteRecordsRequestDeleteRecordsTopic{{Name: c.topicName(), Partitions: partitions}}
	return &wire.DeleteRecordsRequest{Topics: topics, TimeoutMs: timeoutMs}
}
