package console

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

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/rangeread"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

// Selection selects records of a topic. The zero value of a field selects everything.
type Selection struct {
	Topic          string
	Partitions     []int32
	Filter, Search string
	records.Deserializers
	Uncommitted bool // include aborted and open transactions
	Raw         bool // apply the filter to the stored bytes
	// KeepUndecodable selects the records that might match the filter if they could be decoded.
	KeepUndecodable bool
	// Offset and UntilOffset apply to each partition. Like Since and Until, the first is inclusive and the second exclusive.
	// A negative Offset counts back from the end.
	Offset, UntilOffset *int64
	Since, Until        *jsontype.Int64 // Unix time in milliseconds
	// Warn receives what the user should know about the records, as soon as it is known.
	Warn func(string)
}

// Reader reads a Selection, up to the end offsets at the time of its creation unless it follows the topic.
type Reader struct {
	cl         *Client
	c          *operation
	in         Selection
	p          *queryPlan
	s          *scan
	noRegistry error
	resumed    map[int32]int64 // the committed offsets that Resume has found
	warned     map[string]bool
	positions  []rangeread.Position // where poll continues
}

// Reader validates a selection. It fails if a selected partition is unavailable.
func (cl *Client) Reader(in Selection) (*Reader, error) {
	q := view.MessageQuery{
		Position: view.PositionOldest, Partitions: in.Partitions, Filter: in.Filter, Search: in.Search, Until: in.Until,
		Deserializers: in.Deserializers,
	}
	if !in.Uncommitted {
		q.Isolation = view.ReadCommitted
	}
	if in.Since != nil { // only a query with an end time checks the timestamp of each record
		q.Position, q.Timestamp, q.Until = view.PositionTime, in.Since, cmp.Or(in.Until, new(jsontype.Int64(math.MaxInt64)))
	}
	p, err := invoke(cl, target{topic: in.Topic}, func(c *operation) (*queryPlan, error) {
		p, err := c.planStrictQuery(in.Topic, q)
		if err != nil {
			return nil, err
		}
		return p, cl.k.CheckTopic(c, auth.Read, in.Topic)
	})
	if err != nil {
		return nil, err
	}
	r := &Reader{cl: cl, c: cl.operation(target{topic: in.Topic}), in: in, p: p, warned: map[string]bool{}}
	p.decoder.schemas.Wait, p.decoder.schemas.Locate = cl.timeout, r.locateRegistry
	p.patience, p.decoder.raw = cl.timeout, in.Raw
	p.exact, p.decoder.schemas.Strict = true, true
	for _, partition := range slices.Sorted(maps.Keys(p.bounds)) {
		if in.Offset != nil {
			r.seek(partition, *in.Offset)
		}
		if in.UntilOffset != nil {
			p.cursor.Stop[partition] = min(p.cursor.Stop[partition], *in.UntilOffset)
		}
	}
	r.startScan()
	return r, nil
}

func (r *Reader) startScan() {
	r.s = r.p.scan(noBudget)
	r.s.keepUndecodable = r.in.KeepUndecodable
}

func (r *Reader) locateRegistry() *schemas.Registry {
	registry, err := r.cl.registry()
	r.noRegistry = err
	return registry
}

// warn passes on a warning, unless it has done so before or there have been too many.
func (r *Reader) warn(text string) {
	const maxWarnings = 20
	if !r.warned[text] && len(r.warned) < maxWarnings {
		r.warned[text] = true
		r.in.Warn(text)
	}
}

// seek advances the start of a partition.
func (r *Reader) seek(partition int32, offset int64) {
	b := r.p.bounds[partition]
	if offset < 0 {
		offset = clamp(b.End+offset, b)
	}
	if clamp(offset, b) != offset {
		r.warn(fmt.Sprintf("Offset %d is outside partition %d, which starts at %d and ends at %d.", offset, partition, b.Start, b.End))
	}
	r.p.cursor.At[partition] = max(r.p.cursor.At[partition], clamp(offset, b))
}

