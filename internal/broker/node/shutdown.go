package node

import (
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/model/config"
)

// The steps of Close that wait for clients or other nodes have deadlines, measured from the start of the shutdown, so a slow step
// leaves less time for the following ones. The logs are synced afterwards.
const (
	// leadershipTransferTimeout is how long a broker waits for its leadership transfers.
	leadershipTransferTimeout = 900 * time.Millisecond
	// leadershipTransferPerPartition extends that, because the controller writes a record for each partition of the broker.
	leadershipTransferPerPartition = 200 * time.Microsecond
	// requestsDeadline is the deadline for in-flight requests.
	requestsDeadline = 1100 * time.Millisecond
	// minRequestGrace is the minimum grace period for in-flight requests.
	minRequestGrace = 100 * time.Millisecond
	// forwardGrace is the grace period for in-flight requests that wait for another node.
	forwardGrace = 300 * time.Millisecond
	// controllerDeadline is how long a controller keeps running so that other brokers can complete their
	// controlled shutdown.
	controllerDeadline = 1300 * time.Millisecond
	// clusterStopDelay is how long the controller delays a broker's shutdown to detect a shutdown of the whole cluster,
	// whose nodes are signaled one after another.
	clusterStopDelay = 200 * time.Millisecond
)

// Close stops serving clients and then stops the other components. Last, each data directory gets its clean-shutdown file, but only
// if all its logs were synced. That has no time limit, so Close blocks while a disk hangs.
func (n *Node) Close() error {
	begin := time.Now()
	defer n.publisher.stop() // a topic creation that outlasted its request may still be waiting for metadata
	n.space.Stop()           // writes that are waiting for disk space would block the shutdown

	if n.controller != nil {
		n.controller.balancer.Stop()
		defer n.controller.balancer.Wait()
	}
	n.stopTasks()
	defer n.tasks.Wait()
	defer close(n.stopBackstop)
	if n.metricsHTTP != nil {
		n.metricsHTTP.Close()
	}

	if n.broker != nil {
		n.broker.drain(begin)
	}

	n.channel.Close() // an in-flight request must not delay the shutdown
	if n.endpoint != nil {
		n.endpoint.stopAnnouncing()
	}
	if n.broker != nil {
		n.broker.leave()
	}

	// The publisher's steps use the broker's components, and they start the syncs and the snapshots.
	n.unsubscribe()
	n.durability.syncing.Wait()
	if n.broker != nil {
		n.broker.close()
	}
	n.snapshots.close()
	return n.release()
}

// release closes what Node.open has opened. It also follows an open that has failed halfway.
func (n *Node) release() error {
	n.space.Stop()
	closeAll(n.listeners)
	err := n.closeMetadata()
	closeAll(n.controllerListeners)
	n.runtime.Close()
	if n.security != nil {
		n.security.Close()
	}

	n.audit.Close()
	n.space.Close()
	if n.dirs != nil {
		disposable := n.opts.Disposable != nil && n.opts.Disposable()
		err = errors.Join(err, n.dirs.Close(!disposable), n.metadata.Close())
	}

	n.log.Info(fmt.Sprintf("[KafkaServer id=%d] shut down completed", n.cfg.NodeID()), logging.LoggerKey, "kafka.server.KafkaServer")
	return err
}

// drain transfers the broker's leaderships and stops serving clients. begin is the start of the shutdown.
func (b *brokerPart) drain(begin time.Time) {
	// The broker keeps serving during the leadership transfers, because it leads each partition until its transfer is complete.
	approved := false
	if b.serving.Load() && usesControlledShutdown(b.cfg) {
		b.replicas.BeginHandover()
		extra := time.Duration(b.Image().PartitionCount()) * leadershipTransferPerPartition
		approved = b.registrar.ControlledShutdown(leadershipTransferTimeout + extra)
		// A long leadership transfer postpones the other deadlines.
		begin = begin.Add(max(0, time.Since(begin)-leadershipTransferTimeout))
	}

	b.stopServer(max(minRequestGrace, requestsDeadline-time.Since(begin)))
	if approved && b.isController() {
		membership.AwaitOtherShutdowns(b.publisher, b.cfg.NodeID(), controllerDeadline-time.Since(begin))
	}
	closeAll(b.listeners) // the server closes them only if it has served them
}

// stopServer gives in-flight requests a grace period to finish. Requests that wait for another node are aborted
// earlier, after forwardGrace.
func (b *brokerPart) stopServer(grace time.Duration) {
	if b.topicRestorer != nil {
		b.topicRestorer.Close() // a restore can be repeated on the next coordinator
	}
	b.mirrors.Stop() // the commands that wait for a mirror return
	b.mirrorPeers.reports.Close()
	b.mirrorPeers.slow.Close()

	if b.forwarder != nil {
		late := time.AfterFunc(forwardGrace, b.forwarder.Close)
		defer b.forwarder.Close()
		defer late.Stop()
	}
	late := time.AfterFunc(forwardGrace, func() {
		b.txnSender.Close()
		b.shareSender.Close()
	})
	defer late.Stop()

	b.server.Shutdown(grace)
}

// usesControlledShutdown reports whether the broker performs a controlled shutdown.
func usesControlledShutdown(cfg *config.Static) bool {
	return !cfg.IsStandalone() && cfg.Bool("controlled.shutdown.enable")
}
