package share

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

// failures describes the archived records of a share partition. It outlives the partition, which closes when its members leave.
type failures struct {
	topic      string
	stateEpoch int32
	outcomes
	reasonMs    int64 // when records were last dropped for the reason
	exhaustedMs int64 // when letters were last written to exhaustedTo
	uncopiedMs  int64 // when the letters of uncopied were written
}

// recentReason returns why records were dropped within dropReportTime, or "" if none were.
func (f *failures) recentReason(nowMs int64) health.DropReason {
	if nowMs-f.reasonMs >= dropReportTime.Milliseconds() {
		return ""
	}
	return f.reason
}

const (
	// maxFailures limits the number of share partitions whose failures are remembered.
	maxFailures = 10_000
	// dropReportTime is how long records that were dropped, ran out of attempts or were not copied remain a finding.
	dropReportTime = 15 * time.Minute
	// A backlog is a finding from 1/backlogWarningDivisor of its limit on.
	backlogWarningDivisor = 5
)

// noteFailuresLocked adds the records that were archived since its last call to the Leader's failures.
func (p *partition) noteFailuresLocked() {
	l, added := p.leader, p.records.outcomes
	if added == (outcomes{}) {
		return
	}
	p.records.outcomes = outcomes{}

	l.mu.Lock()
	defer l.mu.Unlock()
	total, known := l.failures[p.key]
	if !known && len(l.failures) >= maxFailures {
		// Only the failures of open partitions are kept.
		maps.DeleteFunc(l.failures, func(key partitionKey, _ failures) bool { return l.partitions[key] == nil })
	}

	total.topic, total.stateEpoch = p.source.Topic(), p.stateEpoch
	total.deadLettered += added.deadLettered
	total.dropped += added.dropped
	total.expired += added.expired
	total.deleted += added.deleted
	if added.reason != "" {
		total.reason, total.reasonMs = added.reason, l.nowMs()
	}
	if added.exhaustedTo.Name != "" {
		total.exhaustedTo, total.exhaustedBy, total.exhaustedMs = added.exhaustedTo, added.exhaustedBy, l.nowMs()
	}
	if added.uncopied.topic != "" {
		total.uncopied, total.uncopiedMs = added.uncopied, l.nowMs()
	}
	l.failures[p.key] = total
}

// forgetFailures discards the failures from before a share partition's offsets were altered or deleted, given its current state
// epoch and start offset. A state without a start offset has delivered nothing, whatever its epoch.
func (l *Leader) forgetFailures(key partitionKey, stateEpoch int32, start int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failures[key].stateEpoch != stateEpoch || start == noOffset {
		delete(l.failures, key)
	}
}

// Problems returns one problem for each affected share partition, in no particular order. It does not read the logs. retentionMs returns
// the age at which a topic deletes records, or a negative number if it does not.
func (l *Leader) Problems(retentionMs func(topic string) int64) (all []health.QueueProblem) {
	for _, p := range l.openPartitions() {
		all = append(all, p.problems(retentionMs)...)
	}

	l.mu.Lock()
	failed := maps.Clone(l.failures)
	l.mu.Unlock()
	for key, f := range failed {
		if reason := f.recentReason(l.nowMs()); reason != "" {
			all = append(all, health.QueueProblem{Name: health.QueueRecordsDropped, Group: key.group, Topic: f.topic, Reason: reason})
		}
		if to := f.exhaustedTo; to.Name != "" && l.nowMs()-f.exhaustedMs < dropReportTime.Milliseconds() {
			problem := health.QueueProblem{
				Name: health.QueueDeadLetters, Group: key.group, Topic: f.topic, DeadLetterTopic: to.Name, Failure: f.exhaustedBy,
			}
			if !to.Copy {
				problem.Detail = originalsExpire(retentionMs(f.topic))
			}
			all = append(all, problem)
		}
		if to := f.uncopied; to.topic != "" && l.nowMs()-f.uncopiedMs < dropReportTime.Milliseconds() {
			all = append(all, health.QueueProblem{
				Name: health.QueueDeadLettersUncopied, Group: key.group, Topic: f.topic, DeadLetterTopic: to.topic,
				Detail: originalsExpire(retentionMs(f.topic)) + " " + to.exposure,
			})
		}
	}
	return all
}

