package controller

import (
	"log/slog"
	"math/rand/v2"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/metrics"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// Options configures a Controller. All but Bootstrap, Probe, Metrics, Active and Log are
// required.
type Options struct {
	// Log of the shard is the metadata log, which the quorum keeps.
	Runtime     *shard.Runtime
	MetadataLog shard.Log

	// Quorum keeps kraft.version. nil means a quorum that stays static.
	Quorum Quorum

	NodeID    int32
	ClusterID string
	Static    *config.Static
	// Rand spreads replicas over brokers. It is used on the shard's loop only.
	Rand *rand.Rand
	// NewUUID generates topic ids.
	NewUUID func() wire.UUID

	// Bootstrap holds the first records of a new cluster, such as the features given to
	// `kafka-storage format`. Without any, a cluster starts with the features of this release.
	Bootstrap []wire.Record
	// Probe, if not nil, is called on the loop when a broker's heartbeat connection breaks. It
	// starts to dial the broker's endpoints and calls BrokerProcessDead if two dials at least 100
	// ms apart are refused. It must not block.
	Probe func(brokerID int32, brokerEpoch int64, endpoints []metadata.Endpoint)
	// SharedShutdownMs is how long a broker that shuts down waits for others that may be shutting
	// down with it.
	SharedShutdownMs int64
	// Metrics may be nil.
	Metrics *metrics.Controller
	// Active, if not nil, is called on the loop whenever this node has become the active
	// controller: its log is loaded and holds the first records. It must not block.
	Active func()

	Log *slog.Logger
}

// Quorum is the part of the metadata quorum that stores kraft.version (KIP-853).
type Quorum interface {
	// Dynamic reports whether kraft.version is 1.
	Dynamic() bool
	// MakeDynamic sets it to 1 and waits until that is committed.
	MakeDynamic() error
}

// Controller is the active controller while its node leads the metadata quorum. Otherwise it
// refuses everything with NOT_CONTROLLER.
type Controller struct {
	machine *machine
	shard   *shard.Shard // nil if refusal is set
	// refusal is the error that a Controller made by Refusing returns.
	refusal error
}

// Refusing returns a Controller that answers everything with the error, for nodes that have no
// controller or cannot reach it.
func Refusing(err error) *Controller { return &Controller{refusal: err} }

// IsActive reports whether this node is the active controller.
func (c *Controller) IsActive() bool { return c.shard != nil && c.shard.Leading() }

// New returns a Controller that is not active yet.
func New(o Options) *Controller {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Metrics == nil {
		o.Metrics = new(metrics.Controller)
	}
	m := newMachine(o)
	m.shard = shard.New(o.Runtime, shard.Options{
		Log: o.MetadataLog, Machine: m,
		LoadFailed: func(epoch int32, err error) {
			o.Metrics.MetadataErrors.Inc()
			o.Log.Error("The metadata log cannot be loaded; this node is no controller", "epoch", epoch, "err", err)
		},
	})
	return &Controller{machine: m, shard: m.shard}
}

// Lead tells the controller that its node leads the metadata quorum in that epoch.
func (c *Controller) Lead(epoch int32) {
	if c.shard != nil {
		c.shard.Lead(epoch)
	}
}

// Resign tells the controller that its node no longer leads the metadata quorum.
func (c *Controller) Resign() {
	if c.shard != nil {
		c.shard.Resign()
	}
}

// Close resigns for good and waits until everything has stopped.
func (c *Controller) Close() {
	if c.shard != nil {
		c.shard.Close()
	}
}

// Caller identifies the client of a request and the broker that forwarded it.
type Caller struct {
	// Principal and ClientID are shown in the log.
	Principal auth.Principal
	ClientID  string
	// Version is the version of the request.
	Version int16
	// Broker is the broker that forwarded the request, or NoBroker if it came directly.
	Broker int32
	// InProcess is set if the request comes from the broker in the controller's own process.
	InProcess bool
}

// NoBroker is the Broker of a request that came to the controller directly.
const NoBroker int32 = -1
