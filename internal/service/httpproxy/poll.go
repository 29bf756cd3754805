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

// pollAttempt is one attempt to fill the response to a request for records. It advances no position until the response has been sent.
type pollAttempt struct {
	*call
	in       *instance
	maxBytes int64
	room     *atomic.Int64 // see newRoom

	body     []byte                        // a JSON array without its closing bracket
	count    int                           // of the records in body
	bytes    int64                         // of the keys and values
	full     bool                          // a record did not fit in the response
	reached  map[*partitionPosition]cursor // the positions after the records in body
	healthy  map[*topic][]cursor           // where to wait for more
	advanced bool                          // a position has moved, so another attempt may find records without waiting
	problem  error                         // see note
}

// acceptsFormat reports whether the Accept header names a format, or none in particular.
func acceptsFormat(accept string, f format) bool {
	for entry := range strings.SplitSeq(accept, ",") {
		name, _, _ := strings.Cut(entry, ";")
		if named := embeddedFormat(strings.ToLower(strings.TrimSpace(name))); named == f {
			return true
		}
	}
	return !strings.Contains(strings.ReplaceAll(strings.ToLower(accept), typeV2, ""), ".v2+json")
}

// poll is GET …/records.
func (c *call) poll(in *instance) (any, error) {
	if !acceptsFormat(c.r.Header.Get("Accept"), in.format) {
		return nil, fail(codeFormatMismatch, "The Accept header does not match the consumer's format, which is %s.", in.format.mediaType())
	}
	c.contentType = in.format.mediaType()

	query := c.r.URL.Query()
	timeoutMs, timeoutErr := strconv.ParseInt(cmp.Or(query.Get("timeout"), "-1"), 10, 64)
	maxBytes, maxErr := strconv.ParseInt(cmp.Or(query.Get("max_bytes"), "-1"), 10, 64)
	if timeoutErr != nil || maxErr != nil {
		return nil, badParameter("timeout or max_bytes", "an integer")
	}
	if timeoutMs < 0 || timeoutMs > in.timeout.Milliseconds() {
		timeoutMs = in.timeout.Milliseconds()
	}
	if maxBytes <= 0 || maxBytes > c.o.PollBytes {
		maxBytes = c.o.PollBytes
	}

	deadline := time.Now().Add(time.Duration(timeoutMs) * time.Millisecond)
	for {
		h := &pollAttempt{
			call: c, in: in, maxBytes: maxBytes, room: c.newRoom(), reached: map[*partitionPosition]cursor{}, healthy: map[*topic][]cursor{},
		}
		if done, err := h.attempt(deadline); done || err != nil {
			return nil, err
		}

		// An attempt that has not responded drops its records, and the next one reads them again. It follows at once only if this one has
		// moved a position without finding records.
		timeout := min(time.Until(deadline), c.timing.check)
		if h.problem != nil {
			timeout = min(timeout, retryDelay)
		}
		if h.count > 0 || !h.advanced {
			c.session.await(c.r.Context(), h.healthy, c.o.ReadCommitted, timeout, in.wake)
		}
		if c.r.Context().Err() != nil {
			return nil, errClosing // or the client has left
		}
	}
}

// attempt responds if there are enough records or the deadline has passed.
func (h *pollAttempt) attempt(deadline time.Time) (done bool, _ error) {
	in := h.in
	in.mu.Lock()
	defer in.mu.Unlock()
	defer h.releaseResponse()
	if in.removed {
		return false, errNoInstance
	}

	in.settle() // asking for more records means that the client has processed the last ones
	if pending := in.pending; pending != nil {
		in.pending = nil
		return false, pending
	}

	if in.autoCommit && time.Now().After(in.commitAt) {
		if err := in.commitPositions(h.session, in.member.Load()); hasCode(err, codeForbidden) {
			return false, err // other failures only mean that records may be sent again
		}
	}

	h.note(in.groupError(h.session))
	for name, partitions := range in.byTopic() {
		if !in.revoking && !h.full && h.room.Load() > 0 {
			h.note(h.readTopic(name, partitions))
		}
	}

	// Without records, there is nothing to send before the positions can advance past control records and aborted transactions.
	serious := h.isSerious()
	if h.count == 0 {
		h.advance()
		if serious {
			return false, h.problem
		}
	}

	enough := h.count > 0 && (h.bytes >= in.minBytes || h.full || h.room.Load() <= 0)
	if !enough && !serious && time.Now().Before(deadline) {
		return false, nil
	}

	if serious {
		in.pending = h.problem // the records go first
	}
	return true, h.deliver()
}

