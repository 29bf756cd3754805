package httpproxy_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

const (
	avroSchema = `{"type":"record","name":"Order","fields":[{"name":"n","type":"int"},` +
		`{"name":"note","type":["null","string"],"default":null}]}`
	protoSchema = `syntax = "proto3"; message Order { int32 n = 1; }`
	jsonSchema  = `{"type":"object","properties":{"n":{"type":"integer"}},"required":["n"]}`
)

func TestPostRecord(t *testing.T) {
	f := start(t)
	equal(t, f.expect(200, "POST /topics/t/records?key=k&header=a:1:2&header=b:", "two\nlines").get("offset"), "0")
	f.expect(200, "POST /topics/t/records", "")
	f.expect(200, "POST /topics/t/records?key=k&tombstone=true&partition=0", "")
	f.expect(200, "POST /topics/t/records?key=", "\x00\xff\x01")
	s := f.stream("/topics/t/records")
	for _, want := range []string{
		`"key":"k","value":"two\nlines","headers":[{"name":"a","value":"1:2"},{"name":"b","value":""}]`,
		`"key":null,"value":""`, `"key":"k","value":null`, `"key":"","value":"AP8B","valueEncoding":"base64"`,
	} {
		contains(t, s.next().data, want)
	}
	for query, code := range map[string]int{
		"partition=1": 40402, "partition=x": 400, "header=a": 400, "keys=k": 400, "key=a&key=b": 400, "tombstone": 400, "raw=maybe": 400,
		"access_token=secret": 400,
	} {
		f.expect(code, "POST /topics/t/records?"+query, "v")
	}
	f.expect(415, "POST /topics/t/records", `{"records":[]}`, v2JSON)
	f.expect(415, "POST /topics/t/records", "v", "Content-Encoding: gzip")
	f.expect(413, "POST /topics/t/records", strings.Repeat("x", 2<<20))
	equal(t, f.expect(200, "GET /topics/t/partitions/0/offsets", "").get("end_offset"), "4")

	f.expect(200, "POST /topics/new/records", "created")
	f.createTopic("large", 1, "max.message.bytes=4000000")
	f.expect(200, "POST /topics/large/records", strings.Repeat("x", 3<<20))
	equal(t, len(f.values("large")), 3<<20)
}

func TestBodiesAreLimited(t *testing.T) {
	f := start(t)
	post := func(path string, size int, headers ...string) int {
		body := io.MultiReader(strings.NewReader(`{"a":"` + strings.Repeat("x", size))) // of unknown length
		resp := must(http.DefaultClient.Do(f.newRequest("POST "+path, body, headers...)))
		resp.Body.Close()
		return resp.StatusCode
	}
	equal(t, post("/topics/t/records", 100_000), 200)
	equal(t, post("/topics/t/records", 8<<20), 413)
	equal(t, post(f.v3Path("t"), 8<<20, v3), 413)
	f.expect(413, "POST /topics/t", `{"records":[{}`+strings.Repeat(",{}", 10_000)+`]}`, v2JSON)
	f.expect(400, "POST /topics/t", `{"records":[{"value":`+strings.Repeat("[", 20_000)+strings.Repeat("]", 20_000)+`}]}`, v2JSON)
	large := strconv.Quote(`{"type":"record","name":"R","fields":[{"name":"s","type":"string","default":"` +
		strings.Repeat("x", 50_000) + `"}]}`)
	f.expect(413, "POST /topics/t", `{"value_schema":`+large+`,"records":[{"value":{}}`+strings.Repeat(`,{"value":{}}`, 100)+`]}`, v2Avro)
}

func TestMissingTopicIsNotFoundWithoutAutomaticCreation(t *testing.T) {
	f := start(t, embedded.WithConfig("auto.create.topics.enable", "false"))
	var requests sync.WaitGroup
	requests.Go(func() { f.expect(40401, "POST /topics/none", `{"records":[{}]}`, v2JSON) })
	f.expect(40403, "POST "+f.v3Path("none"), `{}`, v3)
	requests.Wait()
}

