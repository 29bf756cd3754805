package httpproxy

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// stream sends the records of a topic as server-sent events. It reads only as fast as its client, and keeps nothing but its position.
type stream struct {
	*call
	selection
	position
	topic *topic
	ends  map[int32]int64 // where a stream that does not follow the topic stops

	sentID string // the position that the client has been sent
	// stopped is why the stream must end even if the cause is temporary, or nil.
	stopped error
	// When the stream last sent anything, last sent a record, and last verified its caller.
	sentAt, eventAt, checkedAt time.Time
	failingSince               time.Time // zero unless the last round had a temporary error
}

// streamRecords is GET /topics/{topic}/records.
func (c *call) streamRecords() (any, error) {
	if c.isEventSource() && strings.HasSuffix(c.request.Header.Get("Last-Event-ID"), endedSuffix) {
		return noContent{}, nil // this status closes an EventSource
	}

	release, err := c.streamSlots.try(c.User, 1)
	if err != nil {
		return nil, err
	}
	c.hold(release)
	c.hold(web.KeepConn(c.request.Context()))

	st := &stream{call: c, eventAt: time.Now(), checkedAt: time.Now()}
	if st.selection, err = c.parseSelection(); err != nil {
		return nil, err
	}
	if err := st.open(); err != nil {
		return nil, err
	}

	err = st.run()
	// The client decides whether to skip an unreadable record, so the position after it is only offered in the error.
	if e, ok := errors.AsType[*apiError](err); ok && e.blockingRecord != nil {
		i := slices.IndexFunc(st.cursors, func(at cursor) bool { return at.partition == e.Partition })
		st.cursors[i] = cursor{partition: e.Partition, offset: e.Offset + 1, epoch: noEpoch}
		e.ResumeID = st.String()
	}

	switch {
	case err == nil:
		_ = st.write(appendEvent(nil, "end", st.String()+endedSuffix, []byte("{}\n")), st.String())
	case st.sentID == "": // nothing has been sent, so the error can still set the status
		return nil, err
	default:
		_ = st.write(appendErrorEvent(nil, explain(err), st.sentID), st.sentID)
	}
	return nil, nil
}

// open determines where the stream starts and ends.
func (st *stream) open() (err error) {
	name := st.request.PathValue("topic")
	if id := st.givenEventID(); id != "" {
		err = st.resume(name, id)
	} else {
		err = st.start(name)
	}
	if err != nil {
		return err
	}

	if !st.follow {
		st.ends, err = st.findOffsets(latest)
	}
	return err
}

// resume takes the position from an event ID, without the partitions that are not selected.
func (st *stream) resume(name, id string) (err error) {
	if st.position, err = parsePosition(id); err != nil {
		return err
	}
	if st.partitions != nil {
		st.cursors = slices.DeleteFunc(st.cursors, func(at cursor) bool { return !slices.Contains(st.partitions, at.partition) })
	}
	return st.refresh(name, 0)
}

// start takes the position from the parameters.
func (st *stream) start(name string) (err error) {
	if st.topic, err = st.session.topic(name, 0); err != nil {
		return err
	}
	st.topicID = st.topic.id
	if err := st.addPartitions(); err != nil {
		return err
	}
	return st.seek()
}

// findOffsets returns the offsets at a timestamp of the partitions in the stream's position.
func (st *stream) findOffsets(timestamp int64) (map[int32]int64, error) {
	var partitions []int32
	for _, at := range st.cursors {
		partitions = append(partitions, at.partition)
	}
	return st.session.findOffsets(st.topic, partitions, timestamp, st.committed)
}

// seek moves a new stream to its start.
func (st *stream) seek() error {
	starts, err := st.findOffsets(st.from)
	if err != nil {
		return err
	}

	if st.offset != nil {
		ends, err := st.findOffsets(latest)
		if err != nil {
			return err
		}
		// A negative offset counts from the end. An offset below the start of the log selects the start.
		for partition, end := range ends {
			wanted := *st.offset
			if wanted > end {
				return fail(http.StatusBadRequest, "Partition %d ends at offset %d. Select other partitions or another offset.", partition, end)
			} else if wanted < 0 {
				wanted += end
			}
			starts[partition] = max(starts[partition], wanted)
		}
	}

	for i, at := range st.cursors {
		st.cursors[i].offset = starts[at.partition]
	}
	return nil
}

