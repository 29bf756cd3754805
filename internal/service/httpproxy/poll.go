package httpproxy

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// pollAttempt is one attempt to fill the response to a request for records. It advances no position past a record in the response
// until that has been sent.
type pollAttempt struct {
	*call
	inst     *instance
	maxBytes int64
	room     *atomic.Int64 // see newRoom

	body     []byte                        // a JSON array without its closing bracket
	count    int                           // of the records in body
	bytes    int64                         // of the keys and values
	full     bool                          // a record did not fit in the response
	reached  map[*partitionPosition]cursor // the positions after the records in body
	healthy  map[*topic][]cursor           // where to wait for more
	advanced bool                          // a position has moved, so another attempt may find records without waiting
	problem  error                         // see noteProblem
}

// acceptsFormat reports whether the Accept header names a format, or none in particular.
func acceptsFormat(accept string, f format) bool {
	for entry := range strings.SplitSeq(accept, ",") {
		name, _, _ := strings.Cut(entry, ";")
		if named := embeddedFormat(strings.ToLower(strings.TrimSpace(name))); named == f {
			return true
		}
	}

	// Of the media types of API v2, only typeV2 has no embedded format.
	others := strings.ReplaceAll(strings.ToLower(accept), typeV2, "")
	return !strings.Contains(others, ".v2+json")
}

// poll is GET …/records.
func (c *call) poll(inst *instance) (any, error) {
	if !acceptsFormat(c.request.Header.Get("Accept"), inst.format) {
		return nil, fail(codeFormatMismatch, "The Accept header does not match the consumer's format, which is %s.", inst.format.mediaType())
	}
	c.contentType = inst.format.mediaType()

	query := c.request.URL.Query()
	timeoutMs, timeoutErr := strconv.ParseInt(cmp.Or(query.Get("timeout"), "-1"), 10, 64)
	maxBytes, maxErr := strconv.ParseInt(cmp.Or(query.Get("max_bytes"), "-1"), 10, 64)
	if timeoutErr != nil || maxErr != nil {
		return nil, badParameter("timeout or max_bytes", "an integer")
	}
	if timeoutMs < 0 || timeoutMs > inst.timeout.Milliseconds() {
		timeoutMs = inst.timeout.Milliseconds()
	}
	if maxBytes <= 0 || maxBytes > c.opts.PollBytes {
		maxBytes = c.opts.PollBytes
	}

	deadline := time.Now().Add(time.Duration(timeoutMs) * time.Millisecond)
	for {
		attempt := &pollAttempt{
			call:     c,
			inst:     inst,
			maxBytes: maxBytes,
			room:     c.newRoom(),
			reached:  map[*partitionPosition]cursor{},
			healthy:  map[*topic][]cursor{},
		}
		if done, err := attempt.run(deadline); done || err != nil {
			return nil, err
		}

		// An attempt that has not responded drops its records, and the next one reads them again. It follows at once only if this one has
		// moved a position without finding records. The wait is limited, because await does not watch missing or failing partitions.
		timeout := min(time.Until(deadline), c.timing.check)
		if attempt.problem != nil {
			timeout = min(timeout, retryDelay)
		}
		if attempt.count > 0 || !attempt.advanced {
			c.session.await(c.request.Context(), attempt.healthy, c.opts.ReadCommitted, timeout, inst.wake)
		}
		if c.request.Context().Err() != nil {
			return nil, errClosing // or the client has left
		}
	}
}

