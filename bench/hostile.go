package main

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/bench/load"
)

// hostileConnections is the number of hostile connections.
const hostileConnections = 5000

// hostile measures a broker's throughput and memory while thousands of connections misbehave.
func hostile() scenario {
	return scenario{
		rows: []value{
			{name: "hostile-throughput", desc: "throughput with 5,000 hostile connections", unit: "× normal", target: 0.9, atLeast: true},
			{name: "hostile-memory", desc: "… peak memory", unit: "MiB", target: 1024},
		},
		run: runHostile, repeats: 3,
	}
}

func runHostile(k kind, dir string) (rows []measure, err error) {
	b, err := k.startIn(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = b.killAndJoin(err) }()
	if err := b.ready(); err != nil {
		return nil, err
	}
	if _, err := b.mixedLoad(); err != nil { // warm-up
		return nil, err
	}
	// Measure both before and after the attack, to cancel out drift in the machine's speed.
	before, err := b.mixedLoad()
	if err != nil {
		return nil, err
	}
	var during time.Duration
	var duringErr error
	err = load.Hostile(b.addr, hostileConnections, func() { during, duringErr = b.mixedLoad() })
	if err = errors.Join(err, duringErr); err != nil {
		return nil, err
	}
	after, err := b.mixedLoad()
	if err != nil {
		return nil, err
	}
	peak, err := b.peakRSS()
	return withoutBaseline((before+after).Seconds()/2/during.Seconds(), float64(peak)/(1<<20)), err
}

// mixedLoad concurrently produces large batches and sequential single records, and returns the elapsed time.
func (b *broker) mixedLoad() (time.Duration, error) {
	begin := time.Now()
	written := make(chan error, 1)
	go func() {
		_, _, err := load.Produce{Records: 100, Size: 100, Conns: 4, InFlight: 5, Acks: load.Leader, Bytes: 200 << 20}.Run(b.addr, partitions)
		written <- err
	}()
	_, readErr := load.RoundTrips(b.addr, load.All, 100, time.Second)
	return time.Since(begin), errors.Join(<-written, readErr)
}
