package share

import "math"

// batchSpan is a batch of the log, as far as acquiring has to know it.
type batchSpan struct {
	first, last int64
	// skipped batches have no records for the group, because it reads committed records only and their
	// transaction was aborted.
	skipped bool
	// marker is the end of a transaction. Members get it, because Kafka's do and programs wait for its
	// offset among those that were acknowledged; the client itself says that it is no record.
	marker bool
}

// portion limits what a member gets at once.
type portion struct {
	// records is the number wanted. Without strict a batch is taken whole if its first record is
	// (KIP-1206).
	records int64
	strict  bool
	// batchSize is the number of records after which a range of acquired records ends, at the next
	// batch of the log (BatchSize of ShareFetch). It has no effect with strict, or if it is not positive.
	batchSize int64
	// locks is how many records from the start offset on may be in members' hands
	// (share.partition.max.record.locks).
	locks      int64
	deadlineMs int64
}

// endsRange reports whether a range of acquired records has reached the batch size.
func (p *portion) endsRange(r Acquired) bool {
	return !p.strict && p.batchSize > 0 && r.Last-r.First+1 >= p.batchSize
}

// Acquired is a run of records that a member got.
type Acquired struct {
	First, Last int64
	// Count is the number of deliveries, this one included.
	Count int16
}

// acquirer gives available records to a member, batch by batch in the order of the log.
type acquirer struct {
	r    *records
	by   *member
	p    policy
	want portion

	taken int64
	got   []Acquired
	// full is set when the member gets nothing more.
	full bool
	seen int64 // everything before was looked at
}

// acquire begins to give records to a member, from the offset on.
func (r *records) acquire(m *member, from int64, want portion, p policy) acquirer {
	return acquirer{r: r, by: m, p: p, want: want, seen: from}
}

// batch takes what is available of a batch; false if that was nothing.
func (a *acquirer) batch(b batchSpan) bool {
	r := a.r
	// There is nothing between batches: compaction has removed it.
	a.archive(a.seen, b.first-1)
	a.seen = max(a.seen, b.last+1)
	if b.skipped || b.marker && r.tried(b.first) {
		a.archive(b.first, b.last)
		return false
	}
	if a.taken >= a.want.records {
		a.full = true
		return false
	}
	r.extend(min(b.last+1, r.start+a.want.locks))
	before := a.taken
	for i := r.find(b.first); i < len(r.stretches) && r.stretches[i].first <= b.last && !a.full; i++ {
		s := &r.stretches[i]
		if s.state != available {
			continue
		}
		room, reduced := a.room(s)
		first, last := max(s.first, b.first), min(s.last, b.last)
		last = min(last, first+room-1)
		if last < first {
			a.full = true
			break
		}
		i = a.take(first, last, first == b.first)
		a.full = reduced // as in Kafka: nothing else goes along with such records
	}
	return a.taken > before
}

// tried reports whether a member has had the record.
func (r *records) tried(offset int64) bool {
	i := r.find(offset)
	return i < len(r.stretches) && r.stretches[i].first <= offset && r.stretches[i].count > 0
}

// archive skips offsets without a record that the group wants.
func (a *acquirer) archive(first, last int64) {
	r := a.r
	if first > last {
		return
	}
	r.extend(min(last+1, r.start+a.want.locks))
	r.change(first, last, func(s *stretch) {
		if s.state == available {
			s.state, s.by = archived, nil // it needs no writing: whoever reads the log again sees it again
		}
	})
	if r.end > last {
		return
	}
	// There are more than may be locked. That limits nobody if nothing before them is open.
	if r.tidy(); len(r.stretches) == 0 && first <= r.end {
		r.start, r.end = last+1, last+1
	}
}

// room returns how many records of a stretch the member may still get, and whether that is less because of
// earlier tries. A record that nobody can process must not take all others of its portion along to the delivery
// limit. So after half of the tries each next one gets half as many records, and the last one a single record.
// With a limit of two there is no such try, as in Kafka.
func (a *acquirer) room(s *stretch) (records int64, reduced bool) {
	records = noDeadline / 2
	if a.want.strict {
		records = a.want.records
	}
	if half := max(a.p.deliveries+1, 4) / 2; s.count >= half && a.p.deliveries > 2 {
		portion := int64(1)
		if s.count+1 < a.p.deliveries {
			portion = max(int64(s.portion)>>(s.count-half+1), 1)
		}
		records, reduced = min(records, portion), true
	}
	return records - a.taken, reduced
}

// take locks available records of one stretch and returns its index.
func (a *acquirer) take(first, last int64, beginsBatch bool) int {
	i := a.r.cut(first)
	a.r.cut(last + 1)
	s := &a.r.stretches[i]
	s.state, s.by, s.deadlineMs = acquired, a.by, a.want.deadlineMs
	s.count++
	a.r.deadlineMs = min(a.r.deadlineMs, s.deadlineMs)
	a.taken += last - first + 1
	if n := len(a.got); n > 0 && a.got[n-1].Last+1 == first && a.got[n-1].Count == s.count && !(beginsBatch && a.want.endsRange(a.got[n-1])) {
		a.got[n-1].Last = last
	} else {
		a.got = append(a.got, Acquired{first, last, s.count})
	}
	return i
}

// done returns what the member got. Since an earlier call it may have been given up, or taken back.
func (a *acquirer) done() []Acquired {
	r := a.r
	r.tidy()
	for _, g := range a.got {
		if g.Count > 1 {
			continue
		}
		if i := r.find(g.First); i < len(r.stretches) && r.stretches[i].first <= g.First && r.stretches[i].by == a.by {
			s := &r.stretches[i]
			s.portion = int32(min(s.last-s.first+1, math.MaxInt32))
		}
	}
	return a.got
}
