package server

import (
	"errors"
	"fmt"
)

// Handler processes the requests of all connections. Its methods are never called concurrently for the same connection.
type Handler interface {
	// Connected is called once per connection, before its first request. It runs on the accept loop and must not block.
	Connected(c *Conn)

	// Stages reports whether requests with this API key are staged (NewRun, Stage, Commit) instead
	// of served.
	Stages(apiKey int16) bool

	// MayBeNode reports whether a connection that has the client ID of a node is entitled to it. Its memory is then not limited.
	MayBeNode(c *Conn) bool

	// NewRun starts a run of staged requests with one API key that arrived together on c. Their responses are
	// written to out.
	NewRun(c *Conn, apiKey int16, out *StagedResponses) Run

	// Serve handles one request and may block. frame holds the request header and body, without the length prefix, and
	// is valid until Serve returns. An error closes the connection without a response.
	Serve(c *Conn, frame []byte, out *Response) error

	// Prepare performs the blocking work that Run.Stage needs before it can accept the frame. See ErrNotReady. An error closes
	// the connection.
	Prepare(c *Conn, frame []byte) error

	// Disconnected is called once per connection after its last request.
	Disconnected(c *Conn)
}

// ErrNotReady is returned by Run.Stage if it would have to block and has staged no part of the frame. The server then
// commits the requests staged so far, calls Handler.Prepare and stages the frame again. Later requests on the
// connection wait, so that they do not overtake it.
var ErrNotReady = errors.New("request is not ready to be staged")

// ErrSASLRequired is returned by Handler.Serve if a client sends a request instead of authenticating.
var ErrSASLRequired = errors.New("unexpected request before authentication")

// ErrUnsupportedRequest is wrapped by a Handler's error for an API or version that it does not serve.
var ErrUnsupportedRequest = errors.New("unsupported API or version")

// ErrOutdatedRequest is the ErrUnsupportedRequest for a version that Kafka has removed. Only this error's text is logged: there are few
// such versions, so a client cannot use them to defeat the suppression of repeated lines.
var ErrOutdatedRequest = fmt.Errorf("%w", ErrUnsupportedRequest)

// Run is a sequence of staged requests from one connection that are committed together. The server calls Stage one or
// more times, then Commit, and finally OnQueued.
type Run interface {
	// Stage processes one request and writes the response that applies if Commit succeeds. The frame stays valid, and
	// may be modified in place, until Commit returns. An error closes the connection after this run's responses are
	// written or queued. Later requests are dropped, and so are the responses that are still queued, except during a shutdown.
	Stage(frame []byte) error

	// Commit commits all staged requests, patches the responses of those that failed, and marks the pending error codes
	// of those that must wait. An error closes the connection like one from Stage.
	Commit() error

	// OnQueued is called once the responses have been written or queued. From then on, the pending error codes may be
	// completed.
	OnQueued()
}

// FileSlice is a range of a file to send. A descriptor from Region stays open until the response's owner is released.
// Implementations should be pointers, so that passing one does not allocate.
type FileSlice interface {
	// Len returns the number of bytes.
	Len() int
	// ReadAt implements io.ReaderAt. off is relative to the start of the slice.
	ReadAt(p []byte, off int64) (int, error)
	// Region returns the descriptor and position of the slice for sendfile, or false if only ReadAt is available. It is
	// called again before each sendfile call, and returning false then fails the response.
	Region() (fd uintptr, pos int64, ok bool)
}

// Releaser owns the memory and files of a response.
type Releaser interface {
	// Release is called exactly once, after the response has been sent or dropped.
	Release()
}
