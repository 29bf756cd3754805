package commitlog

import (
	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"math"
)

// Env is shared by all logs of a process.
type Env struct {
	FS  vfs.FS
	Now func() int64 // returns Unix time in ms
	FDs *FDCache

	// ProducerIDExpirationMs is how long an idle producer ID is retained (producer.id.expiration.ms); 0 means one day.
	// See Log.ExpireProducers.
	ProducerIDExpirationMs int64
	// ProducerIDExpiration, if set, overrides ProducerIDExpirationMs with a value that may change at run time.
	ProducerIDExpiration func() int64
	// MaxProducerIDs limits the number of producer IDs tracked per log; 0 means 100,000, or no limit if Stored is set. The least
	// recently used IDs are evicted first.
	MaxProducerIDs int
	// Stored, if set, limits the memory of the producer IDs of all logs.
	Stored *fair.StateBudget

	// LowerRecoveryPoint, if set, is called before a log is truncated below its recovery point, and must persist the
	// new recovery point. Otherwise a crash after the truncation would look like a loss of flushed data.
	LowerRecoveryPoint func(dir string, offset int64) error

	// Truncating, if set, is called with the log locked before every truncation. It must durably discard the copies that CopyTail
	// has made of the batches from offset on.
	Truncating func(dir string, offset int64) error

	// VerifyFiles makes logs keep a manifest of their files, verify the files that an earlier process wrote before using them, and
	// verify the batches that Read returns. The owner must call Flush after Dirty, and checkpoint every start offset other than 0.
	VerifyFiles bool

	// SaveStartOffset, if set, is called with the log locked after its start offset has decreased, and must checkpoint it.
	SaveStartOffset func(dir string) error

	// MakeDir creates the directory of a log that was opened with CreateOnFirstUse. It is called with the log locked. It returns
	// ErrClosed if the log is about to be deleted.
	MakeDir func(dir string) error

	// Dirty, if set, is called on the first write after a Sync, and when the manifest needs a Flush. It is called with the
	// log locked and must not call back into the log.
	Dirty func(*Log)

	// DeferIndexes, if set, reports whether Sync should leave the index entries of the active segment in memory, which saves several
	// disk writes. They are still written when enough have accumulated, and recovery rebuilds the missing ones.
	DeferIndexes func() bool

	// Rolled, if set, is called when a log with cleanup.policy=compact or remote.storage.enable=true rolls a segment.
	// The previous segment should be synced soon, so that it can be compacted or uploaded. Rolled is called with the log
	// locked and must not call back into the log.
	Rolled func(*Log)

	// DeleteDue, if set, is called with the earliest time at which RemoveDeleted can remove the files of a deleted
	// segment. It is called with the log locked and must not call back into the log.
	DeleteDue func(l *Log, atMs int64)

	// Stopping, if set, reports whether the owner is shutting down. EnforceRetention then leaves the remaining files for its next call,
	// which may be after a restart.
	Stopping func() bool
}

// reportDeleteDueLocked notifies the owner of the next time that RemoveDeleted should be called.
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
	switch {
	case e.MaxProducerIDs != 0:
		return e.MaxProducerIDs
	case e.Stored != nil:
		return math.MaxInt32 // the budget rejects new producers instead
	}
	return defaultMaxProducers
}
