package node

import (
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/api/telemetry"
	"github.com/brolga-io/brolga/internal/broker/backup"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/quota"
)

// build creates the node's components and wires them together, without starting them.
func (n *Node) build() error {
	n.runtime = shard.NewRuntime(n.opts.Clock)
	// The callback is a closure because the controller, which needs the probes, is created later. Only a controller starts probes.
	n.probes = membership.NewProbes(n.opts.Dial, n.cfg.InterBrokerListener(), func(id int32, epoch int64) {
		n.controller.BrokerProcessDead(id, epoch)
	})

	if err := n.openMetadata(); err != nil {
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
	if err := n.buildTiering(); err != nil {
		return err
	}
	n.buildBroker()
	n.buildMirrors()
	n.buildAPI()
	n.buildServers()

	n.watchMemory()
	n.connectMetrics()
	return nil
}

// buildBroker creates the components of the broker role. A controller-only node also creates them, but they hold no
// state.
func (n *Node) buildBroker() {
	opts := replica.Options{
		BrokerID:       n.cfg.NodeID(),
		Logs:           replicaLogs{n.dirs},
		Rebuilder:      n.dirs,
		Settings:       n.topicSettings,
		RandomInt32:    rand.Int32,
		MaxSessions:    n.cfg.Int("max.incremental.fetch.session.cache.slots"),
		FetchLimits:    replica.FetchLimits{MaxBytes: n.cfg.Int("fetch.max.bytes")},
		ReplicaMetrics: &n.metrics.Replica,
		Metrics:        &n.metrics.Topics,
		Log:            n.logger(logging.Replica),
		Admit:          n.space.Admit,
		FreeBytes:      n.space.FreeBytes,
		RemoteConfig:   func() replica.RemoteConfig { return replica.RemoteConfigOf(n.effective.Load()) },
	}
	if !n.cfg.IsStandalone() {
		opts.Connect = n.connectLeader
		opts.AlterPartition = n.channel.AlterPartition
		opts.BrokerEpoch = n.brokerEpoch
		opts.Alive, opts.Fenced = n.alive, n.fenced
		opts.Replication = replicationConfig(n.cfg)
		opts.Replication.SessionTimeout = n.durationOr("broker.session.timeout.ms", defaultSessionMs) // the same timeout as in alive
		opts.ThrottledRates = n.throttled.both
	}
	if n.remote != nil {
		n.remote.Connect(&opts)
	}

	n.replicas = replica.NewSet(opts)
	n.dirs.SetHighWatermarks(n.watermark)
	n.dirs.SetReplicas(n.replicas)
	n.dirs.SetOnMoved(n.replicaMoved)
	n.dirs.SetOnShortened(n.replicas.LogShortened)

	// The group coordinator needs the persister, which buildShareGroups creates.
	n.buildShareGroups()
	n.buildShareLeader()

	n.groups = group.New(group.Options{
		Stored:  n.stored,
		Runtime: n.runtime,
		Config:  groupConfig(n.cfg),
		Topics: func() group.Topics {
			return group.TopicsOf(n.publisher.Image())
		},
		ConsumerGroup:   n.consumerGroupConfig,
		ShareGroup:      n.shareGroupConfig,
		ShareStates:     n.sharePersister,
		ListOffsets:     n.listOffsets,
		Partitions:      n.offsetsPartitions,
		MaxMessageBytes: n.offsetsMaxMessageBytes,
		NewUUID:         bootstrap.NewUUID,
		Log:             n.logger(logging.Group),
		MetadataVersion: func() int16 { return n.Image().Feature(metadata.MetadataVersion) },
		Metrics:         &n.metrics.Group,
		StreamsGroup:    group.StreamsConfigs(n.effective.Load, n.Image),
		Expired:         func(e group.Expiry) { n.api.SessionExpired(e) },
		RestoredEnd: func(partition int32) int64 {
			return n.replicas.RestoredEnd(n.Image(), metadata.OffsetsTopic, partition)
		},
	})

	n.buildTransactions()
}

// buildAPI creates the handler of requests, with the quotas and the memory accounts that it shares with the servers.
func (n *Node) buildAPI() {
	n.quotas = quota.New(quota.OptionsOf(n.cfg, n.log))
	n.metrics.Quotas.Set(n.quotas.Metrics)

	opts := api.Options{
		BrokerID:    n.cfg.NodeID(),
		ClusterID:   n.clusterID,
		Image:       n.publisher.Image,
		Replicas:    n.replicas,
		Controller:  n.controller,
		MetadataLog: n.quorum,
		Dial:        n.opts.Dial,

		Groups:         n.groups,
		GroupProtocols: n.cfg.List("group.coordinator.rebalance.protocols"),
		ProducerIDs:    n.producerIDs,
		ShareStates:    n.shareCoordinator,
		Shares:         n.shares,
		Transactions:   n.transactions,
		Verifier:       n.verifier,

		Config:        func() config.Effective { return *n.effective.Load() },
		AwaitMetadata: n.awaitMetadata,
		LogDirs:       n.logDirs,
		MoveReplica:   n.moveReplica,
		Quorum:        n.metadataLog.Status,
		QuorumMode:    n.metadataLog.Mode,

		Metrics:             &n.metrics.Requests,
		Schemas:             n.opts.Schemas,
		Faults:              n.opts.Faults,
		Quotas:              n.quotas,
		BackupStatus:        n.backupStatus,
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
		n.forwarder = membership.NewForwarder(func() *peer.Conn {
			return peer.NewConn(n.peerOptions("forwarding", membership.ForwardTimeout), n.channel.Address)
		})
		opts.Forward = n.forwarder.Forward
		opts.ControllerVersions = n.channel.Heartbeats.Serves
		opts.AwaitOffset = n.awaitOffset
	}

	if n.isBroker() {
		client := controller.StorageClient{BrokerID: opts.BrokerID, BrokerEpoch: n.brokerEpoch, Send: n.channel.ChangeStorage}
		opts.FinishRestore = func() (int, error) {
			return client.FinishRestore(backup.WithSchedule(n.mirrors.TopicDefaults(), n.cfg))
		}
		opts.ReplicaStatus = n.replicaStatus
		opts.Mirrors = n.mirrors
		opts.TableStatus = n.tableStatus
		opts.GroupWaits, opts.LagExport = n.groupWaits, n.lagExport
	}

	if n.balancer != nil {
		opts.Balancer = n.balancer
	}
	if n.remote != nil {
		opts.Downloads, opts.RestoreSpace, opts.ExplainCleanup = n.remote, n.restoreSpace, n.explainCleanup
	}
	if n.tiering != nil {
		opts.Tiering, opts.Backups, opts.TopicRestorer = n.tiering, n.backups, n.topicRestorer
	}

	n.openAccounts()
	opts.Accounts = n.accounts
	opts.MaxReservation = maxReservation(fair.HeapTarget())
	opts.LightDecoders, opts.HeavyDecoders = decoders(fair.HeapTarget())
	n.api = api.New(opts)
}

// buildServers creates the request servers. The controller listeners have a separate server, which starts before and
// stops after the client-facing one and is not subject to client limits.
func (n *Node) buildServers() {
	cfg := server.Config{
		Now:             n.opts.Clock.Now,
		MaxRequestBytes: maxRequestBytes(n.cfg, fair.HeapTarget()),
		Accounts:        n.accounts,
		MaxIdle:         time.Duration(n.cfg.Long("connections.max.idle.ms")) * time.Millisecond,
		Log:             n.logger(logging.Server),
		Refused:         n.api.ConnectionRefused,
	}

	if len(n.controllerListeners) > 0 {
		// Half of the connections are reserved for other nodes, so that clients cannot lock them out.
		cfg.MaxOpen, cfg.Reserved = n.descriptors.controllers/2, n.descriptors.controllers/2
		for _, l := range n.cfg.ControllerListeners() {
			cfg.ReservedListeners = append(cfg.ReservedListeners, l.Name)
		}
		n.controllerServer = server.New(cfg, n.api)
	}

	// The remaining settings are made after the controller's server has taken its copy, so they apply only to the broker listeners.
	cfg.MaxOpen, cfg.Reserved = n.descriptors.clients, n.descriptors.brokers
	cfg.ReservedListeners = []string{n.cfg.InterBrokerListener()}
	cfg.SendBufferBytes = bufferBytes(n.cfg, "socket.send.buffer.bytes")
	cfg.ReceiveBufferBytes = bufferBytes(n.cfg, "socket.receive.buffer.bytes")
	cfg.Metrics = &n.metrics.Server
	cfg.AdmitConnection = n.quotas.AdmitConnection
	cfg.Limits = connectionLimits(n.effective.Load())
	n.server = server.New(cfg, n.api)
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
