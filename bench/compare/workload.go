package compare

import (
	"context"

	"github.com/brolga-io/brolga/bench/workload/suite"
)

// useWorkload returns the work of `bench workload` with the given options.
func (c *config) useWorkload(options ...string) useFunc {
	return func(ctx context.Context, process string, f func(runner) error) error {
		k, err := c.kind(process)
		if err != nil {
			return err
		}

		// A stall must show as a high p99 of one run, instead of ending the row.
		args := []string{"-dir", c.Dir, "-max-p99", "1m", "-warm", c.warm.String(), "-duration", c.duration.String()}
		return suite.Use(ctx, k, append(args, options...), func(run func() (suite.Sample, error)) error {
			return f(func(string) (sample, error) {
				s, err := run()
				return sample{cpuPerRecord: s.CPUMicros, p99: s.P99Ms}, err
			})
		})
	}
}
