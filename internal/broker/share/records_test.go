package share

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// String formats the states of all in-flight records, for example "5:A1 6-9:L2".
func (r *records) String() string {
	letters := map[state]string{available: "A", acquired: "L", acknowledged: "D", archiving: "G", archived: "X"}
	var b strings.Builder
	for _, s := range r.ranges {
		fmt.Fprintf(&b, " %d-%d:%s%d", s.first, s.last, letters[s.state], s.count)
	}
	return fmt.Sprintf("[%d,%d)%s", r.start, r.end, b.String())
}

// queue is the state of a partition with a log of batches of ten records.
type queue struct {
	t   *testing.T
	r   *records
	p   policy
	now int64
}

func (q *queue) get(m *member, n int64, strict bool) string {
	from, ok := q.r.next(100)
	if !ok {
		return "locked"
	}
	a := q.r.acquire(m, from, acquireLimits{records: n, strict: strict, locks: 100, deadlineMs: q.now + 30}, q.p)
	for first := from - from%10; first < 200 && !a.full; first += 10 {
		a.batch(batchSpan{first: first, last: first + 9})
	}
	return fmt.Sprint(a.done())
}

func (q *queue) ack(m *member, kind ackType, first, last int64) string {
	if err := q.r.acknowledge(m, []ackRange{{first, last, kind}}, q.now, q.now+30, q.p); err != nil {
		return err.Error()
	}
	return q.r.String()
}

