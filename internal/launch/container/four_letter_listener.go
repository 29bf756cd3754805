package container

import (
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// fourLetterTimeout is the timeout for the first byte of a connection, and for writing a response.
const fourLetterTimeout = 10 * time.Second

// maxIdleConns limits the connections that have not sent anything yet.
const maxIdleConns = 256

// fourLetterListener accepts Kafka connections and handles ZooKeeper's four-letter commands itself. The first byte
// distinguishes them: a Kafka request starts with its length, which would exceed a gigabyte if that byte were a letter.
type fourLetterListener struct {
	net.Listener
	respond func(word string) string

	accepted  chan net.Conn
	failed    chan error // capacity 1
	done      chan struct{}
	examining chan struct{} // one entry per connection that is being examined
	running   sync.WaitGroup
	closing   sync.Once
}

func newFourLetterListener(l net.Listener, respond func(string) string) *fourLetterListener {
	w := &fourLetterListener{
		Listener:  l,
		respond:   respond,
		accepted:  make(chan net.Conn),
		failed:    make(chan error, 1),
		done:      make(chan struct{}),
		examining: make(chan struct{}, maxIdleConns),
	}
	w.running.Go(w.runAccept)
	return w
}

// Accept returns the next connection that uses Kafka's protocol.
func (w *fourLetterListener) Accept() (net.Conn, error) {
	select {
	case c := <-w.accepted:
		return c, nil
	case err := <-w.failed:
		w.failed <- err // put the error back for the next call
		return nil, err
	}
}

// Close stops accepting, without waiting for connections.
func (w *fourLetterListener) Close() error {
	err := w.Listener.Close()
	w.closing.Do(func() { close(w.done) })
	w.running.Wait()
	return err
}

func (w *fourLetterListener) runAccept() {
	for {
		conn, err := w.Listener.Accept()
		if err != nil {
			w.failed <- err
			return
		}

		// A connection beyond the limit is closed, because each one that is being examined occupies goroutines.
		select {
		case w.examining <- struct{}{}:
			w.running.Go(func() { w.runDispatch(conn) })
		default:
			conn.Close()
		}
	}
}

// runDispatch dispatches a connection based on its first byte.
func (w *fourLetterListener) runDispatch(conn net.Conn) {
	defer func() { <-w.examining }()

	// Close waits for this function, so it interrupts the read with a deadline in the past.
	ended := make(chan struct{})
	defer close(ended)
	go func() { // this goroutine exits when runDispatch returns
		select {
		case <-w.done:
			conn.SetReadDeadline(time.Unix(1, 0))
		case <-ended:
		}
	}()

	conn.SetReadDeadline(time.Now().Add(fourLetterTimeout))
	first, err := peek(conn)
	if err != nil {
		conn.Close()
		return
	}

	if first >= 'a' && first <= 'z' {
		w.serveCommand(conn)
		return
	}

	conn.SetReadDeadline(time.Time{})
	select {
	case w.accepted <- conn:
	case <-w.done:
		conn.Close()
	}
}

// serveCommand responds to a four-letter command and closes the connection, like ZooKeeper.
func (w *fourLetterListener) serveCommand(conn net.Conn) {
	defer conn.Close()
	var word [4]byte
	if _, err := io.ReadFull(conn, word[:]); err != nil {
		return
	}

	conn.SetWriteDeadline(time.Now().Add(fourLetterTimeout))
	_, _ = io.WriteString(conn, w.respond(string(word[:]))) // the client may have disconnected
	if tcp, ok := conn.(*net.TCPConn); ok && tcp.CloseWrite() == nil {
		const maxTrailingBytes = 64 // drain trailing input, which would otherwise reset the connection and lose the response
		_, _ = io.CopyN(io.Discard, conn, maxTrailingBytes)
	}
}

// peek returns the first byte from a connection without consuming it, so that the server can
// read it again.
func peek(conn net.Conn) (byte, error) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0, fmt.Errorf("BUG: listener %s is not TCP", conn.LocalAddr())
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, err
	}

	var first [1]byte
	var n int
	var recvErr error
	// If the callback returns false, Read waits until the socket is readable and calls it again.
	err = raw.Read(func(fd uintptr) bool {
		n, _, recvErr = unix.Recvfrom(int(fd), first[:], unix.MSG_PEEK)
		return recvErr != unix.EAGAIN && recvErr != unix.EINTR
	})
	switch {
	case err != nil:
		return 0, err
	case recvErr != nil:
		return 0, recvErr
	case n == 0:
		return 0, io.EOF
	}
	return first[0], nil
}
