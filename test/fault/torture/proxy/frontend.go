package proxy

import (
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// dialTimeout is the timeout for connecting to a broker.
const dialTimeout = 5 * time.Second

// frontend is a proxy listener and its connections.
type frontend struct {
	name, target string
	listener     net.Listener
	log          *slog.Logger
	counts       counters
	wg           sync.WaitGroup
	fault        atomic.Pointer[activeFault]
	arrived      atomic.Int64 // number of frames received; the source of frame sequence numbers

	mu     sync.Mutex
	links  map[*link]struct{}
	closed bool
	passed [2]int64      // sequence number of the newest delivered frame, by direction
	moved  chan struct{} // closed when passed increases
}

// activeFault is the current fault of a frontend. The over channel is closed when the fault is replaced or cleared.
type activeFault struct {
	Fault
	over chan struct{}
}

func newFrontend(name, target string, l net.Listener, log *slog.Logger) *frontend {
	f := &frontend{name: name, target: target, listener: l, log: log, links: map[*link]struct{}{}, moved: make(chan struct{})}
	f.fault.Store(&activeFault{over: make(chan struct{})})
	return f
}

func (f *frontend) set(fault Fault) {
	before := f.fault.Swap(&activeFault{Fault: fault, over: make(chan struct{})})
	close(before.over)
	if fault.Swallow == Neither {
		f.cutAll((*link).hasLost)
	}
}

// cutAll resets the connections for which the function returns true.
func (f *frontend) cutAll(which func(k *link) bool) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := 0
	for k := range f.links {
		if which(k) && k.reset() {
			n++
		}
	}
	return n
}

// runAccept accepts connections until the listener is closed.
func (f *frontend) runAccept() {
	defer f.wg.Wait()
	for n := uint64(0); ; n++ {
		client, err := f.listener.Accept()
		if err != nil {
			return // Accept fails only when the listener is closed
		}
		f.counts.connections.Add(1)
		f.wg.Go(func() { f.runLink(client, n) })
	}
}

// runLink handles a connection. Its random source is derived from the seed and the connection's sequence number.
func (f *frontend) runLink(client net.Conn, number uint64) {
	server, err := net.DialTimeout("tcp", f.target, dialTimeout)
	if err != nil {
		f.counts.refused.Add(1)
		reset(client)
		return
	}
	k := &link{f: f, client: client, server: server, ended: make(chan struct{}),
		rng: rand.New(rand.NewPCG(f.fault.Load().Seed, number))}
	if !f.add(k) {
		k.end()
		return
	}
	k.run()
	f.mu.Lock()
	delete(f.links, k)
	f.mu.Unlock()
}

func (f *frontend) add(k *link) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.closed {
		f.links[k] = struct{}{}
	}
	return !f.closed
}

// delivered records that a frame was delivered, and whether a later one has overtaken it.
func (f *frontend) delivered(one frame, d Direction) {
	f.mu.Lock()
	defer f.mu.Unlock()
	passed := &f.passed[d-1]
	if one.number < *passed {
		if one.waited {
			f.counts.overtaken.Add(1)
		}
		return
	}
	*passed = one.number
	close(f.moved)
	f.moved = make(chan struct{})
}

// overtaken reports whether a later frame has already been delivered. If not, it returns a channel that is closed when
// the result may have changed.
func (f *frontend) overtaken(number int64, d Direction) (bool, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.passed[d-1] > number, f.moved
}

func (f *frontend) close() {
	_ = f.listener.Close() // closing only needs to unblock Accept
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	for k := range f.links {
		k.end()
	}
}