// run responds if there are enough records, if the deadline has passed, or if records must be sent before a problem is reported.
func (a *pollAttempt) run(deadline time.Time) (done bool, _ error) {
	inst := a.inst
	inst.mu.Lock()
	defer inst.mu.Unlock()
	defer a.releaseResponse()
	if inst.removed {
		return false, errNoInstance
	}

	inst.settle() // asking for more records means that the client has processed the last ones
	if pending := inst.pending; pending != nil {
		inst.pending = nil
		return false, pending
	}

	if inst.autoCommit && time.Now().After(inst.commitAt) {
		if err := inst.commitPositions(a.session, inst.member.Load()); hasCode(err, codeForbidden) {
			return false, err // other failures only mean that records may be sent again
		}
	}

	a.noteProblem(inst.groupError(a.session))
	for name, partitions := range inst.byTopic() {
		if !inst.revoking && !a.full && a.room.Load() > 0 {
			a.noteProblem(a.readTopic(name, partitions))
		}
	}

	serious := a.mustReportProblem()
	if a.count == 0 {
		// There is nothing to send first, so the positions can advance past control records and aborted transactions.
		a.advance()
		if serious {
			return false, a.problem
		}
	}

	cannotGrow := a.full || a.room.Load() <= 0
	enough := a.count > 0 && (a.bytes >= inst.minBytes || cannotGrow)
	if !enough && !serious && time.Now().Before(deadline) {
		return false, nil
	}

	if serious {
		inst.pending = a.problem // the records go first
	}
	return true, a.deliver()
}

// noteProblem keeps the first permanent error, or else the first temporary one.
func (a *pollAttempt) noteProblem(err error) {
	if err == nil || a.hasPermanentProblem() {
		return
	}
	if a.problem == nil || !explain(err).temporary() {
		a.problem = err
	}
}

// mustReportProblem reports whether the client should learn of the problem, and records since when the instance has had problems.
// Clients do not expect an error during a leader change, so a temporary one counts only once it has lasted.
func (a *pollAttempt) mustReportProblem() bool {
	inst := a.inst
	if a.problem == nil {
		inst.failingSince = time.Time{}
		return false
	}
	if inst.failingSince.IsZero() {
		inst.failingSince = time.Now()
	}
	return !explain(a.problem).temporary() || time.Since(inst.failingSince) > a.timing.delivery
}

// deliver sends the response. If that fails, the positions stay where they are, so that the next request gets the same records.
func (a *pollAttempt) deliver() error {
	if a.count == 0 {
		_ = a.sendBody(http.StatusOK, []byte("[]\n"))
		return nil
	}

	if a.request.Context().Err() != nil {
		return errClosing // or the client has left
	}
	if a.sendBody(http.StatusOK, append(a.body, "]\n"...)) == nil {
		a.advance()
		a.inst.processing = true
		a.inst.lost = false
		a.counts.consumed.Add(int64(a.count))
	}
	return nil
}

// advance moves the instance to the positions that the attempt has reached.
func (a *pollAttempt) advance() {
	for p, at := range a.reached {
		a.advanced = a.advanced || at != p.cursor
		p.cursor = at
		p.reading = true
	}
}

// readTopic adds records of a topic's assigned partitions to the response. It notes the errors of single partitions, and returns one that
// concerns the whole topic. A missing topic is not an error.
func (a *pollAttempt) readTopic(name string, partitions []int32) error {
	maxAge := metadataAge
	if !a.inst.failingSince.IsZero() {
		maxAge = retryDelay
	}

	meta, err := a.session.topic(name, maxAge)
	if hasCode(err, codeTopicNotFound) {
		a.inst.awaited[name] = true
		return nil
	} else if err != nil {
		return err
	}

	a.noteProblem(a.initPositions(meta, partitions))
	var cursors []cursor
	recreated := false
	for _, partition := range partitions {
		switch pos := a.inst.positions[clusterinfo.TopicPartition{Topic: name, Partition: partition}]; {
		case !pos.known || !meta.has(partition): // there is nowhere to read yet
		case pos.topicID == meta.id:
			cursors = append(cursors, pos.cursor)
		case !a.hasPermanentProblem(): // otherwise, the move waits for an attempt that can report it
			*pos = positionAt(meta, partition, 0)
			recreated = true
		}
	}
	if recreated {
		return fail(codeKafka, "Topic %s has been re-created. The next request continues at its start.", name)
	}

	results, err := a.session.fetch(a.request.Context(), meta, cursors, a.opts.ReadCommitted, a.room)
	if err != nil {
		return err
	}

	// The order is random so that the same partitions do not fill each response.
	for _, i := range rand.Perm(len(results)) {
		result := results[i]
		pos := a.inst.positions[clusterinfo.TopicPartition{Topic: name, Partition: result.from.partition}]
		switch {
		case errors.Is(result.err, rangeread.ErrDeleted), isTruncation(result.err):
			a.noteProblem(a.recoverPosition(meta, pos, result))
		case result.err != nil:
			a.noteProblem(result.err)
		default:
			a.noteProblem(a.add(meta, pos, result))
		}
	}
	return nil
}

