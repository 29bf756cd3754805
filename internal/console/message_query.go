package console

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/records/filter"
	"github.com/brolga-io/brolga/internal/wording"
)

// queryPlan is a validated query, with the offsets to read.
type queryPlan struct {
	k      *source
	topic  *clusterinfo.Topic
	bounds map[int32]clusterinfo.Bounds
	cursor cursor
	filter *filter.Program
	fields []filter.Field
	query  view.MessageQuery

	decoder     recordDecoder
	unavailable unavailable   // selected partitions that are not read
	strict      bool          // fail instead of skipping a partition
	patience    time.Duration // how long to wait for a broker; 0 for the defaults
	exact       bool          // the filter must not compare a key or a value that could not be decoded
}

// planQuery determines where a query starts and ends in each available partition.
func (k *source) planQuery(ctx context.Context, topic string, q view.MessageQuery) (*queryPlan, error) {
	_, t, err := k.FindTopic(ctx, topic)
	if err != nil {
		return nil, err
	}
	p := &queryPlan{k: k, topic: t, query: q}
	if p.decoder, err = newRecordDecoder(k, t.Name, q.Deserializers); err != nil {
		return nil, err
	}
	if p.filter, err = compile(q.Filter, q.Search); err != nil {
		return nil, err
	}
	if p.fields, err = compileFields(q.Fields); err != nil {
		return nil, err
	}
	partitions, err := choosePartitions(t, q.Partitions)
	if err != nil {
		return nil, err
	}
	isolation := int8(0)
	if q.Isolation == view.ReadCommitted {
		isolation = 1
	}
	if p.bounds, p.unavailable, err = k.availableBounds(ctx, t, partitions, isolation); err != nil {
		return nil, err
	}
	if q.Cursor != "" {
		p.cursor, err = decodeCursor(q.Cursor)
		for number := range p.bounds {
			if _, ok := p.cursor.At[number]; !ok {
				p.unavailable[number] = errMissedFirstPage
			}
		}
		return p, err
	}
	return p, p.setOffsets(ctx)
}

// planStrictQuery is planQuery for operations that write what they read, and therefore must not
// skip a partition.
func (k *source) planStrictQuery(ctx context.Context, topic string, q view.MessageQuery) (*queryPlan, error) {
	p, err := k.planQuery(ctx, topic, q)
	if err != nil {
		return nil, err
	}
	p.strict = true
	return p, p.unavailable.err(p.topic.Name)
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
				Status: 400, Code: failure.CodeInvalid, Field: "fields", Message: wording.Clip(name, 100) + " is not a valid field: " + err.Error(),
			}
		}
		all = append(all, f)
	}
	return all, nil
}

// message converts a record for a list. The result has a preview of the key and value, the requested fields, and an
// excerpt around the search match if the match lies beyond the preview.
func (p *queryPlan) message(r *kgo.Record) view.Message {
	decoded := p.decoder.decode(r)
	m := message(decoded, previewBytes)
	if p.query.Search != "" {
		lower := strings.ToLower(p.query.Search)
		m.Key.Hit, m.Value.Hit = excerpt(decoded.key.Text, lower, m.Key), excerpt(decoded.value.Text, lower, m.Value)
	}
	if len(p.fields) == 0 {
		return m
	}
	seen := decoded.forFilter()
	for _, f := range p.fields {
		text, ok := f.Text(seen)
		text = strings.ToValidUTF8(wording.Clip(text, previewBytes), "\uFFFD")
		if ok {
			m.Fields = append(m.Fields, &text)
		} else {
			m.Fields = append(m.Fields, nil)
		}
	}
	return m
}

// excerpt returns an excerpt of b around the first match of lower. It returns "" if there is no match or the match
// is already visible in shown.
func excerpt(b []byte, lower string, shown view.Payload) string {
	const before, behind = 40, 120
	visible := cmp.Or(shown.Text, shown.Data)
	if shown.Format == view.KindBinary || len(visible) == len(b) {
		return ""
	}
	i := filter.IndexFold(b, lower)
	if i < 0 || i+len(lower) <= len(visible) {
		return ""
	}
	return strings.ToValidUTF8(string(b[max(0, i-before):min(len(b), i+len(lower)+behind)]), "")
}

