package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/workload"
)

const (
	workloadNodes = 3
	maxP99        = 100 * time.Millisecond
	// stallTimeout is the time allowed for clients to connect, or for a trial's records to arrive after its end.
	stallTimeout = 3 * time.Minute
	// burstRecords is the size of the burst from which a search estimates its first rate.
	burstRecords = 15_000
)

// suite takes all measurements of `bench workload` for one broker. Apart from the startup benchmark, they share one
// cluster, because warming up Kafka takes longer than any of them.
type suite struct {
	*workloadOptions
	kind   kind
	dir    string
	report *workloadReport

	cluster   *broker
	admin     *kadm.Client
	casesLeft int
}

// run takes the measurements and adds them, or their errors, to the report. When ctx ends, it kills the brokers and
// returns without waiting for the current measurement.
func (s *suite) run(ctx context.Context) {
	s.report.calibrate()
	s.step(ctx, "startup", s.measureStartup)
	if ctx.Err() != nil {
		return
	}
	cluster, err := withSharedSettings(s.kind, workloadNodes).encrypted().start(s.dir)
	if err != nil {
		s.report.fail(s.kind.name, "cluster", err)
		return
	}
	s.cluster = cluster
	processes := slices.Clone(cluster.processes)
	s.measureCluster(ctx)
	for _, p := range processes {
		p.Kill()
	}
	s.report.calibrate()
}

// step runs one part of the suite and reports whether it succeeded.
func (s *suite) step(ctx context.Context, name string, f func(context.Context) error) bool {
	if ctx.Err() != nil {
		return false
	}
	s.report.progress(s.kind.name, name, "started")
	done := make(chan error, 1)
	go func() { done <- f(ctx) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = fmt.Errorf("this and later measurements were canceled: %w", context.Cause(ctx))
	}
	if err != nil {
		s.report.fail(s.kind.name, name, err)
	}
	return err == nil
}

func (s *suite) measureCluster(ctx context.Context) {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.addresses(false)...), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		s.report.fail(s.kind.name, "cluster", err)
		return
	}
	defer client.Close()
	s.admin, s.casesLeft = kadm.NewClient(client), 2*len(s.partitions)
	if !s.step(ctx, "warm-up", s.warmUp) {
		return
	}
	for i, n := range s.partitions {
		orders := topic{ordersTopic, n}
		if i > 0 && !s.step(ctx, fmt.Sprint("grow-to-", n), func(ctx context.Context) error { return s.grow(ctx, orders) }) {
			return
		}
		if i == 0 || i == len(s.partitions)-1 {
			s.step(ctx, scalingName(n), func(ctx context.Context) error { return s.measureScaling(ctx, orders) })
		}
		s.step(ctx, caseName(n, false), func(ctx context.Context) error { return s.measureCase(ctx, orders, false) })
		s.step(ctx, caseName(n, true), func(ctx context.Context) error { return s.measureCase(ctx, orders, true) })
		if i == 0 {
			s.step(ctx, "tls-fetch", s.measureTLSFetch)
		}
	}
}

func scalingName(partitions int) string { return fmt.Sprint("single-record-requests-", partitions) }

func caseName(partitions int, tls bool) string {
	if tls {
		return fmt.Sprint("workload-", partitions, "-tls")
	}
	return fmt.Sprint("workload-", partitions)
}

func (s *suite) addresses(tls bool) (addrs []string) {
	for _, node := range s.cluster.at {
		if tls {
			addrs = append(addrs, node.tls)
		} else {
			addrs = append(addrs, node.addr)
		}
	}
	return addrs
}

// measureStartup starts a single broker in an empty directory up to five times within five seconds.
func (s *suite) measureStartup(context.Context) error {
	var times, sizes []float64
	for begin := time.Now(); len(times) < 5 && time.Since(begin) < 5*time.Second; {
		b, err := withSharedSettings(s.kind, 1).start(s.dir)
		if err != nil {
			return err
		}
		var rss int
		if err = load.FirstAck(b.addr, true); err == nil {
			times = append(times, time.Since(b.started).Seconds()*1000)
			time.Sleep(idleFor)
			rss, err = b.rss()
		}
		if err := errors.Join(err, b.stop()); err != nil {
			return err
		}
		sizes = append(sizes, float64(rss)/(1<<20))
	}
	s.report.add(s.kind.name, "startup", metrics{startupMs: median(times), memoryMiB: median(sizes)})
	return nil
}

// withClients calls f with a connected producer and consumer group.
func (s *suite) withClients(ctx context.Context, t topic, tls bool, linger time.Duration, f func(*workload.Clients) error) error {
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	if err := s.awaitInSync(ctx, t); err != nil {
		return err
	}
	clients, err := workload.Connect(ctx, workload.Config{Brokers: s.addresses(tls), TLS: tls, Topic: t.name,
		Partitions: t.partitions, Linger: linger, Compression: codecs()[s.compression]})
	if err != nil {
		return err
	}
	defer clients.Close()
	return f(clients)
}

func runTrial(ctx context.Context, c *workload.Clients, t workload.Trial) (workload.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, t.Duration+stallTimeout)
	defer cancel()
	return c.Run(ctx, t)
}

