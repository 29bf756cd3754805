package console

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/filter"
	"github.com/brolga-io/brolga/internal/console/sampler"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// scan reads the partitions of a topic in parallel and merges the records by time.
type scan struct {
	fetch   *sampler.Fetcher
	readers []*partitionReader
	forward bool
	until   int64 // exclusive timestamp, 0 for none
	filter  *filter.Program
	budget  scanBudget
	now     func() time.Time

	decoder     recordDecoder
	unavailable unavailable
	strict      bool // fail instead of skipping a partition that becomes unavailable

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

// Budgets for a page, and for a scan that reports its progress.
var (
	pageBudget = scanBudget{5 * time.Second, 256 << 20}
	longBudget = scanBudget{10 * time.Minute, 64 << 30}
)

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
		rec := r.buf[0]
		if s.until > 0 && s.forward && rec.Timestamp.UnixMilli() >= s.until {
			r.buf, r.next = nil, r.stop
			continue
		}
		err := each(rec)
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
	s.progress.Millis = view.Millis(s.now().Sub(s.started).Milliseconds())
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
		var positions []sampler.FetchFrom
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
		got := s.fetch.Fetch(ctx, positions)
		if err := ctx.Err(); err != nil {
			return err
		}
		for _, r := range s.readers {
			f, ok := got[r.partition]
			if !ok {
				continue
			}
			r.add(f, s.matches)
			if r.err != nil && !s.skipDeleted(r) && !s.skipUnavailable(r) {
				return failure.OfPartition(s.fetch.Topic.Name, r.partition, r.err)
			}
		}
	}
}

// skipDeleted finishes a reader whose offsets were deleted during the scan, and reports whether that was the cause of
// its error.
func (s *scan) skipDeleted(r *partitionReader) bool {
	if !errors.Is(r.err, kerr.OffsetOutOfRange) {
		return false
	}
	r.err, r.next = nil, r.stop
	return true
}

// skipUnavailable records that a partition has become unavailable. It returns false if the scan must
// fail instead.
func (s *scan) skipUnavailable(r *partitionReader) bool {
	if s.strict || !isUnavailable(r.err) {
		return false
	}
	s.unavailable[r.partition] = r.err
	s.progress.Unavailable = s.unavailable.view()
	return true
}

// checkBudget checks the budget and reports the progress.
func (s *scan) checkBudget() error {
	now := s.now()
	s.progress.Millis = view.Millis(now.Sub(s.started).Milliseconds())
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

// matches applies the filter to a record.
func (s *scan) matches(r *kgo.Record) bool {
	s.progress.Scanned++
	s.progress.Bytes += view.Int64(recordBytes(r))
	if s.filter == nil {
		s.progress.Matched++
		return true
	}
	decoded := s.decoder.decode(r)
	hit, err := s.filter.Match(decoded.forFilter())
	if problem := decoded.schemaProblem(); problem != "" && !hit {
		err = errors.New(problem) // the decoded record might have matched
	}
	if err != nil {
		s.progress.Errors++
		if s.progress.Problem == "" {
			s.progress.Problem = wording.Clip(err.Error(), 200)
		}
		return false
	}
	if hit {
		s.progress.Matched++
	}
	return hit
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
