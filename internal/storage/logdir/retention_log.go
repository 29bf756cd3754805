package logdir

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// logRetained logs which segments retention has deleted and why, using Kafka's messages. It also warns, once per
// segment, if future timestamps prevent a deletion.
func (d *Dirs) logRetained(part *partition, result *commitlog.RetentionResult) {
	logf := func(log func(string, ...any), format string, args ...any) {
		log(fmt.Sprintf("[UnifiedLog partition=%s-%d, dir=%s] ", part.tp.Topic, part.tp.Partition, part.dir.path) + fmt.Sprintf(format, args...))
	}

	for i := range result.Deleted {
		segment := &result.Deleted[i]
		switch segment.Breach {
		case commitlog.StartOffsetBreach:
			logf(d.cfg.Logger.Info, "Deleting segment %s due to log start offset %d breach", segmentText(segment), segment.Limit)
		case commitlog.SizeBreach:
			logf(d.cfg.Logger.Info, "Deleting segment %s due to log retention size %d breach. Log size after deletion will be %d.",
				segmentText(segment), segment.Limit, segment.Left)
		case commitlog.TimeBreach:
			based := "largest record timestamp in"
			if segment.ByFileTime {
				based = "last modified time of"
			}
			logf(d.cfg.Logger.Info, "Deleting segment %s due to log retention time %dms breach based on the %s the segment",
				segmentText(segment), segment.Limit, based)
		}
	}

	// Add 1, because a segment may start at offset 0, which is the zero value of loggedFuture.
	if blocked := result.Future; blocked != nil && part.loggedFuture != blocked.BaseOffset+1 {
		part.loggedFuture = blocked.BaseOffset + 1
		logf(d.cfg.Logger.Warn, "%s contains future timestamp(s), making it ineligible to be deleted. Later segments are retained too, "+
			"because retention.ms is measured from the largest timestamp (%s). retention.bytes and kafka-delete-records still apply; "+
			"set message.timestamp.after.max.ms to reject such records",
			segmentText(blocked), time.UnixMilli(blocked.LargestTimestamp).UTC().Format(time.RFC3339))
	}
}

// logLate logs a late transaction once, and reports whether there is one. Only the coordinator knows whether it is hanging: a
// healthy transaction with old record timestamps is late too, and aborting it by offset loses records that it then commits.
func (d *Dirs) logLate(p *partition, nowMs int64) bool {
	if d.cfg.LateTransactionMs <= 0 {
		return false
	}

	txn, found := p.log.LateTransaction(nowMs - d.cfg.LateTransactionMs)
	if found && p.loggedLate != txn.FirstOffset+1 {
		p.loggedLate = txn.FirstOffset + 1
		d.cfg.Logger.Warn(fmt.Sprintf("An open transaction has old record timestamps, and may be hanging and blocking read_committed "+
			"consumers. Only if kafka-transactions find-hanging --topic %[1]s --partition %[2]d lists it for a super user, run "+
			"kafka-transactions abort --topic %[1]s --partition %[2]d --start-offset %[3]d", p.tp.Topic, p.tp.Partition, txn.FirstOffset),
			"producerId", txn.ProducerID, "lastTimestamp", time.UnixMilli(txn.LastTimestamp).UTC().Format(time.RFC3339))
	}
	return found
}

// segmentText formats a segment as in Kafka's log messages.
func segmentText(s *commitlog.OldSegment) string {
	text := fmt.Sprintf("LogSegment(baseOffset=%d, size=%d", s.BaseOffset, s.Size)
	if s.LargestTimestamp != 0 {
		text += fmt.Sprintf(", largestRecordTimestamp=%d", s.LargestTimestamp)
	}
	return text + ")"
}
