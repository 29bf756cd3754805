package node

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/config"
)

// buildServer creates the server of the broker listeners.
func (b *brokerPart) buildServer() {
	cfg := b.serverConfig()
	cfg.MaxOpen, cfg.Reserved = b.descriptors.clients, b.descriptors.brokers
	cfg.ReservedListeners = []string{b.cfg.InterBrokerListener()}
	cfg.SendBufferBytes = bufferBytes(b.cfg, "socket.send.buffer.bytes")
	cfg.ReceiveBufferBytes = bufferBytes(b.cfg, "socket.receive.buffer.bytes")
	cfg.Metrics = &b.metrics.Server
	cfg.AdmitConnection = b.quotas.AdmitConnection
	cfg.Limits = connectionLimits(b.effective.Load())
	b.server = server.New(cfg, b.api)
}

// serve starts serving clients and logs Kafka's startup messages, which scripts wait for. running lasts until the node is closed.
func (b *brokerPart) serve(running context.Context) {
	b.serving.Store(true)
	b.accept(b.server, b.listeners)
	b.tasks.Go(func() { b.resolveAdvertised(running) })

	id := b.cfg.NodeID()
	for _, e := range b.registrar.Request.Listeners {
		b.log.Info(fmt.Sprintf("Listener %s is advertised as %s:%d", e.Name, e.Host, e.Port))
	}
	b.log.Info(fmt.Sprintf("[BrokerLifecycleManager id=%d] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.", id),
		logging.LoggerKey, "kafka.server.BrokerLifecycleManager")
	b.log.Info(fmt.Sprintf("[KafkaServer id=%d] started", id), logging.LoggerKey, "kafka.server.KafkaServer")
}

// bufferBytes returns the size of a socket buffer; 0 lets the operating system choose. That is
// the default, because Kafka's 100 KiB are far too small for a fast connection.
func bufferBytes(cfg *config.Static, key string) int {
	if !cfg.IsSet(key) {
		return 0
	}
	return max(0, cfg.Int(key))
}

// connectionLimits returns the limits for connections; Kafka's default, the largest int, means
// no limit.
func connectionLimits(cfg *config.Effective) server.Limits {
	const (
		none        = 1<<31 - 1
		connections = "max.connections"
		rate        = "max.connection.creation.rate"
	)
	limit := func(key string) int {
		value, _ := cfg.Lookup(key)
		if v, err := strconv.Atoi(value); err == nil && v < none {
			return v
		}
		return 0
	}

	limits := server.Limits{
		MaxConnections:      limit(connections),
		MaxConnectionsPerIP: limit("max.connections.per.ip"),
		MaxCreationRate:     limit(rate),
		PerIP:               map[netip.Addr]int{},
		PerListener:         map[string]server.ListenerLimits{},
	}

	listenerLimit := func(listener, key string) int {
		if key = "listener.name." + strings.ToLower(listener) + "." + key; cfg.IsSet(key) {
			return limit(key)
		}
		return 0
	}
	listeners := cfg.Static.Listeners()
	for _, l := range listeners {
		limits.PerListener[l.Name] = server.ListenerLimits{
			MaxConnections:  listenerLimit(l.Name, connections),
			MaxCreationRate: listenerLimit(l.Name, rate),
		}
	}
	if len(listeners) > 1 {
		// Brokers may exceed max.connections only if clients have another listener.
		limits.Protected = cfg.Static.InterBrokerListener()
	}

	overrides, _ := cfg.Lookup("max.connections.per.ip.overrides")
	for _, entry := range config.SplitList(overrides) {
		host, count, _ := strings.Cut(entry, ":")
		addr, err := netip.ParseAddr(strings.TrimSpace(host))
		maxConns, err2 := strconv.Atoi(strings.TrimSpace(count))
		if err == nil && err2 == nil {
			limits.PerIP[addr] = maxConns
		}
	}
	return limits
}
