package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/workload"
)

// suite takes the measurements of `bench workload` for one kind of broker. They share one cluster, so that Kafka is warmed up only once.
type suite struct {
	*workloadOptions
	kind   brokers.Kind
	report *workloadReport

	cluster  *brokers.Cluster // nil for an existing cluster
	admin    *kadm.Client
	replicas int
	// config names the only topic. It grows from one partition count to the next, because idle topics would burden the later cases,
	// and on ext4 deleting many files makes creating others slow for minutes.
	config workload.Config
}

// run measures the cases that the report lacks.
func (s *suite) run(ctx context.Context) (err error) {
	cases := slices.DeleteFunc(slices.Clone(s.cases), func(c workloadCase) bool { return s.report.complete(s.kind.Name, c) })
	if len(cases) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if err := s.connect(ctx); err != nil {
		return err
	}
	for i, c := range cases {
		if err := s.grow(ctx, c.Partitions); err != nil {
			return err
		}
		if i == 0 {
			if err := s.warmUp(ctx, c.Rate); err != nil {
				return err
			}
		}
		if err := s.withClients(ctx, s.config, func(clients *workload.Clients) error { return s.measure(ctx, clients, c) }); err != nil {
			return fmt.Errorf("case %v: %w", c, err)
		}
	}
	return nil
}

// withClients calls f with a connected producer and consumer group.
func (s *suite) withClients(ctx context.Context, cfg workload.Config, f func(*workload.Clients) error) error {
	ctx, cancel := context.WithTimeout(ctx, workload.StallTimeout)
	defer cancel()
	if err := s.retry(ctx, "wait for the replicas", func() error { return s.checkInSync(ctx) }); err != nil {
		return err
	}
	clients, err := workload.Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer clients.Close()
	return f(clients)
}

// measure adds the runs of a case to the report. An unmeasured period at the same rate comes first.
func (s *suite) measure(ctx context.Context, clients *workload.Clients, c workloadCase) error {
	if _, err := s.runOnce(ctx, clients, c.Rate, s.duration/10); err != nil {
		return err
	}
	for !s.report.complete(s.kind.Name, c) {
		r, err := s.runOnce(ctx, clients, c.Rate, s.duration)
		if err != nil {
			return err
		}
		r.Overloaded = r.Overloaded || s.checkInSync(ctx) != nil
		if err := s.report.add(r); err != nil {
			return err
		}
	}
	return nil
}

// runOnce applies a fixed rate for d, or until the cluster is overloaded.
func (s *suite) runOnce(ctx context.Context, clients *workload.Clients, rate int, d time.Duration) (workloadRun, error) {
	ctx, cancel := context.WithTimeout(ctx, d+workload.StallTimeout)
	defer cancel()
	processes := cmp.Or(s.cluster, &brokers.Cluster{})
	writes, hasDisk := machine.DiskWrites(processes.Dir)
	var res workload.Result
	cpu, jit, err := processes.CPUWithoutJIT(func() (err error) {
		res, err = clients.Run(ctx, workload.Trial{Rate: float64(rate), Duration: d, MaxP99: s.maxP99})
		return err
	})
	r := workloadRun{Broker: s.kind.Name, Case: workloadCase{s.config.Partitions, rate}, Overloaded: !res.Sustained,
		Values: map[metric]float64{p50Ms: res.P50.Seconds() * 1000, p99Ms: res.P99.Seconds() * 1000}}
	if cpu > 0 && res.Records > 0 {
		r.Values[cpuPerRecord] = cpu / float64(res.Records) * 1e6
		r.Values[jitPercent] = 100 * jit / cpu
	}
	if after, ok := machine.DiskWrites(processes.Dir); ok && hasDisk {
		r.Values[writesPerSecond] = (after.Requests - writes.Requests) / res.Elapsed.Seconds()
	}
	return r, err
}
