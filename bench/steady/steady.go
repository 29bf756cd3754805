package steady

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/figures"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/workload"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// The steady load. Its segments are small and its retention is short, so that half an hour has as much housekeeping as days would.
const (
	steadyPartitions = 24
	steadyRate       = 2000 // records per second
	steadyRetention  = 3 * time.Minute
	steadySample     = 15 * time.Second

	compactedPartitions = 6
	compactedRate       = 500 // records per second
	compactedKeys       = 20_000

	rereadInterval = time.Minute
)

// steadySeries is the result for one broker. The slices have a value for every steadySample.
type steadySeries struct {
	Broker                          string
	P99Ms, ResidentMiB, Descriptors []float64
	// These show that the housekeeping and the rereading took place.
	Expired, Reread, CompactedWritten, CompactedLeft int64
}

// Run implements `bench steady`.
func Run(args []string) error {
	o := options.New("steady")
	kafka := options.NewKafka(o.Flags)
	report := o.Flags.String("report", ".", "directory for steady.svg and steady.json")
	duration := o.Flags.Duration("duration", 30*time.Minute, "duration of the load on each broker")
	together := o.Flags.Bool("together", false, "run both brokers at the same time instead of one after the other")
	if err := o.Parse(args); err != nil {
		return err
	}
	version, err := brokers.KafkaVersion(kafka.Jars)
	if err != nil {
		return err
	}
	debug.SetGCPercent(400) // the clients share the CPUs with the brokers
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	runs, ctx := errgroup.WithContext(ctx)
	if !*together {
		runs.SetLimit(1)
	}
	series := []steadySeries{{Broker: "brolga (os)"}, {Broker: "Kafka " + version}}
	brolga := brokers.Brolga(o.Brolga, brokers.OS).With("schema.registry.listener=none")
	kinds := []brokers.Kind{brolga, brokers.Kafka(kafka.Jars, kafka.Logging)}
	for i, k := range kinds {
		runs.Go(func() error { return series[i].run(ctx, k, o.Dir, *duration) })
	}
	if err := runs.Wait(); err != nil {
		return err
	}
	for _, s := range series {
		fmt.Printf("%s: median p99 %.1f ms; %d records expired, %d reread; %d of %d left after compaction\n",
			s.Broker, figures.Median(s.P99Ms), s.Expired, s.Reread, s.CompactedLeft, s.CompactedWritten)
	}
	raw, err := json.Marshal(series)
	return errors.Join(err, os.MkdirAll(*report, 0o755),
		os.WriteFile(filepath.Join(*report, "steady.json"), append(raw, '\n'), 0o644),
		os.WriteFile(filepath.Join(*report, "steady.svg"), []byte(steadyChart(series)), 0o644))
}

func (s *steadySeries) run(ctx context.Context, k brokers.Kind, dir string, duration time.Duration) (err error) {
	b, err := k.WithSharedSettings(1).With("log.retention.check.interval.ms=10000").Start(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr), kgo.ProducerLinger(10*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if err := errors.Join(b.AwaitListening(), createSteadyTopics(ctx, admin)); err != nil {
		return err
	}
	clients, err := workload.Connect(ctx, workload.Config{Brokers: []string{b.Addr}, Topic: "events", Partitions: steadyPartitions,
		Linger: 10 * time.Millisecond, Compression: kgo.Lz4Compression()})
	if err != nil {
		return err
	}
	defer clients.Close()

	load, loadCtx := errgroup.WithContext(ctx)
	measured := make(chan struct{})
	load.Go(func() error { return s.writeCompacted(loadCtx, client, measured) })
	load.Go(func() error {
		for sched.SleepUnless(measured, rereadInterval) {
			n, err := countRecords(loadCtx, admin, b.Addr, "events")
			if err != nil {
				return err
			}
			s.Reread += n
		}
		return nil
	})
	load.Go(func() error {
		defer close(measured)
		return s.sample(loadCtx, b, clients, duration)
	})
	if err := load.Wait(); err != nil {
		return fmt.Errorf("%s: %w", s.Broker, err)
	}
	starts, err := admin.ListStartOffsets(ctx, "events")
	starts.Each(func(o kadm.ListedOffset) { s.Expired += o.Offset })
	left, countErr := countRecords(ctx, admin, b.Addr, "state")
	s.CompactedLeft = left
	return errors.Join(err, countErr)
}

func createSteadyTopics(ctx context.Context, admin *kadm.Client) error {
	events := map[string]*string{"segment.bytes": new("2097152"), "retention.ms": new(strconv.FormatInt(steadyRetention.Milliseconds(), 10))}
	state := map[string]*string{"segment.bytes": new("1048576"), "cleanup.policy": new("compact")}
	err := waittest.Poll(ctx, workload.StallTimeout, 250*time.Millisecond, func() error { // the broker may not have registered yet
		_, err := admin.CreateTopic(ctx, steadyPartitions, 1, events, "events")
		return err
	})
	if err == nil {
		_, err = admin.CreateTopic(ctx, compactedPartitions, 1, state, "state")
	}
	return err
}

func (s *steadySeries) sample(ctx context.Context, b *brokers.Cluster, clients *workload.Clients, duration time.Duration) error {
	for range duration / steadySample {
		result, err := clients.Run(ctx, workload.Trial{Rate: steadyRate, Duration: steadySample})
		resident, rssErr := b.RSS()
		descriptors, descriptorsErr := b.Descriptors()
		if err := errors.Join(err, rssErr, descriptorsErr); err != nil {
			return err
		}
		s.P99Ms = append(s.P99Ms, float64(result.P99.Microseconds()/100)/10)
		s.ResidentMiB = append(s.ResidentMiB, float64(resident>>20))
		s.Descriptors = append(s.Descriptors, float64(descriptors))
	}
	return nil
}

func (s *steadySeries) writeCompacted(ctx context.Context, client *kgo.Client, stop <-chan struct{}) error {
	const batchesPerSecond = 20
	var first kgo.FirstErrPromise
	for sched.SleepUnless(stop, time.Second/batchesPerSecond) {
		for range compactedRate / batchesPerSecond {
			var value []byte
			for len(value) < 200 {
				value = strconv.AppendUint(value, rand.Uint64(), 36)
			}
			key := strconv.AppendInt(nil, rand.Int64N(compactedKeys), 10)
			client.Produce(ctx, &kgo.Record{Topic: "state", Key: key, Value: value}, first.Promise())
			s.CompactedWritten++
		}
	}
	return first.Err()
}

// countRecords reads a topic from its start to its current end as fast as possible.
func countRecords(ctx context.Context, admin *kadm.Client, addr, topic string) (count int64, err error) {
	ends, err := admin.ListEndOffsets(ctx, topic)
	if err := errors.Join(err, ends.Error()); err != nil {
		return 0, err
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return 0, err
	}
	defer consumer.Close()
	for left := ends[topic]; len(left) > 0; {
		fetches := consumer.PollFetches(ctx)
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		fetches.EachRecord(func(r *kgo.Record) {
			count++
			if r.Offset+1 >= left[r.Partition].Offset {
				delete(left, r.Partition)
			}
		})
	}
	return count, nil
}
