package messages

import (
	"context"
	"errors"
	"regexp"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunConsumerPerf runs kafka-consumer-perf-test.
func RunConsumerPerf(env *process.Env, args []string) int {
	opts := newConsumerPerfOptions(env)
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	if !opts.set.Has(opts.hideHeader) {
		printConsumerPerfHeader(env, opts.set.Has(opts.details))
	}

	perf, err := openConsumerPerf(env, opts)
	if err == nil {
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

func printConsumerPerfHeader(env *process.Env, details bool) {
	first := "start.time, end.time"
	if details {
		first = "time, threadId"
	}
	env.Outln(first +
		", data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec")
}

// consumerPerf holds the state of one invocation of kafka-consumer-perf-test.
type consumerPerf struct {
	*consumerPerfPlan
	env          *process.Env
	conf         *consumerConfig
	client       *connection.Client
	metrics      *clientMetrics
	clientID     string
	printMetrics bool
	positions    *positions
	joining      *joinClock
}

// openConsumerPerf creates the client before validating the rest of the command line. Kafka's tool does the same, so
// both report the same error when there are several.
func openConsumerPerf(env *process.Env, opts *consumerPerfOptions) (*consumerPerf, error) {
	env.UntilStopped() // from here on, a signal lets the tool shut down by itself
	props, err := opts.props()
	if err != nil {
		return nil, err
	}

	perf := &consumerPerf{
		env:          env,
		clientID:     connection.ClientLabel("Consumer", props),
		positions:    newPositions(),
		joining:      newJoinClock(env),
		printMetrics: opts.set.Has(opts.printMetrics),
	}
	perf.metrics = newClientMetrics("consumer", props["client.id"])

	clientOpts, err := perf.clientOptions(opts, props)
	if err != nil {
		return nil, err
	}
	if perf.client, err = connection.New(env, "Consumer", props, clientOpts...); err != nil {
		return nil, java.NotConstructed("consumer", err)
	}

	if perf.consumerPerfPlan, err = opts.plan(); err != nil {
		perf.client.Close()
		return nil, err
	}
	return perf, nil
}

// clientOptions sets c.conf and returns the options for the client.
func (c *consumerPerf) clientOptions(opts *consumerPerfOptions, props connection.Props) ([]kgo.Opt, error) {
	var err error
	if c.conf, err = newConsumerConfig(c.env, props); err != nil {
		return nil, err
	}
	group, err := groupOptions(props)
	if err != nil {
		return nil, err
	}
	topics, err := opts.subscription()
	if err != nil {
		return nil, err
	}

	clientOpts := append(append(c.conf.opts, group...), topics...)
	return append(clientOpts, kgo.WithHooks(c.metrics), kgo.OnPartitionsAssigned(c.onAssigned),
		kgo.OnPartitionsRevoked(c.onRevoked), kgo.OnPartitionsLost(c.onLost)), nil
}

// subscription returns the client options for --topic or --include.
func (o *consumerPerfOptions) subscription() ([]kgo.Opt, error) {
	topic, err := o.set.Value(o.topic)
	if err != nil {
		return nil, err
	}
	if o.set.Has(o.topic) {
		return []kgo.Opt{kgo.ConsumeTopics(topic)}, nil
	}

	include, err := o.set.Value(o.include)
	if err != nil {
		return nil, err
	}
	if _, err := regexp.Compile(include); err != nil {
		return nil, &java.Exception{Class: "java.util.regex.PatternSyntaxException", Text: err.Error()}
	}
	return []kgo.Opt{kgo.ConsumeRegex(), kgo.ConsumeTopics("^(?:" + include + ")$")}, nil
}

func (c *consumerPerf) onAssigned(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	c.joining.assigned(partitions)
}

func (c *consumerPerf) onRevoked(ctx context.Context, cl *kgo.Client, partitions map[string][]int32) {
	if c.conf.autoCommit {
		// c.client may not be set yet, so its name is rebuilt here.
		c.positions.commit(ctx, cl, c.env, "[Consumer clientId="+c.clientID+"]")
	}
	c.onLost(ctx, cl, partitions)
}

func (c *consumerPerf) onLost(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	c.positions.forget(partitions)
	c.joining.revoked(partitions)
}

func (c *consumerPerf) run() error {
	report := newConsumerPerfReport(c.env, c.consumerPerfPlan, c.joining)
	err := c.consume(report)
	end := c.env.Now() // closing the client is not part of the measurement
	if err == nil && report.records < c.numRecords {
		report.warnAboutTimeout()
	}

	c.close()
	if err != nil {
		return err
	}

	if !c.details {
		report.printTotal(end)
	}
	if c.printMetrics {
		c.metrics.print(c.env)
	}
	return nil
}

// pollTimeout limits one poll of the performance and verifiable consumers.
const pollTimeout = 100 * time.Millisecond

// consume polls until it has enough records or times out waiting for more.
func (c *consumerPerf) consume(report *consumerPerfReport) error {
	now := c.env.Now()
	idleSince, lastCommit := now, now

	for report.records < c.numRecords && now.Sub(idleSince).Milliseconds() <= c.timeoutMs {
		ctx, cancel := context.WithTimeout(c.env.UntilStopped(), pollTimeout)
		fetches := c.client.PollRecords(ctx, c.conf.pollRecords)
		cancel()
		if err := c.env.Stopped(); err != nil {
			return err
		}

		now = c.env.Now()
		if c.count(fetches, report, now) {
			idleSince = now
		} else if err := pollError(fetches); err != nil {
			return err
		}

		if c.conf.autoCommit && now.Sub(lastCommit) >= c.conf.commitInterval {
			c.positions.commit(c.env.UntilGraceExpires(), c.client.Client, c.env, c.client.Name)
			lastCommit = now
		}
		c.client.AllowRebalance()
	}
	return nil
}

// count adds the records of a poll and reports whether there were any.
func (c *consumerPerf) count(fetches kgo.Fetches, report *consumerPerfReport, now time.Time) bool {
	found := false
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		if len(p.Records) == 0 {
			return
		}
		found = true
		for _, r := range p.Records {
			report.record(len(r.Key)+len(r.Value), now)
		}
		c.positions.advance(p.Records[len(p.Records)-1])
	})
	return found
}

// close commits the positions if auto-commit is enabled, and closes the client.
func (c *consumerPerf) close() {
	if c.conf.autoCommit {
		ctx, cancel := context.WithTimeout(c.env.UntilGraceExpires(), 5*time.Second)
		c.positions.commit(ctx, c.client.Client, c.env, c.client.Name)
		cancel()
	}
	c.client.Close()
}
