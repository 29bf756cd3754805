package compare

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/perftools"
)

// uncompressed is a value of the producer's compression.type.
const uncompressed = "none"

// flushSlowdown is roughly how much slower Kafka is with flush.messages=1. Those runs have that many times fewer records.
const flushSlowdown = 10

// useProducer returns the work of kafka-producer-perf-test.
func (c *config) useProducer(compression string) useFunc {
	return func(ctx context.Context, process string, f func(runner) error) error {
		k, err := c.kind(process)
		if err := errors.Join(err, require("java"), c.tools.Prepare(c.Dir)); err != nil {
			return err
		}

		return c.tools.OnItsCore(k).WithPartitions(c.partitions).Use(c.Dir, func(b *brokers.Cluster) error {
			run := func(broker string) (sample, error) { return c.produce(ctx, b, broker, compression) }
			if process == kafka {
				if err := c.warmUp(b, run); err != nil {
					return fmt.Errorf("failed to warm up Kafka: %w", err)
				}
			}
			return f(run)
		})
	}
}

// warmUp runs both variants of Kafka at least once, because the JVM compiles only the code that has run.
func (c *config) warmUp(b *brokers.Cluster, run runner) error {
	// On one core, compiling takes several times longer unless it has priority over serving requests.
	b.ReniceCompilers(-5)
	defer b.ReniceCompilers(0)

	end := time.Now().Add(c.warm)
	for broker := kafkaFlush; ; broker = kafka {
		s, err := run(broker)
		if err != nil {
			return err
		}
		printRun("warm-up", broker, s)
		if broker == kafka && time.Now().After(end) {
			return nil
		}
	}
}

// produce fills the empty topic and empties it again.
func (c *config) produce(ctx context.Context, b *brokers.Cluster, broker, compression string) (sample, error) {
	tools := *c.tools
	if broker == kafkaFlush {
		tools.Records = max(1, tools.Records/flushSlowdown)
		if err := flushEachMessage(ctx, b); err != nil {
			return nil, err
		}
	}

	// brolga's CPU time is complete only after its last background flush. Just the uncompressed row has a target for it.
	measuresCPU := compression == uncompressed
	var settle time.Duration
	if measuresCPU && processOf(broker) != kafka {
		settle = perftools.SettleTime
	}
	rate, cpuMicros, err := tools.MeasureProducer(ctx, b, compression, settle)
	if err != nil {
		return nil, err
	}

	s := sample{recordRate: rate}
	if measuresCPU {
		s[cpuPerRecord] = cpuMicros
	}
	return s, empty(b)
}

// flushEachMessage sets flush.messages=1 until the topic is recreated.
func flushEachMessage(ctx context.Context, b *brokers.Cluster) error {
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return err
	}
	defer admin.Close()

	responses, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "flush.messages", Value: new("1")}}, load.Topic)
	for _, response := range responses {
		err = errors.Join(err, response.Err)
	}
	return err
}

// empty recreates the topic and syncs the file system, so that the next broker's syncs do not pay for the deletion.
func empty(b *brokers.Cluster) error {
	if err := b.RecreateTopic(); err != nil {
		return err
	}
	return machine.SyncFileSystem(b.Dir)
}
