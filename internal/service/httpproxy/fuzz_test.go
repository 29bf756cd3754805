package httpproxy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"net/http"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/serde"
)

func FuzzJSONValue(f *testing.F) {
	for _, seed := range []string{
		`{"a b": [1, 2.50, "\" \\"], "c": null}`, `1 2`, `tr ue`, `"\u12"`, `[1,]`, "\"\n\"", `-`, `01`,
		"[\t\"\\\\\\\" \",\r\n\"\\ud83d é \", {\"\": 1, \"\": 2} ]",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var want bytes.Buffer
		valid := json.Compact(&want, bytes.TrimPrefix(text, []byte(byteOrderMark))) == nil
		var got jsonValue
		if err := unmarshal(text, &got); err == nil && (!valid || cmp.Or(string(got), "null") != want.String()) {
			t.Fatalf("got %q and %v, want %q", got, err, &want)
		}
	})
}

func FuzzNormalizeEscapes(f *testing.F) {
	f.Add([]byte(`{"\u00fc\/\\u0041":["\ud83d\ud83d\ude00\u001b\u0022",1.50]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var before, after any
		if !isJSON(text) || json.Unmarshal(text, &before) != nil {
			return
		}
		got := normalizeEscapes(text)
		if err := json.Unmarshal(got, &after); err != nil {
			t.Fatalf("%s became %s, which is invalid: %v", text, got, err)
		}
		if !reflect.DeepEqual(before, after) {
			t.Fatalf("%s became %s, which has another value", text, got)
		}
		if again := normalizeEscapes(got); !bytes.Equal(got, again) {
			t.Fatalf("%s became %s, which a second pass changes to %s", text, got, again)
		}
		if (checkSurrogates(text) == nil) != (checkSurrogates(got) == nil) {
			t.Fatalf("%s became %s", text, got)
		}
	})
}

func FuzzProduceV2(f *testing.F) {
	f.Add([]byte(`{"key_schema_id":1,"records":[{"key":"aGk=","value":{"a":[]},"partition":"1"},{}]}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		req, err := parseV2Request(body, anyPartition)
		if err != nil {
			return
		}
		if !json.Valid(bytes.TrimPrefix(body, []byte(byteOrderMark))) {
			t.Fatal("invalid JSON was accepted")
		}
		records := req.records
		err = req.encode(&encoder{format: formatBinary}, &encoder{format: formatJSON})
		for _, r := range records {
			if r.Value != nil && !json.Valid(r.Value) {
				t.Fatalf("value %q is not JSON", r.Value)
			}
			if r.Partition < anyPartition {
				t.Fatalf("partition is %d, want at least %d", r.Partition, anyPartition)
			}
		}
		if _, response := v2Response(records, nil, nil, nil); err == nil && (len(records) == 0 || !json.Valid(response)) {
			t.Fatalf("got %s", response)
		}
	})
}