// measureTLSFetch measures the CPU time of one broker while consumers repeatedly read an unreplicated topic from the
// page cache over TLS. The first half of the time is a warm-up.
func (s *suite) measureTLSFetch(ctx context.Context) error {
	if err := load.Create(s.cluster.addr, partitions, 1); err != nil {
		return err
	}
	fill := load.Produce{Conns: partitions, InFlight: 5, Records: 16, Size: 1000, Bytes: 100e6, Acks: load.Leader}
	if _, _, err := fill.Run(s.cluster.addr, partitions); err != nil {
		return err
	}
	leader := &broker{processes: s.cluster.processes[:1]}
	var bytes int
	read := func() error {
		bytes = 0
		for begin := time.Now(); time.Since(begin) < s.measure/2; {
			_, n, err := load.CatchUp(load.TLS+s.cluster.at[0].tls, partitions, 1<<20)
			if err != nil {
				return err
			}
			bytes += n
		}
		return nil
	}
	if err := read(); err != nil {
		return err
	}
	cpu, _, err := leader.cpuWithoutJIT(read)
	if err != nil {
		return err
	}
	s.report.add(s.kind.name, "tls-fetch", metrics{cpuPerGB: cpu / float64(bytes) * 1e9})
	_, err = s.admin.DeleteTopic(ctx, load.Topic)
	return err
}

// measureCase measures the CPU time per record at the common rate, and then the highest sustained rate.
func (s *suite) measureCase(ctx context.Context, t topic, tls bool) error {
	s.casesLeft--
	name := caseName(t.partitions, tls)
	return s.withClients(ctx, t, tls, s.linger, func(c *workload.Clients) error {
		p99, err := s.measureCPU(ctx, c, name, s.rate)
		if err != nil {
			return err
		}
		return s.searchRate(ctx, c, name, p99 > 3*maxP99)
	})
}

// measureScaling measures the CPU time when each request carries one record, so that neither the request rate nor the
// batch size depends on the partition count.
func (s *suite) measureScaling(ctx context.Context, t topic) error {
	return s.withClients(ctx, t, false, 0, func(c *workload.Clients) error {
		_, err := s.measureCPU(ctx, c, scalingName(t.partitions), s.requestRate)
		return err
	})
}

// measureCPU measures the brokers' CPU time at a fixed rate. A short trial at that rate comes first.
func (s *suite) measureCPU(ctx context.Context, c *workload.Clients, name string, rate float64) (p99 time.Duration, err error) {
	if _, err := runTrial(ctx, c, workload.Trial{Rate: rate, Duration: s.measure / 5}); err != nil {
		return 0, err
	}
	var res workload.Result
	cpu, jit, err := s.cluster.cpuWithoutJIT(func() (err error) {
		res, err = runTrial(ctx, c, workload.Trial{Rate: rate, Duration: s.measure})
		return err
	})
	if err != nil {
		return 0, err
	}
	s.report.add(s.kind.name, name, metrics{
		cpuPerRecord: cpu / float64(res.Records) * 1e6, jitPercent: 100 * jit / cpu, p99Ms: res.P99.Seconds() * 1000,
		requestsPerSecond: float64(res.Requests) / res.Elapsed.Seconds(), cores: cpu / res.Elapsed.Seconds(),
	})
	return res.P99, nil
}

// searchRate searches for the highest rate with a p99 below maxP99. It takes up to twice its time if no rate has been
// sustained yet. If the brokers were overloaded at the common rate, it starts below that rate.
func (s *suite) searchRate(ctx context.Context, c *workload.Clients, name string, overloaded bool) error {
	budget := s.search
	if deadline, ok := ctx.Deadline(); ok {
		// If the run is late, leave time for the remaining CPU measurements.
		budget = min(budget, time.Until(deadline)/time.Duration(s.casesLeft+1)-2*s.measure*time.Duration(min(s.casesLeft, 1)))
	}
	if budget <= 0 {
		return nil
	}
	estimate := s.rate
	if !overloaded {
		ctx, cancel := context.WithTimeout(ctx, stallTimeout)
		defer cancel()
		var err error
		if estimate, err = c.Burst(ctx, burstRecords); err != nil {
			return err
		}
	}
	search := workload.NewSearch(estimate)
	for begin := time.Now(); time.Since(begin) < budget-s.trial/2 || search.Best == 0 && time.Since(begin) < 2*budget; {
		res, err := runTrial(ctx, c, workload.Trial{Rate: search.Next, Duration: s.trial, MaxP99: maxP99})
		if err != nil {
			return err
		}
		s.report.progress(s.kind.name, name, fmt.Sprintf("%.0f records/s: p99 %v, sustained: %t", search.Next,
			res.P99.Round(time.Millisecond), res.Sustained))
		search.Record(res.Sustained)
		if search.Best == 0 && search.Ceiling() == workload.MinRate && time.Since(begin) > budget/2 {
			break
		}
		if res.Sustained {
			s.report.set(s.kind.name, name, metrics{highestRate: search.Best, failedRate: math.Inf(1)})
		}
	}
	s.report.add(s.kind.name, name, metrics{highestRate: search.Best, failedRate: search.Ceiling()})
	return nil
}
