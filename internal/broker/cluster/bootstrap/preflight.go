package bootstrap

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Preflight checks that the node's directories were not written by Apache Kafka, and that a controller is not about to
// start with an empty metadata log in place of its real one, which would turn every partition into a stray. It modifies
// no files.
func Preflight(opts Options) error {
	if err := logdir.CheckNotKafka(opts.FS, opts.ownDirs()); err != nil {
		return err
	}
	if err := logdir.CheckPartitionsNotKafka(opts.FS, opts.ownDirs()); err != nil {
		return err
	}

	metadataDir := opts.Config.MetadataLogDir()
	if !opts.Config.HasRole(config.RoleController) || logdir.HoldsMetadataLog(opts.FS, metadataDir) {
		return nil
	}

	// This controller has no metadata log where it expects one. The log may be in another of its directories.
	for _, dir := range opts.Config.LogDirs() {
		if _, err := logdir.ReadMetaProperties(opts.FS, dir); err != nil {
			continue // Identify reports this error
		}
		if logdir.HoldsMetadataLog(opts.FS, dir) {
			return fmt.Errorf("The metadata log is in %s, but the configuration expects it in %s: set metadata.log.dir=%s", dir, metadataDir, dir)
		}
	}

	// If it is nowhere, only another controller can supply it.
	for _, dir := range opts.Config.LogDirs() {
		if _, err := logdir.ReadMetaProperties(opts.FS, dir); err != nil {
			continue
		}
		if holds, _ := logdir.HoldsLogs(opts.FS, dir); holds && isWholeQuorum(opts.Config) {
			return fmt.Errorf("The data directory %s contains partitions, but %s has no metadata log, and there is no other controller to "+
				"copy it from: set metadata.log.dir to the directory that contains the log, or start with empty directories "+
				"(log.dirs)", dir, metadataDir)
		}
	}
	return nil
}
