package peer

import (
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Conn is a connection to a node whose address may change. It is dialed on the first request, and redialed on the next
// request after an error or an address change.
type Conn struct {
	opts    Options
	address func() (string, bool)

	// sem is a semaphore of capacity 1 that is held during a request and guards the fields below. It is a channel
	// rather than a mutex, so that Close can interrupt waiters.
	sem           chan struct{}
	out           []byte
	in            frameReader
	dialed        string       // the address of nc, or of the last dial
	correlationID int32        // the last one used
	link          progressConn // wraps nc for the current request
	backoff       sched.Backoff
	nextDial      time.Time // earliest time of the next dial
	latency       latency   // round-trip time to the peer
	// versions holds the peer's supported API versions, or nil until they are negotiated.
	versions atomic.Pointer[versions]

	mu     sync.Mutex // never held during I/O
	nc     net.Conn   // nil if not connected
	closed bool
	done   chan struct{} // closed by Close
}

// NewConn returns a Conn that is not connected yet. address is called before each request and returns false if the address is unknown.
func NewConn(opts Options, address func() (string, bool)) *Conn {
	opts = opts.withDefaults()
	return &Conn{
		opts:    opts,
		address: address,
		sem:     make(chan struct{}, 1),
		done:    make(chan struct{}),
		in:      frameReader{maxBytes: opts.MaxResponseBytes, borrow: opts.Buffer},
		backoff: sched.Backoff{Min: opts.MinBackoff, Max: opts.MaxBackoff},
	}
}

// RoundTrip sends a request in the given version and decodes the response. Byte slices in resp are valid only until the
// next RoundTrip, so callers that share a Conn must not use them. After ErrNoAddress or ErrConnect, the request was not
// sent. After any other error, it may have been processed.
func (c *Conn) RoundTrip(req wire.Request, version int16, resp wire.Message) error {
	select {
	case c.sem <- struct{}{}:
		defer func() { <-c.sem }()
	case <-c.done:
		return ErrClosed
	}

	nc, err := c.connect()
	if err != nil {
		return err
	}
	if err := c.negotiate(nc); err != nil {
		return c.fail(err)
	}
	version, err = c.version(req.APIKey(), version)
	if err != nil {
		return err // nothing was sent, so the connection stays open
	}

	c.correlationID++
	began := time.Now()
	header := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, CorrelationID: c.correlationID, ClientID: &c.opts.ClientID}
	c.out = appendRequest(c.out[:0], header, req)
	err = c.exchange(nc, &header, resp)
	c.latency = c.latency.after(nc, time.Since(began), c.opts.RequestTimeout)
	if err != nil {
		return c.fail(err)
	}

	if cap(c.out) > keptBufferBytes {
		c.out = nil
	}
	return nil
}

// exchange writes the request and reads the response.
func (c *Conn) exchange(nc net.Conn, header *wire.RequestHeader, resp wire.Message) error {
	c.link = progressConn{Conn: nc, limit: c.latency.limit(c.opts.RequestTimeout)}
	if err := c.link.begin(); err != nil {
		return err
	}
	if _, err := c.link.Write(c.out); err != nil {
		return err
	}

	frame, err := c.in.next(&c.link)
	if err != nil {
		return err
	}
	// Only one request is outstanding, so nothing may follow its response.
	if c.in.rest() > 0 {
		return fmt.Errorf("%w: unexpected data after the response", errResponse)
	}
	return decodeResponse(frame, header, resp, c.opts.Charge)
}

// connect returns the open connection, or dials after the backoff.
func (c *Conn) connect() (net.Conn, error) {
	address, ok := c.address()
	if !ok {
		return nil, ErrNoAddress
	}
	if address != c.dialed {
		c.drop()
		c.dialed = address
		// Failures to reach the old address must not delay the first dial to the new one.
		c.backoff.Reset()
		c.nextDial = time.Time{}
	}

	c.mu.Lock()
	nc, closed := c.nc, c.closed
	c.mu.Unlock()
	if closed {
		return nil, ErrClosed
	}

	if nc != nil {
		switch {
		case expiring(nc):
			c.drop()
		case c.opts.Repeatable || !stale(nc):
			return nc, nil
		default: // the peer has closed it
			c.drop()
			c.reportLost(io.EOF)
		}
	}

	if !sched.SleepUnless(c.done, time.Until(c.nextDial)) {
		return nil, ErrClosed
	}
	nc, err := c.opts.Dial(address, c.latency.limit(c.opts.ConnectTimeout))
	if err != nil {
		c.nextDial = time.Now().Add(c.backoff.Next())
		return nil, fmt.Errorf("%w to %s: %w", ErrConnect, address, err)
	}

	c.backoff.Reset()
	c.nextDial = time.Time{}
	c.in.reset()
	c.versions.Store(nil) // the node may have restarted with another release
	return nc, c.adopt(nc)
}

// adopt makes nc the open connection, unless Close was called.
func (c *Conn) adopt(nc net.Conn) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		nc.Close()
		return ErrClosed
	}
	c.nc = nc
	return nil
}

// fail closes the connection after err, and returns the error for the caller. After Close, which causes errors of its own,
// that is ErrClosed.
func (c *Conn) fail(err error) error {
	c.mu.Lock()
	closed := c.closed
	c.mu.Unlock()
	if closed {
		return ErrClosed
	}

	address := c.dialed
	c.drop()
	if lost(err) {
		c.reportLost(err)
	}
	return fmt.Errorf("request to %s failed: %w", address, err)
}

func (c *Conn) reportLost(err error) {
	if c.opts.OnLost != nil {
		c.opts.OnLost(err)
	}
}

// drop closes the connection; the next request dials again.
func (c *Conn) drop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nc != nil {
		c.nc.Close()
		c.nc = nil
	}
}

// Close closes the connection and interrupts a running request. A second call does nothing.
func (c *Conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil
	}
	c.closed = true
	close(c.done)
	if c.nc == nil {
		return nil
	}
	return c.nc.Close()
}
