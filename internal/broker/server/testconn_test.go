package server

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// pipeListener returns the server's ends of in-memory connections.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newPipeListener() *pipeListener {
	return &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (l *pipeListener) dial() net.Conn {
	client, server := net.Pipe()
	l.conns <- server
	return client
}

// API keys of the test protocol. A frame is key (2 bytes), version (2), correlation ID (4) and body.
const (
	keyStaged = 0 // body[0] selects the behavior; see testRun
	keyEcho   = 1 // the response is the body
	keyBlock  = 2 // responds when testHandler.unblock is closed or the server stops
	keyClose  = 3 // closes the connection without a response
	keyFile   = 4 // the response consists of slices of testHandler.file
	keyCharge = 5 // like keyEcho, but reserves memory for the response first, as the real handler does
)

// Values of the first byte of a staged request.
const (
	stageOK      = 0
	stageWait    = 1 // the response is delayed; its ticket is sent to testHandler.tickets
	stageSilent  = 2 // no response
	stageClose   = 3 // Stage fails
	stageTwoWait = 4 // two pending error codes
	stageLater   = 5 // only ready after Prepare
)

type testHandler struct {
	mu       sync.Mutex
	prepared atomic.Bool
	commits  []int // number of requests per commit
	gone     int
	tickets  chan armedTicket
	unblock  chan struct{}
	file     FileSlice
	fileTail []byte
}

type armedTicket struct {
	conn   *Conn
	ticket uint64
}

func newTestHandler() *testHandler {
	return &testHandler{tickets: make(chan armedTicket, 30_000), unblock: make(chan struct{})}
}

func (h *testHandler) Connected(*Conn)       {}
func (h *testHandler) Stages(key int16) bool { return key == keyStaged }
func (h *testHandler) Prepare(*Conn, []byte) error {
	h.prepared.Store(true)
	return nil
}

func (h *testHandler) MayBeNode(c *Conn) bool { return c.Listener() != "CLIENTS" }

func (h *testHandler) NewRun(c *Conn, _ int16, out *StagedResponses) Run {
	return &testRun{h: h, c: c, out: out}
}

func (h *testHandler) Disconnected(*Conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.gone++
}

func (h *testHandler) Serve(c *Conn, frame []byte, out *Response) error {
	out.B = append(out.B, frame[4:8]...)
	switch binary.BigEndian.Uint16(frame) {
	case keyCharge:
		if err := c.Memory().Reserve(2 * int64(len(frame))); err != nil { // includes the spare capacity of out.B
			return err
		}
		fallthrough
	case keyEcho, uint16(wire.APIKeyApiVersions):
		out.B = append(out.B, frame[8:]...)
	case keyBlock:
		select {
		case <-h.unblock:
		case <-c.Stopping():
		}
	case keyFile:
		out.AddFile(len(out.B), h.file)
		out.B = append(out.B, h.fileTail...)
	default:
		return errors.New("close requested")
	}
	return nil
}

type testRun struct {
	h            *testHandler
	c            *Conn
	out          *StagedResponses
	count        int
	pendingCodes [][2]int // response index and position
	armed        []uint64
}

func (r *testRun) Stage(frame []byte) error {
	if frame[8] == stageClose {
		return errors.New("refused")
	}
	if frame[8] == stageLater && !r.h.prepared.Load() {
		return ErrNotReady
	}
	r.count++
	if frame[8] == stageSilent {
		return nil
	}
	b := append(r.out.Begin(), frame[4:8]...)
	var at []int
	for range map[byte]int{stageWait: 1, stageTwoWait: 2}[frame[8]] {
		at = append(at, len(b))
		b = append(b, 0, 0)
	}
	response := r.out.End(b, 1000, 7)
	for _, pos := range at {
		r.pendingCodes = append(r.pendingCodes, [2]int{response, pos})
	}
	return nil
}

func (r *testRun) Commit() error {
	r.h.mu.Lock()
	r.h.commits = append(r.h.commits, r.count)
	r.h.mu.Unlock()
	for _, hole := range r.pendingCodes {
		r.armed = append(r.armed, r.out.AddPendingCode(hole[0], hole[1]))
	}
	return nil
}

func (r *testRun) OnQueued() {
	for _, t := range r.armed {
		r.h.tickets <- armedTicket{r.c, t}
	}
}

// frame encodes a request of the test protocol.
func frame(key int16, correlation int32, body ...byte) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(8+len(body)))
	b = binary.BigEndian.AppendUint16(b, uint16(key))
	b = binary.BigEndian.AppendUint16(b, 0)
	b = binary.BigEndian.AppendUint32(b, uint32(correlation))
	return append(b, body...)
}

// readResponse reads a response and splits it.
func readResponse(t *testing.T, c io.Reader) (correlation int32, body []byte) {
	t.Helper()
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		t.Fatalf("read response length: %v", err)
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(c, b); err != nil {
		t.Fatalf("read response of %d bytes: %v", len(b), err)
	}
	return int32(binary.BigEndian.Uint32(b)), b[4:]
}

func mustWrite(t *testing.T, c io.Writer, b []byte) {
	t.Helper()
	if _, err := c.Write(b); err != nil {
		t.Fatalf("writing a request: %v", err)
	}
}

// mustBeClosed checks that the server closes the connection without sending anything else, and before the default
// timeouts, which would close any connection eventually.
func mustBeClosed(t *testing.T, c io.Reader) {
	t.Helper()
	begin := time.Now()
	awaitClose(t, c)
	if took := time.Since(begin); took > 20*time.Second {
		t.Fatalf("the connection was closed after %v, want it closed without waiting for a timeout", took)
	}
}

// awaitClose waits until the server closes the connection, which must not send anything else.
func awaitClose(t *testing.T, c io.Reader) {
	t.Helper()
	n, err := c.Read(make([]byte, 1))
	if n != 0 || err == nil {
		t.Fatalf("read %d bytes, err %v; want a closed connection", n, err)
	}
}
