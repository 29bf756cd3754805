package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/machine"
)

const (
	megabyte = 1_000_000
	// diskLimit is the bandwidth of the slow disk in MB/s, about that of a gp3 volume at AWS.
	diskLimit = 125
	// spareDiskBytes leaves room for the journal, and keeps the broker from treating the disk as nearly full.
	spareDiskBytes = 8 << 30
)

// useBulk is a stream that saturates a disk with limited bandwidth. Each broker has a disk of its own, so that it alone pays for the
// writes that it defers.
func (c *config) useBulk(ctx context.Context, process string, f func(runner) error) (err error) {
	k, err := c.kind(process)
	if err != nil {
		return err
	}
	disk, err := machine.NewSlowDisk(c.Dir, c.bulkMB*megabyte+spareDiskBytes, diskLimit*megabyte)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()

	return k.WithSharedSettings(1).WithPartitions(c.partitions).Wrapped(disk.Prefix).Use(disk.Dir, func(b *brokers.Cluster) error {
		return f(func(broker string) (sample, error) {
			s, err := c.stream(ctx, b)
			if err != nil {
				return nil, err
			}
			if broker == brolgaOS && s[diskRate] < 0.8*diskLimit {
				fmt.Fprintln(os.Stderr, "Warning: os did not saturate the disk, which flatters fsync. Use an idle machine and a faster -dir.")
			}
			return s, errors.Join(checkLimit(s), empty(b))
		})
	})
}

// stream measures the time until the records are acknowledged and all data is on the disk.
func (c *config) stream(ctx context.Context, b *brokers.Cluster) (sample, error) {
	// These are the batch size and the requests in flight of the Java producer's defaults.
	shape := load.Shape{Partitions: c.partitions, Producers: c.partitions, InFlight: 5, Width: 1, Pinned: true, Records: 16, Size: 1000}
	if err := errors.Join(machine.TouchMemory(c.bulkMB*megabyte), machine.SyncFileSystem(b.Dir)); err != nil {
		return nil, err
	}

	before, _ := machine.DiskWrites(b.Dir) // without counters, checkLimit fails
	began := time.Now()
	err := shape.Fill(ctx, b.Addr, load.Topic, c.bulkMB*megabyte)
	if err := errors.Join(err, machine.SyncFileSystem(b.Dir)); err != nil {
		return nil, err
	}
	seconds := time.Since(began).Seconds()
	after, _ := machine.DiskWrites(b.Dir)

	return sample{sustainedRate: float64(c.bulkMB) / seconds, diskRate: (after.Bytes - before.Bytes) / megabyte / seconds}, nil
}

// checkLimit returns an error if any of a run's data evaded the disk's limit.
func checkLimit(s sample) error {
	// The kernel enforces the limit in slices of time, so a short run can exceed it a little.
	const highest = 1.1 * diskLimit
	switch written := s[diskRate]; {
	case written < s[sustainedRate]:
		return fmt.Errorf("the disk wrote only %.0f of the stream's %.0f MB/s", written, s[sustainedRate])
	case written > highest:
		return fmt.Errorf("the disk wrote %.0f MB/s, so its limit of %d MB/s does not apply", written, diskLimit)
	}
	return nil
}