// originalsExpire says until when letters that only identify their records can be redriven, given the retention time of those records.
func originalsExpire(retentionMs int64) string {
	const start = "They only identify the records, so redrive them before the originals expire"
	if retentionMs < 0 {
		return start + ", which they do only through compaction or retention.bytes."
	}
	retention := wording.FormatDuration(time.Duration(min(retentionMs, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond)
	return start + ": " + retention + " after they were produced, or earlier through compaction or retention.bytes."
}

// deadLetterProblemLocked says why dead letters are waiting, or returns "" if they are not or have only begun to.
func (p *partition) deadLetterProblemLocked() string {
	failure := p.letters.failure
	if refusal, refused := errors.AsType[Refusal](failure); refused {
		return string(refusal)
	}
	if failure != nil && p.leader.nowMs()-p.letters.failingSinceMs >= deadLetterPatience.Milliseconds() {
		return "Their letters cannot be written: " + strings.TrimSuffix(failure.Error(), ".") + "."
	}
	// Other letters may be passing an oversized one.
	if slices.ContainsFunc(p.records.ranges, func(s offsetRange) bool { return s.state == archiving && s.oversized }) {
		return errOversized.Error()
	}
	return ""
}

// problems reports whether dead letters are waiting, whether waiting or blocked records have filled the window, whether keys cannot be
// read, have a large backlog or are overdue, and whether retention deletes records before they are due.
func (p *partition) problems(retentionMs func(topic string) int64) (all []health.QueueProblem) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.records == nil || (p.delay.ms == 0 && p.records.keys == nil && p.records.count(waiting) == 0 && !p.letters.running) {
		return nil
	}

	c, topic := p.config(), p.source.Topic()
	var status adminapi.QueueStatus
	end := p.source.Log().EndOffset()
	p.records.describe(&status, c, p.records.start, end)
	p.describeKeysLocked(&status, c, end)

	add := func(name health.Name, offset *int64) {
		problem := health.QueueProblem{Name: name, Group: p.key.group, Topic: topic}
		if offset != nil {
			problem.At = health.Record{Topic: topic, Partition: p.key.number, Offset: *offset}
			problem.Failure = p.records.jobAt(*offset).Failure
		}
		all = append(all, problem)
	}
	if detail := p.deadLetterProblemLocked(); detail != "" {
		all = append(all, health.QueueProblem{
			Name: health.QueueDeadLettersWaiting, Group: p.key.group, Topic: topic, DeadLetterTopic: p.letters.topic.Name, Detail: detail,
		})
	}
	if status.WindowFull {
		add(health.QueueWindowFull, status.BlockingOffset)
	}
	if index := p.records.keys; index != nil {
		if index.stopped() {
			add(health.QueueKeysUnreadable, &index.unreadable.last)
		}
		if blocker, stuck := index.worstBlocker(); stuck >= c.blockedLimit()/backlogWarningDivisor {
			add(health.QueueKeyBacklog, &blocker.offset)
		}
		if offset, endMs, ok := index.firstOverdue(c.policy(), retentionOf(p.source.Log())); ok {
			add(health.QueueAttemptsUsed, &offset)
			problem := &all[len(all)-1]
			problem.UntilMs, problem.Others = p.leader.opts.Runtime.WallMs()+max(endMs-p.leader.nowMs(), 0), index.overdue-1
		}
	}
	if ms := retentionMs(topic); c.DelayMs > 0 && ms >= 0 && ms <= c.DelayMs {
		add(health.QueueRetentionShort, nil)
	}

	if len(all) > 0 && p.sessions == 0 && !p.verifying {
		p.verifying = p.leader.spawn(p.verifyAndResume) // the group may have been deleted
	}
	return all
}
