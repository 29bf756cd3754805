package peer

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRequestsShareOneConnection(t *testing.T) {
	a := newFakeServer(t)
	c := NewConn(Options{ClientID: "me", Dial: a.dial}, at("x"))
	defer c.Close()
	for i := range 5 {
		mustFindCoordinator(t, c, fmt.Sprint("key", i))
	}
	if a.accepted() != 1 {
		t.Errorf("%d connections", a.accepted())
	}
}

func TestOverLoopback(t *testing.T) {
	a := newFakeServer(t)
	address, stop := listenLoopback(t, a)
	var reported []error
	c := NewConn(Options{OnLost: func(err error) { reported = append(reported, err) }}, at(address))
	defer c.Close()
	mustFindCoordinator(t, c, "one")
	mustFindCoordinator(t, c, strings.Repeat("long", 5000))
	a.on(func(net.Conn, wire.RequestHeader, *wire.FindCoordinatorRequest) bool { return false })
	_, err := findCoordinator(c, "two")
	if err == nil {
		t.Fatal("a request without a response succeeded")
	}
	if Refused(err) {
		t.Fatalf("a request without a response counts as refused: %v", err)
	}
	if NotSent(err) {
		t.Fatalf("a request without a response counts as not sent: %v", err)
	}
	a.on(a.echo)
	mustFindCoordinator(t, c, "three")
	stop()
	a.breakAll()
	if _, err := findCoordinator(c, "four"); !Refused(err) || !NotSent(err) {
		t.Errorf("nobody listens: %v", err)
	}
	if len(reported) != 2 {
		t.Errorf("reported %v, want two lost connections", reported)
	}
	for _, err := range reported {
		if !lost(err) {
			t.Errorf("reported %v, want a lost connection", err)
		}
	}
}

// TestClosedIdleConnectionIsRedialed verifies that a connection closed by the peer is not used for another request, whose
// outcome would be unknown.
func TestClosedIdleConnectionIsRedialed(t *testing.T) {
	a := newFakeServer(t)
	address, _ := listenLoopback(t, a)
	c := NewConn(Options{}, at(address))
	defer c.Close()
	for range 20 {
		mustFindCoordinator(t, c, "k")
		a.breakAll()
	}
}

// TestConcurrentCallers verifies that concurrent callers share one connection.
func TestConcurrentCallers(t *testing.T) {
	a := newFakeServer(t)
	c := NewConn(Options{Dial: a.dial}, at("x"))
	defer c.Close()
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for j := range 20 {
				mustFindCoordinator(t, c, fmt.Sprint(i, " ", j))
			}
		})
	}
	wg.Wait()
}

func TestBackoffGrowsAndResets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newFakeServer(t)
		dial := refuse
		c := NewConn(Options{Dial: func(s string, d time.Duration) (net.Conn, error) { return dial(s, d) }}, at("x"))
		defer c.Close()
		begin := time.Now()
		for i, want := range []time.Duration{0, 50, 150, 350, 750, 1550, 2550, 3550} {
			if _, err := findCoordinator(c, "k"); !Refused(err) {
				t.Fatal(err)
			}
			if took := time.Since(begin); took != want*time.Millisecond {
				t.Errorf("dial %d came after %v, want %d ms", i, took, want)
			}
		}
		dial = a.dial
		mustFindCoordinator(t, c, "k")
		a.breakAll()
		findCoordinator(c, "k")
		begin = time.Now()
		mustFindCoordinator(t, c, "k")
		if took := time.Since(begin); took != 0 {
			t.Errorf("first dial after a successful one waited %v", took)
		}
	})
}

// TestAddressChanges verifies that the next request uses a new address without backing off.
func TestAddressChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newFakeServer(t)
		var dialled []string
		where, known := "x", false
		c := NewConn(Options{Dial: func(s string, d time.Duration) (net.Conn, error) {
			dialled = append(dialled, s)
			if s == "dead" {
				return refuse(s, d)
			}
			return a.dial(s, d)
		}}, func() (string, bool) { return where, known })
		defer c.Close()
		if _, err := findCoordinator(c, "k"); !errors.Is(err, ErrNoAddress) {
			t.Fatal(err)
		}
		known = true
		mustFindCoordinator(t, c, "k")
		where = "dead"
		findCoordinator(c, "k")
		where = "y"
		begin := time.Now()
		mustFindCoordinator(t, c, "k")
		if got := fmt.Sprint(dialled); got != "[x dead y]" || time.Since(begin) != 0 {
			t.Errorf("dialled %s after %v", got, time.Since(begin))
		}
	})
}

// TestRequestTimesOut verifies that a request to a suspended process times out and is not reported as a lost
// connection.
func TestRequestTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newFakeServer(t)
		a.on(func(net.Conn, wire.RequestHeader, *wire.FindCoordinatorRequest) bool { return true })
		c := NewConn(Options{Dial: a.dial, RequestTimeout: time.Second, OnLost: func(err error) { t.Errorf("lost: %v", err) }}, at("x"))
		defer c.Close()
		begin := time.Now()
		_, err := findCoordinator(c, "k")
		var timeout net.Error
		if !errors.As(err, &timeout) || !timeout.Timeout() {
			t.Errorf("got %v, want a timeout", err)
		}
		if took := time.Since(begin); took != time.Second {
			t.Errorf("the request took %v, want %v", took, time.Second)
		}
	})
}

