package records

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/filter"
)

// Plan is a validated query, with the offsets to read.
type Plan struct {
	rw     *ReadWriter
	Topic  *clusterinfo.Topic
	Bounds map[int32]clusterinfo.Bounds
	Cursor Cursor
	Filter *filter.Program
	fields []filter.Field
	Query  MessageQuery

	Decoder     Decoder
	Unavailable SkippedPartitions // selected partitions that are not read
	Strict      bool              // fail instead of skipping a partition
	patience    time.Duration     // how long to wait for a broker; 0 for the defaults
	exact       bool              // the filter must not compare a key or a value that could not be decoded
}

// Plan determines where a query starts and ends in each available partition.
func (rw *ReadWriter) Plan(ctx context.Context, name string, query MessageQuery) (*Plan, error) {
	_, topic, err := rw.FindTopic(ctx, name)
	if err != nil {
		return nil, err
	}

	plan := &Plan{rw: rw, Topic: topic, Query: query}
	if plan.Decoder, err = NewDecoder(ctx, rw, topic.Name, query.Deserializers); err != nil {
		return nil, err
	}
	if plan.Filter, err = CompileFilter(query.Filter, query.Search); err != nil {
		return nil, err
	}
	if plan.fields, err = compileFields(query.Fields); err != nil {
		return nil, err
	}

	partitions, err := ChoosePartitions(topic, query.Partitions)
	if err != nil {
		return nil, err
	}

	isolation := isolationUncommitted
	if query.Isolation == ReadCommitted {
		isolation = isolationCommitted
	}
	if plan.Bounds, plan.Unavailable, err = rw.AvailableBounds(ctx, topic, partitions, isolation); err != nil {
		return nil, err
	}

	if query.Cursor == "" {
		return plan, plan.setOffsets(ctx)
	}

	if plan.Cursor, err = decodeCursor(query.Cursor); err != nil {
		return nil, err
	}
	// A partition that the first page did not read has no position from which to continue.
	for partition := range plan.Bounds {
		if _, ok := plan.Cursor.At[partition]; !ok {
			plan.Unavailable[partition] = errMissedFirstPage
		}
	}
	return plan, nil
}

// StrictPlan is Plan for operations that write what they read, and therefore must not
// skip a partition.
func (rw *ReadWriter) StrictPlan(ctx context.Context, topic string, query MessageQuery) (*Plan, error) {
	plan, err := rw.Plan(ctx, topic, query)
	if err != nil {
		return nil, err
	}
	plan.Strict = true
	return plan, plan.Unavailable.err(plan.Topic.Name)
}

// maxFields is the maximum number of fields extracted from each record.
const maxFields = 20

func compileFields(names []string) ([]filter.Field, error) {
	if len(names) > maxFields {
		return nil, failure.Invalid("fields", fmt.Sprintf("At most %d fields can be selected.", maxFields))
	}

	var all []filter.Field
	for _, name := range names {
		f, err := filter.CompileField(name)
		if err != nil {
			return nil, &failure.Error{
				Status: 400, Code: failure.CodeInvalid, Field: "fields",
				Message: wording.Clip(name, 100) + " is not a valid field: " + err.Error(),
			}
		}
		all = append(all, f)
	}
	return all, nil
}

// Message converts a record for a list. The result has a preview of the key and value, the requested fields, and an
// excerpt around the search match if the match lies beyond the preview.
func (p *Plan) Message(record *kgo.Record) Message {
	decoded := p.Decoder.Decode(record)
	message := MessageOf(decoded, PreviewBytes)

	if p.Query.Search != "" {
		message.Key.Hit = excerpt(decoded.Key.Text, p.Query.Search, message.Key)
		message.Value.Hit = excerpt(decoded.Value.Text, p.Query.Search, message.Value)
	}

	if len(p.fields) == 0 {
		return message
	}
	input := decoded.ForFilter()
	shown := *input
	shown.Untagged = nil // a column keeps the name of an Avro union's branch, unless its path leaves one out
	for _, field := range p.fields {
		text, ok := field.Text(&shown)
		if !ok {
			text, ok = field.Text(input)
		}
		text = strings.ToValidUTF8(wording.Clip(text, PreviewBytes), "\uFFFD")
		if ok {
			message.Fields = append(message.Fields, &text)
		} else {
			message.Fields = append(message.Fields, nil)
		}
	}
	return message
}

// excerpt returns an excerpt of b around the first match of search. It returns "" if there is no match or the match
// is already visible in shown.
func excerpt(b []byte, search string, shown Payload) string {
	const before, after = 40, 120
	visible := strings.ToLower(cmp.Or(shown.Text, shown.Data))
	if shown.Format == KindBinary || strings.Contains(visible, strings.ToLower(search)) {
		return ""
	}

	form, i := filter.Find(b, search)
	if i < 0 {
		return ""
	}
	end := min(len(form), i+len(search)+after)
	return strings.ToValidUTF8(string(form[min(max(0, i-before), end):end]), "")
}

