package durable

import (
	"context"

	"github.com/brolga-io/brolga/bench/workload/suite"
)

// usePartitions is the work of `bench workload` with 300 partitions at 5,000 records/s.
func (c *config) usePartitions(ctx context.Context, process string, f func(runner) error) error {
	k, err := c.kind(process)
	if err != nil {
		return err
	}

	// A stall must show as a high p99 of one run, instead of ending the row.
	args := []string{"-dir", c.Dir, "-nodes", "1", "-cases", "300x5000", "-max-p99", "1m",
		"-warm", c.warm.String(), "-duration", c.duration.String()}
	return suite.Use(ctx, k, args, func(run func() (suite.Sample, error)) error {
		return f(func(string) (sample, error) {
			s, err := run()
			return sample{cpuPerRecord: s.CPUMicros, p99: s.P99Ms}, err
		})
	})
}
