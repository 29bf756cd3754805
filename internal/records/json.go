package records

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/records/serde"
)

// JSONRecord is a line that consume --json prints and produce reads. T is any for printing, and json.RawMessage for
// reading, when a key or a value can be any JSON.
type JSONRecord[T any] struct {
	Topic     string `json:"topic"`
	Partition *int32 `json:"partition"`
	Offset    *int64 `json:"offset"`
	Timestamp *int64 `json:"timestamp"`

	Key         T         `json:"key"`
	KeyEncoding string    `json:"keyEncoding,omitempty"`
	KeyOriginal *Original `json:"keyOriginal,omitempty"`
	KeyError    string    `json:"keyError,omitempty"`

	Value         T         `json:"value"`
	ValueEncoding string    `json:"valueEncoding,omitempty"`
	ValueOriginal *Original `json:"valueOriginal,omitempty"`
	ValueError    string    `json:"valueError,omitempty"`

	Headers JSONHeaders `json:"headers"`

	// The fields of kcat -J, which are only read.
	Payload json.RawMessage `json:"payload,omitempty"`
	TS      *int64          `json:"ts,omitempty"`
	TSType  string          `json:"tstype,omitempty"`
	Broker  int32           `json:"broker,omitempty"`
}

// Original has the bytes of a key or a value that was decoded. Encoding the text again would not always restore them.
type Original struct {
	Bytes        []byte                `json:"base64"`
	Deserializer string                `json:"deserializer"`
	Schema       *schemas.RecordSchema `json:"schema,omitempty"`
	// Exact is the text with the branches of Avro unions, if that differs. It is used to serialize the data with another schema.
	Exact string `json:"exact,omitempty"`
	// TextCRC reveals an edit of the decoded text, which producing Bytes would silently drop.
	TextCRC uint32 `json:"textCrc"`
}

func (o *Original) HasSchema() bool { return o != nil && o.Schema != nil }

// IsText reports whether text is what the data was decoded to.
func (o *Original) IsText(text []byte) bool { return crc32.ChecksumIEEE(text) == o.TextCRC }

type JSONHeader struct {
	Name          *string `json:"name"`
	NameEncoding  string  `json:"nameEncoding,omitempty"`
	Value         *string `json:"value"`
	ValueEncoding string  `json:"valueEncoding,omitempty"`
}

// JSONHeaders are printed as a list of objects. They can also be read from a map, or from kcat's list of alternating names and values.
type JSONHeaders []JSONHeader

// UnmarshalJSON keeps the order of the headers, and those with the same name.
func (h *JSONHeaders) UnmarshalJSON(data []byte) error {
	invalid := errors.New("invalid headers: each needs a name, and a value that is a string or null")
	in := json.NewDecoder(bytes.NewReader(data))
	in.DisallowUnknownFields()
	if data[0] != '{' && json.Unmarshal(data, new([]*string)) != nil {
		if in.Decode((*[]JSONHeader)(h)) != nil {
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
		header := JSONHeader{Name: &name}
		if hasValue {
			header.Value = &value
		}
		*h = append(*h, header)
	}
	return nil
}

const jsonBase64 = "base64"

// NewJSONRecord converts a record. If nested is set, JSON objects and arrays are not turned into strings.
func NewJSONRecord(r *kgo.Record, key, value Decoded, nested bool) *JSONRecord[any] {
	j := &JSONRecord[any]{
		Topic: r.Topic, Partition: &r.Partition, Offset: &r.Offset, Timestamp: new(r.Timestamp.UnixMilli()),
		KeyError: key.Problem, ValueError: value.Problem, Headers: make([]JSONHeader, len(r.Headers)),
	}
	j.Key, j.KeyEncoding = EncodeBytes(key.Text)
	j.Value, j.ValueEncoding = EncodeBytes(value.Text)
	if nested && j.KeyEncoding == "" {
		nest(&j.Key, &key)
	}
	if nested && j.ValueEncoding == "" {
		nest(&j.Value, &value)
	}
	j.KeyOriginal = originalOf(r.Key, key)
	j.ValueOriginal = originalOf(r.Value, value)
	for i, h := range r.Headers {
		j.Headers[i].Name, j.Headers[i].NameEncoding = EncodeBytes([]byte(h.Key))
		j.Headers[i].Value, j.Headers[i].ValueEncoding = EncodeBytes(h.Value)
	}
	return j
}

// nest sets a field to the JSON of d if that is an object or an array. Other JSON could not be told from text or from a tombstone.
func nest(field *any, d *Decoded) {
	var compact bytes.Buffer
	if json.Compact(&compact, d.Text) != nil || !bytes.ContainsAny(compact.Bytes()[:1], "{[") || !IsUnicode(d.Text) {
		return
	}
	if compact.Len() != len(d.Text) { // an exact copy needs the original spacing
		d.Text = compact.Bytes()
		d.Deserializer = cmp.Or(d.Deserializer, "json")
	}
	*field = json.RawMessage(d.Text)
}

func originalOf(raw []byte, d Decoded) *Original {
	if d.Deserializer == "" {
		return nil
	}
	o := &Original{Bytes: raw, Deserializer: d.Deserializer, Schema: d.Schema, TextCRC: crc32.ChecksumIEEE(d.Text)}
	if d.Exact != nil {
		if exact := d.Exact(); !bytes.Equal(exact, d.Text) {
			o.Exact = string(exact)
		}
	}
	return o
}

func EncodeBytes(b []byte) (text *string, encoding string) {
	switch {
	case b == nil:
		return nil, ""
	case serde.IsText(b):
		return new(string(b)), ""
	}
	return new(base64.StdEncoding.EncodeToString(b)), jsonBase64
}

func DecodeBytes(text *string, encoding string) ([]byte, error) {
	switch {
	case encoding != "" && encoding != jsonBase64:
		return nil, fmt.Errorf("unknown encoding %q: expected base64", encoding)
	case text == nil:
		return nil, nil
	case encoding == "":
		return []byte(*text), nil
	}
	return base64.StdEncoding.DecodeString(*text)
}

// escapes matches the escape sequences of JSON. The group is half of a surrogate pair without its other half.
var escapes = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)\\(?:ud[89ab]..\\ud[c-f]..|(ud[89a-f]..)|.)`)
})

// IsUnicode reports whether a line of JSON can be decoded without replacing characters.
func IsUnicode(line []byte) bool {
	if bytes.Contains(line, []byte(`\ud`)) || bytes.Contains(line, []byte(`\uD`)) {
		if slices.ContainsFunc(escapes().FindAllSubmatch(line, -1), func(match [][]byte) bool { return match[1] != nil }) {
			return false
		}
	}
	return utf8.Valid(line)
}
