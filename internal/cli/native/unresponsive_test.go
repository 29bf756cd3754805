package native

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAnUnresponsiveBrokerIsAvoided(t *testing.T) {
	const timeout = 3 * time.Second
	for name, c := range map[string]struct {
		handshake, response time.Duration
		avoided             bool
	}{
		"frozen":          {0, time.Hour, true},
		"frozen with TLS": {time.Hour, 0, true},
		"slow":            {timeout - 1, timeout - 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dial := (&unresponsive{timeout: timeout}).wrap(func(ctx context.Context, _, _ string) (net.Conn, error) {
					select {
					case <-ctx.Done():
						return nil, ctx.Err()
					case <-time.After(c.handshake):
					}
					client, broker := net.Pipe()
					for _, after := range []time.Duration{c.response, time.Minute} { // later responses may take any time
						time.AfterFunc(after, func() { _, _ = broker.Write([]byte{0}) })
					}
					return client, nil
				})
				use := func(want time.Duration) {
					t.Helper()
					began := time.Now()
					conn, err := dial(t.Context(), "tcp", "broker:9092")
					for i := 0; i < 2 && err == nil; i++ {
						_, err = conn.Read(make([]byte, 1))
					}
					switch op, _ := errors.AsType[*net.OpError](err); {
					case !c.avoided && err != nil:
						t.Errorf("got %v after %v, want no error", err, time.Since(began))
					case c.avoided && (op == nil || op.Op != "dial"):
						t.Errorf("got %v, want a dial error", err)
					case c.avoided && time.Since(began) != want:
						t.Errorf("failed after %v, want %v", time.Since(began), want)
					}
				}
				use(timeout)
				use(0)
				time.Sleep(avoidFor)
				use(timeout)
			})
		})
	}
}
