package simulator

import (
	"errors"
	"math/rand/v2"
	"time"
)

// network connects the machines. Clients are machines too, with IDs starting at firstClient.
type network struct {
	rng  *rand.Rand
	cut  map[link]bool
	loss float64       // probability that a message is lost
	slow time.Duration // maximum additional latency of each link
	// noControllers has the nodes that lose their Raft messages and their requests to controllers.
	noControllers map[int32]bool
}

type link struct{ from, to int32 }

const firstClient = 100

// Errors for a request that got no response. In both cases, it may have been handled.
var (
	errRefused = errors.New("connection refused")
	errLost    = errors.New("request timed out")
)

// set blocks or unblocks the link from one machine to another.
func (n *network) set(from, to int32, cut bool) {
	if n.cut == nil {
		n.cut = map[link]bool{}
	}
	n.cut[link{from, to}] = cut
}

// setControllers connects nodes to the controllers, or disconnects them.
func (n *network) setControllers(nodes []*node, connected bool) {
	if n.noControllers == nil {
		n.noControllers = map[int32]bool{}
	}
	for _, node := range nodes {
		n.noControllers[node.id] = !connected
	}
}

// quorumCut reports whether two nodes cannot exchange messages of the controllers.
func (n *network) quorumCut(from, to int32) bool { return n.noControllers[from] || n.noControllers[to] }

func (n *network) heal() { n.cut, n.loss, n.slow, n.noControllers = nil, 0, 0, nil }

// delay returns the latency for a message.
func (n *network) delay() time.Duration {
	d := 50*time.Microsecond + time.Duration(n.rng.IntN(1000))*time.Microsecond
	if n.rng.IntN(50) == 0 {
		d += time.Duration(n.rng.IntN(30)) * time.Millisecond
	}
	if n.slow > 0 {
		d += time.Duration(n.rng.Int64N(int64(n.slow)))
	}
	return d
}

// lost reports whether a message sent now is lost.
func (n *network) lost(from, to int32) bool {
	return n.cut[link{from, to}] || (n.loss > 0 && n.rng.Float64() < n.loss)
}

// send delivers a message to whichever process is running on the destination node when the message arrives.
func (w *simulation) send(from, to int32, what string, deliver func(p *process)) {
	d := w.net.delay()
	if w.net.lost(from, to) {
		return
	}
	w.after(d, nil, what, func() {
		p := w.node(to).proc
		if p == nil || p.dead || w.net.cut[link{from, to}] {
			return
		}
		if p.pausedUntil > w.now() {
			w.after(p.pausedUntil-w.now(), p, what, func() { deliver(p) })
			return
		}
		deliver(p)
	})
}

// exchange is a request in flight.
type exchange struct {
	w        *simulation
	from, to int32
	sender   *process // nil for a client
	done     func(response any, err error)
	limit    *event
	finished bool
}

func (x *exchange) end(response any, err error) {
	if !x.finished && (x.sender == nil || !x.sender.dead) {
		x.finished = true
		x.w.cancel(x.limit)
		x.done(response, err)
	}
}

// request sends a request to a node, where handle is called. done is called exactly once on the sender's side, with the
// response or an error. After an error, handle may or may not have been called.
func (w *simulation) request(from int32, sender *process, to int32, what string, limit time.Duration,
	handle func(p *process, reply func(response any)), done func(response any, err error)) {
	x := &exchange{w: w, from: from, to: to, sender: sender, done: done}
	x.limit = w.after(limit, sender, "limit", func() { x.end(nil, errLost) })
	if p := w.node(to).proc; (p == nil || p.dead) && !w.net.lost(from, to) && !w.net.lost(to, from) {
		w.after(2*w.net.delay(), sender, "refused", func() { x.end(nil, errRefused) })
		return
	}
	w.send(from, to, what, func(p *process) {
		p.open = append(p.open, x)
		handle(p, func(response any) { x.reply(p, response) })
	})
}

func (x *exchange) reply(p *process, response any) {
	if p.dead || x.finished {
		return
	}
	d := x.w.net.delay()
	if x.w.net.lost(x.to, x.from) {
		return
	}
	x.w.after(d, x.sender, "answer", func() {
		if !x.w.net.cut[link{x.to, x.from}] {
			x.end(response, nil)
		}
	})
}

// disconnectPeers fails the requests in flight to a killed process. It is not called after a power loss, where peers
// see only a timeout.
func (p *process) disconnectPeers() {
	for _, x := range p.open {
		if !x.finished && !p.w.net.lost(x.to, x.from) {
			p.w.after(p.w.net.delay(), x.sender, "reset", func() { x.end(nil, errRefused) })
		}
	}
	p.open = nil
}
