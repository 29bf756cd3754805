package proxy

import (
	"fmt"
	"sync/atomic"
	"time"
)

// Direction selects requests or responses.
type Direction uint8

// Directions.
const (
	Neither   Direction = 0
	Requests  Direction = 1
	Responses Direction = 2
	Both      Direction = Requests | Responses
)

// Hold delays the requests or the responses of one API. When a response is held, the broker has executed the request
// but the client has not seen the result.
type Hold struct {
	Key    int16 // API key
	For    time.Duration
	Answer bool
}

// Fault describes the faults to inject into the connections of a frontend. The zero value injects none.
type Fault struct {
	Seed uint64 // random seed

	Latency time.Duration // delay of every frame, in each direction
	Jitter  time.Duration // maximum additional delay

	// SliceBytes is the size of the pieces into which the first slicedBytes of a frame are split;
	// 0 disables this. SlicePause is the pause between two pieces.
	SliceBytes int
	SlicePause time.Duration

	// Reorder is the probability that a frame is held, for at most reorderLimit, until a later frame on another
	// connection has overtaken it.
	Reorder float64

	// Reset is the probability that only part of a frame is written and both ends of the
	// connection are reset.
	Reset float64

	// Swallow selects the direction in which frames are dropped while the connection stays open.
	Swallow Direction

	// SlowClose is the delay before a close is forwarded.
	SlowClose time.Duration

	Holds []Hold
}

const (
	slicedBytes  = 512
	reorderLimit = time.Second
)

// hold returns how long a frame of an API is held.
func (f *Fault) hold(key int16, isResponse bool) time.Duration {
	for _, h := range f.Holds {
		if h.Key == key && h.Answer == isResponse {
			return h.For
		}
	}
	return 0
}

// Counts holds the traffic and fault statistics of a frontend.
type Counts struct {
	Connections, Refused int64 // Refused: the broker did not accept the connection
	Frames, Bytes        int64 // received by the proxy
	Delayed              int64 // delayed frames
	Held                 int64 // frames held because of their API
	Sliced               int64 // frames written in pieces
	Overtaken            int64 // frames overtaken by a frame on another connection
	Swallowed            int64 // dropped bytes
	Cut                  int64 // reset connections
	ClosedLate           int64 // delayed closes
}

func (c Counts) String() string {
	return fmt.Sprintf("%d connections, %d frames, %d bytes; %d delayed, %d held, %d split, %d reordered, %d bytes dropped, %d resets, "+
		"%d delayed closes",
		c.Connections, c.Frames, c.Bytes, c.Delayed, c.Held, c.Sliced, c.Overtaken, c.Swallowed, c.Cut, c.ClosedLate)
}

// HadEffect reports whether any fault counter has increased relative to before.
func (c Counts) HadEffect(before Counts) bool {
	return c.Delayed > before.Delayed || c.Held > before.Held || c.Sliced > before.Sliced || c.Overtaken > before.Overtaken ||
		c.Swallowed > before.Swallowed || c.Cut > before.Cut || c.ClosedLate > before.ClosedLate
}

// counters are the live values of Counts.
type counters struct {
	connections, refused, frames, bytes, delayed, held, sliced, overtaken, swallowed, cut, closedLate atomic.Int64
}

func (c *counters) counts() Counts {
	return Counts{
		Connections: c.connections.Load(), Refused: c.refused.Load(), Frames: c.frames.Load(), Bytes: c.bytes.Load(),
		Delayed: c.delayed.Load(), Held: c.held.Load(), Sliced: c.sliced.Load(), Overtaken: c.overtaken.Load(),
		Swallowed: c.swallowed.Load(), Cut: c.cut.Load(), ClosedLate: c.closedLate.Load(),
	}
}
