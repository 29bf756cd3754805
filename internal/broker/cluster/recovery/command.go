package recovery

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Host holds the command's dependencies on its process and machine.
type Host struct {
	// Stdout receives the report.
	Stdout io.Writer
	// Confirm returns nil if the operator answers a question with yes.
	Confirm func(question string) error
	FS      vfs.FS
	Dial    peer.Dial
	Now     func() time.Time
}

// Summary describes a controller's metadata log before a recovery.
type Summary struct {
	Node        int32   `json:"node"`
	ClusterID   string  `json:"clusterId"`
	OtherVoters []int32 `json:"otherVoters"`
	LastEpoch   int32   `json:"lastEpoch"`
	EndOffset   int64   `json:"endOffset"`
	Corrupt     bool    `json:"corrupt"`
	// WithoutReplica are the partitions without a surviving replica, and OutOfSync those without one that was in sync.
	WithoutReplica []string `json:"partitionsWithoutReplica"`
	OutOfSync      []string `json:"partitionsOutOfSync"`
	// Backup is the directory that has the old log after a recovery.
	Backup string `json:"backup,omitempty"`
}

// Recover reports on the log of a stopped controller and, unless dryRun is set, makes it the only voter.
func (h Host) Recover(cfg *config.Static, dryRun bool) (summary Summary, err error) {
	node, err := openSurvivor(h.FS, cfg, dryRun)
	if err != nil {
		return summary, err
	}
	defer func() { err = errors.Join(err, node.lock.Close()) }()

	node.report(h.Stdout)
	summary = Summary{
		Node: cfg.NodeID(), ClusterID: node.meta.ClusterID, OtherVoters: node.otherVoters(),
		LastEpoch: node.stored.LastEpoch, EndOffset: node.stored.EndOffset, Corrupt: node.stored.Damage != nil,
	}
	summary.WithoutReplica, summary.OutOfSync = node.partitionsAtRisk()
	if dryRun {
		fmt.Fprintln(h.Stdout, "\nThis was a dry run: nothing was changed.")
		return summary, nil
	}

	if err := node.checkOthersStopped(h.Dial); err != nil {
		return summary, err
	}
	if err := h.Confirm(node.question()); err != nil {
		return summary, err
	}

	if summary.Backup, err = node.replaceLog(h.Now()); err != nil {
		return summary, err
	}
	node.reportNextSteps(h.Stdout, summary.Backup)
	return summary, nil
}

// RecoverOnlyVoter is Recover for the data directory of a single node, without its configuration and without a question. It does nothing
// unless dir has partitions and the damaged metadata log of a node that has never had a peer or another broker, and reports whether
// that is the case.
func (h Host) RecoverOnlyVoter(dir string, dryRun bool) (damaged bool, err error) {
	meta, err := logdir.ReadMetaProperties(h.FS, dir)
	if err != nil || !logdir.HoldsMetadataLog(h.FS, dir) || len(logdir.Partitions(h.FS, dir)) == 0 {
		return false, err
	}

	cfg, err := config.Load(config.Standalone(), []string{fmt.Sprint("node.id=", meta.NodeID), "log.dirs=" + dir})
	if err != nil {
		return false, err
	}

	node, err := openSurvivor(h.FS, cfg, dryRun)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, node.lock.Close()) }()

	alone := node.stored.RaftID == quorum.InitialRaftID(meta.NodeID) && !node.stored.HadPeers && len(node.otherVoters()) == 0
	for b := range node.replay.image.Brokers() {
		alone = alone && b.ID == meta.NodeID // other brokers would give up the topics whose metadata is lost
	}
	if node.stored.Damage == nil || !alone {
		return false, nil
	}

	if dryRun {
		node.report(h.Stdout)
		return true, nil
	}
	_, err = node.replaceLog(h.Now())
	return true, err
}

// replaceLog backs up the metadata log, recovers it, and returns the path of the backup.
func (s *survivor) replaceLog(now time.Time) (backup string, err error) {
	if backup, err = s.backUp(now); err != nil {
		return "", fmt.Errorf("Failed to back up the metadata log, so nothing was changed: %w", err)
	}
	if err := s.recover(now); err != nil {
		return "", fmt.Errorf("The recovery failed; the old metadata log is in %s. Fix the cause and run the command again: %w", backup, err)
	}
	return backup, nil
}

// question returns what the operator must confirm before the log is replaced.
func (s *survivor) question() string {
	if others := s.otherVoters(); len(others) > 0 {
		return fmt.Sprintf("If the voters %s are still running, the cluster will split in two. Are they stopped?", joinIDs(others))
	}
	return "Continue with this metadata?"
}