// KeepLast narrows the selection to its last n records.
func (r *Reader) KeepLast(n int64) error {
	backward := *r.p
	backward.cursor = cursor{At: r.p.cursor.Stop, Stop: r.p.cursor.At}
	s, starts := backward.scan(noBudget), maps.Clone(r.p.cursor.Stop)
	var err error
	if n > 0 {
		err = s.run(r.c, func(record *kgo.Record) error {
			starts[record.Partition] = record.Offset
			n--
			if n == 0 {
				return errStopScan
			}
			return nil
		})
	}
	err = cmp.Or(err, s.incomplete())
	if n == 0 {
		r.p.cursor.At = starts
	}
	r.startScan()
	return r.c.commandError(err)
}

// Resume starts at the committed offsets of a consumer group, which must have no members.
func (r *Reader) Resume(group string) error {
	s, err := invoke(r.cl, target{group: group}, func(*operation) (*sampler.Group, error) {
		s := cmp.Or(r.cl.k.Groups.Newest.Load().Get(group), &sampler.Group{})
		switch {
		case s.Kind == sampler.KindShare:
			return nil, failure.Invalid("group", "Group "+group+" is a share group. Use kafka-console-share-consumer.")
		case len(s.Members) > 0:
			return nil, nonEmptyGroup(s)
		}
		return s, nil
	})
	if err != nil {
		return err
	}
	r.resumed = map[int32]int64{}
	for partition := range r.p.bounds {
		if commit, ok := s.Commits[clusterinfo.TopicPartition{Topic: r.in.Topic, Partition: partition}]; ok {
			r.seek(partition, max(0, commit.Offset))
			r.resumed[partition] = commit.Offset
		}
	}
	r.startScan()
	return nil
}

// Commit stores how far Read has got as the offsets of a group without members.
func (r *Reader) Commit(ctx context.Context, group string) error {
	offsets := kadm.Offsets{}
	for _, p := range r.s.readers {
		// The group can be beyond the last stable offset, and must not be moved back.
		if before, ok := r.resumed[p.partition]; !ok || p.position() > before {
			offsets.AddOffset(r.in.Topic, p.partition, p.position(), -1)
		}
	}
	if len(offsets) == 0 {
		return nil
	}
	failed, err := r.cl.k.setOffsets(ctx, &sampler.Group{Name: group}, offsets)
	for _, problem := range failed {
		err = cmp.Or(err, problem)
	}
	return r.cl.operation(target{route: "resetGroup", group: group, topic: r.in.Topic}).commandError(err)
}

// RecordFunc receives a record, and reports whether it wants another one.
type RecordFunc func(*kgo.Record) (more bool, err error)

// Read passes on the selected records of one reader after the other. Those of a partition are in offset order, and a topic's
// partitions are merged by timestamp. With follow, it then waits for new records in all topics. Call Finish on each reader afterward.
func (cl *Client) Read(readers []*Reader, follow bool, each RecordFunc) error {
	var topics []string
	for _, r := range readers {
		topics = append(topics, r.in.Topic)
	}
	// Each reader has loaded only its own topic, and the others would appear to have been deleted.
	if _, err := cl.k.LoadTopics(cl.ctx, topics...); err != nil {
		return readers[0].c.commandError(err)
	}
	more := true
	for _, r := range readers {
		if !follow {
			r.warnOfOpenTransactions()
		}
		var own error // is returned as it is
		err := r.s.run(r.c, func(record *kgo.Record) error {
			if more, own = each(record); !more {
				r.s.stopped = "limit"
			}
			return own
		})
		switch {
		case own != nil:
			return own
		case err != nil || !more:
			return r.explain(err)
		}
	}
	if follow {
		return cl.follow(readers, each)
	}
	return nil
}