func (q *queue) expect(got, want string) {
	q.t.Helper()
	if got != want {
		q.t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestResults(t *testing.T) {
	a, b := &member{"a"}, &member{"b"}
	q := &queue{t: t, r: newRecords(0, nil), p: policy{deliveries: 5}}

	q.expect(q.ack(a, accept, 0, 0), errNothingAcquired.Error())
	q.expect(q.get(a, 1, false), "[{0 9 1}]") // a whole batch
	q.expect(q.get(b, 3, true), "[{10 12 1}]")
	q.expect(q.ack(a, accept, 10, 12), errNotOwner.Error()) // acquired by b
	q.expect(q.ack(a, accept, 13, 13), errNotAcquired.Error())
	q.expect(q.ack(b, accept, 12, 20), errLastOffsetNotFetched.Error())
	q.expect(q.ack(b, accept, 20, 21), errFirstOffsetNotFetched.Error())
	q.expect(q.ack(a, accept, 3, 4), "[0,20) 0-2:L1 3-4:D1 5-9:L1 10-12:L1 13-19:A0")
	q.expect(q.ack(a, accept, 4, 4), errNotAcquired.Error()) // duplicate acknowledgement
	q.expect(q.ack(a, release, 4, 5), errNotAcquired.Error())
	q.expect(q.ack(a, accept, 0, 2), "[5,20) 5-9:L1 10-12:L1 13-19:A0") // the start offset advances
	q.expect(q.ack(a, accept, 0, 1), "[5,20) 5-9:L1 10-12:L1 13-19:A0") // below the start offset
	q.expect(q.ack(a, release, 6, 7), "[5,20) 5-5:L1 6-7:A1 8-9:L1 10-12:L1 13-19:A0")
	q.expect(q.ack(b, reject, 11, 11), "[5,20) 5-5:L1 6-7:A1 8-9:L1 10-10:L1 11-11:X1 12-12:L1 13-19:A0")
	q.expect(q.get(b, 3, true), "[{6 7 2} {13 13 1}]")
	q.expect(q.ack(a, release, 6, 6), errNotOwner.Error()) // now acquired by b
}

func TestLockExpires(t *testing.T) {
	a, b := &member{"a"}, &member{"b"}
	q := &queue{t: t, r: newRecords(0, nil), p: policy{deliveries: 2}}
	q.get(a, 10, false)
	q.now = 20
	q.ack(a, renew, 5, 9)
	q.now = 30
	q.expect(q.ack(a, accept, 0, 0), errNotAcquired.Error()) // the lock has expired, although the timer has not fired
	q.r.expire(q.now, q.p)
	q.expect(q.r.String(), "[0,10) 0-4:A1 5-9:L1")
	q.expect(q.get(b, 5, true), "[{0 4 2}]")
	q.now = 60
	q.r.expire(q.now, q.p)
	q.expect(q.r.String(), "[5,10) 5-9:A1") // the other records are archived
	q.expect(q.get(b, 5, true), "[{5 9 2}]")
	q.r.release(b, 0, q.p)
	q.expect(q.r.String(), "[10,10)")
}

// Redeliveries are throttled to half of the original size and finally to one record. The expected values match Kafka's
// tests.
func TestRedeliveryThrottlingMatchesKafka(t *testing.T) {
	for _, c := range []struct {
		deliveries int16
		records    int64
		want       []int64
	}{
		{2, 512, []int64{512, 512, 0}},
		{5, 100, []int64{100, 100, 100, 50, 1, 1}},
		{10, 512, []int64{512, 512, 512, 512, 512, 256, 128, 64, 32, 1, 1}},
		{10, 500, []int64{500, 500, 500, 500, 500, 250, 125, 62, 31, 1, 1}},
	} {
		m, r, p := &member{"m"}, newRecords(0, nil), policy{deliveries: c.deliveries}
		var got []int64
		for range c.want {
			from, _ := r.next(2000)
			a := r.acquire(m, from, acquireLimits{records: 1000, locks: 2000, deadlineMs: 30}, p)
			if from < c.records {
				a.batch(batchSpan{first: 0, last: c.records - 1})
			}
			a.done()
			got = append(got, a.taken)
			r.release(m, 0, p)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("limit %d, %d records: portions of %d, want %d", c.deliveries, c.records, got, c.want)
		}
	}
}

func TestRedeliverySizeHalves(t *testing.T) {
	a := &member{"a"}
	q := &queue{t: t, r: newRecords(0, nil), p: policy{deliveries: 5}}
	for _, want := range []string{"[{0 15 1}]", "[{0 15 2}]", "[{0 15 3}]", "[{0 7 4}]", "[{0 0 5}]", "[{1 1 5}]"} {
		q.expect(q.get(a, 16, true), want)
		q.r.release(a, 0, q.p)
	}
	q.expect(q.r.String(), "[2,20) 2-7:A4 8-15:A3 16-19:A0")
}

// When separately delivered ranges are merged, throttling starts from the larger original size.
func TestRedeliverySizeAfterMerge(t *testing.T) {
	a, b := &member{"a"}, &member{"b"}
	q := &queue{t: t, r: newRecords(0, nil), p: policy{deliveries: 5}}
	q.expect(q.get(a, 1, true), "[{0 0 1}]")
	q.expect(q.get(b, 9, true), "[{1 9 1}]")
	q.r.release(a, 0, q.p)
	q.r.release(b, 0, q.p)
	for _, want := range []string{"[{0 9 2}]", "[{0 9 3}]", "[{0 3 4}]"} {
		q.expect(q.get(a, 10, true), want)
		q.r.release(a, 0, q.p)
	}
}

// A throttled redelivery includes no other records, however few throttled records remain.
func TestThrottledRedeliveryEndsFetch(t *testing.T) {
	a := &member{"a"}
	q := &queue{t: t, r: newRecords(0, nil), p: policy{deliveries: 5}}
	q.expect(q.get(a, 10, true), "[{0 9 1}]")
	q.ack(a, accept, 1, 9)
	q.r.release(a, 0, q.p)
	for _, want := range []string{"[{0 0 2}]", "[{0 0 3}]"} {
		q.expect(q.get(a, 1, true), want)
		q.r.release(a, 0, q.p)
	}
	q.expect(q.get(a, 2, false), "[{0 0 4}]")
	q.expect(q.get(a, 2, false), "[{10 19 1}]")
}

// Acquired records may be archived while the next batch headers are being read.
func TestArchivedDuringAcquire(t *testing.T) {
	m := &member{"m"}
	q := &queue{t: t, r: newRecords(0, nil), p: policy{deliveries: 2}}
	q.get(m, 10, true)
	q.r.release(m, 0, q.p)
	a := q.r.acquire(m, 0, acquireLimits{records: 30, locks: 100, deadlineMs: 30}, q.p)
	a.batch(batchSpan{first: 0, last: 9})
	q.expect(fmt.Sprint(a.done()), "[{0 9 2}]")
	q.r.expire(30, q.p)
	a.batch(batchSpan{first: 10, last: 19, skipped: true})
	q.expect(fmt.Sprint(a.done()), "[{0 9 2}]")
	q.expect(q.r.String(), "[20,20)")
}

func TestMaxRecordLocks(t *testing.T) {
	a := &member{"a"}
	q := &queue{t: t, r: newRecords(5, nil), p: policy{deliveries: 5}}
	q.expect(q.get(a, 1000, false), "[{5 104 1}]")
	q.expect(q.get(a, 1, false), "locked")
	q.ack(a, accept, 6, 50)
	q.expect(q.get(a, 1, false), "locked") // offset 5 keeps the window from advancing
	q.ack(a, accept, 5, 5)
	q.expect(q.get(a, 1, true), "[{105 105 1}]")
}

// TestRandomRecords compares the range-based state with a per-record model under random operations. No record may be
// skipped or acquired twice, and the persisted state must be sufficient for recovery.
func TestRandomRecords(t *testing.T) {
	for seed := range uint64(100) {
		w := newRandomRecords(t, seed)
		for range 200 {
			w.step()
			w.compare()
			if t.Failed() {
				t.Fatalf("seed %d: %v", seed, w.r)
			}
		}
	}
}

type oneRecord struct {
	state      state
	count      int16
	owner      *member
	deadlineMs int64
}

type randomRecords struct {
	t       *testing.T
	rnd     *rand.Rand
	r       *records
	p       policy
	now     int64
	members []*member
	log     [400]oneRecord
	missing [400]bool // removed by compaction
	written [400]oneRecord
	start   int64 // the persisted start offset
}

func newRandomRecords(t *testing.T, seed uint64) *randomRecords {
	w := &randomRecords{t: t, rnd: rand.New(rand.NewPCG(seed, 1)), r: newRecords(0, nil)}
	w.p = policy{deliveries: int16(2 + w.rnd.IntN(4)), deadLetters: seed%2 == 0}
	for i := range 3 {
		w.members = append(w.members, &member{string(rune('a' + i))})
	}
	for i := 0; i < len(w.missing); i += 10 {
		if w.rnd.IntN(5) == 0 {
			for j := range 10 {
				w.missing[i+j] = true
			}
		}
	}
	return w
}

func (w *randomRecords) step() {
	m := w.members[w.rnd.IntN(len(w.members))]
	switch w.rnd.IntN(8) {
	case 0, 1, 2:
		w.acquire(m)
	case 3, 4:
		w.acknowledge(m)
	case 5:
		w.now += int64(w.rnd.IntN(20))
		w.r.expire(w.now, w.p)
		w.end(func(o *oneRecord) bool { return o.deadlineMs <= w.now })
	case 6:
		if w.rnd.IntN(3) == 0 {
			w.r.release(m, 0, w.p)
			w.end(func(o *oneRecord) bool { return o.owner == m })
		}
	case 7:
		w.write()
	}
}

// end releases the acquired records that match.
func (w *randomRecords) end(which func(*oneRecord) bool) {
	for i := range w.log {
		if o := &w.log[i]; o.state == acquired && which(o) {
			w.release(o)
			o.owner = nil
		}
	}
}

func (w *randomRecords) release(o *oneRecord) {
	o.state = available
	if o.count >= w.p.deliveries {
		w.reject(o)
	}
}

func (w *randomRecords) reject(o *oneRecord) {
	o.state = archived
	if w.p.deadLetters {
		o.state = archiving
	}
}

func (w *randomRecords) acquire(m *member) {
	from, ok := w.r.next(60)
	if !ok || from >= int64(len(w.log)) {
		return
	}
	want := acquireLimits{records: int64(1 + w.rnd.IntN(25)), strict: w.rnd.IntN(2) == 0, locks: 60, deadlineMs: w.now + 30}
	a := w.r.acquire(m, from, want, w.p)
	for first := from - from%10; first < int64(len(w.log)) && !a.full; first += 10 {
		if !w.missing[first] {
			a.batch(batchSpan{first: first, last: first + 9})
		}
	}
	for _, got := range a.done() {
		for i := got.First; i <= got.Last; i++ {
			o := &w.log[i]
			if o.state != available || w.missing[i] {
				w.t.Errorf("%d was delivered although it is in state %d (missing: %v)", i, o.state, w.missing[i])
			}
			o.count++
			if o.count != got.Count || o.count > w.p.deliveries {
				w.t.Errorf("%d was delivered %d times, not %d of %d", i, o.count, got.Count, w.p.deliveries)
			}
			o.state, o.owner, o.deadlineMs = acquired, m, want.deadlineMs
		}
	}
}

func (w *randomRecords) acknowledge(m *member) {
	if w.r.end == w.r.start {
		return
	}
	first := w.r.start + w.rnd.Int64N(w.r.end-w.r.start)
	last := min(first+w.rnd.Int64N(12), w.r.end-1)
	kind := ackType(1 + w.rnd.IntN(4))
	held := true
	for i := first; i <= last; i++ {
		o := &w.log[i]
		held = held && o.state == acquired && o.owner == m && w.now < o.deadlineMs
	}
	before := ""
	if !held {
		before = w.r.String()
	}
	err := w.r.acknowledge(m, []ackRange{{first, last, kind}}, w.now, w.now+30, w.p)
	switch {
	case !held && err == nil:
		w.t.Errorf("%s's acknowledgement of %d-%d was accepted, but it has not acquired all of them", m.id, first, last)
	case !held && err != nil && (w.r.String() != before || !errors.Is(err, wire.InvalidRecordState)):
		w.t.Errorf("a rejected acknowledgement changed %s to %v: %v", before, w.r, err)
	case held && err != nil:
		w.t.Errorf("%s's acknowledgement of %d-%d was rejected: %v", m.id, first, last, err)
	}
	if err != nil {
		return
	}
	for i := first; i <= last; i++ {
		o := &w.log[i]
		if o.state != acquired || o.owner != m {
			continue
		}
		switch kind {
		case accept:
			o.state = acknowledged
		case release:
			w.release(o)
		case reject:
			w.reject(o)
		case renew:
			o.deadlineMs = w.now + 30
		}
	}
}

// write simulates persisting the changes, and occasionally reloads the state from them.
func (w *randomRecords) write() {
	start, changed := w.r.takeUnwritten()
	if start < w.start {
		w.t.Errorf("the start falls from %d to %d", w.start, start)
	}
	w.start = start
	for _, s := range changed {
		for i := s.first; i <= s.last; i++ {
			w.written[i] = oneRecord{state: s.state, count: s.count}
		}
	}
	if w.rnd.IntN(4) > 0 {
		return
	}
	var known []offsetRange
	for i := start; i < int64(len(w.log)); i++ {
		if o := &w.written[i]; o.count > 0 {
			known = append(known, offsetRange{first: i, last: i, state: o.state, count: o.count})
		}
	}
	w.r = newRecords(start, known)
	for i := range w.log {
		if o := &w.log[i]; o.state == acquired {
			*o = oneRecord{state: available, count: o.count - 1} // locks are not persisted
		} else {
			o.owner = nil
		}
	}
}

func (w *randomRecords) compare() {
	r := w.r
	for i := range min(r.start, int64(len(w.log))) {
		if o := &w.log[i]; !o.state.terminal() && !w.missing[i] {
			w.t.Errorf("%d was skipped in state %d", i, o.state)
		}
	}
	next := r.start
	for _, s := range r.ranges {
		if s.first != next || s.last < s.first {
			w.t.Errorf("a hole or an overlap before %d: %v", s.first, r)
		}
		next = s.last + 1
		for i := s.first; i <= s.last; i++ {
			if o := &w.log[i]; !w.missing[i] &&
				(o.state != s.state || o.count != s.count || (s.state == acquired && (o.owner != s.owner || o.deadlineMs != s.deadlineMs))) {
				w.t.Errorf("%d should be in state %d after %d deliveries", i, o.state, o.count)
			}
		}
	}
	if next != r.end {
		w.t.Errorf("the stretches end at %d, not %d", next, r.end)
	}
}

// TestMemoryOfLocks verifies that individually locked records use at most 100 bytes each, or 10 MB for 100,000.
func TestMemoryOfLocks(t *testing.T) {
	const partitions, locks = 5, 2000
	bytes := 0
	for range partitions {
		r := newRecords(0, nil)
		for i := range int64(locks) {
			a := r.acquire(&member{}, i, acquireLimits{records: 1, strict: true, locks: locks, deadlineMs: 30_000 + i}, policy{deliveries: 5})
			a.batch(batchSpan{first: i, last: i})
			a.done()
		}
		if len(r.ranges) != locks {
			t.Fatalf("%d stretches", len(r.ranges))
		}
		bytes += cap(r.ranges) * int(unsafe.Sizeof(offsetRange{}))
	}
	t.Logf("%d bytes", bytes)
	if bytes > 100*partitions*locks {
		t.Errorf("%d bytes for %d locked records", bytes, partitions*locks)
	}
}
