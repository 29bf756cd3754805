package console

import (
	"context"
	"errors"
	"sync"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// streams holds the open push channels, tails, copies and redrives, in order to control and limit them.
type streams struct {
	mu     sync.Mutex
	byID   map[string]*stream
	byUser map[string]int
}

// stream is one of them.
type stream struct {
	id       string
	owner    string
	ctx      context.Context
	stop     context.CancelFunc
	requests chan any // requests for the goroutine that serves it
}

// maxStreams is the maximum number of streams for all users together.
const maxStreams = 200

func newStreams() *streams {
	return &streams{byID: map[string]*stream{}, byUser: map[string]int{}}
}

// open registers a stream, or returns an error if there are too many. The stream ends with the
// request, with the session, or when the returned function is called.
func (ss *streams) open(c *call) (*stream, func(), error) {
	ss.mu.Lock()
	defer ss.mu.Unlock()

	owner := c.identity.owner()
	switch {
	case len(ss.byID) >= maxStreams:
		return nil, nil, failure.TooMany("The console has reached its limit of open streams. Close a browser tab.")
	case ss.byUser[owner] >= maxStreamsPerUser:
		return nil, nil, failure.TooMany("You have reached your limit of open streams. Close a browser tab.")
	}

	ctx, cancel := context.WithCancel(c.Context)
	if c.identity.session != nil {
		stopAfter := context.AfterFunc(c.identity.session.Context(), cancel)
		cancelContext := cancel
		cancel = func() { stopAfter(); cancelContext() }
	}

	s := &stream{id: newToken(12), owner: owner, ctx: ctx, stop: cancel, requests: make(chan any)}
	ss.byID[s.id] = s
	ss.byUser[owner]++
	return s, func() { cancel(); ss.close(s) }, nil
}

func (ss *streams) close(s *stream) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	delete(ss.byID, s.id)
	if ss.byUser[s.owner]--; ss.byUser[s.owner] == 0 {
		delete(ss.byUser, s.owner)
	}
}

// sessionEnded reports whether a stream's session has ended.
func (c *call) sessionEnded() bool {
	return c.identity.session != nil && !c.server.logins.KeepAlive(c.identity.session)
}

// stoppable returns a context for long work, which stopStream cancels. Unlike a closed connection, that leaves a way to say how far the
// work has got. The caller must call end.
func (c *call) stoppable() (ctx context.Context, end func(), _ error) {
	s, end, err := c.server.streams.open(c)
	if err != nil {
		return nil, nil, err
	}
	c.w.Header().Set("Brolga-Stream", s.id)
	return s.ctx, end, nil
}

// wasStopped reports whether work has ended with err because the context from stoppable was canceled, but not the request.
func (c *call) wasStopped(err error) bool { return errors.Is(err, context.Canceled) && c.Err() == nil }

func (c *call) stopStream() (jsontype.Done, error) {
	s, err := c.findStream()
	if err != nil {
		return jsontype.Done{}, err
	}
	s.stop()
	return jsontype.Done{Message: "The work is stopping."}, nil
}

// findStream returns the stream in the request path, which must belong to the caller.
func (c *call) findStream() (*stream, error) {
	c.server.streams.mu.Lock()
	s := c.server.streams.byID[c.pathValue("stream")]
	c.server.streams.mu.Unlock()

	if s == nil || s.owner != c.identity.owner() {
		return nil, failure.NotFound("Stream not found. It may have been closed.")
	}
	return s, nil
}

// sendToStream passes a request to the goroutine of the stream in the request path.
func (c *call) sendToStream(request any) error {
	s, err := c.findStream()
	if err != nil {
		return err
	}

	select {
	case s.requests <- request:
		return nil
	case <-s.ctx.Done():
		return failure.NotFound("The stream has been closed.")
	case <-c.Done():
		return c.Err()
	}
}
