package httpproxy_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

// TestMain fails a complete run in which some route has not been checked against its description.
func TestMain(m *testing.M) {
	code := m.Run()
	filtered := slices.ContainsFunc([]string{"run", "skip", "list", "fuzz"}, func(name string) bool {
		return flag.Lookup("test."+name).Value.String() != ""
	})
	for _, route := range httpproxy.Routes() {
		if code == 0 && !filtered && !description().succeeded[route] {
			fmt.Println("FAIL: no test has a successful request for", route)
			code = 1
		}
	}
	os.Exit(code)
}

func TestDescriptionHasEveryRoute(t *testing.T) {
	equal(t, fmt.Sprint(description().routes()), fmt.Sprint(slices.Sorted(slices.Values(httpproxy.Routes()))))
}

func TestMetadata(t *testing.T) {
	f := start(t)
	f.write("t", 0, "a", "b", "c")
	f.deleteRecords("t", 1)
	const partition = `{"partition":0,"leader":1,"replicas":[{"broker":1,"leader":true,"in_sync":true}]}`
	for request, want := range map[string]string{
		"GET /": `{}`, "POST /": `{}`, "GET /brokers": `{"brokers":[1]}`, "GET /topics": `["t"]`, "GET /topics/": `["t"]`,
		"GET /topics/t/partitions": "[" + partition + "]", "GET /topics/t/partitions/0": partition,
		"GET /topics/t/partitions/0/offsets": `{"beginning_offset":1,"end_offset":3}`,
	} {
		r := f.expect(200, request, "")
		equal(t, strings.TrimSpace(r.text), want)
		equal(t, r.Header.Get("Content-Type"), "application/vnd.kafka.v2+json")
	}
	equal(t, f.expect(200, "GET /topics/t", "").get(`configs.cleanup\.policy`), "delete")
	equal(t, f.expect(200, "GET /openapi.json", "").get("openapi"), "3.1.0")
	for request, code := range map[string]int{
		"GET /topics/none": 40401, "GET /topics/none/partitions": 40401, "GET /topics/a%20b": 40401, "GET /topics/t/partitions/1": 40402,
		"GET /topics/t/partitions/-1/offsets": 40402, "GET /nothing": 404, "PUT /topics/t": 405, "GET /v3/clusters/other": 404,
		"HEAD /topics/t": 200, "HEAD /topics/t/records": 405,
	} {
		f.expect(code, request, "")
	}
	equal(t, strings.TrimSpace(f.expect(200, "GET /topics", "").text), `["t"]`) // describing creates nothing

	id := f.expect(200, "GET /v3/clusters", "").get("data.0.cluster_id")
	equal(t, id, must(f.admin.BrokerMetadata(t.Context())).Cluster)
	equal(t, f.expect(200, "GET /v3/clusters/"+id, "").get("metadata.self"), f.url+"/v3/clusters/"+id)
	contains(t, f.expect(501, "POST /v3/clusters/"+id+"/topics", "{}", v3).text, "administrative endpoints")
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("got %.1000s, want it to contain %s", text, part)
	}
}
