package node

import (
	"errors"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// replicaLogs provides the replicas' logs from the data directories. It implements
// replica.Logs.
type replicaLogs struct {
	*logdir.Dirs
}

// Create implements replica.Logs. A directory that belongs to another topic of the same name is renamed, never deleted:
// the metadata determines which topic ID is current.
func (r replicaLogs) Create(
	tp commitlog.TopicPartition, topicID [16]byte, home logdir.DirAssignment, cfg *commitlog.Config,
) (*commitlog.Log, error) {
	log, err := r.Dirs.Create(tp, topicID, home, cfg)
	if errors.Is(err, logdir.ErrExists) {
		if err := r.Dirs.MarkStray(tp); err != nil {
			return nil, err
		}
		log, err = r.Dirs.Create(tp, topicID, home, cfg)
	}
	if err != nil {
		return nil, err
	}

	log.SetConfig(cfg)
	return log, nil
}
