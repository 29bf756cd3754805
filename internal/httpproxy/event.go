package httpproxy

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/filter"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

func isJSON(text []byte) bool { return json.Valid(text) && utf8.Valid(text) }

// render returns the data of a record's event, or nil if the record is not selected. A record that might match, but cannot be
// decoded or searched, is selected. An error is temporary.
func (st *stream) render(r *kgo.Record, decoder *schemas.Decoder) ([]byte, error) {
	if r.Timestamp.UnixMilli() < st.since && st.since > 0 {
		return nil, nil
	}
	key, value := schemas.Undecoded(r.Key), schemas.Undecoded(r.Value)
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
	// Without the name of a deserializer, the event omits the original bytes.
	shown := func(p schemas.Part) records.Decoded { return records.Decoded{Text: p.Text, Problem: p.Problem} }
	return marshal(records.NewJSONRecord(r, shown(key), shown(value), records.NestAll)), nil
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
	decoded := records.RawRecord(r)
	if !q.raw {
		decoded = records.DecodedRecord{Record: r, Key: key, Value: value, Headers: records.DecodeHeaders(r)}
	}
	in := decoded.ForFilter()
	in.KeyUndecoded, in.ValueUndecoded = key.Problem != "", value.Problem != ""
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
