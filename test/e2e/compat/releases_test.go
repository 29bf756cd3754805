//go:build integration

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestClientReleases runs earlier releases against a broker with its defaults, and then with the subscription from
// docs/operate/monitoring.md, of which a consumer has no metrics.
func TestClientReleases(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	for _, client := range harness.Releases(t) {
		t.Run(client.Name(), func(t *testing.T) {
			t.Parallel()
			url := fmt.Sprint("http://127.0.0.1:", harness.FreePort(t))
			b := harness.Start(t, "metrics.listener="+url)
			var targets []harness.Target
			var want []string
			for _, codec := range harness.Codecs() {
				targets = append(targets, harness.Target{Topic: "in", Codec: codec})
				want = append(want, "a", strings.Repeat("b", 1000))
			}
			harness.CreateTopic(t, b.Address, "in", 1)
			harness.CreateTopic(t, b.Address, "out", 1)
			harness.Send(t, client, b.Address, targets, harness.Lines(want[:2]...), "enable.idempotence=true")
			client.Transform(t, b.Address, harness.Transformation{Count: len(want), Group: "copy", From: "in", To: "out", TransactionalID: "copy"})
			got := harness.Values(client.Consume(t, b.Address, "g", []string{"out"}, len(want), "isolation.level=read_committed"))
			if !slices.Equal(got, want) {
				t.Errorf("got %.10q, want %.10q", got, want)
			}
			if harness.Kafka() || harness.Nodes() > 1 { // the rest scrapes one broker, and a client may push to any
				return
			}
			if n := harness.Scrape(t, url).Sum("kafka_network_requestmetrics_requests_total", "Telemetry"); n > 0 {
				t.Errorf("%v telemetry requests without a subscription", n)
			}

			subscribe(t, b.Address, "--name", "producers", "--metrics", "org.apache.kafka.producer.", "--interval", "200",
				"--match", "client_id=orders-.*")
			member := harness.Join(t, client, b.Address, "subscribed", []string{"in"}, "client.id=orders-1")
			pushes := !strings.HasPrefix(client.Name(), "librdkafka-2.3.")
			waittest.Eventually(t, func() error {
				n := harness.Scrape(t, url).Sum("brolga_client_telemetry_pushes_total")
				if read := len(member.Records(t)); read < len(want) || (pushes && n < 2) {
					return fmt.Errorf("%d records and %v pushes", read, n)
				}
				return nil
			})
			member.Leave(t)
		})
	}
}
