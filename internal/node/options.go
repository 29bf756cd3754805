package node

import (
	"errors"
	"log/slog"
	"net"

	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/security"
	"github.com/brolga-io/brolga/internal/server"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/vfs"
)

// Options are what a Node needs beside its configuration. Only Log is required; tests can
// replace the rest.
type Options struct {
	Log *slog.Logger

	FS     vfs.FS
	Listen func(address string) (net.Listener, error)
	Dial   peer.Dial
	Clock  shard.Clock
	// Machine is logdir.Config.Machine. If it is nil, it is that of the real file system or, if FS
	// is set, unknown.
	Machine func(dir string) string
	// Space is diskspace.Options.Space, with a default like that of Machine.
	Space func(dir string) (vfs.Usage, error)

	// Preflight, if not nil, runs the caller's own checks before the first write. An error rejects the start.
	Preflight func(*security.Listeners) error

	// ClusterID is the configured cluster id, or "".
	ClusterID string
}

func (o Options) withDefaults() Options {
	if o.FS == nil {
		o.FS, o.Space = vfs.OS, vfs.Space
		if o.Machine == nil {
			o.Machine = vfs.MachineOf
		}
	}
	if o.Space == nil {
		o.Space = func(string) (vfs.Usage, error) { return vfs.Usage{}, errors.ErrUnsupported }
	}
	if o.Listen == nil {
		o.Listen = server.Listen
	}
	if o.Dial == nil {
		o.Dial = peer.DialTCP
	}
	if o.Clock == nil {
		o.Clock = shard.SystemClock{}
	}
	return o
}

// nowMs returns the wall clock.
func (n *Node) nowMs() int64 { return shard.WallMs(n.o.Clock) }
