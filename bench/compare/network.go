package compare

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/machine"
)

// oneWay is the delay of each packet. The relay and the scheduler add to it.
const oneWay = 600 * time.Microsecond

// oneProducer has the batch size and the requests in flight of the Java producer's defaults.
var oneProducer = load.Shape{Partitions: 1, Producers: 1, InFlight: 5, Width: 1, Records: 16, Size: 1000}

func delayNetwork(*config) error { return machine.DelayLoopback(oneWay) }

func (c *config) networkRows() []row {
	return []row{
		{"one-producer", allBrokers, c.useFleets(oneProducer, 3, c.runAcrossNetwork), timesKafka(2)},
		{"keyed", allBrokers, c.useFleets(keyed, 3, c.runAcrossNetwork), nil},
	}
}

// runAcrossNetwork measures a run, and the round trip during it.
func (c *config) runAcrossNetwork(ctx context.Context, f *fleet) (sample, error) {
	if err := f.prepare(c.duration); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, c.duration)
	defer cancel()

	var echoes []time.Duration
	echoed := make(chan error)
	go func() {
		var err error
		echoes, err = load.Echoes(c.duration)
		echoed <- err
	}()
	s, err := f.measure(ctx)
	if err := errors.Join(err, <-echoed); err != nil {
		return nil, err
	}

	s[roundTrip] = load.Quantile(echoes, 0.5) / 1000
	if s[roundTrip] < 1 || s[roundTrip] > 2 {
		return nil, fmt.Errorf("the median round trip was %.2f ms instead of 1 to 2 (use an idle machine)", s[roundTrip])
	}
	// A record travels to the leader and on to a follower, and the confirmations travel back.
	if s[p50] < 4*oneWay.Seconds()*1000 {
		return nil, fmt.Errorf("a request took only %.2f ms, so it did not wait for a follower across the network", s[p50])
	}
	return s, nil
}
