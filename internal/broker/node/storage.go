package node

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/kafkaimport"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// lateTransactionBufferMs is the time beyond the maximum timeout after which a transaction is considered hanging
// (Kafka's ProducerStateManager.LATE_TRANSACTION_BUFFER_MS).
const lateTransactionBufferMs = 5 * 60 * 1000

// openStorage opens the data directories and recovers their logs.
func (n *Node) openStorage() (err error) {
	n.clusterID = n.identity.ClusterID
	if err := kafkaimport.Import(n.opts.FS, n.cfg, n.log); err != nil {
		return err
	}

	if n.dirs, err = logdir.Open(n.logDirConfig(), n.dataFS(), n.nowMs); err != nil {
		return n.explainUnformatted(err)
	}
	if n.identity.New {
		n.log.Info("Formatted the data directories for a new cluster", "clusterId", n.clusterID, "dirs", n.cfg.LogDirs())
	}
	if n.opts.Remember != nil {
		if err := n.opts.Remember(n.cfg.LogDirs()); err != nil {
			n.log.Warn(logdir.NotRememberedWarning, "err", err)
		}
	}
	n.warnIfCaseInsensitive(n.opts.FS)

	if err := n.syncBeforeRegistration(); err != nil {
		return err
	}

	if n.metadata, err = bootstrap.OpenMetadataDir(n.bootstrapOptions(), n.identity, n.dirs.Dirs()); err != nil {
		return err
	}
	n.space.Start(append(n.dirs.OnlinePaths(), n.metadata.Path))
	return n.plan.StoreAgreedVoters(n.opts.FS, n.metadata.Path)
}

// logDirConfig returns the settings of the data directories.
func (n *Node) logDirConfig() logdir.Config {
	id := n.identity
	movers, window := moveLimits(n.cfg)
	return logdir.Config{
		MoveThreads:             movers,
		MoveWindow:              window,
		Dirs:                    n.cfg.LogDirs(),
		NodeID:                  n.cfg.NodeID(),
		ClusterID:               id.ClusterID,
		Format:                  id.MayFormat,
		Log:                     n.logConfig(),
		RecoveryThreads:         n.cfg.Int("num.recovery.threads.per.data.dir"),
		ProducerIDExpirationMs:  n.cfg.Long("producer.id.expiration.ms"),
		Stored:                  n.stored,
		LateTransactionMs:       n.cfg.Long("transaction.max.timeout.ms") + lateTransactionBufferMs,
		RetentionInterval:       millis(n.cfg, "log.retention.check.interval.ms"),
		FirstRetention:          millis(n.cfg, "log.initial.task.delay.ms"),
		ProducerIDCheckInterval: millis(n.cfg, "producer.id.expiration.check.interval.ms"),
		CheckpointEvery:         checkpointInterval(n.cfg),
		Cleaner:                 cleanerConfig(n.cfg, n.effective.Load()),
		ScrubBytesPerSecond:     n.cfg.Long("log.scrub.bytes.per.second"),
		ScrubInterval:           millis(n.cfg, "log.scrub.interval.ms"),
		Replicated:              !n.cfg.IsStandalone(),
		MaxOpenFiles:            n.descriptors.files,
		Machine:                 n.opts.Machine,
		OnFailure:               n.directoryFailed,
		FlushTimes:              &n.metrics.Log.Flush,
		Logger:                  n.logger(logging.Logs),
		NewID:                   newID,
		Admit:                   n.space.Admit,
		JournalBytes:            n.journalBytes,
		MaxFrameBytes:           maxFrameBytes(fair.HeapTarget(), len(n.cfg.LogDirs())),
		OnProgress:              n.opts.OnProgress,
	}
}

// maxFrameBytes returns logdir.Config.MaxFrameBytes, which is a share of the heap target.
func maxFrameBytes(target int64, dirs int) int {
	return int(min(target/128/int64(dirs), logdir.DefaultMaxFrameBytes)) // without a target, 0 selects the default
}

// explainUnformatted adds advice to the error for a data directory that is not formatted.
func (n *Node) explainUnformatted(err error) error {
	if errors.Is(err, logdir.ErrNotFormatted) {
		return fmt.Errorf("%w, but other directories of this node are; mount its disk or, if the disk is new, run: kafka-storage format "+
			"--ignore-formatted --cluster-id %s --config <file>", err, n.identity.ClusterID)
	}
	return err
}

// newID is bootstrap.NewUUID for packages that do not import wire.
func newID() logdir.UUID { return logdir.UUID(bootstrap.NewUUID()) }

// logConfig returns the default log configuration, which applies until the topic's configuration is known.
func (n *Node) logConfig() *commitlog.Config {
	return replica.LogConfig(config.ResolveTopic(nil, n.cfg.Lookup))
}

// explainDiskError adds advice to a failed file operation, unless it has that advice already. Other errors are returned unchanged.
func explainDiskError(err error) error {
	const advice = "Check the mount and the files' permissions, repair or replace the disk if it has failed, and restart the node"
	if !isDiskError(err) || strings.Contains(err.Error(), advice) {
		return err
	}
	return fmt.Errorf("%w. %s", err, advice)
}

// isDiskError reports whether err comes from a failed file operation.
func isDiskError(err error) bool {
	return errors.Is(err, commitlog.ErrStorage) || errors.Is(err, shard.ErrStorage) || errors.Is(err, syscall.EIO)
}

// directoryFailed is called when a data directory goes offline. The node stops if it was the only one or held the metadata log.
func (n *Node) directoryFailed(f logdir.Failure) {
	n.log.Error("Data directory is offline", "dir", f.Dir, "partitions", len(f.Partitions), "err", explainDiskError(f.Err))
	if resign := n.resignOffline.Load(); resign != nil {
		(*resign)(f.Partitions)
	}
	n.heartbeatNow() // heartbeats report offline directories to the controller
	if len(n.cfg.LogDirs()) == 1 || f.Dir == n.cfg.MetadataLogDir() {
		n.fail(fmt.Errorf("data directory %s failed: %w", f.Dir, f.Err))
	}
}
