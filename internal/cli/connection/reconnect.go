package connection

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// reconnects applies reconnect backoff per address, as Java's clients do. The library backs off between requests, but
// several requests may dial concurrently, and it retries three times if a connection is accepted and then closed.
type reconnects struct {
	mu        sync.Mutex
	byAddress map[string]reconnect // by host:port
}

type reconnect struct {
	fails       int       // failures since the last successful connection
	next        time.Time // earliest time of the next attempt
	connectedAt time.Time
}

// wait blocks until the backoff for an address has elapsed.
func (r *reconnects) wait(ctx context.Context, address string) error {
	r.mu.Lock()
	pause := time.Until(r.byAddress[address].next)
	r.mu.Unlock()
	if pause <= 0 {
		return nil
	}
	return sched.Sleep(ctx, pause)
}

// failed records the failure of a connection attempt that began at started. It reports whether to log the failure,
// which is true once per backoff period. Attempts that began before the last successful connection are ignored, because
// the library reports its three attempts newest first.
func (r *reconnects) failed(address string, started time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	last := r.byAddress[address]
	if time.Until(last.next) > 0 || started.Before(last.connectedAt) {
		return false
	}

	last.fails++
	last.next = time.Now().Add(reconnectBackoff(last.fails))
	r.setLocked(address, last)
	return true
}

// succeeded resets the backoff for an address.
func (r *reconnects) succeeded(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.setLocked(address, reconnect{connectedAt: time.Now()})
}

func (r *reconnects) setLocked(address string, state reconnect) {
	if r.byAddress == nil {
		r.byAddress = map[string]reconnect{}
	}
	r.byAddress[address] = state
}

// reconnectBackoff follows Java's defaults: 50 ms, doubling up to 1 s, with 20% jitter.
func reconnectBackoff(fails int) time.Duration {
	d := sched.Backoff{Min: 50 * time.Millisecond, Max: time.Second}.Delay(fails - 1)
	return time.Duration(float64(d) * (0.8 + 0.4*rand.Float64()))
}

// dialFunc opens a connection.
type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// withBackoff wraps a dialer with reconnect backoff. For producers, it also wraps the connection to record rejected batches.
func (c *Client) withBackoff(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := c.reconnects.wait(ctx, address); err != nil {
			return nil, err
		}

		conn, err := dial(ctx, network, address)
		if err != nil || c.kind != "Producer" {
			return conn, err
		}
		return c.rejections.watch(conn), nil
	}
}

// RootCause returns the text of the innermost error, without the operations and addresses
// around it.
func RootCause(err error) string {
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err.Error()
		}
		err = inner
	}
}
