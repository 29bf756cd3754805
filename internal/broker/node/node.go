package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"slices"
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
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/logdir/assignment"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspeed"
)

// Node is a running broker, controller or combined node. Its own fields are those that both roles use.
type Node struct {
	cfg         *config.Static
	opts        Options
	log         *slog.Logger
	metrics     *metrics.Registry
	failed      chan error        // capacity 1; holds the first fatal error
	stored      *fair.StateBudget // nil without a limit
	descriptors descriptors
	runtime     *shard.Runtime
	space       *diskspace.Guard
	hanging     *assignment.HangingDisk // nil on a standalone or controller-only node
	meters      []*diskspeed.Meter      // one for each data or metadata directory

	// The steps of open set these fields, and release closes them.
	security                       *security.Listeners
	identity                       bootstrap.Identity
	plan                           bootstrap.Plan
	clusterID                      string
	audit                          *logging.AuditFile // nil without audit.log.file
	dirs                           *logdir.Dirs
	metadata                       bootstrap.MetadataDir
	listeners, controllerListeners []boundListener
	metadataLog                    metadataLog
	source                         *quorum.NetworkSource // set only on an observer

	// Each part is either complete or nil, and these fields do not change after build.
	broker     *brokerPart         // nil without the broker role
	controller *controllerPart     // nil unless the node is a member of the quorum
	endpoint   *controllerEndpoint // nil without controller listeners

	// build also creates these components.
	publisher    *publisher
	snapshots    *snapshots
	channel      *membership.Channel
	quotas       *quota.Manager
	accounts     *memory.Accounts
	stopBackstop chan struct{}
	memory       *memoryWatch
	api          *api.API

	// run sets these fields.
	tasks       sync.WaitGroup // logLeaderless, resolveAdvertised and watchHealth
	stopTasks   context.CancelFunc
	unsubscribe func()
	metricsHTTP *web.Server // nil unless metrics.listener is open

	// The remaining fields change while the node runs.
	effective       atomic.Pointer[config.Effective]
	brokerConfigs   atomic.Pointer[brokerConfigs] // the most recently resolved dynamic configs
	durability      durability
	heartbeatWanted chan struct{}                // capacity 1; triggers an immediate heartbeat
	storageLoggedNs atomic.Int64                 // time of the last warning from logStorageRetry, in Unix nanoseconds
	diskFacts       atomic.Pointer[health.Facts] // set by watchHealth
	diskFailure     atomic.Pointer[string]       // the first fatal error of a disk
	departures      departures
	// removed and joined are set when this controller has been removed from or added to the quorum. In both cases the
	// node is about to restart.
	removed, joined atomic.Bool
	// resignOffline is set by newBrokerPart. A directory can fail before that, on another goroutine.
	resignOffline     atomic.Pointer[func([]commitlog.TopicPartition)]
	observeClients    atomic.Pointer[func(*health.Observations)] // set by ObserveClientsWith
	notifiers         atomic.Pointer[func() []health.Notifier]   // set by ReportNotifiersWith
	exportsLagSinceMs atomic.Int64                               // set by ExportLagWith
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
		stored:          newStateBudget(cfg),
	}

	// The meters are nearest to the disk, so that they do not count the waits for space or for file descriptors.
	dirs := append(slices.Clone(cfg.LogDirs()), cfg.MetadataLogDir())
	for _, dir := range dirs {
		if !slices.ContainsFunc(n.meters, func(m *diskspeed.Meter) bool { return m.Dir == filepath.Clean(dir) }) {
			meter := diskspeed.New(n.opts.FS, filepath.Clean(dir))
			n.meters, n.opts.FS = append(n.meters, meter), meter
		}
	}

	// n.opts.FS is replaced with the file system of n.space, which therefore sees the writes to it that fail on a full disk.
	n.space = diskspace.New(diskspace.Options{
		FS:           &vfs.RetryFS{FS: n.opts.FS, Waiting: n.logStorageRetry},
		Space:        n.opts.Space,
		Dirs:         dirs,
		ReserveBytes: cfg.Long("log.dir.reserve.bytes"),
		Optional:     commitlog.IsCompactionOutput,
		Log:          n.logger(logging.Logs),
	})
	n.opts.FS = n.space.FS()
	defer context.AfterFunc(ctx, n.space.Stop)() // allows canceling a start that is waiting for disk space

	n.runtime = shard.NewRuntime(n.opts.Clock)
	n.descriptors = nodeDescriptors(cfg, cmp.Or(opts.DescriptorLimit, descriptorLimit()))
	n.effective.Store(&config.Effective{Static: cfg})

	if ignored := cfg.Ignored(); len(ignored) > 0 {
		n.log.Info(fmt.Sprintf("Ignoring unknown configuration keys: %v", ignored))
	}
	n.logIneffective("Static configuration", maps.Keys(cfg.Set()))

	n.watchDisks()

	if err := n.open(ctx); err != nil {
		return nil, errors.Join(explainDiskError(err), n.release())
	}
	if err := n.run(ctx); err != nil {
		return nil, errors.Join(explainDiskError(err), n.Close())
	}
	return n, nil
}

