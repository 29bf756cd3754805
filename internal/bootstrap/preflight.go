package bootstrap

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/logdir"
)

// Preflight checks that the node's directories are brolga's, and that a controller would not start with an empty metadata
// log in place of its real one, which would turn every partition into a stray. It changes no file.
func Preflight(o Options) error {
	if err := logdir.CheckNotKafka(o.FS, o.ownDirs()); err != nil {
		return err
	}
	if err := logdir.CheckPartitionsNotKafka(o.FS, o.ownDirs()); err != nil {
		return err
	}
	home := o.Config.MetadataLogDir()
	if !o.Config.HasRole(config.RoleController) || logdir.HoldsMetadataLog(o.FS, home) {
		return nil
	}
	for _, dir := range o.Config.LogDirs() {
		if _, err := logdir.ReadMetaProperties(o.FS, dir); err != nil {
			continue // reported with the identity
		}
		if logdir.HoldsMetadataLog(o.FS, dir) {
			return fmt.Errorf("The metadata log is in %s, but the configuration expects it in %s: set metadata.log.dir=%s", dir, home, dir)
		}
	}
	for _, dir := range o.Config.LogDirs() {
		if _, err := logdir.ReadMetaProperties(o.FS, dir); err != nil {
			continue
		}
		if holds, _ := logdir.HoldsLogs(o.FS, dir); holds && isWholeQuorum(o.Config) {
			return fmt.Errorf("The data directory %s holds partitions, but %s has no metadata log, and there is no other controller to "+
				"copy it from: point metadata.log.dir to the directory that has it, or start with empty directories (log.dirs)", dir, home)
		}
	}
	return nil
}

// CheckControllersCluster returns an error if this node is only a broker and the configured controllers that respond
// have a leader and belong to another cluster. Each controller is asked at most once; if none responds, the broker's
// registration finds the mismatch later.
func CheckControllersCluster(o Options, clusterID string) (err error) {
	if o.Config.HasRole(config.RoleController) {
		return nil
	}
	for _, address := range o.configuredControllers() {
		switch is, _ := o.askClusterID(address); {
		case is.clusterID == clusterID:
			return nil
		case is.clusterID != "" && !is.decided:
			err = fmt.Errorf("broker %d belongs to cluster %s, but the controllers are those of another cluster (%s at %s): "+
				"point log.dirs to the right directory, or controller.quorum.voters to the right controllers",
				o.Config.NodeID(), clusterID, is.clusterID, address)
		}
	}
	return err
}
