package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/api/fault"
	"github.com/brolga-io/brolga/internal/broker/backup"
	"github.com/brolga-io/brolga/internal/broker/backup/topicrestore"
	"github.com/brolga-io/brolga/internal/broker/balancer"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/broker/tiering"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/logdir/assignment"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// Node is a running broker, controller or combined node.
type Node struct {
	cfg       *config.Static
	opts      Options
	log       *slog.Logger
	clusterID string
	identity  bootstrap.Identity
	plan      bootstrap.Plan
	failed    chan error // capacity 1; holds the first fatal error
	effective atomic.Pointer[config.Effective]
	// groupDefaults is derived from effective.
	groupDefaults atomic.Pointer[groupDefaults]
	// brokerConfigs caches the most recently resolved dynamic configs.
	brokerConfigs atomic.Pointer[brokerConfigs]
	// observeClients is set by ObserveClientsWith.
	observeClients atomic.Pointer[func(*health.Observations)]
	// notifiers is set by ReportNotifiersWith.
	notifiers atomic.Pointer[func() []health.Notifier]
	// exportsLagSinceMs is set by ExportLagWith.
	exportsLagSinceMs atomic.Int64

	listeners, controllerListeners []boundListener
	security                       *security.Listeners
	audit                          *logging.AuditFile // nil without audit.log.file

	stored *fair.StateBudget // nil without a limit
	memory *memoryWatch

	space    *diskspace.Guard
	dirs     *logdir.Dirs
	metadata bootstrap.MetadataDir
	runtime  *shard.Runtime

	// These fields are nil without the controller role. network is also nil on a standalone node.
	network    *quorum.Network
	quorum     *quorum.Quorum
	controller *controller.Controller
	probes     *membership.Probes
	balancer   *balancer.Balancer
	// controllerRegistrar is nil without controller listeners.
	controllerRegistrar *membership.ControllerRegistrar
	voter               *membership.Voter // nil if the quorum cannot change

	source      *quorum.NetworkSource // set only on an observer
	metadataLog metadataLog
	publisher   *publisher
	snapshots   *snapshots
	unsubscribe func()

	leaderless     sync.WaitGroup // runs logLeaderless
	stopLeaderless context.CancelFunc

	lookups      sync.WaitGroup // runs resolveAdvertised
	stopLookups  context.CancelFunc
	unresolvable atomic.Pointer[[]string] // the advertised host names whose last lookup failed

	channel   *membership.Channel
	forwarder *membership.Forwarder // nil without other nodes
	registrar *membership.Registrar
	// heartbeatWanted triggers an immediate heartbeat. Its capacity is 1.
	heartbeatWanted chan struct{}
	logEnds         *membership.LogEndReporter
	diskUsage       *balancer.Reporter
	assigner        *assignment.Assigner
	hanging         *assignment.HangingDisk // nil on a standalone or controller-only node
	durability      *durability
	replicas        *replica.Set
	remote, tiering *tiering.Manager // the same on a broker, except that tiering is nil without storage.url
	backups         *backup.Manager  // nil without storage.url
	backupConns     *brokerConns
	mirrors         *mirror.Manager // nil on a controller-only node
	mirrorPeers     mirrorPeers
	topicRestorer   *topicrestore.Restorer
	tables          tableIndex
	// throttled is written by reconfigure, before any replica sees an image.
	throttled throttledRates
	// cachedBufferBytes and cachedShareBufferBytes hold the current cached.buffer.max.bytes of the group and share coordinators.
	cachedBufferBytes, cachedShareBufferBytes atomic.Int64
	groups                                    *group.Coordinator

	transactions     *txn.Coordinator
	verifier         *txn.Verifier
	orphans          *txn.Orphans
	producerIDs      *txn.ProducerIDs
	shareCoordinator *share.Coordinator
	shareSender      *shareSender
	sharePersister   *share.Persister
	shares           *share.Leader
	txnSender        *txnSender

	quotas           *quota.Manager
	api              *api.API
	server           *server.Server
	controllerServer *server.Server // nil without controller listeners
	// removed and joined are set when this controller has been removed from or added to the quorum. In both cases the
	// node is about to restart.
	removed, joined atomic.Bool
	descriptors     descriptors
	accounts        *memory.Accounts
	stopBackstop    chan struct{}
	storageLoggedNs atomic.Int64 // time of the last warning from logStorageRetry, in Unix nanoseconds
	// listening is set once the ports of the broker listeners are open, and serving once they accept connections.
	listening   atomic.Bool
	serving     atomic.Bool
	metrics     *metrics.Registry
	metricsHTTP *web.Server
}

