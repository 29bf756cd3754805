package proxy

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

const (
	produceKey = 0
	fetchKey   = 1
)

// echo starts a fake broker that responds to every request with its correlation ID and body.
func echo(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go serveEcho(c)
		}
	}()
	return l.Addr().String()
}

func serveEcho(c net.Conn) {
	defer c.Close()
	for r := (&reader{r: c}); ; {
		b, err := r.next()
		if err != nil {
			return
		}
		isResponse := binary.BigEndian.AppendUint32(nil, uint32(len(b)-8))
		if _, err := c.Write(append(isResponse, b[8:]...)); err != nil {
			return
		}
	}
}

// dialEcho returns a proxy for an echo broker and a connection through it.
func dialEcho(t *testing.T) (*Proxy, net.Conn, func() net.Conn) {
	t.Helper()
	p := New(slog.New(slog.DiscardHandler))
	t.Cleanup(p.Close)
	addr, err := p.Front("a", "127.0.0.1:0", echo(t))
	if err != nil {
		t.Fatal(err)
	}
	dial := func() net.Conn {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		if err := c.SetDeadline(time.Now().Add(waittest.Timeout)); err != nil {
			t.Fatal(err)
		}
		return c
	}
	return p, dial(), dial
}

func send(t *testing.T, c net.Conn, key int16, correlation int32, body string) {
	t.Helper()
	b := binary.BigEndian.AppendUint32(nil, uint32(8+len(body)))
	b = binary.BigEndian.AppendUint16(b, uint16(key))
	b = binary.BigEndian.AppendUint16(b, 0)
	b = binary.BigEndian.AppendUint32(b, uint32(correlation))
	if _, err := c.Write(append(b, body...)); err != nil {
		t.Fatal(err)
	}
}

func receive(c net.Conn) (correlation int32, body string, err error) {
	b, err := (&reader{r: c}).next()
	if err != nil {
		return 0, "", err
	}
	return int32(binary.BigEndian.Uint32(b[4:])), string(b[8:]), nil
}

func expectResponse(t *testing.T, c net.Conn, correlation int32, body string) {
	t.Helper()
	switch got, text, err := receive(c); {
	case err != nil:
		t.Fatalf("receiving response %d: %v", correlation, err)
	case got != correlation:
		t.Fatalf("the correlation ID is %d, want %d", got, correlation)
	case text != body:
		t.Fatalf("response %d has %d bytes that differ from the expected %d", correlation, len(text), len(body))
	}
}

func TestForwardsWithoutFault(t *testing.T) {
	p, c, _ := dialEcho(t)
	big := string(bytes.Repeat([]byte("0123456789"), 300_000))
	for i, body := range []string{"", "a", big} {
		send(t, c, produceKey, int32(i), body)
		expectResponse(t, c, int32(i), body)
	}
	n := p.Counts("a")
	if n.Connections != 1 {
		t.Errorf("counted %d connections, want 1", n.Connections)
	}
	if n.Frames != 6 {
		t.Errorf("counted %d frames, want 6", n.Frames)
	}
	if least := 2 * int64(len(big)); n.Bytes < least {
		t.Errorf("counted %d bytes, want at least %d", n.Bytes, least)
	}
	if n.HadEffect(Counts{}) {
		t.Errorf("the proxy had an effect without a fault: %v", n)
	}
}

func TestLatencyDoesNotAccumulate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency, jitter, frames = 50 * time.Millisecond, 5 * time.Millisecond, maxQueued
		f := newFrontend("a", "", nil, slog.New(slog.DiscardHandler))
		f.set(Fault{Latency: latency, Jitter: jitter})
		c, client := net.Pipe()
		server, broker := net.Pipe()
		k := &link{f: f, client: client, server: server, ended: make(chan struct{}), rng: rand.New(rand.NewPCG(1, 1))}
		defer k.end()
		go k.run()
		go serveEcho(broker)
		begin := time.Now()
		for i := range int32(frames) {
			send(t, c, produceKey, i, "x")
		}
		for i := range int32(frames) {
			expectResponse(t, c, i, "x")
		}
		if took := time.Since(begin); took < 2*latency || took > 2*(latency+jitter) {
			t.Errorf("%d frames at once took %v, want one round trip", frames, took)
		}
		if n := f.counts.counts(); n.Delayed != 2*frames {
			t.Errorf("%v", n)
		}
	})
}

func TestSplitFramesArriveIntact(t *testing.T) {
	p, c, _ := dialEcho(t)
	p.Set("a", Fault{SliceBytes: 1, SlicePause: 10 * time.Microsecond})
	body := string(bytes.Repeat([]byte("abc"), 1000))
	send(t, c, produceKey, 7, body)
	expectResponse(t, c, 7, body)
	if n := p.Counts("a"); n.Sliced != 2 {
		t.Errorf("%v", n)
	}
}

