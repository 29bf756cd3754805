package records

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/records/serde"
)

// jsonRecord is a line that consume --json prints and produce reads. T is any for printing, and json.RawMessage for
// reading, when a key or a value can be any JSON.
type jsonRecord[T any] struct {
	Topic     string `json:"topic"`
	Partition *int32 `json:"partition"`
	Offset    *int64 `json:"offset"`
	Timestamp *int64 `json:"timestamp"`

	Key         T         `json:"key"`
	KeyEncoding string    `json:"keyEncoding,omitempty"`
	KeyOriginal *original `json:"keyOriginal,omitempty"`
	KeyError    string    `json:"keyError,omitempty"`

	Value         T         `json:"value"`
	ValueEncoding string    `json:"valueEncoding,omitempty"`
	ValueOriginal *original `json:"valueOriginal,omitempty"`
	ValueError    string    `json:"valueError,omitempty"`

	Headers jsonHeaders `json:"headers"`

	// The fields of kcat -J, which are only read.
	Payload json.RawMessage `json:"payload,omitempty"`
	TS      *int64          `json:"ts,omitempty"`
	TSType  string          `json:"tstype,omitempty"`
	Broker  int32           `json:"broker,omitempty"`
}

// original has the bytes of a key or a value that was decoded. Encoding the text again would not always restore them.
type original struct {
	Bytes        []byte                `json:"base64"`
	Deserializer string                `json:"deserializer"`
	Schema       *schemas.RecordSchema `json:"schema,omitempty"`
	// Exact is the text with the branches of Avro unions, if that differs. It is used to serialize the data with another schema.
	Exact string `json:"exact,omitempty"`
	// TextCRC reveals an edit of the decoded text, which producing Bytes would silently drop.
	TextCRC uint32 `json:"textCrc"`
}

func (o *original) hasSchema() bool { return o != nil && o.Schema != nil }

// isText reports whether text is what the data was decoded to.
func (o *original) isText(text []byte) bool { return crc32.ChecksumIEEE(text) == o.TextCRC }

type jsonHeader struct {
	Name          *string `json:"name"`
	NameEncoding  string  `json:"nameEncoding,omitempty"`
	Value         *string `json:"value"`
	ValueEncoding string  `json:"valueEncoding,omitempty"`
}

// jsonHeaders are printed as a list of objects. They can also be read from a map, or from kcat's list of alternating names and values.
type jsonHeaders []jsonHeader

// UnmarshalJSON keeps the order of the headers, and those with the same name.
func (h *jsonHeaders) UnmarshalJSON(data []byte) error {
	invalid := errors.New("invalid headers: each needs a name, and a value that is a string or null")
	in := json.NewDecoder(bytes.NewReader(data))
	in.DisallowUnknownFields()
	if data[0] != '{' && json.Unmarshal(data, new([]*string)) != nil {
		if in.Decode((*[]jsonHeader)(h)) != nil {
			return invalid
		}
		return nil
	}
	_, _ = in.Token() // the caller has checked the syntax
	for in.More() {
		first, _ := in.Token()
		second, _ := in.Token()
		name, hasName := first.(string)
		value, hasValue := second.(string)
		if !hasName || !hasValue && second != nil {
			return invalid
		}
		header := jsonHeader{Name: &name}
		if hasValue {
			header.Value = &value
		}
		*h = append(*h, header)
	}
	return nil
}

const encodingBase64 = "base64"

// toJSON converts a record. If nested is set, JSON objects and arrays are not turned into strings.
func toJSON(r *kgo.Record, key, value records.Decoded, nested bool) *jsonRecord[any] {
	j := &jsonRecord[any]{
		Topic: r.Topic, Partition: &r.Partition, Offset: &r.Offset, Timestamp: new(r.Timestamp.UnixMilli()),
		KeyError: key.Problem, ValueError: value.Problem, Headers: make([]jsonHeader, len(r.Headers)),
	}
	j.Key, j.KeyEncoding = encodeBytes(key.Text)
	j.Value, j.ValueEncoding = encodeBytes(value.Text)
	if nested && j.KeyEncoding == "" {
		nest(&j.Key, &key)
	}
	if nested && j.ValueEncoding == "" {
		nest(&j.Value, &value)
	}
	j.KeyOriginal = originalOf(r.Key, key)
	j.ValueOriginal = originalOf(r.Value, value)
	for i, h := range r.Headers {
		j.Headers[i].Name, j.Headers[i].NameEncoding = encodeBytes([]byte(h.Key))
		j.Headers[i].Value, j.Headers[i].ValueEncoding = encodeBytes(h.Value)
	}
	return j
}

