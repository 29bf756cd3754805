package records

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"
	"unicode"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	json "github.com/go-json-experiment/json/v1"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

// errArray refuses a JSON array, with and without --input json.
var errArray = native.Usagef("this looks like a JSON array; add --input array to write its elements, or --input lines to write each line")

// detectInput returns the format of an input by its first line, or an error if the user has to choose. Only values have a key
// field, so hasKeyField settles a line that merely resembles a record.
func detectInput(line []byte, hasKeyField bool) (string, error) {
	line = bytes.TrimSpace(line)
	if string(line) == "{" {
		return "", native.Usagef("each line would become a record; use jq -c to put JSON on one line, or --value-file, or --input lines")
	}
	// A line such as "[INFO] started" is invalid JSON rather than incomplete.
	if _, err := jsontext.NewDecoder(bytes.NewReader(line)).ReadValue(); errors.Is(err, io.ErrUnexpectedEOF) && line[0] == '[' {
		return "", errArray
	}

	var fields map[string]json.RawMessage
	_ = json.Unmarshal(line, &fields) // other text has no fields
	count := func(names ...string) int {
		return len(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return fields[name] == nil }))
	}
	all := []string{"topic", "partition", "offset", "timestamp", "key", "value", "headers"}
	kcat := []string{"topic", "partition", "offset", "ts", "key", "payload"}
	switch {
	case count(all...) == len(all), count(kcat...) == len(kcat):
		return inputJSON, nil
	case !hasKeyField && count("value") > 0 && count("key", "headers", "partition", "valueEncoding", "valueOriginal") > 0:
		return "", native.Usagef("this looks like a whole record; add --input json if it is, or --input lines to write it as a value")
	}
	return inputLines, nil
}

// parsedRecord is a record of the input, whose key and value are still text.
type parsedRecord struct {
	*kgo.Record
	keyOrigin, valueOrigin origin
}

// origin is what consume has said about a key or a value. At most one field is set.
type origin struct {
	original *records.Original
	problem  string // why it was not decoded
}

// explainJSON words an error of package json without the names of Go types.
func explainJSON(err error) string {
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return strings.TrimPrefix(err.Error(), "json: ")
	case mismatch.Field == "":
		return "this is a JSON " + mismatch.Value
	}
	return fmt.Sprintf("the field %q cannot be a JSON %s", mismatch.Field, mismatch.Value)
}

// recordOptions give the rules and the errors of encoding/json to a faster decoder.
var recordOptions = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true))

// fromJSON parses a line.
func fromJSON(line []byte) (*parsedRecord, error) {
	var parsed records.JSONRecord[json.RawMessage]
	switch err := jsonv2.Unmarshal(bytes.TrimRightFunc(line, unicode.IsSpace), &parsed, recordOptions); {
	case err != nil:
		if _, err := detectInput(line, false); errors.Is(err, errArray) {
			return nil, err
		}
		return nil, fmt.Errorf(`%s; expected a record such as {"key": "k", "value": "v", "headers": {"name": "v"}}`, explainJSON(err))
	case !records.IsUnicode(line):
		return nil, errors.New("invalid Unicode; use base64 for binary data")
	case parsed.Value == nil && parsed.Payload == nil:
		return nil, errors.New(`the record has no value; for a tombstone, write "value": null`)
	case parsed.Value != nil && parsed.Payload != nil, parsed.Timestamp != nil && parsed.TS != nil:
		return nil, errors.New(`"payload" and "ts" are other names for "value" and "timestamp"; give only one of each`)
	case parsed.Partition != nil && *parsed.Partition < 0:
		return nil, errors.New("the partition is negative")
	}

	if parsed.Value == nil {
		parsed.Value = json.RawMessage(parsed.Payload)
	}
	parsed.Timestamp = cmp.Or(parsed.Timestamp, parsed.TS)

	record := &kgo.Record{Partition: *cmp.Or(parsed.Partition, new(int32(records.AnyPartition)))}
	if parsed.Timestamp != nil {
		const none, latest = -1, math.MaxInt64 / int64(time.Millisecond) // the client library counts in nanoseconds
		if *parsed.Timestamp < none || *parsed.Timestamp > latest {
			return nil, errors.New("the timestamp must be Unix time in milliseconds")
		}
		record.Timestamp = time.UnixMilli(*parsed.Timestamp)
	}

	var err error
	if record.Key, err = partBytes("key", parsed.Key, parsed.KeyEncoding); err != nil {
		return nil, err
	}
	if record.Value, err = partBytes("value", parsed.Value, parsed.ValueEncoding); err != nil {
		return nil, err
	}

	for _, h := range parsed.Headers {
		name, badName := records.DecodeBytes(h.Name, h.NameEncoding)
		value, badValue := records.DecodeBytes(h.Value, h.ValueEncoding)
		if h.Name == nil {
			badName = errors.New("it has no name")
		}
		if err := cmp.Or(badName, badValue); err != nil {
			return nil, fmt.Errorf("invalid header: %w", err)
		}
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: string(name), Value: value})
	}

	return &parsedRecord{record, origin{parsed.KeyOriginal, parsed.KeyError}, origin{parsed.ValueOriginal, parsed.ValueError}}, nil
}

// partBytes returns the bytes of a key or a value. JSON other than a string or null stands for its own text.
func partBytes(part string, field json.RawMessage, encoding string) ([]byte, error) {
	var text *string
	switch field.Kind() {
	case jsontext.KindInvalid, jsontext.KindNull: // the field is absent or null
	case jsontext.KindString:
		unquoted, _ := jsontext.AppendUnquote(make([]byte, 0, len(field)), field) // the caller has checked the syntax and IsUnicode
		text = new(string(unquoted))
	default:
		text = new(string(field))
	}

	b, err := records.DecodeBytes(text, encoding)
	if err != nil {
		return nil, fmt.Errorf("invalid %s: %w", part, err)
	}
	return b, nil
}

// bytesFor returns the bytes that text was decoded from. If original is nil, that is the text itself.
func bytesFor(original *records.Original, part string, text []byte) ([]byte, error) {
	switch {
	case text == nil || original == nil:
		return text, nil
	case !original.IsText(text) || original.Bytes == nil:
		return nil, fmt.Errorf("the %[1]s was edited after it was decoded; serialize it with --%[1]s-schema, or remove %[1]sOriginal to "+
			"write it as text. A Protobuf value without a schema ID needs --value-message and --proto instead", part)
	}
	return original.Bytes, nil
}

// textFor returns the JSON to serialize in place of the original bytes. original may be nil.
func textFor(original *records.Original, schema *codec.Encoder, part string, text []byte) ([]byte, error) {
	switch {
	case text == nil || !original.HasSchema() || string(original.Schema.Type) != string(schema.Type()): // the text is serialized as it is
	case original.Schema.Message != schema.Message():
		return nil, fmt.Errorf("the %[1]s is a message of type %[2]s, not %[3]s; see --%[1]s-message",
			part, original.Schema.Message, schema.Message())
	case original.Exact != "" && original.IsText(text):
		return []byte(original.Exact), nil
	}
	return text, nil
}