// TestSlowResponsesDoNotTimeOut verifies that a slow response does not time out while it makes progress, but a stalled one
// does.
func TestSlowResponsesDoNotTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newFakeServer(t)
		stuckAfter := 1 << 30
		a.on(func(nc net.Conn, h wire.RequestHeader, req *wire.FindCoordinatorRequest) bool {
			slow := &slowConn{Conn: nc, left: stuckAfter}
			return send(slow, h.CorrelationID, req.Key)
		})
		c := NewConn(Options{Dial: a.dial, RequestTimeout: time.Second}, at("x"))
		defer c.Close()
		key := strings.Repeat("k", 30_000)
		begin := time.Now()
		mustFindCoordinator(t, c, key)
		if took := time.Since(begin); took < 10*time.Second {
			t.Errorf("response took only %v", took)
		}
		stuckAfter = 10_000
		begin = time.Now()
		if _, err := findCoordinator(c, key); err == nil || time.Since(begin) > 10*time.Second {
			t.Errorf("partial response failed with %v after %v", err, time.Since(begin))
		}
	})
}

// slowConn writes 1,000 bytes every half second and stalls after a given number of bytes.
type slowConn struct {
	net.Conn
	left int
}

func (s *slowConn) Write(b []byte) (n int, err error) {
	for len(b) > n {
		if s.left -= 1000; s.left < 0 {
			return n, nil
		}
		time.Sleep(500 * time.Millisecond)
		m, err := s.Conn.Write(b[n:min(len(b), n+1000)])
		if n += m; err != nil {
			return n, err
		}
	}
	return n, nil
}

func TestCloseInterruptsRequest(t *testing.T) {
	a := newFakeServer(t)
	requested := make(chan struct{})
	a.on(func(net.Conn, wire.RequestHeader, *wire.FindCoordinatorRequest) bool { close(requested); return true })
	c := NewConn(Options{Dial: a.dial}, at("x"))
	ended := make(chan error)
	go func() { _, err := findCoordinator(c, "k"); ended <- err }()
	<-requested
	c.Close()
	if err := <-ended; !errors.Is(err, ErrClosed) {
		t.Errorf("request returned %v", err)
	}
	if _, err := findCoordinator(c, "k"); !errors.Is(err, ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}

// TestCloseInterruptsBackoff verifies that Close interrupts the backoff before a dial.
func TestCloseInterruptsBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewConn(Options{Dial: refuse, MinBackoff: time.Hour, MaxBackoff: time.Hour}, at("x"))
		findCoordinator(c, "k")
		ended := make(chan error)
		go func() { _, err := findCoordinator(c, "k"); ended <- err }()
		synctest.Wait()
		c.Close()
		if err := <-ended; !errors.Is(err, ErrClosed) {
			t.Error(err)
		}
	})
}

// TestInvalidResponsesCloseConnection verifies that a response that does not match the request is rejected and closes the
// connection.
func TestInvalidResponsesCloseConnection(t *testing.T) {
	raw := func(b ...byte) reply {
		return func(nc net.Conn, _ wire.RequestHeader, _ *wire.FindCoordinatorRequest) bool {
			nc.Write(b)
			return true
		}
	}
	for name, response := range map[string]reply{
		"huge":        raw(0x7f, 0xff, 0xff, 0xff),
		"negative":    raw(0xff, 0xff, 0xff, 0xff),
		"no id":       raw(0, 0, 0, 3, 1, 2, 3),
		"half a body": raw(0, 0, 0, 5, 0, 0, 0, 1, 0),
		"another id":  raw(bytes.Repeat([]byte{0, 0, 0, 9}, 4)...),
		"answer before": func(nc net.Conn, h wire.RequestHeader, _ *wire.FindCoordinatorRequest) bool {
			return send(nc, h.CorrelationID-1, "x")
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newFakeServer(t)
			a.on(response)
			c := NewConn(Options{Dial: a.dial, RequestTimeout: 10 * time.Second}, at("x"))
			defer c.Close()
			if got, err := findCoordinator(c, "k"); !errors.Is(err, errResponse) {
				t.Fatalf("took %q, %v", got, err)
			}
			a.on(a.echo)
			mustFindCoordinator(t, c, "k")
			if a.accepted() != 2 {
				t.Error("old connection was reused")
			}
		})
	}
}

// TestBuffersAreReused verifies that a steady stream of requests allocates very little.
func TestBuffersAreReused(t *testing.T) {
	a := newFakeServer(t)
	c := NewConn(Options{Dial: a.dial}, at("x"))
	defer c.Close()
	req, resp := &wire.FindCoordinatorRequest{}, &wire.FindCoordinatorResponse{}
	trip := func() {
		if err := c.RoundTrip(req, testVersion, resp); err != nil {
			t.Fatal(err)
		}
	}
	trip()
	// The limit allows for allocations by the fake server, the pipe's deadline timers and the decoder.
	if n := testing.AllocsPerRun(100, trip); n > 25 {
		t.Errorf("%v allocations", n)
	}
}

// A broker would otherwise reconnect for each heartbeat if their interval exceeds the timeout, which shortens its session.
func TestIdleConnectionOutlastsItsLastDeadline(t *testing.T) {
	address, _ := listenLoopback(t, newFakeServer(t))
	c := NewConn(Options{OnLost: func(err error) { t.Errorf("the connection was lost: %v", err) }}, at(address))
	defer c.Close()
	mustFindCoordinator(t, c, "one")
	if err := c.nc.SetDeadline(time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	mustFindCoordinator(t, c, "two")
}