// nest sets a field to the JSON of d if that is an object or an array. Other JSON could not be told from text or from a tombstone.
func nest(field *any, d *records.Decoded) {
	var compact bytes.Buffer
	if json.Compact(&compact, d.Text) != nil || !bytes.ContainsAny(compact.Bytes()[:1], "{[") || !isUnicode(d.Text) {
		return
	}
	if compact.Len() != len(d.Text) { // an exact copy needs the original spacing
		d.Text = compact.Bytes()
		d.Deserializer = cmp.Or(d.Deserializer, "json")
	}
	*field = json.RawMessage(d.Text)
}

func originalOf(raw []byte, d records.Decoded) *original {
	if d.Deserializer == "" {
		return nil
	}
	o := &original{Bytes: raw, Deserializer: d.Deserializer, Schema: d.Schema, TextCRC: crc32.ChecksumIEEE(d.Text)}
	if d.Exact != nil {
		if exact := d.Exact(); !bytes.Equal(exact, d.Text) {
			o.Exact = string(exact)
		}
	}
	return o
}

func encodeBytes(b []byte) (text *string, encoding string) {
	switch {
	case b == nil:
		return nil, ""
	case serde.IsText(b):
		return new(string(b)), ""
	}
	return new(base64.StdEncoding.EncodeToString(b)), encodingBase64
}

func decodeBytes(text *string, encoding string) ([]byte, error) {
	switch {
	case encoding != "" && encoding != encodingBase64:
		return nil, fmt.Errorf("unknown encoding %q: expected base64", encoding)
	case text == nil:
		return nil, nil
	case encoding == "":
		return []byte(*text), nil
	}
	return base64.StdEncoding.DecodeString(*text)
}

// detectInput returns the format of an input by its first line, or an error if the user has to choose.
func detectInput(line []byte) (string, error) {
	if string(bytes.TrimSpace(line)) == "{" {
		return "", native.Usagef("each line would become a record; use jq -c to put JSON on one line, or --value-file, or --input lines")
	}
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(line, &fields) // other text has no fields
	count := func(names ...string) int {
		return len(slices.DeleteFunc(names, func(name string) bool { return fields[name] == nil }))
	}
	all := []string{"topic", "partition", "offset", "timestamp", "key", "value", "headers"}
	kcat := []string{"topic", "partition", "offset", "ts", "key", "payload"}
	switch {
	case count(all...) == len(all), count(kcat...) == len(kcat):
		return inputJSON, nil
	case count("value") > 0 && count("key", "headers", "partition", "valueEncoding", "valueOriginal") > 0:
		return "", native.Usagef("this looks like a whole record; add --input json if it is, or --input lines to write it as a value")
	}
	return inputLines, nil
}

