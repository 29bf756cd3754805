package perftools

import (
	"context"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/workload"
)

// MeasureProducer runs kafka-producer-perf-test once. It returns the records per second, and the broker's CPU time per record in µs.
// That excludes a JIT compiler, and includes the period settle after the run.
func (t Tools) MeasureProducer(ctx context.Context, b *brokers.Cluster, compression string, settle time.Duration) (
	rate, cpuMicros float64, err error,
) {
	r, err := t.measureProducer(ctx, b, compression, settle)
	return r.rate, r.cpuMicros, err
}

func (t Tools) measureProducer(ctx context.Context, b *brokers.Cluster, compression string, settle time.Duration) (result, error) {
	if err := machine.TouchMemory(t.Records * workload.RecordBytes); err != nil {
		return result{}, err
	}

	return t.measure(b, row{"produce", compression}, func() (toolRun, error) {
		run, err := t.produce(ctx, b.Addr, compression)
		if err == nil {
			time.Sleep(settle)
		}
		return run, err
	})
}

func (t Tools) measure(b *brokers.Cluster, row row, runTool func() (toolRun, error)) (result, error) {
	r := result{row: row, broker: b.Name()}
	cpu, jit, err := b.CPUWithoutJIT(func() (err error) {
		r.toolRun, err = runTool()
		return err
	})
	if err != nil {
		return result{}, err
	}

	microsPerRecord := 1e6 / float64(t.Records)
	r.cpuMicros, r.jitMicros = cpu*microsPerRecord, jit*microsPerRecord
	return r, nil
}