// refresh loads metadata that is at most maxAge old, and fails if the topic is not that of the position.
func (st *stream) refresh(name string, maxAge time.Duration) error {
	meta, err := st.session.topic(name, maxAge)
	if err == nil && meta.id != st.topicID { // the cache may be older than the position
		meta, err = st.session.loadTopic(name, false)
	}

	switch {
	case hasCode(err, codeTopicNotFound):
		return fail(codeTopicGone, "Topic %.300s has been deleted.", name)
	case err != nil:
		return err
	case meta.id != st.topicID:
		return fail(codeTopicGone, "Topic %s has been re-created, or the event ID is from another topic. Start a new stream.", name)
	case meta == st.topic:
		return nil
	}

	st.topic = meta
	return st.addPartitions()
}

// addPartitions starts at offset 0 of the selected partitions that the position lacks, which must have been added after it.
func (st *stream) addPartitions() error {
	wanted := st.partitions
	if wanted == nil {
		// One partition more than the limit is enough to cause errTooWide.
		for i := range min(len(st.topic.partitions), maxStreamPartitions+1) {
			wanted = append(wanted, int32(i))
		}
	}

	for _, partition := range wanted {
		i, found := slices.BinarySearchFunc(st.cursors, partition, func(at cursor, p int32) int { return cmp.Compare(at.partition, p) })
		switch {
		case found, st.ends != nil: // a stream whose ends are fixed does not read new partitions
		case !st.topic.has(partition):
			return st.topic.noPartition(partition)
		case len(st.cursors) == maxStreamPartitions:
			return errTooWide
		default:
			st.cursors = slices.Insert(st.cursors, i, cursor{partition: partition, offset: 0, epoch: noEpoch})
		}
	}
	return nil
}

var errTooWide = fail(codeTooWide, "The position of this stream does not fit in an event ID of 4 KiB. Select at most %d partitions, as "+
	"in partition=0,1,2, and open several streams.", maxStreamPartitions)

// run returns nil when a stream that does not follow the topic has reached its end.
func (st *stream) run() error {
	wake := make(chan struct{}, 1)
	for {
		before := slices.Clone(st.cursors)
		healthy, err := st.round()
		if st.mustEnd(err) {
			return err
		}

		if err := st.sendStatus(err); err != nil {
			return err
		}
		if !st.follow && len(st.unfinished()) == 0 {
			return nil
		}

		if slices.Equal(before, st.cursors) {
			timeout := st.timing.check
			if err != nil {
				timeout = retryDelay
			}
			st.session.await(st.request.Context(), map[*topic][]cursor{st.topic: healthy}, st.committed, timeout, wake)
		}

		if err := st.checkContinue(); err != nil {
			return err
		}
	}
}

// mustEnd reports whether err, which may be nil, ends the stream.
func (st *stream) mustEnd(err error) bool {
	return err != nil && (st.stopped != nil || !explain(err).temporary())
}

// checkContinue returns the reason to end the stream, if there is one. It verifies the caller again when that is due.
func (st *stream) checkContinue() error {
	switch {
	case st.request.Context().Err() != nil:
		return errClosing // or the client has left
	case time.Since(st.eventAt) > st.timing.idleStream:
		return fail(http.StatusRequestTimeout, "The stream was idle for too long. Resume it with the last event ID.")
	case time.Since(st.checkedAt) < st.timing.check:
		return nil
	}

	st.checkedAt = time.Now()
	return st.recheck(st.identity)
}

// unfinished returns the cursors of the partitions that remain to be read, which is all of them if the stream follows the topic.
func (st *stream) unfinished() []cursor {
	return slices.DeleteFunc(slices.Clone(st.cursors), func(at cursor) bool { return !st.follow && at.offset >= st.ends[at.partition] })
}

// round fetches once and sends the records. It returns the partitions that had no error, and the most serious error.
func (st *stream) round() (healthy []cursor, problem error) {
	maxAge := metadataAge
	if !st.failingSince.IsZero() {
		maxAge = retryDelay
	}
	if problem = st.refresh(st.topic.name, maxAge); st.mustEnd(problem) {
		return nil, problem
	}

	results, err := st.session.fetch(st.request.Context(), st.topic, st.unfinished(), st.committed, st.newRoom())
	if err != nil {
		return nil, err
	}

	for _, result := range results { // first, so that a request for a lost position gets an error status
		if err := st.fetchError(result); err != nil && !err.temporary() {
			return nil, err
		}
	}

	decoder := codec.NewDecoder(st.session.decoding, st.topic.name)
	decoder.Strict = true
	out := eventBuffer{stream: st}
	for _, result := range results {
		err := result.err
		if err == nil {
			err = out.add(result, decoder)
		}
		if err == nil {
			healthy = append(healthy, result.next)
		} else if st.mustEnd(err) {
			return nil, cmp.Or(out.flush(), err) // the position includes the events in the buffer
		}
		problem = cmp.Or(problem, err)
	}
	return healthy, cmp.Or(out.flush(), problem)
}

