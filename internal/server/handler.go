package server

import "errors"

// Handler processes the requests of all connections. For one connection its methods are never
// called concurrently.
type Handler interface {
	// Connected is called once per connection before its first request. It must not block, because
	// the next connection is accepted after it.
	Connected(c *Conn)

	// Stages reports whether requests with this API key are staged (NewRun, Stage, Commit) instead
	// of served.
	Stages(apiKey int16) bool

	// LargeResponse reports whether responses of this API may be large and are built in memory.
	// Such requests wait while memory is exhausted.
	LargeResponse(apiKey int16) bool

	// NewRun starts a run of staged requests that arrived together on c. Their responses are
	// written to out.
	NewRun(c *Conn, out *StagedResponses) Run

	// Serve answers one request; frame is its header and body, without the length. It may block.
	// The frame is valid until Serve returns. An error closes the connection without a response.
	Serve(c *Conn, frame []byte, out *Response) error

	// Prepare does what Run.Stage needs before it accepts the frame: see ErrNotReady. It may
	// block.
	Prepare(c *Conn, frame []byte)

	// Disconnected is called once per connection after its last request.
	Disconnected(c *Conn)
}

// ErrNotReady is returned by Run.Stage if it has to wait for something and has staged nothing
// of the frame. The server commits what was staged before, calls Handler.Prepare and stages
// the frame again. Later requests of the connection wait, so that they do not overtake this
// one.
var ErrNotReady = errors.New("the request has to wait")

// Run is a sequence of staged requests of a connection that are committed together. The server
// calls Stage one or more times, then Commit, then Armed, and then no longer uses the Run.
type Run interface {
	// Stage processes one request and writes its response as it will be if Commit succeeds. The
	// frame stays valid, and may be changed in place, until Commit has returned. An error closes
	// the connection after the responses of this run are sent; later requests of the connection
	// are dropped.
	Stage(frame []byte) error

	// Commit commits everything that was staged, corrects the responses of what failed, and marks
	// the holes in those that have to wait. An error closes the connection after the responses are
	// sent.
	Commit() error

	// Armed is called when the responses are in the connection's queue: from now on the holes that
	// Commit left may be completed.
	Armed()
}

// FileSlice is a part of a file to send. The descriptor stays open until the owner of the
// response is released. Implementations are pointers, so that passing one does not allocate.
type FileSlice interface {
	// Len returns the number of bytes.
	Len() int
	// ReadAt reads from the slice; off counts from its start.
	ReadAt(p []byte, off int64) (int, error)
	// Region returns the descriptor and position of the slice for sendfile, or false if it can
	// only be read. It is called again before each step of sendfile; false then fails the response.
	Region() (fd uintptr, pos int64, ok bool)
}

// Releaser owns the memory and files of a response.
type Releaser interface {
	// Release is called exactly once, when the response was sent or dropped.
	Release()
}
