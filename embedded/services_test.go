package embedded_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

func TestSchemaRegistryFaults(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithSchemaRegistry())
	// call returns the response's status and body, or the error.
	call := func(method, path string) string {
		req, _ := http.NewRequestWithContext(t.Context(), method, c.SchemaRegistryURL()+path, strings.NewReader(`{"schema":"\"int\""}`))
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err.Error()
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		return resp.Status + " " + string(body)
	}
	want := func(got, text string) {
		t.Helper()
		if !strings.Contains(got, text) {
			t.Errorf("got %s, want %s", got, text)
		}
	}
	inject(t, c, embedded.Fault{API: "SchemaRegistry", Error: "503"})
	want(call("POST", "/subjects/rejected/versions"), `503 Service Unavailable {"error_code":503`)
	inject(t, c, embedded.Fault{API: "SchemaRegistry", DropResponse: true})
	want(call("POST", "/subjects/dropped/versions"), "EOF")

	delay := inject(t, c, embedded.Fault{API: "SchemaRegistry", Delay: 5 * time.Minute})
	delayed := make(chan string)
	go func() { delayed <- call("POST", "/subjects/delayed/versions") }()
	awaitHit(t, delay)
	want(call("GET", "/subjects"), `["dropped"]`)
	delay.Remove()
	want(<-delayed, "200 OK")

	delay = inject(t, c, embedded.Fault{API: "SchemaRegistry", Delay: 5 * time.Minute})
	ctx, giveUp := context.WithCancel(t.Context())
	url := c.SchemaRegistryURL() + "/subjects/late/versions"
	req, _ := http.NewRequestWithContext(ctx, "POST", url, strings.NewReader(`{"schema":"\"int\""}`))
	req.Header.Set("Content-Type", "application/json")
	go func() {
		if resp, err := http.DefaultClient.Do(req); err == nil {
			resp.Body.Close()
		}
		delayed <- ""
	}()
	awaitHit(t, delay)
	giveUp()
	<-delayed
	delay.Remove()
	waittest.Until(t, "the abandoned registration", func() bool { return strings.Contains(call("GET", "/subjects"), "late") })

	for text, f := range map[string]embedded.Fault{
		"HTTP status": {Error: "NOT_ENOUGH_REPLICAS"}, "from 400": {Error: "200"},
		"by topic": {Error: "500", Topic: "t"}, "by client ID": {Error: "500", ClientID: "a"},
	} {
		f.API = "SchemaRegistry"
		if _, err := c.Inject(f); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%+v: %v, want %s", f, err, text)
		}
	}
}

func TestProductionTopicWorksWithOneNode(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithMaxReplicationFactor(1), embedded.WithConfig("default.replication.factor", "3"),
		embedded.WithConfig("offsets.topic.replication.factor", "3"),
		embedded.WithConfiguredTopic("t", 1, map[string]string{"min.insync.replicas": "2"}))
	produce(t, c, "a")
	admin := kadm.NewClient(newClient(t, c.Addrs()))
	check(t, admin.CommitAllOffsets(limit(t), "g", kadm.OffsetsList{{Topic: "t", At: 1}}.Offsets()))
	described, err := admin.DescribeTopicConfigs(limit(t), "t")
	check(t, err)
	for _, config := range described[0].Configs {
		if config.Key == "min.insync.replicas" && config.MaybeValue() != "2" {
			t.Errorf("min.insync.replicas = %s", config.MaybeValue())
		}
	}
}
