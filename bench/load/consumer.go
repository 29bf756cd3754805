package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// consumer reads some partitions in a fetch session, with the Java consumer's default limits. It does not join a group.
type consumer struct {
	*conn
	topic string

	offsets        []int64 // the next one of each partition
	changed        []int   // the partitions whose offsets the session does not have yet
	session, epoch int
	request        []byte
}

// newConsumer returns a consumer of every step-th partition, which starts at the given offsets.
func newConsumer(c *conn, topic string, offsets []int64, first, step int) *consumer {
	member := &consumer{conn: c, topic: topic, offsets: slices.Clone(offsets), request: head(1, 11)}
	for partition := first; partition < len(offsets); partition += step {
		member.changed = append(member.changed, partition)
	}
	return member
}

// poll fetches once, and returns the number of new records and their size.
func (c *consumer) poll() (records, bytes int, err error) {
	r, err := c.call(c.nextRequest())
	if err != nil {
		return 0, 0, err
	}
	r.skip(4) // throttle time
	if code := r.int16(); code != 0 {
		return 0, 0, fmt.Errorf("fetching failed with error code %d", code)
	}
	c.session, c.epoch, c.changed = r.int32(), c.epoch+1, c.changed[:0]
	if c.session == 0 {
		return 0, 0, errors.New("the broker refused a fetch session")
	}

	for range r.int32() {
		r.skip(r.int16())
		for range r.int32() {
			partition, code := r.int32(), r.int16()
			if code != 0 {
				return 0, 0, fmt.Errorf("fetching partition %d failed with error code %d", partition, code)
			}
			r.skip(3 * 8)                    // offsets
			r.skip(16*max(r.int32(), 0) + 4) // aborted transactions, preferred replica

			before := c.offsets[partition]
			size, err := c.advance(partition, r.take(max(r.int32(), 0)))
			if err != nil {
				return 0, 0, err
			}
			if size > 0 {
				records, bytes = records+int(c.offsets[partition]-before), bytes+size
				c.changed = append(c.changed, partition)
			}
		}
	}
	return records, bytes, nil
}

// advance moves a partition's offset past the complete batches, and returns their size.
func (c *consumer) advance(partition int, batches []byte) (size int, err error) {
	for b := batches; len(b) >= batchHeader && len(b) >= batchSize(b); b = b[batchSize(b):] {
		if base := int64(be.Uint64(b)); base != c.offsets[partition] {
			return 0, fmt.Errorf("partition %d continued at offset %d instead of %d", partition, base, c.offsets[partition])
		}
		c.offsets[partition] += int64(be.Uint32(b[lastOffsetDeltaAt:])) + 1
		size += batchSize(b)
	}
	return size, nil
}

// nextRequest encodes Fetch version 11.
func (c *consumer) nextRequest() []byte {
	const noReplica, waitMs, minBytes, maxBytes, partitionBytes = -1, 500, 1, 50 << 20, 1 << 20
	b := append(appendInts(c.request[:headSize], noReplica, waitMs, minBytes, maxBytes), 0) // read_uncommitted
	b = appendInts(b, c.session, c.epoch, min(len(c.changed), 1))
	if len(c.changed) > 0 {
		b = appendInts(appendString(b, c.topic), len(c.changed))
	}
	for _, partition := range c.changed {
		b = be.AppendUint64(appendInts(b, partition, -1), uint64(c.offsets[partition])) // no leader epoch
		b = appendInts(b, -1, -1, partitionBytes)                                       // no log start offset
	}
	c.request = seal(appendString(appendInts(b, 0), "")) // no forgotten topics, no rack
	return c.request
}

// awaitEndOffsets uses ListOffsets version 1. It retries because a broker serves new partitions some time after it has created them.
func (c *conn) awaitEndOffsets(topic string, partitions int) ([]int64, error) {
	request := appendInts(appendString(appendInts(head(2, 1), -1, 1), topic), partitions)
	for partition := range partitions {
		request = appendInts(request, partition, -1, -1) // the timestamp that stands for the end
	}

	ends := make([]int64, partitions)
	return ends, c.retry(seal(request), func(r cursor) error {
		r.skip(4 + 2 + len(topic))
		for range r.int32() {
			partition, code := r.int32(), r.int16()
			if code != 0 {
				return fmt.Errorf("listing the offsets of partition %d failed with error code %d", partition, code)
			}
			r.skip(8) // timestamp
			ends[partition] = r.int64()
		}
		return nil
	})
}

// ReadBacklog reads a topic from its beginning with one consumer, until it has read all or ctx is done, and returns the bytes read.
// It reads at most bytesPerSecond, unless that is 0.
func ReadBacklog(ctx context.Context, addr, topic string, partitions, bytesPerSecond int) (bytes int, err error) {
	c, err := dial(addr)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	ends, err := c.awaitEndOffsets(topic, partitions)
	if err != nil {
		return 0, err
	}

	reader, began := newConsumer(c, topic, make([]int64, partitions), 0, 1), time.Now()
	for ctx.Err() == nil && !slices.Equal(reader.offsets, ends) {
		_, size, err := reader.poll()
		if err != nil {
			return 0, err
		}
		bytes += size
		if bytesPerSecond > 0 {
			time.Sleep(time.Until(began.Add(time.Duration(bytes) * time.Second / time.Duration(bytesPerSecond))))
		}
	}
	return bytes, nil
}