func FuzzProduceV3(f *testing.F) {
	f.Add([]byte(`{"timestamp":1,"headers":[{"name":"h","value":"eA=="}],"key":{"type":"STRING","data":"}\""}} {"value":{"data":1}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		in, want := bytes.NewReader(body), json.NewDecoder(bytes.NewReader(body))
		for {
			text, err := nextObject(in, func(int) error { return nil })
			var object json.RawMessage
			if want.Decode(&object) == nil && object[0] == '{' && !bytes.Equal(text, object) {
				t.Fatalf("got %q and %v, want %q", text, err, object)
			}
			if err != nil {
				return
			}
			r := parseV3Record(text, "t", func(schemaRef, string) (*encoder, error) { return nil, errNoRegistry })
			if r.err == nil {
				marshal((&upload{}).report(r))
			}
		}
	})
}

func FuzzEventID(f *testing.F) {
	f.Add(position{cursors: []cursor{{0, 0, -1}, {7, math.MaxInt64, 3}}}.String())
	f.Fuzz(func(t *testing.T, id string) {
		p, err := parsePosition(id)
		if err != nil {
			return
		}
		again, err := parsePosition(p.String())
		if err != nil {
			t.Fatalf("%v cannot be parsed again: %v", p, err)
		}
		if !slices.Equal(p.cursors, again.cursors) {
			t.Fatalf("the cursors %v became %v", p.cursors, again.cursors)
		}
		if last := p.cursors[len(p.cursors)-1]; last.partition < 0 {
			t.Fatalf("%q has the negative partition %d", id, last.partition)
		}
	})
}

func TestTheWidestPositionFitsInAnEventID(t *testing.T) {
	var p position
	for i := range int32(maxStreamPartitions) {
		p.cursors = append(p.cursors, cursor{i * 100, 1<<49 - 1, 1<<21 - 2})
	}
	id := p.String() + endedSuffix
	got, err := parsePosition(id)
	if err != nil {
		t.Fatalf("an ID of %d bytes: %v", len(id), err)
	}
	if len(id) > maxEventID {
		t.Fatalf("the ID has %d bytes, want at most %d", len(id), maxEventID)
	}
	if !slices.Equal(got.cursors, p.cursors) {
		t.Fatalf("got the cursors %v, want %v", got.cursors, p.cursors)
	}
	if _, err := parsePosition(strings.TrimSuffix(id, endedSuffix)[:2000]); err == nil {
		t.Fatal("a part of an ID was accepted")
	}
}

func TestResendingKeepsTheOrderOfEachPartition(t *testing.T) {
	tooLarge, unknown := fail(http.StatusRequestEntityTooLarge, ""), fail(codeRetriable, "")
	var records, want []*kgo.Record
	failed := map[*kgo.Record]*apiError{}
	for _, c := range []struct {
		partition int32
		err       *apiError
		again     bool
	}{
		{0, tooLarge, false}, {1, tooLarge, false}, {2, tooLarge, true}, {0, nil, false}, {1, unknown, false}, {0, tooLarge, true},
	} {
		r := &kgo.Record{Partition: c.partition}
		records = append(records, r)
		failed[r] = c.err
		if c.again {
			want = append(want, r)
		}
	}
	if got := resendable(records, failed); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzEventSize(f *testing.F) {
	for _, seed := range []string{"", "\x00\xff", "{\n\"a\": \"\\ud83d\"}", strings.Repeat("\"\\\n\r\t\x1b\x7f\u2028\u2029<", 1000)} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r := &kgo.Record{
			Topic: strings.Repeat("t", 249), Partition: math.MaxInt32, Offset: math.MaxInt64, Timestamp: time.UnixMilli(math.MinInt64),
			Key: data, Value: data, Headers: slices.Repeat([]kgo.RecordHeader{{Key: string(data), Value: data}}, 1+2*freeBytes/(len(data)+20)),
		}
		st := &stream{call: &call{Server: &Server{limits: newLimits(defaultConns, false)}}}
		st.valueDeserializer = serde.Long // which usually has a problem
		text, err := st.render(r, codec.NewDecoder(nil, "t"))
		if err != nil || len(text) > max(int(st.reserved), 2*freeBytes) {
			t.Fatalf("%d bytes were reserved for %s: %v", st.reserved, text, err)
		}
	})
}

func TestOnlyOneResponseExceedsItsShare(t *testing.T) {
	s := &Server{limits: newLimits(defaultConns, true)}
	alice, bob := &call{Server: s}, &call{Server: s}
	alice.User, bob.User = "alice", "bob"
	if err := cmp.Or(alice.reserveResponse(int(s.responseBytes.total)), bob.reserveResponse(int(s.responseBytes.share))); err != nil {
		t.Fatal(err)
	}
	if bob.reserveResponse(int(s.responseBytes.total)) == nil {
		t.Fatal("two responses exceed their shares")
	}
	alice.releaseResponse()
	if err := bob.reserveResponse(int(s.responseBytes.total)); err != nil {
		t.Fatal(err)
	}
}

func TestTheLargestRecordDependsOnTheMemory(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for container, largest := range map[int64]int{256 << 20: 17 << 20, 1 << 30: 64 << 20} {
		debug.SetMemoryLimit(container / 3 * 2)
		c := &call{Server: &Server{limits: newLimits(defaultConns, true)}}
		if err := c.reserveRecord(&kgo.Record{}, largest, 0); err != nil {
			t.Errorf("with %d MiB: %v", container>>20, err)
		}
		if err := c.reserveRecord(&kgo.Record{}, largest+1<<20, 0); err == nil || explain(err).blockingRecord == nil {
			t.Errorf("with %d MiB, a record of more than %d MiB is not reported: %v", container>>20, largest>>20, err)
		}
	}
}
