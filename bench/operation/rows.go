package operation

import (
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

// Row is a benchmark that produces one line of the results table.
type Row struct {
	Name string
	Desc string
	Unit string
	// Target is the maximum for brolga's value: a multiple of the baseline's value or, if Absolute is set, a value in the
	// row's unit. It is 0 if the row has none, or one only in comparison with Kafka.
	Target   float64
	Absolute bool
	Nodes    int // number of brokers; 0 means 1
	// Memory marks a row that needs a fresh process, because a previously used heap would hide new allocations.
	Memory bool
	// Exactly one of On and Cold is set. On measures a running broker, and Cold starts and stops its own.
	On   func(b *brokers.Cluster) (float64, error)
	Cold func(k brokers.Kind, dir string) (float64, error)
}

// Rows returns the basic benchmarks.
func Rows() []Row {
	produce := func(records, size, inFlight, bytes int, acks int16) func(*brokers.Cluster) (float64, error) {
		return Producing(load.Produce{Conns: 2, InFlight: inFlight, Records: records, Size: size, Bytes: bytes, Acks: acks})
	}
	const large, medium, small = 400e6, 200e6, 40e6
	return []Row{
		{Name: "produce-100b", Desc: "produce, 100 × 100 B", Unit: "CPU s/GB", Target: 1.5, On: produce(100, 100, 5, large, load.Leader)},
		{Name: "produce-1kb", Desc: "produce, 16 × 1 KB", Unit: "CPU s/GB", Target: 1.3, On: produce(16, 1000, 5, large, load.Leader)},
		{Name: "produce-large-batches", Desc: "produce, 1 MB batches", Unit: "CPU s/GB", Target: 1.2,
			On: produce(1000, 1000, 5, large, load.Leader)},
		{Name: "produce-unbatched", Desc: "produce, single records, 100 in flight", Unit: "CPU s/Mrec", Target: 2,
			On: produce(1, 100, 100, medium, load.Leader)},
		{Name: "produce-sequential", Desc: "produce, one record in flight", Unit: "CPU µs/request", Target: 1.4,
			On: roundTrips(3 * time.Second)},
		{Name: "replicated-100b", Desc: "acks=all, 3 brokers, 100 × 100 B", Unit: "CPU s/GB", Target: 1, Nodes: 3,
			On: produce(100, 100, 5, medium, load.All)},
		{Name: "replicated-1kb", Desc: "… 16 × 1 KB", Unit: "CPU s/GB", Target: 1, Nodes: 3, On: produce(16, 1000, 5, medium, load.All)},
		{Name: "replicated-unbatched", Desc: "… single records, 100 in flight", Unit: "CPU s/Mrec", Target: 1, Nodes: 3,
			On: produce(1, 100, 100, small, load.All)},
		{Name: "replicated-sequential-p50", Desc: "… one record in flight, p50", Unit: "µs", Target: 1.5, Nodes: 3,
			On: medianLatency(3*time.Second, load.All)},
		{Name: "fetch-catch-up", Desc: "fetch, catch-up, 1 MiB fetches", Unit: "CPU s/GB", Target: 1.25, On: catchUp(large)},
		{Name: "fetch-tail", Desc: "tailing fetch, 1 consumer", Unit: "CPU µs/response", Target: 1.4, On: tailing(1, 4*time.Second)},
		{Name: "fetch-tail-10-consumers", Desc: "tailing fetch, 10 consumers", Unit: "CPU µs/response", Target: 1.4,
			On: tailing(10, 4*time.Second)},
		{Name: "startup", Desc: "startup to first acknowledged record", Unit: "ms", Absolute: true, Cold: firstAck},
		{Name: "idle-memory", Desc: "idle memory", Unit: "MiB", Absolute: true, Cold: idleMemory},
		{Name: "idle-cpu", Desc: "idle CPU", Unit: "% of a core", Target: 1, Absolute: true, Cold: idleCPU},
		{Name: "idle-connection-memory", Desc: "memory per idle connection", Unit: "KiB", Absolute: true,
			Memory: true, On: IdleConnections(8000)},
	}
}

// Measure starts a broker and takes one measurement.
func (r Row) Measure(k brokers.Kind, dir string) (float64, error) {
	if r.Cold != nil {
		return r.Cold(k, dir)
	}
	var v float64
	err := k.WithNodes(max(1, r.Nodes)).Use(dir, func(b *brokers.Cluster) (err error) {
		v, err = r.On(b)
		return err
	})
	return v, err
}

// Producing measures the CPU seconds per GB or, for batches of a single record, per million
// records.
func Producing(p load.Produce) func(*brokers.Cluster) (float64, error) {
	return func(b *brokers.Cluster) (float64, error) {
		var requests, bytes int
		cpu, err := b.CPUOf(func() (err error) {
			requests, bytes, err = p.Run(b.Addr, brokers.Partitions)
			return err
		})
		if p.Records == 1 {
			return cpu / float64(requests) * 1e6, err
		}
		return cpu / float64(bytes) * 1e9, err
	}
}

func roundTrips(d time.Duration) func(*brokers.Cluster) (float64, error) {
	return func(b *brokers.Cluster) (float64, error) {
		var times []time.Duration
		cpu, err := b.CPUOf(func() (err error) {
			times, err = load.RoundTrips(b.Addr, load.Leader, 100, d)
			return err
		})
		return cpu / float64(len(times)) * 1e6, err
	}
}

// medianLatency measures the median latency, in µs, of sequentially produced records.
func medianLatency(d time.Duration, acks int16) func(*brokers.Cluster) (float64, error) {
	return func(b *brokers.Cluster) (float64, error) {
		times, err := load.RoundTrips(b.Addr, acks, 100, d)
		if err != nil || len(times) == 0 {
			return 0, err
		}
		slices.Sort(times)
		return float64(times[len(times)/2].Nanoseconds()) / 1000, nil
	}
}

func catchUp(bytes int) func(*brokers.Cluster) (float64, error) {
	return func(b *brokers.Cluster) (float64, error) {
		fill := load.Produce{Conns: brokers.Partitions, InFlight: 5, Records: 100, Size: 100, Bytes: bytes, Acks: load.Leader}
		if _, _, err := fill.Run(b.Addr, brokers.Partitions); err != nil {
			return 0, err
		}
		return Fetching(b)
	}
}

// Fetching measures the CPU seconds per GB of consuming the entire topic.
func Fetching(b *brokers.Cluster) (float64, error) {
	var read int
	cpu, err := b.CPUOf(func() (err error) {
		_, read, err = load.CatchUp(b.Addr, brokers.Partitions, 1<<20)
		return err
	})
	return cpu / float64(read) * 1e9, err
}

func tailing(consumers int, d time.Duration) func(*brokers.Cluster) (float64, error) {
	return func(b *brokers.Cluster) (float64, error) {
		var cpu float64
		var cpuErr error
		responses, err := load.Tail(b.Addr, consumers, 1000, d, func(produce func()) {
			cpu, cpuErr = b.CPUOf(func() error { produce(); return nil })
		})
		if err == nil {
			err = cpuErr
		}
		return cpu / float64(responses) * 1e6, err
	}
}

// firstAck returns the time in ms from the start of the process to the first acknowledged
// record, which includes the creation of its topic.
func firstAck(k brokers.Kind, dir string) (ms float64, err error) {
	b, err := k.Start(dir)
	if err != nil {
		return 0, err
	}
	err = load.FirstAck(b.Addr, k.AutoCreates)
	ms = float64(time.Since(b.Started).Microseconds()) / 1000
	if stopErr := b.Close(); err == nil {
		err = stopErr
	}
	return ms, err
}

// idleMemory returns the resident memory in MiB of a broker without topics.
func idleMemory(k brokers.Kind, dir string) (mib float64, err error) {
	b, err := k.Start(dir)
	if err != nil {
		return 0, err
	}
	if err = b.AwaitListening(); err == nil {
		time.Sleep(brokers.IdleFor)
		var n int
		n, err = b.RSS()
		mib = float64(n) / (1 << 20)
	}
	if stopErr := b.Close(); err == nil {
		err = stopErr
	}
	return mib, err
}

// idleCPU returns the CPU usage of a broker without topics over ten seconds, in percent of one core.
func idleCPU(k brokers.Kind, dir string) (percent float64, err error) {
	const period = 10 * time.Second
	b, err := k.Start(dir)
	if err != nil {
		return 0, err
	}
	if err = b.AwaitListening(); err == nil {
		time.Sleep(brokers.IdleFor)
		var seconds float64
		seconds, err = b.CPUOf(func() error { time.Sleep(period); return nil })
		percent = 100 * seconds / period.Seconds()
	}
	return percent, errors.Join(err, b.Close())
}

// idleWait is how long connections must be unused to count as idle.
const idleWait = 15 * time.Second

// IdleConnections measures the memory, in KiB, per idle connection that has served requests.
func IdleConnections(count int) func(*brokers.Cluster) (float64, error) {
	return func(b *brokers.Cluster) (float64, error) {
		before, err := b.RSS()
		if err != nil {
			return 0, err
		}
		var after int
		var rssErr error
		err = load.Idle(b.Addr, count, func() {
			time.Sleep(idleWait)
			after, rssErr = b.RSS()
		})
		if err == nil {
			err = rssErr
		}
		return float64(after-before) / 1024 / float64(count), err
	}
}
