package share

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// An operator names jobs by their offsets, after comparing the keys in the log. A skip dead-letters them in steps from the front, because
// taking all at once would split the ranges so finely that each delivery became slow. Until its turn, a selected job is only held back in
// memory, so that an interrupted skip leaves ordinary jobs.

// skipStep is the number of jobs that wait for their letters at a time.
const skipStep = 4 * maxDeadLetterRecords

// skip is a selection of jobs that are being dead-lettered.
type skip struct {
	name      string
	offsets   []int64 // ascending
	taken     int     // how many have had their step
	expiresMs int64
	account   *memory.Account // is charged skipBytes for each offset
	progress  adminapi.JobProgress
}

const skipBytes = 16 // includes spare capacity

var (
	errOtherSkip = wire.Errorf(wire.InvalidRequest, "Another skip is running in this partition. Try again in a few seconds.")
	errSkipEnded = wire.Errorf(wire.InvalidRequest, "The partition has had a new leader or a reset, or the skip was held up for too long.")
	errSelection = wire.Errorf(wire.InvalidRequest, "The offsets must ascend, lie within the log and be at most %d.", adminapi.MaxSkippedJobs)
	errScattered = wire.Errorf(wire.InvalidRequest, "The partition has too many gaps between its complete jobs. Let the workers catch up.")
)

// RetryJobs ends the waits of jobs.
func (l *Leader) RetryJobs(topic wire.UUID, change adminapi.JobChange) (progress adminapi.JobProgress, _ error) {
	p, err := l.visit(partitionKey{change.Group, topic, change.Partition})
	if err != nil {
		return progress, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return progress, wire.NotLeaderOrFollower
	}

	progress.Selected, progress.Done = len(change.Offsets), true
	for _, offset := range change.Offsets {
		switch p.records.stateAt(offset) {
		case acquired:
			progress.Running++
		case waiting:
			progress.Changed++
			p.records.change(offset, offset, func(s *offsetRange) { s.state, s.deadlineMs = available, 0 })
		}
	}
	p.records.compact()
	p.wakeLocked(nil)
	return progress, nil
}

// stateAt returns the state that the ranges show for an offset.
func (r *records) stateAt(offset int64) state {
	switch {
	case offset < r.start:
		return acknowledged
	case offset >= r.end:
		return available
	}
	return r.ranges[r.find(offset)].state
}

// lettersForSkip returns the group's dead-letter topic, and why a skipped job would get no letter there, or "".
func (p *partition) lettersForSkip() (DeadLetterTopic, Refusal) {
	if !p.config().DeadLetters {
		return DeadLetterTopic{}, "The group drops its failed jobs, so a skip could not be undone. " +
			"Name a topic with brolga group alter --dead-letter-topic, or set share.failed.records=keep."
	}

	topic, err := p.leader.opts.DeadLetters.Topic(p.key.group)
	switch {
	case err != nil:
		return topic, Refusal("The dead-letter topic " + topic.Name + " accepts no letters. " + err.Error())
	case topic.Name == p.source.Topic():
		return topic, "These jobs are in the group's own dead-letter topic, so they would get no letters."
	}
	return topic, ""
}

// SkipJobs adds jobs to a skip, which it starts if necessary. account is charged for them.
func (l *Leader) SkipJobs(topic wire.UUID, change adminapi.JobChange, account *memory.Account) (progress adminapi.JobProgress, _ error) {
	p, err := l.visit(partitionKey{change.Group, topic, change.Partition})
	if err != nil {
		return progress, err
	}
	if _, refusal := p.lettersForSkip(); refusal != "" {
		return progress, wire.Errorf(wire.InvalidRequest, "%s", refusal)
	}
	_, _, end, err := p.source.Readable(p.config().CommittedOnly)
	if err != nil {
		return progress, err
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return progress, wire.NotLeaderOrFollower
	}
	p.endExpiredSkipLocked()
	current := p.records.skipping
	if current == nil {
		current = &skip{name: change.Skip, account: account}
	}

	switch {
	case current.name != change.Skip:
		return progress, errOtherSkip
	case !current.canAdd(change.Offsets, min(end, p.records.start+maxFinished)):
		return progress, errSelection
	case !current.account.RetainSpare(int64(len(change.Offsets))*skipBytes, indexDivisor):
		return progress, wire.Errorf(wire.InvalidRequest, "The broker has no memory for so many jobs. Select fewer.")
	}
	current.offsets = append(current.offsets, change.Offsets...)
	current.progress.Selected, current.expiresMs = len(current.offsets), p.keptUntilMs
	p.records.skipping = current
	return current.progress, nil
}

// canAdd reports whether offsets continue the selection, and are below end.
func (s *skip) canAdd(offsets []int64, end int64) bool {
	previous := int64(-1)
	if n := len(s.offsets); n > 0 {
		previous = s.offsets[n-1]
	}
	for _, offset := range offsets {
		if offset <= previous || offset >= end {
			return false
		}
		previous = offset
	}
	return len(s.offsets)+len(offsets) <= adminapi.MaxSkippedJobs
}

