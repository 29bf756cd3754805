package node

import (
	"net"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/config"
)

// millis returns the value that applies for a key that is in milliseconds.
func millis(cfg *config.Static, key string) time.Duration {
	return time.Duration(cfg.Applied(key)) * time.Millisecond
}

// startupTimeout returns how long a broker waits to join its cluster.
func startupTimeout(cfg *config.Static) time.Duration {
	limit := membership.StartTimeout
	if cfg.IsSet("initial.broker.registration.timeout.ms") {
		limit = millis(cfg, "initial.broker.registration.timeout.ms")
	}
	if cfg.IsSet("server.max.startup.time.ms") {
		limit = min(limit, millis(cfg, "server.max.startup.time.ms"))
	}
	return limit
}

// connectTimeout returns the timeout for connecting to another node. If both of Kafka's settings are configured, the lower applies.
func connectTimeout(cfg *config.Static) time.Duration {
	const key, maxKey = "socket.connection.setup.timeout.ms", "socket.connection.setup.timeout.max.ms"
	switch {
	case !cfg.IsSet(maxKey):
		return millis(cfg, key)
	case !cfg.IsSet(key):
		return millis(cfg, maxKey)
	}
	return min(millis(cfg, key), millis(cfg, maxKey))
}

// checkpointInterval returns the interval at which the directories checkpoint start offsets, recovery points and high
// watermarks. One pass writes all of them, at the shortest configured interval. It returns 0, which selects the
// default, if none is configured.
func checkpointInterval(cfg *config.Static) time.Duration {
	var least time.Duration
	for _, key := range []string{
		"replica.high.watermark.checkpoint.interval.ms", "log.flush.offset.checkpoint.interval.ms",
		"log.flush.start.offset.checkpoint.interval.ms",
	} {
		every := millis(cfg, key)
		if cfg.IsSet(key) && every > 0 && (least == 0 || every < least) {
			least = every
		}
	}
	return least
}

// setBacklog sets the accept backlog of a listening socket.
func setBacklog(l net.Listener, backlog int) error {
	tcp, ok := l.(*net.TCPListener)
	if !ok {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return err
	}

	var failed error
	// Package net has no option for the backlog, but calling listen again changes it.
	if err := raw.Control(func(fd uintptr) { failed = unix.Listen(int(fd), backlog) }); err != nil {
		return err
	}
	return failed
}

// withReceiveBuffer sets the receive buffer of dialed connections.
func withReceiveBuffer(dial peer.Dial, bytes int) peer.Dial {
	return func(address string, timeout time.Duration) (net.Conn, error) {
		c, err := dial(address, timeout)
		if tcp, ok := c.(*net.TCPConn); ok && err == nil {
			_ = tcp.SetReadBuffer(bytes) // keep the default on error
		}
		return c, err
	}
}
