package proxy

import (
	"net"
	"time"
)

// pump forwards one direction of a link.
type pump struct {
	k         *link
	from, to  net.Conn
	direction Direction
	frames    chan frame // closed when from reaches EOF
}

// runRead reads frames from the sender.
func (p *pump) runRead() {
	defer close(p.frames)
	r := &reader{r: p.from}
	for {
		b, err := r.next()
		if len(b) > 0 && !p.enqueue(b, r.raw || err != nil) {
			return
		}
		if err != nil {
			return
		}
	}
}

// enqueue queues a frame. It returns false if the link is closed.
func (p *pump) enqueue(b []byte, raw bool) bool {
	k := p.k
	f := frame{bytes: b, at: time.Now(), number: k.f.arrived.Add(1), key: -1, dice: k.dice()}
	k.f.counts.frames.Add(1)
	k.f.counts.bytes.Add(int64(len(b)))
	if !raw {
		f.key = p.keyOf(b)
	}
	select {
	case p.frames <- f:
		return true
	case <-k.ended:
		return false
	}
}

func (p *pump) keyOf(b []byte) int16 {
	if p.direction == Requests {
		if r, ok := parseRequestHeader(b); ok {
			p.k.addRequest(r)
			return r.key
		}
	} else if correlation, ok := parseCorrelationID(b); ok {
		return p.k.matchResponse(correlation)
	}
	return -1
}

// runWrite delivers frames when they are due.
func (p *pump) runWrite() {
	for f := range p.frames {
		if !p.deliver(f) {
			p.k.end()
			for range p.frames { // drain the queue so that the reader does not block
			}
			return
		}
	}
	p.finish()
}

// deliver writes a frame to the receiver. It returns false if the link is no longer usable.
func (p *pump) deliver(f frame) bool {
	fault, ok := p.await(&f)
	if !ok {
		return false
	}
	counts := &p.k.f.counts
	if lost := p.k.lost(p.direction); fault.Swallow&p.direction != 0 || lost.Load() {
		lost.Store(true)
		counts.swallowed.Add(int64(len(f.bytes)))
		return true
	}
	if f.dice.reset < fault.Reset {
		_, _ = p.to.Write(f.bytes[:int(f.dice.part*float64(len(f.bytes)))])
		p.k.reset()
		return false
	}
	if !p.write(f.bytes, fault) {
		return false
	}
	p.k.f.delivered(f, p.direction)
	return true
}

// await waits until the current fault lets a frame pass, and returns that fault.
func (p *pump) await(f *frame) (*activeFault, bool) {
	held := false
	counts := &p.k.f.counts
	for {
		fault := p.k.f.fault.Load()
		hold := fault.hold(f.key, p.direction == Responses)
		due := f.at.Add(fault.Latency + time.Duration(f.dice.jitter*float64(fault.Jitter)) + hold)
		var moved <-chan struct{}
		if f.dice.reorder < fault.Reorder {
			var passed bool
			if passed, moved = p.k.f.overtaken(f.number, p.direction); !passed {
				due = later(due, f.at.Add(reorderLimit))
			}
		}
		if due.After(f.at) {
			countOnce(&f.waited, counts.delayed.Add)
		}
		if hold > 0 {
			countOnce(&held, counts.held.Add)
		}
		left := time.Until(due)
		if left <= 0 {
			return fault, true
		}
		t := time.NewTimer(left)
		select {
		case <-t.C:
		case <-fault.over:
		case <-moved:
		case <-p.k.ended:
			t.Stop()
			return nil, false
		}
		t.Stop()
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func countOnce(done *bool, count func(int64) int64) {
	if !*done {
		*done = true
		count(1)
	}
}

// write writes a frame, with its beginning split into pieces if the fault requires it.
func (p *pump) write(b []byte, fault *activeFault) bool {
	if fault.SliceBytes > 0 {
		p.k.f.counts.sliced.Add(1)
		for end := len(b) - min(slicedBytes, len(b)); len(b) > end; {
			n := min(fault.SliceBytes, len(b)-end)
			if _, err := p.to.Write(b[:n]); err != nil || !p.pause(fault) {
				return false
			}
			b = b[n:]
		}
	}
	_, err := p.to.Write(b)
	return err == nil
}

// pause sleeps between two pieces, returning early if the fault is cleared.
func (p *pump) pause(fault *activeFault) bool {
	if fault.SlicePause <= 0 {
		return true
	}
	t := time.NewTimer(fault.SlicePause)
	defer t.Stop()
	select {
	case <-t.C:
	case <-fault.over:
	case <-p.k.ended:
		return false
	}
	return true
}

// finish forwards EOF. If bytes were dropped it does nothing, and the peer receives nothing until the fault is cleared.
func (p *pump) finish() {
	fault := p.k.f.fault.Load()
	if wait := fault.SlowClose; wait > 0 {
		p.k.f.counts.closedLate.Add(1)
		t := time.NewTimer(wait)
		defer t.Stop()
		select {
		case <-t.C:
		case <-fault.over:
		case <-p.k.ended:
		}
	}
	if fault := p.k.f.fault.Load(); p.k.lost(p.direction).Load() || fault.Swallow&p.direction != 0 {
		select {
		case <-fault.over:
		case <-p.k.ended:
		}
		p.k.end()
		return
	}
	if tcp, ok := p.to.(*net.TCPConn); ok {
		_ = tcp.CloseWrite() // only fails if the connection is already closed
	}
}
