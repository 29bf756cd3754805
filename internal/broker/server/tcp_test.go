package server

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// startTCP starts a server on a real socket.
func startTCP(t testing.TB, cfg Config, h Handler) (*Server, string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := New(cfg, h)
	s.Serve("TCP", l)
	t.Cleanup(func() { s.Shutdown(time.Second) })
	return s, l.Addr().String()
}

func dialTCP(t testing.TB, addr string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// fileRange is a FileSlice of a real file.
type fileRange struct {
	f    *os.File
	pos  int64
	n    int
	real bool
}

func (r *fileRange) Len() int { return r.n }

func (r *fileRange) ReadAt(p []byte, off int64) (int, error) { return r.f.ReadAt(p, r.pos+off) }

func (r *fileRange) Region() (uintptr, int64, bool) { return r.f.Fd(), r.pos, r.real }

func testFile(t *testing.T, size int) (*os.File, []byte) {
	t.Helper()
	content := make([]byte, size)
	for i := range content {
		content[i] = byte(i*7>>3 + i>>16)
	}
	name := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f, content
}

func TestResponsesWithFiles(t *testing.T) {
	f, content := testFile(t, 5<<20)
	for _, n := range []int{1, 4096, copyMaxBytes - 100, copyMaxBytes + 1, 5<<20 - 3} {
		for _, real := range []bool{true, false} {
			h := newTestHandler()
			h.file, h.fileTail = &fileRange{f: f, pos: 3, n: n, real: real}, []byte("tail")
			_, addr := startTCP(t, Config{}, h)
			c := dialTCP(t, addr)
			for i := range int32(3) {
				mustWrite(t, c, frame(keyFile, i))
				id, body := readResponse(t, c)
				if id != i {
					t.Fatalf("%d bytes, real descriptor %v: the correlation ID is %d, want %d", n, real, id, i)
				}
				if !bytes.Equal(body[:n], content[3:3+n]) {
					t.Fatalf("%d bytes, real descriptor %v: response %d differs from the file", n, real, id)
				}
				if string(body[n:]) != "tail" {
					t.Fatalf(`%d bytes, real descriptor %v: response %d ends in %q, want "tail"`, n, real, id, body[n:])
				}
			}
		}
	}
}

func TestFileTransferToSlowClient(t *testing.T) {
	f, content := testFile(t, 8<<20)
	h := newTestHandler()
	h.file = &fileRange{f: f, n: len(content), real: true}
	_, addr := startTCP(t, Config{SendBufferBytes: 128 << 10}, h)
	c := dialTCP(t, addr)
	mustWrite(t, c, frame(keyFile, 1))
	var got bytes.Buffer
	for got.Len() < len(content)+8 {
		if _, err := io.CopyN(&got, c, int64(min(100_000, len(content)+8-got.Len()))); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(got.Bytes()[8:], content) {
		t.Error("the content is wrong")
	}
}

// TestDisconnectDuringFileTransferReleasesSlice verifies that a disconnect during a file transfer releases the slice
// and does not affect other connections.
func TestDisconnectDuringFileTransferReleasesSlice(t *testing.T) {
	f, content := testFile(t, 8<<20)
	h := newTestHandler()
	h.file = &fileRange{f: f, n: len(content), real: true}
	s, addr := startTCP(t, Config{}, h)
	for range 20 {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		mustWrite(t, c, frame(keyFile, 1))
		if _, err := io.CopyN(io.Discard, c, 1000); err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
	waittest.Until(t, "all connections are closed", func() bool { return s.ConnectionCount() == 0 })
}

// TestRequestSentByteByByteIsServed sends one byte per segment.
func TestRequestSentByteByByteIsServed(t *testing.T) {
	_, addr := startTCP(t, Config{}, newTestHandler())
	c := dialTCP(t, addr)
	in := frame(keyStaged, 1, stageOK)
	in = append(in, frame(keyEcho, 2, []byte("hello")...)...)
	for i := range in {
		mustWrite(t, c, in[i:i+1])
	}
	for want := range int32(2) {
		if id, _ := readResponse(t, c); id != want+1 {
			t.Errorf("answer %d, want %d", id, want+1)
		}
	}
}

func TestLargeFramesOverTCP(t *testing.T) {
	_, addr := startTCP(t, Config{MaxRequestBytes: 40 << 20}, newTestHandler())
	c := dialTCP(t, addr)
	for _, n := range []int{0, 1, readBufBytes - 12, readBufBytes, 1 << 20, 5<<20 + 1, 30 << 20, 10} {
		body := bytes.Repeat([]byte{byte(n)}, n)
		done := make(chan error, 1)
		go func() {
			_, err := c.Write(frame(keyEcho, int32(n), body...))
			done <- err
		}()
		if id, got := readResponse(t, c); id != int32(n) || !bytes.Equal(got, body) {
			t.Fatalf("echo of %d bytes: response %d has %d bytes", n, id, len(got))
		}
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
}

// TestIdleConnectionMemory verifies that an idle connection that was used before holds no read buffer.
func TestIdleConnectionMemory(t *testing.T) {
	s, addr := startTCP(t, Config{}, newTestHandler())
	const n = 1000
	// The runtime never frees goroutine descriptors, so the result would otherwise depend on which tests ran earlier.
	t.Run("warm-up", func(t *testing.T) {
		for range n {
			c := dialTCP(t, addr)
			mustWrite(t, c, frame(keyStaged, 1, stageOK))
			readResponse(t, c)
		}
	})
	waittest.Until(t, "all connections are closed", func() bool { return s.ConnectionCount() == 0 })
	before := heapInUse()
	for i := range n {
		c := dialTCP(t, addr)
		mustWrite(t, c, frame(keyStaged, 1, stageOK))
		readResponse(t, c)
		mustWrite(t, c, frame(keyEcho, int32(i), make([]byte, 1000)...))
		readResponse(t, c)
	}
	waittest.Until(t, "all connections are open", func() bool { return s.ConnectionCount() == n })
	// Both ends are in this process; the client's end uses about 1 KiB.
	if perConn := (heapInUse() - before) / n; perConn > 16<<10 {
		t.Errorf("%d bytes per idle connection", perConn)
	} else {
		t.Logf("%d bytes per idle connection, client end included", perConn)
	}
}

// changingRange is a fileRange whose file changes after the first calls of Region.
type changingRange struct {
	fileRange
	calls int
}

func (r *changingRange) Region() (uintptr, int64, bool) {
	r.calls++
	return r.f.Fd(), r.pos, r.calls <= 3
}

// TestFileChangesDuringTransfer verifies that the connection is closed before the response completes if the file
// changes.
func TestFileChangesDuringTransfer(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("sendfile is used on Linux only")
	}
	f, content := testFile(t, 2<<20)
	h := newTestHandler()
	h.file = &changingRange{fileRange: fileRange{f: f, n: len(content)}}
	_, addr := startTCP(t, Config{}, h)
	c := dialTCP(t, addr)
	mustWrite(t, c, frame(keyFile, 1))
	if n, err := io.CopyN(io.Discard, c, int64(len(content))); err == nil {
		t.Errorf("received all %d bytes", n)
	}
}

// unsendableRange is a fileRange whose descriptor stops supporting sendfile after some calls of Region.
type unsendableRange struct {
	fileRange
	descriptor *os.File // a second one for the same file
	directory  *os.File // sendfile rejects it with EINVAL
	callsLeft  int
}

func (r *unsendableRange) Region() (uintptr, int64, bool) {
	r.callsLeft--
	ok := r.callsLeft != 0 || unix.Dup2(int(r.directory.Fd()), int(r.descriptor.Fd())) == nil
	return r.descriptor.Fd(), r.pos, ok
}

func TestResponseIsCopiedIfSendfileIsUnsupported(t *testing.T) {
	t.Parallel()
	f, content := testFile(t, 2<<20)
	open := func(name string) *os.File {
		opened, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { opened.Close() })
		return opened
	}

	for when, calls := range map[string]int{"at once": 1, "after two steps": 4} {
		h := newTestHandler()
		h.fileTail = []byte("tail")
		h.file = &unsendableRange{
			fileRange:  fileRange{f: f, pos: 3, n: len(content) - 3},
			descriptor: open(f.Name()), directory: open(t.TempDir()), callsLeft: calls,
		}
		_, addr := startTCP(t, Config{}, h)
		c := dialTCP(t, addr)

		mustWrite(t, c, frame(keyFile, 1))
		if _, body := readResponse(t, c); string(body) != string(content[3:])+"tail" {
			t.Errorf("%s: the response differs from the file", when)
		}
	}
}
