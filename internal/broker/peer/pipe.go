package peer

import (
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Pipe is a connection that pipelines requests of a single API and version. It closes on its first error and does not
// reconnect.
type Pipe struct {
	opts       Options
	nc         net.Conn
	key        int16
	version    int16
	onResponse func(r *wire.Reader) error

	out           []byte // reused by Write
	correlationID int32  // the last one used

	done chan struct{}

	mu  sync.Mutex
	err error // set before done is closed
}

// OpenPipe dials address and starts reading responses. onResponse is called for each one, in order and on a single
// goroutine, with a reader positioned after the header. An error from it closes the pipe.
func OpenPipe(opts Options, address string, key, version int16, onResponse func(r *wire.Reader) error) (*Pipe, error) {
	opts = opts.withDefaults()
	nc, err := opts.Dial(address, opts.ConnectTimeout)
	if err != nil {
		return nil, fmt.Errorf("%w to %s: %w", ErrConnect, address, err)
	}
	p := &Pipe{opts: opts, nc: nc, key: key, version: version, onResponse: onResponse, done: make(chan struct{})}
	go p.runResponses()
	return p, nil
}

// Write sends a request. It blocks while the peer is not reading, for up to RequestTimeout without progress. An error
// closes the pipe.
func (p *Pipe) Write(req wire.Request) error {
	p.correlationID++
	h := wire.RequestHeader{APIKey: p.key, APIVersion: p.version, CorrelationID: p.correlationID, ClientID: &p.opts.ClientID}
	p.out = appendRequest(p.out[:0], h, req)
	err := p.write()
	if cap(p.out) > keptBufferBytes {
		p.out = nil
	}
	if err != nil {
		p.recordError(err) // first, so that Err reports it instead of the reader's error
		p.nc.Close()       // stops the reader
	}
	return err
}

// write sends out in chunks, each of which gets the full timeout.
func (p *Pipe) write() error {
	if expiring(p.nc) {
		return errSessionExpiring
	}

	for b := p.out; ; {
		n := min(len(b), writeStepBytes)
		if err := p.nc.SetWriteDeadline(time.Now().Add(p.opts.RequestTimeout)); err != nil {
			return err
		}
		if _, err := p.nc.Write(b[:n]); err != nil || n == len(b) {
			return err
		}
		b = b[n:]
	}
}

// runResponses reads responses until the connection ends.
func (p *Pipe) runResponses() {
	defer close(p.done)
	in := frameReader{maxBytes: p.opts.MaxResponseBytes}
	for expected := int32(1); ; expected++ {
		frame, err := in.next(p.nc)
		if err == nil {
			err = p.handleResponse(frame, expected)
		}
		if err != nil {
			p.end(err)
			return
		}
	}
}

func (p *Pipe) handleResponse(frame []byte, expected int32) error {
	r := wire.NewReader(frame)
	id, err := wire.DecodeResponseHeader(r, p.key, p.version)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", errResponse, err)
	case id != expected:
		return fmt.Errorf("%w: correlation ID is %d, expected %d", errResponse, id, expected)
	}
	return p.onResponse(r)
}

// recordError records err if it is the first error.
func (p *Pipe) recordError(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err == nil {
		p.err = err
	}
}

// end closes the connection when the reader exits.
func (p *Pipe) end(err error) {
	p.nc.Close()
	p.recordError(err)
	if p.opts.OnLost != nil && p.Lost() {
		p.opts.OnLost(p.Err())
	}
}

// Done returns a channel that is closed when the pipe has closed. Err then returns the cause.
func (p *Pipe) Done() <-chan struct{} { return p.done }

// Err returns the error that closed the pipe, which is ErrClosed after Close.
func (p *Pipe) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// Lost reports whether the pipe closed because the peer closed or reset the connection.
func (p *Pipe) Lost() bool { return lost(p.Err()) }

// Close closes the pipe and waits for its goroutine. It must not be called from the response callback.
func (p *Pipe) Close() {
	p.recordError(ErrClosed)
	p.nc.Close()
	<-p.done
}