// fetchError explains why a partition has not been read, or returns nil.
func (st *stream) fetchError(result fetched) *apiError {
	switch at := result.from; {
	case result.err == nil:
		return nil
	case explain(result.err).blockingRecord != nil:
		return explain(result.err)
	case errors.Is(result.err, rangeread.ErrDeleted):
		return fail(codeRecordsDeleted, "The records at offsets %d to %d of partition %d were deleted before they were sent. Start a new "+
			"stream.", at.offset, result.next.offset-1, at.partition)
	case isTruncation(result.err):
		return fail(codeTruncated, "Partition %d was truncated: it no longer has the records before offset %d. Start a new stream.",
			at.partition, at.offset)
	}
	e := explain(result.err)
	return fail(e.Code, "%s (partition %d)", e.Message, result.from.partition)
}

// sendStatus sends the position of a stream that has sent nothing yet. Later, it keeps a quiet connection open, and warns the client of an
// error that has lasted.
func (st *stream) sendStatus(problem error) error {
	if problem == nil {
		st.failingSince = time.Time{}
	} else if st.failingSince.IsZero() {
		st.failingSince = time.Now()
	}

	switch {
	case st.sentID == "":
		return st.write(st.appendPosition(nil), st.String())
	case time.Since(st.sentAt) < 2*st.timing.check:
		return nil
	case problem != nil && time.Since(st.failingSince) > st.timing.check:
		return st.write(appendEvent(nil, "warning", "", marshal(explain(problem))), st.sentID)
	}
	return st.write([]byte(":\n\n"), st.sentID) // a comment, which clients ignore
}

// appendPosition appends an event that only gives the client its position.
func (st *stream) appendPosition(out []byte) []byte {
	isFirstEvent := st.sentID == "" && len(out) == 0
	if isFirstEvent && st.isEventSource() && st.startsAtEnd() && st.givenEventID() == "" {
		// Some implementations of EventSource ignore the ID of an event without data, and would resume at a later end.
		return appendEvent(out, "start", st.String(), []byte("{}\n"))
	}
	return appendEvent(out, "", st.String(), nil)
}

// write sends events, after which the client's position is id.
func (st *stream) write(events []byte, id string) error {
	if st.sentID == "" {
		st.startEvents()
	}
	st.stopped = st.send(events)
	st.sentID = id
	st.sentAt = time.Now()
	return st.stopped
}

// eventBuffer collects small events.
type eventBuffer struct {
	*stream
	events []byte
	id     string // the position after the events
}

// add appends the events of a partition's records, and advances the position past those that it has dealt with.
func (b *eventBuffer) add(result fetched, decoder *codec.Decoder) error {
	i := slices.IndexFunc(b.cursors, func(at cursor) bool { return at.partition == result.from.partition })
	for _, record := range result.records {
		if !b.follow && record.Offset >= b.ends[record.Partition] {
			b.cursors[i] = cursor{partition: record.Partition, offset: record.Offset, epoch: noEpoch}
			return nil
		}

		data, err := b.render(record, decoder)
		if err == nil {
			b.cursors[i] = cursorAfter(record)
			if data != nil {
				err = b.addEvent(data)
			}
		}
		b.releaseResponse()
		if err != nil {
			return err
		}
	}
	b.cursors[i] = result.next
	return nil
}

// updateID sets b.id to the current position, and fails if that is too long for an event ID.
func (b *eventBuffer) updateID() error {
	b.id = b.String()
	if len(b.id)+len(endedSuffix) > maxEventID {
		return errTooWide
	}
	return nil
}

// addEvent appends the event of a record at the current position, and sends the buffer if it is full.
func (b *eventBuffer) addEvent(data []byte) error {
	if err := b.updateID(); err != nil {
		return err
	}

	b.events = appendEvent(b.events, "", b.id, data)
	b.counts.consumed.Add(1)
	b.eventAt = time.Now()
	if len(b.events) < freeBytes {
		return nil
	}
	return b.writeEvents()
}

// writeEvents sends the buffered events, and returns the reason to end the stream, if there is one.
func (b *eventBuffer) writeEvents() error {
	if b.write(b.events, b.id) == nil {
		b.stopped = b.checkContinue() // a slow client can make one round last a long time
	}
	b.events = nil
	return b.stopped
}

// flush sends the remaining events, and the position if it has moved past records that were not selected.
func (b *eventBuffer) flush() error {
	if b.String() != cmp.Or(b.id, b.sentID) {
		if err := b.updateID(); err != nil {
			return err
		}
		b.events = b.appendPosition(b.events)
	}
	if len(b.events) > 0 {
		return b.writeEvents()
	}
	return nil
}
