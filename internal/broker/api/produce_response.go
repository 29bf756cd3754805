package api

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The Produce response is encoded by hand, because it is most of the cost of a small produce:
//
//	header, topics [ name or id, partitions [ index, error code, base offset,
//	log append time, v5 log start offset, v8 record errors and error message,
//	tags ], tags ], throttle time, tags

const unknownOffset = -1

func (r *produceRun) flexible() bool { return r.req.version >= produceFlexibleFrom }

// appendHead appends the response header and the number of topics.
func (r *produceRun) appendHead(b []byte) []byte {
	b = wire.AppendInt32(b, r.req.correlationID)
	b = r.appendNoTags(b)
	return r.appendLength(b, len(r.req.topics))
}

// appendLength appends the length of an array.
func (r *produceRun) appendLength(b []byte, n int) []byte {
	if r.flexible() {
		return wire.AppendUVarint(b, uint32(n)+1)
	}
	return wire.AppendInt32(b, int32(n))
}

// appendNoTags appends an empty list of tagged fields, if the version has them.
func (r *produceRun) appendNoTags(b []byte) []byte {
	if r.flexible() {
		return append(b, 0)
	}
	return b
}

// appendTopic appends a topic's name or ID and the number of its partitions.
func (r *produceRun) appendTopic(b []byte, t *produceTopic) []byte {
	switch {
	case r.req.version >= produceTopicIDFrom:
		b = append(b, t.id[:]...)
	case r.flexible():
		b = wire.AppendUVarint(b, uint32(len(t.name))+1)
		b = append(b, t.name...)
	default:
		b = wire.AppendInt16(b, int16(len(t.name)))
		b = append(b, t.name...)
	}
	return r.appendLength(b, t.count)
}

// appendPartition appends the fields of a partition up to the log start offset.
func (r *produceRun) appendPartition(b []byte, index int32, code wire.ErrorCode, s *replica.Staged) []byte {
	b = wire.AppendInt32(b, index)
	b = wire.AppendInt16(b, int16(code))
	b = wire.AppendInt64(b, s.BaseOffset)
	b = wire.AppendInt64(b, s.LogAppendTimeMs)
	if r.req.version >= produceLogStartFrom {
		b = wire.AppendInt64(b, s.LogStartOffset)
	}
	return b
}

// appendStaged appends the response for a batch that will be committed.
func (r *produceRun) appendStaged(b []byte, index int32, s *replica.Staged) []byte {
	b = r.appendPartition(b, index, wire.None, s)
	if r.req.version >= produceRecordErrorsFrom {
		b = r.appendLength(b, 0)
		b = r.appendMessage(b, "")
	}
	return r.appendNoTags(b)
}

// rewriteAsError turns the response for a staged batch into an error, because it was not committed.
func (r *produceRun) rewriteAsError(s *stagedBatch, code wire.ErrorCode) {
	b := r.out.Bytes()
	putCode(b, s.errorAt, code)
	unknown := int64(unknownOffset)
	binary.BigEndian.PutUint64(b[s.errorAt+2:], uint64(unknown))  // base offset
	binary.BigEndian.PutUint64(b[s.errorAt+10:], uint64(unknown)) // log append time
}

// putCode overwrites the error code at a position in b.
func putCode(b []byte, at int, code wire.ErrorCode) {
	binary.BigEndian.PutUint16(b[at:], uint16(code))
}

// produceErrorCode returns the error code for a Produce response of that version.
func produceErrorCode(version int16, err error) wire.ErrorCode {
	return downgradesOf(wire.APIKeyProduce).forVersion(version, errorCode(err))
}

// rejectedPosition is the position reported for a rejected batch.
var rejectedPosition = replica.Staged{AppendInfo: replica.AppendInfo{
	BaseOffset: unknownOffset, LogAppendTimeMs: unknownOffset, LogStartOffset: unknownOffset,
}}

// appendRejected appends the response for a batch that was not staged.
func (r *produceRun) appendRejected(b []byte, t *produceTopic, index int32, err error) []byte {
	code := produceErrorCode(r.req.version, err)
	b = r.appendPartition(b, index, code, &rejectedPosition)

	if r.req.version >= produceRecordErrorsFrom {
		b = r.appendRecordErrors(b, t, index, err)
	}

	if !r.flexible() {
		return b
	}
	if code == wire.NotLeaderOrFollower && r.req.version >= produceLeaderHintsFrom {
		return r.appendLeader(b, t, index)
	}
	return append(b, 0) // no tagged fields
}

