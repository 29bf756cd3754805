package connection

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// rejections holds the error messages of rejected batches (KIP-467). The client library only
// keeps the error codes, so we read the messages from the connections. A tool writes to one
// topic, so the partition is enough to match a record to its batch.
type rejections struct {
	mu    sync.Mutex
	queue map[int32][]*rejection // by partition, in the order of the responses
}

// rejection is the response to a rejected batch.
type rejection struct {
	code     int16
	message  *string
	records  []kmsg.ProduceResponseTopicPartitionErrorRecord
	count    int // records in the batch
	reported int // records whose errors have been reported
}

// watch wraps a connection so that the responses to its Produce requests are recorded.
func (r *rejections) watch(conn net.Conn) net.Conn {
	return &watchedConn{Conn: conn, rejections: r, sent: map[int32]sentProduce{}}
}

// exception returns a record's error as Java's producer would report it. It relies on callbacks running in batch order,
// as they do in both Java and the library.
func (r *rejections) exception(record *kgo.Record, code int16) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	queue := r.queue[record.Partition]
	for len(queue) > 0 && queue[0].code != code {
		queue = queue[1:] // the library retried that batch
	}
	if len(queue) == 0 {
		delete(r.queue, record.Partition)
		return java.BrokerError(code, nil)
	}

	batch := queue[0]
	index := int32(batch.reported)
	batch.reported++
	if batch.reported >= batch.count {
		queue = queue[1:]
	}
	r.queue[record.Partition] = queue
	return batch.exception(index)
}

// exception returns the error of the record at this index of the batch.
func (b *rejection) exception(index int32) error {
	if len(b.records) == 0 {
		return java.BrokerError(b.code, b.message)
	}

	for _, invalid := range b.records {
		if invalid.RelativeOffset != index {
			continue
		}
		message := invalid.ErrorMessage
		if message == nil {
			message = b.message
		}
		// As in Java's producer, the partition's error code is attributed to a record only if no other record was invalid.
		if len(b.records) > 1 {
			return java.BrokerError(int16(wire.InvalidRecord), message)
		}
		return java.BrokerError(b.code, message)
	}

	// This record is valid. The text, including "more more", is that of Java's producer.
	return &java.Exception{Class: "org.apache.kafka.common.KafkaException",
		Text: "Failed to append record because it was part of a batch which had one more more invalid records"}
}

// watchedConn parses the Produce requests and responses that pass through a connection.
type watchedConn struct {
	net.Conn
	rejections *rejections
	mu         sync.Mutex
	sent       map[int32]sentProduce // by correlation ID
	response   []byte                // bytes of the response received so far
}

type sentProduce struct {
	version int16
	counts  map[int32]int // number of records by partition
}

const produceKey = 0

// Write expects b to contain whole requests, as the client library writes them.
func (c *watchedConn) Write(b []byte) (int, error) {
	reader := kbin.Reader{Src: b}
	reader.Int32() // the length
	key, version, correlationID := reader.Int16(), reader.Int16(), reader.Int32()
	if reader.Ok() && key == produceKey {
		reader.NullableString() // the client ID
		req := kmsg.NewPtrProduceRequest()
		req.SetVersion(version)
		if req.IsFlexible() {
			reader.Uvarint() // no tags
		}
		// A request with acks=0 gets no response, so its entry would never be removed.
		if reader.Ok() && req.ReadFrom(reader.Src) == nil && req.Acks != 0 {
			c.mu.Lock()
			c.sent[correlationID] = sentProduce{version: version, counts: recordCounts(req)}
			c.mu.Unlock()
		}
	}

	return c.Conn.Write(b)
}

// recordCounts returns the number of records in each partition's batch.
func recordCounts(req *kmsg.ProduceRequest) map[int32]int {
	const countAt = 57 // offset of the record count in a batch header
	counts := map[int32]int{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			if len(p.Records) >= countAt+4 {
				counts[p.Partition] = int(binary.BigEndian.Uint32(p.Records[countAt:]))
			}
		}
	}
	return counts
}

// Read passes each complete response to recordRejections before the library sees its last bytes.
func (c *watchedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)

	c.response = append(c.response, b[:n]...)
	for len(c.response) >= 4 {
		size := int(binary.BigEndian.Uint32(c.response))
		if size < 0 || len(c.response)-4 < size {
			break
		}
		c.recordRejections(c.response[4 : 4+size])
		c.response = append(c.response[:0], c.response[4+size:]...)
	}
	return n, err
}

// recordRejections records the rejected batches of a response.
func (c *watchedConn) recordRejections(response []byte) {
	reader := kbin.Reader{Src: response}
	correlationID := reader.Int32()
	c.mu.Lock()
	sent, ok := c.sent[correlationID]
	delete(c.sent, correlationID)
	c.mu.Unlock()
	if !ok {
		return
	}

	resp := kmsg.NewPtrProduceResponse()
	resp.SetVersion(sent.version)
	if resp.IsFlexible() {
		reader.Uvarint() // no tags
	}
	if !reader.Ok() || resp.ReadFrom(reader.Src) != nil {
		return // the library will report the malformed response
	}

	c.rejections.mu.Lock()
	defer c.rejections.mu.Unlock()
	for _, topic := range resp.Topics {
		for _, partition := range topic.Partitions {
			if partition.ErrorCode == 0 || kerr.IsRetriable(kerr.ErrorForCode(partition.ErrorCode)) {
				continue
			}
			if c.rejections.queue == nil {
				c.rejections.queue = map[int32][]*rejection{}
			}
			batch := &rejection{
				code:    partition.ErrorCode,
				message: partition.ErrorMessage,
				records: partition.ErrorRecords,
				count:   sent.counts[partition.Partition],
			}
			c.rejections.queue[partition.Partition] = append(c.rejections.queue[partition.Partition], batch)
		}
	}
}

// ProduceError converts a client library error to the exception that Java's producer would throw.
func (c *Client) ProduceError(record *kgo.Record, err error) error {
	var known *java.Exception
	var kafkaErr *kerr.Error
	switch {
	case errors.As(err, &known):
		return err
	case errors.As(err, &kafkaErr):
		return c.rejections.exception(record, kafkaErr.Code)
	case errors.Is(err, kgo.ErrRecordTimeout):
		return java.TimedOut(fmt.Sprintf("Expiring 1 record(s) for %s-%d: the delivery timeout has passed", record.Topic, record.Partition))
	}
	return &java.Exception{Class: "org.apache.kafka.common.KafkaException", Text: err.Error(), Cause: err}
}
