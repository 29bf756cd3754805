package httpproxy

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/client/records/serde"
)

func isJSON(text []byte) bool { return json.Valid(text) && utf8.Valid(text) }

// fieldSize returns at least the bytes that an event needs for a key, a value or a part of a header, including the name of the field.
func fieldSize(data []byte) int {
	const names = 48 // for the name of the field and the punctuation
	if !serde.IsText(data) {
		return names + base64.StdEncoding.EncodedLen(len(data))
	}

	// Each of these characters takes one more byte when it is escaped.
	size := names + len(data)
	for _, c := range []byte("\"\\\n\r\t") {
		size += bytes.Count(data, []byte{c})
	}
	for _, character := range []string{"\x1b", "\u2028", "\u2029"} { // text has no other control characters
		size += (len(`\u0000`) - len(character)) * bytes.Count(data, []byte(character))
	}
	return size
}

// render returns the data of a record's event and reserves its memory, or returns nil if the record is not selected. A record that might
// match, but cannot be decoded or searched, is selected. An error is temporary unless the record is too large.
func (st *stream) render(record *kgo.Record, decoder *codec.Decoder) ([]byte, error) {
	// Timestamps need not increase with offsets, so a record after the start can still be too old.
	if record.Timestamp.UnixMilli() < st.since && st.since > 0 {
		return nil, nil
	}

	key, value := codec.Undecoded(record.Key), codec.Undecoded(record.Value)
	if !st.raw { // what decoding has added is reserved at once, because the next step can wait
		key = decoder.Part(record, true, st.keyDeserializer)
		if err := st.reserveResponse(len(key.Text) - len(record.Key)); err != nil {
			return nil, err
		}
		value = decoder.Part(record, false, st.valueDeserializer)
		if err := st.reserveResponse(len(key.Text) - len(record.Key) + len(value.Text) - len(record.Value)); err != nil {
			return nil, err
		}
	}

	// A record is not sent undecoded just because its schema cannot be fetched at the moment. The stream reads it again later.
	for _, part := range []codec.Part{key, value} {
		if part.Framed != nil && part.Framed.Temporary {
			return nil, fail(codeRegistryFailed, "%s", part.Problem)
		}
	}

	if selected, err := st.selects(record, key, value); !selected {
		return nil, err
	}

	size := envelopeBytes + fieldSize(key.Text) + fieldSize(value.Text) + len(`\u0000`)*(len(key.Problem)+len(value.Problem))
	for _, h := range record.Headers {
		size += fieldSize([]byte(h.Key)) + fieldSize(h.Value)
	}
	if err := st.reserveRecord(record, size, 0); err != nil {
		return nil, err
	}

	// Without the name of a deserializer, the event omits the original bytes.
	shown := func(p codec.Part) records.Decoded { return records.Decoded{Text: p.Text, Problem: p.Problem} }
	return marshal(records.NewJSONRecord(record, shown(key), shown(value), records.NestAll)), nil
}

// selects applies the filter. Those of one user take turns, so that they leave CPU time for other users.
func (st *stream) selects(r *kgo.Record, key, value codec.Part) (bool, error) {
	if st.filter == nil {
		return true, nil
	}
	if st.request.Context().Err() != nil {
		return false, errClosing // or the client has left
	}

	release, err := st.filters.take(st.request.Context(), st.User, 1)
	if err != nil {
		return false, err
	}
	defer release()
	return st.matches(r, key, value), nil
}

// matches reports whether a record matches the filter, or the filter cannot decide that. There must be a filter.
func (sel *selection) matches(r *kgo.Record, key, value codec.Part) bool {
	decoded := records.RawRecord(r)
	if !sel.raw {
		decoded = records.DecodedRecord{Record: r, Key: key, Value: value, Headers: records.DecodeHeaders(r)}
	}

	input := decoded.ForFilter()
	input.KeyUndecoded, input.ValueUndecoded = key.Problem != "", value.Problem != ""
	hit, err := sel.filter.Match(input)
	return hit || filter.IsUndecided(err)
}

// appendEvent appends an event. name and id may be "". Without data, it only sets the client's last event ID. data is one line.
func appendEvent(out []byte, name, id string, data []byte) []byte {
	if name != "" {
		out = append(out, "event: "+name+"\n"...)
	}
	if id != "" {
		out = append(out, "id: "+id+"\n"...)
	}
	if data != nil {
		out = append(append(out, "data: "...), data...)
	}
	return append(out, '\n')
}

// endsStream reports whether an error would recur forever if an EventSource connected again, although its request is valid.
func endsStream(e *apiError) bool {
	return e.status() == http.StatusGone || e.Code == codeTooWide || e.Code == codeKafka
}

// appendErrorEvent appends the last event of a stream whose position is id.
func appendErrorEvent(out []byte, e *apiError, id string) []byte {
	if endsStream(e) {
		id = strings.TrimSuffix(id, endedSuffix) + endedSuffix
	}
	return appendEvent(out, "error", id, marshal(struct {
		*apiError
		Retriable bool `json:"retriable"`
	}{e, e.temporary()}))
}

// isEventSource reports whether a request for a stream asks for events even if it fails.
func (c *call) isEventSource() bool {
	return c.request.Pattern == recordsPath && c.request.Method == http.MethodGet && c.request.Header.Get("Accept") == typeEvents
}

// lastEventID returns the position that the client has sent if it is valid, and otherwise "".
func (c *call) lastEventID() string {
	p, err := parsePosition(c.givenEventID())
	if err != nil {
		return ""
	}
	return p.String()
}

// givenEventID prefers the header, because an EventSource keeps its URL when it connects again.
func (c *call) givenEventID() string {
	return cmp.Or(c.request.Header.Get("Last-Event-ID"), c.request.URL.Query().Get("last-event-id"))
}

// startEvents sets the headers of an event stream, and asks the client to wait for a second before it connects again.
func (c *call) startEvents() {
	c.Header().Set("Content-Type", typeEvents)
	c.Header().Set("X-Accel-Buffering", "no") // for nginx
	_, _ = c.Write([]byte("retry: 1000\n"))   // the next send reports an error
}