// appendRecordErrors appends the invalid records and an error message. As in Kafka, a batch
// that is too large has no message, because clients have their own.
func (r *produceRun) appendRecordErrors(b []byte, topic *produceTopic, index int32, err error) []byte {
	if errors.Is(err, replica.ErrDiskFull) {
		return r.appendMessage(r.appendLength(b, 0), "The broker's disk is full (log.dir.reserve.bytes). Retry when space has been freed.")
	}
	if errors.Is(err, replica.ErrMirrorTopic) || errors.Is(err, replica.ErrMirrorStopping) {
		return r.appendMessage(r.appendLength(b, 0), err.Error())
	}
	if errors.Is(err, replica.ErrTooManyProducers) {
		return r.appendMessage(r.appendLength(b, 0), "The broker has no memory left for more producer IDs in this topic "+
			"(stored.state.max.bytes). Reuse producers, lower producer.id.expiration.ms, or raise the limit.")
	}
	if errors.Is(err, replica.ErrSchemaValidation) { // the cause may contain internal addresses
		return r.appendMessage(r.appendLength(b, 0), "The topic requires schema validation, but the broker's schema registry is "+
			"unavailable or not configured. See the broker's log.")
	}

	var rejected *batch.Error
	if !errors.As(err, &rejected) || (rejected.Kind == batch.TooLarge && !rejected.OverLimit) {
		return r.appendMessage(r.appendLength(b, 0), "")
	}

	b = r.appendLength(b, len(rejected.Records))
	for _, record := range rejected.Records {
		b = wire.AppendInt32(b, record.Index)
		message := record.Message
		if message == batch.NoKey {
			message = fmt.Sprintf("%s in topic partition %s-%d", message, r.topicName(topic), index)
		}
		b = r.appendMessage(b, message)
		b = r.appendNoTags(b)
	}
	return r.appendMessage(b, rejected.Message)
}

// topicName returns the name of a requested topic, or "" for an unknown ID.
func (r *produceRun) topicName(t *produceTopic) string {
	if topic := r.image.TopicByID(t.id); topic != nil {
		return topic.Name
	}
	return string(t.name)
}

// appendMessage appends a nullable string; an empty one is null.
func (r *produceRun) appendMessage(b []byte, s string) []byte {
	s = s[:min(len(s), maxStringBytes)]
	switch {
	case r.flexible() && s == "":
		return append(b, 0)
	case r.flexible():
		b = wire.AppendUVarint(b, uint32(len(s))+1)
	case s == "":
		return wire.AppendInt16(b, -1)
	default:
		b = wire.AppendInt16(b, int16(len(s)))
	}
	return append(b, s...)
}

// appendLeader appends a partition's tagged fields, with its leader if that would help the client, and adds that broker's address to the
// response (KIP-951).
func (r *produceRun) appendLeader(b []byte, requested *produceTopic, index int32) []byte {
	topic := r.image.TopicByID(requested.id)
	if r.req.version < produceTopicIDFrom {
		topic = r.image.TopicByName(string(requested.name))
	}

	if topic == nil || topic.Partition(index) == nil {
		return append(b, 0)
	}
	partition := topic.Partition(index)
	if partition.Leader == r.api.BrokerID {
		return append(b, 0) // a hint that points back to this broker would not help
	}

	if !slices.Contains(r.hints, partition.Leader) {
		r.hints = append(r.hints, partition.Leader)
	}
	b = append(b, 1, 0, 9) // one field, tag 0, size
	b = wire.AppendInt32(b, partition.Leader)
	b = wire.AppendInt32(b, partition.LeaderEpoch)
	return append(b, 0) // the leader's struct has no tagged fields
}

// appendTail appends the fields after the topics.
func (r *produceRun) appendTail(b []byte, throttleMs int32) []byte {
	b = wire.AppendInt32(b, throttleMs)
	if !r.flexible() {
		return b
	}
	if len(r.hints) == 0 {
		return append(b, 0)
	}

	endpoints := nodeEndpoints(r.image, r.conn.Listener(), r.hints)
	r.hints = r.hints[:0]
	var tag wire.ProduceResponse
	for _, e := range endpoints {
		tag.NodeEndpoints = append(tag.NodeEndpoints, wire.ProduceResponseNodeEndpoint{
			NodeId: e.id, Host: e.host, Port: e.port, Rack: e.rack,
		})
	}
	// A response without topics has one byte of array length and four of throttle time before the
	// tagged fields.
	return append(b, tag.Append(nil, r.req.version)[5:]...)
}
