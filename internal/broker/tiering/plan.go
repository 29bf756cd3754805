package tiering

import (
	"math"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// localLayout is a snapshot of a replica's local log. Its methods decide what to upload, expire and evict, and perform no
// I/O.
type localLayout struct {
	segments []commitlog.SegmentInfo // oldest first; the last one is active
	// start and remoteEnd are the pointer's offsets.
	start, remoteEnd          int64
	highWatermark, lastStable int64
	// uploadedBytes is the size of the part below remoteEnd of the segment that contains remoteEnd.
	uploadedBytes int64

	nowMs int64
	// dueMs is the earliest time at which a decision that was based on a segment's age will change.
	dueMs int64
}

// older reports whether a timestamp is more than limitMs in the past. A negative limit is never exceeded. If the limit will be
// exceeded later, it lowers dueMs to that time.
func (l *localLayout) older(timestampMs, limitMs int64) bool {
	if limitMs < 0 {
		return false
	}

	if l.nowMs-timestampMs > limitMs {
		return true
	}

	if timestampMs < math.MaxInt64-limitMs { // otherwise, the sum overflows
		l.dueMs = min(l.dueMs, timestampMs+limitMs+1)
	}
	return false
}

// breaches reports whether retention removes the oldest segment, given its largest timestamp and the bytes after it. It may lower dueMs.
func (l *localLayout) breaches(limit limits, timestampMs, following int64) bool {
	return (limit.bytes >= 0 && following >= limit.bytes) || l.older(timestampMs, limit.ms)
}

// localOnly returns the segments with records beyond the remote end, and the total size of those records. The first
// segment's size excludes what has been uploaded, so that no byte is counted twice (KAFKA-20732).
func (l *localLayout) localOnly() (segments []commitlog.SegmentInfo, bytes int64) {
	for _, s := range l.segments {
		if s.End <= l.remoteEnd {
			continue
		}
		if s.Base < l.remoteEnd {
			s.Bytes -= l.uploadedBytes
		}
		segments = append(segments, s)
		bytes += s.Bytes
	}
	return segments, bytes
}

// active reports whether s is the active segment. s may be a copy.
func (l *localLayout) active(s *commitlog.SegmentInfo) bool {
	return s.Base == l.segments[len(l.segments)-1].Base
}

// backlog returns the closed segments that have not been uploaded.
func (l *localLayout) backlog() (closed amount) {
	pending, _ := l.localOnly()
	for i := range pending {
		if !l.active(&pending[i]) {
			closed.segments++
			closed.bytes += pending[i].Bytes
		}
	}
	return closed
}

// uploadable returns the offset up to which records are due for upload, and their size.
func (l *localLayout) uploadable(policy *topicPolicy) (to int64, due amount) {
	to = l.remoteEnd
	pending, following := l.localOnly()
	for i := range pending {
		segment := &pending[i]
		following -= segment.Bytes
		if policy.copyDisabled || l.active(segment) || segment.End > l.highWatermark {
			break
		}

		future := policy.copyLag.ms > 0 && segment.MaxTimestampMs > l.nowMs // its age is unknown
		if policy.copyLag.ms != 0 && !future && !l.breaches(policy.copyLag, segment.MaxTimestampMs, following) {
			break
		}

		to = segment.End
		due.segments++
		due.bytes += segment.Bytes
	}
	return to, due
}

// expiredLocally returns the log start offset that retention allows once the whole remote log has expired.
func (l *localLayout) expiredLocally(policy *topicPolicy) (start int64) {
	start = l.remoteEnd
	pending, following := l.localOnly()
	for _, s := range pending {
		following -= s.Bytes
		if s.Bytes == 0 || s.End > l.highWatermark || !l.breaches(policy.total, s.MaxTimestampMs, following) {
			break
		}
		start = s.End
	}
	return start
}

// evictable returns the offset below which local segments can be deleted, or 0 if there are none. roll is set if only
// the active segment remains and it should go as well, which requires closing it first.
func (l *localLayout) evictable(policy *topicPolicy) (below int64, roll bool) {
	var following int64
	for _, segment := range l.segments {
		following += segment.Bytes
	}

	for i := range l.segments {
		segment := &l.segments[i]
		following -= segment.Bytes
		unwanted := segment.End <= l.start || (segment.End <= l.lastStable && l.breaches(policy.local, segment.MaxTimestampMs, following))
		if l.active(segment) {
			return below, unwanted && segment.Bytes > 0
		}
		if !unwanted || segment.End > l.remoteEnd {
			break
		}
		below = segment.End
	}
	return below, false
}
