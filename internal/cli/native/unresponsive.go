package native

import (
	"context"
	"fmt"
	"net"
	"os"
	"sync"
	"time"
)

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// firstResponseTimeout returns how long a broker may take to respond on a new connection, which costs it no work. It grows with the
// command's timeout and with the time that the first bootstrap server took, so that a slow cluster is not taken for a frozen one.
func firstResponseTimeout(command, bootstrap time.Duration) time.Duration {
	return max(3*time.Second, command/10, 4*bootstrap)
}

// avoidFor is how long an unresponsive broker is not dialed again. It outlasts most commands, and lets a stream recover.
const avoidFor = 20 * time.Second

// unresponsive makes a broker that accepts connections without responding look like one that is down. The client library then turns to
// other brokers, and a command waits for a frozen broker once instead of in every request.
type unresponsive struct {
	timeout time.Duration
	since   sync.Map // when each address last timed out
}

// wrap returns a dialer that limits the time to connect and the time until the first response. After either has run out, it fails at once
// for that address during avoidFor.
func (u *unresponsive) wrap(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		failure := &net.OpError{Op: "dial", Net: network, Err: fmt.Errorf("%s did not respond within %v", address, u.timeout)}
		if at, ok := u.since.Load(address); ok && time.Since(at.(time.Time)) < avoidFor {
			return nil, failure
		}

		timedOut := func() error {
			u.since.Store(address, time.Now())
			return failure
		}

		handshake, cancel := context.WithTimeout(ctx, u.timeout)
		defer cancel()
		conn, err := dial(handshake, network, address)
		if os.IsTimeout(err) && ctx.Err() == nil {
			return nil, timedOut()
		}
		if err != nil {
			return nil, err
		}

		timer := time.AfterFunc(u.timeout, func() { conn.Close() })
		return &watchedConn{Conn: conn, timer: timer, timedOut: timedOut}, nil
	}
}

// watchedConn is a connection that its timer closes unless the first read returns in time.
type watchedConn struct {
	net.Conn
	timer    *time.Timer
	timedOut func() error
	first    sync.Once
}

func (c *watchedConn) Read(p []byte) (n int, err error) {
	n, err = c.Conn.Read(p)
	c.first.Do(func() {
		if !c.timer.Stop() { // the timer has fired, and closes the connection
			n, err = 0, c.timedOut()
		}
	})
	return n, err
}
