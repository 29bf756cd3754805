package guard

import (
	"context"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/operation"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/workload/suite"
)

// maxFsyncSlowdown limits the p99 latency with log.durability=fsync and few partitions, as a multiple of that with os. It is
// about 1.3 on a fast disk, and above 10 if the background flush writes in bursts.
const maxFsyncSlowdown = 4

// fsyncP99 is the name that selects guardFsync.
const fsyncP99 = "fsync-p99"

// durableRows returns the rows that guard the CPU time of log.durability=fsync. Their reference is the same binary with os, because
// the baseline broker serves neither consumer groups nor that many partitions.
func durableRows() []operation.Row {
	stream := load.Produce{Conns: brokers.Partitions, InFlight: 5, Records: 16, Size: 1000, Bytes: 800e6, Acks: load.All}
	return []operation.Row{
		{Name: "durable-stream", Desc: "fsync ÷ os, 16 × 1 KB to 4 partitions", On: operation.Producing(stream)},
		{Name: "durable-partitions", Desc: "fsync ÷ os, 300 partitions", Cold: manyPartitions},
	}
}

// manyPartitions returns the CPU time per record, in µs, at 5,000 records/s. A run spans two background flushes.
func manyPartitions(k brokers.Kind, dir string) (cpuMicros float64, err error) {
	args := []string{"-dir", dir, "-nodes", "1", "-cases", "300x5000", "-warm", "2s", "-duration", "10s", "-max-p99", "1m"}
	err = suite.Use(context.Background(), k, args, func(run func() (suite.Sample, error)) error {
		sample, err := run()
		cpuMicros = sample.CPUMicros
		return err
	})
	return cpuMicros, err
}

// guardFsync compares the two durability modes on three nodes with six partitions. A run spans three background flushes.
func guardFsync(o *options.Common) error {
	args := []string{"-brolga", o.Brolga, "-dir", o.Dir, "-brokers", "brolga-os,brolga-fsync", "-nodes", "3",
		"-cases", "6x5000", "-compression", "none", "-runs", "1", "-warm", "2s", "-duration", "15s", "-max-p99", "1m"}
	for range guardAttempts {
		p99, err := suite.MeasureP99(args)
		if err != nil {
			return err
		}
		ratio := p99[1] / p99[0]
		fmt.Printf("%-18s %-42s ratio %.2f, limit %d\n", fsyncP99, "p99 with fsync ÷ os, 6 partitions", ratio, maxFsyncSlowdown)
		if ratio <= maxFsyncSlowdown {
			return nil
		}
	}
	return errors.New("the p99 latency with fsync and few partitions is significantly higher than with os")
}
