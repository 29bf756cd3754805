package peer

import (
	"sync"

	"github.com/brolga-io/brolga/internal/model/wire"
)

const maxConnsPerKey = 4

// Pool holds connections to other nodes for requests that may block on a partition. A connection carries one request at
// a time, so the pool opens more on demand: up to 4 per key, and up to a limit per node and purpose. Blocked requests
// therefore delay only requests with the same key. A Pool is safe for concurrent use.
type Pool struct {
	connect  func(node int32, purpose string) *Conn
	maxConns int

	mu       sync.Mutex
	released sync.Cond
	groups   map[poolTarget]*connGroup
	closed   bool
}

type poolTarget struct {
	node    int32
	purpose string
}

// connGroup holds the connections to one node for one purpose.
type connGroup struct {
	all, idle []*Conn
	inFlight  map[string]int // number of requests per key
}

// NewPool returns an empty pool of up to maxConns connections per node and purpose. connect returns a new Conn and must not block.
func NewPool(maxConns int, connect func(node int32, purpose string) *Conn) *Pool {
	p := &Pool{connect: connect, maxConns: maxConns, groups: map[poolTarget]*connGroup{}}
	p.released.L = &p.mu
	return p
}

// RoundTrip calls Conn.RoundTrip on an idle connection for the node and purpose. key identifies the resource on which
// the request may block, such as a partition. A caller that sends one request at a time for a purpose always gets the
// same Conn.
func (p *Pool) RoundTrip(node int32, purpose, key string, req wire.Request, version int16, resp wire.Message) error {
	group, conn := p.acquire(poolTarget{node, purpose}, key)
	if conn == nil {
		return ErrClosed
	}
	defer p.release(group, conn, key)
	return conn.RoundTrip(req, version, resp)
}

// acquire waits for a connection. It returns nil after Close.
func (p *Pool) acquire(target poolTarget, key string) (*connGroup, *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()

	group := p.groups[target]
	if group == nil {
		group = &connGroup{inFlight: map[string]int{}}
		p.groups[target] = group
	}

	for !p.closed {
		keyAtLimit := group.inFlight[key] >= maxConnsPerKey
		allBusy := len(group.idle) == 0 && len(group.all) >= p.maxConns
		if !keyAtLimit && !allBusy {
			break
		}
		p.released.Wait()
	}
	if p.closed {
		return nil, nil
	}

	group.inFlight[key]++
	if n := len(group.idle); n > 0 {
		conn := group.idle[n-1]
		group.idle = group.idle[:n-1]
		return group, conn
	}
	conn := p.connect(target.node, target.purpose)
	group.all = append(group.all, conn)
	return group, conn
}

func (p *Pool) release(group *connGroup, conn *Conn, key string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	group.inFlight[key]--
	if group.inFlight[key] == 0 {
		delete(group.inFlight, key)
	}
	group.idle = append(group.idle, conn)
	p.released.Broadcast() // not Signal, because the waiters need different groups and keys
}

// Close closes all connections. Running and later requests fail.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, g := range p.groups {
		for _, conn := range g.all {
			_ = conn.Close() // a request in progress fails with its own error
		}
	}
	p.released.Broadcast()
}
