package scenario

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/bench/baseline"
	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

const (
	recoveryBytes = 2e9
	// flushedAfter is slightly longer than the broker's flush interval.
	flushedAfter = 7 * time.Second
)

// recoveries measures how long a broker with large logs takes to start after kill -9.
func recoveries() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "recovery-time", Desc: "first ack after kill -9, 2 GB log", Unit: "s", Target: 0.5},
			{Name: "recovery-scan", Desc: "… full scan without checkpoints", Unit: "GB/s", Target: 2, AtLeast: true},
			{Name: "recovery-1000-partitions-time", Desc: "2 GB in 1,000 partitions, flushed, kill -9", Unit: "s", Target: 0.5},
			{Name: "recovery-1000-partitions-scan", Desc: "… full scan without checkpoints", Unit: "GB/s", Target: 2, AtLeast: true},
		},
		Run: func(k brokers.Kind, dir string) ([]Measure, error) {
			few, err := runRecovery(k, filepath.Join(dir, "few"), brokers.Partitions, fillFew)
			if err != nil {
				return nil, err
			}
			many, err := runRecovery(k, filepath.Join(dir, "many"), perTopic, fillMany)
			return append(few, many...), err
		},
		Repeats: 3,
	}
}

// fillFew produces recoveryBytes as fast as possible.
func fillFew(addr, _ string) error {
	fill := load.Produce{Conns: brokers.Partitions, InFlight: 5, Records: 16, Size: 1000, Bytes: recoveryBytes, Acks: load.Leader}
	_, _, err := fill.Run(addr, brokers.Partitions)
	return err
}

// fillMany spreads the data so that no log is large enough to trigger an early flush, and then waits for the periodic
// flush.
func fillMany(addr, dir string) error {
	if err := load.Spread(addr, perTopic, recoveryBytes); err != nil {
		return err
	}
	return awaitFlush(dir, perTopic)
}

// killAndRecover kills a broker immediately after fill, while some data may be unflushed, and restarts it. It returns the
// new broker and the time in seconds from its start to the first acknowledged record.
func killAndRecover(k brokers.Kind, dir string, count int, fill func(addr, dir string) error) (*brokers.Cluster, float64, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, 0, err
	}
	b, err := k.With(fmt.Sprint("num.partitions=", count)).StartIn(dir)
	if err != nil {
		return nil, 0, err
	}
	if err = b.AwaitListening(); err == nil {
		if err = load.Create(b.Addr, count, 1); err == nil {
			err = fill(b.Addr, dir)
		}
	}
	if err = b.KillAndJoin(err); err != nil {
		return nil, 0, err
	}
	return k.Restart(dir)
}

// RecoveryTimes measures the rows recovery-time and recovery-1000-partitions-time. Unlike the whole scenario, it works with Kafka.
func RecoveryTimes(k brokers.Kind, dir string) ([]float64, error) {
	var values []float64
	for _, layout := range []struct {
		name  string
		count int
		fill  func(addr, dir string) error
	}{{"few", brokers.Partitions, fillFew}, {"many", perTopic, fillMany}} {
		b, seconds, err := killAndRecover(k, filepath.Join(dir, layout.name), layout.count, layout.fill)
		if err != nil {
			return nil, err
		}
		if err := b.Terminate(syscall.SIGKILL); err != nil {
			return nil, err
		}
		values = append(values, seconds)
	}
	return values, nil
}

// runRecovery measures the normal recovery time, and the recovery throughput without checkpoints compared with a plain
// scan of the files.
func runRecovery(k brokers.Kind, dir string, count int, fill func(addr, dir string) error) ([]Measure, error) {
	b, withCheckpoints, err := killAndRecover(k, dir, count, fill)
	if err != nil {
		return nil, err
	}
	if err := b.Terminate(syscall.SIGKILL); err != nil {
		return nil, err
	}
	files, err := segments(dir, count)
	if err != nil {
		return nil, err
	}
	begin := time.Now()
	gb := float64(baseline.Scan(files)) / 1e9
	plain := time.Since(begin).Seconds()
	if err := os.Remove(filepath.Join(dir, "data", "recovery-point-offset-checkpoint")); err != nil {
		return nil, err
	}
	b, fullScan, err := k.Restart(dir)
	if err != nil {
		return nil, err
	}
	return []Measure{{withCheckpoints, math.NaN()}, {gb / fullScan, gb / plain}}, b.Terminate(syscall.SIGKILL)
}

// awaitFlush waits until count partitions have a recovery point, and then a little longer so that the latest records
// are flushed too.
func awaitFlush(dir string, count int) error {
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		text, err := os.ReadFile(filepath.Join(dir, "data", "recovery-point-offset-checkpoint"))
		if err == nil && bytes.Count(text, []byte("\n")) >= 2+count {
			time.Sleep(flushedAfter)
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("timed out waiting for %d partitions to be flushed", count)
		}
	}
}

// segments returns the topic's segment files in offset order.
func segments(dir string, count int) ([]string, error) {
	var all []string
	for p := range count {
		files, err := filepath.Glob(filepath.Join(dir, "data", fmt.Sprintf("%s-%d", load.Topic, p), "*.log"))
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}
