//go:build !linux

package peer

import (
	"net"
	"time"
)

// roundTripTime returns 0, because the round-trip time is available only on Linux.
func roundTripTime(net.Conn) time.Duration { return 0 }
