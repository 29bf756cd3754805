package scenario

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

// hostileConnections is the number of hostile connections.
const hostileConnections = 5000

// hostile measures a broker's throughput and memory while thousands of connections misbehave.
func hostile() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "hostile-throughput", Desc: "throughput with 5,000 hostile connections", Unit: "× normal", Target: 0.9, AtLeast: true},
			{Name: "hostile-memory", Desc: "… peak memory", Unit: "MiB", Target: 1024},
		},
		Run: runHostile, Repeats: 3,
	}
}

func runHostile(k brokers.Kind, dir string) (rows []Measure, err error) {
	b, err := k.StartIn(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = b.KillAndJoin(err) }()
	if err := b.AwaitReady(); err != nil {
		return nil, err
	}
	if _, err := mixedLoad(b); err != nil { // warm-up
		return nil, err
	}
	// Measure both before and after the attack, to cancel out drift in the machine's speed.
	before, err := mixedLoad(b)
	if err != nil {
		return nil, err
	}
	var during time.Duration
	var duringErr error
	err = load.Hostile(b.Addr, hostileConnections, func() { during, duringErr = mixedLoad(b) })
	if err = errors.Join(err, duringErr); err != nil {
		return nil, err
	}
	after, err := mixedLoad(b)
	if err != nil {
		return nil, err
	}
	peak, err := b.PeakRSS()
	return withoutBaseline((before+after).Seconds()/2/during.Seconds(), float64(peak)/(1<<20)), err
}

// mixedLoad concurrently produces large batches and sequential single records, and returns the elapsed time.
func mixedLoad(b *brokers.Cluster) (time.Duration, error) {
	begin := time.Now()
	written := make(chan error, 1)
	go func() {
		batches := load.Produce{Records: 100, Size: 100, Conns: 4, InFlight: 5, Acks: load.Leader, Bytes: 200 << 20}
		_, _, err := batches.Run(b.Addr, brokers.Partitions)
		written <- err
	}()
	_, readErr := load.RoundTrips(b.Addr, load.All, 100, time.Second)
	return time.Since(begin), errors.Join(<-written, readErr)
}
