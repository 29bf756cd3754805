package share

import (
	"cmp"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxJobSpans is about the size of a page of jobs.
	maxJobSpans = 20_000
	// listKeysTime limits how long a list reads keys. The jobs beyond them are reported as queued.
	listKeysTime = 5 * time.Second
)

// Jobs returns a page of the incomplete offsets of a share partition. The leader has only the hashes of keys, so the client reads the
// records itself.
func (l *Leader) Jobs(topic wire.UUID, query adminapi.JobQuery, meter *memory.Meter) (jobs adminapi.Jobs, _ error) {
	p, err := l.visit(partitionKey{query.Group, topic, query.Partition})
	if err != nil {
		return jobs, err
	}
	l.ReadKeys(query.Group, topic, query.Partition, meter, listKeysTime)

	jobs.Committed, jobs.Ordered = p.config().CommittedOnly, p.config().Ordered
	_, logStart, end, err := p.source.Readable(jobs.Committed)
	if err != nil {
		return jobs, err
	}
	start, spans, hidden, err := p.incomplete(offsetSpan{max(query.From, logStart), end}, query.Notable)
	if err != nil {
		return jobs, err
	}
	if jobs.Status, err = l.Status(topic, adminapi.Queue{Group: query.Group, Partition: query.Partition, Start: start}); err != nil {
		return jobs, err
	}

	// The hidden offsets are sorted without the mutex, which deliveries need.
	slices.Sort(hidden)
	spans = append(spans, blockedSpans(hidden)...)
	slices.SortFunc(spans, func(a, b adminapi.JobSpan) int { return cmp.Compare(a.First, b.First) })
	jobs.End, jobs.More = end, len(spans) > maxJobSpans
	jobs.Spans = spans[:min(len(spans), maxJobSpans)]
	if jobs.Status.Delayed > 0 {
		jobs.Spans = markDelayed(jobs.Spans, jobs.Status.DueEnd)
	}

	letters, refusal := p.lettersForSkip()
	jobs.NoLetters = string(refusal)
	jobs.Uncopied = !letters.Copy || (letters.Automatic && l.opts.DeadLetters.Exposure(letters.Name, p.source.Topic()) != "")
	return jobs, nil
}

// blockedSpans returns the first runs of sorted offsets. One run beyond a page shows that there are more.
func blockedSpans(offsets []int64) (spans []adminapi.JobSpan) {
	for i, offset := range offsets {
		switch {
		case i > 0 && offsets[i-1] == offset-1:
			spans[len(spans)-1].Last = offset
		case len(spans) > maxJobSpans:
			return spans
		default:
			spans = append(spans, adminapi.JobSpan{First: offset, Last: offset, State: adminapi.DeliveryBlocked})
		}
	}
	return spans
}

// incomplete returns the start offset, the first spans of the incomplete offsets within bounds, and the hidden ones among those offsets.
func (p *partition) incomplete(bounds offsetSpan, notable bool) (start int64, spans []adminapi.JobSpan, hidden []int64, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return 0, nil, nil, wire.NotLeaderOrFollower
	}

	r, nowMs := p.records, p.leader.nowMs()
	if r.keys != nil {
		r.updateKeys()
	}
	untracked := []offsetRange{{first: r.end, last: bounds.end - 1}}
	for _, ranges := range [][]offsetRange{r.ranges[r.find(bounds.from):], untracked} {
		for _, s := range ranges {
			s.first, s.last = max(s.first, bounds.from), min(s.last, bounds.end-1)
			for !s.state.terminal() && s.first <= s.last && len(spans) <= maxJobSpans {
				span := r.firstSpan(&s, nowMs)
				wasTried := s.state != available || span.Failure != ""
				if !notable || wasTried || span.Behind > 0 {
					spans = append(spans, span)
				}
				s.first = span.Last + 1
			}
		}
	}

	if !notable {
		hidden = r.hiddenIn(bounds)
	}
	return r.start, spans, hidden, nil
}

// firstSpan describes the beginning of an incomplete range. With key order, that is a single offset if its key has been read.
func (r *records) firstSpan(s *offsetRange, nowMs int64) adminapi.JobSpan {
	span := adminapi.JobSpan{First: s.first, Last: s.last, State: adminapi.DeliveryReady, Attempts: s.count, Failure: s.lastFailure()}
	if index := r.keys; index != nil && s.first >= index.next {
		span.State = adminapi.DeliveryQueued
	} else if index != nil {
		span.Last, span.State = s.first, adminapi.DeliveryBlocked
		if i, isHead := findEntry(index.entries, s.first); isHead {
			span.State, span.Behind = adminapi.DeliveryReady, index.entries[i].blocks()
		}
	}

	switch s.state {
	case acquired:
		span.State, span.Member = adminapi.DeliveryRunning, s.owner.id
	case archiving:
		span.State = adminapi.DeliveryDeadLettering
	case waiting:
		span.State, span.WaitMs = adminapi.DeliveryRetrying, max(s.deadlineMs-nowMs, 1)
		if s.isPostponed() {
			span.State = adminapi.DeliveryPostponed
		}
	}
	return span
}

// markDelayed changes the state of the untried offsets from dueEnd on.
func markDelayed(spans []adminapi.JobSpan, dueEnd int64) (marked []adminapi.JobSpan) {
	for _, span := range spans {
		untried := span.Attempts == 0 && span.Failure == "" && span.State != adminapi.DeliveryDeadLettering
		if untried && span.Last >= dueEnd {
			if span.First < dueEnd {
				marked = append(marked, adminapi.JobSpan{First: span.First, Last: dueEnd - 1, State: span.State})
			}
			span.First, span.State = max(span.First, dueEnd), adminapi.DeliveryDelayed
		}
		marked = append(marked, span)
	}
	return marked
}

// hiddenIn returns the hidden offsets within bounds, in no order.
func (r *records) hiddenIn(bounds offsetSpan) (hidden []int64) {
	if r.keys == nil {
		return nil
	}
	for _, b := range r.keys.backlogs {
		from, _ := slices.BinarySearch(b.offsets, bounds.from)
		to, _ := slices.BinarySearch(b.offsets, max(bounds.from, bounds.end))
		hidden = append(hidden, b.offsets[from:to]...)
	}
	if len(r.keys.blocked.shown) > 0 {
		hidden = slices.DeleteFunc(hidden, func(offset int64) bool { return r.keys.blocked.shown[offset] })
	}
	return hidden
}

// endingNames has the reasons for failures that a member has not explained.
var endingNames = map[ending]string{
	released: "released", rejected: "rejected", expired: "lock expired", disconnected: "worker disconnected",
}

// lastFailure returns why the latest delivery that has ended did not succeed, or "" if none has.
func (s *offsetRange) lastFailure() string {
	if s.history != nil && s.history.reason != "" {
		return s.history.reason
	}
	if s.ending == unknownEnding && (s.count > 1 || (s.count == 1 && s.state != acquired)) {
		return "unknown" // only the count is persisted
	}
	return endingNames[s.ending]
}