// initPositions determines the positions that are not known: the committed offset, or else that of auto.offset.reset.
func (a *pollAttempt) initPositions(meta *topic, partitions []int32) error {
	var unknown, uncommitted []int32
	for _, partition := range partitions {
		if meta.has(partition) && !a.inst.positions[clusterinfo.TopicPartition{Topic: meta.name, Partition: partition}].known {
			unknown = append(unknown, partition)
		}
	}
	if len(unknown) == 0 {
		return nil
	}

	committed, err := a.session.committedOffsets(a.inst.key.group)
	if err != nil {
		return err
	}
	for _, partition := range unknown {
		switch o, ok := committed.Lookup(meta.name, partition); {
		case ok && o.Err != nil:
			err = o.Err
		case ok && o.At >= 0:
			*a.inst.positions[clusterinfo.TopicPartition{Topic: meta.name, Partition: partition}] = positionAt(meta, partition, o.At)
		default:
			uncommitted = append(uncommitted, partition)
		}
	}

	// All records of a topic that was created while the client was polling are new to it.
	policy := a.inst.reset
	if policy == resetLatest && a.inst.awaited[meta.name] {
		policy = resetEarliest
	}
	if err = cmp.Or(a.reset(meta, uncommitted, policy), err); err == nil {
		delete(a.inst.awaited, meta.name)
	}
	return err
}

// hasPermanentProblem reports whether the attempt already has a permanent error, so that another one has to wait.
func (a *pollAttempt) hasPermanentProblem() bool {
	return a.problem != nil && !explain(a.problem).temporary()
}

// reset moves partitions according to a value of auto.offset.reset.
func (a *pollAttempt) reset(meta *topic, partitions []int32, policy string) error {
	if len(partitions) == 0 {
		return nil
	}
	if policy == resetNone {
		return fail(codeKafka, "Partition %d of %s has no valid offset, and auto.offset.reset is none. Set its position.",
			partitions[0], meta.name)
	}

	timestamp := int64(latest)
	if policy == resetEarliest {
		timestamp = earliest
	}

	offsets, err := a.session.findOffsets(meta, partitions, timestamp, a.opts.ReadCommitted)
	if err != nil {
		return err
	}

	for partition, offset := range offsets {
		*a.inst.positions[clusterinfo.TopicPartition{Topic: meta.name, Partition: partition}] = positionAt(meta, partition, offset)
	}
	a.advanced = true
	return nil
}

// recoverPosition replaces a position that the log does not have. If the instance has been overtaken while reading, it says so once.
func (a *pollAttempt) recoverPosition(meta *topic, pos *partitionPosition, result fetched) error {
	switch {
	case !pos.reading || a.inst.reset == resetNone:
		return a.reset(meta, []int32{pos.partition}, a.inst.reset)
	case a.hasPermanentProblem():
		return nil // the position stays until an attempt can report the loss
	case errors.Is(result.err, rangeread.ErrDeleted):
		pos.cursor = result.next
		return fail(codeKafka, "The records at offsets %d to %d of partition %d of %s were deleted before they were read. The next "+
			"request continues after them.", result.from.offset, result.next.offset-1, pos.partition, meta.name)
	}

	if err := a.reset(meta, []int32{pos.partition}, a.inst.reset); err != nil {
		return err
	}
	return fail(codeKafka, "Partition %d of %s was truncated below offset %d. The next request continues at offset %d.", pos.partition,
		meta.name, result.from.offset, pos.offset)
}

