package messages

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// RunE2ELatency runs kafka-e2e-latency, which measures how long single records take from
// producer to consumer.
func RunE2ELatency(env *process.Env, args []string) int {
	opts := newE2EOptions()
	args, err := namedArgs(env, args)
	if err != nil {
		return argparse.ArgsExitCode(env, err)
	}
	if opts.set, err = opts.parser.Parse(args); err != nil {
		return opts.parser.Stop(env, err)
	}

	plan, err := opts.plan(env, args)
	switch err.(type) {
	case nil:
	case *joptsimple.UsageError, *process.ExitError:
		return opts.parser.Stop(env, err)
	default:
		return env.FailCaused(err)
	}

	tool, err := openE2E(env, plan)
	if err != nil {
		return env.FailCaused(err)
	}
	defer tool.Close()

	if err := tool.run(); err != nil {
		if env.Stopped() != nil {
			return process.ExitCode(env.Stopped())
		}
		return env.FailCaused(err)
	}
	return 0
}

// e2eTool holds the state of one invocation of kafka-e2e-latency.
type e2eTool struct {
	*e2ePlan
	env      *process.Env
	consumer *connection.Client
	producer *connection.Client
	random   *java.Random
}

// openE2E creates the clients. Unlike Kafka's tool, it does not set the consumer's fetch.max.wait.ms to 0. A waiting
// fetch completes as soon as a record arrives, so the latency is the same without busy polling.
func openE2E(env *process.Env, plan *e2ePlan) (*e2eTool, error) {
	tool := &e2eTool{e2ePlan: plan, env: env, random: java.NewRandom(0)}
	plan.props["bootstrap.servers"] = plan.bootstrap

	consumerProps := connection.Props{}.Merge(plan.props)
	consumerProps["group.id"] = "test-group-" + strconv.FormatInt(env.Now().UnixMilli(), 10)
	consumerProps["auto.offset.reset"] = "latest"
	consumerProps.OrDefault("client.id", "consumer-"+consumerProps["group.id"]+"-1")
	consumerConf, err := newConsumerConfig(env, consumerProps)
	if err != nil {
		return nil, err
	}
	if tool.consumer, err = connection.New(env, "Consumer", consumerProps, consumerConf.opts...); err != nil {
		return nil, java.NotConstructed("consumer", err)
	}

	producerProps := connection.Props{}.Merge(plan.props)
	producerProps["linger.ms"] = "0"
	producerProps["acks"] = plan.acks
	producerProps["max.block.ms"] = strconv.FormatInt(math.MaxInt64, 10)
	producerProps.OrDefault("client.id", "producer-1")
	producerConf, err := newProducerConfig(producerProps)
	if err != nil {
		tool.consumer.Close()
		return nil, err
	}
	if tool.producer, err = connection.New(env, "Producer", producerProps, producerConf.opts...); err != nil {
		tool.consumer.Close()
		return nil, java.NotConstructed("producer", err)
	}
	return tool, nil
}

func (t *e2eTool) Close() {
	t.producer.Close()
	t.consumer.Close()
}

func (t *e2eTool) run() error {
	stopped := t.env.UntilStopped()
	if err := t.start(); err != nil {
		return err
	}

	latencies := make([]time.Duration, 0, t.records)
	total := time.Duration(0)
	for i := range t.records {
		record := t.newRecord()
		begin := t.env.Now()
		if err := t.producer.ProduceSync(stopped, record).FirstErr(); err != nil {
			return java.ExecutionFailed(t.producer.ProduceError(record, err))
		}

		fetches, err := t.poll()
		elapsed := t.env.Now().Sub(begin)
		if err != nil {
			return err
		}
		if err := checkReceived(record, fetches.Records()); err != nil {
			return err
		}

		if i%1000 == 0 {
			t.env.Outln(strconv.FormatInt(i, 10) + "\t" + java.Double(milliseconds(elapsed), 64))
			_ = t.env.Flush()
		}

		total += elapsed
		latencies = append(latencies, elapsed)
	}

	t.printResults(total, latencies)
	return nil
}

func milliseconds(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1000 / 1000 }

// start creates the topic if it does not exist, and moves the consumer to the end of its
// partitions.
func (t *e2eTool) start() error {
	admin := &adminclient.Client{Client: t.consumer, Timeout: adminclient.DefaultAPITimeout}
	partitions, err := partitionsOf(admin, t.topic)
	if err != nil {
		return err
	}

	if len(partitions) == 0 {
		if err := t.createTopic(admin); err != nil {
			return err
		}
		waiter := &topicWaiter{Client: t.consumer}
		if err := waiter.wait(t.env.UntilStopped(), t.topic); err != nil {
			return err
		}
		if partitions, err = partitionsOf(admin, t.topic); err != nil {
			return err
		}
	}

	ends, err := admin.ListOffsets(partitions, adminclient.LatestOffset)
	if err != nil {
		return err
	}
	at := map[int32]kgo.Offset{}
	for _, tp := range partitions {
		if err := ends[tp].Err; err != nil {
			return err
		}
		at[tp.Partition] = kgo.NewOffset().At(ends[tp].Offset)
	}

	t.consumer.AddConsumePartitions(map[string]map[int32]kgo.Offset{t.topic: at})
	return nil
}

