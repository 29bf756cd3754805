package logdir

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
)

// logRetained logs what retention has deleted and why, in Kafka's words. It also logs, once
// for each segment, that timestamps in the future prevent a deletion.
func (d *Dirs) logRetained(p *partition, done *commitlog.Retained) {
	say := func(log func(string, ...any), format string, args ...any) {
		log(fmt.Sprintf("[UnifiedLog partition=%s-%d, dir=%s] ", p.tp.Topic, p.tp.Partition, p.dir.path) + fmt.Sprintf(format, args...))
	}
	for i := range done.Deleted {
		s := &done.Deleted[i]
		switch s.Breach {
		case commitlog.StartOffsetBreach:
			say(d.cfg.Logger.Info, "Deleting segment %s due to log start offset %d breach", segmentText(s), s.Limit)
		case commitlog.SizeBreach:
			say(d.cfg.Logger.Info, "Deleting segment %s due to log retention size %d breach. Log size after deletion will be %d.",
				segmentText(s), s.Limit, s.Left)
		case commitlog.TimeBreach:
			based := "largest record timestamp in"
			if s.ByFileTime {
				based = "last modified time of"
			}
			say(d.cfg.Logger.Info, "Deleting segment %s due to log retention time %dms breach based on the %s the segment",
				segmentText(s), s.Limit, based)
		}
	}
	// A segment may begin at 0, which is the initial value of heldBy.
	if f := done.Future; f != nil && p.heldBy != f.BaseOffset+1 {
		p.heldBy = f.BaseOffset + 1
		say(d.cfg.Logger.Warn, "%s contains future timestamp(s), making it ineligible to be deleted, and what comes after it: "+
			"retention.ms counts from the newest record, which is of %s. retention.bytes and kafka-delete-records still delete, "+
			"and message.timestamp.after.max.ms refuses such records", segmentText(f), time.UnixMilli(f.LargestTimestamp).UTC().Format(time.RFC3339))
	}
}

// logLate logs a hanging transaction once, and reports whether there is one.
func (d *Dirs) logLate(p *partition, nowMs int64) bool {
	if d.cfg.LateTransactionMs <= 0 {
		return false
	}
	t, found := p.log.LateTransaction(nowMs - d.cfg.LateTransactionMs)
	if found && p.loggedLate != t.FirstOffset+1 {
		p.loggedLate = t.FirstOffset + 1
		d.cfg.Logger.Warn(fmt.Sprintf("A transaction hangs, and readers of committed records wait for it: "+
			"end it with kafka-transactions abort --topic %s --partition %d --start-offset %d", p.tp.Topic, p.tp.Partition, t.FirstOffset),
			"producerId", t.ProducerID, "since", time.UnixMilli(t.LastTimestamp).UTC().Format(time.RFC3339))
	}
	return found
}

// segmentText formats a segment as Kafka's log does.
func segmentText(s *commitlog.OldSegment) string {
	text := fmt.Sprintf("LogSegment(baseOffset=%d, size=%d", s.BaseOffset, s.Size)
	if s.LargestTimestamp != 0 {
		text += fmt.Sprintf(", largestRecordTimestamp=%d", s.LargestTimestamp)
	}
	return text + ")"
}
