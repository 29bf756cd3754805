//go:build !linux

package peer

import (
	"net"
	"time"
)

// roundTrip returns 0, because the round-trip time is available only on Linux.
func roundTrip(net.Conn) time.Duration { return 0 }
