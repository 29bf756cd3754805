package load

import (
	"fmt"
	"time"
)

// formTimeout is the time allowed for the brokers to form a cluster.
const formTimeout = 30 * time.Second

// Create creates the topic with the given replication factor and returns once it accepts writes. It retries until
// enough brokers are registered and any previous topic of the same name has been deleted.
func Create(addr string, partitions, replicas int) error {
	c, err := dialWithRetry(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	for deadline := time.Now().Add(formTimeout); ; time.Sleep(10 * time.Millisecond) {
		b, err := c.call(createRequest(partitions, replicas))
		if err != nil {
			return err
		}
		code := be.Uint16(b[4+4+4+2+len(Topic):])
		if code == 0 {
			break
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("CreateTopics failed with error code %d", int16(code))
		}
	}
	return Await(addr, partitions)
}

// Await returns when every partition has accepted a record with acks=all.
func Await(addr string, partitions int) error {
	c, err := dial(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	for p := range partitions {
		if err := c.firstAck(p); err != nil {
			return err
		}
	}
	return nil
}

// firstAckTimeout is the time allowed after startup for the topic's partitions to get leaders.
const firstAckTimeout = 3 * time.Minute

// firstAck writes one record as soon as the partition accepts it.
func (c *conn) firstAck(partition int) error {
	return c.produceWithRetry(produceRequest(partition, All, Batch(1, 100)))
}

// produceWithRetry retries a Produce request until it succeeds.
func (c *conn) produceWithRetry(request []byte) error {
	for deadline := time.Now().Add(firstAckTimeout); ; {
		err := c.produce(request)
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(100 * time.Microsecond)
	}
}

// FirstAck connects as soon as the broker is listening and returns when the first record is acknowledged. If auto is
// set, it first sends a Metadata request to auto-create the topic.
func FirstAck(addr string, auto bool) error {
	c, err := dialWithRetry(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	if auto {
		if _, err := c.call(metadataRequest()); err != nil {
			return err
		}
	}
	return c.firstAck(0)
}
