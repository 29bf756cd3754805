package suite

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/workload"
	"github.com/brolga-io/brolga/internal/base/vfs"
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
	s.config = workload.Config{Topic: "brolga-bench-" + strings.ToLower(rand.Text()[:8]), Linger: s.linger,
		Compression: codecs()[s.compression]}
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
	writes, hasDisk := diskWrites(processes.Dir)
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
	if after, ok := diskWrites(processes.Dir); ok && hasDisk {
		r.Values[writesPerSecond] = (after - writes) / res.Elapsed.Seconds()
	}
	return r, err
}

// diskWrites returns the number of write requests that the block device under dir has completed, for any process.
func diskWrites(dir string) (count float64, ok bool) {
	const field = 4 // see Documentation/block/stat.rst in Linux
	u, err := vfs.Space(dir)
	if err != nil {
		return 0, false
	}
	stat, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(u.Volume), unix.Minor(u.Volume)))
	fields := strings.Fields(string(stat))
	if err != nil || len(fields) <= field {
		return 0, false
	}
	count, err = strconv.ParseFloat(fields[field], 64)
	return count, err == nil
}
