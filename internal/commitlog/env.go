package commitlog

import "github.com/brolga-io/brolga/internal/vfs"

// Env is shared by all logs of a process.
type Env struct {
	FS  vfs.FS
	Now func() int64 // ms since 1970
	FDs *FDCache

	// ProducerIDExpirationMs is how long an idle producer id is kept (producer.id.expiration.ms),
	// see Log.ExpireProducers; 0 stands for a day.
	ProducerIDExpirationMs int64
	// ProducerIDExpiration, if set, returns the value instead, which may change.
	ProducerIDExpiration func() int64
	// MaxProducerIDs limits the producer ids that one log remembers; 0 stands for 100,000. The
	// least recently used ones are dropped first.
	MaxProducerIDs int

	// LowerRecoveryPoint, if set, is called before a log is truncated below its recovery point,
	// and must make the lower one durable. Otherwise a crash after the truncation looks like the
	// loss of flushed data.
	LowerRecoveryPoint func(dir string, offset int64) error

	// MakeDir creates the directory of a log that was opened with NotMade. It is called with the
	// log locked. ErrClosed means that the log is about to be deleted.
	MakeDir func(dir string) error

	// Dirty, if set, is called when a log has bytes to sync for the first time since its last
	// Sync. It is called with the log locked and must not call back.
	Dirty func(*Log)

	// Rolled, if set, is called when a log with cleanup.policy=compact has started a new segment:
	// the previous one should be synced soon and may then be compacted. It is called with the log
	// locked and must not call back.
	Rolled func(*Log)

	// DeleteDue, if set, is called with the time at which RemoveDeleted can remove the first files of
	// deleted segments. It is called with the log locked and must not call back.
	DeleteDue func(l *Log, atMs int64)
}

// reportDeleteDueLocked reports when RemoveDeleted has something to do next.
func (l *Log) reportDeleteDueLocked() {
	if len(l.deletedSegments) > 0 && l.env.DeleteDue != nil {
		l.env.DeleteDue(l, l.deletedSegments[0].atMs)
	}
}

const (
	defaultProducerExpirationMs = 24 * 3600 * 1000
	defaultMaxProducers         = 100_000
)

func (e *Env) producerExpiration() int64 {
	if e.ProducerIDExpiration != nil {
		return e.ProducerIDExpiration()
	}
	if e.ProducerIDExpirationMs == 0 {
		return defaultProducerExpirationMs
	}
	return e.ProducerIDExpirationMs
}

func (e *Env) maxProducers() int {
	if e.MaxProducerIDs == 0 {
		return defaultMaxProducers
	}
	return e.MaxProducerIDs
}
