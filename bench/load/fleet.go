package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Shape describes idempotent producers with acks=all, and the consumers that follow them at the end of the log.
type Shape struct {
	Partitions int // of the topic
	Producers  int
	InFlight   int           // requests of each producer
	Width      int           // partitions in each request, chosen at random
	Pinned     bool          // producer i writes only to partition i instead, which requires a Width of 1
	Records    int           // in each batch
	Size       int           // bytes in each value
	Pause      time.Duration // of a producer after each response
	Groups     int           // sets of groupSize consumers, of which each set reads every record
}

const groupSize = 4

// drainTimeout is the time allowed after a run for the last responses and for the consumers.
const drainTimeout = time.Minute

// Fleet holds the connected clients of a shape. They keep their producer IDs and fetch sessions from one run to the next.
type Fleet struct {
	shape     Shape
	producers []*producer
	conns     []*conn

	consumers sync.WaitGroup
	unread    atomic.Int64 // acknowledged records that are yet to be read, counted once for each group
	failed    chan error   // has room for an error of each consumer
}

// Result describes a run.
type Result struct {
	Records, Bytes int             // acknowledged; the bytes are those of the values
	Elapsed        time.Duration   // until every group had read all records
	Latencies      []time.Duration // of each Produce request
}

// Connect connects the clients as soon as the broker leads all partitions of the topic, which nobody else may write to.
func (s Shape) Connect(addr, topic string) (*Fleet, error) {
	f := &Fleet{shape: s, failed: make(chan error, s.Groups*groupSize)}
	if err := f.connect(addr, topic); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Fill connects the clients for a single run that writes the given bytes of values, rounded down to whole requests.
func (s Shape) Fill(ctx context.Context, addr, topic string, bytes int) error {
	f, err := s.Connect(addr, topic)
	if err != nil {
		return err
	}
	defer f.Close()

	_, err = f.Run(ctx, bytes)
	return errors.Join(err, ctx.Err())
}

func (f *Fleet) connect(addr, topic string) error {
	for range f.shape.Producers + f.shape.Groups*groupSize {
		c, err := dial(addr)
		if err != nil {
			return err
		}
		f.conns = append(f.conns, c)
	}
	ends, err := f.conns[0].awaitEndOffsets(topic, f.shape.Partitions)
	if err != nil {
		return err
	}

	for i, c := range f.conns[:f.shape.Producers] {
		p, err := newProducer(c, topic, f.shape)
		if err != nil {
			return err
		}
		if f.shape.Pinned {
			p.order = []int{i}
		}
		f.producers = append(f.producers, p)
	}
	for i, c := range f.conns[f.shape.Producers:] {
		member := newConsumer(c, topic, ends, i%groupSize, groupSize)
		f.consumers.Go(func() { f.failed <- f.follow(member) })
	}
	return nil
}

// follow returns the consumer's first error, which is at the latest that of its closed connection.
func (f *Fleet) follow(c *consumer) error {
	for {
		records, _, err := c.poll()
		if err != nil {
			return err
		}
		f.unread.Add(-int64(records))
	}
}

// Close disconnects the clients.
func (f *Fleet) Close() {
	for _, c := range f.conns {
		c.Close()
	}
	f.consumers.Wait()
}

// Run produces as fast as the broker answers, until ctx is done or the values of maxBytes have been sent. It then waits for the
// responses and the consumers. After an error, the fleet can only be closed.
func (f *Fleet) Run(ctx context.Context, maxBytes int) (Result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	perRequest := f.shape.Width * f.shape.Records
	var requestsLeft atomic.Int64
	requestsLeft.Store(int64(maxBytes / (perRequest * f.shape.Size)))
	maySend := func() bool { return ctx.Err() == nil && requestsLeft.Add(-1) >= 0 }

	began := time.Now()
	latencies, errs := make([][]time.Duration, len(f.producers)), make([]error, len(f.producers))
	var producing sync.WaitGroup
	for i, p := range f.producers {
		producing.Go(func() {
			latencies[i], errs[i] = p.run(maySend)
			f.unread.Add(int64(len(latencies[i]) * perRequest * f.shape.Groups))
			if errs[i] != nil {
				cancel()
			}
		})
	}
	producing.Wait()
	if err := firstError(errs); err != nil {
		return Result{}, err
	}
	if err := f.awaitConsumers(); err != nil {
		return Result{}, err
	}

	r := Result{Elapsed: time.Since(began), Latencies: slices.Concat(latencies...)}
	r.Records = len(r.Latencies) * perRequest
	r.Bytes = r.Records * f.shape.Size
	if r.Records == 0 {
		return Result{}, errors.New("the run ended before its first request")
	}
	return r, nil
}

func (f *Fleet) awaitConsumers() error {
	for deadline := time.Now().Add(drainTimeout); ; time.Sleep(time.Millisecond) {
		switch unread := f.unread.Load(); {
		case len(f.failed) > 0:
			return <-f.failed
		case unread == 0:
			return nil
		case unread < 0:
			return fmt.Errorf("the consumers read %d more records than were acknowledged", -unread)
		case time.Now().After(deadline):
			return fmt.Errorf("the consumers did not read %d acknowledged records", unread)
		}
	}
}
