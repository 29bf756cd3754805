package console

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
)

// FuzzBody verifies that each route decodes a body exactly as encoding/json does.
func FuzzBody(f *testing.F) {
	for _, body := range []string{
		``, `null`, `{} {}`, `{}]`, `[]`, `{"unknown":1}`, `{"messages":[{"value":"\ud83d\"\n","key":null,"timestamp":"12"}]}`,
		`{"MESSAGES":[{"Value":"a","value":"b"}],"messages":[{"key":"c"}]}`, `{"value_message":"a"}`, "{\"name\":\"\xff\"}",
		`{"copies":1.0}`, `{"copies":1e2}`, `{"copies":"1"}`, `{"copies":null}`, `{"offset":null}`, `{"offset":"x"}`,
		`{"partition":2147483648}`, `{"messages":[null]}`, `{"configs":{"a":"1"},"configs":{"b":null}}`, `{"partitions":[1,null]}`,
	} {
		f.Add([]byte(body))
	}

	routes := table()
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, rt := range routes {
			if rt.Body == nil {
				continue
			}

			got, want := reflect.New(rt.Body).Interface(), reflect.New(rt.Body).Interface()
			decoder := json.NewDecoder(bytes.NewReader(body))
			decoder.DisallowUnknownFields()
			valid := decoder.Decode(want) == nil && json.Valid(body)
			err := (&call{body: body}).readBody(got)
			if (err == nil) != valid {
				t.Fatalf("%s: got the error %v for %q, whose validity is %t", rt.ID, err, body, valid)
			}
			if valid && !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: got %+v for %q, want %+v", rt.ID, got, body, want)
			}
		}
	})
}
