package node

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/balancer"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/assignment"
)

const (
	// defaultHeartbeatMs and defaultSessionMs apply unless they are configured. With Kafka's defaults of 2 and 9
	// seconds, detecting a dead broker would take three times as long.
	defaultHeartbeatMs = 500
	defaultSessionMs   = 3000
	// standaloneHeartbeatMs is the heartbeat interval of a standalone node, which needs no failure detection.
	standaloneHeartbeatMs = 5000
)

// join starts the quorum, registers this broker, and waits until its own image shows it as unfenced. At that point the
// partitions that it leads are ready.
func (n *Node) join(ctx context.Context) error {
	if err := n.connectPublisher(); err != nil {
		return err
	}

	for _, l := range n.controllerListeners {
		n.controllerServer.ServeSecured(l.Name, l.socket, n.listenerSecurity(l.Name))
	}
	n.metadataLog.Start()

	if !n.cfg.IsStandalone() {
		// The warnings continue until Close, whereas ctx only governs the start.
		running, stop := context.WithCancel(context.WithoutCancel(ctx))
		n.stopLeaderless = stop
		n.leaderless.Go(func() { n.logLeaderless(running) })
	}

	if len(n.controllerListeners) > 0 {
		req, err := n.controllerRegistration()
		if err != nil {
			return err
		}
		n.controllerRegistrar = membership.NewControllerRegistrar(n.log, n.channel, n.publisher, req)
		go n.controllerRegistrar.Run()
		if n.voter = n.newVoter(req.Listeners); n.voter != nil {
			go n.voter.Run()
		}
	}

	n.unsubscribe = n.metadataLog.Subscribe(0, n.publisher)
	if !n.isBroker() {
		return nil
	}

	if err := n.awaitUnfenced(ctx); err != nil {
		return err
	}

	if !n.publisher.Image().HasOwnFormats() {
		n.log.Info(metadata.OwnFormatsRequired(metadata.OwnFormatsFeatures))
	}
	files := n.publisher.Image().Files()
	files.SetBroker(n.cfg.NodeID(), metadata.SharedFeatures(n.cfg))
	for _, warning := range files.Disagreements(n.publisher.Image(), n.cfg) {
		n.log.Warn(warning)
	}

	n.dirs.StartScrubber()
	if !n.cfg.IsStandalone() {
		n.hanging.Start()
	}
	return nil
}

// connectPublisher defines the steps that apply each metadata image, in the order in which they run. On a broker, it also creates
// the registrar and the other components that only a broker's steps need.
func (n *Node) connectPublisher() error {
	// A node that is only a controller also publishes the batches that it replays, whose elections would raise their alert again.
	startedMs := time.Now().UnixMilli()
	countNewElections := func(image *metadata.Image, d *metadata.Delta) {
		if n.publisher.appendedSince(startedMs) {
			n.countElections(image, d)
		}
	}
	n.publisher.steps = []func(*metadata.Image, *metadata.Delta){
		n.reconfigure,
		n.disconnectDeletedUsers,
		countNewElections,
		n.logReplicaChanges,
		n.snapshots.step,
	}

	if n.isBroker() {
		if err := n.prepareRegistration(); err != nil {
			return err
		}
		n.publisher.ready = n.registrar.Registered

		n.assigner = assignment.NewAssigner(assignment.AssignerOptions{
			Log: n.log, Broker: n.cfg.NodeID(), Dirs: n.dirs, Epoch: n.brokerEpoch, Send: n.channel.AssignDirs,
		})
		n.logEnds = membership.StartLogEndReporter(membership.LogEndReporterOptions{
			Log: n.log, Broker: n.cfg.NodeID(), LogEnd: n.replicas.LogEnd, Send: n.channel.ReportLogEnds,
		})
		n.diskUsage = balancer.NewReporter(n.runtime.Scheduler, n.cfg.NodeID(), n.measureDisks, func(req *wire.ReportDiskUsageRequest) error {
			return n.channel.ReportDiskUsage(req, n.balancer.Report)
		})
		strays := assignment.NewStrays(n.log, n.dirs, n.cfg.NodeID(), func() bool { return n.metadataLog.Mode().Recoveries > 0 })

		n.publisher.steps = []func(*metadata.Image, *metadata.Delta){
			n.reconfigure,
			n.disconnectDeletedUsers,
			strays.Step,
			n.replicas.Apply,
			n.notifyCoordinators, // needs the replicas' new roles
			n.countElections,
			n.logReplicaChanges,
			n.snapshots.step,
			n.confirmShutdowns,
			n.assigner.Step,
			n.logEnds.Step, // needs logs that no longer change
			n.logIneffectiveConfigs,
			n.diskUsage.Step,
			n.orphans.Apply,
			n.discardProducerIDs,
			n.reconfigureShares,
			n.indexTables,
		}
	}

	n.publisher.steps = append(n.publisher.steps, n.quotas.Apply, bootstrap.RestoreStep(n.bootstrapOptions(), n.identity, n.fail))
	if n.stored != nil {
		n.publisher.steps = append(n.publisher.steps, n.chargeMetadata)
	}
	if n.remote != nil {
		n.publisher.steps = append(n.publisher.steps, n.remote.Apply)
	}
	if n.mirrors != nil {
		n.publisher.steps = append(n.publisher.steps, n.mirrors.Apply)
	}
	if n.backups != nil {
		n.publisher.steps = append(n.publisher.steps, n.backups.Apply)
	}
	if n.balancer != nil {
		n.publisher.steps = append(n.publisher.steps, n.balancer.Step)
	}

	switch {
	case !n.isController() || n.cfg.IsStandalone(): // its role in the quorum cannot change
	case n.quorum == nil: // an observer
		n.publisher.seen = n.restartIfAdded
	default:
		n.publisher.seen = n.restartIfRemoved
	}
	return nil
}