func TestPostRecordAppliesTheTopicsSchema(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t", `{"value_schema":`+strconv.Quote(avroSchema)+`,"records":[{"value":{"n":1}}]}`, v2Avro)
	equal(t, f.expect(200, "POST /topics/t/records?key=k", `{"n":2,"note":"a"}`).get("value_schema_id"), "1")
	contains(t, f.expect(42203, "POST /topics/t/records", `{"n":"two"}`).text, "raw=true")
	f.expect(200, "POST /topics/t/records?raw", "text")
	equal(t, f.values("t"), `{"n":1,"note":null} {"n":2,"note":"a"} text`)
}

func TestProduceV2(t *testing.T) {
	f := start(t)
	r := f.expect(200, "POST /topics/t", `{"records": [{"key": "k", "value": {"a b": [1, 2.50]}}, {"value": "s", "partition": null}, {}]}`,
		v2JSON)
	contains(t, r.text, `{"partition":0,"offset":2,"error_code":null,"error":null}],"key_schema_id":null,"value_schema_id":null}`)
	f.expect(200, "POST /topics/t/partitions/0", `{"records":[{"value":"aGk="},{"value":"aGk"},{"value":""}]}`, v2)
	equal(t, f.values("t"), `{"a b":[1,2.50]} "s"  hi hi `)
	contains(t, f.stream("/topics/t/records").next().data, `"key":"\"k\""`)

	schema := `"value_schema":` + strconv.Quote(avroSchema)
	for _, c := range []struct {
		code         int
		header, body string
	}{
		{415, v3, `{"records":[{}]}`}, {42206, v2JSON, ``}, {400, v2JSON, `{"records":[{"value":1 2}]}`}, {422, v2JSON, `[]`},
		{422, v2JSON, `{"records":[]}`}, {422, v2JSON, `{"records":[{},{"valeu":1}]}`}, {422, v2JSON, `{"records":[{},null]}`},
		{400, v2, `{"records":[{},{"value":"*"}]}`}, {400, v2, `{"records":[{"value":1}]}`},
		{400, v2JSON, "{\"records\":[{\"value\":\"\xff\"}]}"},
		{40402, v2JSON, `{"records":[{},{"partition":1}]}`}, {422, v2JSON, `{"records":[{"partition":-1}]}`},
		{422, v2JSON, `{` + schema + `,"records":[{}]}`}, {42202, v2Avro, `{"records":[{"value":1}]}`},
		{42201, v2Avro, `{` + schema + `,"records":[{"key":1}]}`},
		{42203, v2Avro, `{` + schema + `,"records":[{"value":{"n":1}},{"value":{}}]}`},
		{42205, v2Avro, `{"value_schema":"{","records":[{"value":1}]}`}, {42207, v2Avro, `{"value_schema_id":99,"records":[{"value":1}]}`},
		{42207, v2Avro, `{"value_schema":"\"int\"","records":[{"value":1}]}`}, // incompatible
		{42207, v2Avro, `{"key_schema_id":1,"records":[{"key":{"n":1}}]}`},    // not under t-key
		{42205, "Content-Type: application/vnd.kafka.protobuf.v2+json", `{"value_schema_id":1,"records":[{"value":{"n":1}}]}`},
	} {
		f.expect(c.code, "POST /topics/t", c.body, c.header)
	}
	equal(t, f.expect(200, "GET /topics/t/partitions/0/offsets", "").get("end_offset"), "6")
}

func TestEveryFormatWithASchemaCanBeWrittenAndRead(t *testing.T) {
	f := start(t)
	for format, c := range map[string]struct{ schema, value string }{
		"avro": {avroSchema, `{"n":1,"note":{"string":"a"}}`}, "protobuf": {protoSchema, `{"n":1}`}, "jsonschema": {jsonSchema, `{"n":1}`},
	} {
		mediaType := "application/vnd.kafka." + format + ".v2+json"
		body := fmt.Sprintf(`{"key_schema":%q,"value_schema":%[1]q,"records":[{"key":%s,"value":%[2]s}]}`, c.schema, c.value)
		id := f.expect(200, "POST /topics/"+format, body, "Content-Type: "+mediaType).get("value_schema_id")
		f.expect(200, "POST /topics/"+format, `{"value_schema_id":`+id+`,"records":[{"value":`+c.value+`},{}]}`, "Content-Type: "+mediaType)
		in := f.instance(format, `"format":"`+format+`"`).assign(format)
		r := f.expect(200, "GET "+in.path+"/records", "", "Accept: "+mediaType)
		equal(t, r.get("#.key"), "["+c.value+",null,null]")
		equal(t, r.get("#.value"), "["+c.value+","+c.value+",null]")
	}
}

