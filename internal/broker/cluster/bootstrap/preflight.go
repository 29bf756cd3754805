package bootstrap

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Preflight checks that the node's directories were not written by Apache Kafka, and that a controller is not about to
// start with an empty metadata log in place of its real one, which would turn every partition into a stray. It modifies
// no files.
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

	// This controller has no metadata log where it expects one. The log may be in another of its directories.
	for _, dir := range o.Config.LogDirs() {
		if _, err := logdir.ReadMetaProperties(o.FS, dir); err != nil {
			continue // Identify reports this error
		}
		if logdir.HoldsMetadataLog(o.FS, dir) {
			return fmt.Errorf("The metadata log is in %s, but the configuration expects it in %s: set metadata.log.dir=%s", dir, home, dir)
		}
	}

	// If it is nowhere, only another controller can supply it.
	for _, dir := range o.Config.LogDirs() {
		if _, err := logdir.ReadMetaProperties(o.FS, dir); err != nil {
			continue
		}
		if holds, _ := logdir.HoldsLogs(o.FS, dir); holds && isWholeQuorum(o.Config) {
			return fmt.Errorf("The data directory %s contains partitions, but %s has no metadata log, and there is no other controller to "+
				"copy it from: set metadata.log.dir to the directory that contains the log, or start with empty directories "+
				"(log.dirs)", dir, home)
		}
	}
	return nil
}
