package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Selection selects records of a topic. The zero value of a field selects everything.
type Selection struct {
	Topic          string
	Partitions     []int32
	Filter, Search string
	Deserializers
	ValueType   *codec.Encoder // the named type of values without a schema ID
	Uncommitted bool           // include aborted and open transactions
	Raw         bool           // apply the filter to the stored bytes
	// KeepUndecodable selects the records that might match the filter if they could be decoded.
	KeepUndecodable bool
	// Offset and UntilOffset apply to each partition. Like Since and Until, the first is inclusive and the second exclusive.
	// A negative Offset counts back from the end.
	Offset, UntilOffset *int64
	Since, Until        *jsontype.Int64 // Unix time in milliseconds
	// Warn receives what the user should know about the records, as soon as it is known.
	Warn func(string)
	// Flush is required to follow the topic. It is called when the records that have arrived so far have been passed on.
	Flush func() error
}

// Reader reads a Selection, up to the end offsets at the time of its creation unless it follows the topic.
type Reader struct {
	rw         *ReadWriter
	opts       ReaderOptions
	selection  Selection
	plan       *Plan
	scan       *Scan
	noRegistry error                                // why locateRegistry has found none
	resumed    map[clusterinfo.TopicPartition]int64 // the committed offsets that Resume was given
	warned     map[string]bool
	partitions int // how many are being followed
}

// ReaderOptions configure a Reader. All fields are required.
type ReaderOptions struct {
	// Patience limits each wait for a broker or the schema registry.
	Patience time.Duration
	// Registry returns the schema registry. It is called when a schema is needed, if the ReadWriter has no Registry.
	Registry func() (*codec.Registry, error)
	// Explain converts the errors of reading to the form that the caller reports. It must return nil for nil.
	Explain func(error) error
}

// NewReader validates a selection. It fails if a selected partition is unavailable.
func (rw *ReadWriter) NewReader(ctx context.Context, selection Selection, opts ReaderOptions) (*Reader, error) {
	query := MessageQuery{
		Position: PositionOldest, Partitions: selection.Partitions, Filter: selection.Filter, Search: selection.Search, Until: selection.Until,
		Deserializers: selection.Deserializers,
	}
	if !selection.Uncommitted {
		query.Isolation = ReadCommitted
	}
	if selection.Since != nil { // only a query with an end time checks the timestamp of each record
		query.Position, query.Timestamp = PositionTime, selection.Since
		query.Until = cmp.Or(selection.Until, new(jsontype.Int64(math.MaxInt64)))
	}

	plan, err := rw.StrictPlan(ctx, selection.Topic, query)
	if err != nil {
		return nil, err
	}
	// Planning needs only the permission to describe the topic, and an empty range is never fetched.
	if err := rw.CheckTopic(ctx, auth.Read, selection.Topic); err != nil {
		return nil, err
	}

	reader := &Reader{rw: rw, opts: opts, selection: selection, plan: plan, warned: map[string]bool{}}
	plan.patience = opts.Patience
	plan.exact = true
	plan.Decoder.raw = selection.Raw

	schemas := plan.Decoder.Schemas
	schemas.Wait = opts.Patience
	schemas.Locate = reader.locateRegistry
	schemas.ValueType = selection.ValueType
	schemas.Strict = true

	for _, partition := range slices.Sorted(maps.Keys(plan.Bounds)) {
		if selection.Offset != nil {
			reader.seek(partition, *selection.Offset)
		}
		if selection.UntilOffset != nil {
			plan.Cursor.Stop[partition] = min(plan.Cursor.Stop[partition], *selection.UntilOffset)
		}
	}
	reader.startScan()
	return reader, nil
}

func (r *Reader) startScan() {
	r.scan = r.plan.Scan(noBudget)
	r.scan.KeepUndecodable = r.selection.KeepUndecodable
}

// locateRegistry implements codec.Decoder.Locate.
func (r *Reader) locateRegistry() *codec.Registry {
	registry, err := r.opts.Registry()
	r.noRegistry = err
	return registry
}

// warn passes on a warning, unless it has done so before or there have been too many.
func (r *Reader) warn(text string) {
	const maxWarnings = 20
	if !r.warned[text] && len(r.warned) < maxWarnings {
		r.warned[text] = true
		r.selection.Warn(text)
	}
}

