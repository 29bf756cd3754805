package compare

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/machine"
)

const (
	backlogTopic = "backlog"
	backlogBytes = 2 << 30
	// backlogAge exceeds the time for which brolga does not verify records again that it has written or verified.
	backlogAge = 16 * time.Second
)

var (
	// writers pause for the Java producer's linger.ms. They leave much of the broker's core idle, so their rate falls if their requests
	// take longer, and not because they and the reader divide the core.
	writers = load.Shape{Partitions: 24, Producers: 8, InFlight: 1, Width: 1, Records: 16, Size: 1000, Groups: 1,
		Pause: 5 * time.Millisecond}
	backlogWriters = load.Shape{Partitions: 4, Producers: 4, InFlight: 5, Width: 1, Records: 128, Size: 1000}
)

func (c *config) catchUpRows() []row {
	lastUse := map[string]time.Time{} // of each process's backlog, which serves both rows
	return []row{
		{"200-mb", allBrokers, c.useBacklog(200*megabyte, lastUse), nil},
		{"unlimited", allBrokers, c.useBacklog(0, lastUse), nil},
	}
}

// useBacklog returns the work of writers, first alone and then beside a reader with the given limit; see load.ReadBacklog.
func (c *config) useBacklog(bytesPerSecond int, lastUse map[string]time.Time) useFunc {
	return func(ctx context.Context, process string, f func(runner) error) error {
		b, err := c.cluster(ctx, process, 1)
		if err != nil {
			return err
		}
		if lastUse[process].IsZero() {
			if err := writeBacklog(ctx, b); err != nil {
				return err
			}
			lastUse[process] = time.Now()
		}

		return c.useFleets(writers, 1, func(ctx context.Context, clients *fleet) (sample, error) {
			time.Sleep(time.Until(lastUse[process].Add(backlogAge - c.duration)))
			alone, err := clients.run(ctx, c.duration)
			if err != nil {
				return nil, err
			}
			s, err := c.runBesideReader(ctx, clients, bytesPerSecond)
			if err != nil {
				return nil, err
			}

			lastUse[process] = time.Now()
			s[keptRate], s[p99Alone], s[coreAlone] = s[recordRate]/alone[recordRate], alone[p99], alone[brokerCore]
			delete(s, cpuPerRecord) // it would include the reader's
			return s, nil
		})(ctx, process, f)
	}
}

func writeBacklog(ctx context.Context, b *brokers.Cluster) error {
	if err := load.CreateTopic(b.Addr, backlogTopic, backlogWriters.Partitions, 1, nil); err != nil {
		return err
	}
	return backlogWriters.Fill(ctx, b.Addr, backlogTopic, backlogBytes)
}

// runBesideReader measures a run that ends early if the reader reaches the end of the backlog.
func (c *config) runBesideReader(ctx context.Context, f *fleet, bytesPerSecond int) (sample, error) {
	files := filepath.Join(f.cluster.Nodes[0].Dir, backlogTopic+"-[0-9]*", "*.log")
	if err := errors.Join(f.prepare(c.duration), machine.Evict(files), machine.TouchMemory(backlogBytes)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, c.duration)
	defer cancel()

	var rate float64
	read := make(chan error)
	go func() {
		var err error
		rate, err = readFromDisk(ctx, f.cluster, bytesPerSecond)
		cancel()
		read <- err
	}()
	s, err := f.measure(ctx)
	if err := errors.Join(err, <-read); err != nil {
		return nil, err
	}
	s[readRate] = rate
	return s, nil
}

// readFromDisk reads the backlog and returns the MB/s. It fails unless the broker had to read that much from the disk.
func readFromDisk(ctx context.Context, b *brokers.Cluster, bytesPerSecond int) (float64, error) {
	before, beforeErr := b.DiskReadBytes()
	began := time.Now()
	bytes, err := load.ReadBacklog(ctx, b.Addr, backlogTopic, backlogWriters.Partitions, bytesPerSecond)
	seconds := time.Since(began).Seconds()
	after, afterErr := b.DiskReadBytes()
	if err := errors.Join(err, beforeErr, afterErr); err != nil {
		return 0, err
	}

	if fromDisk := after - before; fromDisk < bytes/100*95 {
		return 0, fmt.Errorf("only %d of the reader's %d MB came from the disk", fromDisk/megabyte, bytes/megabyte)
	}
	return float64(bytes) / megabyte / seconds, nil
}
