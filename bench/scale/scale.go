package scale

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

const (
	perTopic         = 1000 // partitions
	scaleNodes       = 3
	scaleDescriptors = 4096
	scaleStepTimeout = 15 * time.Minute
	// scalePoll is long, because asking about every partition is a load of its own.
	scalePoll = 2 * time.Second
	// slowestProbeWrite is the target, except during a failover.
	slowestProbeWrite = time.Second
)

// scaleRun is a cluster with many partitions in the topics wide-0, wide-1 and so on.
type scaleRun struct {
	*brokers.Cluster
	client   *kgo.Client
	admin    *kadm.Client
	topics   []string
	replicas int
}

// Run implements `bench scale`.
func Run(args []string) (err error) {
	o := options.New("scale")
	total := o.Flags.Int("partitions", 50_000, "number of partitions, in multiples of 1,000")
	replicas := o.Flags.Int("replicas", scaleNodes, "replication factor")
	durability := o.Flags.String("durability", string(brokers.OS), "the brokers' log.durability")
	if err := o.Parse(args); err != nil {
		return err
	}
	fmt.Printf("log.durability=%s\n", *durability)
	k := brokers.Brolga(o.Brolga, brokers.Durability(*durability)).WithSharedSettings(scaleNodes).
		With("log.retention.check.interval.ms=5000", "log.initial.task.delay.ms=0")
	b, err := k.WithDescriptors(scaleDescriptors).Start(o.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	if err := b.AwaitReady(); err != nil {
		return err
	}
	s := &scaleRun{Cluster: b, replicas: *replicas}
	for i := range *total / perTopic {
		s.topics = append(s.topics, fmt.Sprint("wide-", i))
	}
	s.client, err = kgo.NewClient(kgo.SeedBrokers(b.Addr), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.MaxBufferedRecords(5*perTopic))
	if err != nil {
		return err
	}
	defer s.client.Close()
	s.admin = kadm.NewClient(s.client)
	return s.measure()
}

func (s *scaleRun) measure() error {
	p, err := startProbe(s.Addr)
	if err != nil {
		return err
	}
	defer p.stop()
	const last = scaleNodes - 1
	fmt.Printf("%d partitions with %d replicas on %d nodes, with %d descriptors each\n\n", len(s.topics)*perTopic, s.replicas, scaleNodes,
		scaleDescriptors)
	fmt.Println("| Operation | Duration, s | Slowest write of the probe, s | Target |\n|---|---|---|---|")
	for _, step := range []struct {
		name     string
		failover bool
		run      func(context.Context) error
	}{
		{"Create", false, s.create},
		{"Write to every partition", false, s.write},
		{"Kill a node", true, func(ctx context.Context) error { return s.stopNode(ctx, last, syscall.SIGKILL) }},
		{"Restart it, until it is in sync", false, func(ctx context.Context) error { return s.startNode(ctx, last) }},
		{"Shut down another node", true, func(ctx context.Context) error { return s.stopNode(ctx, last-1, syscall.SIGTERM) }},
		{"Restart it, until it is in sync", false, func(ctx context.Context) error { return s.startNode(ctx, last-1) }},
		{"Expire the records of a tenth", false, s.expire},
		{"Delete", false, s.delete},
	} {
		ctx, cancel := context.WithTimeout(context.Background(), scaleStepTimeout)
		begin := time.Now()
		err := step.run(ctx)
		cancel()
		took := time.Since(begin)
		slowest, probeErr := p.take()
		if err := errors.Join(err, probeErr); err != nil {
			return fmt.Errorf("%s: %w\n%s", step.name, err, s.LogTail())
		}
		verdict := "< 1, met"
		switch {
		case step.failover:
			verdict = "None, because it is a failover"
		case slowest >= slowestProbeWrite:
			verdict = "< 1, **missed**"
		}
		fmt.Printf("| %s | %.0f | %.2f | %s |\n", step.name, took.Seconds(), slowest.Seconds(), verdict)
	}
	return nil
}

func (s *scaleRun) create(ctx context.Context) error {
	for _, topic := range s.topics {
		if _, err := s.admin.CreateTopic(ctx, perTopic, int16(s.replicas), nil, topic); err != nil {
			return err
		}
	}
	return s.awaitPartitions(ctx, s.inSync)
}

func (s *scaleRun) inSync(p kadm.PartitionDetail) bool {
	return p.Leader >= 0 && len(p.ISR) == s.replicas
}

// awaitPartitions waits until every partition of the wide topics satisfies ok.
func (s *scaleRun) awaitPartitions(ctx context.Context, ok func(kadm.PartitionDetail) bool) error {
	return waittest.Poll(ctx, scaleStepTimeout, scalePoll, func() error {
		m, err := s.admin.Metadata(ctx, s.topics...)
		left := len(s.topics) * perTopic
		m.Topics.EachPartition(func(p kadm.PartitionDetail) {
			if ok(p) {
				left--
			}
		})
		if err == nil && left > 0 {
			err = fmt.Errorf("%d partitions are not ready", left)
		}
		return err
	})
}

func (s *scaleRun) write(ctx context.Context) error {
	var first kgo.FirstErrPromise
	for _, topic := range s.topics {
		for partition := range int32(perTopic) {
			s.client.Produce(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: make([]byte, 100)}, first.Promise())
		}
	}
	return first.Err()
}

