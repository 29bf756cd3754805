package node

import (
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/backup"
	"github.com/brolga-io/brolga/internal/broker/backup/topicrestore"
	"github.com/brolga-io/brolga/internal/broker/balancer"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/broker/tiering"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/assignment"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// brokerPart holds the components of the broker role. It starts with join and serve, and stops with drain, leave and close.
type brokerPart struct {
	*Node

	registrar *membership.Registrar
	assigner  *assignment.Assigner
	logEnds   *membership.LogEndReporter
	diskUsage *balancer.Reporter
	forwarder *membership.Forwarder // nil on a standalone node

	replicas    *replica.Set
	throttled   throttledRates // written by applyConfig, before any replica sees an image
	remote      *tiering.Manager
	mirrors     *mirror.Manager
	mirrorPeers mirrorPeers
	tables      tableIndex

	// These are nil without storage.url. Otherwise tiering is the same as remote.
	tiering       *tiering.Manager
	backups       *backup.Manager
	backupConns   *brokerConns
	topicRestorer *topicrestore.Restorer

	groups        *group.Coordinator
	groupDefaults atomic.Pointer[groupDefaults] // derived from effective
	// cachedBufferBytes and cachedShareBufferBytes hold the current cached.buffer.max.bytes of the group and share coordinators.
	cachedBufferBytes, cachedShareBufferBytes atomic.Int64

	transactions *txn.Coordinator
	txnSender    *txnSender
	verifier     *txn.Verifier
	orphans      *txn.Orphans
	producerIDs  *txn.ProducerIDs

	shares           *share.Leader
	shareCoordinator *share.Coordinator
	shareSender      *shareSender
	sharePersister   *share.Persister

	server *server.Server
	// listening is set once the ports of the broker listeners are open, and serving once they accept connections.
	listening, serving atomic.Bool
	unresolvable       atomic.Pointer[[]string] // the advertised host names whose last lookup failed
}

// newBrokerPart creates every component but the server; see buildServer. store is nil without storage.url.
func newBrokerPart(n *Node, store objstore.Store, advertised []metadata.Endpoint) *brokerPart {
	b := &brokerPart{Node: n, tables: tableIndex{enabled: map[string]config.TopicSettings{}}}
	b.buildTiering(store)
	b.buildRegistrar(advertised) // the registration says whether there is a store
	b.assigner = assignment.NewAssigner(assignment.AssignerOptions{
		Log: b.log, Broker: b.cfg.NodeID(), Dirs: b.dirs, Epoch: b.brokerEpoch, Send: b.channel.AssignDirs,
	})
	b.buildReplicas()

	b.buildShareGroups()
	b.buildShareLeader()
	b.buildGroups() // needs the persister, which buildShareGroups creates
	b.buildTransactions()
	b.resignOffline.Store(new(b.resign))
	b.buildMirrors()

	b.logEnds = membership.StartLogEndReporter(membership.LogEndReporterOptions{
		Log: b.log, Broker: b.cfg.NodeID(), LogEnd: b.replicas.LogEnd, Send: b.channel.ReportLogEnds,
	})
	reportLocally := func(req *wire.ReportDiskUsageRequest) error { return b.controller.balancer.Report(req) }
	b.diskUsage = balancer.NewReporter(b.runtime.Scheduler, b.cfg.NodeID(), b.measureDisks, func(req *wire.ReportDiskUsageRequest) error {
		return b.channel.ReportDiskUsage(req, reportLocally)
	})
	if !b.cfg.IsStandalone() {
		b.forwarder = membership.NewForwarder(func() *peer.Conn {
			return peer.NewConn(b.peerOptions("forwarding", membership.ForwardTimeout), b.channel.Address)
		})
	}
	return b
}

// close stops the components that act on metadata. The publisher must have stopped.
func (b *brokerPart) close() {
	b.mirrors.Close()
	if b.backups != nil {
		b.backupConns.Close()
		b.backups.Close()
	}
	b.remote.Close()
	b.replicas.Close()
	b.logEnds.Close()
	b.diskUsage.Close()

	b.groups.Close()

	b.shareSender.Close() // first, to abort the requests to other brokers that are in flight
	b.sharePersister.Close()
	b.shares.Close()
	b.shareCoordinator.Close()

	b.txnSender.Close() // likewise
	b.transactions.Close()
	b.verifier.Close()
	b.orphans.Close()
}

// connectAPI sets the options that only the requests on broker listeners need.
func (b *brokerPart) connectAPI(opts *api.Options) {
	opts.Replicas, opts.ReplicaStatus = b.replicas, b.replicaStatus
	opts.DiskFailed = b.departures.recordFailure
	opts.LogDirs, opts.MoveReplica = b.logDirs, b.moveReplica
	opts.Groups, opts.GroupWaits, opts.LagExport = b.groups, b.groupWaits, b.lagExport
	opts.Transactions, opts.Verifier, opts.ProducerIDs = b.transactions, b.verifier, b.producerIDs
	opts.Shares, opts.ShareStates = b.shares, b.shareCoordinator
	opts.Mirrors, opts.TableStatus = b.mirrors, b.tableStatus
	if b.forwarder != nil {
		opts.Forward = b.forwarder.Forward
	}

	opts.Downloads, opts.RestoreSpace, opts.ExplainCleanup = b.remote, b.restoreSpace, b.explainCleanup
	opts.BackupStatus = b.backupStatus
	opts.FinishRestore = func() (int, error) {
		return b.storageClient().FinishRestore(backup.WithSchedule(b.mirrors.TopicDefaults(), b.cfg))
	}
	if b.tiering != nil {
		opts.Tiering, opts.Backups, opts.TopicRestorer = b.tiering, b.backups, b.topicRestorer
	}
}

// storageClient returns the client with which backups, restores and mirrors change the metadata.
func (b *brokerPart) storageClient() controller.StorageClient {
	return controller.StorageClient{BrokerID: b.cfg.NodeID(), BrokerEpoch: b.brokerEpoch, Send: b.channel.ChangeStorage}
}
