package bootstrap

import (
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// restoreAdvice says how to make all nodes restore the same backup.
const restoreAdvice = "run brolga restore cluster for every node while it is stopped, " +
	"with the same --from, --at, --brokers and other options, and the same defaults for retention"

// withRestorePlan combines a plan, which may be nil, with the records from `kafka-storage format`. Of those, only the SCRAM
// credentials remain, because the backup determines the feature levels.
func withRestorePlan(plan *clusterrestore.Plan, formatted []wire.Record) []wire.Record {
	if plan == nil {
		return formatted
	}
	records := plan.Records
	for _, r := range formatted {
		if _, ok := r.(*wire.UserScramCredentialRecord); ok {
			records = append(records, r)
		}
	}
	return records
}

// checkNotSource rejects the source's cluster ID, with which its surviving nodes could join the restored cluster.
func checkNotSource(plan *clusterrestore.Plan, id Identity) error {
	if plan == nil || !logdir.SameClusterID(plan.SourceClusterID, id.ClusterID) {
		return nil
	}
	if !id.New {
		return fmt.Errorf("This node is to restore a backup of cluster %s, but was formatted with that cluster's ID. Empty its data "+
			"directories, run brolga restore cluster again, and format them with a new ID", id.ClusterID)
	}
	return fmt.Errorf("This node is to restore a backup of cluster %s, and cannot have that cluster's ID. Change or unset "+
		"CLUSTER_ID, and make sure that the configuration lists none of the original controllers", id.ClusterID)
}

// checkMisplacedPlan is for a node without a plan in its metadata directory. It rejects a plan in another data directory, because
// the node would otherwise start an empty cluster.
func (o Options) checkMisplacedPlan() error {
	for _, dir := range o.Config.LogDirs() {
		if plan, _ := clusterrestore.ReadPlan(o.FS, dir); plan != nil { // an unreadable directory is reported later
			return fmt.Errorf("This node is to restore a backup, but log.dirs or metadata.log.dir has changed since brolga restore "+
				"cluster was run. Move %s to the metadata directory, %s", filepath.Join(dir, clusterrestore.FileName), o.Config.MetadataLogDir())
		}
	}
	return nil
}

// describeOtherPlan explains why this voter cannot start a cluster with one that has a different restore plan, or none.
func (o Options) describeOtherPlan(c controller) string {
	switch {
	case c.RestorePlan.IsZero():
		return fmt.Sprintf("this node is to restore a backup, but controller %d is not: %s", c.NodeID, restoreAdvice)
	case o.restorePlan.IsZero():
		return fmt.Sprintf("controller %d is to restore a backup, but this node is not: %s", c.NodeID, restoreAdvice)
	}
	return fmt.Sprintf("controller %d is to restore another backup than this node, or with other options: %s", c.NodeID, restoreAdvice)
}

// RestoreStep returns a metadata publisher step. On a node with a restore plan, it waits for the cluster's first metadata. If
// that came from the same plan, it deletes the plan's file. Otherwise it calls fail.
func RestoreStep(opts Options, id Identity, fail func(error)) func(*metadata.Image, *metadata.Delta) {
	done := id.RestorePlan.IsZero()
	return func(image *metadata.Image, _ *metadata.Delta) {
		// An image without a metadata version precedes the cluster's first records.
		if done || image.Feature(metadata.MetadataVersion) == 0 {
			return
		}
		done = true

		path := filepath.Join(opts.Config.MetadataLogDir(), clusterrestore.FileName)
		if r := image.Restore(); r.PlanID != id.RestorePlan {
			what := "was restored from another backup, or with other options"
			if r.BackupID.IsZero() {
				what = "was started without restoring one"
			}
			fail(fmt.Errorf("This node is to restore a backup, but its cluster %s. Stop all nodes, empty their data directories and %s. "+
				"To join the cluster as it is, delete %s", what, restoreAdvice, path))
			return
		}

		opts.Log.Info("The cluster has been restored from a backup", "source", image.Restore().SourceURL, "topics", image.TopicCount())
		if err := opts.FS.Remove(path); err != nil {
			opts.Log.Warn("Failed to delete the restore plan", "err", err)
		}
	}
}
