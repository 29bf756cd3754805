package main

import (
	"context"
	"errors"
	"fmt"
)

// maxFsyncSlowdown limits the p99 latency with log.durability=fsync and few partitions, as a multiple of the default mode's. It is
// about 1.3 on a fast disk, and above 10 if the background flush writes in bursts.
const maxFsyncSlowdown = 4

// guardFsync compares the two durability modes on three nodes with six partitions. A run spans three background flushes.
func guardFsync(o *options) error {
	w, err := parseWorkloadOptions([]string{"-brolga", o.brolga, "-dir", o.dir, "-brokers", "brolga,brolga-fsync", "-nodes", "3",
		"-cases", "6x5000", "-compression", "none", "-runs", "1", "-warm", "2s", "-duration", "15s", "-max-p99", "1m"})
	if err != nil {
		return err
	}
	kinds, _, err := w.kinds()
	if err != nil {
		return err
	}
	for range guardAttempts {
		report := &workloadReport{o: w}
		for _, k := range kinds {
			s := &suite{workloadOptions: w, kind: k, report: report}
			if err := s.run(context.Background()); err != nil {
				return err
			}
		}
		ratio := report.Runs[1].Values[p99Ms] / report.Runs[0].Values[p99Ms]
		fmt.Printf("%-18s %-42s ratio %.2f, limit %d\n", "fsync-p99", "p99 with fsync ÷ default, 6 partitions", ratio, maxFsyncSlowdown)
		if ratio <= maxFsyncSlowdown {
			return nil
		}
	}
	return errors.New("the p99 latency with fsync and few partitions is significantly higher than in the default mode")
}
