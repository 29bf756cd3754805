package share

import (
	"math"
	"slices"
	"sort"
)

// state is what happens to a record in a group. The numbers are those of __share_group_state.
type state int8

const (
	available    state = 0
	acquired     state = 1 // locked by a member; never written
	acknowledged state = 2
	archiving    state = 3 // given up, and not in the dead-letter topic yet (KIP-1191)
	archived     state = 4 // given up, or not a record
)

// over reports whether the record needs nothing any more.
func (s state) over() bool { return s == acknowledged || s == archived }

// stretch is a run of neighbouring records that share everything. Most stretches are as long as the
// portion that a member got, so that memory is taken per portion and not per record.
type stretch struct {
	first, last int64
	// deadlineMs is when the lock of acquired records ends.
	deadlineMs int64
	// by is the member that holds acquired records.
	by      *member
	portion int32 // how many records were delivered together at first
	count   int16 // how often the records were delivered
	state   state
	// unwritten says that the coordinator does not know this state.
	unwritten bool
	// writing says that the coordinator is being told of a record that was given up, which must not become a
	// dead letter before.
	writing bool
	// rejected says that a member gave the records up, not the limit of deliveries.
	rejected bool
}

// member is a member of a group for as long as its session lasts.
type member struct{ id string }

func (s *stretch) like(t *stretch) bool {
	return s.state == t.state && s.count == t.count && s.by == t.by && s.deadlineMs == t.deadlineMs &&
		s.unwritten == t.unwritten && s.writing == t.writing && s.rejected == t.rejected
}

// records are the states of a partition's records in one group. They are a pure state machine: the
// time is passed in, and nothing is read or written.
//
// Everything before start is over. The stretches cover all offsets from start to end, without holes
// and in order. Nobody has got records from end on.
type records struct {
	start, end int64
	stretches  []stretch
	// deadline is when the first lock ends, at the earliest: acknowledged records may have had it.
	deadlineMs int64
	// startWritten is the start that the coordinator knows.
	startWritten int64
	writing      bool // some stretch is
	// discarded counts the records that were rejected or reached the delivery limit since the state was loaded.
	discarded int64
}

// noDeadline is later than everything.
const noDeadline = math.MaxInt64

// newRecords returns the state that begins at start, with what the coordinator knows of later
// records.
func newRecords(start int64, known []stretch) *records {
	r := &records{start: start, end: start, startWritten: start, deadlineMs: noDeadline}
	slices.SortFunc(known, func(a, b stretch) int { return int(min(max(a.first-b.first, -1), 1)) })
	for _, s := range known {
		if s.first = max(s.first, r.end); s.first > s.last {
			continue
		}
		r.extend(s.first)
		s.portion = int32(min(s.last-s.first+1, math.MaxInt32))
		r.stretches = append(r.stretches, s)
		r.end = s.last + 1
	}
	r.tidy()
	return r
}

// extend makes the offsets up to end available.
func (r *records) extend(end int64) {
	if end > r.end {
		r.stretches = append(r.stretches, stretch{first: r.end, last: end - 1})
		r.end = end
	}
}

// find returns the index of the stretch with that offset, or len(r.stretches).
func (r *records) find(offset int64) int {
	return sort.Search(len(r.stretches), func(i int) bool { return r.stretches[i].last >= offset })
}

// cut makes a stretch begin at the offset, and returns its index.
func (r *records) cut(offset int64) int {
	i := r.find(offset)
	if i == len(r.stretches) || r.stretches[i].first >= offset {
		return i
	}
	tail := r.stretches[i]
	tail.first = offset
	r.stretches[i].last = offset - 1
	r.stretches = slices.Insert(r.stretches, i+1, tail)
	return i + 1
}

// change calls f with the stretches of [first, last], which f may change. tidy must follow.
func (r *records) change(first, last int64, f func(*stretch)) {
	if first, last = max(first, r.start), min(last, r.end-1); first > last {
		return
	}
	from := r.cut(first)
	to := r.cut(last + 1)
	for i := from; i < to; i++ {
		f(&r.stretches[i])
	}
}

// tidy merges what became alike and moves the start over what is done.
func (r *records) tidy() {
	list, n := r.stretches, 0
	for i := range list {
		s := &list[i]
		switch {
		case n == 0 && s.state.over():
			r.start = s.last + 1
		case n > 0 && list[n-1].like(s):
			list[n-1].last, list[n-1].portion = s.last, max(list[n-1].portion, s.portion)
		default:
			if n != i {
				list[n] = *s
			}
			n++
		}
	}
	clear(list[n:])
	r.stretches = list[:n]
	if n == 0 && cap(list) > keptStretches {
		r.stretches = nil
	}
}