// note keeps the first permanent error, or else the first temporary one.
func (h *pollAttempt) note(err error) {
	if err != nil && (h.problem == nil || (explain(h.problem).temporary() && !explain(err).temporary())) {
		h.problem = err
	}
}

// isSerious reports whether the client should learn of the problem, and records since when the instance has had problems. Clients do not
// expect an error during a leader change, so a temporary one counts only once it has lasted.
func (h *pollAttempt) isSerious() bool {
	in := h.in
	if h.problem == nil {
		in.failing = time.Time{}
		return false
	}
	if in.failing.IsZero() {
		in.failing = time.Now()
	}
	return !explain(h.problem).temporary() || time.Since(in.failing) > h.timing.delivery
}

// deliver sends the response. If that fails, the positions stay where they are, so that the next request gets the same records.
func (h *pollAttempt) deliver() error {
	if h.count == 0 {
		_ = h.sendBody(http.StatusOK, []byte("[]\n"))
		return nil
	}

	if h.r.Context().Err() != nil {
		return errClosing // or the client has left
	}
	if h.sendBody(http.StatusOK, append(h.body, "]\n"...)) == nil {
		h.advance()
		h.in.processing = true
		h.in.lost = false
		h.counts.consumed.Add(int64(h.count))
	}
	return nil
}

// advance moves the instance to the positions that the attempt has reached.
func (h *pollAttempt) advance() {
	for p, at := range h.reached {
		h.advanced = h.advanced || at != p.cursor
		p.cursor = at
		p.reading = true
	}
}

// readTopic adds records of a topic's assigned partitions to the response. It notes the errors of single partitions, and returns one that
// concerns the whole topic. A missing topic is not an error.
func (h *pollAttempt) readTopic(name string, partitions []int32) error {
	maxAge := metadataAge
	if !h.in.failing.IsZero() {
		maxAge = retryDelay
	}

	t, err := h.session.topic(name, maxAge)
	if hasCode(err, codeTopicNotFound) {
		h.in.awaited[name] = true
		return nil
	} else if err != nil {
		return err
	}

	h.note(h.locate(t, partitions))
	var cursors []cursor
	recreated := false
	for _, partition := range partitions {
		switch p := h.in.positions[clusterinfo.TopicPartition{Topic: name, Partition: partition}]; {
		case !p.known || !t.has(partition): // there is nowhere to read yet
		case p.topicID == t.id:
			cursors = append(cursors, p.cursor)
		case !h.isReporting(): // otherwise, the move waits for an attempt that can report it
			*p = positionAt(t, partition, 0)
			recreated = true
		}
	}
	if recreated {
		return fail(codeKafka, "Topic %s has been re-created. The next request continues at its start.", name)
	}

	results, err := h.session.fetch(h.r.Context(), t, cursors, h.o.ReadCommitted, h.room)
	// The order is random so that the same partitions do not fill each response.
	for _, i := range rand.Perm(len(results)) {
		f := results[i]
		p := h.in.positions[clusterinfo.TopicPartition{Topic: name, Partition: f.from.partition}]
		switch {
		case errors.Is(f.err, rangeread.ErrDeleted), isTruncation(f.err):
			h.note(h.relocate(t, p, f))
		case f.err != nil:
			h.note(f.err)
		default:
			h.note(h.add(t, p, f))
		}
	}
	return err
}

// locate determines the positions that are not known: the committed offset, or else that of auto.offset.reset.
func (h *pollAttempt) locate(t *topic, partitions []int32) error {
	var unknown, uncommitted []int32
	for _, partition := range partitions {
		if t.has(partition) && !h.in.positions[clusterinfo.TopicPartition{Topic: t.name, Partition: partition}].known {
			unknown = append(unknown, partition)
		}
	}
	if len(unknown) == 0 {
		return nil
	}

	committed, err := h.session.committedOffsets(h.in.key.group)
	if err != nil {
		return err
	}
	for _, partition := range unknown {
		switch o, ok := committed.Lookup(t.name, partition); {
		case ok && o.Err != nil:
			err = o.Err
		case ok && o.At >= 0:
			*h.in.positions[clusterinfo.TopicPartition{Topic: t.name, Partition: partition}] = positionAt(t, partition, o.At)
		default:
			uncommitted = append(uncommitted, partition)
		}
	}

	// All records of a topic that was created while the client was polling are new to it.
	policy := h.in.reset
	if policy == resetLatest && h.in.awaited[t.name] {
		policy = resetEarliest
	}
	if err = cmp.Or(h.reset(t, uncommitted, policy), err); err == nil {
		delete(h.in.awaited, t.name)
	}
	return err
}

