package bootstrap

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/logdir"
	"github.com/brolga-io/brolga/internal/wire"
)

// A standalone node generates its own cluster id if none is configured. If it is later started
// as one of several controllers, or with CLUSTER_ID, it adopts the new id and keeps its data.

// finaliseClusterID replaces a provisional id in the data directories by the final one: the
// configured id or, as soon as other nodes may know it, the current one.
func (o Options) finaliseClusterID(ctx context.Context, given string) error {
	final := map[string]logdir.MetaProperties{}
	for _, dir := range o.ownDirs() {
		meta, err := logdir.ReadMetaProperties(o.FS, dir)
		if err != nil || !meta.Provisional || given == "" && isWholeQuorum(o.Config) {
			continue // reported later
		}
		final[dir] = meta
	}
	for _, meta := range final {
		if given != "" && given != meta.ClusterID && !isWholeQuorum(o.Config) {
			if err := o.awaitEmptyVoters(ctx, meta.ClusterID, given); err != nil {
				return err
			}
			break
		}
	}
	for dir, meta := range final {
		if given != "" && given != meta.ClusterID {
			o.Log.Info("The cluster of this node had no name that somebody gave it, and takes the one of CLUSTER_ID",
				"dir", dir, "was", meta.ClusterID, "clusterId", given)
			meta.ClusterID = given
		}
		meta.Provisional = false
		if err := logdir.WriteMetaProperties(o.FS, dir, meta); err != nil {
			return err
		}
	}
	return nil
}

// ownDirs returns all directories with an identity, each once.
func (o Options) ownDirs() []string {
	dirs := slices.Concat(o.Config.LogDirs(), []string{o.Config.MetadataLogDir()})
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// awaitEmptyVoters waits until all other voters have answered that they have no data. Only
// then may they start with this node's data; a cluster with data of its own is another one.
func (o Options) awaitEmptyVoters(ctx context.Context, was, given string) error {
	for said := time.Now().Add(learnTimeout - logInterval); ; {
		var missing []string
		for _, v := range o.Config.Voters() {
			address := net.JoinHostPort(v.Host, strconv.Itoa(v.Port))
			switch empty, there := o.isEmpty(address, given); {
			case v.ID == o.Config.NodeID() || there && empty:
			case there:
				return fmt.Errorf("The data directories %s belong to cluster %s, and controller %d at %s has data of cluster %s: "+
					"they are different clusters, so start this node with empty directories (log.dirs), or all other controllers "+
					"of controller.quorum.voters",
					strings.Join(o.Config.LogDirs(), ","), was, v.ID, address, given)
			default:
				missing = append(missing, fmt.Sprintf("%d (%s)", v.ID, address))
			}
		}
		if missing == nil {
			return nil
		}
		if time.Since(said) >= logInterval {
			o.Log.Warn("This node brings its data into a new cluster, which all controllers have to be there for: it waits for " +
				strings.Join(missing, ", "))
			said = time.Now()
		}
		if !sleep(ctx, learnPause) {
			return ctx.Err()
		}
	}
}

// isEmpty asks a controller whether it has any metadata.
func (o Options) isEmpty(address, clusterID string) (empty, there bool) {
	if s := o.askQuorumState(address, clusterID, wire.ZeroUUID); s != nil && (s.LastIndex > 0 || s.LeaderId >= 0) {
		return false, true
	}
	is, there := o.askClusterID(address)
	return is.clusterID == "" || is.clusterID == clusterID && !is.decided, there
}

// isSole reports whether a controller without a leader is the only one that ever had its
// metadata, so that others can join it without losing anything.
func (o Options) isSole(address string) bool {
	s := o.askQuorumState(address, "", wire.ZeroUUID)
	return s != nil && s.Sole
}
