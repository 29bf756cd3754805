package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/records/filter"
	"github.com/brolga-io/brolga/internal/records/rangeread"
	"github.com/brolga-io/brolga/internal/wording"
)

// scan reads the partitions of a topic in parallel and merges the records by time.
type scan struct {
	fetch    *rangeread.Reader
	readers  []*partitionReader
	forward  bool
	times    *timeRange // nil without an end time
	filter   *filter.Program
	budget   scanBudget
	patience time.Duration // see queryPlan
	exact    bool          // see queryPlan
	now      func() time.Time

	// expand, if not nil, returns the record that the filter sees instead of a stored one, or nil to skip it.
	expand      func(*kgo.Record) *kgo.Record
	decoder     recordDecoder
	unavailable unavailable
	strict      bool // fail instead of skipping a partition that becomes unavailable
	// keepUndecodable passes on the records whose schema cannot be applied, because they might match the filter.
	keepUndecodable bool
	deleted         offsetRanges // offsets that were deleted before they were read
	undecodable     offsetRanges // offsets on which the filter failed
	undecided       int          // records that were skipped because they could not be decoded
	firstProblem    string

	started  time.Time
	progress view.Progress
	stopped  string
	report   func(view.Progress) error // nil if progress is not needed
	reported time.Time
}

// scanBudget limits the cost of a scan. When it is used up, the scan stops and returns where
// to continue.
type scanBudget struct {
	time  time.Duration
	bytes int64
}

// Budgets for a page, for a scan that reports its progress, and for a command.
var (
	pageBudget = scanBudget{5 * time.Second, 256 << 20}
	longBudget = scanBudget{10 * time.Minute, 64 << 30}
	noBudget   = scanBudget{math.MaxInt64, math.MaxInt64}
)

// jobPatience is how long a copy, export or redrive waits for a partition once it is under way, when giving up is costly.
const jobPatience = 25 * time.Second

// reportEvery is the interval of progress reports.
const reportEvery = 250 * time.Millisecond

// errStopScan is returned by a callback to end the scan.
var errStopScan = errors.New("enough")

// run calls each for every matching record until each returns errStopScan, all records have been read, or the budget is
// exhausted.
func (s *scan) run(ctx context.Context, each func(*kgo.Record) error) error {
	s.started = s.now()
	for {
		if err := s.fetchMissing(ctx); err != nil {
			return err
		}
		r := s.nextReader()
		if r == nil {
			s.progress.Complete = s.stopped == "" && len(s.unavailable) == 0
			break
		}
		if s.stopped != "" {
			break
		}
		err := each(r.buf[0])
		if errors.Is(err, errStopScan) {
			s.stopped = "limit"
			break
		}
		if err != nil {
			return err
		}
		r.buf[0], r.buf = nil, r.buf[1:]
	}
	s.progress.Stopped = s.stopped
	s.progress.Millis = jsontype.Millis(s.now().Sub(s.started).Milliseconds())
	return nil
}

// nextReader returns the reader with the next record, or nil if there is none.
func (s *scan) nextReader() *partitionReader {
	var best *partitionReader
	for _, r := range s.readers {
		if len(r.buf) == 0 {
			continue
		}
		if best == nil || s.before(r.buf[0], best.buf[0]) {
			best = r
		}
	}
	return best
}

func (s *scan) before(a, b *kgo.Record) bool {
	switch {
	case a.Timestamp.Equal(b.Timestamp):
		return (a.Partition < b.Partition) == s.forward
	case s.forward:
		return a.Timestamp.Before(b.Timestamp)
	}
	return a.Timestamp.After(b.Timestamp)
}

// fetchMissing fetches until every unfinished partition has a buffered record. The merge needs one from each partition
// to determine which comes next.
func (s *scan) fetchMissing(ctx context.Context) error {
	for {
		var positions []rangeread.Position
		for _, r := range s.readers {
			if len(r.buf) == 0 && !r.done() {
				positions = append(positions, r.nextFetch())
			}
		}
		if len(positions) == 0 {
			return nil
		}
		if err := s.checkBudget(); err != nil || s.stopped != "" {
			return err
		}
		got := s.fetch.Read(ctx, positions)
		if err := ctx.Err(); err != nil {
			return err
		}
		for _, r := range s.readers {
			f, ok := got[r.partition]
			if !ok {
				continue
			}
			if errors.Is(f.Err, rangeread.ErrDeleted) {
				s.deleted.add(r.partition, min(r.next, r.stop), f.Next)
				s.updateWarning()
			}
			r.add(f, s.matches)
			if s.times != nil && s.times.stopIfPassed(r, s.budget.bytes/lookaheadShare/int64(len(s.readers))) {
				s.updateWarning()
			}
			if r.err != nil && !s.skipUnavailable(r) {
				return failure.OfPartition(s.fetch.Name, r.partition, r.err)
			}
		}
		if s.strict {
			s.fetch.Patience = cmp.Or(s.patience, jobPatience)
		}
	}
}

