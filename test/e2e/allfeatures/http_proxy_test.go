//go:build integration

package allfeatures

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// proxyCall sends a request such as "GET /topics" to the HTTP proxy as the profile's user, and returns the body of a successful response.
func (c *cluster) proxyCall(request, body string) string {
	c.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(c.t.Context(), method, c.proxy+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	req.SetBasicAuth("app", "app")
	req.Header.Set("Content-Type", "application/json")
	resp, err := (&http.Client{Timeout: 2 * time.Minute}).Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= http.StatusMultipleChoices {
		c.t.Fatalf("%s: %d %s: %v", request, resp.StatusCode, text, err)
	}
	return string(text)
}

// The records are remote, and more than the user's fetch quota allows at once, so brokers often respond without any.
func TestHTTPProxyReadsEveryRecord(t *testing.T) {
	t.Parallel()
	const records = 400
	c := start(t, records)
	check := func(text string) {
		t.Helper()
		for i := range records {
			if n := strings.Count(text, fmt.Sprintf(`"offset":%d,`, i)) + strings.Count(text, fmt.Sprintf(`"offset":%d}`, i)); n != 1 {
				t.Fatalf("offset %d was returned %d times", i, n)
			}
		}
	}
	check(c.proxyCall("GET /topics/t/records?follow=false", ""))

	const instance = " /consumers/g/instances/c"
	c.proxyCall("POST /consumers/g", `{"name":"c","auto.offset.reset":"earliest"}`)
	c.proxyCall("POST"+instance+"/subscription", `{"topics":["t"]}`)
	polled := ""
	waittest.Until(t, "the last record has arrived", func() bool {
		polled += c.proxyCall("GET"+instance+"/records", "")
		return strings.Contains(polled, fmt.Sprintf(`"offset":%d}`, records-1))
	})
	check(polled)
	c.proxyCall("POST"+instance+"/offsets", "")
	c.proxyCall("DELETE"+instance, "")

	if text := c.proxyCall("POST /topics/copy/records", "hello"); !strings.Contains(text, `"offset":0`) {
		t.Fatal(text)
	}
	if text := c.proxyCall("GET /topics/copy/records?follow=false", ""); !strings.Contains(text, `"value":"hello"`) {
		t.Fatal(text)
	}
}
