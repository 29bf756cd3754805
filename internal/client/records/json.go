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

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/serde"
)

// JSONRecord is a record as brolga consume --json, the console's export and the HTTP proxy's events have it, and as brolga produce reads
// it. T is any for printing, and json.RawMessage for reading, when a key or a value can be any JSON.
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
	Bytes        []byte              `json:"base64"`
	Deserializer string              `json:"deserializer"`
	Schema       *codec.RecordSchema `json:"schema,omitempty"`
	// Exact is the text with the branches of Avro unions, if that differs. It is used to serialize the data with another schema.
	Exact string `json:"exact,omitempty"`
	// TextCRC reveals an edit of the decoded text, which producing Bytes would silently drop.
	TextCRC uint32 `json:"textCrc"`
}

// HasSchema reports whether the data was decoded with a schema. o may be nil.
func (o *Original) HasSchema() bool { return o != nil && o.Schema != nil }

// IsText reports whether text is what the data was decoded to.
func (o *Original) IsText(text []byte) bool { return crc32.ChecksumIEEE(text) == o.TextCRC }

// Matches reports whether the bytes mean the same in the registry that has just decoded them. A GUID is not enough, because it covers only
// the names of references, and exports of 0.1.0 and of some registries have none.
func (o *Original) Matches(decoded codec.Decoded) bool {
	if decoded.Text == nil || !o.HasSchema() {
		return false
	}
	if here, there := decoded.Identity().GUID, o.Schema.GUID; here != "" && there != "" && here != there {
		return false
	}
	// An export of 0.1.0 may show the branch of a union only in Exact.
	return o.IsText(decoded.Text) || (o.Exact != "" && o.Exact == string(decoded.Editable()))
}

// JSONHeader is a header of a JSONRecord.
type JSONHeader struct {
	Name          *string `json:"name"`
	NameEncoding  string  `json:"nameEncoding,omitempty"`
	Value         *string `json:"value"`
	ValueEncoding string  `json:"valueEncoding,omitempty"`
}

// JSONHeaders are printed as a list of objects. They can also be read from a map, or from kcat's list of alternating names and values.
type JSONHeaders []JSONHeader

var errHeaders = errors.New("invalid headers: each needs a name, and a value that is a string or null")

// UnmarshalJSONFrom keeps the order of the headers, and those with the same name.
func (h *JSONHeaders) UnmarshalJSONFrom(decoder *jsontext.Decoder) error {
	switch start, err := decoder.ReadToken(); {
	case err != nil || start.Kind() == 'n':
		return err
	case start.Kind() != '[' && start.Kind() != '{':
		return errHeaders
	}

	hasObjects := decoder.PeekKind() == '{'
	if hasObjects {
		*h = nil // a repeated list of objects replaces the earlier headers
	}
	for decoder.PeekKind() != ']' && decoder.PeekKind() != '}' {
		var header JSONHeader
		parts := []any{&header}
		if !hasObjects { // both a map and kcat's list have alternating names and values
			parts = []any{&header.Name, &header.Value}
		}
		for _, part := range parts {
			if jsonv2.UnmarshalDecode(decoder, part) != nil {
				return errHeaders
			}
		}
		*h = append(*h, header)
	}

	_, err := decoder.ReadToken()
	return err
}

const jsonBase64 = "base64"

// Nesting selects the keys and values that a JSONRecord has as JSON instead of as a string. Only objects and arrays can be nested,
// because other JSON could not be told from text or from a tombstone.
type Nesting int

// The kinds of Nesting.
const (
	NestNone  Nesting = iota
	NestExact         // those from which the same bytes can be produced again
	NestAll
)

// NewJSONRecord converts a record whose key and value have been decoded. It adds the Original of a part that names its deserializer.
func NewJSONRecord(record *kgo.Record, key, value Decoded, nesting Nesting) *JSONRecord[any] {
	out := &JSONRecord[any]{
		Topic: record.Topic, Partition: &record.Partition, Offset: &record.Offset, Timestamp: new(record.Timestamp.UnixMilli()),
		KeyError: key.Problem, ValueError: value.Problem, Headers: make([]JSONHeader, len(record.Headers)),
	}

	out.Key, out.KeyEncoding = jsonField(&key, nesting)
	out.Value, out.ValueEncoding = jsonField(&value, nesting)
	out.KeyOriginal = originalOf(record.Key, key)
	out.ValueOriginal = originalOf(record.Value, value)

	for i, h := range record.Headers {
		out.Headers[i].Name, out.Headers[i].NameEncoding = EncodeBytes([]byte(h.Key))
		out.Headers[i].Value, out.Headers[i].ValueEncoding = EncodeBytes(h.Value)
	}
	return out
}

// jsonField returns the field for a key or a value, and its encoding. If NestExact changes the spacing or the escapes, it updates
// decoded.
func jsonField(decoded *Decoded, nesting Nesting) (field any, encoding string) {
	switch {
	case nesting == NestNone || !isObjectOrArray(decoded.Text):
		return EncodeBytes(decoded.Text)
	case nesting == NestAll:
		return json.RawMessage(decoded.Text), "" // encoding it removes the line breaks
	case !serde.IsText(decoded.Text) || !IsUnicode(decoded.Text):
		return EncodeBytes(decoded.Text)
	}

	var compact bytes.Buffer
	_ = json.Compact(&compact, decoded.Text) // the text is valid
	// Since Go 1.27, the encoder escapes these separators even in a RawMessage.
	printed := bytes.ReplaceAll(compact.Bytes(), []byte("\u2028"), []byte(`\u2028`))
	printed = bytes.ReplaceAll(printed, []byte("\u2029"), []byte(`\u2029`))

	if !bytes.Equal(printed, decoded.Text) { // an exact copy needs the original bytes
		decoded.Text = printed
		decoded.Deserializer = cmp.Or(decoded.Deserializer, "json")
	}
	return json.RawMessage(decoded.Text), ""
}

func isObjectOrArray(text []byte) bool {
	start := bytes.TrimSpace(text)
	return len(start) > 0 && (start[0] == '{' || start[0] == '[') && json.Valid(text) && utf8.Valid(text)
}

// originalOf returns nil if the data was not decoded.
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

// EncodeBytes returns nil for nil, text as it is, and other data in base64, in which case encoding is "base64".
func EncodeBytes(b []byte) (text *string, encoding string) {
	switch {
	case b == nil:
		return nil, ""
	case serde.IsText(b):
		return new(string(b)), ""
	}
	return new(base64.StdEncoding.EncodeToString(b)), jsonBase64
}

// DecodeBytes reverses EncodeBytes.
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
