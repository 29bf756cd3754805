package httpproxy_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

const (
	manual     = `"auto.commit.enable":"false"`
	partition0 = `{"partitions":[{"topic":"t","partition":0}]}`
)

// consumer is a consumer instance.
type consumer struct {
	*fixture
	path string
}

// instance creates an instance that reads JSON from the earliest offset, unless the settings say otherwise.
func (f *fixture) instance(group string, settings ...string) consumer {
	f.t.Helper()
	all := append([]string{`"format":"json"`, `"auto.offset.reset":"earliest"`}, settings...)
	r := f.expect(200, "POST /consumers/"+group, "{"+strings.Join(all, ",")+"}", v2)
	return consumer{f, strings.TrimPrefix(r.get("base_uri"), f.url)}
}

func (c consumer) do(code int, request, body string) response {
	c.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	return c.expect(code, method+" "+c.path+path, body, v2)
}

func (c consumer) assign(topic string) consumer {
	c.do(204, "POST /assignments", `{"partitions":[{"topic":"`+topic+`","partition":0}]}`)
	return c
}

func (c consumer) subscribe(topic string) consumer {
	c.do(204, "POST /subscription", `{"topics":["`+topic+`"]}`)
	return c
}

// poll returns the values of one response.
func (c consumer) poll(query string) string {
	c.t.Helper()
	var values []string
	for _, value := range gjson.Get(c.do(200, "GET /records?"+query, "").text, "#.value").Array() {
		values = append(values, value.String())
	}
	return strings.Join(values, " ")
}

// next returns the values of the next response that has any.
func (c consumer) next(query string) (values string) {
	c.t.Helper()
	waittest.Until(c.t, "records arrive", func() bool {
		values = c.poll(query)
		return values != ""
	})
	return values
}

func (f *fixture) committed(group string) int64 {
	if o, ok := must(f.admin.FetchOffsets(f.t.Context(), group)).Lookup("t", 0); ok {
		return o.At
	}
	return -1
}

func TestConsumerInstance(t *testing.T) {
	f := start(t)
	f.write("t", 0, "1", "2", "3")
	c := f.instance("g", `"name":"a b"`, `"format":"binary"`, manual)
	equal(t, c.path, "/consumers/g/instances/a%20b")
	f.expect(40902, "POST /consumers/g", `{"name":"a b"}`, v2)
	equal(t, c.poll("timeout=0"), "")
	c.do(40903, "POST /positions/beginning", partition0)
	c.subscribe("t")
	equal(t, c.do(200, "GET /subscription", "").get("topics"), `["t"]`)
	c.do(40903, "POST /assignments", partition0)
	c.do(40903, "POST /subscription", `{"topic_pattern":"t"}`)
	f.expect(40601, "GET "+c.path+"/records", "", "Accept: application/vnd.kafka.json.v2+json")
	equal(t, c.next(""), "MQ== Mg== Mw==")
	equal(t, strings.TrimSpace(c.do(200, "GET /assignments", "").text), partition0)
	equal(t, c.do(200, "GET /offsets", partition0).get("offsets"), "[]")
	c.do(200, "POST /offsets", "")
	equal(t, f.committed("g"), 3)
	c.do(200, "POST /offsets", `{"offsets":[{"topic":"t","partition":0,"offset":0,"metadata":"m"}]}`)
	equal(t, c.do(200, "GET /offsets", partition0).get("offsets"), `[{"topic":"t","partition":0,"offset":1,"metadata":"m"}]`)
	c.do(40402, "POST /offsets", `{"offsets":[{"topic":"t","partition":5,"offset":0}]}`)

	c.do(204, "POST /positions", `{"offsets":[{"topic":"t","partition":0,"offset":2}]}`)
	equal(t, c.poll(""), "Mw==")
	c.do(204, "POST /positions", `{"timestamps":[{"topic":"t","partition":0,"timestamp":"2001-01-01T00:00:00Z"}]}`)
	equal(t, c.poll("max_bytes=1"), "MQ==")
	c.do(204, "POST /positions/end", partition0)
	equal(t, c.poll("timeout=0"), "")
	c.do(204, "POST /positions/beginning", `{"partitions":[]}`)
	equal(t, c.poll("max_bytes=2"), "MQ== Mg==")

	c.do(204, "DELETE /subscription", "")
	equal(t, c.do(200, "GET /assignments", "").get("partitions"), "[]")
	c.do(40402, "POST /assignments", `{"partitions":[{"topic":"t","partition":1}]}`)
	equal(t, c.assign("t").poll(""), "Mg== Mw==")
	c.do(40903, "POST /subscription", `{"topics":["t"]}`)
	f.expect(405, "HEAD "+c.path+"/records", "")
	c.do(204, "DELETE ", "")
	c.do(40403, "GET /records", "")
	equal(t, f.committed("g"), 1)
}

