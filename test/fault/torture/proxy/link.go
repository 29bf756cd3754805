package proxy

import (
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
)

// link pairs a client connection with the corresponding broker connection.
type link struct {
	f              *frontend
	client, server net.Conn
	lossy          [2]atomic.Bool // whether each direction has dropped bytes; see lost
	once           sync.Once
	ended          chan struct{}

	mu   sync.Mutex
	rng  *rand.Rand
	open []request // in-flight requests
}

// request holds the header fields needed to match a response to its request.
type request struct {
	correlation int32
	key         int16
}

// hasLost reports whether the link has dropped bytes in either direction.
func (k *link) hasLost() bool { return k.lost(Requests).Load() || k.lost(Responses).Load() }

// lost returns the flag that is set once a direction has dropped bytes. No further data may be delivered in that
// direction.
func (k *link) lost(d Direction) *atomic.Bool { return &k.lossy[d-1] }

// run forwards data until both directions are closed.
func (k *link) run() {
	var wg sync.WaitGroup
	for _, p := range []*pump{
		{k: k, from: k.client, to: k.server, direction: Requests},
		{k: k, from: k.server, to: k.client, direction: Responses},
	} {
		p.frames = make(chan frame, maxQueued)
		wg.Go(p.runRead)
		wg.Go(p.runWrite)
	}
	wg.Wait()
	k.end()
}

// end closes both connections.
func (k *link) end() {
	k.once.Do(func() {
		close(k.ended)
		_ = k.client.Close() // the peer observes any failure
		_ = k.server.Close()
	})
}

// reset resets both connections. It returns false if they were already closed.
func (k *link) reset() (now bool) {
	k.once.Do(func() {
		now = true
		k.f.counts.cut.Add(1)
		close(k.ended)
		reset(k.client)
		reset(k.server)
	})
	return now
}

// reset closes a connection with RST instead of FIN.
func reset(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // only fails if the connection is already closed
	}
	_ = c.Close()
}

// addRequest records a request.
func (k *link) addRequest(r request) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.open = append(k.open, r)
	if len(k.open) > maxOpen { // a Produce with acks=0 has no response
		k.open = append(k.open[:0], k.open[maxOpen/2:]...)
	}
}

const maxOpen = 1024

// matchResponse returns the API key of a response, or -1 if there was no such request.
// Responses arrive in the order of the requests, so skipped requests will never get one.
func (k *link) matchResponse(correlation int32) int16 {
	k.mu.Lock()
	defer k.mu.Unlock()
	for i, r := range k.open {
		if r.correlation == correlation {
			k.open = append(k.open[:0], k.open[i+1:]...)
			return r.key
		}
	}
	return -1
}

// dice draws the random numbers that determine which faults affect a frame.
func (k *link) dice() dice {
	k.mu.Lock()
	defer k.mu.Unlock()
	return dice{k.rng.Float64(), k.rng.Float64(), k.rng.Float64(), k.rng.Float64()}
}

// dice holds random numbers between 0 and 1, one for each decision about a frame.
type dice struct{ jitter, reorder, reset, part float64 }
