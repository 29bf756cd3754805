package server

import (
	"os"
	"sync"
	"syscall"
)

// peerWatch detects disconnects on connections whose goroutine is blocked in a handler and is therefore not reading. A
// single goroutine serves all connections. It starts with the first watch and waits in the network poller.
type peerWatch struct {
	mu     sync.Mutex
	closed bool
	epoll  *os.File // nil before the first watch
	raw    syscall.RawConn
	lastID uint64
	gone   map[uint64]func() // callbacks by watch ID
}

// WatchPeer calls gone, on another goroutine, if the peer closes or resets the connection before stop is called. It is
// meant for handlers that may block for a long time in Serve, and costs two system calls. gone must not block, and may
// still be running when stop returns.
func (c *Conn) WatchPeer(gone func()) (stop func()) {
	socket := c.raw
	if sc, ok := c.socket.(syscall.Conn); ok && socket == nil {
		socket, _ = sc.SyscallConn() // the socket underneath TLS
	}

	watch := &c.srv.peers
	if socket == nil || !watch.start(&c.srv.loops) {
		return func() {}
	}

	watch.mu.Lock()
	watch.lastID++
	id := watch.lastID
	watch.gone[id] = gone
	watch.mu.Unlock()

	watch.control(syscall.EPOLL_CTL_ADD, socket, id)
	return func() {
		watch.control(syscall.EPOLL_CTL_DEL, socket, id)
		watch.take(id)
	}
}

// control adds or removes a socket. It does nothing if one of the two descriptors is closed.
func (w *peerWatch) control(op int, socket syscall.RawConn, id uint64) {
	// Fd and Pad together are the event's 64 bits of user data, which carry the ID to run.
	event := syscall.EpollEvent{Events: syscall.EPOLLRDHUP | syscall.EPOLLONESHOT, Fd: int32(id), Pad: int32(id >> 32)}
	_ = w.raw.Control(func(epoll uintptr) {
		_ = socket.Control(func(fd uintptr) { _ = syscall.EpollCtl(int(epoll), op, int(fd), &event) })
	})
}

// take removes and returns the callback for a peer, or nil if it is no longer watched.
func (w *peerWatch) take(id uint64) func() {
	w.mu.Lock()
	defer w.mu.Unlock()
	gone := w.gone[id]
	delete(w.gone, id)
	return gone
}

// start starts the watcher if necessary. It returns false if the server is stopping or the epoll descriptor cannot be
// created.
func (w *peerWatch) start(loops *sync.WaitGroup) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed || w.epoll != nil {
		return !w.closed
	}

	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return false
	}
	if err := syscall.SetNonblock(fd, true); err != nil { // so that os.NewFile uses the network poller
		_ = syscall.Close(fd)
		return false
	}
	w.epoll = os.NewFile(uintptr(fd), "epoll")
	w.gone = map[uint64]func(){}
	if w.raw, err = w.epoll.SyscallConn(); err != nil {
		return false
	}

	loops.Go(func() {
		w.run()
	})
	return true
}

// run calls the callbacks of the peers that disconnect, until the watcher is closed.
func (w *peerWatch) run() {
	events := make([]syscall.EpollEvent, 64)
	for {
		var (
			n       int
			waitErr error
		)
		// With a timeout of 0, EpollWait does not block a thread. Returning false waits in the network poller instead.
		err := w.raw.Read(func(epoll uintptr) bool {
			n, waitErr = syscall.EpollWait(int(epoll), events, 0)
			return n > 0 || (waitErr != nil && waitErr != syscall.EINTR)
		})
		if err != nil || waitErr != nil {
			return // the watcher was closed
		}

		for _, event := range events[:n] {
			id := uint64(uint32(event.Fd)) | uint64(uint32(event.Pad))<<32
			if gone := w.take(id); gone != nil {
				gone()
			}
		}
	}
}

// close stops the watcher. Later calls of WatchPeer do nothing.
func (w *peerWatch) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	if w.epoll != nil {
		_ = w.epoll.Close() // nothing was written, so the error is irrelevant
	}
}