// keptStretches is the memory that a partition without records in flight keeps.
const keptStretches = 64

// startAt gives up what is before the offset, because the log has deleted it.
func (r *records) startAt(offset int64) {
	if offset <= r.start {
		return
	}
	r.change(r.start, offset-1, func(s *stretch) { s.state, s.by, s.unwritten = archived, nil, false })
	r.tidy()
	if offset >= r.end {
		r.start, r.end = offset, offset
	}
}

// next returns the first offset that may be delivered; false if members hold as many records as
// they may.
func (r *records) next(maxLocks int64) (offset int64, ok bool) {
	for i := range r.stretches {
		if r.stretches[i].state == available {
			return r.stretches[i].first, true
		}
	}
	return r.end, r.end-r.start < maxLocks
}

// release makes available again what the member holds, because its session has ended.
func (r *records) release(m *member, p policy) (changed bool) {
	return r.giveBack(p, func(s *stretch) bool { return s.by == m })
}

// expire ends the locks whose time is over.
func (r *records) expire(nowMs int64, p policy) (changed bool) {
	if nowMs < r.deadlineMs {
		return false
	}
	changed = r.giveBack(p, func(s *stretch) bool { return s.deadlineMs <= nowMs })
	r.deadlineMs = noDeadline
	for i := range r.stretches {
		if s := &r.stretches[i]; s.state == acquired {
			r.deadlineMs = min(r.deadlineMs, s.deadlineMs)
		}
	}
	return changed
}

func (r *records) giveBack(p policy, which func(*stretch) bool) (changed bool) {
	for i := range r.stretches {
		if s := &r.stretches[i]; s.state == acquired && which(s) {
			p.release(s)
			r.countDiscarded(s)
			s.by, changed = nil, true
		}
	}
	if changed {
		r.tidy()
	}
	return changed
}

// policy are the settings of a group that decide what becomes of a record.
type policy struct {
	// deliveries is how often a record is delivered at most (share.delivery.count.limit).
	deliveries int16
	// deadLetters says that records which are given up go to a dead-letter topic.
	deadLetters bool
}

// release ends a delivery without a result.
func (p policy) release(s *stretch) {
	if s.count >= p.deliveries {
		p.reject(s)
		return
	}
	s.state, s.deadlineMs, s.unwritten = available, 0, true
}

func (p policy) reject(s *stretch) {
	s.state, s.deadlineMs, s.unwritten = archived, 0, true
	if p.deadLetters {
		s.state = archiving
	}
}

// takeUnwritten returns what the coordinator does not know yet. The locks are not written: what is
// locked is available, with the deliveries before this one.
func (r *records) takeUnwritten() (start int64, changed []stretch) {
	for i := range r.stretches {
		s := &r.stretches[i]
		if !s.unwritten {
			continue
		}
		s.unwritten, s.writing = false, s.state == archiving
		r.writing = r.writing || s.writing
		t := *s
		if t.state == acquired {
			t.state, t.count = available, t.count-1
		}
		if n := len(changed); n > 0 && changed[n-1].last+1 == t.first && changed[n-1].state == t.state && changed[n-1].count == t.count {
			changed[n-1].last = t.last
		} else {
			changed = append(changed, t)
		}
	}
	r.tidy()
	r.startWritten = r.start
	return r.start, changed
}

// wrote is called when the coordinator knows what takeUnwritten returned.
func (r *records) wrote() {
	if !r.writing {
		return
	}
	r.writing = false
	for i := range r.stretches {
		r.stretches[i].writing = false
	}
	r.tidy()
}

// changed reports whether there are results that the coordinator does not know.
func (r *records) changed() bool {
	return r.start != r.startWritten || slices.ContainsFunc(r.stretches, func(s stretch) bool { return s.unwritten })
}

// finished counts the records after the start that are over, for the group's lag.
func (r *records) finished() (n int64) {
	for i := range r.stretches {
		if s := &r.stretches[i]; s.state.over() {
			n += s.last - s.first + 1
		}
	}
	return n
}

// count returns how many records are in the state.
func (r *records) count(in state) (n int64) {
	for i := range r.stretches {
		if s := &r.stretches[i]; s.state == in {
			n += s.last - s.first + 1
		}
	}
	return n
}

// countDiscarded counts the records of s if the delivery that has just ended was their last.
func (r *records) countDiscarded(s *stretch) {
	if s.state == archiving || s.state == archived {
		r.discarded += s.last - s.first + 1
	}
}
