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

// Hold delays the requests of one API, or its responses. In the latter case the request has
// been executed, but the client does not know.
type Hold struct {
	Key    int16 // of the API
	For    time.Duration
	Answer bool
}

// Fault describes the faults for the connections of a front. The zero value has none.
type Fault struct {
	Seed uint64 // for the random numbers

	Latency time.Duration // delay of every frame, in each direction
	Jitter  time.Duration // maximum additional delay

	// SliceBytes is the size of the pieces into which the first slicedBytes of a frame are split;
	// 0 disables this. SlicePause is the pause between two pieces.
	SliceBytes int
	SlicePause time.Duration

	// Reorder is the probability that a frame waits until a later frame of another connection has
	// overtaken it, but not longer than reorderLimit.
	Reorder float64

	// Reset is the probability that only part of a frame is written and both ends of the
	// connection are reset.
	Reset float64

	// Swallow selects frames that are dropped while the connection stays open.
	Swallow Direction

	// SlowClose delays the end of a connection.
	SlowClose time.Duration

	Holds []Hold
}

const (
	slicedBytes  = 512
	reorderLimit = time.Second
)

// hold returns how long a frame of an API is held.
func (f *Fault) hold(key int16, answer bool) time.Duration {
	for _, h := range f.Holds {
		if h.Key == key && h.Answer == answer {
			return h.For
		}
	}
	return 0
}

// Counts are the traffic of a front and the effects of its faults.
type Counts struct {
	Connections, Refused int64 // Refused: the broker did not accept the connection
	Frames, Bytes        int64 // that arrived
	Delayed              int64 // frames that waited
	Held                 int64 // frames held because of their API
	Sliced               int64 // frames in pieces
	Overtaken            int64 // frames overtaken by one of another connection
	Swallowed            int64 // dropped bytes
	Cut                  int64 // reset connections
	ClosedLate           int64 // ends that waited
}

func (c Counts) String() string {
	return fmt.Sprintf("%d connections, %d frames, %d bytes; "+
		"delayed %d, held %d, sliced %d, overtaken %d, swallowed %d bytes, cut %d, closed late %d",
		c.Connections, c.Frames, c.Bytes, c.Delayed, c.Held, c.Sliced, c.Overtaken, c.Swallowed, c.Cut, c.ClosedLate)
}

// HadEffect reports whether a fault has had any effect since earlier counts.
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