func TestInvalidConsumerRequests(t *testing.T) {
	f := start(t)
	for body, code := range map[string]int{
		`{"format":"xml"}`: 42204, `{"auto.offset.reset":"smallest"}`: 42204, `{"auto.commit.enable":"no"}`: 42204, `{"name":".."}`: 42204,
		`{"fetch.min.bytes":-2}`: 40001, `{"nmae":"a"}`: 422, `{"name":1}`: 422, `{`: 400,
	} {
		f.expect(code, "POST /consumers/g", body, v2)
	}
	f.expect(415, "POST /consumers/g", "{}", "Content-Type: text/plain")
	f.expect(200, "POST /consumers/g", "")
	c := f.instance("g", `"auto.commit.enable":false`, `"fetch.min.bytes":"1"`)
	for _, request := range [][2]string{
		{"/subscription", `{}`}, {"/subscription", `{"topic_pattern":"("}`}, {"/subscription", `{"topics":[""]}`}, {"/assignments", ``},
		{"/offsets", `{"offsets":[{"topic":"t","partition":0}]}`}, {"/positions", `{"offsets":[{"topic":"t","offset":-1}]}`},
		{"/positions", `{}`},
	} {
		c.do(422, "POST "+request[0], request[1])
	}
	c.do(400, "GET /records?timeout=soon", "")
}

func TestOnlyReturnedRecordsAreCommitted(t *testing.T) {
	f := start(t)
	f.write("t", 0, "10", "11", "12", "not JSON", "14")
	c := f.instance("g").subscribe("t")
	equal(t, c.next("max_bytes=1"), "10")
	c.do(204, "DELETE ", "")
	equal(t, f.committed("g"), 1)

	c = f.instance("g").assign("t")
	equal(t, c.poll(""), "11 12")
	for range 2 {
		contains(t, c.do(50002, "GET /records", "").text, "offset 3 of partition 0")
	}
	c.do(200, "POST /offsets", "")
	equal(t, f.committed("g"), 3)
	c.do(204, "POST /positions", `{"offsets":[{"topic":"t","partition":0,"offset":4}]}`)
	equal(t, c.poll(""), "14")
}

func TestRecordsForAClientThatHasLeftAreKept(t *testing.T) {
	f := start(t)
	c := f.instance("g", `"consumer.request.timeout.ms":60000`).assign("t")
	equal(t, c.poll("timeout=0"), "")
	f.write("t", 0, "1")
	fault := f.inject(embedded.Fault{API: "Fetch", Topic: "t", Delay: time.Second})
	ctx, cancel := context.WithCancel(t.Context())
	go http.DefaultClient.Do(f.newRequest("GET "+c.path+"/records", nil).WithContext(ctx)) //nolint:bodyclose // it is canceled
	waittest.Until(t, "the broker holds the fetch", func() bool { return fault.Hits() == 1 })
	cancel()
	equal(t, c.poll(""), "1")
}

func TestConsumerSaysThatRecordsWereLost(t *testing.T) {
	f := start(t)
	f.write("t", 0, "1", "2", "3")
	c := f.instance("g").assign("t")
	equal(t, c.poll("max_bytes=1"), "1")
	f.deleteRecords("t", 2)
	contains(t, c.do(50002, "GET /records", "").text, "offsets 1 to 1")
	equal(t, c.poll(""), "3")
	must(f.admin.DeleteTopic(t.Context(), "t"))
	f.createTopic("t", 1)
	f.write("t", 0, "4", "5", "6", "7")
	contains(t, c.do(50002, "GET /records", "").text, "re-created")
	equal(t, c.poll(""), "4 5 6 7")
}

func TestOffsetReset(t *testing.T) {
	f := start(t)
	f.write("t", 0, "1")
	f.instance("none", `"auto.offset.reset":"none"`).assign("t").do(50002, "GET /records", "")
	c := f.instance("latest", `"auto.offset.reset":"latest"`, `"fetch.min.bytes":2`, `"consumer.request.timeout.ms":60000`).assign("t")
	equal(t, c.poll("timeout=0"), "")
	f.write("t", 0, "2")
	go f.write("t", 0, "3")
	equal(t, c.poll(""), "2 3")
}