// escapes matches the escape sequences of JSON. The group is half of a surrogate pair without its other half.
var escapes = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)\\(?:ud[89ab]..\\ud[c-f]..|(ud[89a-f]..)|.)`)
})

// isUnicode reports whether a line of JSON can be decoded without replacing characters.
func isUnicode(line []byte) bool {
	if bytes.Contains(line, []byte(`\ud`)) || bytes.Contains(line, []byte(`\uD`)) {
		if slices.ContainsFunc(escapes().FindAllSubmatch(line, -1), func(match [][]byte) bool { return match[1] != nil }) {
			return false
		}
	}
	return utf8.Valid(line)
}

// parsedRecord is a record of the input, whose key and value are still text.
type parsedRecord struct {
	*kgo.Record
	keyOriginal, valueOriginal *original // may be nil
}

// explainJSON words an error of package json without the names of Go types.
func explainJSON(err error) string {
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return strings.TrimPrefix(err.Error(), "json: ")
	case mismatch.Field == "":
		return "the line is a JSON " + mismatch.Value
	}
	return fmt.Sprintf("the field %q cannot be a JSON %s", mismatch.Field, mismatch.Value)
}

// fromJSON parses a line.
func fromJSON(line []byte) (*parsedRecord, error) {
	var j jsonRecord[json.RawMessage]
	in := json.NewDecoder(bytes.NewReader(line))
	in.DisallowUnknownFields()
	switch err := in.Decode(&j); {
	case err != nil:
		return nil, fmt.Errorf(`%s; expected a record such as {"key": "k", "value": "v", "headers": {"name": "v"}}`, explainJSON(err))
	case len(bytes.TrimSpace(line[in.InputOffset():])) > 0:
		return nil, errors.New("there is more text after the record")
	case !isUnicode(line):
		return nil, errors.New("invalid Unicode; use base64 for binary data")
	case j.Value == nil && j.Payload == nil:
		return nil, errors.New(`the record has no value; for a tombstone, write "value": null`)
	case j.Value != nil && j.Payload != nil, j.Timestamp != nil && j.TS != nil:
		return nil, errors.New(`"payload" and "ts" are other names for "value" and "timestamp"; give only one of each`)
	case j.Partition != nil && *j.Partition < 0:
		return nil, errors.New("the partition is negative")
	}
	if j.Value == nil {
		j.Value = j.Payload
	}
	j.Timestamp = cmp.Or(j.Timestamp, j.TS)
	r := &kgo.Record{Partition: *cmp.Or(j.Partition, new(int32(records.AnyPartition)))}
	if j.Timestamp != nil {
		const none, latest = -1, math.MaxInt64 / int64(time.Millisecond) // the client library counts in nanoseconds
		if *j.Timestamp < none || *j.Timestamp > latest {
			return nil, errors.New("the timestamp must be Unix time in milliseconds")
		}
		r.Timestamp = time.UnixMilli(*j.Timestamp)
	}
	var err error
	if r.Key, err = partBytes("key", j.Key, j.KeyEncoding); err != nil {
		return nil, err
	}
	if r.Value, err = partBytes("value", j.Value, j.ValueEncoding); err != nil {
		return nil, err
	}
	for _, h := range j.Headers {
		name, badName := decodeBytes(h.Name, h.NameEncoding)
		value, badValue := decodeBytes(h.Value, h.ValueEncoding)
		if h.Name == nil {
			badName = errors.New("it has no name")
		}
		if err := cmp.Or(badName, badValue); err != nil {
			return nil, fmt.Errorf("invalid header: %w", err)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(name), Value: value})
	}
	return &parsedRecord{r, j.KeyOriginal, j.ValueOriginal}, nil
}

// partBytes returns the bytes of a key or a value. JSON other than a string or null stands for its own text.
func partBytes(part string, field json.RawMessage, encoding string) ([]byte, error) {
	var text *string
	if field != nil && json.Unmarshal(field, &text) != nil {
		text = new(string(field))
	}
	b, err := decodeBytes(text, encoding)
	if err != nil {
		return nil, fmt.Errorf("invalid %s: %w", part, err)
	}
	return b, nil
}

// bytesFor returns the bytes that text was decoded from. If o is nil, that is the text itself.
func (o *original) bytesFor(part string, text []byte) ([]byte, error) {
	switch {
	case text == nil || o == nil:
		return text, nil
	case !o.isText(text) || o.Bytes == nil:
		return nil, fmt.Errorf("the %[1]s was edited after it was decoded; serialize it with --%[1]s-schema, or remove %[1]sOriginal to "+
			"write it as text", part)
	}
	return o.Bytes, nil
}

// textFor returns the JSON to serialize in place of the original bytes. o may be nil.
func (o *original) textFor(schema *schemas.Encoder, part string, text []byte) ([]byte, error) {
	switch {
	case text == nil || !o.hasSchema() || string(o.Schema.Type) != string(schema.Type()):
	case o.Schema.Message != schema.Message():
		return nil, fmt.Errorf("the %[1]s is a message of type %[2]s, not %[3]s; see --%[1]s-message", part, o.Schema.Message, schema.Message())
	case o.Exact != "" && o.isText(text):
		return []byte(o.Exact), nil
	}
	return text, nil
}
