package share

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

// passDeletedLocked moves the group to the start of the log, and counts the incomplete offsets before it as dropped. The state must be
// loaded, and no fetch may hold the claim.
func (p *partition) passDeletedLocked(logStart int64) {
	if r := p.records; r.start < logStart {
		deleted := r.startAt(min(p.source.DeletedTo(), logStart))
		expired := r.startAt(logStart)
		r.outcomes.deleted += deleted
		r.outcomes.expired += expired
		r.outcomes.dropped += deleted + expired

		if expired > 0 {
			r.outcomes.reason = health.Expired
			p.leader.opts.Log.Warn("Retention has deleted records that a share group had not completed", "group", p.key.group,
				"topic", p.source.Topic(), "partition", p.key.number, "upTo", expired)
		}
	}

	p.storeStartLocked()
	p.noteFailuresLocked()
}

// overtakenWait limits how long a status waits for a partition to count its deleted records. A later status has them otherwise.
const overtakenWait = 100 * time.Millisecond

// openOvertaken briefly opens a share partition without members if its stored start offset is below the log's, so that it counts the
// deleted records.
func (l *Leader) openOvertaken(key partitionKey, logStart int64) {
	if start, err := l.storedStart(key); err != nil || start >= logStart { // a client's word is not enough
		return
	}

	l.Resume(Unfinished{key.group, key.topic, key.number})
	if p := l.existing(key); p != nil {
		l.opts.Runtime.SleepUnless(p.ended, overtakenWait)
	}
}