func (s *scaleRun) stopNode(ctx context.Context, i int, signal syscall.Signal) error {
	if err := s.TerminateNode(i, signal); err != nil {
		return err
	}
	return s.awaitPartitions(ctx, func(p kadm.PartitionDetail) bool { return p.Leader != int32(i+1) })
}

func (s *scaleRun) startNode(ctx context.Context, i int) error {
	if err := s.StartNode(i); err != nil {
		return err
	}
	return s.awaitPartitions(ctx, s.inSync)
}

// expire leaves out most topics, because emptying a partition takes several syncs, and a broker empties one at a time.
func (s *scaleRun) expire(ctx context.Context) error {
	topics := s.topics[:max(1, len(s.topics)/10)]
	responses, err := s.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: new("1")}}, topics...)
	for _, r := range responses {
		err = errors.Join(err, r.Err)
	}
	if err != nil {
		return err
	}
	return waittest.Poll(ctx, scaleStepTimeout, scalePoll, func() error {
		starts, err := s.admin.ListStartOffsets(ctx, topics...)
		left := len(topics) * perTopic
		starts.Each(func(o kadm.ListedOffset) {
			if o.Err == nil && o.Offset > 0 {
				left--
			}
		})
		if err == nil && left > 0 {
			err = fmt.Errorf("%d partitions still have their record", left)
		}
		return err
	})
}

func (s *scaleRun) delete(ctx context.Context) error {
	responses, err := s.admin.DeleteTopics(ctx, s.topics...)
	if err := errors.Join(err, responses.Error()); err != nil {
		return err
	}
	return waittest.Poll(ctx, scaleStepTimeout, scalePoll, func() error {
		for _, node := range s.Nodes {
			entries, err := os.ReadDir(node.Dir)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), "wide-") }) {
				return fmt.Errorf("%s still has partitions", node.Dir)
			}
		}
		return nil
	})
}

// probe keeps writing with acks=all to a topic of its own, which starts with a leader on every node.
type probe struct {
	client *kgo.Client
	stop   func()

	mu      sync.Mutex
	slowest time.Duration
	err     error
}

func startProbe(addr string) (*probe, error) {
	const topic, pause = "probe", 20 * time.Millisecond
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	p := &probe{client: client, stop: func() {
		cancel()
		client.Close()
		running.Wait()
	}}
	if _, err := kadm.NewClient(client).CreateTopic(ctx, scaleNodes, scaleNodes, nil, topic); err != nil {
		p.stop()
		return nil, err
	}
	p.write(ctx)
	if _, err := p.take(); err != nil {
		p.stop()
		return nil, err
	}
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(pause) {
			p.write(ctx)
		}
	})
	return p, nil
}

// write writes one record to each partition.
func (p *probe) write(ctx context.Context) {
	var records []*kgo.Record
	for partition := range int32(scaleNodes) {
		records = append(records, &kgo.Record{Partition: partition, Value: make([]byte, 100)})
	}
	p.mu.Lock() // so that take waits for a write in progress
	defer p.mu.Unlock()
	begin := time.Now()
	if err := p.client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		p.err = err
	}
	p.slowest = max(p.slowest, time.Since(begin))
}

// take returns the duration of the slowest write since the last call.
func (p *probe) take() (time.Duration, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	slowest := p.slowest
	p.slowest = 0
	return slowest, p.err
}
