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

	"github.com/brolga-io/brolga/internal/records/filter"
	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/records/serde"
)

// eventRecord is the data of an event. It has the fields of brolga consume --json --nested, without the original bytes.
type eventRecord struct {
	Topic         string        `json:"topic"`
	Partition     int32         `json:"partition"`
	Offset        int64         `json:"offset"`
	Timestamp     int64         `json:"timestamp"`
	Key           any           `json:"key"`
	KeyEncoding   string        `json:"keyEncoding,omitempty"`
	KeyError      string        `json:"keyError,omitempty"`
	Value         any           `json:"value"`
	ValueEncoding string        `json:"valueEncoding,omitempty"`
	ValueError    string        `json:"valueError,omitempty"`
	Headers       []eventHeader `json:"headers"`
}

type eventHeader struct {
	Name          any    `json:"name"`
	NameEncoding  string `json:"nameEncoding,omitempty"`
	Value         any    `json:"value"`
	ValueEncoding string `json:"valueEncoding,omitempty"`
}

// embedText returns data as null, as text, or in base64.
func embedText(data []byte) (value any, encoding string) {
	switch {
	case data == nil:
		return nil, ""
	case serde.IsText(data):
		return string(data), ""
	}
	return base64.StdEncoding.EncodeToString(data), "base64"
}

// embed is like embedText, but keeps a JSON object or array as such. Other JSON could not be told from text or from a tombstone.
func embed(data []byte) (value any, encoding string) {
	if start := bytes.TrimSpace(data); len(start) > 0 && (start[0] == '{' || start[0] == '[') && isJSON(data) {
		return json.RawMessage(data), "" // marshal removes the line breaks
	}
	return embedText(data)
}

func isJSON(text []byte) bool { return json.Valid(text) && utf8.Valid(text) }

// render returns the data of a record's event, or nil if the record is not selected. A record that might match, but cannot be
// decoded or searched, is selected. An error is temporary.
func (st *stream) render(r *kgo.Record, decoder *schemas.Decoder) ([]byte, error) {
	if r.Timestamp.UnixMilli() < st.since && st.since > 0 {
		return nil, nil
	}
	key, value := schemas.Part{Value: serde.Value{Text: r.Key}}, schemas.Part{Value: serde.Value{Text: r.Value}}
	if !st.raw {
		key = decoder.Part(r, true, st.keyDeserializer)
		value = decoder.Part(r, false, st.valueDeserializer)
	}
	for _, part := range []schemas.Part{key, value} {
		if part.Framed != nil && part.Framed.Temporary {
			return nil, fail(codeRegistryFailed, "%s", part.Problem)
		}
	}
	if selected, err := st.selects(r, key, value); !selected {
		return nil, err
	}
	e := eventRecord{
		Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(),
		KeyError: key.Problem, ValueError: value.Problem, Headers: make([]eventHeader, len(r.Headers)),
	}
	e.Key, e.KeyEncoding = embed(key.Text)
	e.Value, e.ValueEncoding = embed(value.Text)
	for i, h := range r.Headers {
		e.Headers[i].Name, e.Headers[i].NameEncoding = embedText([]byte(h.Key))
		e.Headers[i].Value, e.Headers[i].ValueEncoding = embedText(h.Value)
	}
	return marshal(e), nil
}

// selects applies the filter. Those of one user take turns, so that they leave CPU time for other users.
func (st *stream) selects(r *kgo.Record, key, value schemas.Part) (bool, error) {
	if st.filter == nil {
		return true, nil
	}
	if st.r.Context().Err() != nil {
		return false, errClosing // or the client has left
	}
	release, err := st.filters.take(st.r.Context(), st.User, 1)
	if err != nil {
		return false, err
	}
	defer release()
	return st.matches(r, key, value), nil
}

func (q *selection) matches(r *kgo.Record, key, value schemas.Part) bool {
	in := &filter.Record{
		Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(), Key: key.Text, Value: value.Text,
		KeyUndecoded: key.Problem != "", ValueUndecoded: value.Problem != "",
	}
	left := 64 << 10 // as in the console, the remaining headers are not decoded
	for _, h := range r.Headers {
		text := h.Value
		if len(text) <= left && !q.raw {
			left -= len(text)
			text = schemas.Deserialize(text, serde.Auto).Text
		}
		in.Headers = append(in.Headers, filter.Header{Name: h.Key, Value: text})
	}
	hit, err := q.filter.Match(in)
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
	return appendEvent(out, "error", id, marshal(object{"error_code": e.Code, "message": e.Message, "retriable": e.temporary()}))
}

// isEventSource reports whether a request for a stream asks for events even if it fails.
func (c *call) isEventSource() bool {
	return c.r.Pattern == recordsPath && c.r.Method == http.MethodGet && c.r.Header.Get("Accept") == typeEvents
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
	return cmp.Or(c.r.Header.Get("Last-Event-ID"), c.r.URL.Query().Get("last-event-id"))
}

func (c *call) startEvents() {
	c.Header().Set("Content-Type", typeEvents)
	c.Header().Set("X-Accel-Buffering", "no") // for nginx
	_, _ = c.Write([]byte("retry: 1000\n"))   // the next send reports an error
}