// CompileFilter combines a filter and a search text into one program, which is nil if there is neither.
func CompileFilter(expression, search string) (*filter.Program, error) {
	var program *filter.Program
	if strings.TrimSpace(expression) != "" {
		var err error
		if program, err = filter.Compile(expression); err != nil {
			syntaxErr := err.(*filter.Error)
			return nil, &failure.Error{
				Status: 400, Code: failure.CodeInvalid, Field: "filter", Message: syntaxErr.Text,
				Hint: fmt.Sprintf("The error is at position %d.", syntaxErr.Pos+1),
			}
		}
	}

	if len(search) > filter.MaxBytes {
		return nil, failure.Invalid("q", "The search text is too long.")
	}
	if search != "" {
		program = filter.And(filter.Anywhere(search), program)
	}
	return program, nil
}

// setOffsets sets Cursor for the requested position. It moves partitions that turn out to be unavailable from Bounds to Unavailable.
func (p *Plan) setOffsets(ctx context.Context) error {
	query := p.Query
	forward := query.Position != PositionNewest && query.Position != ""
	p.Cursor = Cursor{Forward: forward, At: map[int32]int64{}, Stop: map[int32]int64{}}
	switch query.Position {
	case PositionOffset:
		if query.Offset == nil || *query.Offset < 0 {
			return failure.Invalid("offset", "A non-negative offset is required when the position is \"offset\".")
		}
	case PositionTime:
		if query.Timestamp == nil || *query.Timestamp < 0 {
			return failure.Invalid("timestamp", "A timestamp is required when the position is \"time\".")
		}
	}

	times := map[clusterinfo.TopicPartition]clusterinfo.ListedOffset{}
	if query.Position == PositionTime {
		times = p.OffsetsForTime(ctx, int64(*query.Timestamp))
	}

	for partition, bounds := range p.Bounds {
		at := clusterinfo.TopicPartition{Topic: p.Topic.Name, Partition: partition}
		switch {
		case !forward:
			p.Cursor.At[partition], p.Cursor.Stop[partition] = bounds.End, bounds.Start
			continue
		case query.Position == PositionOffset:
			p.Cursor.At[partition] = Clamp(int64(*query.Offset), bounds)
		case query.Position == PositionTime:
			listed := times[at]
			// The only remaining partition is not skipped, because a query fails if it can read none.
			if listed.Err != nil && IsUnavailable(listed.Err) && len(p.Bounds) > 1 {
				p.Unavailable[partition] = listed.Err
				delete(p.Bounds, partition)
				continue
			}
			if listed.Err != nil {
				return failure.OfPartition(p.Topic.Name, partition, listed.Err)
			}
			// The offset is negative if no record is at or after the timestamp.
			p.Cursor.At[partition] = bounds.End
			if listed.Offset >= 0 {
				p.Cursor.At[partition] = min(listed.Offset, bounds.End)
			}
		default:
			p.Cursor.At[partition] = bounds.Start
		}
		p.Cursor.Stop[partition] = bounds.End
	}
	return nil
}

// OffsetsForTime returns the first offset at or after a timestamp in each available partition.
func (p *Plan) OffsetsForTime(ctx context.Context, timestamp int64) map[clusterinfo.TopicPartition]clusterinfo.ListedOffset {
	want := map[clusterinfo.TopicPartition]int64{}
	for number := range p.Bounds {
		want[clusterinfo.TopicPartition{Topic: p.Topic.Name, Partition: number}] = timestamp
	}
	return p.rw.ListOffsets(ctx, isolationUncommitted, want)
}

// Scan returns a scan of the offsets that Cursor has left in the available partitions. It fetches nothing yet.
func (p *Plan) Scan(budget Budget) *Scan {
	scan := &Scan{
		forward: p.Cursor.Forward, filter: p.Filter, budget: budget, now: p.rw.Now,
		decoder: p.Decoder, unavailable: SkippedPartitions{}, strict: p.Strict, exact: p.exact,
	}
	maps.Copy(scan.unavailable, p.Unavailable)
	scan.Progress.Unavailable = scan.unavailable.Summary()

	maxBytes := int32(256 << 10)
	if p.Filter != nil || budget == LongBudget || budget == noBudget {
		maxBytes = 1 << 20
	}
	scan.fetcher = p.rw.Reader(p.Topic, maxBytes)
	scan.fetcher.Committed = p.Query.Isolation == ReadCommitted
	scan.fetcher.Control = p.Query.Control
	scan.fetcher.Patience = cmp.Or(p.patience, scan.fetcher.Patience)
	scan.patience = p.patience
	scan.Times = newTimeRange(p.Query)

	for _, partition := range slices.Sorted(maps.Keys(p.Cursor.At)) {
		bounds, ok := p.Bounds[partition]
		if !ok {
			continue // it is unavailable, or the cursor was created for a different set of partitions
		}

		// The cursor can come from a user, and the log can have changed since it was created.
		at, stop := Clamp(p.Cursor.At[partition], bounds), Clamp(p.Cursor.Stop[partition], bounds)
		r := newPartitionReader(partition, scan.forward, at, stop, p.Topic.PartitionMemory())
		scan.readers = append(scan.readers, r)

		offsets := stop - at
		if !scan.forward {
			offsets = at - stop
		}
		scan.Progress.Total += jsontype.Int64(max(0, offsets))
	}
	return scan
}