// skipUnavailable records that a partition has become unavailable. It returns false if the scan must
// fail instead.
func (s *scan) skipUnavailable(r *partitionReader) bool {
	if s.strict || !isUnavailable(r.err) {
		return false
	}
	s.unavailable[r.partition] = r.err
	s.updateWarning()
	return true
}

func (s *scan) updateWarning() {
	s.progress.Unavailable = s.deleted.addWarning(s.unavailable.view())
	if s.times != nil && s.times.unread.count > 0 {
		s.progress.Warning = strings.TrimSpace(s.progress.Warning + " " + s.times.warning())
	}
}

// warnings describes the records of the range that a finished scan has not passed on.
func (s *scan) warnings() (all []string) {
	if s.progress.Warning != "" {
		all = append(all, s.progress.Warning)
	}
	if n := int(s.progress.Errors); n > 0 {
		all = append(all, fmt.Sprintf("Skipped %s on which the filter could not be evaluated: %s",
			wording.Count(n, "record"), s.progress.Problem))
	}
	return all
}

// checkFinished returns an error if the scan has used up its budget before the end of the range.
func (s *scan) checkFinished() error {
	var unread offsetRanges
	for _, r := range s.readers {
		if at := r.position(); at != r.stop && (len(r.buf) > 0 || !r.done()) {
			unread.add(r.partition, min(at, r.stop), max(at, r.stop))
		}
	}
	if s.stopped == "limit" || unread.count == 0 {
		return nil
	}
	return &failure.Error{Status: http.StatusServiceUnavailable, Code: failure.CodeTimedOut,
		Message: fmt.Sprintf("The limit of %.0f minutes or %d GiB was reached before reading %s.",
			s.budget.time.Minutes(), s.budget.bytes>>30, &unread),
		Hint: "Continue from these offsets, or select a smaller range."}
}

// checkBudget checks the budget and reports the progress.
func (s *scan) checkBudget() error {
	now := s.now()
	s.progress.Millis = jsontype.Millis(now.Sub(s.started).Milliseconds())
	switch {
	case now.Sub(s.started) > s.budget.time:
		s.stopped = "time"
	case int64(s.progress.Bytes) > s.budget.bytes:
		s.stopped = "bytes"
	}
	if s.report == nil || now.Sub(s.reported) < reportEvery {
		return nil
	}
	s.reported = now
	return s.report(s.progress)
}

// matches applies the time range and the filter to a record.
func (s *scan) matches(r *kgo.Record) bool {
	s.progress.Scanned++
	s.progress.Bytes += jsontype.Int64(recordBytes(r))
	if s.times != nil && !s.times.admit(r) {
		return false
	}
	if s.filter == nil {
		s.progress.Matched++
		return true
	}
	if s.expand != nil {
		if r = s.expand(r); r == nil {
			return false
		}
	}
	decoded := s.decoder.decode(r)
	hit, problem, err := s.applyFilter(decoded)
	if problem != "" {
		if s.keepUndecodable {
			return true
		}
		s.undecided++
		err = errors.New(problem) // the decoded record might have matched
	}
	if err != nil {
		s.progress.Errors++
		if s.firstProblem == "" {
			s.firstProblem = wording.Clip(err.Error(), 200)
		}
		if s.undecodable.count <= maxListedRanges {
			s.undecodable.add(r.Partition, r.Offset, r.Offset+1)
			s.progress.Problem = fmt.Sprintf("%s (%s)", s.firstProblem, &s.undecodable)
		}
		return false
	}
	if hit {
		s.progress.Matched++
	}
	return hit
}

// applyFilter returns a problem if the result is unknown because the record could not be decoded.
func (s *scan) applyFilter(d decodedRecord) (hit bool, problem string, err error) {
	in := d.forFilter()
	if s.exact { // a page may show a match in the raw bytes, because the user sees them
		in.KeyUndecoded, in.ValueUndecoded = d.key.Problem != "", d.value.Problem != ""
	}
	hit, err = s.filter.Match(in)
	switch {
	case errors.Is(err, filter.ErrUndecoded):
		problem = cmp.Or(d.value.Problem, d.key.Problem)
	case !hit && !s.exact:
		problem = d.schemaProblem()
	}
	return hit, problem, err
}

// incomplete returns an error if the scan has skipped records that might have been selected.
func (s *scan) incomplete() error {
	switch {
	case s.undecided > 0:
		return fmt.Errorf("skipped %s that could not be decoded and might match the filter; to filter the stored bytes, add --raw. %s",
			wording.Count(s.undecided, "record"), s.progress.Problem)
	case s.deleted.count > 0:
		return fmt.Errorf("records were deleted before they could be read: %s", &s.deleted)
	}
	return nil
}

// cursor returns the position at which a later scan can resume, and whether any records remain.
func (s *scan) cursor() (cursor, bool) {
	c := cursor{Forward: s.forward, At: map[int32]int64{}, Stop: map[int32]int64{}}
	left := false
	for _, r := range s.readers {
		at := r.position()
		c.At[r.partition], c.Stop[r.partition] = at, r.stop
		left = left || len(r.buf) > 0 || !r.done()
	}
	return c, left
}
