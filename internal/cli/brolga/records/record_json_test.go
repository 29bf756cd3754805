package records

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/console"
)

var invalidRecords = []string{
	`null`, `{"key":"k"}`, `{"value":"v","header":[]}`, `{"value":"v"}{"value":"w"}`, "{\"value\":\"\xff\"}", `{"value":"v","partition":-1}`,
	`{"value":"00","valueEncoding":"hex"}`, `{"value":"!","valueEncoding":"base64"}`, `{"value":"v","timestamp":1700000000000000}`,
	`{"value":"v","headers":[{"value":"v"}]}`, `{"value":"8","valueOriginal":{"base64":"AAAABw==","textCrc":1}}`,
	`{"value":"\ud83d"}`,
}

func TestInvalidJSONRecords(t *testing.T) {
	t.Parallel()
	for _, line := range invalidRecords {
		if r, err := fromJSON([]byte(line), nil, nil); err == nil {
			t.Errorf("%s: got %+v", line, r)
		}
	}
}

// FuzzJSONRecord parses arbitrary bytes as a line, and checks that they survive a round trip as each part of a record.
func FuzzJSONRecord(f *testing.F) {
	for _, line := range append(invalidRecords, "", `\ud83d`) {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = fromJSON(data, nil, nil) // must not panic
		data = append([]byte{}, data...)
		want := &kgo.Record{Key: data, Value: data, Headers: []kgo.RecordHeader{{Key: string(data), Value: data}}, Timestamp: time.UnixMilli(1)}
		line, err := json.Marshal(toJSON(want, console.Decoded{Text: data}, console.Decoded{Text: []byte("{}"), Deserializer: "schema"}))
		format, _ := detectInput(line)
		if err != nil || format != inputJSON {
			t.Fatalf("%s: %v", line, err)
		}
		if got, err := fromJSON(line, nil, nil); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", line, got, err)
		}
	})
}