// prepareRegistration creates the registrar without starting it.
func (n *Node) prepareRegistration() error {
	heartbeatMs, sessionMs := int64(defaultHeartbeatMs), int64(defaultSessionMs)
	if n.cfg.IsStandalone() {
		heartbeatMs, sessionMs = standaloneHeartbeatMs, 3*standaloneHeartbeatMs
	}

	n.registrar = membership.NewRegistrar(membership.RegistrarOptions{
		Log:          n.log,
		Channel:      n.channel,
		Image:        n.publisher.Image,
		Request:      n.registration(),
		OfflineDirs:  n.offlineDirs,
		CordonedDirs: n.cordonedDirs,
		WantsFence:   func() bool { return !n.listening.Load() || (n.hanging != nil && n.hanging.Hangs.Load()) },
		Wake:         n.heartbeatWanted,
		RegisteredAs: n.saveRegistration,
		Interval:     n.durationOr("broker.heartbeat.interval.ms", heartbeatMs),
		Session:      n.durationOr("broker.session.timeout.ms", sessionMs),
		ReportLimit:  time.Duration(n.cfg.Long("log.dir.failure.timeout.ms")) * time.Millisecond,
	})

	if !n.isController() {
		n.registrar.Controllers = n.controllerCandidates
	}
	if n.quorum != nil {
		n.registrar.RolledBack, n.registrar.MarkIncomplete = n.quorum.RolledBack, n.dirs.MarkIncomplete
	}

	endpoints, err := advertise(n.cfg.AdvertisedListeners(), n.listeners)
	if err != nil {
		return err
	}
	for _, e := range endpoints {
		n.registrar.Request.Listeners = append(n.registrar.Request.Listeners, wire.BrokerRegistrationRequestListener{
			Name: e.Name, Host: e.Host, Port: e.Port, SecurityProtocol: e.Protocol,
		})
	}
	return nil
}

// awaitUnfenced registers the broker, opens its ports once it has caught up, and waits until it is unfenced.
func (n *Node) awaitUnfenced(ctx context.Context) error {
	go n.registrar.Run(n.publisher, n.fail)
	go n.assigner.Run()

	timeout := cmp.Or(n.opts.joinTimeout, startupTimeout(n.cfg))
	deadline := time.NewTimer(timeout)
	defer deadline.Stop()
	var fetched int64 // as of the previous timeout, like waitedForQuorum
	var waitedForQuorum bool
	for {
		changed := n.publisher.NextChange()
		image := n.publisher.Applied()
		if n.registrar.Registered(image) && !n.listening.Load() {
			// Scripts take an open port for a broker that serves, but the controller takes an unfenced broker without one for dead.
			if err := n.bind(n.listeners, nil); err != nil {
				return err
			}
			n.listening.Store(true)
			n.heartbeatNow()
		}
		if n.registrar.Unfenced(image) {
			return nil
		}

		select {
		case <-changed:
		case err := <-n.failed:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-deadline.C:
			fetchedNow := n.metadataLog.FetchedBytes()
			catchingUp := fetchedNow > fetched // this may take arbitrarily long on a slow link
			// A wait for the quorum is followed by one more timeout: the controller may be restarting, or a leader may just have been elected.
			waitsForQuorum := n.waitsForQuorum()
			if !catchingUp && !waitsForQuorum && !waitedForQuorum {
				return fmt.Errorf("The broker failed to join the cluster within %s. %s", timeout, n.registrar.Advice())
			}
			fetched, waitedForQuorum = fetchedNow, waitsForQuorum
			deadline.Reset(timeout)
		}
	}
}

// waitsForQuorum reports whether a broker with a new disk outwaits the default timeout, because it reaches a controller but no leader.
func (n *Node) waitsForQuorum() bool {
	limited := n.cfg.IsSet("initial.broker.registration.timeout.ms") || n.cfg.IsSet("server.max.startup.time.ms")
	if limited || !n.identity.MayFormat {
		return false
	}
	return n.metadataLog.Status().LeaderID < 0 && n.bootstrapOptions().Contact().Reached
}

// durationOr returns the value of a key in milliseconds if it is set, and defaultMs if not.
func (n *Node) durationOr(key string, defaultMs int64) time.Duration {
	ms := defaultMs
	if n.cfg.IsSet(key) {
		ms = n.cfg.Long(key)
	}
	return time.Duration(ms) * time.Millisecond
}

// logReplicaChanges is a publisher step; see replica.LogChanges.
func (n *Node) logReplicaChanges(image *metadata.Image, d *metadata.Delta) {
	if len(d.ChangedTopics) > 0 {
		replica.LogChanges(n.logger(logging.Replica), image, d, n.cfg.NodeID(), n.ActiveController() == n.cfg.NodeID())
	}
}
