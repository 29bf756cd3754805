package main

import (
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/bench/load"
)

// row is a benchmark that produces one line of the results table.
type row struct {
	name string
	desc string
	unit string
	// target is the maximum for brolga's value: a multiple of the baseline's value or, if absolute is set, a value in the
	// row's unit. It is 0 if the row has none, or one only in comparison with Kafka.
	target   float64
	absolute bool
	nodes    int // number of brokers; 0 means 1
	// memory marks a row that needs a fresh process, because a previously used heap would hide new allocations.
	memory bool
	// Exactly one of on and cold is set. on measures a running broker, and cold starts and stops its own.
	on   func(b *broker) (float64, error)
	cold func(k kind, dir string) (float64, error)
}

// rows returns the basic benchmarks.
func rows() []row {
	produce := func(records, size, inFlight, bytes int, acks int16) func(*broker) (float64, error) {
		return producing(load.Produce{Conns: 2, InFlight: inFlight, Records: records, Size: size, Bytes: bytes, Acks: acks})
	}
	const large, medium, small = 400e6, 200e6, 40e6
	return []row{
		{name: "produce-100b", desc: "produce, 100 × 100 B", unit: "CPU s/GB", target: 1.5, on: produce(100, 100, 5, large, load.Leader)},
		{name: "produce-1kb", desc: "produce, 16 × 1 KB", unit: "CPU s/GB", target: 1.3, on: produce(16, 1000, 5, large, load.Leader)},
		{name: "produce-large-batches", desc: "produce, 1 MB batches", unit: "CPU s/GB", target: 1.2,
			on: produce(1000, 1000, 5, large, load.Leader)},
		{name: "produce-unbatched", desc: "produce, single records, 100 in flight", unit: "CPU s/Mrec", target: 2,
			on: produce(1, 100, 100, medium, load.Leader)},
		{name: "produce-sequential", desc: "produce, one record in flight", unit: "CPU µs/request", target: 1.4,
			on: roundTrips(3 * time.Second)},
		{name: "replicated-100b", desc: "acks=all, 3 brokers, 100 × 100 B", unit: "CPU s/GB", target: 1, nodes: 3,
			on: produce(100, 100, 5, medium, load.All)},
		{name: "replicated-1kb", desc: "… 16 × 1 KB", unit: "CPU s/GB", target: 1, nodes: 3, on: produce(16, 1000, 5, medium, load.All)},
		{name: "replicated-unbatched", desc: "… single records, 100 in flight", unit: "CPU s/Mrec", target: 1, nodes: 3,
			on: produce(1, 100, 100, small, load.All)},
		{name: "replicated-sequential-p50", desc: "… one record in flight, p50", unit: "µs", target: 1.5, nodes: 3,
			on: medianLatency(3*time.Second, load.All)},
		{name: "fetch-catch-up", desc: "fetch, catch-up, 1 MiB fetches", unit: "CPU s/GB", target: 1.25, on: catchUp(large)},
		{name: "fetch-tail", desc: "tailing fetch, 1 consumer", unit: "CPU µs/response", target: 1.4, on: tailing(1, 4*time.Second)},
		{name: "fetch-tail-10-consumers", desc: "tailing fetch, 10 consumers", unit: "CPU µs/response", target: 1.4,
			on: tailing(10, 4*time.Second)},
		{name: "startup", desc: "startup to first acknowledged record", unit: "ms", absolute: true, cold: firstAck},
		{name: "idle-memory", desc: "idle memory", unit: "MiB", absolute: true, cold: idleMemory},
		{name: "idle-cpu", desc: "idle CPU", unit: "% of a core", target: 1, absolute: true, cold: idleCPU},
		{name: "idle-connection-memory", desc: "memory per idle connection", unit: "KiB", absolute: true,
			memory: true, on: idleConnections(8000)},
	}
}

// measure starts a broker and takes one measurement.
func (r row) measure(k kind, dir string) (float64, error) {
	if r.cold != nil {
		return r.cold(k, dir)
	}
	var v float64
	err := k.of(max(1, r.nodes)).withBroker(dir, func(b *broker) (err error) {
		v, err = r.on(b)
		return err
	})
	return v, err
}

// withBroker starts a broker, calls f when it is ready, and stops it.
func (k kind) withBroker(dir string, f func(b *broker) error) error {
	b, err := k.start(dir)
	if err != nil {
		return err
	}
	if err = b.ready(); err == nil {
		err = f(b)
	}
	return errors.Join(err, b.stop())
}

// cpuOf returns the CPU seconds that the broker uses while f runs.
func (b *broker) cpuOf(f func() error) (float64, error) {
	before, err := b.cpu()
	if err != nil {
		return 0, err
	}
	if err := f(); err != nil {
		return 0, err
	}
	after, err := b.cpu()
	return (after - before).Seconds(), err
}

