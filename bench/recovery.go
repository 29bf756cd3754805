package main

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/bench/baseline"
	"github.com/brolga-io/brolga/bench/load"
)

const (
	recoveryBytes = 2e9
	// flushedAfter is slightly longer than the broker's flush interval.
	flushedAfter = 7 * time.Second
)

// recoveries measures how long a broker with large logs takes to start after kill -9.
func recoveries() scenario {
	return scenario{
		rows: []value{
			{name: "recovery-time", desc: "first ack after kill -9, 2 GB log", unit: "s", target: 0.5},
			{name: "recovery-scan", desc: "… full scan without checkpoints", unit: "GB/s", target: 2, atLeast: true},
			{name: "recovery-1000-partitions-time", desc: "2 GB in 1,000 partitions, flushed, kill -9", unit: "s", target: 0.5},
			{name: "recovery-1000-partitions-scan", desc: "… full scan without checkpoints", unit: "GB/s", target: 2, atLeast: true},
		},
		run: func(k kind, dir string) ([]measure, error) {
			few, err := runRecovery(k, filepath.Join(dir, "few"), partitions, fillFew)
			if err != nil {
				return nil, err
			}
			many, err := runRecovery(k, filepath.Join(dir, "many"), perTopic, fillMany)
			return append(few, many...), err
		},
		repeats: 3,
	}
}

// fillFew produces recoveryBytes as fast as possible.
func fillFew(addr, _ string) error {
	fill := load.Produce{Conns: partitions, InFlight: 5, Records: 16, Size: 1000, Bytes: recoveryBytes, Acks: load.Leader}
	_, _, err := fill.Run(addr, partitions)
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
func killAndRecover(k kind, dir string, count int, fill func(addr, dir string) error) (*broker, float64, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, 0, err
	}
	b, err := k.with(fmt.Sprint("num.partitions=", count)).startIn(dir)
	if err != nil {
		return nil, 0, err
	}
	if err = b.awaitListening(); err == nil {
		if err = load.Create(b.addr, count, 1); err == nil {
			err = fill(b.addr, dir)
		}
	}
	if err = b.killAndJoin(err); err != nil {
		return nil, 0, err
	}
	return k.restart(dir)
}

// recoverOnly is the part of runRecovery that works with any broker.
func recoverOnly(k kind, dir string) ([]float64, error) {
	var values []float64
	for _, layout := range []struct {
		name  string
		count int
		fill  func(addr, dir string) error
	}{{"few", partitions, fillFew}, {"many", perTopic, fillMany}} {
		b, seconds, err := killAndRecover(k, filepath.Join(dir, layout.name), layout.count, layout.fill)
		if err != nil {
			return nil, err
		}
		if err := b.terminate(syscall.SIGKILL); err != nil {
			return nil, err
		}
		values = append(values, seconds)
	}
	return values, nil
}

// runRecovery measures the normal recovery time, and the recovery throughput without checkpoints compared with a plain
// scan of the files.
func runRecovery(k kind, dir string, count int, fill func(addr, dir string) error) ([]measure, error) {
	b, withCheckpoints, err := killAndRecover(k, dir, count, fill)
	if err != nil {
		return nil, err
	}
	if err := b.terminate(syscall.SIGKILL); err != nil {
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
	b, fullScan, err := k.restart(dir)
	if err != nil {
		return nil, err
	}
	return []measure{{withCheckpoints, math.NaN()}, {gb / fullScan, gb / plain}}, b.terminate(syscall.SIGKILL)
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