// seek advances the start of a partition, but never moves it back. A negative offset counts back from the end.
func (r *Reader) seek(partition int32, offset int64) {
	b := r.plan.Bounds[partition]
	if offset < 0 {
		offset = Clamp(b.End+offset, b)
	}

	if Clamp(offset, b) != offset {
		r.warn(fmt.Sprintf("Offset %d is outside partition %d, which starts at %d and ends at %d.", offset, partition, b.Start, b.End))
	}
	r.plan.Cursor.At[partition] = max(r.plan.Cursor.At[partition], Clamp(offset, b))
}

// KeepLast narrows the selection to its last n records.
func (r *Reader) KeepLast(ctx context.Context, n int64) error {
	// A backward scan finds the earliest of those records in each partition. A partition without any starts at its end.
	backward := *r.plan
	backward.Cursor = Cursor{At: r.plan.Cursor.Stop, Stop: r.plan.Cursor.At}
	scan := backward.Scan(noBudget)
	starts := maps.Clone(r.plan.Cursor.Stop)
	var err error
	if n > 0 {
		err = scan.Run(ctx, func(record *kgo.Record) error {
			starts[record.Partition] = record.Offset
			n--
			if n == 0 {
				return ErrStopScan
			}
			return nil
		})
	}

	err = cmp.Or(err, scan.incomplete())
	// If n is still positive, the scan has found fewer records than that, and the selection stays as it is.
	if n == 0 {
		r.plan.Cursor.At = starts
	}
	r.startScan()
	return r.opts.Explain(err)
}

// Topic returns the name of the topic.
func (r *Reader) Topic() string { return r.selection.Topic }

func (r *Reader) partition(number int32) clusterinfo.TopicPartition {
	return clusterinfo.TopicPartition{Topic: r.selection.Topic, Partition: number}
}

// Resume starts at a group's committed offsets.
func (r *Reader) Resume(committed map[clusterinfo.TopicPartition]int64) {
	for partition := range r.plan.Bounds {
		if offset, ok := committed[r.partition(partition)]; ok {
			r.seek(partition, max(0, offset))
		}
	}
	r.resumed = committed
	r.startScan()
}

// Offsets returns how far Read has got, as the offsets to commit.
func (r *Reader) Offsets() kadm.Offsets {
	const noLeaderEpoch = -1
	offsets := kadm.Offsets{}
	for _, p := range r.scan.readers {
		// The group can be beyond the last stable offset, and must not be moved back.
		if before, ok := r.resumed[r.partition(p.partition)]; !ok || p.position() > before {
			offsets.AddOffset(r.selection.Topic, p.partition, p.position(), noLeaderEpoch)
		}
	}
	return offsets
}

// RecordFunc receives a record, and reports whether it wants another one.
type RecordFunc func(*kgo.Record) (more bool, err error)

// Read passes on the selected records of one reader after the other. Those of a partition are in offset order, and a topic's
// partitions are merged by timestamp. With follow, it then waits for new records in all topics, which must be different and have
// the same isolation level. Call Finish on each reader afterward.
func (rw *ReadWriter) Read(ctx context.Context, readers []*Reader, follow bool, each RecordFunc) error {
	more := true
	for _, reader := range readers {
		if !follow {
			reader.warnOfOpenTransactions(ctx)
		}

		var eachErr error // the error of each, which is returned as it is
		err := reader.scan.Run(ctx, func(record *kgo.Record) error {
			// ErrStopScan would leave this record unconsumed, and Offsets would not include it.
			if more, eachErr = each(record); !more {
				reader.scan.Stopped = "limit"
			}
			return eachErr
		})
		switch {
		case eachErr != nil:
			return eachErr
		case err != nil || !more:
			return reader.explain(ctx, err)
		}
	}

	if follow {
		return rw.follow(ctx, readers, each)
	}
	return nil
}

// explain converts the error of a fetch, which may be nil, to the form that the caller reports.
func (r *Reader) explain(ctx context.Context, err error) error {
	if err != nil && errors.Is(r.scan.fetcher.Topic.Refresh(ctx), kerr.UnknownTopicID) {
		return fmt.Errorf("topic %s was deleted while it was being read", r.selection.Topic)
	}
	return r.opts.Explain(err)
}