// explain words an error of a fetch.
func (r *Reader) explain(err error) error {
	if err != nil && errors.Is(r.s.fetch.Topic.Refresh(r.c), kerr.UnknownTopicID) {
		return fmt.Errorf("topic %s was deleted while it was being read", r.in.Topic)
	}
	return r.c.commandError(err)
}

func (r *Reader) warnOfOpenTransactions() {
	if r.in.Uncommitted {
		return
	}
	want := map[clusterinfo.TopicPartition]int64{}
	for partition := range r.p.bounds {
		want[clusterinfo.TopicPartition{Topic: r.in.Topic, Partition: partition}] = clusterinfo.AtEnd
	}
	// In this order, records that are written between the two requests do not look like an open transaction.
	ends := r.cl.k.ListOffsets(r.c, 0, want)
	for p, stable := range r.cl.k.ListOffsets(r.c, 1, want) {
		if stable.Err == nil && stable.Offset < ends[p].Offset {
			r.warn(fmt.Sprintf("An open transaction hides the records of partition %d from offset %d on.", p.Partition, stable.Offset))
		}
	}
}

// follow continues finished scans without an end.
func (cl *Client) follow(readers []*Reader, each RecordFunc) error {
	const idleWait, partitionCheckInterval = 250 * time.Millisecond, 3 * time.Second
	for _, r := range readers {
		r.s.fetch.MaxWait = 0
		for _, warning := range r.s.warnings() {
			r.warn(warning)
		}
		for _, p := range r.s.readers {
			r.positions = append(r.positions, rangeread.Position{Partition: p.partition, Offset: p.next})
		}
	}
	check := time.NewTicker(partitionCheckInterval)
	defer check.Stop()
	for wait := time.Duration(0); ; {
		select {
		case <-check.C:
			cl.k.AwaitRefresh(cl.ctx, cl.k.Meta)
			for _, r := range readers {
				r.addNewPartitions()
			}
		default:
		}
		// An idle topic or leader must not slow down a busy one, so only one fetch waits, and only after a round without records.
		readers[0].s.fetch.MaxWait = wait
		wait = idleWait
		for _, r := range readers {
			advanced, err := r.poll(each)
			if err != nil || r.s.stopped != "" {
				return err
			}
			if advanced {
				wait = 0
			}
		}
	}
}

// poll fetches once from each partition, and reports whether any of them had new offsets.
func (r *Reader) poll(each RecordFunc) (advanced bool, err error) {
	results := r.s.fetch.Read(r.c, r.positions)
	if err := r.c.Err(); err != nil {
		return false, err
	}
	for i, at := range r.positions {
		got := results[at.Partition]
		if errors.Is(got.Err, rangeread.ErrDeleted) {
			r.Missed(at.Partition, at.Offset, got.Next)
		} else if got.Err != nil {
			return false, r.explain(failure.OfPartition(r.in.Topic, at.Partition, got.Err))
		}
		if got.Next > at.Offset {
			r.positions[i].Offset = got.Next
			advanced = true
		}
		for _, record := range got.Records {
			if !r.Matches(record) {
				continue
			}
			if more, err := each(record); err != nil || !more {
				r.s.stopped = "limit"
				return advanced, err
			}
		}
	}
	return advanced, nil
}

func (r *Reader) addNewPartitions() {
	topic := r.cl.k.Meta.Newest.Load().Topics[r.in.Topic]
	if len(r.in.Partitions) > 0 || topic == nil || len(topic.Partitions) <= len(r.positions) {
		return
	}
	if r.s.fetch.Topic.Refresh(r.c) != nil { // the next fetch reports a deleted topic
		return
	}
	for len(r.positions) < len(topic.Partitions) {
		r.positions = append(r.positions, rangeread.Position{Partition: int32(len(r.positions))})
	}
}

