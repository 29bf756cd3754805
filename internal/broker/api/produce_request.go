package api

import (
	"encoding/binary"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// produceRequest is a Produce request (versions 3–13) as a view of its bytes: all slices alias
// the frame. It is reused, so reading a request allocates nothing.
type produceRequest struct {
	version         int16
	correlationID   int32
	clientID        []byte // nil for null
	transactionalID []byte // nil for null
	acks            int16
	timeoutMs       int32
	topics          []produceTopic
	partitions      []producePartition

	// elements is the number of topics and partitions in the request. If it exceeds the limit of parse, the slices are incomplete.
	elements, limit int
}

// produceTopic is a topic of the request; its partitions are produceRequest.partitions[first : first+count].
type produceTopic struct {
	name         []byte    // versions 3–12
	id           wire.UUID // version 13
	first, count int
}

// producePartition is a partition of the request, with its batch.
type producePartition struct {
	index    int32
	repeated bool   // the partition occurs earlier in the request
	records  []byte // nil for null
}

// The first versions of Produce that have a feature.
const (
	produceLogStartFrom     = 5
	produceZstdFrom         = 7
	produceRecordErrorsFrom = 8
	produceFlexibleFrom     = 9
	produceLeaderHintsFrom  = 10
	produceTopicIDFrom      = 13
)

// Lower bounds on the encoded size of an element, by which an impossible array length is recognized.
const (
	minProduceTopicBytes     = 3
	minProducePartitionBytes = 5
)

// parse fills the view from a frame, with at most limit elements; it only counts the others. It returns false if the request is
// malformed; the view must then not be used.
func (q *produceRequest) parse(frame []byte, limit int) bool {
	q.topics, q.partitions = q.topics[:0], q.partitions[:0]
	q.elements, q.limit = 0, limit

	// The header begins with the API key (2 bytes), the version (2) and the correlation ID (4).
	q.version = int16(binary.BigEndian.Uint16(frame[2:]))
	q.correlationID = int32(binary.BigEndian.Uint32(frame[4:]))
	c := cursor{b: frame, at: 8}
	q.clientID = c.nullableString() // has a two-byte length in every header version
	c.flexible = q.version >= produceFlexibleFrom
	c.tags()

	q.transactionalID = c.nullableString()
	q.acks = c.int16()
	q.timeoutMs = c.int32()
	for n := c.array(minProduceTopicBytes); n > 0 && !c.bad; n-- {
		q.readTopic(&c)
	}
	c.tags()

	if c.bad {
		return false
	}
	if len(q.partitions) > 1 && q.elements <= limit {
		q.markRepeated()
	}
	return true
}

// readTopic reads a topic and its partitions. Beyond q.limit, it only counts them.
func (q *produceRequest) readTopic(c *cursor) {
	topic := produceTopic{first: len(q.partitions)}
	if q.version >= produceTopicIDFrom {
		copy(topic.id[:], c.next(len(topic.id)))
	} else {
		topic.name = c.string()
	}

	topic.count = c.array(minProducePartitionBytes)
	q.elements += 1 + topic.count
	if q.elements > maxElements {
		c.fail()
		return
	}

	for range topic.count {
		p := producePartition{index: c.int32(), records: c.nullableBytes()}
		c.tags()
		if c.bad {
			return
		}
		if q.elements <= q.limit {
			q.partitions = append(q.partitions, p)
		}
	}
	c.tags()
	if q.elements <= q.limit {
		q.topics = append(q.topics, topic)
	}
}

// fewPartitions is the number of partitions up to which duplicates are found by pairwise comparison instead of with a map.
const fewPartitions = 32

// markRepeated marks partitions that occur earlier in the request.
func (q *produceRequest) markRepeated() {
	if len(q.partitions) > fewPartitions {
		q.markRepeatedOfMany()
		return
	}
	for i := range q.topics {
		t := &q.topics[i]
		for j := t.first; j < t.first+t.count; j++ {
			q.partitions[j].repeated = q.isRepeated(i, j)
		}
	}
}

// isRepeated reports whether q.partitions[j], which belongs to q.topics[i], also occurs before that position.
func (q *produceRequest) isRepeated(i, j int) bool {
	for k := range q.topics[:i+1] {
		if !q.topics[k].same(&q.topics[i]) {
			continue
		}
		first := q.topics[k].first
		for _, p := range q.partitions[first:min(first+q.topics[k].count, j)] {
			if p.index == q.partitions[j].index {
				return true
			}
		}
	}
	return false
}

func (t *produceTopic) same(u *produceTopic) bool {
	return t.id == u.id && string(t.name) == string(u.name)
}

// markRepeatedOfMany is markRepeated with a map.
func (q *produceRequest) markRepeatedOfMany() {
	type key struct {
		id    wire.UUID
		name  string
		index int32
	}
	seen := make(map[key]struct{}, len(q.partitions))
	for _, t := range q.topics {
		name := string(t.name)
		for j := t.first; j < t.first+t.count; j++ {
			k := key{t.id, name, q.partitions[j].index}
			_, q.partitions[j].repeated = seen[k]
			seen[k] = struct{}{}
		}
	}
}
