package messages

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunProducerPerf runs kafka-producer-perf-test.
func RunProducerPerf(env *process.Env, args []string) int {
	p := newProducerPerfArgs()
	return argparse.Run(p.Parser, env, args, p.plan, runProducerPerf)
}

func runProducerPerf(env *process.Env, plan *producerPerfPlan) error {
	conf, err := newProducerConfig(plan.props)
	if err != nil {
		return err
	}

	metrics := newClientMetrics("producer", plan.props["client.id"])
	opts := append(conf.opts, kgo.WithHooks(metrics), kgo.MaxBufferedRecords(1<<20))
	if plan.transactionalID != "" {
		opts = append(opts, kgo.TransactionalID(plan.transactionalID))
	}
	client, err := connection.New(env, "Producer", plan.props, opts...)
	if err != nil {
		return err
	}
	defer client.Close()

	perf := &producerPerf{env: env, producerPerfPlan: plan, client: client, maxBlock: conf.maxBlock, maxRequestBytes: conf.maxRequest}
	if err := perf.send(); err != nil {
		return err
	}
	if err := client.Flush(env.UntilGraceExpires()); err != nil {
		return err
	}

	perf.stats.printTotal()
	if perf.steadyStats != nil {
		perf.steadyStats.printTotal()
	}
	if plan.printMetrics {
		metrics.print(env)
	}
	return nil
}

// producerPerf holds the state of one invocation of kafka-producer-perf-test.
type producerPerf struct {
	*producerPerfPlan
	env             *process.Env
	client          *connection.Client
	maxBlock        time.Duration
	maxRequestBytes int64
	stats           *perfStats
	steadyStats     *perfStats // after the warmup
}

func (p *producerPerf) send() error {
	stopped := p.env.UntilStopped()
	if err := p.awaitTopic(stopped); err != nil {
		return cmp.Or(p.env.Stopped(), err)
	}

	if p.warmupRecords > 0 {
		p.env.Outf("Warmup first %d records. Steady state results will print after the complete test summary.\n", p.warmupRecords)
	}

	p.stats = newPerfStats(p.env, p.numRecords, p.interval, false)
	pace := newThrottle(p.env, p.perSecond)
	txn := &perfTransaction{producerPerf: p}
	for i := range p.numRecords {
		if stopped.Err() != nil {
			return p.env.Stopped()
		}

		if err := txn.begin(); err != nil {
			return err
		}
		now := p.env.Now()
		p.sendOne(i, now)
		if err := txn.commitIfDue(now); err != nil {
			return err
		}

		if err := pace.wait(); err != nil {
			return err
		}
	}

	return txn.commit()
}

// awaitTopic waits for the topic's metadata, as Java's first send does.
func (p *producerPerf) awaitTopic(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, p.maxBlock)
	defer cancel()
	err := (&topicWaiter{Client: p.client, create: true}).wait(ctx, p.topic)
	if err != nil && ctx.Err() != nil {
		return java.TimedOut("Topic " + p.topic + " not present in metadata after " + strconv.FormatInt(p.maxBlock.Milliseconds(), 10) + " ms.")
	}
	return err
}

// sendOne produces the i-th record without waiting for the result. now is the start of its latency. An error is printed and does
// not end the test.
func (p *producerPerf) sendOne(i int64, now time.Time) {
	if p.warmupRecords > 0 && i == p.warmupRecords {
		p.steadyStats = newPerfStats(p.env, p.numRecords-p.warmupRecords, p.interval, true)
		p.stats.stopReports()
	}

	// The callback runs on another goroutine. With these copies, a warmup record that is acknowledged late does not count as steady
	// state.
	stats, steady := p.stats, p.steadyStats
	value := p.payload(i)
	record := &kgo.Record{Topic: p.topic, Key: p.key(i), Value: value}
	if err := checkRecordSize(record, p.maxRequestBytes); err != nil {
		p.env.Errln(java.ExceptionLine(err))
		return
	}

	p.client.Produce(context.Background(), record, func(r *kgo.Record, err error) {
		if err != nil {
			p.env.Errln(java.ExceptionLine(p.client.ProduceError(r, err)))
			return
		}
		done := p.env.Now()
		latencyMs := done.Sub(now).Milliseconds()
		stats.record(latencyMs, len(value), done)
		if steady != nil {
			steady.record(latencyMs, len(value), done)
		}
	})
}

// perfTransaction commits the records sent within a given duration as one transaction. Without
// transactions it does nothing.
type perfTransaction struct {
	*producerPerf
	open  bool
	since time.Time
}

func (t *perfTransaction) begin() error {
	if t.transactionDuration == 0 || t.open {
		return nil
	}
	t.open, t.since = true, t.env.Now()
	return t.client.BeginTransaction()
}

func (t *perfTransaction) commitIfDue(now time.Time) error {
	if t.transactionDuration == 0 || now.Sub(t.since) < t.transactionDuration {
		return nil
	}
	return t.commit()
}

func (t *perfTransaction) commit() error {
	if !t.open {
		return nil
	}

	t.open = false
	// The library's EndTransaction does not flush.
	if err := t.client.Flush(t.env.UntilGraceExpires()); err != nil {
		return err
	}
	if err := t.client.EndTransaction(t.env.UntilGraceExpires(), kgo.TryCommit); err != nil {
		if known, ok := java.AsBrokerError(err); ok {
			return known
		}
		return err
	}
	return nil
}