// open acquires the node's files and ports, and creates its components. After an error, release closes what it has acquired.
func (n *Node) open(ctx context.Context) error {
	steps := []func() error{
		ctx.Err,
		n.openSecurity,
		func() error { return n.preflight(ctx) }, // no file is modified up to here
		n.openAudit,
		n.openStorage,
		n.listen,
		n.build,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// run starts the components, and returns once the node is serving. It starts all that Close stops before it can fail.
func (n *Node) run(ctx context.Context) error {
	// The tasks continue until Close, whereas ctx only governs the start.
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	n.stopTasks = stop
	go n.memory.run(running)

	if n.endpoint != nil {
		n.accept(n.endpoint.server, n.controllerListeners)
	}
	n.metadataLog.Start()
	if !n.cfg.IsStandalone() {
		n.tasks.Go(func() { n.logLeaderless(running) })
	}
	if n.endpoint != nil {
		n.endpoint.announce()
	}
	n.unsubscribe = n.metadataLog.Subscribe(0, n.publisher)

	if n.broker != nil {
		if err := n.broker.join(ctx); err != nil {
			return err
		}
	}
	stored := n.brokerConfigsIn(n.Image())
	if err := config.CheckStoredSecurity(n.cfg, stored.cluster, stored.broker); err != nil {
		return err
	}

	n.tasks.Go(func() { n.watchHealth(running) })
	if n.broker != nil {
		n.broker.serve(running)
	}
	// Scripts wait for this message of Kafka's.
	n.log.Info(fmt.Sprintf("[KafkaRaftServer nodeId=%d] Kafka Server started", n.cfg.NodeID()),
		logging.LoggerKey, "kafka.server.KafkaRaftServer")
	return n.serveMetrics()
}

// Failed returns a channel that receives the node's first fatal error.
func (n *Node) Failed() <-chan error { return n.failed }

// Image returns the metadata image that requests are served from.
func (n *Node) Image() *metadata.Image { return n.publisher.Image() }

// NextImage returns a channel that is closed after the next change of Image.
func (n *Node) NextImage() <-chan struct{} { return n.publisher.NextChange() }

// ClusterID returns the ID of the node's cluster.
func (n *Node) ClusterID() string { return n.clusterID }

// ActiveController returns the ID of the node that leads the quorum, -1 if unknown.
func (n *Node) ActiveController() int32 {
	id, _ := n.metadataLog.Leader()
	return id
}

// fail reports a fatal error. Only the first one is kept.
func (n *Node) fail(err error) {
	if isDiskError(err) {
		n.diskFailure.CompareAndSwap(nil, new(err.Error()))
	}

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

// Server returns the server of the broker listeners. The node must be a broker.
func (n *Node) Server() *server.Server { return n.broker.server }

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
		return hostPort(host, bound.port())
	}
	return ""
}

// Faults returns Options.Faults, which other servers in the process also apply.
func (n *Node) Faults() *fault.Injector { return n.opts.Faults }

// Metrics returns the node's metrics, to which other servers in the process add theirs.
func (n *Node) Metrics() *metrics.Registry { return n.metrics }

// AuditLog returns the logger whose records become events in audit.log.file, or nil if there is none.
func (n *Node) AuditLog() *slog.Logger { return n.audit.Logger() }

// AdvertiseRegistry tells clients about the schema registry in this process.
func (n *Node) AdvertiseRegistry(registry api.Registry) {
	n.api.Registry.Store(&registry)
}
