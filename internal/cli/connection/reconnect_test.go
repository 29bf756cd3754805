package connection

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// TestReconnects verifies that three simultaneous failures count as one and that the backoff grows to one second.
func TestReconnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r reconnects
		started, reported := time.Now(), 0
		for range 10 {
			if err := r.wait(t.Context(), "a:1"); err != nil {
				t.Fatal(err)
			}
			for range 3 {
				if r.failed("a:1", time.Now()) {
					reported++
				}
			}
		}
		if reported != 10 {
			t.Errorf("%d warnings were logged, want 10", reported)
		}
		if took := time.Since(started); took < 4*time.Second || took > 8*time.Second {
			t.Errorf("the attempts took %v, want 4 to 8 s", took)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if r.wait(ctx, "a:1") == nil {
			t.Error("stopping the tool did not interrupt the pause")
		}
		r.succeeded("a:1")
		at := time.Now()
		if err := r.wait(t.Context(), "a:1"); err != nil || time.Since(at) > 0 {
			t.Errorf("an address that connected successfully is still in backoff for %v (%v)", time.Since(at), err)
		}
	})
}

// TestThirdTrySucceeds verifies that no warning is logged if the third connection attempt succeeds, although the
// library reports the two failures afterward.
func TestThirdTrySucceeds(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	served := make(chan int, 1)
	go func() {
		tries := 0
		defer func() { served <- tries }()
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			if tries++; tries < 3 {
				_, _ = io.ReadFull(conn, make([]byte, 4)) // wait until the client has written
				_ = conn.(*net.TCPConn).SetLinger(0)      // send a reset, which makes the library retry
			} else {
				serveAPIVersions(conn)
			}
			conn.Close()
		}
	}()
	var stderr bytes.Buffer
	env := process.SystemEnv()
	env.Stderr = &stderr
	c, err := New(env, "AdminClient", Props{"bootstrap.servers": l.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.Request(t.Context(), kmsg.NewPtrApiVersionsRequest())
	pause := c.reconnects.byAddress[l.Addr().String()].next
	c.Close()
	l.Close()
	if tries := <-served; err != nil || tries != 3 {
		t.Fatalf("%d tries: %v", tries, err)
	}
	if stderr.Len() > 0 || !pause.IsZero() {
		t.Errorf("want a backoff of at least %v and a warning:\n%s", pause, &stderr)
	}
}

// serveAPIVersions serves a connection like a broker that supports only version 0 of ApiVersions.
func serveAPIVersions(conn net.Conn) {
	for {
		header := make([]byte, 12) // length, key, version, correlation ID
		if _, err := io.ReadFull(conn, header); err != nil {
			return
		}
		if _, err := io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(header))-8); err != nil {
			return
		}
		resp := kmsg.NewPtrApiVersionsResponse()
		resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: resp.Key()}}
		body := resp.AppendTo(header[8:12:12])
		if _, err := conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)); err != nil {
			return
		}
	}
}
