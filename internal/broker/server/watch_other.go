//go:build !linux

package server

// peerWatch is implemented only on Linux.
type peerWatch struct{}

func (*peerWatch) close() {}

// WatchPeer is a no-op on this platform. A disconnect is detected after the handler returns.
func (c *Conn) WatchPeer(func()) (stop func()) { return func() {} }