// ContinueSkip takes the next step of a skip, unless the letters of the previous one are still being written. It does not wait.
func (l *Leader) ContinueSkip(topic wire.UUID, change adminapi.JobChange) (adminapi.JobProgress, error) {
	p := l.existing(partitionKey{change.Group, topic, change.Partition})
	if p == nil {
		return adminapi.JobProgress{}, errSkipEnded
	}
	_, refusal := p.lettersForSkip()

	p.mu.Lock()
	defer p.mu.Unlock()
	p.endExpiredSkipLocked()
	r := p.records
	if r == nil || r.skipping == nil || r.skipping.name != change.Skip || !p.leadsLocked() {
		return adminapi.JobProgress{}, errSkipEnded
	}

	current := r.skipping
	p.keepOpenLocked()
	current.expiresMs = p.keptUntilMs
	switch {
	case refusal != "":
		p.endSkipLocked()
		return current.progress, wire.Errorf(wire.InvalidRequest, "%s", refusal)
	case slices.ContainsFunc(r.ranges, func(s offsetRange) bool { return s.state == archiving && s.ending == skipped }):
		return current.progress, nil
	case len(r.ranges) > 2*adminapi.MaxSkippedJobs+maxJobSpans: // the coordinator stores them all in one record
		p.endSkipLocked()
		return current.progress, errScattered
	}

	r.advanceSkip()
	if current.progress.Done {
		p.endSkipLocked()
	} else {
		p.changedLocked()
	}
	return current.progress, nil
}

// advanceSkip starts to dead-letter the next jobs. After the last, it returns to those that were running at their step.
func (r *records) advanceSkip() {
	current := r.skipping
	step := current.offsets[current.taken:min(current.taken+skipStep, len(current.offsets))]
	current.taken += len(step)
	isLast := len(step) == 0
	if isLast {
		step = current.offsets
	} else {
		r.show(step)
	}

	progress := &current.progress
	progress.Changed += progress.Pending
	progress.Pending, progress.Running = 0, 0
	for _, offset := range step {
		switch r.stateAt(offset) {
		case acquired: // its key's next job would run beside it
			progress.Running++
		case available, waiting:
			progress.Pending++
			r.extend(offset + 1)
			r.change(offset, offset, func(s *offsetRange) {
				s.state, s.deadlineMs, s.unwritten = archiving, 0, true
				s.ending = skipped
			})
		}
	}
	r.compact()
	progress.Done = isLast && progress.Pending == 0
}

// show gives the hidden ones among sorted offsets their true state. They stay in their backlogs until they are complete.
func (r *records) show(offsets []int64) {
	hidden := slices.DeleteFunc(r.hiddenIn(offsetSpan{offsets[0], offsets[len(offsets)-1] + 1}), func(offset int64) bool {
		_, selected := slices.BinarySearch(offsets, offset)
		return !selected
	})
	slices.Sort(hidden)
	r.reveal(hidden)
	for _, offset := range hidden {
		r.keys.blocked.shown[offset] = true
	}
}

// unblockComplete removes the complete records within bounds from their backlogs.
func (r *records) unblockComplete(bounds offsetSpan) {
	if r.keys == nil || len(r.keys.blocked.shown) == 0 {
		return
	}
	shown := r.keys.blocked.shown
	for _, b := range r.keys.backlogs {
		r.keys.removeBlocked(b, bounds.from, bounds.end, func(offset int64) bool {
			complete := shown[offset] && r.stateAt(offset).terminal()
			if complete {
				delete(shown, offset)
			}
			return complete
		})
	}
}

// holdSelected makes the available records in [first, last] wait if a skip has selected them. The caller must call compact afterwards.
func (r *records) holdSelected(first, last int64) {
	if r.skipping == nil {
		return
	}
	from, _ := slices.BinarySearch(r.skipping.offsets, first)
	to, _ := slices.BinarySearch(r.skipping.offsets, min(last+1, r.end))
	for _, offset := range r.skipping.offsets[from:max(from, to)] {
		if r.stateAt(offset) == available {
			r.change(offset, offset, func(s *offsetRange) { s.state, s.deadlineMs = waiting, r.skipping.expiresMs })
			r.deadlineMs = min(r.deadlineMs, r.skipping.expiresMs)
		}
	}
}

func (p *partition) endExpiredSkipLocked() {
	if r := p.records; r != nil && r.skipping != nil && p.leader.nowMs() >= r.skipping.expiresMs {
		p.endSkipLocked()
	}
}

func (p *partition) endSkipLocked() {
	if r := p.records; r != nil && r.skipping != nil {
		r.skipping.account.Release(int64(len(r.skipping.offsets)) * skipBytes)
		r.skipping = nil
	}
}