// Missed notes that the offsets [from, to) were deleted before they could be read.
func (r *Reader) Missed(partition int32, from, to int64) {
	r.s.deleted.add(partition, from, to)
	r.warn(fmt.Sprintf("Offsets %d to %d of partition %d were deleted before they could be read.", from, to-1, partition))
}

// Matches applies the selection to a record that has arrived after the reader was created.
func (r *Reader) Matches(record *kgo.Record) bool {
	problems := r.s.progress.Errors
	matches := (r.in.Offset == nil || record.Offset >= *r.in.Offset) && r.s.matches(record)
	if r.s.progress.Errors > problems {
		r.warn("Skipping records on which the filter cannot be evaluated: " + r.s.firstProblem)
	}
	return matches
}

// Finish returns an error if records that might have been selected were skipped. Otherwise it warns about those to which
// the filter does not apply.
func (r *Reader) Finish() error {
	err := r.s.incomplete()
	if err == nil {
		for _, warning := range r.s.warnings() {
			r.in.Warn(warning)
		}
	}
	return err
}

// Decoded is the key or the value of a record, as the console shows it.
type Decoded struct {
	// Text is the raw data unless Deserializer is set.
	Text         []byte
	Deserializer string
	Schema       *schemas.RecordSchema
	// Problem says why the data could not be decoded.
	Problem string
	// NoRegistry is the cause of Problem if the data only appears to have a schema, and no registry was available to ask.
	NoRegistry error
	// Exact, which is set with Schema, returns JSON that is serialized to the same data. Unlike Text, it names the branches of unions.
	Exact func() []byte
}

// Decode decodes the key or the value of a record, and warns if that fails.
func (r *Reader) Decode(record *kgo.Record, key bool) Decoded {
	p, decoder := r.p.decoder.part(record, key), r.p.decoder.value
	if key {
		decoder = r.p.decoder.key
	}
	switch {
	case p.converted() && p.framed != nil:
		return Decoded{Text: p.Text, Deserializer: p.Format, Schema: p.schema(), Exact: p.framed.Editable}
	case p.converted():
		if decoder.detects() {
			r.warn("Some binary data looks like the format " + p.Format + ", and is decoded as such. See --raw and the deserializer flags.")
		}
		return Decoded{Text: p.Text, Deserializer: p.Format}
	case p.schema() != nil && r.noRegistry != nil:
		p.problem = fmt.Sprintf("Data that appears to have a schema is not decoded: %v.", r.noRegistry)
		r.warn(p.problem)
		if decoder.detects() {
			return Decoded{Text: p.Text, Problem: p.problem, NoRegistry: r.noRegistry}
		}
	case p.problem != "":
		r.warn(fmt.Sprintf("Offset %d of partition %d: %s", record.Offset, record.Partition, p.problem))
	}
	return Decoded{Text: p.Text, Problem: p.problem}
}

// Redrive sends the selected dead letters to the topic to or, if that is "", back to their own. The Records and Search of in must be
// empty. It can be called again after a dry run, and then covers the same offsets. Unless untracked is set, it fails with
// ErrUntrackable instead of sending records that a later redrive would send again. The counts are valid even after an error.
func (r *Reader) Redrive(in view.Redrive, to string, untracked bool, progress func(view.RedriveProgress)) (end view.RedriveEnd, err error) {
	c := r.cl.operation(target{route: "redrive", topic: r.in.Topic})
	j := &redriveJob{c: c, p: r.p, in: in, to: to, budget: noBudget, mustTrack: !untracked}
	j.send = func(e view.RedriveEvent) error {
		if e.End != nil {
			end = *e.End
		} else {
			progress(*e.Progress)
		}
		return nil
	}
	r.warnOfOpenTransactions()
	if _, err = r.cl.Topics(); err == nil { // a dead letter can come from any topic
		err = j.run()
	}
	end.RedriveProgress, end.Message = j.now(), j.message()
	return end, c.commandError(cmp.Or(err, j.incomplete))
}