// compile combines a filter and a search text into one program.
func compile(expression, search string) (*filter.Program, error) {
	var program *filter.Program
	if strings.TrimSpace(expression) != "" {
		var err error
		if program, err = filter.Compile(expression); err != nil {
			e := err.(*filter.Error)
			return nil, &failure.Error{Status: 400, Code: failure.CodeInvalid, Field: "filter", Message: e.Text,
				Hint: fmt.Sprintf("The error is at position %d.", e.Pos+1)}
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

// setOffsets determines the offsets for the requested position.
func (p *queryPlan) setOffsets(ctx context.Context) error {
	q := p.query
	p.cursor = cursor{Forward: q.Position != view.PositionNewest && q.Position != "", At: map[int32]int64{}, Stop: map[int32]int64{}}
	switch q.Position {
	case view.PositionOffset:
		if q.Offset == nil || *q.Offset < 0 {
			return failure.Invalid("offset", "A non-negative offset is required when the position is \"offset\".")
		}
	case view.PositionTime:
		if q.Timestamp == nil || *q.Timestamp < 0 {
			return failure.Invalid("timestamp", "A timestamp is required when the position is \"time\".")
		}
	}
	times := map[clusterinfo.TopicPartition]clusterinfo.ListedOffset{}
	if q.Position == view.PositionTime {
		times = p.offsetsForTime(ctx, int64(*q.Timestamp))
	}
	for number, b := range p.bounds {
		at := clusterinfo.TopicPartition{Topic: p.topic.Name, Partition: number}
		switch {
		case !p.cursor.Forward:
			p.cursor.At[number], p.cursor.Stop[number] = b.End, b.Start
			continue
		case q.Position == view.PositionOffset:
			p.cursor.At[number] = min(max(b.Start, int64(*q.Offset)), b.End)
		case q.Position == view.PositionTime:
			l := times[at]
			if l.Err != nil && isUnavailable(l.Err) && len(p.bounds) > 1 {
				p.unavailable[number] = l.Err
				delete(p.bounds, number)
				continue
			}
			if l.Err != nil {
				return failure.OfPartition(p.topic.Name, number, l.Err)
			}
			p.cursor.At[number] = b.End
			if l.Offset >= 0 {
				p.cursor.At[number] = min(l.Offset, b.End)
			}
		default:
			p.cursor.At[number] = b.Start
		}
		p.cursor.Stop[number] = b.End
	}
	return nil
}

// offsetsForTime returns the first offset at or after a timestamp in each available partition.
func (p *queryPlan) offsetsForTime(ctx context.Context, timestamp int64) map[clusterinfo.TopicPartition]clusterinfo.ListedOffset {
	want := map[clusterinfo.TopicPartition]int64{}
	for number := range p.bounds {
		want[clusterinfo.TopicPartition{Topic: p.topic.Name, Partition: number}] = timestamp
	}
	return p.k.ListOffsets(ctx, 0, want)
}

// scan creates a scan for a plan.
func (p *queryPlan) scan(budget scanBudget) *scan {
	s := &scan{forward: p.cursor.Forward, filter: p.filter, budget: budget, now: p.k.Now,
		decoder: p.decoder, unavailable: unavailable{}, strict: p.strict, exact: p.exact}
	maps.Copy(s.unavailable, p.unavailable)
	s.progress.Unavailable = s.unavailable.view()
	maxBytes := int32(256 << 10)
	if p.filter != nil || budget == longBudget || budget == noBudget {
		maxBytes = 1 << 20
	}
	s.fetch = p.k.Reader(p.topic, maxBytes)
	s.fetch.Committed, s.fetch.Control = p.query.Isolation == view.ReadCommitted, p.query.Control
	s.patience, s.fetch.Patience = p.patience, cmp.Or(p.patience, s.fetch.Patience)
	s.times = newTimeRange(p.query)
	for _, number := range slices.Sorted(maps.Keys(p.cursor.At)) {
		at, stop := p.cursor.At[number], p.cursor.Stop[number]
		if p.bounds != nil {
			b, ok := p.bounds[number]
			if !ok {
				continue // the cursor was created for a different set of partitions
			}
			at, stop = clamp(at, b), clamp(stop, b)
		}
		r := newPartitionReader(number, s.forward, at, stop, p.topic.PartitionMemory())
		s.readers = append(s.readers, r)
		if n := stop - at; s.forward {
			s.progress.Total += jsontype.Int64(max(0, n))
		} else {
			s.progress.Total += jsontype.Int64(max(0, -n))
		}
	}
	return s
}

// clamp limits an offset to the bounds of the log.
func clamp(offset int64, b clusterinfo.Bounds) int64 { return min(max(offset, b.Start), b.End) }

// ranges returns the bounds of the partitions to read.
func (p *queryPlan) ranges() []view.OffsetBounds {
	var all []view.OffsetBounds
	for _, number := range slices.Sorted(maps.Keys(p.bounds)) {
		b := p.bounds[number]
		all = append(all, view.OffsetBounds{Partition: number, Start: jsontype.Int64(b.Start), End: jsontype.Int64(b.End)})
	}
	return all
}