// The partitions are those of Kafka's murmur2 for these keys, whose hashes are -973932308, -790332482, -985981536 and 479470107.
func TestKeysSelectTheSamePartitionsAsInJava(t *testing.T) {
	f := start(t, embedded.WithTopic("wide", 7))
	for key, hash := range map[string]int32{
		"21": -973932308, "foobar": -790332482, "a-little-bit-long-string": -985981536, "abc": 479470107,
	} {
		equal(t, f.expect(200, "POST /topics/wide/records?key="+key, "v").get("partition"), fmt.Sprint(hash&0x7fffffff%7))
	}
	used := map[string]bool{}
	for range 30 {
		used[f.expect(200, "POST /topics/wide/records", "v").get("partition")] = true
	}
	equal(t, len(used) > 1, true)
}

func TestPartialFailureIsReportedForEachRecord(t *testing.T) {
	f := start(t)
	f.createTopic("compacted", 2, "cleanup.policy=compact")
	r := f.expect(200, "POST /topics/compacted", `{"records":[{"value":1,"partition":0},{"key":1,"value":2,"partition":1}]}`, v2JSON)
	equal(t, r.get("offsets.#.error_code"), "[50002,null]")
	equal(t, r.get("offsets.#.offset"), "[null,0]")
	equal(t, f.expect(40002, "POST /topics/compacted", `{"records":[{"value":1}]}`, v2JSON).get("offsets.0.error_code"), "50002")
	equal(t, f.values("compacted"), "2")
}

func TestRecordsFitATopicWithALowLimit(t *testing.T) {
	f := start(t)
	f.createTopic("small", 1, "max.message.bytes=2000")
	var records, values []string
	for i := range 50 {
		values = append(values, fmt.Sprintf(`{"n":%d,"text":"%0500[1]d"}`, i))
		records = append(records, `{"value":`+values[i]+`}`)
	}
	r := f.expect(200, "POST /topics/small", `{"records":[`+strings.Join(records, ",")+`]}`, v2JSON)
	// A short batch can overtake the rejected one, whose records then stay rejected.
	var written []string
	for i, value := range values {
		if r.get(fmt.Sprintf("offsets.%d.offset", i)) != "" {
			written = append(written, value)
		}
	}
	equal(t, f.values("small"), strings.Join(written, " "))
	equal(t, r.get("offsets.49.offset"), fmt.Sprint(len(written)-1))
}

func TestPostRecordRejectsADecimalInQuotes(t *testing.T) {
	f := start(t)
	const decimal = `{"type":"bytes","logicalType":"decimal","precision":12,"scale":2}`
	f.expect(200, "POST /topics/t", `{"value_schema":`+strconv.Quote(decimal)+`,"records":[{"value":"\u0001"}]}`, v2Avro)
	f.expect(42203, "POST /topics/t/records", `"12.34"`)
	f.expect(200, "POST /topics/t/records", `12.34`)
}

func TestARejectedRecordDoesNotFailThoseOfOtherRequests(t *testing.T) {
	f := start(t)
	f.createTopic("compacted", 1, "cleanup.policy=compact")
	var callers sync.WaitGroup
	for query, status := range map[string]int{"": 400, "raw": 400, "key=a": 200, "key=b": 200, "key=c": 200} {
		callers.Go(func() {
			for range 20 {
				if r := f.call("POST /topics/compacted/records?"+query, "v"); r.StatusCode != status {
					t.Errorf("%s: got %s", query, r.text)
				}
			}
		})
	}
	callers.Wait()
	equal(t, f.expect(200, "GET /topics/compacted/partitions/0/offsets", "").get("end_offset"), "60")
}