func (r *Reader) warnOfOpenTransactions(ctx context.Context) {
	if r.selection.Uncommitted {
		return
	}

	want := map[clusterinfo.TopicPartition]int64{}
	for partition := range r.plan.Bounds {
		want[r.partition(partition)] = clusterinfo.AtEnd
	}

	// In this order, records that are written between the two requests do not look like an open transaction.
	ends := r.rw.ListOffsets(ctx, isolationUncommitted, want)
	for p, stable := range r.rw.ListOffsets(ctx, isolationCommitted, want) {
		if stable.Err == nil && stable.Offset < ends[p].Offset {
			r.warn(fmt.Sprintf("An open transaction hides the records of partition %d from offset %d on.", p.Partition, stable.Offset))
		}
	}
}

// Missed notes that the offsets [from, to) were deleted before they could be read.
func (r *Reader) Missed(partition int32, from, to int64) {
	r.scan.Deleted.Add(partition, from, to)
	r.warn(fmt.Sprintf("Offsets %d to %d of partition %d were deleted before they could be read.", from, to-1, partition))
}

// Matches applies the selection to a record that has arrived after the reader was created.
func (r *Reader) Matches(record *kgo.Record) bool {
	problems := r.scan.Progress.Errors
	matches := (r.selection.Offset == nil || record.Offset >= *r.selection.Offset) && r.scan.matches(record)
	if r.scan.Progress.Errors > problems {
		r.warn("Skipping records on which the filter cannot be evaluated: " + r.scan.firstProblem)
	}
	return matches
}

// Finish returns an error if records that might have been selected were skipped. Otherwise it warns about those to which
// the filter does not apply.
func (r *Reader) Finish() error {
	err := r.scan.incomplete()
	if err == nil {
		for _, warning := range r.scan.Warnings() {
			r.selection.Warn(warning)
		}
	}
	return err
}

// Decoded is the key or the value of a record after deserialization.
type Decoded struct {
	// Text is the raw data unless Deserializer is set.
	Text         []byte
	Deserializer string
	Schema       *codec.RecordSchema
	// Problem says why the data could not be decoded.
	Problem string
	// NoRegistry is the cause of Problem if the data only appears to have a schema, and no registry was available to ask.
	NoRegistry error
	// Exact, which is set with Schema, returns JSON that is serialized to the same data. Unlike Text, it names the branches of unions.
	Exact func() []byte
}

// Decode decodes the key or the value of a record, and warns if that fails.
func (r *Reader) Decode(record *kgo.Record, key bool) Decoded {
	part := r.plan.Decoder.Part(record, key)
	deserializer := r.plan.Decoder.value
	if key {
		deserializer = r.plan.Decoder.key
	}

	switch {
	case part.Converted():
		if part.Framed == nil && deserializer.detects() {
			r.warn("Some binary data looks like the format " + part.Format + ", and is decoded as such. See --raw and the deserializer flags.")
		}
	case part.Schema().HasID() && r.noRegistry != nil:
		part.Problem = fmt.Sprintf("Data that appears to have a schema is not decoded: %v.", r.noRegistry)
		r.warn(part.Problem)
		if deserializer.detects() {
			return Decoded{Text: part.Text, Problem: part.Problem, NoRegistry: r.noRegistry}
		}
	case part.Problem != "":
		r.warn(fmt.Sprintf("Offset %d of partition %d: %s", record.Offset, record.Partition, part.Problem))
	}
	return DecodedOf(part)
}

// DecodedOf converts a key or a value for NewJSONRecord.
func DecodedOf(part codec.Part) Decoded {
	switch {
	case !part.Converted():
		return Decoded{Text: part.Text, Problem: part.Problem}
	case part.Framed == nil:
		return Decoded{Text: part.Text, Deserializer: part.Format}
	}
	return Decoded{Text: part.Text, Deserializer: part.Format, Schema: part.Framed.Identity(), Exact: part.Framed.Editable}
}

// NewRedrive returns a job for the selected dead letters. The Records and Search of opts must be empty. Each job of a
// reader covers the same offsets.
func (r *Reader) NewRedrive(ctx context.Context, opts RedriveOptions) *redriveJob {
	r.warnOfOpenTransactions(ctx)
	return r.plan.NewRedrive(ctx, opts)
}
