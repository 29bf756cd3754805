package records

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

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// Scan reads the partitions of a topic in parallel and merges the records by time.
type Scan struct {
	fetcher  *rangeread.Reader
	readers  []*partitionReader
	forward  bool
	Times    *TimeRange // nil without an end time
	filter   *filter.Program
	budget   Budget
	patience time.Duration // see Plan
	exact    bool          // see Plan
	now      func() time.Time

	// expand, if not nil, returns the record that the filter sees instead of a stored one, or nil to skip it.
	expand      func(*kgo.Record) *kgo.Record
	decoder     Decoder
	unavailable SkippedPartitions
	strict      bool // fail instead of skipping a partition that becomes unavailable
	// KeepUndecodable passes on the records whose schema cannot be applied, because they might match the filter.
	KeepUndecodable bool
	Deleted         OffsetRanges // offsets that were deleted before they were read
	undecodable     OffsetRanges // offsets on which the filter failed
	undecided       int          // records that were skipped because they could not be decoded
	firstProblem    string       // why the filter first failed, or could not decide

	started  time.Time
	Progress Progress
	Stopped  string               // why the scan has stopped early: "limit", "time" or "bytes"
	Report   func(Progress) error // nil if progress is not needed
	reported time.Time
}

// Budget limits the cost of a scan. When it is used up, the scan stops and returns where
// to continue.
type Budget struct {
	Time  time.Duration
	Bytes int64
}

// Budgets for a scan whose caller waits for the result, for one that reports its progress, and for a command or a redrive.
var (
	ShortBudget = Budget{Time: 5 * time.Second, Bytes: 256 << 20}
	LongBudget  = Budget{Time: 10 * time.Minute, Bytes: 64 << 30}
	noBudget    = Budget{Time: math.MaxInt64, Bytes: math.MaxInt64}
)

// jobPatience is how long a copy, export or redrive waits for a partition once it is under way, when giving up is costly.
const jobPatience = 25 * time.Second

// reportEvery is the interval of progress reports.
const reportEvery = 250 * time.Millisecond

// ErrStopScan is returned by a callback to end the scan.
var ErrStopScan = errors.New("enough")

// Run calls each for every matching record until each returns ErrStopScan, all records have been read, or the budget is
// exhausted.
func (s *Scan) Run(ctx context.Context, each func(*kgo.Record) error) error {
	s.started = s.now()
	for {
		if err := s.fetchMissing(ctx); err != nil {
			return err
		}

		reader := s.nextReader()
		if reader == nil {
			// No record is buffered, either because all readers are done or because the scan was stopped.
			s.Progress.Complete = s.Stopped == "" && len(s.unavailable) == 0
			break
		}
		if s.Stopped != "" {
			break
		}

		err := each(reader.buf[0])
		if errors.Is(err, ErrStopScan) {
			s.Stopped = "limit"
			break
		}
		if err != nil {
			return err
		}
		reader.buf[0] = nil
		reader.buf = reader.buf[1:]
	}

	s.Progress.Stopped = s.Stopped
	s.Progress.Millis = jsontype.Millis(s.now().Sub(s.started).Milliseconds())
	return nil
}

