package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/config"
)

// forwardGrace is the time that forwarded requests have to complete during shutdown.
const forwardGrace = 300 * time.Millisecond

// serve starts serving clients and logs Kafka's startup messages, which scripts wait for.
func (n *Node) serve() error {
	id, stored := n.cfg.NodeID(), n.brokerConfigsIn(n.publisher.Image())
	if err := config.CheckStoredSecurity(n.cfg, stored.cluster, stored.broker); err != nil {
		return err
	}

	n.serving.Store(true)
	for _, l := range n.listeners {
		n.server.ServeSecured(l.Name, l.socket, n.listenerSecurity(l.Name))
	}

	if n.isBroker() {
		ctx, stop := context.WithCancel(context.Background())
		n.stopLookups = stop
		n.lookups.Go(func() { n.resolveAdvertised(ctx) })

		for _, e := range n.registrar.Request.Listeners {
			n.log.Info(fmt.Sprintf("Listener %s is advertised as %s:%d", e.Name, e.Host, e.Port))
		}
		n.log.Info(fmt.Sprintf("[BrokerLifecycleManager id=%d] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.", id),
			logging.LoggerKey, "kafka.server.BrokerLifecycleManager")
		n.log.Info(fmt.Sprintf("[KafkaServer id=%d] started", id), logging.LoggerKey, "kafka.server.KafkaServer")
	}
	n.log.Info(fmt.Sprintf("[KafkaRaftServer nodeId=%d] Kafka Server started", id), logging.LoggerKey, "kafka.server.KafkaRaftServer")
	return nil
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

// Close stops serving clients and then stops the other components. Last, each data directory gets its clean-shutdown file, but only
// if all its logs were synced. That has no time limit, so Close blocks while a disk hangs.
//
// Start also calls Close after any of its steps has failed, so most components may be missing.
func (n *Node) Close() error {
	begin := time.Now()

	if n.publisher != nil {
		defer n.publisher.stop() // a topic creation that outlasted its request may still be waiting for metadata
	}
	n.space.Stop() // writes that are waiting for disk space would block the shutdown

	if n.balancer != nil {
		n.balancer.Stop()
		defer n.balancer.Wait()
	}
	if n.stopLeaderless != nil {
		n.stopLeaderless()
		defer n.leaderless.Wait()
	}
	if n.stopLookups != nil {
		n.stopLookups()
		defer n.lookups.Wait()
	}
	if n.stopBackstop != nil {
		defer close(n.stopBackstop)
	}
	if n.memory != nil {
		n.memory.stop()
	}
	if n.metricsHTTP != nil {
		n.metricsHTTP.Close()
	}

	// The broker keeps serving during the leadership transfers, because it leads each partition until its transfer is complete.
	approved := false
	if n.serving.Load() && n.registrar != nil && usesControlledShutdown(n.cfg) {
		extra := time.Duration(n.publisher.Image().PartitionCount()) * leadershipTransferPerPartition
		approved = n.registrar.ControlledShutdown(leadershipTransferTimeout + extra)
		// A long leadership transfer postpones the other deadlines.
		begin = begin.Add(max(0, time.Since(begin)-leadershipTransferTimeout))
	}

	n.stopServer(max(minRequestGrace, requestsDeadline-time.Since(begin)))
	if approved && n.isController() {
		membership.AwaitOtherShutdowns(n.publisher, n.cfg.NodeID(), controllerDeadline-time.Since(begin))
	}
	if !n.serving.Load() {
		closeAll(n.listeners) // the server has never been given these sockets
	}

	if n.unsubscribe != nil {
		n.stopBroker() // join has set unsubscribe, so the broker's components may be running
	}
	n.interruptMirrors() // the node may never have started
	if n.logEnds != nil {
		n.logEnds.Close()
		n.diskUsage.Close()
	}

	if n.groups != nil {
		n.groups.Close()
	}
	if n.shareCoordinator != nil {
		n.shareSender.close() // first, to abort the requests to other brokers that are in flight
		n.sharePersister.Close()
		n.shares.Close()
		n.shareCoordinator.Close()
	}
	if n.transactions != nil {
		n.txnSender.close() // likewise
		n.transactions.Close()
		n.verifier.Close()
		n.orphans.Close()
	}

	errs := n.stopController()
	if n.runtime != nil {
		n.runtime.Close()
	}
	if n.security != nil {
		n.security.Close()
	}

	n.audit.Close()
	n.space.Close()
	if n.dirs != nil {
		disposable := n.opts.Disposable != nil && n.opts.Disposable()
		errs = append(errs, n.dirs.Close(!disposable), n.metadata.Close())
	}

	n.log.Info(fmt.Sprintf("[KafkaServer id=%d] shut down completed", n.cfg.NodeID()), logging.LoggerKey, "kafka.server.KafkaServer")
	return errors.Join(errs...)
}

// stopServer gives in-flight requests a grace period to finish. Requests that wait for another node are aborted
// earlier, after forwardGrace.
func (n *Node) stopServer(grace time.Duration) {
	if n.topicRestorer != nil {
		n.topicRestorer.Close() // a restore can be repeated on the next coordinator
	}
	n.interruptMirrors()

	if n.forwarder != nil {
		late := time.AfterFunc(forwardGrace, n.forwarder.Close)
		defer n.forwarder.Close()
		defer late.Stop()
	}
	if n.txnSender != nil {
		late := time.AfterFunc(forwardGrace, func() {
			n.txnSender.close()
			n.shareSender.close()
		})
		defer late.Stop()
	}

	if n.server != nil {
		n.server.Shutdown(grace)
	}
}

// stopBroker stops the components that join started.
func (n *Node) stopBroker() {
	n.channel.Close() // an in-flight request must not delay the shutdown
	if n.controllerRegistrar != nil {
		n.controllerRegistrar.Close()
	}
	if n.voter != nil {
		n.voter.Close()
	}
	if n.hanging != nil {
		n.hanging.Close()
	}
	if n.registrar != nil {
		n.registrar.Close()
		n.assigner.Close()
	}

	n.unsubscribe()
	n.durability.syncing.Wait() // after unsubscribe, because a publisher step starts these syncs

	if n.mirrors != nil {
		n.mirrors.Close()
	}
	if n.backups != nil {
		n.backupConns.close()
		n.backups.Close()
	}
	if n.remote != nil {
		n.remote.Close()
	}
	n.snapshots.close()
	n.replicas.Close()
}

// stopController stops the controller and closes the metadata log. The node stays reachable until it has transferred the
// quorum leadership.
func (n *Node) stopController() (errs []error) {
	if n.controller != nil {
		n.controller.Close()
	}
	if n.metadataLog != nil {
		errs = append(errs, n.metadataLog.Close(), n.discardIfRemoved())
	}
	if n.network != nil {
		n.network.Close()
	}
	if n.controllerServer != nil {
		n.controllerServer.Shutdown(0)
	}
	closeAll(n.controllerListeners)
	if n.probes != nil {
		n.probes.Close()
	}
	return errs
}

// usesControlledShutdown reports whether the broker performs a controlled shutdown.
func usesControlledShutdown(cfg *config.Static) bool {
	return !cfg.IsStandalone() && cfg.Bool("controlled.shutdown.enable")
}