// Clamp limits an offset to the bounds of the log.
func Clamp(offset int64, b clusterinfo.Bounds) int64 { return min(max(offset, b.Start), b.End) }

// Ranges returns the bounds of the partitions to read.
func (p *Plan) Ranges() []OffsetBounds {
	var all []OffsetBounds
	for _, number := range slices.Sorted(maps.Keys(p.Bounds)) {
		b := p.Bounds[number]
		all = append(all, OffsetBounds{Partition: number, Start: jsontype.Int64(b.Start), End: jsontype.Int64(b.End)})
	}
	return all
}

// Cursor is the position at which a query resumes. For each partition, it holds the next offset and the offset to stop
// at. When reading forward, At is inclusive and Stop is exclusive; when reading backward, At is exclusive and Stop is
// inclusive.
type Cursor struct {
	Forward bool              `json:"f,omitempty"`
	At      map[int32]int64   `json:"a"`
	Stop    map[int32]int64   `json:"s"`
	Back    []map[int32]int64 `json:"b,omitempty"` // values of At for the previous pages, most recent last
}

// MaxBack is the maximum number of previous pages that a cursor records.
const MaxBack = 50

// Encode returns the cursor as text for MessageQuery.Cursor.
func (c Cursor) Encode() string {
	b, err := json.Marshal(c)
	if err != nil {
		panic("BUG: " + err.Error()) // a cursor always encodes successfully
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

func decodeCursor(text string) (Cursor, error) {
	invalid := failure.Invalid("cursor", "Invalid cursor.")
	const maxBytes = 1 << 20
	var cursor Cursor
	if len(text) > maxBytes {
		return cursor, invalid
	}

	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return cursor, invalid
	}
	if json.Unmarshal(b, &cursor) != nil || len(cursor.At) == 0 || len(cursor.Back) > MaxBack {
		return cursor, invalid
	}

	for partition, at := range cursor.At {
		if stop, ok := cursor.Stop[partition]; !ok || at < 0 || stop < 0 || partition < 0 {
			return cursor, invalid
		}
	}
	return cursor, nil
}

// TimeRange selects records by timestamp. Producers choose timestamps, so the first record past the end time does not end the range.
type TimeRange struct {
	from, Until int64               // inclusive and exclusive
	later       map[int32]recordRun // by partition, the current run of records past the end time
	unread      OffsetRanges        // the offsets that stopIfPassed has cut off
	Exhaustive  bool                // never stop before the end of a partition
}

// recordRun is the size of a sequence of consecutive records.
type recordRun struct{ records, bytes int64 }

// A scan spends 1/lookaheadShare of its byte budget, and at least minLookahead records per partition, on records past the end time.
// Without a limit, a short range at the start of a large topic could never be read within the budget.
const (
	lookaheadShare = 64
	minLookahead   = 100
)

// newTimeRange returns nil if the query has no end time.
func newTimeRange(q MessageQuery) *TimeRange {
	if q.Until == nil || *q.Until < 0 {
		return nil
	}
	t := &TimeRange{from: math.MinInt64, Until: int64(*q.Until), later: map[int32]recordRun{}}
	if q.Position == PositionTime && q.Timestamp != nil {
		t.from = int64(*q.Timestamp)
	}
	return t
}

// admit reports whether the next record of a partition is within the range, and keeps count of those past the end time.
func (t *TimeRange) admit(r *kgo.Record) bool {
	at := r.Timestamp.UnixMilli()
	if at >= t.Until {
		run := t.later[r.Partition]
		t.later[r.Partition] = recordRun{records: run.records + 1, bytes: run.bytes + int64(RecordBytes(r))}
		return false
	}
	delete(t.later, r.Partition)
	return at >= t.from
}

// stopIfPassed stops a forward reader whose last lookahead bytes were all past the end time, and reports whether it did.
func (t *TimeRange) stopIfPassed(r *partitionReader, lookahead int64) bool {
	if t.Exhaustive || !r.forward || r.done() {
		return false
	}
	if run := t.later[r.partition]; run.records < minLookahead || run.bytes < lookahead {
		return false
	}

	t.unread.Add(r.partition, r.next, r.stop)
	r.stop = r.next
	return true
}

func (t *TimeRange) warning() string {
	return fmt.Sprintf("Reading stopped well past the end time. Any records with earlier timestamps in %s are not included.", &t.unread)
}