func TestATimeoutHasAnUnknownOutcomeAndBlocksNobodyElse(t *testing.T) {
	f := start(t, embedded.WithTopic("other", 1))
	const body = `{"records":[{"value":1}]}`
	f.expect(200, "POST /topics/other/records", "warm")
	fault := f.inject(embedded.Fault{API: "Produce", Topic: "t", Delay: time.Minute, Count: embedded.Unlimited})
	held, ended := f.newRequest("POST /topics/t", strings.NewReader(body), v2JSON), make(chan struct{}, 1)
	go func() {
		if resp, err := http.DefaultClient.Do(held); err == nil {
			resp.Body.Close()
		}
		ended <- struct{}{}
	}()
	waittest.Until(t, "the broker holds the request", func() bool { return fault.Hits() > 0 })
	f.expect(200, "POST /topics/other/records", "not blocked")
	equal(t, len(ended), 0)

	r := f.another(httpproxy.Timing{Delivery: 300 * time.Millisecond}, nil).call("POST /topics/t", body, v2JSON)
	equal(t, r.StatusCode, 500)
	equal(t, r.get("offsets.0.error_code"), "50003")
	contains(t, r.get("message"), "outcome is unknown")
}

func TestALostAcknowledgmentCausesNoDuplicate(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t/records", "a")
	fault := f.inject(embedded.Fault{API: "Produce", Topic: "t", DropResponse: true})
	equal(t, f.expect(200, "POST /topics/t/records", "b").get("offset"), "1")
	equal(t, fault.Hits(), 1)
	equal(t, f.values("t"), "a b")
}

