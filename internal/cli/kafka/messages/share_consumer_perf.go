package messages

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunShareConsumerPerf runs kafka-share-consumer-perf-test.
func RunShareConsumerPerf(env *process.Env, args []string) int {
	opts := newSharePerfOptions()
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	if !opts.set.Has(opts.hideHeader) {
		env.Outln("start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms")
	}

	perf, err := openSharePerf(env, opts)
	if err == nil {
		defer perf.close()
		err = perf.run()
	}

	var exit *process.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exit):
		return exit.Code
	}
	return env.FailCaused(err)
}

// sharePerf holds the state of one invocation of kafka-share-consumer-perf-test.
type sharePerf struct {
	*consumerPerfPlan
	env           *process.Env
	consumers     []*sharePerfConsumer
	consumerStats bool
	printMetrics  bool
	totalRecords  atomic.Int64 // of all consumers
}

// sharePerfConsumer is one of the consumers that share the load.
type sharePerfConsumer struct {
	*sharePerf
	number         int // starts at 1
	id             string
	client         *connection.Client
	metrics        *clientMetrics
	records, bytes int64
}

func openSharePerf(env *process.Env, opts *sharePerfOptions) (*sharePerf, error) {
	env.UntilStopped() // from here on, a signal lets the tool shut down by itself
	perf := &sharePerf{env: env, consumerStats: opts.set.Has(opts.consumerStats), printMetrics: opts.set.Has(opts.printMetrics)}
	threads, err := opts.set.Number(opts.threads)
	if err != nil {
		return nil, err
	}
	props, err := opts.props()
	if err != nil {
		return nil, err
	}
	topic, err := opts.set.Value(opts.topic)
	if err != nil {
		return nil, err
	}

	for i := range int(threads) {
		consumerProps := maps.Clone(props)
		if threads > 1 {
			consumerProps["client.id"] += "-" + strconv.Itoa(i+1)
		}
		if err = perf.addConsumer(consumerProps, topic); err != nil {
			break
		}
	}

	// The remaining options are parsed after the clients have been created, as in openConsumerPerf.
	if err == nil {
		perf.consumerPerfPlan, err = opts.plan()
	}
	if err != nil {
		perf.close()
		return nil, err
	}
	return perf, nil
}

// addConsumer creates a consumer with its own client.
func (s *sharePerf) addConsumer(props connection.Props, topic string) error {
	c := &sharePerfConsumer{
		sharePerf: s,
		number:    len(s.consumers) + 1,
		id:        props["client.id"],
		metrics:   newClientMetrics("consumer", props["client.id"]),
	}
	opts, err := shareOptions(props)
	if err == nil {
		c.client, err = connection.New(s.env, "ShareConsumer", props, append(opts, kgo.ConsumeTopics(topic), kgo.WithHooks(c.metrics))...)
	}
	if err != nil {
		return shareNotConstructed(err)
	}
	s.consumers = append(s.consumers, c)
	return nil
}

func (s *sharePerf) close() {
	for _, c := range s.consumers {
		c.client.Close()
	}
}

func (s *sharePerf) run() error {
	start := s.env.Now()

	failed := make([]error, len(s.consumers))
	var all sync.WaitGroup
	for i, c := range s.consumers {
		all.Go(func() { failed[i] = c.consume() })
	}
	all.Wait()
	end := s.env.Now()
	if err := errors.Join(failed...); err != nil {
		return err
	}

	bytes := int64(0)
	for _, c := range s.consumers {
		bytes += c.bytes
		if s.consumerStats {
			s.env.Outf("Share consumer %d having client id %s consumption metrics- %s\n", c.number, c.id, s.totals(start, end, c.bytes, c.records))
		}
	}
	if s.totalRecords.Load() < s.numRecords {
		s.env.Outf("WARNING: Exiting before consuming the expected number of records: timeout (%d ms) exceeded. "+
			"You can use the --timeout option to increase the timeout.\n", s.timeoutMs)
	}

	for _, c := range s.consumers {
		if err := c.client.FlushAcks(s.env.UntilGraceExpires()); err != nil {
			return err
		}
	}

	s.env.Outln(s.totals(start, end, bytes, s.totalRecords.Load()))
	if s.printMetrics {
		for _, c := range s.consumers {
			c.metrics.print(s.env)
		}
	}
	return nil
}

// totals returns a line of results, with the columns of the header.
func (s *sharePerf) totals(start, end time.Time, bytes, records int64) string {
	ms := end.UnixMilli() - start.UnixMilli()
	mb, seconds := float64(bytes)/bytesPerMB, float64(ms)/1000
	return s.dates.Format(start) + ", " + s.dates.Format(end) + ", " + java.Fixed(mb, 4) + ", " + java.Fixed(mb/seconds, 4) + ", " +
		java.Fixed(float64(records)/seconds, 4) + ", " + strconv.FormatInt(records, 10) + ", " + strconv.FormatInt(ms, 10)
}

// consume polls until the consumers together have enough records, or it times out waiting for more.
func (c *sharePerfConsumer) consume() error {
	now := c.env.Now()
	idleSince, lastReport := now, now
	var lastRecords, lastBytes int64

	for c.totalRecords.Load() < c.numRecords && now.Sub(idleSince).Milliseconds() <= c.timeoutMs {
		ctx, cancel := context.WithTimeout(c.env.UntilStopped(), pollTimeout)
		fetches := c.client.PollFetches(ctx)
		cancel()
		if err := c.env.Stopped(); err != nil {
			return err
		}

		now = c.env.Now()
		if fetches.NumRecords() == 0 {
			if err := pollError(fetches); err != nil {
				return err
			}
			continue
		}

		idleSince = now
		fetches.EachRecord(func(r *kgo.Record) {
			c.records++
			c.bytes += int64(len(r.Key) + len(r.Value))
		})
		c.client.MarkAcks(kgo.AckAccept) // without records, it applies to all unacknowledged ones
		c.totalRecords.Add(int64(fetches.NumRecords()))

		if now.Sub(lastReport).Milliseconds() < c.intervalMs {
			continue
		}
		if c.details {
			c.env.Outf("%s for share consumer %d\n", c.window(lastReport, now, lastBytes, lastRecords), c.number)
			_ = c.env.Flush()
		}
		lastReport, lastRecords, lastBytes = now, c.records, c.bytes
	}
	return nil
}

// window returns a line for --show-detailed-stats, with the totals and the rates since the previous line.
func (c *sharePerfConsumer) window(since, now time.Time, lastBytes, lastRecords int64) string {
	ms := now.UnixMilli() - since.UnixMilli()
	perSecond := func(n float64) string { return java.Fixed(1000*n/float64(ms), 4) }
	return c.dates.Format(since) + ", " + c.dates.Format(now) + ", " + java.Fixed(float64(c.bytes)/bytesPerMB, 4) + ", " +
		perSecond(float64(c.bytes-lastBytes)/bytesPerMB) + ", " + perSecond(float64(c.records-lastRecords)) + ", " +
		strconv.FormatInt(c.records, 10) + ", " + strconv.FormatInt(ms, 10)
}