// TestHoldOneAPI verifies that only requests of the held API are delayed until the fault is cleared.
func TestHoldOneAPI(t *testing.T) {
	for _, isResponse := range []bool{false, true} {
		p, c, dial := dialEcho(t)
		p.Set("a", Fault{Holds: []Hold{{Key: fetchKey, For: time.Hour, Answer: isResponse}}})
		send(t, c, produceKey, 1, "first")
		expectResponse(t, c, 1, "first")
		send(t, c, fetchKey, 2, "held")
		other := dial()
		send(t, other, produceKey, 3, "other")
		expectResponse(t, other, 3, "other")
		got := make(chan error, 1)
		go func() {
			_, _, err := receive(c)
			got <- err
		}()
		waittest.Until(t, "a frame is held", func() bool { return p.Counts("a").Held > 0 })
		select {
		case err := <-got:
			t.Fatalf("held frame was delivered: %v", err)
		default:
		}
		p.Heal("a")
		if err := <-got; err != nil {
			t.Fatal(err)
		}
	}
}

func TestResetWithinAFrame(t *testing.T) {
	p, c, dial := dialEcho(t)
	p.Set("a", Fault{Reset: 1})
	send(t, c, produceKey, 1, "lost")
	if _, _, err := receive(c); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("want a reset, got %v", err)
	}
	if n := p.Counts("a"); n.Cut != 1 || !n.HadEffect(Counts{}) {
		t.Errorf("%v", n)
	}
	p.Heal("a")
	again := dial()
	send(t, again, produceKey, 2, "ok")
	expectResponse(t, again, 2, "ok")
	if n := p.Cut("a"); n != 1 {
		t.Errorf("%d connections were cut", n)
	}
	if _, _, err := receive(again); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("want a reset, got %v", err)
	}
}

// TestHalfOpen verifies that neither dropped data nor any later data is delivered.
func TestHalfOpen(t *testing.T) {
	for _, d := range []Direction{Requests, Responses, Both} {
		p, c, dial := dialEcho(t)
		p.Set("a", Fault{Swallow: d})
		send(t, c, produceKey, 1, "lost")
		waittest.Until(t, "a frame is dropped", func() bool { return p.Counts("a").Swallowed > 0 })
		p.Heal("a")
		if _, text, err := receive(c); err == nil {
			t.Errorf("%d: received %q", d, text)
		}
		again := dial()
		send(t, again, produceKey, 2, "ok")
		expectResponse(t, again, 2, "ok")
	}
}

func TestSlowClose(t *testing.T) {
	p, c, _ := dialEcho(t)
	send(t, c, produceKey, 1, "x")
	expectResponse(t, c, 1, "x")
	p.Set("a", Fault{SlowClose: time.Hour})
	if err := c.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	waittest.Until(t, "the connection is closed", func() bool { return p.Counts("a").ClosedLate > 0 })
	p.Heal("a")
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("want EOF, got %v", err)
	}
}

// TestReorder verifies that a frame is held until a frame on another connection has overtaken it.
func TestReorder(t *testing.T) {
	p, c, dial := dialEcho(t)
	other := dial()
	p.Set("a", Fault{Seed: 1, Reorder: 0.5})
	for i := range int32(20) {
		send(t, c, produceKey, i, "c")
		send(t, other, produceKey, i, "other")
	}
	for i := range int32(20) {
		expectResponse(t, c, i, "c")
		expectResponse(t, other, i, "other")
	}
	if n := p.Counts("a"); n.Overtaken == 0 {
		t.Errorf("%v", n)
	}
}

// TestNonKafkaStreamIsForwarded verifies that non-Kafka data is forwarded as it arrives.
func TestNonKafkaStreamIsForwarded(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	p := New(slog.New(slog.DiscardHandler))
	defer p.Close()
	addr, err := p.Front("a", "127.0.0.1:0", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	const hello = "\x80\x16 is no length, GET / HTTP/1.1"
	if _, err := c.Write([]byte(hello)); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, len(hello))
	if _, err := io.ReadFull(server, got); err != nil || string(got) != hello {
		t.Errorf("%q, %v", got, err)
	}
}

func TestUnreachableTarget(t *testing.T) {
	p := New(slog.New(slog.DiscardHandler))
	defer p.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	addr, err := p.Front("a", "127.0.0.1:0", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Front("a", "127.0.0.1:0", "127.0.0.1:1"); err == nil {
		t.Error("got no error for a duplicate frontend name")
	}
	c, err := net.Dial("tcp", addr)
	if err == nil {
		_, err = c.Read(make([]byte, 1))
		c.Close()
	}
	if err == nil {
		t.Error("got no error for an unreachable target")
	}
	waittest.Until(t, "the connection is refused", func() bool { return p.Counts("a").Refused == 1 })
}
