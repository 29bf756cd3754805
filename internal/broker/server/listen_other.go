//go:build !linux

package server

import "net"

// Listen opens a TCP listener on host:port.
func Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }
