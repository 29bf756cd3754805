package scenario

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/baseline"
	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

// Compactions measures the CPU cost of log compaction.
func Compactions() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "compaction-10k-keys", Desc: "compaction, 10,000 keys", Unit: "CPU s/Mrec", Target: 1.5, Relative: true},
			{Name: "compaction-1m-keys", Desc: "compaction, 1,000,000 keys", Unit: "CPU s/Mrec", Target: 1.5, Relative: true},
		},
		Run: func(k brokers.Kind, dir string) ([]Measure, error) {
			few, err := runCompaction(k, filepath.Join(dir, "few"), 3_000_000, 10_000)
			if err != nil {
				return nil, err
			}
			many, err := runCompaction(k, filepath.Join(dir, "many"), 3_000_000, 1_000_000)
			return []Measure{few, many}, err
		},
		Repeats: 3,
	}
}

// runCompaction fills a compacted topic while the broker's cleaner is idle. The baseline then compacts a copy of the
// sealed segments, and the broker compacts the topic.
func runCompaction(k brokers.Kind, dir string, records, keys int) (m Measure, err error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return m, err
	}
	b, err := k.With("log.cleaner.backoff.ms=100").StartIn(dir)
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, b.Terminate(syscall.SIGKILL)) }()
	if err := b.AwaitListening(); err != nil {
		return m, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return m, err
	}
	defer client.Close()
	ctx, admin := context.Background(), kadm.NewClient(client)
	_, err = admin.CreateTopic(ctx, 1, 1, map[string]*string{"cleanup.policy": kadm.StringPtr("compact"),
		"min.cleanable.dirty.ratio": kadm.StringPtr("1.0"), "segment.bytes": kadm.StringPtr("67108864")}, load.Topic)
	if err != nil {
		return m, err
	}
	if err := load.Keyed(b.Addr, records, keys); err != nil {
		return m, err
	}
	time.Sleep(flushedAfter) // only flushed data is compacted
	files, err := filepath.Glob(filepath.Join(dir, "data", load.Topic+"-0", "*.log"))
	if err != nil {
		return m, err
	}
	sealed := files[:len(files)-1]
	before := ownCPU()
	read, kept := baseline.Compact(sealed, filepath.Join(dir, "baseline.log"))
	m.Baseline = (ownCPU() - before) / float64(read) * 1e6
	if kept > keys {
		return m, fmt.Errorf("baseline compaction kept %d records for %d keys", kept, keys)
	}
	cpu, err := b.CPUOf(func() error { return awaitCompaction(ctx, b, admin, int64(read)) })
	m.Value = cpu / float64(read) * 1e6
	return m, err
}

// awaitCompaction lowers min.cleanable.dirty.ratio to trigger the cleaner and waits until the topic is compacted up to
// end.
func awaitCompaction(ctx context.Context, b *brokers.Cluster, admin *kadm.Client, end int64) error {
	responses, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{
		{Op: kadm.SetConfig, Name: "min.cleanable.dirty.ratio", Value: kadm.StringPtr("0")}}, load.Topic)
	if err == nil {
		err = responses[0].Err
	}
	for deadline := time.Now().Add(2 * time.Minute); err == nil; time.Sleep(20 * time.Millisecond) {
		text, readErr := os.ReadFile(filepath.Join(b.Dir, "data", "cleaner-offset-checkpoint"))
		fields := strings.Fields(string(text))
		if readErr == nil && len(fields) == 5 && fields[4] == strconv.FormatInt(end, 10) {
			return nil
		}
		if time.Now().After(deadline) {
			err = fmt.Errorf("timed out waiting for compaction up to offset %d; checkpoint: %q", end, text)
		}
	}
	return err
}

// ownCPU returns the CPU time of this process in seconds.
func ownCPU() float64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return math.NaN()
	}
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}
