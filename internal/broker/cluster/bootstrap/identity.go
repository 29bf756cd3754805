package bootstrap

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// NewUUID returns a random UUID (version 4) as Kafka generates them: never a reserved ID, and
// its text never starts with a dash, which a command line would read as an option.
func NewUUID() wire.UUID {
	for {
		var id wire.UUID
		rand.Read(id[:])          // never fails: see crypto/rand
		id[6] = id[6]&0x0f | 0x40 // version 4
		id[8] = id[8]&0x3f | 0x80 // the variant of RFC 4122
		if id.String()[0] != '-' {
			return id
		}
	}
}

// Options holds the dependencies needed to inspect a node's directories and query other controllers.
type Options struct {
	Config *config.Static
	FS     vfs.FS
	Log    *slog.Logger
	// ClusterID is the cluster ID that the operator has configured, or "".
	ClusterID string
	// AwaitControllers makes a node without a cluster ID wait even if no controller responds, because pods start in any order.
	AwaitControllers bool
	// WasFormatted means that the data directories are known to have been formatted, even if they are empty now.
	WasFormatted bool
	// Peer configures connections to other controllers.
	Peer peer.Options
	// Serve opens the controller listeners and passes their requests to h until stop is called. It is used by a voter
	// that waits for the cluster ID.
	Serve func(h server.Handler) (stop func(), err error)
	// Authenticate handles the requests on a connection accepted by Serve until it is authenticated.
	Authenticate func(c *server.Conn, frame []byte, out *server.Response) error

	restorePlan wire.UUID // set by Identify
}

// Identity describes which cluster a node belongs to.
type Identity struct {
	ClusterID string
	// New means that no data directory is formatted yet.
	New bool
	// MayFormat means that the node never had data, so its empty directories may be formatted.
	MayFormat bool
	// RestorePlan is the ID of the plan that `brolga restore cluster` has stored for this node, or zero.
	RestorePlan wire.UUID
}

// Identify returns the identity of a node, from its data directories or else from the configuration or the other
// controllers. A node without data may wait until the cluster has an ID; if ctx ends first, the error is ctx.Err().
// Other errors explain to the operator what to do.
func Identify(ctx context.Context, opts Options) (Identity, error) {
	// An unreadable plan is not reported as a misplaced one. planErr is handled in the next step.
	plan, planErr := clusterrestore.ReadPlan(opts.FS, opts.Config.MetadataLogDir())
	if plan != nil {
		opts.restorePlan = plan.State().PlanId
	} else if err := opts.checkMisplacedPlan(); err != nil && planErr == nil {
		return Identity{}, err
	}

	// findClusterID explains an unreadable directory better, but must not wait for other voters without the plan.
	if ids, _ := readIdentities(opts.FS, opts.Config.LogDirs()); planErr != nil && ids.broken == nil {
		return Identity{}, planErr
	}

	if err := opts.checkMissingData(ctx); err != nil {
		return Identity{}, err
	}
	id, err := opts.findClusterID(ctx)
	if err != nil {
		return Identity{}, err
	}
	if err := checkNotSource(plan, id); err != nil {
		return Identity{}, err
	}

	id.MayFormat = id.New || opts.hasNoLogs()
	id.RestorePlan = opts.restorePlan
	return id, nil
}

// identities summarizes the meta.properties files of the data directories.
type identities struct {
	clusterID string // empty if no directory is formatted
	dir       string // a directory with that cluster ID
	broken    error  // error from an unreadable directory
	lostDir   string // a directory with logs but no meta.properties
}

// readIdentities reads the meta.properties files in dirs. It returns an error only if they name different clusters.
func readIdentities(fsys vfs.FS, dirs []string) (ids identities, err error) {
	for _, dir := range dirs {
		meta, err := logdir.ReadMetaProperties(fsys, dir)
		switch {
		case err == nil && ids.clusterID != "" && meta.ClusterID != ids.clusterID:
			return ids, fmt.Errorf("The data directory %s belongs to cluster %s, but another data directory of this node belongs to cluster "+
				"%s: start each cluster with its own directories (log.dirs)", dir, meta.ClusterID, ids.clusterID)
		case err == nil:
			ids.clusterID, ids.dir = meta.ClusterID, dir
			continue
		case !errors.Is(err, logdir.ErrNotFormatted):
			ids.broken = err
			continue
		}

		// The directory is not formatted, so any logs in it have lost their meta.properties.
		if holds, err := logdir.HoldsLogs(fsys, dir); err != nil {
			ids.broken = err
		} else if holds {
			ids.lostDir = dir
		}
	}
	return ids, nil
}

// findClusterID returns the cluster ID from the data directories, some of which may be unreadable. If none is
// formatted, it uses the configured ID. Without one, a standalone node generates an ID, voters agree on one, and all
// other nodes query the controllers.
func (o Options) findClusterID(ctx context.Context) (Identity, error) {
	dirs := o.Config.LogDirs()
	given := o.ClusterID
	ids, err := readIdentities(o.FS, dirs)
	switch {
	case err != nil:
		return Identity{}, err
	case ids.clusterID != "" && given != "" && !logdir.SameClusterID(ids.clusterID, given):
		return Identity{}, fmt.Errorf("The data directory %s belongs to cluster %s, but CLUSTER_ID is %s: set CLUSTER_ID=%s to keep using "+
			"its data, or start the new cluster with empty directories (log.dirs)",
			ids.dir, ids.clusterID, given, ids.clusterID)
	case ids.clusterID != "":
		return Identity{ClusterID: ids.clusterID}, nil
	case ids.broken != nil:
		return Identity{}, fmt.Errorf("No readable meta.properties files found: %w", ids.broken)
	case ids.lostDir != "":
		return Identity{}, fmt.Errorf("No readable meta.properties files found, but the data directory %s contains logs: restore its "+
			"meta.properties or, if you are sure that the logs belong to this node and cluster, write a new one with kafka-storage format "+
			"--cluster-id <id> --config <file>", ids.lostDir)
	case given != "":
		return Identity{ClusterID: given, New: true}, nil
	case isWholeQuorum(o.Config):
		return Identity{ClusterID: NewUUID().String(), New: true}, nil
	case isVoter(o.Config):
		id, err := o.agreeOnClusterID(ctx)
		return Identity{ClusterID: id, New: true}, err
	}
	id, err := o.discoverClusterID(ctx)
	return Identity{ClusterID: id, New: true}, err
}

// hasNoLogs reports whether no directory contains a log. In that case, it is safe to complete a first start that was
// interrupted before all directories were formatted.
func (o Options) hasNoLogs() bool {
	for _, dir := range slices.Concat(o.Config.LogDirs(), []string{o.Config.MetadataLogDir()}) {
		if holds, err := logdir.HoldsLogs(o.FS, dir); holds || err != nil {
			return false
		}
	}
	return true
}

// isWholeQuorum reports whether this node is the whole quorum: it is standalone, or the only voter.
// Such a node may format itself.
func isWholeQuorum(cfg *config.Static) bool {
	v := cfg.Voters()
	return cfg.IsStandalone() || (len(v) == 1 && v[0].ID == cfg.NodeID())
}

// ownDirs returns the data directories and the metadata directory, without duplicates.
func (o Options) ownDirs() []string {
	dirs := slices.Concat(o.Config.LogDirs(), []string{o.Config.MetadataLogDir()})
	slices.Sort(dirs)
	return slices.Compact(dirs)
}
