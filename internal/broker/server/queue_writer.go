package server

import (
	"errors"
	"time"
)

// MaxWaitingResponses is the default number of queued responses at which the server stops reading from a connection.
const MaxWaitingResponses = 100

var errBroken = errors.New("connection closed while responses were pending")

// runResponses writes the queued responses as they become complete, and ends when the queue is
// empty.
func (c *Conn) runResponses() {
	defer c.srv.conns.Done()

	queue := c.queue.Load()
	out := c.srv.buffers.get(readBufBytes / 4)
	defer func() { c.srv.buffers.put(out) }()

	var timer *time.Timer
	for {
		var deadline time.Time
		var done bool
		out.b, deadline, done = queue.takeComplete(out.b[:0])
		switch {
		case done:
			return
		case len(out.b) > 0:
			sending := time.Now()
			if err := c.write(out.b); err != nil {
				// The next takeComplete reports done.
				queue.fail()
				c.abort()
			}
			queue.written(len(out.b), sending)
			continue
		}

		// The first response has pending error codes. The timer is created only now, because many writers never have to wait.
		wait := deadline.Sub(c.srv.now())
		if timer == nil {
			timer = time.NewTimer(wait)
			defer timer.Stop()
		} else {
			timer.Reset(wait)
		}
		select {
		case <-queue.wake:
		case <-timer.C:
			queue.expire(c.srv.now())
		}
	}
}
