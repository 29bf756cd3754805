package compare

import (
	"context"
	"errors"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

func (c *config) startupRows() []row {
	defaults := []string{brolgaFsync, earlierFsync, kafka}
	return []row{
		{"startup", defaults, c.useNew(timeFirstAck), nil},
		{"idle-memory", defaults, c.useNew(measureIdleMemory), nil},
	}
}

// useNew returns work for which each run starts a broker with an empty directory.
func (c *config) useNew(measure func(*brokers.Cluster) (sample, error)) useFunc {
	return func(_ context.Context, process string, f func(runner) error) error {
		k, err := c.kind(process)
		if err != nil {
			return err
		}

		return f(func(string) (sample, error) {
			b, err := k.Start(c.Dir)
			if err != nil {
				return nil, err
			}
			s, err := measure(b)
			return s, errors.Join(err, b.Close())
		})
	}
}

// timeFirstAck measures from the start of the process to the first acknowledged record, which includes the creation of its topic.
func timeFirstAck(b *brokers.Cluster) (sample, error) {
	err := load.FirstAck(b.Addr)
	return sample{startupTime: 1000 * time.Since(b.Started).Seconds()}, err
}

// measureIdleMemory measures the resident memory of a broker without topics, a second after it has begun to listen.
func measureIdleMemory(b *brokers.Cluster) (sample, error) {
	if err := b.AwaitListening(); err != nil {
		return nil, err
	}
	time.Sleep(time.Second)
	bytes, err := b.RSS()
	return sample{idleMemory: float64(bytes) / (1 << 20)}, err
}