// polledRecord is an element of the response.
type polledRecord struct {
	Topic     string `json:"topic"`
	Key       any    `json:"key"`
	Value     any    `json:"value"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// add appends the records that fit. The first one always does, so that a large record cannot stop the consumer.
func (a *pollAttempt) add(meta *topic, pos *partitionPosition, result fetched) error {
	for _, record := range result.records {
		size := int64(len(record.Key) + len(record.Value))
		overLimit := a.bytes+size > a.maxBytes || len(a.body) > maxPollBytes
		if a.count > 0 && overLimit {
			a.full = true
		}
		if a.full {
			return nil
		}

		key, err := a.embed(record, true)
		if err != nil {
			return err
		}
		if err := a.reserveResponse(len(a.body) + embeddedSize(key)); err != nil { // decoding the value can wait
			return err
		}
		value, err := a.embed(record, false)
		if err != nil {
			return err
		}

		if err := a.reserveRecord(record, envelopeBytes+embeddedSize(key)+embeddedSize(value), len(a.body)); err != nil {
			return err
		}

		separator := byte(',')
		if a.count == 0 {
			separator = '['
		}
		line := marshal(polledRecord{Topic: record.Topic, Key: key, Value: value, Partition: record.Partition, Offset: record.Offset})
		a.body = append(append(a.body, separator), line[:len(line)-1]...) // without the line break

		a.count++
		a.bytes += size
		a.reached[pos] = cursorAfter(record)
	}

	a.reached[pos] = result.next
	a.healthy[meta] = append(a.healthy[meta], result.next)
	return nil
}

// embeddedSize returns at least the bytes that a result of embed has as JSON, unless it is null.
func embeddedSize(v any) int {
	if data, isBinary := v.([]byte); isBinary {
		return base64.StdEncoding.EncodedLen(len(data))
	}
	text, _ := v.(json.RawMessage)
	return len(text)
}

// embed converts a key or a value to the instance's format.
func (a *pollAttempt) embed(record *kgo.Record, isKey bool) (any, error) {
	data := schemaclient.DataOf(record, isKey)
	var text []byte
	var err error
	switch {
	case data.Bytes == nil || a.inst.format == formatBinary:
		return data.Bytes, nil // package json encodes it in base64
	case a.inst.format == formatJSON && len(data.Bytes) == 0:
		return nil, nil
	case a.inst.format == formatJSON:
		text = data.Bytes
	default:
		text, err = a.decodeWithSchema(data)
	}

	if err == nil {
		if isJSON(text) {
			return json.RawMessage(text), nil
		}
		err = errors.New("it is not JSON")
	}

	// Unless the registry is unavailable or denies access, the record itself is at fault.
	code := codeKafka
	if e := registryError(err); e.temporary() || e.Code == codeForbidden {
		code = e.Code
	}
	part := "value"
	if isKey {
		part = "key"
	}
	return nil, fail(code, "Failed to decode the %s at offset %d of partition %d of %s as %s: %.500v. To skip the record, set the position "+
		"after it.", part, record.Offset, record.Partition, record.Topic, a.inst.format, err)
}

func (a *pollAttempt) decodeWithSchema(data schemaclient.Data) ([]byte, error) {
	ctx, cancel := a.requestContext()
	defer cancel()

	framed, err := a.session.registry.Unframe(ctx, data)
	if err != nil {
		return nil, err
	}
	return serde.Convert(framed.Payload, func(payload []byte) ([]byte, error) { return framed.Schema.Decode(payload, framed.Message) })
}