// nextReader returns the reader with the next record, or nil if there is none.
func (s *Scan) nextReader() *partitionReader {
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

// before reports whether a comes before b in the direction of the scan. The partition decides between equal timestamps.
func (s *Scan) before(a, b *kgo.Record) bool {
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
func (s *Scan) fetchMissing(ctx context.Context) error {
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

		if err := s.CheckBudget(); err != nil || s.Stopped != "" {
			return err
		}

		results := s.fetcher.Read(ctx, positions)
		if err := ctx.Err(); err != nil {
			return err
		}

		for _, reader := range s.readers {
			result, ok := results[reader.partition]
			if !ok {
				continue
			}
			if errors.Is(result.Err, rangeread.ErrDeleted) {
				s.Deleted.Add(reader.partition, min(reader.next, reader.stop), result.Next)
				s.updateWarning()
			}
			reader.add(result, s.matches)

			lookahead := s.budget.Bytes / lookaheadShare / int64(len(s.readers))
			if s.Times != nil && s.Times.stopIfPassed(reader, lookahead) {
				s.updateWarning()
			}
			if reader.err != nil && !s.skipUnavailable(reader) {
				return failure.OfPartition(s.fetcher.Name, reader.partition, reader.err)
			}
		}
		// After its first fetch, a strict scan is under way and waits for jobPatience, unless the plan has its own limit.
		if s.strict {
			s.fetcher.Patience = cmp.Or(s.patience, jobPatience)
		}
	}
}

// skipUnavailable records that a partition has become unavailable. It returns false if the scan must
// fail instead.
func (s *Scan) skipUnavailable(r *partitionReader) bool {
	if s.strict || !IsUnavailable(r.err) {
		return false
	}
	s.unavailable[r.partition] = r.err
	s.updateWarning()
	return true
}

// updateWarning makes Progress name the unavailable partitions, the deleted offsets and the offsets that Times has cut off.
func (s *Scan) updateWarning() {
	s.Progress.Unavailable = s.Deleted.AddWarning(s.unavailable.Summary())
	if s.Times != nil && s.Times.unread.Count > 0 {
		s.Progress.Warning = strings.TrimSpace(s.Progress.Warning + " " + s.Times.warning())
	}
}

// Warnings describes the records of the range that a finished scan has not passed on.
func (s *Scan) Warnings() (all []string) {
	if s.Progress.Warning != "" {
		all = append(all, s.Progress.Warning)
	}
	if n := int(s.Progress.Errors); n > 0 {
		all = append(all, fmt.Sprintf("Skipped %s on which the filter could not be evaluated: %s",
			wording.Count(n, "record"), s.Progress.Problem))
	}
	return all
}

// CheckFinished returns an error if the scan has used up its budget before the end of the range.
func (s *Scan) CheckFinished() error {
	var unread OffsetRanges
	for _, r := range s.readers {
		if at := r.position(); at != r.stop && (len(r.buf) > 0 || !r.done()) {
			unread.Add(r.partition, min(at, r.stop), max(at, r.stop))
		}
	}

	if s.Stopped == "limit" || unread.Count == 0 {
		return nil
	}
	return &failure.Error{
		Status: http.StatusServiceUnavailable, Code: failure.CodeTimedOut,
		Message: fmt.Sprintf("The limit of %.0f minutes or %d GiB was reached before reading %s.",
			s.budget.Time.Minutes(), s.budget.Bytes>>30, &unread),
		Hint: "Continue from these offsets, or select a smaller range.",
	}
}

// CheckBudget sets Stopped if the budget is used up, and reports the progress if that is due. The error is that of Report.
func (s *Scan) CheckBudget() error {
	now := s.now()
	s.Progress.Millis = jsontype.Millis(now.Sub(s.started).Milliseconds())
	switch {
	case now.Sub(s.started) > s.budget.Time:
		s.Stopped = "time"
	case int64(s.Progress.Bytes) > s.budget.Bytes:
		s.Stopped = "bytes"
	}

	if s.Report == nil || now.Sub(s.reported) < reportEvery {
		return nil
	}
	s.reported = now
	return s.Report(s.Progress)
}

// matches applies the time range and the filter to a record, and counts it in Progress.
func (s *Scan) matches(record *kgo.Record) bool {
	s.Progress.Scanned++
	s.Progress.Bytes += jsontype.Int64(RecordBytes(record))
	if s.Times != nil && !s.Times.admit(record) {
		return false
	}

	if s.filter == nil {
		s.Progress.Matched++
		return true
	}

	if s.expand != nil {
		if record = s.expand(record); record == nil {
			return false
		}
	}

	decoded := s.decoder.Decode(record)
	hit, problem, err := s.applyFilter(decoded)
	if problem != "" {
		if s.KeepUndecodable {
			return true
		}
		s.undecided++
		err = errors.New(problem) // the decoded record might have matched
	}

	if err != nil {
		s.Progress.Errors++
		if s.firstProblem == "" {
			s.firstProblem = wording.Clip(err.Error(), 200)
		}
		// One offset more than can be listed is added, which makes the text end with "and others".
		if s.undecodable.Count <= maxListedRanges {
			s.undecodable.Add(record.Partition, record.Offset, record.Offset+1)
			s.Progress.Problem = fmt.Sprintf("%s (%s)", s.firstProblem, &s.undecodable)
		}
		return false
	}

	if hit {
		s.Progress.Matched++
	}
	return hit
}

// applyFilter returns a problem if the result is unknown because the record could not be decoded.
func (s *Scan) applyFilter(decoded DecodedRecord) (hit bool, problem string, err error) {
	input := decoded.ForFilter()
	if s.exact { // otherwise the raw bytes may match, because the user sees them
		input.KeyUndecoded, input.ValueUndecoded = decoded.Key.Problem != "", decoded.Value.Problem != ""
	}

	hit, err = s.filter.Match(input)
	switch {
	case errors.Is(err, filter.ErrUndecoded):
		problem = cmp.Or(decoded.Value.Problem, decoded.Key.Problem)
	case !hit && !s.exact:
		problem = decoded.schemaProblem()
	}
	return hit, problem, err
}

// incomplete returns an error if the scan has skipped records that might have been selected.
func (s *Scan) incomplete() error {
	switch {
	case s.undecided > 0:
		return fmt.Errorf("skipped %s that could not be decoded and might match the filter; to filter the stored bytes, add --raw. %s",
			wording.Count(s.undecided, "record"), s.Progress.Problem)
	case s.Deleted.Count > 0:
		return fmt.Errorf("records were deleted before they could be read: %s", &s.Deleted)
	}
	return nil
}

// Cursor returns the position at which a later scan can resume, and whether any records remain.
func (s *Scan) Cursor() (Cursor, bool) {
	c := Cursor{Forward: s.forward, At: map[int32]int64{}, Stop: map[int32]int64{}}
	left := false
	for _, r := range s.readers {
		at := r.position()
		c.At[r.partition], c.Stop[r.partition] = at, r.stop
		left = left || len(r.buf) > 0 || !r.done()
	}
	return c, left
}