// partitionsOf returns the partitions of a topic, or none if the topic does not exist.
func partitionsOf(admin *adminclient.Client, topic string) ([]clusterinfo.TopicPartition, error) {
	resp, err := admin.Metadata("listTopics", nil) // nil requests all topics
	if err != nil {
		return nil, err
	}

	var partitions []clusterinfo.TopicPartition
	for _, t := range resp.Topics {
		if t.Topic == nil || *t.Topic != topic {
			continue
		}
		for _, p := range t.Partitions {
			partitions = append(partitions, clusterinfo.TopicPartition{Topic: topic, Partition: p.Partition})
		}
	}
	return partitions, nil
}

func (t *e2eTool) createTopic(admin *adminclient.Client) error {
	t.env.Outf("Topic \"%s\" does not exist. Will create topic with 1 partition(s) and replication factor = 1\n", t.topic)
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = t.topic, 1, 1
	if err := admin.CreateTopic(topic); err != nil {
		t.env.Outf("Creation of topic %s failed\n", t.topic)
		failed := java.ExecutionFailed(err)
		return &java.Exception{Class: "java.lang.RuntimeException", Text: java.ExceptionLine(failed), Cause: failed}
	}
	return nil
}

// newRecord returns the next record to send. Its key is empty, not null, if the key size is 0.
func (t *e2eTool) newRecord() *kgo.Record {
	r := &kgo.Record{Topic: t.topic, Key: t.letters(t.keySize), Value: t.letters(t.recordSize)}
	for range t.headers {
		h := kgo.RecordHeader{Key: string(t.letters(t.headerKeySize))}
		if t.headerSize >= 0 {
			h.Value = t.letters(t.headerSize)
		}
		r.Headers = append(r.Headers, h)
	}
	return r
}

// letters returns a random letter, repeated size times.
func (t *e2eTool) letters(size int64) []byte {
	return bytes.Repeat([]byte{byte('A' + t.random.Intn(26))}, int(size))
}

const e2ePollTimeout = time.Minute

// poll waits for at least one record.
func (t *e2eTool) poll() (kgo.Fetches, error) {
	ctx, cancel := context.WithTimeout(t.env.UntilStopped(), e2ePollTimeout)
	defer cancel()
	for {
		fetches := t.consumer.PollFetches(ctx)
		switch err := pollError(fetches); {
		case fetches.NumRecords() > 0:
			return fetches, nil
		case err != nil:
			return nil, err
		case ctx.Err() != nil:
			return nil, java.RuntimeException("poll() timed out before finding a result (timeout:[60000ms])")
		}
	}
}

// checkReceived verifies that read, which must not be empty, consists of the record that was sent.
func checkReceived(sent *kgo.Record, read []*kgo.Record) error {
	received := read[0]
	switch {
	case !bytes.Equal(sent.Value, received.Value):
		return java.RuntimeException(fmt.Sprintf("The message value read [%s] did not match the message value sent [%s]", received.Value,
			sent.Value))
	case received.Key == nil:
		return java.RuntimeException("Expected message key but received null")
	case !bytes.Equal(sent.Key, received.Key):
		return java.RuntimeException(fmt.Sprintf("The message key read [%s] did not match the message key sent [%s]", received.Key, sent.Key))
	case len(received.Headers) == 0 && len(sent.Headers) > 0:
		return java.RuntimeException("Expected message headers but received none")
	case len(received.Headers) != len(sent.Headers):
		return java.RuntimeException("Header count mismatch between sent and received messages")
	}

	for i, h := range sent.Headers {
		if got := received.Headers[i]; got.Key != h.Key || !bytes.Equal(got.Value, h.Value) {
			return java.RuntimeException(fmt.Sprintf("The message header read [%s:%v] did not match the message header sent [%s:%v]",
				got.Key, got.Value, h.Key, h.Value))
		}
	}

	if len(read) != 1 {
		return java.RuntimeException(fmt.Sprintf("Only one result was expected during this test. We found [%d]", len(read)))
	}
	return nil
}

func (t *e2eTool) printResults(total time.Duration, latencies []time.Duration) {
	t.env.Outf("Avg latency: %s ms\n", java.Fixed(milliseconds(total)/float64(t.records), 4))

	slices.Sort(latencies)
	percentile := func(fraction float64) int64 { return latencies[int(float64(len(latencies))*fraction)].Milliseconds() }
	t.env.Outf("Percentiles: 50th = %d, 99th = %d, 99.9th = %d\n", percentile(0.5), percentile(0.99), percentile(0.999))
}