// Start starts a node and returns once it is serving clients. On failure it closes everything that it opened and
// returns a one-line error for the operator. If a preflight check fails, no file is modified.
//
// Canceling ctx aborts a start that waits for other nodes; the error then wraps ctx.Err(). A file operation or a
// request that is in progress is not interrupted. After Start has returned, ctx has no effect: call Close.
func Start(ctx context.Context, cfg *config.Static, opts Options) (*Node, error) {
	n := &Node{
		cfg:             cfg,
		opts:            opts.withDefaults(),
		log:             opts.Log,
		failed:          make(chan error, 1),
		heartbeatWanted: make(chan struct{}, 1),
		metrics:         metrics.New(time.Now),
		durability:      new(durability),
		stored:          newStateBudget(cfg),
		tables:          tableIndex{enabled: map[string]config.TopicSettings{}},
	}

	// n.opts.FS is replaced with the file system of n.space, which therefore sees the writes to it that fail on a full disk.
	n.space = diskspace.New(diskspace.Options{
		FS:           &vfs.RetryFS{FS: n.opts.FS, Waiting: n.logStorageRetry},
		Space:        n.opts.Space,
		Dirs:         append(slices.Clone(cfg.LogDirs()), cfg.MetadataLogDir()),
		ReserveBytes: cfg.Long("log.dir.reserve.bytes"),
		Optional:     commitlog.IsCompactionOutput,
		Log:          n.logger(logging.Logs),
	})
	n.opts.FS = n.space.FS()
	defer context.AfterFunc(ctx, n.space.Stop)() // allows canceling a start that is waiting for disk space

	n.descriptors = nodeDescriptors(cfg, cmp.Or(opts.DescriptorLimit, descriptorLimit()))

	n.effective.Store(&config.Effective{Static: cfg})
	n.cachedBufferBytes.Store(cachedBufferBytes(n.effective.Load(), groupBufferKey))
	n.cachedShareBufferBytes.Store(cachedBufferBytes(n.effective.Load(), shareBufferKey))

	if ignored := cfg.Ignored(); len(ignored) > 0 {
		n.log.Info(fmt.Sprintf("Ignoring unknown configuration keys: %v", ignored))
	}
	n.logIneffective("Static configuration", maps.Keys(cfg.Set()))

	n.watchDisks()

	// Close also handles a node that has completed only some of these steps.
	steps := []func() error{
		ctx.Err,
		n.openSecurity,
		func() error { return n.preflight(ctx) }, // no file is modified up to here
		n.openAudit,
		n.openStorage,
		n.listen,
		n.build,
		func() error { return n.join(ctx) },
		n.serve,
		n.serveMetrics,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, errors.Join(explainDiskError(err), n.Close())
		}
	}
	return n, nil
}

// Failed returns a channel that receives the node's first fatal error.
func (n *Node) Failed() <-chan error { return n.failed }

// Image returns the metadata image that requests are served from.
func (n *Node) Image() *metadata.Image { return n.publisher.Image() }

// ClusterID returns the ID of the node's cluster.
func (n *Node) ClusterID() string { return n.clusterID }

// ActiveController returns the ID of the node that leads the quorum, -1 if unknown.
func (n *Node) ActiveController() int32 {
	id, _ := n.metadataLog.Leader()
	return id
}

// fail reports a fatal error. Only the first one is kept.
func (n *Node) fail(err error) {
	select {
	case n.failed <- explainDiskError(err):
	default:
	}
}

// isBroker reports whether this process has the broker role.
func (n *Node) isBroker() bool { return n.cfg.HasRole(config.RoleBroker) }

// isController reports whether this process has the controller role.
func (n *Node) isController() bool { return n.cfg.HasRole(config.RoleController) }

// listen opens the controller listeners. The broker listeners wait for awaitUnfenced, except for those with port 0: the broker needs
// their numbers to register, and nobody can be waiting for them.
func (n *Node) listen() error {
	n.listeners = withoutSockets(n.cfg.Listeners())
	n.controllerListeners = withoutSockets(n.cfg.ControllerListeners())

	hasFixedPort := func(address string) bool { return !strings.HasSuffix(address, ":0") }
	if err := n.bind(n.listeners, hasFixedPort); err != nil {
		return err
	}
	return n.bind(n.controllerListeners, nil)
}

// logger returns the named logger.
func (n *Node) logger(name string) *slog.Logger { return n.log.With(logging.LoggerKey, name) }

// Security returns the TLS and SASL settings of the listeners.
func (n *Node) Security() *security.Listeners { return n.security }

// Server returns the server of the broker listeners.
func (n *Node) Server() *server.Server { return n.server }

// Address returns the host:port at which this machine reaches a broker listener, or "" if the node has no listener
// of that name. It may differ from the advertised address.
func (n *Node) Address(listener string) string {
	for _, bound := range n.listeners {
		if bound.Name != listener {
			continue
		}

		host := bound.Host
		if ip := net.ParseIP(host); host == "" || (ip != nil && ip.IsUnspecified()) {
			host = "localhost"
		}
		return net.JoinHostPort(host, strconv.Itoa(bound.port()))
	}
	return ""
}

// Faults returns Options.Faults, which other servers in the process also apply.
func (n *Node) Faults() *fault.Injector { return n.opts.Faults }

// Metrics returns the node's metrics, to which other servers in the process add theirs.
func (n *Node) Metrics() *metrics.Registry { return n.metrics }

// AuditLog returns the logger whose records become events in audit.log.file, or nil if there is none.
func (n *Node) AuditLog() *slog.Logger { return n.audit.Logger() }

// AdvertiseRegistry tells clients about the schema registry in this process. See api.Registry for the arguments.
func (n *Node) AdvertiseRegistry(url string, hasSubjects func(ctx context.Context, topic string) (bool, error)) {
	n.api.Registry.Store(&api.Registry{URL: url, HasSubjects: hasSubjects})
}
