package load

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// producer is an idempotent producer with acks=all. It sends the same batch again and again, with new sequence numbers.
type producer struct {
	*conn
	shape Shape

	batch     []byte
	request   []byte // the last one, which starts with the same prefix bytes as every other
	prefix    int
	sequences []uint32 // the next one of each partition
	order     []int    // the partitions to choose from, starting with those of the last request
}

func newProducer(c *conn, topic string, s Shape) (*producer, error) {
	id, err := c.awaitProducerID()
	if err != nil {
		return nil, err
	}

	p := &producer{conn: c, shape: s, batch: newBatch(s.Records, s.Size), request: producePrefix(topic, All, s.Width)}
	p.prefix, p.sequences, p.order = len(p.request), make([]uint32, s.Partitions), rand.Perm(s.Partitions)
	be.PutUint64(p.batch[producerIDAt:], id)
	be.PutUint16(p.batch[producerEpochAt:], 0)
	return p, nil
}

// awaitProducerID uses InitProducerId version 1. It retries because a new broker first has to get a block of IDs.
func (c *conn) awaitProducerID() (id uint64, err error) {
	request := seal(be.AppendUint32(append(head(22, 1), 0xff, 0xff), 60_000)) // no transactional ID
	err = c.retry(request, func(r cursor) error {
		r.skip(4) // throttle time
		if code := r.int16(); code != 0 {
			return fmt.Errorf("InitProducerId failed with error code %d", code)
		}
		id = uint64(r.int64())
		return nil
	})
	return id, err
}

// run keeps the shape's requests in flight while maySend allows each of them, and returns the latency of each.
func (p *producer) run(maySend func() bool) (latencies []time.Duration, err error) {
	sent := make([]time.Time, p.shape.InFlight) // a ring
	var extended time.Time
	for count := 0; ; time.Sleep(p.shape.Pause) {
		// Setting the deadline for each request would make the load more expensive.
		if time.Since(extended) > time.Second {
			extended = time.Now()
			if err := p.SetDeadline(extended.Add(drainTimeout)); err != nil {
				return nil, err
			}
		}

		for ; count-len(latencies) < len(sent) && maySend(); count++ {
			request := p.nextRequest()
			sent[count%len(sent)] = time.Now()
			if _, err := p.Write(request); err != nil {
				return nil, err
			}
		}
		if count == len(latencies) {
			return latencies, nil
		}

		response, err := p.readResponse()
		if err == nil {
			err = checkProduced(response, p.shape.Width)
		}
		if err != nil {
			return nil, err
		}
		latencies = append(latencies, time.Since(sent[len(latencies)%len(sent)]))
	}
}

func (p *producer) nextRequest() []byte {
	b := p.request[:p.prefix]
	for i := range p.shape.Width {
		j := i + rand.IntN(len(p.order)-i)
		p.order[i], p.order[j] = p.order[j], p.order[i]
		partition := p.order[i]

		be.PutUint32(p.batch[sequenceAt:], p.sequences[partition])
		p.sequences[partition] += uint32(p.shape.Records)
		b = appendPartition(b, partition, sealBatch(p.batch))
	}
	p.request = sealProduce(b)
	return p.request
}

// producePrefix encodes Produce version 9 up to its first partition.
func producePrefix(topic string, acks int16, partitions int) []byte {
	b := append(head(0, 9), 0, 0) // tags, transactional ID
	b = be.AppendUint16(b, uint16(acks))
	b = be.AppendUint32(b, 30_000)
	b = append(append(b, 2, byte(len(topic)+1)), topic...)
	return binary.AppendUvarint(b, uint64(partitions+1))
}

func appendPartition(b []byte, partition int, batch []byte) []byte {
	b = binary.AppendUvarint(be.AppendUint32(b, uint32(partition)), uint64(len(batch)+1))
	return append(append(b, batch...), 0) // no tags
}

func sealProduce(b []byte) []byte { return seal(append(b, 0, 0)) } // the topic and the request have no tags

// produce sends a Produce request for one partition and checks the response.
func (c *conn) produce(request []byte) error {
	response, err := c.call(request)
	if err != nil {
		return err
	}
	return checkProduced(response, 1)
}

// checkProduced returns an error unless a Produce response acknowledges that many partitions.
func checkProduced(r cursor, partitions int) error {
	r.skip(2) // tags, number of topics
	r.skip(r.compactLength())
	if got := r.compactLength(); got != partitions {
		return fmt.Errorf("a Produce response has %d partitions instead of %d", got, partitions)
	}

	for range partitions {
		partition, code := r.int32(), r.int16()
		if code != 0 {
			return fmt.Errorf("producing to partition %d failed with error code %d", partition, code)
		}
		r.skip(3*8 + 3) // offsets and a timestamp; no record errors, message or tags
	}
	if len(r) != 1+4+1 { // tags, throttle time, tags
		return errors.New("a Produce response has unexpected fields")
	}
	return nil
}
