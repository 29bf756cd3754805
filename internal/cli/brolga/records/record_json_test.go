package records

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records"
)

var invalidRecords = []string{
	`null`, `{"key":"k"}`, `{"value":"v","header":[]}`, `{"value":"v"}{"value":"w"}`, "{\"value\":\"\xff\"}", `{"value":"v","partition":-1}`,
	`{"value":"00","valueEncoding":"hex"}`, `{"value":"!","valueEncoding":"base64"}`, `{"value":"v","timestamp":1700000000000000}`,
	`{"value":"v","headers":[{"value":"v"}]}`, `{"value":"8","valueOriginal":{"base64":"AAAABw==","textCrc":1}}`,
	`{"value":"\ud83d"}`, `[1]`, `{"value":"v","partition":"1"}`, `{"value":"v","headers":"h"}`, `{"value":"v","headers":{"h":1}}`,
	`{"value":"v","headers":["h"]}`, `{"value":"v","headers":[{"name":1}]}`, `{"value":"v","headers":[{"name":"h","v":"v"}]}`,
	`{"value":"v","payload":"w"}`, `{"value":"v","valueOriginal":{"schema":{"id":"x"}}}`, "\u00a0{\"value\":\"v\"}",
	`{"value":"v","headers":[{"name":"a","value":"b"},"c","d"]}`, `{"value":"v","headers":["c","d",{"name":"a"}]}`,
}

// readBack converts a line as produce does for a topic without a schema.
func readBack(line []byte) (*kgo.Record, error) {
	r, err := fromJSON(line)
	if err != nil {
		return nil, err
	}
	return r.Record, new(producer).serialize(r)
}

func TestOtherFormsOfJSONRecords(t *testing.T) {
	t.Parallel()
	want := &kgo.Record{Value: []byte("v"), Partition: 1, Timestamp: time.UnixMilli(5),
		Headers: []kgo.RecordHeader{{Key: "z", Value: []byte("1")}, {Key: "a"}, {Key: "z", Value: []byte{}}}}
	for _, line := range []string{
		`{"value":"v","partition":1,"timestamp":5,"headers": {"z":"1","a":null,"z":""}}`,
		`{"topic":"t","partition":1,"offset":9,"tstype":"create","ts":5,"broker":1,"headers":["z","1","a",null,"z",""],"key":null,"payload":"v"}`,
		`{"value":"v","partition":1,"timestamp":5,"headers":["z","1","a",null,"z",""]}` + "\f\u00a0",
		`{"value":"v","partition":1,"timestamp":5,"headers":[{"name":"replaced","value":"x"}],` +
			`"headers":[{"name":"z","value":"1"},{"name":"a"},{"name":"z","value":""}]}`,
	} {
		if got, err := readBack([]byte(line)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", line, got, err)
		}
	}
}

func TestInvalidJSONRecords(t *testing.T) {
	t.Parallel()
	for _, line := range invalidRecords {
		if r, err := readBack([]byte(line)); err == nil || regexp.MustCompile(`json[A-Z:.]|Go |int32`).MatchString(err.Error()) {
			t.Errorf("%s: got %+v, %v", line, r, err)
		}
	}
}

// FuzzJSONRecord parses arbitrary bytes as a line, and checks that they survive a round trip as each part of a record.
func FuzzJSONRecord(f *testing.F) {
	for _, line := range append(invalidRecords, "", `\ud83d`, "{ \"a\": \"<\u2028\" }\n", "[\"\u2029\"]", "[   \"\u2028\"]", `"text"`) {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = readBack(data) // must not panic
		data = append([]byte{}, data...)
		want := &kgo.Record{Key: data, Value: data, Headers: []kgo.RecordHeader{{Key: string(data), Value: data}}, Timestamp: time.UnixMilli(1)}
		for _, nesting := range []records.Nesting{records.NestNone, records.NestExact} {
			var line bytes.Buffer
			out := json.NewEncoder(&line)
			out.SetEscapeHTML(false)
			err := out.Encode(records.NewJSONRecord(want, records.Decoded{Text: data},
				records.Decoded{Text: []byte("{}"), Deserializer: "schema"}, nesting))
			if format, _ := detectInput(line.Bytes(), false); err != nil || format != inputJSON {
				t.Fatalf("%s: %v", &line, err)
			}
			if got, err := readBack(line.Bytes()); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, %v", &line, got, err)
			}
		}
	})
}
