package messages

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunVerifiableProducer runs kafka-verifiable-producer.
func RunVerifiableProducer(env *process.Env, args []string) int {
	p := newVerifiableProducerArgs()
	return argparse.Run(p.Parser, env, args, p.plan, runVerifiableProducer)
}

// verifiableProducer holds the state of one invocation of kafka-verifiable-producer.
type verifiableProducer struct {
	*verifiableProducerPlan
	env        *process.Env
	events     *eventWriter
	client     *connection.Client
	maxBlock   time.Duration
	maxRequest int64
	topicKnown bool // the topic has been seen at least once
	start      time.Time
	sent       int64
	acked      atomic.Int64
}

func runVerifiableProducer(env *process.Env, plan *verifiableProducerPlan) error {
	conf, err := newProducerConfig(plan.props)
	if err != nil {
		return err
	}
	producer := &verifiableProducer{
		verifiableProducerPlan: plan,
		env:                    env,
		events:                 &eventWriter{env: env},
		maxBlock:               conf.maxBlock,
		maxRequest:             conf.maxRequest,
		start:                  env.Now(),
	}

	opts := conf.opts
	if !plan.createTime.IsZero() {
		// Disable the delivery timeout: the library measures it from the record's timestamp, which
		// this tool sets to other values.
		opts = append(opts, kgo.RecordDeliveryTimeout(0))
	}
	if producer.client, err = connection.New(env, "Producer", plan.props, opts...); err != nil {
		return java.NotConstructed("producer", err)
	}

	// The final events are printed even if a signal has ended the run.
	err = producer.run()
	_ = producer.client.Flush(env.UntilGraceExpires()) // only fails if the context ends
	producer.client.Close()
	producer.events.write("shutdown_complete", nil)

	seconds := float64(env.Now().UnixMilli()-producer.start.UnixMilli()) / 1000
	producer.events.write("tool_data", struct {
		Sent             int64      `json:"sent"`
		Acked            int64      `json:"acked"`
		TargetThroughput int64      `json:"target_throughput"`
		AvgThroughput    jsonDouble `json:"avg_throughput"`
	}{producer.sent, producer.acked.Load(), producer.perSecond, jsonDouble(float64(producer.acked.Load()) / seconds)})
	return err
}

func (p *verifiableProducer) run() error {
	stopped := p.env.UntilStopped()
	p.events.write("startup_complete", nil)

	pace := newThrottle(p.env, float64(p.perSecond))
	for i := int64(0); p.maxMessages < 0 || i < p.maxMessages; i++ {
		if stopped.Err() != nil {
			return p.env.Stopped()
		}

		now := p.env.Now()
		p.send(i, now)
		if err := pace.wait(); err != nil {
			return err
		}
	}
	return nil
}

// send produces the i-th record without waiting for the result, which is printed as an event.
func (p *verifiableProducer) send(i int64, now time.Time) {
	record := &kgo.Record{Topic: p.topic, Value: strconv.AppendInt([]byte(p.prefix), i, 10)}
	if p.repeatingKeys > 0 {
		record.Key = strconv.AppendInt(nil, i%p.repeatingKeys, 10)
	}
	if !p.createTime.IsZero() {
		record.Timestamp = p.createTime
		// Like Kafka's tool, increase the timestamp with each record by the time since the start.
		p.createTime = p.createTime.Add(now.Sub(p.start))
	}

	p.sent++
	err := checkRecordSize(record, p.maxRequest)
	if err == nil {
		err = p.awaitTopic()
	}
	if err != nil {
		p.reportFailure(record, err)
		return
	}

	p.client.Produce(context.Background(), record, func(r *kgo.Record, err error) {
		if err != nil {
			p.reportFailure(r, p.client.ProduceError(r, err))
			return
		}

		p.acked.Add(1)
		offset := r.Offset
		if p.props["acks"] == "0" {
			offset = -1 // the offset is unknown with acks=0
		}
		p.events.write("producer_send_success", sentEvent{jsonText{r.Key}, jsonText{r.Value}, offset, r.Topic, r.Partition})
	})
}

type sentEvent struct {
	Key       jsonText `json:"key"`
	Value     jsonText `json:"value"`
	Offset    int64    `json:"offset"`
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
}

// awaitTopic waits for the topic's metadata, as Java's send does.
func (p *verifiableProducer) awaitTopic() error {
	if p.topicKnown {
		return nil
	}

	ctx, cancel := context.WithTimeout(p.env.UntilStopped(), p.maxBlock)
	defer cancel()
	err := (&topicWaiter{Client: p.client, create: true}).wait(ctx, p.topic)
	if err != nil && ctx.Err() != nil {
		err = java.TimedOut("Topic " + p.topic + " not present in metadata after " + strconv.FormatInt(p.maxBlock.Milliseconds(), 10) + " ms.")
	}
	p.topicKnown = err == nil
	return err
}

func (p *verifiableProducer) reportFailure(r *kgo.Record, err error) {
	p.events.write("producer_send_error", struct {
		Topic     string   `json:"topic"`
		Key       jsonText `json:"key"`
		Value     jsonText `json:"value"`
		Exception string   `json:"exception"`
		Message   string   `json:"message"`
	}{r.Topic, jsonText{r.Key}, jsonText{r.Value}, "class " + java.ExceptionClass(err), err.Error()})
}
