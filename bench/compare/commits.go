package compare

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

//go:embed commits.py
var commitsScript string

const syncDelay = 5 * time.Millisecond

// useCommits is a librdkafka consumer that commits asynchronously after each record, while each sync of the broker is delayed.
func (c *config) useCommits(ctx context.Context, process string, f func(runner) error) error {
	if err := exec.Command(c.python, "-c", "import confluent_kafka").Run(); err != nil {
		return fmt.Errorf("%s with confluent-kafka is required: %w (run make deps DEPS=clients)", c.python, err)
	}
	k, err := c.kind(process)
	if err := errors.Join(err, require("strace")); err != nil {
		return err
	}

	return k.WithSharedSettings(1).WithSlowSyncs(syncDelay).Use(c.Dir, func(b *brokers.Cluster) error {
		const perBatch, size = 100, 20
		batches := c.commits/perBatch + 1 // the consumer needs one more record than it commits
		fill := load.Shape{Partitions: 1, Producers: 1, InFlight: 5, Width: 1, Records: perBatch, Size: size}
		if err := fill.Fill(ctx, b.Addr, load.Topic, batches*perBatch*size); err != nil {
			return err
		}
		return f(func(broker string) (sample, error) { return c.commit(ctx, b, broker) })
	})
}

func (c *config) commit(ctx context.Context, b *brokers.Cluster, broker string) (sample, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute) // the script gives up earlier, unless it hangs
	defer cancel()
	cmd := exec.CommandContext(ctx, c.python, "-", b.Addr, load.Topic, strconv.Itoa(c.commits))
	cmd.Stdin = strings.NewReader(commitsScript)
	output, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("librdkafka: %w: %s", err, output)
	}

	var lone, total float64
	if _, err := fmt.Sscan(string(output), &lone, &total); err != nil {
		return nil, fmt.Errorf("unexpected librdkafka output %q: %w", output, err)
	}
	if broker == brolgaFsync && lone < syncDelay.Seconds() {
		return nil, fmt.Errorf("a commit took only %.1f ms, so it did not wait for a delayed sync", 1000*lone)
	}
	return sample{totalTime: total, loneCommit: 1000 * lone}, nil
}