func TestARebalanceWaitsForTheCommit(t *testing.T) {
	f := start(t, embedded.WithTopic("two", 2))
	f.write("two", 0, "1")
	f.write("two", 1, "2")
	first := f.instance("g", manual).subscribe("two")
	equal(t, sorted(first.next("")), "1 2")
	second := f.another(httpproxy.Timing{}, nil).instance("g", manual)
	second.do(204, "POST /subscription", `{"topic_pattern":"tw."}`)
	waittest.Until(t, "the group rebalances", func() bool {
		return must(f.admin.DescribeGroups(t.Context(), "g"))["g"].State == "PreparingRebalance"
	})
	for range 8 { // longer than a heartbeat
		equal(t, second.poll(""), "")
	}
	first.do(200, "POST /offsets", "")
	for _, c := range []consumer{first, second} {
		waittest.Until(t, "each has a partition", func() bool { return c.do(200, "GET /assignments", "").get("partitions.#") == "1" })
	}
	equal(t, second.do(200, "GET /subscription", "").get("topics"), `["two"]`)
	f.write("two", 0, "3")
	f.write("two", 1, "4")
	equal(t, sorted(first.next("")+" "+second.next("")), "3 4")
}

func TestAnIdleInstanceExpiresAndLeavesItsGroup(t *testing.T) {
	f := start(t).another(httpproxy.Timing{}, func(o *httpproxy.Options) { o.InstanceTimeout = time.Hour })
	f.write("t", 0, "1")
	c := f.instance("g").subscribe("t")
	equal(t, c.next(""), "1")
	f.proxy.AgeInstances(30 * time.Minute)
	f.proxy.CheckInstances()
	c.do(200, "GET /subscription", "")
	waittest.Until(t, "the instance has expired", func() bool {
		f.proxy.AgeInstances(time.Hour) // again, because the last request may have ended after its response
		return f.proxy.Counts().Instances == 0
	})
	c.do(40403, "GET /records", "")
	equal(t, must(f.admin.DescribeGroups(t.Context(), "g"))["g"].State, "Empty")
	equal(t, f.committed("g"), 1)
}

func TestAConsumerLearnsThatItCannotJoin(t *testing.T) {
	f := start(t)
	f.inject(embedded.Fault{API: "JoinGroup", Group: "g", Error: "GROUP_AUTHORIZATION_FAILED", Count: embedded.Unlimited})
	c := f.instance("g").subscribe("t")
	f.await(fmt.Sprint("GET ", c.path, "/records"), 403)
}

func TestAConsumerThatAwaitsItsTopicReceivesTheFirstRecords(t *testing.T) {
	f := start(t)
	f.write("t", 0, "0")
	const latest = `"auto.offset.reset":"latest"`
	both := f.instance("both", latest)
	both.do(204, "POST /subscription", `{"topics":["t","new"]}`)
	waittest.Until(t, "t is assigned", func() bool { return both.do(200, "GET /assignments", "").get("partitions.#") == "1" })
	consumers := []consumer{both, f.instance("subscribed", latest).subscribe("new"), f.instance("assigned", latest).assign("new")}
	for _, c := range consumers {
		equal(t, c.poll("timeout=0"), "")
	}
	f.expect(200, "POST /topics/new", `{"records":[{"value":1},{"value":2}]}`, v2JSON)
	for _, c := range consumers {
		equal(t, c.next(""), "1 2")
	}
	equal(t, f.instance("late", latest).assign("new").poll(""), "")
}

func TestCommitsAndSeeksAcceptNumbersInQuotes(t *testing.T) {
	f := start(t)
	f.write("t", 0, "1", "2", "3")
	c := f.instance("g", manual)
	c.do(204, "POST /assignments", `{"partitions":[{"topic":"t","partition":"0"}]}`)
	c.do(200, "POST /offsets", `{"offsets":[{"topic":"t","partition":"0","offset":"0"}]}`)
	equal(t, f.committed("g"), 1)
	c.do(204, "POST /positions", `{"offsets":[{"topic":"t","partition":"0","offset":"2"}]}`)
	equal(t, c.poll(""), "3")
	for _, fields := range []string{
		`"offset":""`, `"offset":"null"`, `"offset":null`, `"offset":"1.5"`, `"offset":0,"partition":"4294967296"`,
	} {
		c.do(422, "POST /offsets", `{"offsets":[{"topic":"t",`+fields+`}]}`)
	}
}
