package guard

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/workload/suite"
)

// maxFsyncSlowdown limits the p99 latency with log.durability=fsync and few partitions, as a multiple of the default mode's. It is
// about 1.3 on a fast disk, and above 10 if the background flush writes in bursts.
const maxFsyncSlowdown = 4

// guardFsync compares the two durability modes on three nodes with six partitions. A run spans three background flushes.
func guardFsync(o *options.Common) error {
	args := []string{"-brolga", o.Brolga, "-dir", o.Dir, "-brokers", "brolga,brolga-fsync", "-nodes", "3",
		"-cases", "6x5000", "-compression", "none", "-runs", "1", "-warm", "2s", "-duration", "15s", "-max-p99", "1m"}
	for range guardAttempts {
		p99, err := suite.MeasureP99(args)
		if err != nil {
			return err
		}
		ratio := p99[1] / p99[0]
		fmt.Printf("%-18s %-42s ratio %.2f, limit %d\n", "fsync-p99", "p99 with fsync ÷ default, 6 partitions", ratio, maxFsyncSlowdown)
		if ratio <= maxFsyncSlowdown {
			return nil
		}
	}
	return errors.New("the p99 latency with fsync and few partitions is significantly higher than in the default mode")
}
