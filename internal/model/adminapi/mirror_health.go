package adminapi

import (
	"cmp"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/health"
)

const (
	// maxMirrorDelay is the lag, and the age of group offsets, above which a mirror has a finding.
	maxMirrorDelay = 5 * time.Minute
	// maxMirrorStop is the time after which a promotion or failover counts as stuck.
	maxMirrorStop = time.Minute
)

// Observe returns the problems of the mirrors: at most MaxReplicaProblems of each kind.
func (s *MirrorStatus) Observe(now time.Time) (problems []health.MirrorProblem) {
	counts := map[health.Name]int{}
	for _, m := range s.Mirrors {
		m.observe(now, func(name health.Name, topic, detail string) {
			counts[name]++
			if counts[name] <= MaxReplicaProblems {
				problems = append(problems, health.MirrorProblem{Name: name, Mirror: m.Name, Topic: topic, Detail: detail})
			}
		})
	}
	return problems
}

// addMirrorProblem reports a problem of a topic or, if topic is empty, of the whole mirror.
type addMirrorProblem func(name health.Name, topic, detail string)

// observe reports the problems of the mirror's topics and, unless it is paused or stopped, those of the mirror itself.
func (m *Mirror) observe(now time.Time, add addMirrorProblem) {
	copying := false
	stopped := 0
	for _, topic := range m.Topics {
		topic.observe(m, now, add)
		copying = copying || topic.State == MirrorMirroring
		if topic.State == MirrorStopped {
			stopped++
		}
	}

	if m.State != MirrorMirroring {
		return
	}

	for _, conflict := range m.Conflicts {
		add(health.MirrorIncomplete, conflict.Topic, conflict.Reason)
	}

	migrated := stopped > 0 && stopped == len(m.Topics) // its source may have been shut down
	if (m.Unreachable || m.Error != "") && !migrated {
		add(health.MirrorStalled, "", cmp.Or(m.Error, "the source is unreachable"))
	}

	age := now.Sub(time.UnixMilli(m.CreatedMs))
	detail := "no offsets are known to have been stored"
	if m.OffsetAgeSeconds != nil {
		age = duration(m.OffsetAgeSeconds)
		detail = "the stored offsets are " + wording.FormatDuration(age) + " old"
	}
	if copying && age > maxMirrorDelay && len(m.Settings.Groups) > 0 {
		add(health.MirrorOffsetsStale, "", detail)
		for _, obstacle := range m.OffsetObstacles {
			add(health.MirrorOffsetsStale, obstacle.Topic, obstacle.Reason)
		}
	}
}

// observe reports the problems of one of the mirror's topics. A topic that has stopped, is stopping or has failed has at most one.
func (t *MirrorTopic) observe(mirror *Mirror, now time.Time, add addMirrorProblem) {
	switch {
	case t.State == MirrorStopped:
		if t.SourceGrowth != nil && *t.SourceGrowth > 0 {
			add(health.MirrorSourceWritten, t.Topic, fmt.Sprintf("the source's end offsets have grown by %d", *t.SourceGrowth))
		}
		return
	case t.State == MirrorStopping:
		if now.Sub(time.UnixMilli(t.StoppedMs)) > maxMirrorStop {
			add(health.MirrorStalled, t.Topic, "it has begun to stop, but some partitions are not writable")
		}
		return
	case t.Cause != "":
		add(health.MirrorFailed, t.Topic, t.Cause)
		return
	case t.State == MirrorReversing:
		add(health.MirrorStalled, t.Topic, "it rejects writes, but has not become a copy yet")
	case t.State == MirrorMirroring && t.Error != "" && !mirror.Unreachable: // an unreachable source is reported once, for the mirror
		add(health.MirrorStalled, t.Topic, t.Error)
	}

	if t.Unverified != "" {
		add(health.MirrorIncomplete, t.Topic, t.Unverified)
	}

	lag := duration(t.LagSeconds)
	tombstonesAtRisk := t.TombstoneAgeSeconds != nil && t.TombstoneLimitSeconds != nil && *t.TombstoneAgeSeconds > *t.TombstoneLimitSeconds/2
	switch {
	case tombstonesAtRisk:
		limit := wording.FormatDuration(duration(t.TombstoneLimitSeconds))
		age := wording.FormatDuration(duration(t.TombstoneAgeSeconds))
		add(health.MirrorLagging, t.Topic, fmt.Sprintf(
			"the source keeps tombstones for %s, and those of the last %s may not have been copied; raise delete.retention.ms there", limit, age))
	case t.State == MirrorMirroring && !t.Incomplete && lag > maxMirrorDelay: // the initial copy is expected to lag
		add(health.MirrorLagging, t.Topic, "it is "+wording.FormatDuration(lag)+" behind the source")
	}
}

// duration converts seconds. It returns 0 for nil.
func duration(seconds *float64) time.Duration {
	if seconds == nil {
		return 0
	}
	return time.Duration(*seconds * float64(time.Second))
}

// SecondAttemptAdvice says how to mirror a topic again that has been made writable.
const SecondAttemptAdvice = "stop its clients here, save the records and group offsets that the source lacks, " +
	"run brolga topic delete TOPIC, and then run brolga mirror resume NAME --topics TOPIC"

// SourceGrowthAdvice is the remedy for a promoted topic whose source has new records.
const SourceGrowthAdvice = "if a producer was left behind, move it and produce those records here; if the migration was rolled back, " +
	SecondAttemptAdvice

// GrowthWarnings returns a warning for each promoted topic to which a producer has since written in the source.
func GrowthWarnings(topics []MirrorTopic) (warnings []MirrorIssue) {
	for i := range topics {
		if t := &topics[i]; t.SourceGrowth != nil && *t.SourceGrowth > 0 {
			reason := fmt.Sprintf("the source has grown by %s since the promotion; %s",
				wording.Count(int(*t.SourceGrowth), "offset"), SourceGrowthAdvice)
			warnings = append(warnings, MirrorIssue{Topic: t.Topic, Reason: reason})
		}
	}
	return warnings
}
