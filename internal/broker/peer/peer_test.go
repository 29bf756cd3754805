package peer

import (
	"encoding/binary"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// reply writes the response to a request. Returning false closes the connection.
type reply func(nc net.Conn, h wire.RequestHeader, req *wire.FindCoordinatorRequest) bool

// fakeServer responds to FindCoordinator requests with the requested key as the host.
type fakeServer struct {
	t         *testing.T
	mu        sync.Mutex
	reply     reply
	conns     []net.Conn
	connected chan struct{} // receives one item per connection, unless it is full
	wg        sync.WaitGroup
}

func newFakeServer(t *testing.T) *fakeServer {
	a := &fakeServer{t: t, connected: make(chan struct{}, 100)}
	a.on(a.echo)
	t.Cleanup(func() {
		a.breakAll()
		a.wg.Wait()
	})
	return a
}

// on sets the function that responds to requests.
func (a *fakeServer) on(fn reply) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.reply = fn
}

const testVersion = int16(2)

func (a *fakeServer) echo(nc net.Conn, h wire.RequestHeader, req *wire.FindCoordinatorRequest) bool {
	return send(nc, h.CorrelationID, req.Key)
}

// send writes a response in one piece.
func send(nc net.Conn, id int32, host string) bool {
	body := wire.AppendResponseHeader([]byte{0, 0, 0, 0}, wire.APIKeyFindCoordinator, testVersion, id)
	body = (&wire.FindCoordinatorResponse{Host: host}).Append(body, testVersion)
	binary.BigEndian.PutUint32(body, uint32(len(body)-4))
	_, err := nc.Write(body)
	return err == nil
}

// dial implements Dial with an in-memory connection to the fake server.
func (a *fakeServer) dial(string, time.Duration) (net.Conn, error) {
	near, far := net.Pipe()
	a.accept(far)
	return near, nil
}

func (a *fakeServer) accept(nc net.Conn) {
	a.mu.Lock()
	a.conns = append(a.conns, nc)
	a.mu.Unlock()
	a.wg.Add(1)
	go a.run(nc)
	select {
	case a.connected <- struct{}{}:
	default:
	}
}

func (a *fakeServer) run(nc net.Conn) {
	defer a.wg.Done()
	defer nc.Close()
	in := frameReader{maxBytes: 1 << 20}
	for {
		frame, err := in.next(nc)
		if err != nil {
			return
		}
		r := wire.NewReader(frame)
		h, err := wire.DecodeRequestHeader(r)
		var req wire.FindCoordinatorRequest
		req.Decode(r, testVersion)
		if err != nil {
			a.t.Errorf("decoding a request header: %v", err)
			return
		}
		if r.Err() != nil {
			a.t.Errorf("decoding request %+v: %v", h, r.Err())
			return
		}
		if r.Remaining() != 0 {
			a.t.Errorf("request %+v has %d bytes left, want 0", h, r.Remaining())
			return
		}
		a.mu.Lock()
		reply := a.reply
		a.mu.Unlock()
		if !reply(nc, h, &req) {
			return
		}
	}
}

// breakAll closes all connections from the server side.
func (a *fakeServer) breakAll() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, nc := range a.conns {
		nc.Close()
	}
	a.conns = nil
}

// accepted returns the number of accepted connections.
func (a *fakeServer) accepted() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.conns)
}

func findCoordinator(c *Conn, key string) (string, error) {
	var resp wire.FindCoordinatorResponse
	err := c.RoundTrip(&wire.FindCoordinatorRequest{Key: key}, testVersion, &resp)
	return resp.Host, err
}

func mustFindCoordinator(t *testing.T, c *Conn, key string) {
	t.Helper()
	if got, err := findCoordinator(c, key); err != nil || got != key {
		t.Fatalf("asked %q: %q, %v", key, got, err)
	}
}

// at returns an address that never changes.
func at(address string) func() (string, bool) {
	return func() (string, bool) { return address, true }
}

// listenLoopback accepts connections for a on a free port.
func listenLoopback(t *testing.T, a *fakeServer) (address string, stop func()) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			a.accept(nc)
		}
	}()
	stop = func() { l.Close(); <-done }
	t.Cleanup(stop)
	return l.Addr().String(), stop
}

// refuse implements Dial for a port with no listener.
func refuse(string, time.Duration) (net.Conn, error) {
	return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
}
