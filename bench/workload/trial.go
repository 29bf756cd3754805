package workload

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Trial is a period of load at a fixed rate.
type Trial struct {
	Rate     float64 // records per second
	Duration time.Duration
	// MaxP99, if positive, stops the trial as soon as its p99 latency can no longer stay below this value.
	MaxP99 time.Duration
}

// Result is the outcome of a trial.
type Result struct {
	Records  int           // records produced and consumed
	Requests int           // Produce requests sent
	Elapsed  time.Duration // from the first scheduled record until the last was consumed
	P50, P99 time.Duration // end-to-end latency, measured from each record's scheduled time
	// Sustained reports whether the trial ran to its end with P99 below Trial.MaxP99.
	Sustained bool
}

// Run runs a trial and waits until all its records have been consumed. It fails if a record is rejected or ctx ends.
func (c *Clients) Run(ctx context.Context, t Trial) (Result, error) {
	r := &recorder{count: max(1, int(t.Rate*t.Duration.Seconds())), interval: float64(time.Second) / t.Rate, maxP99: t.MaxP99}
	return c.run(ctx, r, func(int) []byte { return c.payloads.randomKey() })
}

// Fill sends the given number of records to every partition and waits until they have been consumed.
func (c *Clients) Fill(ctx context.Context, perPartition int) error {
	_, err := c.run(ctx, &recorder{count: perPartition * len(c.keys)}, func(i int) []byte { return c.keys[i/perPartition] })
	return err
}

// run sends the recorder's records on schedule. key returns the key of record i.
func (c *Clients) run(ctx context.Context, r *recorder, key func(i int) []byte) (Result, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	acknowledged := func(_ *kgo.Record, err error) {
		if err != nil {
			fail(fmt.Errorf("failed to produce: %w", err))
		}
	}
	r.latencies = make([]time.Duration, r.count)
	r.firstID, r.begin = c.nextID, time.Now()
	c.nextID += int64(r.count)
	c.current.Store(r)
	requests := c.requests.Load()
	sent := 0
	for ; sent < r.count && ctx.Err() == nil; sent++ {
		now := time.Now()
		if r.exceeded(now) {
			break
		}
		if wait := r.scheduled(sent).Sub(now); wait > 0 {
			time.Sleep(max(wait, time.Millisecond)) // shorter sleeps would cost the brokers CPU time
		}
		// The record has its own context, because it may be consumed, ending the trial, before it is acknowledged.
		c.producer.Produce(context.Background(), &kgo.Record{Key: key(sent), Value: c.payloads.value(r.firstID + int64(sent))}, acknowledged)
	}
	for ; r.consumed() < sent || ctx.Err() != nil; time.Sleep(time.Millisecond) {
		if err := context.Cause(ctx); err != nil {
			return Result{}, c.withFetchError(fmt.Errorf("consumed %d of %d records: %w", r.consumed(), sent, err))
		}
	}
	res := r.result(sent)
	res.Elapsed, res.Requests = time.Since(r.begin), int(c.requests.Load()-requests)
	return res, nil
}

// recorder holds the schedule and the latencies of one trial.
type recorder struct {
	count    int
	interval float64 // nanoseconds between records; 0 schedules all of them at once
	maxP99   time.Duration
	firstID  int64
	begin    time.Time

	mu               sync.Mutex
	latencies        []time.Duration // by record; 0 until it is received
	received, onTime int
}

func (r *recorder) scheduled(i int) time.Time {
	return r.begin.Add(time.Duration(float64(i) * r.interval))
}

// receive records the arrival of a record. It ignores duplicates and records of other trials.
func (r *recorder) receive(id int64, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := id - r.firstID
	if i < 0 || i >= int64(r.count) || r.latencies[i] != 0 {
		return
	}
	r.latencies[i] = max(now.Sub(r.scheduled(int(i))), 1)
	r.received++
	if r.latencies[i] < r.maxP99 {
		r.onTime++
	}
}

func (r *recorder) consumed() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.received
}

// exceeded reports whether more than 1% of the trial's records have already missed maxP99, including records that have
// not been sent or received yet.
func (r *recorder) exceeded(now time.Time) bool {
	if r.maxP99 <= 0 {
		return false
	}
	overdue := min(r.count, int(float64(now.Sub(r.begin)-r.maxP99)/r.interval))
	r.mu.Lock()
	defer r.mu.Unlock()
	return overdue-r.onTime > r.count/100
}

// result summarizes the first sent records, all of which must have been received.
func (r *recorder) result(sent int) Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	res := Result{Records: sent}
	if sent > 0 {
		sorted := slices.Sorted(slices.Values(r.latencies[:sent]))
		res.P50, res.P99 = sorted[sent/2], sorted[sent-1-sent/100]
	}
	res.Sustained = sent == r.count && res.P99 < r.maxP99
	return res
}

// StallTimeout is the time allowed for clients to connect, or for a run's records to arrive after its end.
const StallTimeout = 3 * time.Minute