// producing measures the CPU seconds per GB or, for batches of a single record, per million
// records.
func producing(p load.Produce) func(*broker) (float64, error) {
	return func(b *broker) (float64, error) {
		var requests, bytes int
		cpu, err := b.cpuOf(func() (err error) {
			requests, bytes, err = p.Run(b.addr, partitions)
			return err
		})
		if p.Records == 1 {
			return cpu / float64(requests) * 1e6, err
		}
		return cpu / float64(bytes) * 1e9, err
	}
}

func roundTrips(d time.Duration) func(*broker) (float64, error) {
	return func(b *broker) (float64, error) {
		var times []time.Duration
		cpu, err := b.cpuOf(func() (err error) {
			times, err = load.RoundTrips(b.addr, load.Leader, 100, d)
			return err
		})
		return cpu / float64(len(times)) * 1e6, err
	}
}

// medianLatency measures the median latency, in µs, of sequentially produced records.
func medianLatency(d time.Duration, acks int16) func(*broker) (float64, error) {
	return func(b *broker) (float64, error) {
		times, err := load.RoundTrips(b.addr, acks, 100, d)
		if err != nil || len(times) == 0 {
			return 0, err
		}
		slices.Sort(times)
		return float64(times[len(times)/2].Nanoseconds()) / 1000, nil
	}
}

func catchUp(bytes int) func(*broker) (float64, error) {
	return func(b *broker) (float64, error) {
		fill := load.Produce{Conns: partitions, InFlight: 5, Records: 100, Size: 100, Bytes: bytes, Acks: load.Leader}
		if _, _, err := fill.Run(b.addr, partitions); err != nil {
			return 0, err
		}
		return fetching(b)
	}
}

// fetching measures the CPU seconds per GB of consuming the entire topic.
func fetching(b *broker) (float64, error) {
	var read int
	cpu, err := b.cpuOf(func() (err error) {
		_, read, err = load.CatchUp(b.addr, partitions, 1<<20)
		return err
	})
	return cpu / float64(read) * 1e9, err
}

func tailing(consumers int, d time.Duration) func(*broker) (float64, error) {
	return func(b *broker) (float64, error) {
		var cpu float64
		var cpuErr error
		responses, err := load.Tail(b.addr, consumers, 1000, d, func(produce func()) {
			cpu, cpuErr = b.cpuOf(func() error { produce(); return nil })
		})
		if err == nil {
			err = cpuErr
		}
		return cpu / float64(responses) * 1e6, err
	}
}

// firstAck returns the time in ms from the start of the process to the first acknowledged
// record, which includes the creation of its topic.
func firstAck(k kind, dir string) (ms float64, err error) {
	b, err := k.start(dir)
	if err != nil {
		return 0, err
	}
	err = load.FirstAck(b.addr, k.auto)
	ms = float64(time.Since(b.started).Microseconds()) / 1000
	if stopErr := b.stop(); err == nil {
		err = stopErr
	}
	return ms, err
}

// idleFor is how long a broker is idle before its memory is measured.
const idleFor = time.Second

// idleMemory returns the resident memory in MiB of a broker without topics.
func idleMemory(k kind, dir string) (mib float64, err error) {
	b, err := k.start(dir)
	if err != nil {
		return 0, err
	}
	if err = b.awaitListening(); err == nil {
		time.Sleep(idleFor)
		var n int
		n, err = b.rss()
		mib = float64(n) / (1 << 20)
	}
	if stopErr := b.stop(); err == nil {
		err = stopErr
	}
	return mib, err
}

// idleCPU returns the CPU usage of a broker without topics over ten seconds, in percent of one core.
func idleCPU(k kind, dir string) (percent float64, err error) {
	const period = 10 * time.Second
	b, err := k.start(dir)
	if err != nil {
		return 0, err
	}
	if err = b.awaitListening(); err == nil {
		time.Sleep(idleFor)
		var seconds float64
		seconds, err = b.cpuOf(func() error { time.Sleep(period); return nil })
		percent = 100 * seconds / period.Seconds()
	}
	return percent, errors.Join(err, b.stop())
}

// idleWait is how long connections must be unused to count as idle.
const idleWait = 15 * time.Second

// idleConnections measures the memory, in KiB, per idle connection that has served requests.
func idleConnections(count int) func(*broker) (float64, error) {
	return func(b *broker) (float64, error) {
		before, err := b.rss()
		if err != nil {
			return 0, err
		}
		var after int
		var rssErr error
		err = load.Idle(b.addr, count, func() {
			time.Sleep(idleWait)
			after, rssErr = b.rss()
		})
		if err == nil {
			err = rssErr
		}
		return float64(after-before) / 1024 / float64(count), err
	}
}
