package suite

import (
	"context"
	"errors"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/workload"
)

// Sample is the result of one run.
type Sample struct {
	CPUMicros float64 // of the brokers, per record, without a JIT compiler
	P99Ms     float64 // end to end
}

// Use starts and warms up a cluster for the first case in args, which are those of Run. It then calls f with a function that measures
// one run, so that a caller can alternate between several clusters. An overloaded run is an error.
func Use(ctx context.Context, k brokers.Kind, args []string, f func(run func() (Sample, error)) error) (err error) {
	o, err := parseWorkloadOptions(args)
	if err != nil {
		return err
	}
	s, c := &suite{workloadOptions: o, kind: k}, o.cases[0]

	defer func() { err = errors.Join(err, s.close()) }()
	if err := s.connect(ctx); err != nil {
		return err
	}
	if err := s.grow(ctx, c.Partitions); err != nil {
		return err
	}
	if err := s.warmUp(ctx, c.Rate); err != nil {
		return err
	}

	return s.withClients(ctx, s.config, func(clients *workload.Clients) error {
		return f(func() (Sample, error) {
			r, err := s.runOnce(ctx, clients, c.Rate, s.duration)
			if err == nil && r.Overloaded {
				err = errors.New("the cluster is overloaded")
			}
			return Sample{CPUMicros: r.Values[cpuPerRecord], P99Ms: r.Values[p99Ms]}, err
		})
	})
}
