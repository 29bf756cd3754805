package node

import (
	"cmp"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/api/telemetry"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// build opens the metadata log, and creates the node's parts and shared components. It fails only before it has created any of those.
func (n *Node) build() error {
	if err := n.openMetadata(); err != nil {
		return err
	}
	store, storeErr := remotelog.OpenStore(n.cfg)
	advertised, brokerErr := advertise(n.cfg.AdvertisedListeners(), n.listeners)
	registration, controllerErr := n.controllerRegistration()
	if err := cmp.Or(storeErr, brokerErr, controllerErr); err != nil {
		return err
	}

	n.publisher = newPublisher(n.log)
	n.security.SetScramUsers(n.hasScramCredential)
	n.publisher.failed = func(err error) {
		n.metrics.Controller.MetadataErrors.Inc()
		n.fail(err)
	}
	n.snapshots = &snapshots{
		log:        n.metadataLog,
		maxBytes:   n.cfg.Long("metadata.log.max.record.bytes.between.snapshots"),
		intervalMs: n.cfg.Long("metadata.log.max.snapshot.interval.ms"),
		nowMs:      n.nowMs,
		failed:     n.fail,
	}
	n.channel = n.newChannel()

	// The API needs the broker's components, and the two servers need the API.
	if n.isBroker() {
		n.broker = newBrokerPart(n, store, advertised)
	}
	n.buildAPI()
	if len(n.controllerListeners) > 0 {
		n.endpoint = n.newEndpoint(registration)
	}
	if n.broker != nil {
		n.broker.buildServer()
	}

	n.memory = newMemoryWatch(n.cfg.NodeID(), n.opts.Clock, n.log, n.memoryLimits())
	n.connectMetrics()
	n.connectPublisher()
	return nil
}

// buildAPI creates the handler of requests, with the quotas and the memory accounts that it shares with the servers.
func (n *Node) buildAPI() {
	n.quotas = quota.New(quota.OptionsOf(n.cfg, n.log))
	n.metrics.Quotas.Set(n.quotas.Metrics)

	opts := api.Options{
		BrokerID:  n.cfg.NodeID(),
		ClusterID: n.clusterID,
		Image:     n.Image,
		Dial:      n.opts.Dial,

		GroupProtocols: n.cfg.List("group.coordinator.rebalance.protocols"),
		Config:         func() config.Effective { return *n.effective.Load() },
		AwaitMetadata:  n.awaitMetadata,
		Quorum:         n.metadataLog.Status,
		QuorumMode:     n.metadataLog.Mode,

		Metrics:             &n.metrics.Requests,
		Schemas:             n.opts.Schemas,
		Faults:              n.opts.Faults,
		Quotas:              n.quotas,
		ControllerListeners: n.cfg.ControllerListenerNames(),
		ControllerAddress:   n.controllerAddress,

		Loggers:     logging.LevelsOf(n.log),
		Logins:      n.apiLogins(),
		Authorizer:  n.security.Authorizer(),
		Audit:       n.logger(logging.Authorizer),
		Events:      n.audit.Logger(),
		Log:         n.logger(logging.API),
		CheckStores: n.security.CheckStores,
	}

	opts.ConfiguredUsers.Nodes, opts.ConfiguredUsers.Plain = n.security.ConfiguredUsers()
	opts.ConfiguredUsers.Secret = n.opts.SecretUsers
	opts.Telemetry = telemetry.New(telemetry.Options{
		Config: n.cfg, Image: opts.Image, NowMs: n.runtime.SteadyMs, NewUUID: bootstrap.NewUUID, Metrics: &n.metrics.Clients, Log: opts.Log,
	})

	if !n.cfg.IsStandalone() {
		opts.ControllerVersions = n.channel.Heartbeats.Serves
		opts.AwaitOffset = n.awaitOffset
	}
	if c := n.controller; c != nil {
		opts.Controller, opts.MetadataLog, opts.Balancer = c.machine, c.quorum, c.balancer
	}
	if n.broker != nil {
		n.broker.connectAPI(&opts)
	}

	n.openAccounts()
	opts.Accounts = n.accounts
	opts.MaxReservation = maxReservation(fair.HeapTarget())
	opts.LightDecoders, opts.HeavyDecoders = decoders(fair.HeapTarget())
	n.api = api.New(opts)
}

// serverConfig returns the settings that the servers of the broker and the controller listeners have in common.
func (n *Node) serverConfig() server.Config {
	return server.Config{
		Now:             n.opts.Clock.Now,
		MaxRequestBytes: maxRequestBytes(n.cfg, fair.HeapTarget()),
		Accounts:        n.accounts,
		MaxIdle:         millis(n.cfg, "connections.max.idle.ms"),
		Log:             n.logger(logging.Server),
		Refused:         n.api.ConnectionRefused,
	}
}

// awaitMetadata waits until every component has applied all metadata committed so far. This may include creating
// partition directories.
func (n *Node) awaitMetadata() { n.awaitOffset(n.metadataLog.HighWatermark()) }

// awaitOffset waits up to two seconds until the metadata before endOffset is applied. It returns immediately while a disk is
// hung, because no new metadata can arrive.
func (n *Node) awaitOffset(endOffset int64) {
	if n.hanging != nil && n.hanging.Hangs.Load() {
		return
	}
	const timeout = 2 * time.Second
	n.publisher.Await(timeout, func(image *metadata.Image) bool { return image.EndOffset() >= endOffset })
}
