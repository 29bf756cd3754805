//go:build integration

package console

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestJobsTab finds two stuck customers, skips the jobs of one and retries those of the other, while brolga work runs.
func TestJobsTab(t *testing.T) {
	harness.NotInProfile(t, "a leader change would forget why the jobs have failed")
	if harness.Kafka() {
		t.Skip("Kafka cannot list jobs")
	}
	t.Parallel()
	w := newWorld(t)
	harness.CreateTopic(t, w.broker.Address, "jobs", 1)
	client := harness.NewFranz(t, w.broker.Address, kgo.DefaultProduceTopic("jobs"))
	setGroup(t, client, "workers", "share.auto.offset.reset=earliest", "share.delivery.order=key",
		"share.retry.backoff.ms=3600000", "share.retry.backoff.max.ms=3600000")
	for _, job := range [][2]string{
		{"<b>acme</b>", "malformed"}, {"globex", "flaky"}, {"initech", "fine"}, {"<b>acme</b>", "fine"}, {"<b>acme</b>", "fine"},
		{"globex", "fine"},
	} {
		if err := client.ProduceSync(t.Context(), kgo.KeyStringRecord(job[0], job[1])).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}

	var flaked atomic.Bool
	handler := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if job := string(body); strings.Contains(job, "malformed") || (strings.Contains(job, "flaky") && !flaked.Swap(true)) {
			response.WriteHeader(http.StatusInternalServerError)
		}
	}))
	t.Cleanup(handler.Close)
	harness.BrolgaTools().Start(t, "brolga", "work", "workers", "jobs", "-b", w.broker.Address, "--post", handler.URL)
	runBrowser(t, "jobs.test.mjs", w.env()...)
}