// isReporting reports whether the attempt already has a permanent error, so that another one has to wait.
func (h *pollAttempt) isReporting() bool { return h.problem != nil && !explain(h.problem).temporary() }

// reset moves partitions according to a value of auto.offset.reset.
func (h *pollAttempt) reset(t *topic, partitions []int32, policy string) error {
	if len(partitions) == 0 {
		return nil
	}
	if policy == resetNone {
		return fail(codeKafka, "Partition %d of %s has no valid offset, and auto.offset.reset is none. Set its position.",
			partitions[0], t.name)
	}

	timestamp := int64(latest)
	if policy == resetEarliest {
		timestamp = earliest
	}

	offsets, err := h.session.findOffsets(t, partitions, timestamp, h.o.ReadCommitted)
	for partition, offset := range offsets {
		*h.in.positions[clusterinfo.TopicPartition{Topic: t.name, Partition: partition}] = positionAt(t, partition, offset)
	}
	h.advanced = h.advanced || err == nil
	return err
}

// relocate replaces a position that the log does not have. If the instance has been overtaken while reading, it says so once.
func (h *pollAttempt) relocate(t *topic, p *partitionPosition, f fetched) error {
	switch {
	case !p.reading || h.in.reset == resetNone:
		return h.reset(t, []int32{p.partition}, h.in.reset)
	case h.isReporting():
		return nil // the position stays until an attempt can report the loss
	case errors.Is(f.err, rangeread.ErrDeleted):
		p.cursor = f.next
		return fail(codeKafka, "The records at offsets %d to %d of partition %d of %s were deleted before they were read. The next "+
			"request continues after them.", f.from.offset, f.next.offset-1, p.partition, t.name)
	}

	if err := h.reset(t, []int32{p.partition}, h.in.reset); err != nil {
		return err
	}
	return fail(codeKafka, "Partition %d of %s was truncated below offset %d. The next request continues at offset %d.", p.partition,
		t.name, f.from.offset, p.offset)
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
func (h *pollAttempt) add(t *topic, p *partitionPosition, f fetched) error {
	for _, r := range f.records {
		size := int64(len(r.Key) + len(r.Value))
		if h.full = h.full || (h.count > 0 && (h.bytes+size > h.maxBytes || len(h.body) > maxPollBytes)); h.full {
			return nil
		}

		key, err := h.embed(r, true)
		if err != nil {
			return err
		}
		if err := h.reserveResponse(len(h.body) + embeddedSize(key)); err != nil { // decoding the value can wait
			return err
		}
		value, err := h.embed(r, false)
		if err != nil {
			return err
		}

		if err := h.reserveRecord(r, envelopeBytes+embeddedSize(key)+embeddedSize(value), len(h.body)); err != nil {
			return err
		}

		separator := byte(',')
		if h.count == 0 {
			separator = '['
		}
		line := marshal(polledRecord{r.Topic, key, value, r.Partition, r.Offset})
		h.body = append(append(h.body, separator), line[:len(line)-1]...) // without the line break

		h.count++
		h.bytes += size
		h.reached[p] = after(r)
	}

	h.reached[p] = f.next
	h.healthy[t] = append(h.healthy[t], f.next)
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
func (h *pollAttempt) embed(r *kgo.Record, key bool) (any, error) {
	data := schemaclient.DataOf(r, key)
	var text []byte
	var err error
	switch {
	case data.Bytes == nil || h.in.format == formatBinary:
		return data.Bytes, nil // package json encodes it in base64
	case h.in.format == formatJSON && len(data.Bytes) == 0:
		return nil, nil
	case h.in.format == formatJSON:
		text = data.Bytes
	default:
		text, err = h.decodeWithSchema(data)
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
	part := map[bool]string{true: "key", false: "value"}[key]
	return nil, fail(code, "Failed to decode the %s at offset %d of partition %d of %s as %s: %.500v. To skip the record, set the position "+
		"after it.", part, r.Offset, r.Partition, r.Topic, h.in.format, err)
}

func (h *pollAttempt) decodeWithSchema(data schemaclient.Data) ([]byte, error) {
	ctx, cancel := h.requestContext()
	defer cancel()

	framed, err := h.session.registry.Unframe(ctx, data)
	if err != nil {
		return nil, err
	}
	return serde.Convert(framed.Payload, func(payload []byte) ([]byte, error) { return framed.Schema.Decode(payload, framed.Message) })
}
