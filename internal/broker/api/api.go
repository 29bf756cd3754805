package api

import (
	"cmp"
	"hash/maphash"
	"log/slog"
	"maps"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/api/fault"
	"github.com/brolga-io/brolga/internal/broker/api/flow"
	"github.com/brolga-io/brolga/internal/broker/api/telemetry"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/cleanup"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Options configures an API. Fields are required unless their comment says otherwise. A node without broker listeners also omits the
// broker's components, from Replicas and the coordinators to LogDirs.
type Options struct {
	// Accounts is charged for forwarded requests. It should be the server's, and nil means no limit.
	Accounts *memory.Accounts
	// MaxReservation is roughly the most memory, in bytes, that one request should take. A value below
	// DefaultMaxReservation lowers the limits on the size of requests in proportion.
	MaxReservation int64
	// LightDecoders is the number of ordinary compressed batches that are checked at a time. HeavyDecoders is the number of batches of one
	// user that are recompressed, or checked beyond batch.OrdinaryOutput; all users get twice that. 0 means one for each core.
	LightDecoders, HeavyDecoders int

	BrokerID int32
	// ClusterID is the cluster ID in this node's data directories.
	ClusterID string
	// Image returns the newest metadata image. It is called once per request.
	Image func() *metadata.Image
	// Replicas are the partitions on this broker.
	Replicas *replica.Set
	// Config returns this broker's current configuration.
	Config func() config.Effective
	// Controller is the controller in this process, nil if there is none.
	Controller *controller.Controller
	// Balancer is the balancer in this process, nil if there is no controller.
	Balancer Balancer
	// Tiering is nil without storage.url.
	Tiering Tiering
	// Mirrors is nil on a controller-only node.
	Mirrors Mirrors
	// Backups is nil without storage.url, but BackupStatus is not.
	Backups      Backups
	BackupStatus func() adminapi.BackupStatus
	// TopicRestorer is nil without storage.url.
	TopicRestorer TopicRestorer
	// RestoreSpace returns the disk space for restores. It is nil without the broker role.
	RestoreSpace func() adminapi.RestoreSpace
	// FinishRestore resumes the retention of restored topics and returns their number. It is nil without the broker role.
	FinishRestore func() (topics int, err error)
	// Downloads serves the partitions that are being restored, also without storage.url. It is nil if the node is not a broker.
	Downloads Downloads
	// ExplainCleanup examines the partitions of a topic that this broker leads. It is nil if the node is not a broker.
	ExplainCleanup func(*metadata.Image, *metadata.Topic) cleanup.Outlook
	// ReplicaStatus returns the problems of this node's replicas. It may be nil.
	ReplicaStatus func() adminapi.ReplicaStatus
	// DiskFailed records why another broker is shutting down. It may be nil.
	DiskFailed func(adminapi.DiskFailure)
	// TableStatus is nil unless the node is a broker.
	TableStatus TableStatusFunc
	// ConfiguredUsers are the users whose passwords come from this node's configuration.
	ConfiguredUsers adminapi.ConfiguredUsers
	// GroupWaits returns the waits of groups that this node's console has measured, or false if it is not watching. It may be nil.
	GroupWaits func() ([]health.Group, bool)
	// LagExport says whether this node could export the lag of groups. It may be nil.
	LagExport func() adminapi.LagExport
	// Forward sends an envelope to the active controller and returns the response. It returns
	// wire.NotController, or an error that wraps it, if no active controller is known, and any
	// other error if the outcome is unknown. nil if there are no other nodes.
	Forward func(*wire.EnvelopeRequest) (*wire.EnvelopeResponse, error)
	Groups  *group.Coordinator
	// GroupProtocols are the protocols that are enabled (group.coordinator.rebalance.protocols).
	GroupProtocols []string
	// Transactions coordinates transactional IDs. Verifier queries their coordinators on behalf of the partitions that
	// this broker leads.
	Transactions *txn.Coordinator
	Verifier     *txn.Verifier
	// ShareStates coordinates the state of share partitions.
	ShareStates *share.Coordinator
	// Shares delivers the records of the partitions that this broker leads to share groups.
	Shares *share.Leader
	// ProducerIDs provides the IDs of idempotent producers.
	ProducerIDs *txn.ProducerIDs
	// LogDirs returns the data directories of this broker, with the replicas for which wanted
	// returns true.
	LogDirs func(wanted func(topic string, partition int32) bool) []LogDir
	// MoveReplica starts moving a replica of this broker to another data directory. Its errors are of type
	// wire.ErrorCode; it returns wire.ReplicaNotAvailable if the replica is not on this broker.
	MoveReplica func(topic string, partition int32, dir string) error
	// ControllerVersions returns the versions of an API that the active controller serves, or false if they are
	// unknown. If it is nil, this node's versions are used.
	ControllerVersions func(key int16) (lowest, highest int16, ok bool)
	// MetadataLog is this node's quorum replica, or nil if the node is not a controller.
	MetadataLog *quorum.Quorum
	// Dial checks that the new address of a voter accepts connections. It is required if MetadataLog is set.
	Dial func(address string, timeout time.Duration) (net.Conn, error)
	// ControllerAddress returns a controller's address, or false if it is unknown.
	ControllerAddress func(nodeID int32) (string, bool)
	// Quorum returns the state of the metadata quorum as this node sees it.
	Quorum func() quorum.Status
	// QuorumMode returns the mode of the quorum as this node knows it; nil means static.
	QuorumMode func() quorum.Mode
	// AwaitMetadata waits, with a short timeout, until this broker has applied all committed metadata. APIs that change
	// the metadata call it before they respond, so that the client can immediately use the result on this broker.
	AwaitMetadata func()
	// AwaitOffset is like AwaitMetadata, but waits for a given offset that another node has committed. It is nil if
	// there are no other nodes.
	AwaitOffset func(endOffset int64)
	// ControllerListeners are the listeners that serve the controller's APIs instead of the
	// broker's (controller.listener.names).
	ControllerListeners []string
	// Authorizer authorizes requests against the ACLs in the metadata. If it is nil, all requests are allowed.
	Authorizer *auth.Authorizer
	// Audit logs authorization decisions. If it is nil, Log is used.
	Audit *slog.Logger
	// Events receives denials and changes as structured records. It may be nil.
	Events *slog.Logger
	// Logins authenticates clients; nil if no listener requires it.
	Logins *Logins
	// CheckStores validates this node's key stores and trust stores under proposed dynamic configs; nil skips the check.
	CheckStores func(perBroker map[string]string) error
	// Loggers manages the log levels of this process; may be nil.
	Loggers Loggers
	// Schemas validates records for topics that require registered schemas. If it is nil, those topics reject all records
	// with a retriable error.
	Schemas replica.SchemaValidator
	// Faults is nil except on a test broker.
	Faults *fault.Injector
	// Quotas enforces client quotas. If it is nil, there are none.
	Quotas *quota.Manager
	// Telemetry receives the metrics that clients push. If it is nil, their requests get UNSUPPORTED_VERSION.
	Telemetry *telemetry.Manager
	// Metrics collects request metrics. It may be nil.
	Metrics *metrics.Requests

	Log *slog.Logger
}

// API implements server.Handler.
type API struct {
	Options
	// Registry is nil unless the process runs a schema registry.
	Registry atomic.Pointer[Registry]

	rows       map[int16]*served // by API key
	sorted     []*served         // the rows, sorted by API key
	produceRow *served           // cached for the produce hot path
	// metadataFetchRow replaces Fetch on controller listeners.
	metadataFetchRow *served
	features         []metadata.FeatureSpec
	adminOperations  map[string]adminHandler
	calls            sync.Pool // of *Call
	runs             sync.Pool // of *produceRun
	fetches          sync.Pool // of *fetchCall
	heartbeats       heartbeatConns
	markerConns      latestCoordinatorConns
	pinned           *fair.Semaphore[memory.Owner] // threads; see work.go
	lightDecoders    *fair.Semaphore[memory.Owner] // see decoderTurn
	heavyDecoders    *fair.Semaphore[memory.Owner]
	searches         *fair.Semaphore[memory.Owner] // see searchLocally
	metadataCache    metadataCache
	streamsCreations topicCreations
	lateCreations    [4]atomic.Int32 // for the most recent controller epochs; see createNeeded
	clientErrors     clientErrorLog
	flows            *flow.Tracker
	connections      atomic.Uint64 // number of accepted connections
	log              *slog.Logger
	// noCoordinators maps a coordinator's topic to the last logged reason why it cannot be created.
	noCoordinators sync.Map
	// offsetsRefusal is nil until the controller has refused to create the offsets topic.
	offsetsRefusal atomic.Pointer[topicRefusal]
}

// New returns an API that serves everything in the table.
func New(opts Options) *API {
	a := &API{
		Options:         opts,
		rows:            make(map[int16]*served),
		features:        metadata.Features(),
		adminOperations: adminOperations(),
		log:             opts.Log,
	}

	if a.log == nil {
		a.log = slog.New(slog.DiscardHandler)
	}
	if a.Controller == nil {
		a.Controller = controller.Rejecting(wire.NotController)
	}
	if a.Logins == nil {
		a.Logins = &Logins{Of: func(string) *auth.Logins { return nil }, Image: a.Image}
	}
	if a.Schemas == nil {
		a.Schemas = noSchemas{}
	}
	if a.Accounts == nil {
		a.Accounts = memory.New(memory.Limits{})
	}
	if a.MaxReservation == 0 {
		a.MaxReservation = DefaultMaxReservation
	}
	if a.Quotas == nil {
		a.Quotas = quota.New(quota.Options{})
	}
	if a.Metrics == nil {
		a.Metrics = new(metrics.Requests)
	}

	for _, r := range table() {
		if r.key < 0 || a.rows[r.key] != nil {
			panic("BUG: duplicate API key in the table")
		}
		api, _ := wire.LookupAPI(r.key)
		a.rows[r.key] = &served{row: r, listeners: api.Listeners}
	}

	a.flows = flow.NewTracker(flow.DefaultMemory, time.Now())

	// One user can take only half of the heavy decoders and of the searches, and a fraction of the threads.
	a.pinned = fair.NewSemaphore[memory.Owner](maxPinned, maxPinnedPerClient)
	light := int64(cmp.Or(a.LightDecoders, runtime.GOMAXPROCS(0)))
	a.lightDecoders = fair.NewSemaphore[memory.Owner](light, light)
	heavy := int64(cmp.Or(a.HeavyDecoders, runtime.GOMAXPROCS(0)))
	a.heavyDecoders = fair.NewSemaphore[memory.Owner](2*heavy, heavy)
	searches := max(heavy, minSearches)
	a.searches = fair.NewSemaphore[memory.Owner](2*searches, searches)

	a.metadataCache.seed = maphash.MakeSeed()
	a.sorted = slices.SortedFunc(maps.Values(a.rows), func(x, y *served) int { return int(x.key) - int(y.key) })
	a.produceRow = a.rows[wire.APIKeyProduce]

	// A controller listener serves Fetch in the same versions, but from the metadata log.
	fetchRow := a.rows[wire.APIKeyFetch].row
	fetchRow.serve = typed(onCluster(auth.ClusterAction, (*API).fetchMetadata))
	a.metadataFetchRow = &served{row: fetchRow}
	return a
}

// listenerKind returns which APIs a listener serves.
func (a *API) listenerKind(name string) wire.Listeners {
	if slices.Contains(a.ControllerListeners, name) {
		return wire.ControllerListener
	}
	return wire.BrokerListener
}
