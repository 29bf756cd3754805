package server

import (
	"encoding/binary"
	"errors"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// ErrClose is returned by a handler to close a connection without a response. It is not logged.
var ErrClose = errors.New("connection closed by the handler")

// dispatch processes every complete request in the frame buffer. Consecutive staged requests of one API form a run. Any other
// request is served on its own, after all earlier responses have been written. After an error, which closes the connection, the preceding
// requests are still committed, and their responses are written or queued. The close usually drops the queue (see Conn.end).
func (c *Conn) dispatch() error {
	c.nowMs = c.srv.now().UnixMilli()
	defer c.enterPhase(phaseParked)

	var run *stagedRun // the open run, whose requests are staged but not committed
	var failed error
	for failed == nil {
		if c.muted != nil { // no run is open, because a mute ends it
			if err := c.waitOutMute(); err != nil {
				return err
			}
		}

		frame, err := c.in.next()
		if err != nil {
			failed = c.srv.describeBadFrame(c, err)
			break
		}
		if frame == nil {
			break // the rest of the buffer is not a complete request
		}

		// A connection beyond Config.MaxOpen was admitted only in case it is another node's.
		if c.reserved && !sentByNode(frame) {
			c.srv.logRejected(c.listener, c.ip, reasonNoDescriptors)
			failed = ErrClose
			break
		}
		if failed = c.identify(frame); failed != nil {
			break
		}

		c.enterPhase(phaseBusy)
		key := apiKeyOf(frame)
		c.established = c.established || key != wire.APIKeyApiVersions

		// Without a valid session, every request goes to Serve, which authenticates the client.
		staged := c.HasValidSession() && c.srv.handler.Stages(key)

		// A request that does not join the run must see its effects.
		if run != nil && (!staged || key != run.apiKey) {
			if failed = c.commitRun(run); failed != nil {
				return failed
			}
			run = nil
		}

		if staged {
			if run == nil {
				run = c.beginRun(key)
			}
			failed = run.handler.Stage(frame)
			if failed == ErrNotReady {
				if run, failed = c.stageLater(run, frame); run == nil {
					return failed
				}
			}

			// The run stays open until its responses would fill the queue or Stage mutes the connection. After an error from Stage, the
			// loop ends, and a run that is still open is committed below.
			if run.queued+run.responses.Next() < run.responses.MaxWaiting && c.muted == nil {
				continue
			}
			if err := c.commitRun(run); err != nil {
				return err
			}
			run = nil
			continue
		}

		failed = c.serve(frame)
	}

	if run != nil {
		if err := c.commitRun(run); failed == nil {
			failed = err
		}
	}
	return failed
}

// apiKeyOf returns the API key of a request, or -1 for a frame that is too short to be one. That can happen after AcceptRawTokens,
// even in a valid session if the client is reauthenticating.
func apiKeyOf(frame []byte) int16 {
	if len(frame) < minFrameBytes {
		return -1
	}
	return int16(binary.BigEndian.Uint16(frame))
}

// stageLater commits the current run, prepares a request that was not ready, and stages it in a new run. It returns a
// nil run if the connection must be closed.
func (c *Conn) stageLater(run *stagedRun, frame []byte) (*stagedRun, error) {
	if err := c.commitRun(run); err != nil {
		return nil, err
	}

	if err := c.srv.handler.Prepare(c, frame); err != nil {
		return nil, err
	}
	if c.closing.Load() { // for example, a Delay in Prepare was interrupted
		return nil, net.ErrClosed
	}

	run = c.beginRun(apiKeyOf(frame))
	return run, run.handler.Stage(frame)
}

// stagedRun is the server's state for a run. Instances are pooled.
type stagedRun struct {
	handler   Run
	responses StagedResponses
	apiKey    int16
	queued    int // number of responses that were queued when the run began
}

// beginRun starts a run whose tickets follow those of the responses that are already queued.
func (c *Conn) beginRun(apiKey int16) *stagedRun {
	run, _ := c.srv.runs.Get().(*stagedRun)
	if run == nil {
		run = &stagedRun{}
	}

	var nextTicket uint64
	run.apiKey, run.queued = apiKey, 0
	if q := c.queue.Load(); q != nil {
		run.queued, nextTicket = q.waiting()
	}

	run.responses.reset(nextTicket)
	run.handler = c.srv.handler.NewRun(c, apiKey, &run.responses)
	return run
}

// largestKeptRun is the most memory for responses that a stagedRun keeps for the next run.
const largestKeptRun = 256 << 10

// commitRun commits the run's requests and sends the responses: in a single write if none is delayed, and otherwise
// through the queue. It then waits until the queue has room for another run. The caller must not use run afterwards.
func (c *Conn) commitRun(run *stagedRun) error {
	// Even after an error from Commit, the responses are written or queued, and the handler gets its OnQueued.
	err := run.handler.Commit()
	queued, sendErr := c.sendStaged(&run.responses)
	run.handler.OnQueued()

	limit := run.responses.MaxWaiting
	run.handler = nil
	if cap(run.responses.b) <= largestKeptRun {
		c.srv.runs.Put(run)
	}

	c.Memory().Shrink(0) // queued responses have a charge of their own
	if c.Memory().Overdrawn() {
		limit = 1 // the overdraft lasts until its responses are gone
	}

	// No further request is read during this wait, which slows down a client that pipelines too much.
	if queued && !c.queue.Load().waitBelow(limit) {
		sendErr = errBroken
	}

	if err == nil {
		err = sendErr
	}
	return err
}

// sendStaged writes the responses, or queues them if any of them, or an earlier response, is delayed.
func (c *Conn) sendStaged(staged *StagedResponses) (queued bool, err error) {
	queue := c.queue.Load()
	if queue == nil && len(staged.pendingCodes) > 0 {
		queue = newResponseQueue(c.Memory())
		c.queue.Store(queue)
	}

	idle := queue == nil || queue.idle()
	if idle && len(staged.pendingCodes) == 0 {
		if len(staged.b) == 0 {
			return false, nil // requests with acks=0 have no response
		}
		// The connection's own charge covers small responses. For larger ones the reservation may grow here, and commitRun ends it.
		if len(staged.b) > smallBytes {
			if err := c.Memory().Settle(max(c.Memory().Reserved(), int64(len(staged.b)))); err != nil {
				return false, err
			}
		}
		sending := time.Now()
		err = c.write(staged.b)
		staged.timing.record(len(staged.ends), sending, time.Now())
		return false, err
	}

	// The responses outlive their requests, so their charge passes from the reservation to the queue.
	cost := queuedCost(len(staged.b))
	if err := c.Memory().Settle(cost); err != nil {
		return false, err
	}
	c.Memory().Detach(cost)

	if queue.push(staged, c.srv.now()) {
		c.srv.conns.Add(1)
		go c.runResponses()
	}
	return true, nil
}

// serve handles a request that is not staged.
func (c *Conn) serve(frame []byte) error {
	// Waiting for the earlier responses keeps the order, and leaves this goroutine as the only writer.
	if q := c.queue.Load(); q != nil && !q.waitBelow(1) {
		return errBroken
	}

	request, requestBuf, held := c.in.detach(frame)
	meter := c.in.mem // authentication changes c.in.mem

	resp, _ := c.srv.responses.Get().(*Response)
	if resp == nil {
		resp = &Response{}
	}
	defer func() {
		c.srv.recycle(resp)
		c.Memory().Shrink(0)
	}()

	resp.begin(resp.B)
	err := c.srv.handler.Serve(c, request, resp)
	c.srv.buffers.put(requestBuf)
	meter.Release(int64(held))
	if err != nil {
		resp.sent(time.Now()) // a request without a response is measured too
		return err
	}

	resp.seal()
	if err := c.settle(resp); err != nil {
		resp.sent(time.Now())
		return err
	}

	sending := time.Now()
	err = c.send(resp)
	resp.sent(sending)
	if err != nil {
		return err
	}

	// Serving may have taken long. The connection's idle time and the session check of the next request count from now.
	c.nowMs = c.srv.now().UnixMilli()
	if resp.CloseAfter {
		return ErrClose
	}
	return nil
}
