package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/api/fault"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/server/security"
)

// Options holds the dependencies of a Node. Only Log is required; tests can replace the others.
type Options struct {
	Log *slog.Logger

	FS     vfs.FS
	Listen func(address string) (net.Listener, error)
	Dial   peer.Dial
	Clock  sched.Clock
	// canBind is set only with the default Listen, because it uses the real network.
	canBind func(address string) bool
	// lookupHost is set only with the default Dial, for the same reason.
	lookupHost func(ctx context.Context, host string) ([]string, error)
	// Machine is passed to logdir.Config.Machine. It defaults to vfs.MachineOf, unless FS is set.
	Machine func(dir string) string
	// Space is passed to diskspace.Options.Space. It defaults to vfs.Space, unless FS is set.
	Space func(dir string) (vfs.Usage, error)
	// DescriptorLimit is the number of file descriptors that the node may use. It defaults to the limit of the process.
	DescriptorLimit int

	// Preflight, if not nil, runs the caller's own checks before the first write. An error aborts the start.
	Preflight func(*security.Listeners) error

	// Schemas is passed to api.Options.Schemas.
	Schemas replica.SchemaValidator
	// Faults makes the node a test broker. It must be nil unless the whole cluster and its data are disposable.
	Faults *fault.Injector
	// MaxReplicationFactor is passed to controller.Options.MaxReplicationFactor.
	MaxReplicationFactor int
	// Seeding, if not nil, reports whether the initial resources are still being created. The node serves requests, but is not ready.
	Seeding func() bool

	// Disposable, if not nil, reports whether the data will be deleted after Close, which then does not sync the logs.
	Disposable func() bool
	// OnProgress is passed to logdir.Config.OnProgress.
	OnProgress func()

	// ClusterID is the configured cluster ID, or "".
	ClusterID string
	// AutoFormatted means that the caller formats empty directories at every start, as a container does.
	AutoFormatted bool
	// WasFormatted is passed to bootstrap.Options.WasFormatted.
	WasFormatted bool
	// Remember, if not nil, records that the data directories are formatted, before the node stores anything in them.
	Remember func(dirs []string) error
	// SecretUsers are the users whose passwords the caller sets from a Kubernetes Secret at every start.
	SecretUsers []string

	joinTimeout time.Duration // replaces startupTimeout in tests
}

// withDefaults fills in the dependencies that are not set.
func (o Options) withDefaults() Options {
	if o.FS == nil {
		o.FS = vfs.OS
		// These two inspect the real disks, so they are the defaults only with the real file system.
		if o.Space == nil {
			o.Space = vfs.Space
		}
		if o.Machine == nil {
			o.Machine = vfs.MachineOf
		}
	}
	if o.Space == nil {
		o.Space = func(string) (vfs.Usage, error) { return vfs.Usage{}, errors.ErrUnsupported }
	}

	if o.Listen == nil {
		o.Listen, o.canBind = server.Listen, canBind
	}
	if o.Dial == nil {
		o.Dial = (&peer.Dialer{LookupHost: net.LookupHost}).Dial
		o.lookupHost = net.DefaultResolver.LookupHost
	}
	if o.Clock == nil {
		o.Clock = sched.SystemClock{}
	}
	return o
}

// nowMs returns the wall-clock time in Unix milliseconds.
func (n *Node) nowMs() int64 { return sched.WallMs(n.opts.Clock) }
