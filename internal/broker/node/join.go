package node

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// standaloneHeartbeat is the default heartbeat interval of a standalone node, which needs no failure detection.
const standaloneHeartbeat = 5 * time.Second

// join registers the broker, and waits until its own image shows it as unfenced. At that point the partitions that it leads are ready.
func (b *brokerPart) join(ctx context.Context) error {
	go b.registrar.Run(b.publisher, b.fail)
	go b.assigner.Run()
	if err := b.awaitUnfenced(ctx); err != nil {
		return err
	}

	if !b.Image().HasOwnFormats() {
		b.log.Info(metadata.OwnFormatsRequired(metadata.OwnFormatsFeatures))
	}
	files := b.Image().Files()
	files.SetBroker(b.cfg.NodeID(), metadata.SharedFeatures(b.cfg))
	for _, warning := range files.Disagreements(b.Image(), b.cfg) {
		b.log.Warn(warning)
	}

	b.dirs.StartScrubber()
	if b.hanging != nil {
		b.hanging.Start()
	}
	return nil
}

// leave stops what join has started.
func (b *brokerPart) leave() {
	if b.hanging != nil {
		b.hanging.Close()
	}
	b.registrar.Close()
	b.assigner.Close()
}

// buildRegistrar creates the registrar without starting it.
func (b *brokerPart) buildRegistrar(advertised []metadata.Endpoint) {
	duration := func(key string, standalone time.Duration) time.Duration {
		if b.cfg.IsStandalone() && !b.cfg.IsSet(key) {
			return standalone
		}
		return millis(b.cfg, key)
	}

	b.registrar = membership.NewRegistrar(membership.RegistrarOptions{
		Log:          b.log,
		Channel:      b.channel,
		Image:        b.Image,
		Request:      b.registration(),
		OfflineDirs:  b.offlineDirs,
		CordonedDirs: b.cordonedDirs,
		WantsFence:   func() bool { return !b.listening.Load() || (b.hanging != nil && b.hanging.Hangs.Load()) },
		Wake:         b.heartbeatWanted,
		RegisteredAs: b.saveRegistration,
		Interval:     duration("broker.heartbeat.interval.ms", standaloneHeartbeat),
		Session:      duration("broker.session.timeout.ms", 3*standaloneHeartbeat),
		ReportLimit:  millis(b.cfg, "log.dir.failure.timeout.ms"),
	})

	if !b.isController() {
		b.registrar.Controllers = b.controllerCandidates
	}
	if b.controller != nil {
		b.registrar.RolledBack, b.registrar.MarkIncomplete = b.controller.quorum.RolledBack, b.dirs.MarkIncomplete
	}

	for _, e := range advertised {
		b.registrar.Request.Listeners = append(b.registrar.Request.Listeners, wire.BrokerRegistrationRequestListener{
			Name: e.Name, Host: e.Host, Port: e.Port, SecurityProtocol: e.Protocol,
		})
	}
}

// awaitUnfenced opens the broker's ports once it has caught up, and waits until it is unfenced.
func (b *brokerPart) awaitUnfenced(ctx context.Context) error {
	timeout := cmp.Or(b.opts.joinTimeout, startupTimeout(b.cfg))
	deadline := time.NewTimer(timeout)
	defer deadline.Stop()
	var fetched int64 // as of the previous timeout, like waitedForQuorum
	var waitedForQuorum bool
	for {
		changed := b.publisher.NextChange()
		image := b.publisher.Applied()
		if b.registrar.Registered(image) && !b.listening.Load() {
			// Scripts take an open port for a broker that serves, but the controller takes an unfenced broker without one for dead.
			if err := b.bind(b.listeners, nil); err != nil {
				return err
			}
			b.listening.Store(true)
			b.heartbeatNow()
		}
		if b.registrar.Unfenced(image) {
			return nil
		}

		select {
		case <-changed:
		case err := <-b.failed:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-deadline.C:
			fetchedNow := b.metadataLog.FetchedBytes()
			catchingUp := fetchedNow > fetched // this may take arbitrarily long on a slow link
			// A wait for the quorum is followed by one more timeout: the controller may be restarting, or a leader may just have been elected.
			waitsForQuorum := b.waitsForQuorum()
			if !catchingUp && !waitsForQuorum && !waitedForQuorum {
				return fmt.Errorf("The broker failed to join the cluster within %s. %s", timeout, b.registrar.Advice())
			}
			fetched, waitedForQuorum = fetchedNow, waitsForQuorum
			deadline.Reset(timeout)
		}
	}
}

// waitsForQuorum reports whether a broker with a new disk outwaits the default timeout, because it reaches a controller but no leader.
func (b *brokerPart) waitsForQuorum() bool {
	limited := b.cfg.IsSet("initial.broker.registration.timeout.ms") || b.cfg.IsSet("server.max.startup.time.ms")
	if limited || !b.identity.MayFormat {
		return false
	}
	return b.metadataLog.Status().LeaderID < 0 && b.bootstrapOptions().Contact().Reached
}

// heartbeatNow triggers an immediate heartbeat.
func (n *Node) heartbeatNow() {
	sched.Notify(n.heartbeatWanted)
}
