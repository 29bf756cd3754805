package peer

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestPoolIsolatesKeysAndLimitsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, release := newFakeServer(t), make(chan struct{})
		a.on(func(nc net.Conn, h wire.RequestHeader, req *wire.FindCoordinatorRequest) bool {
			if req.Key != "healthy" {
				<-release
			}
			return a.echo(nc, h, req)
		})
		const maxPoolConns = 128
		p := NewPool(maxPoolConns, func(int32, string) *Conn { return NewConn(Options{Dial: a.dial, RequestTimeout: time.Hour}, at("x")) })
		request := func(key string) error {
			return p.RoundTrip(1, "test", key, &wire.FindCoordinatorRequest{Key: key}, testVersion, &wire.FindCoordinatorResponse{})
		}
		var stuck sync.WaitGroup
		for range 2 * maxPoolConns {
			stuck.Go(func() { _ = request("stuck") })
		}
		synctest.Wait()
		begin := time.Now()
		for range 10 {
			if err := request("healthy"); err != nil || time.Since(begin) > 0 {
				t.Errorf("a request with another key returned %v after %v", err, time.Since(begin))
			}
		}
		if got := a.accepted(); got != maxConnsPerKey+1 {
			t.Errorf("%d connections for two keys, want %d", got, maxConnsPerKey+1)
		}
		for i := range 2 * maxPoolConns {
			stuck.Go(func() { _ = request(fmt.Sprint(i)) })
		}
		synctest.Wait()
		if got := a.accepted(); got != maxPoolConns {
			t.Errorf("%d connections for many keys, want %d", got, maxPoolConns)
		}
		p.Close()
		stuck.Wait()
		close(release)
		if err := request("healthy"); !errors.Is(err, ErrClosed) {
			t.Errorf("a request after Close returned %v", err)
		}
	})
}