func TestARecordThatWasNotReplicatedIsNoSuccess(t *testing.T) {
	f := start(t)
	f.inject(embedded.Fault{API: "Produce", Topic: "t", Error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", Count: embedded.Unlimited})
	hasty := f.another(httpproxy.Timing{Delivery: 300 * time.Millisecond}, nil)
	contains(t, hasty.expect(50003, "POST /topics/t/records", "a").text, "outcome is unknown")
}

func TestProducingFollowsChangesOfTheTopic(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t/records", "a")
	must(f.admin.UpdatePartitions(t.Context(), 2, "t"))
	f.await("POST /topics/t/records?partition=1", 200)
	must(f.admin.DeleteTopic(t.Context(), "t"))
	f.createTopic("t", 1)
	equal(t, f.expect(200, "POST /topics/t/records", "b").get("offset"), "0")
}

func TestFirstRecordReachesATopicThatWasJustRecreated(t *testing.T) {
	f := start(t)
	f.createTopic("again", 8)
	f.expect(200, "POST /topics/again/records", "a")

	// Unlike createTopic, this does not make the proxy read the new metadata.
	must(f.admin.DeleteTopic(t.Context(), "again"))
	must(f.admin.CreateTopic(t.Context(), 1, -1, nil, "again"))
	f.expect(200, "POST /topics/again/records", "b")
	equal(t, f.values("again"), "b")
}

func (f *fixture) v3Path(topic string) string {
	return "/v3/clusters/" + f.expect(200, "GET /v3/clusters", "").get("data.0.cluster_id") + "/topics/" + topic + "/records"
}

func TestProduceV3(t *testing.T) {
	f := start(t)
	path, schema := "POST "+f.v3Path("t"), strconv.Quote(avroSchema)
	cases := [][2]string{
		{`{"partition_id":0,"headers":[{"name":"h","value":"eA=="},{"name":"n"}],"timestamp":"2026-01-31T12:00:00Z",` +
			`"key":{"type":"STRING","data":"}\""},"value":{"type":"JSON","data":{"a": 1}}}`,
			`"offset":0,"timestamp":"2026-01-31T12:00:00Z","key":{"type":"STRING","size":2},"value":{"type":"JSON","size":7}}`},
		{`{"value":{"data":{"n":0}}}`, `"error_code":422`},
		{`{"value":{"type":"BINARY","data":"aGk="}}`, `"offset":1`},
		{`{"value":{"type":"BINARY","data":1}}`, `"error_code":400`},
		{`{"value":{"type":"AVRO","schema":` + schema + `,"data":{"n":1}}}`, `"subject":"t-value","schema_id":1,"schema_version":1,"size":7`},
		{`{"value":{"schema_id":1,"data":{"n":2}}}`, `"type":"AVRO"`},
		{`{"value":{"schema_version":1,"data":{"n":3}}}`, `"offset":4`},
		{`{"value":{"type":"AVRO","subject_name_strategy":"TOPIC_RECORD_NAME","schema":` + schema + `,"data":{"n":4}}}`, `"subject":"t-Order"`},
		{`{"value":{"subject":"t-Order","data":{"n":5}}}`, `"offset":6`},
		{`{"value":{"schema_id":1,"schema_version":1,"data":{"n":0}}}`, `"error_code":400`},
		{`{"value":{"type":"JSON","subject":"s","data":0}}`, `"error_code":400`},
		{`{"value":{"type":"XML","data":0}}`, `"error_code":400`},
		{`{"partition_id":1}`, `"error_code":40402`},
		{`{"value":}`, `"error_code":400`},
		{`{"valeu":{}}`, `"error_code":422`},
		{`{"value":{"type":"STRING","data":"` + strings.Repeat("x", 40_000) + `"}}`, `"offset":7`},
		{`{"value":{"type":"JS`, `ends in the middle`},
	}
	var body strings.Builder
	for _, c := range cases {
		body.WriteString("\r\n" + c[0])
	}
	lines := strings.Split(strings.TrimSpace(f.expect(200, path, body.String(), v3).text), "\n")
	equal(t, len(lines), len(cases))
	for i, c := range cases {
		contains(t, lines[i], c[1])
	}
	contains(t, f.stream("/topics/t/records").next().data,
		`"timestamp":1769860800000,"key":"}\"","value":{"a":1},"headers":[{"name":"h","value":"x"},{"name":"n","value":null}]`)
	f.expect(42206, path, " ", v3)
	f.expect(400, path, "[{}]", v3)
	f.expect(415, path, "{}", v2JSON)
	f.expect(404, "POST /v3/clusters/other/topics/t/records", "{}", v3)
}

func TestProduceStreamEndsCleanlyAfterAPause(t *testing.T) {
	const write = 200 * time.Millisecond
	f := start(t).another(httpproxy.Timing{Write: write}, nil)
	body, sink := io.Pipe()
	go io.WriteString(sink, "{}")
	resp := must(http.DefaultClient.Do(f.newRequest("POST "+f.v3Path("t"), body, v3)))
	defer resp.Body.Close()
	time.AfterFunc(2*write, func() { sink.Close() })
	contains(t, string(must(io.ReadAll(resp.Body))), `"offset":0`)
}

func TestProduceStreamAnswersEachRecordBeforeTheNext(t *testing.T) {
	f := start(t)
	body, sink := io.Pipe()
	defer sink.Close()
	const record = `{"value":{"type":"STRING","data":"v"}}`
	go io.WriteString(sink, record+record[:10])
	resp := must(http.DefaultClient.Do(f.newRequest("POST "+f.v3Path("t"), body, v3)))
	defer resp.Body.Close()
	in := bufio.NewReader(resp.Body)
	equal(t, gjson.Get(must(in.ReadString('\n')), "offset").Raw, "0")
	must(io.WriteString(sink, record[10:]))
	equal(t, gjson.Get(must(in.ReadString('\n')), "offset").Raw, "1")
}

func TestAnIdleProduceStreamExpires(t *testing.T) {
	f := start(t).another(httpproxy.Timing{IdleUpload: 200 * time.Millisecond}, nil)
	body, sink := io.Pipe()
	defer sink.Close()
	go io.WriteString(sink, "{}")
	resp := must(http.DefaultClient.Do(f.newRequest("POST "+f.v3Path("t"), body, v3)))
	defer resp.Body.Close()
	for in := bufio.NewReader(resp.Body); ; {
		if code := gjson.Get(must(in.ReadString('\n')), "error_code").Raw; code != "200" {
			equal(t, code, "408")
			return
		}
	}
}

func TestOneJSONKeyIsOneKafkaKey(t *testing.T) {
	f := start(t)
	path := "POST " + f.v3Path("t")
	s := f.stream("/topics/t/records?value-deserializer=hex&key-deserializer=hex")
	for sent, stored := range map[string]string{
		`"m\u00fcller"`: `"müller"`, `"R\u0026D"`: `"R&D"`, `"eu\/42"`: `"eu/42"`, `"\u002B1"`: `"+1"`, `"\ud83d\uDE00"`: `"😀"`,
		`"\u0022\u005c\u000a\u001b\u007f"`: `"\"\\\n\u001B` + "\x7f\"", `"\\u00fc\\"`: `"\\u00fc\\"`,
		`"\ud83d"`: `"\uD83D"`, `"\ude00\ud83d\u0041\ud83d\ud83d\ude00"`: `"\uDE00\uD83DA\uD83D😀"`,
		`{"\u007a":1.50,"a":[1E3,-0,12345678901234567890],"a":"\/"}`: `{"z":1.50,"a":[1E3,-0,12345678901234567890],"a":"/"}`,
	} {
		f.expect(200, "POST /topics/t", fmt.Sprintf(`{"records":[{"key":%s,"value":%[1]s}]}`, sent), v2JSON)
		r := f.expect(200, path, fmt.Sprintf(`{"key":{"type":"JSON","data":%s},"value":{"type":"JSON","data":%[1]s}}`, sent), v3)
		equal(t, r.get("error_code"), "200")
		for range 2 {
			e := s.next()
			equal(t, e.get("key"), fmt.Sprintf("% x", stored))
			equal(t, e.get("value"), fmt.Sprintf("% x", sent))
		}
	}
	const escaped = `"m\u00fcller"`
	f.expect(200, "POST /topics/t/records?key="+url.QueryEscape(escaped), "")
	equal(t, s.next().get("key"), fmt.Sprintf("% x", escaped))
}

func TestALoneSurrogateIsNeverReplaced(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t", `{"records":[{"value":"fine"},{"value":"cut \ud83d"}]}`, v2JSON)
	equal(t, f.instance("g").assign("t").do(200, "GET /records", "").get("#.value"), `["fine","cut \ud83d"]`)
	contains(t, f.expect(400, "POST /topics/t", `{"value_schema":"\"string\"","records":[{"value":"\ud83d"}]}`, v2Avro).text, "surrogate")
	contains(t, f.expect(400, "POST /topics/t/records", `"\ud83d"`).text, "surrogate")
	for _, record := range []string{`{"key":{"type":"STRING","data":"\ud83d"}}`, `{"headers":[{"name":"\ud83d"}]}`} {
		r := f.expect(200, "POST "+f.v3Path("t"), record, v3)
		equal(t, r.get("error_code"), "400")
		contains(t, r.text, "surrogate")
	}
}

func TestAByteOrderMarkIsIgnored(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t", "\ufeff"+`{"records":[{"value":1}]}`, v2JSON)
	f.expect(200, "POST "+f.v3Path("t"), "\ufeff"+`{"value":{"type":"JSON","data":2}}`, v3)
	equal(t, f.values("t"), "1 2")
}

func TestAnAvroIntegerMayBeWrittenAsAFraction(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t", `{"value_schema":"\"long\"","records":[{"value":3.0},{"value":1e3},{"value":9007199254740993.0}]}`, v2Avro)
	for _, value := range []string{"3.5", "1e19", "1e-400"} {
		f.expect(42203, "POST /topics/t/records", value)
	}
	equal(t, f.values("t"), "3 1000 9007199254740993")
	f.expect(200, "POST /topics/union", `{"value_schema":"[\"long\",\"double\"]","records":[{"value":3.0},{"value":3}]}`, v2Avro)
	equal(t, f.values("union"), "3.0 3")

	// The branch of a union must not depend on how another field is written.
	const fields = `[{"name":"a","type":["null","int"]},{"name":"u","type":["long","double"]}]`
	schema := strconv.Quote(`{"type":"record","name":"r","fields":` + fields + `}`)
	f.expect(200, "POST /topics/both", `{"value_schema":`+schema+`,"records":[{"value":{"a":1,"u":3.0}},{"value":{"a":1.0,"u":3.0}}]}`, v2Avro)
	equal(t, f.values("both"), `{"a":1,"u":3.0} {"a":1,"u":3.0}`)
}

func TestAdviceNeverBypassesAnotherSchema(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t", `{"key_schema":"\"string\"","value_schema":"\"int\"","records":[{}]}`, v2Avro)
	badKey := f.expect(42203, "POST /topics/t/records?key=alice", "1").text
	contains(t, badKey, "key=%22alice%22")
	badValue := f.expect(42203, "POST /topics/t/records?key=%22alice%22", "one").text
	equal(t, strings.Contains(badKey+badValue, "raw"), false)
	r := f.expect(200, "POST /topics/t/records?key=%22alice%22", "1")
	equal(t, r.get("key_schema_id")+" "+r.get("value_schema_id"), "1 2")
}

func TestNoAPISerializesWithASchemaThatEncrypts(t *testing.T) {
	f := start(t)
	rules := &sr.SchemaRuleSet{DomainRules: []sr.SchemaRule{{Name: "hide", Type: "ENCRYPT", Mode: sr.SchemaRuleModeWriteRead}}}
	registry := must(sr.NewClient(sr.URLs(f.cluster.SchemaRegistryURL())))
	must(registry.CreateSchema(t.Context(), "t-value", sr.Schema{Schema: `"string"`, SchemaRuleSet: rules}))
	must(registry.CreateSchema(t.Context(), "other", sr.Schema{Schema: `"int"`}))

	for _, r := range []response{
		f.expect(42207, "POST /topics/t/records", `"secret"`),
		f.expect(42207, "POST /topics/t/records", `not JSON`),
		f.another(httpproxy.Timing{}, f.withoutRegistry).expect(42207, "POST /topics/t/records", `"secret"`),
		f.expect(42207, "POST /topics/t", `{"value_schema_id":1,"records":[{"value":"secret"}]}`, v2Avro),
		f.expect(42207, "POST /topics/t", `{"value_schema":"\"string\"","records":[{"value":"secret"}]}`, v2Avro),
		f.call("POST "+f.v3Path("t"), `{"value":{"data":"secret"}}`, v3),
		f.expect(42207, "POST /topics/t", `{"records":[{"value":"secret"}]}`, v2JSON),
		f.another(httpproxy.Timing{}, f.withoutRegistry).expect(42207, "POST /topics/t", `{"records":[{"value":"secret"}]}`, v2JSON),
		f.call("POST "+f.v3Path("t"), `{"value":{"type":"JSON","data":"secret"}}`, v3),
		f.call("POST "+f.v3Path("t"), `{"value":{"type":"STRING","data":"secret"}}`, v3),
		f.call("POST "+f.v3Path("t"), `{"value":{"subject":"other","data":1}}`, v3),
	} {
		contains(t, r.text, "ENCRYPT")
		equal(t, strings.Contains(r.text, "raw"), false)
	}
	equal(t, f.expect(200, "GET /topics/t/partitions/0/offsets", "").get("end_offset"), "0")
	f.expect(200, "POST /topics/t/records?key=k&tombstone", "")
	f.expect(200, "POST /topics/t", `{"records":[{"key":"k","value":null}]}`, v2JSON)
	f.expect(200, "POST /topics/t", `{"records":[{"value":"AAAAAAEA"}]}`, "Content-Type: application/vnd.kafka.binary.v2+json")
}

// withoutRegistry gives anonymous callers only a Kafka client.
func (f *fixture) withoutRegistry(o *httpproxy.Options) {
	o.Anonymous = func(context.Context, netip.Addr) (httpproxy.Caller, error) {
		return httpproxy.Caller{Client: f.caller().Client}, nil
	}
}

func TestAProxyWithoutARegistryDoesNotBypassTheTopicsSchema(t *testing.T) {
	f := start(t, embedded.WithTopic("plain", 1))
	f.another(httpproxy.Timing{}, f.withoutRegistry).expect(200, "POST /topics/t/records", "before")
	f.expect(200, "POST /topics/t", `{"value_schema":"\"int\"","records":[{"value":1}]}`, v2Avro)

	blind := f.another(httpproxy.Timing{}, f.withoutRegistry)
	refusal := blind.expect(42207, "POST /topics/t/records", "2").text
	contains(t, refusal, "schema.registry.url")
	contains(t, refusal, "raw=true")
	blind.expect(200, "POST /topics/t/records?raw", "3")
	blind.expect(200, "POST /topics/t/records?key=k&tombstone", "")
	blind.expect(200, "POST /topics/plain/records", "4")

	f.inject(embedded.Fault{API: "Fetch", Error: "TOPIC_AUTHORIZATION_FAILED"})
	f.another(httpproxy.Timing{}, f.withoutRegistry).expect(42207, "POST /topics/t/records", "5")
}
