//go:build integration

package compat

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func subscribe(t *testing.T, address string, args ...string) {
	t.Helper()
	args = append([]string{"--bootstrap-server", address, "--alter"}, args...)
	if r := harness.BrolgaTools().Run(t, "", "kafka-client-metrics", args...); r.Code != 0 {
		t.Fatalf("kafka-client-metrics failed: %+v", r)
	}
}

func getSubscriptions(c *rawConn, id wire.UUID) *wire.GetTelemetrySubscriptionsResponse {
	c.t.Helper()
	return callRaw[wire.GetTelemetrySubscriptionsResponse](c, &wire.GetTelemetrySubscriptionsRequest{ClientInstanceId: id}, 0)
}

// awaitSubscription returns the subscription of a new client instance, once it requests the given metrics.
func awaitSubscription(c *rawConn, metrics ...string) (sub *wire.GetTelemetrySubscriptionsResponse) {
	c.t.Helper()
	waittest.Eventually(c.t, func() error {
		if sub = getSubscriptions(c, wire.UUID{}); !slices.Equal(slices.Sorted(slices.Values(sub.RequestedMetrics)), metrics) {
			return fmt.Errorf("got the subscription %+v, want the metrics %q", sub, metrics)
		}
		return nil
	})
	return sub
}

func pushTelemetry(c *rawConn, sub *wire.GetTelemetrySubscriptionsResponse, change func(*wire.PushTelemetryRequest)) wire.ErrorCode {
	c.t.Helper()
	req := &wire.PushTelemetryRequest{ClientInstanceId: sub.ClientInstanceId, SubscriptionId: sub.SubscriptionId}
	if change != nil {
		change(req)
	}
	return callRaw[wire.PushTelemetryResponse](c, req, 0).ErrorCode
}

// TestTelemetryProtocol checks the responses and errors of GetTelemetrySubscriptions and PushTelemetry.
func TestTelemetryProtocol(t *testing.T) {
	t.Parallel()
	settings := []string{"telemetry.max.bytes=1000"}
	var codecs []int8
	if harness.Kafka() {
		codecs = []int8{4, 3, 1, 2}
		settings = append(settings, "metric.reporters=TelemetryPlugin")
	}
	b := harness.Start(t, settings...)
	c := dialRaw(t, b.Address)

	idle := getSubscriptions(c, wire.UUID{})
	expectCode(t, "without a subscription", idle.ErrorCode, wire.None)
	if idle.ClientInstanceId.IsZero() {
		t.Error("no client instance ID was assigned")
	}
	if len(idle.RequestedMetrics) > 0 {
		t.Errorf("without a subscription, the metrics %q are requested, want none", idle.RequestedMetrics)
	}
	if idle.PushIntervalMs != 300_000 {
		t.Errorf("without a subscription, the interval is %d ms, want 300000", idle.PushIntervalMs)
	}
	if !idle.DeltaTemporality {
		t.Error("the temporality is cumulative, want delta")
	}
	if idle.TelemetryMaxBytes != 1000 {
		t.Errorf("a push may have %d bytes, want 1000", idle.TelemetryMaxBytes)
	}
	if !slices.Equal(idle.AcceptedCompressionTypes, codecs) {
		t.Errorf("the accepted codecs are %v, want %v", idle.AcceptedCompressionTypes, codecs)
	}
	again := getSubscriptions(c, idle.ClientInstanceId)
	expectCode(t, "within the interval", again.ErrorCode, wire.ThrottlingQuotaExceeded)
	if !again.ClientInstanceId.IsZero() {
		t.Errorf("the throttled response has the client instance ID %v, want none", again.ClientInstanceId)
	}
	if again.PushIntervalMs != 0 {
		t.Errorf("the throttled response has an interval of %d ms, want 0", again.PushIntervalMs)
	}
	expectCode(t, "push without a subscription", pushTelemetry(c, idle, nil), wire.None)

	subscribe(t, b.Address, "--name", "partial-match", "--metrics", "no", "--interval", "100", "--match", "client_id=ra")
	subscribe(t, b.Address, "--name", "one-of-two", "--metrics", "no", "--match", "client_id=raw,client_source_address=10.*")
	subscribe(t, b.Address, "--name", "everyone", "--metrics", "a,b", "--interval", "3600000")
	if sub := awaitSubscription(c, "a", "b"); sub.PushIntervalMs != 300_000 {
		t.Errorf("got an interval of %d ms, want at most the default", sub.PushIntervalMs)
	}
	subscribe(t, b.Address, "--name", "matching", "--metrics", "b,c", "--interval", "200000",
		"--match", `client_id = r.w,client_source_address=127\.0\.0\.1,client_software_name=unknown`)
	fresh := func() *wire.GetTelemetrySubscriptionsResponse { return awaitSubscription(c, "a", "b", "c") }
	sub := fresh()
	if sub.PushIntervalMs != 200_000 {
		t.Errorf("got an interval of %d ms, want the shortest of the matching subscriptions", sub.PushIntervalMs)
	}
	expectCode(t, "push for an outdated subscription", pushTelemetry(c, idle, nil), wire.UnknownSubscriptionId)
	expectCode(t, "get after that error", getSubscriptions(c, idle.ClientInstanceId).ErrorCode, wire.None)

	terminating := func(r *wire.PushTelemetryRequest) { r.Terminating = true }
	expectCode(t, "first push", pushTelemetry(c, sub, nil), wire.None)
	expectCode(t, "early push", pushTelemetry(c, sub, nil), wire.ThrottlingQuotaExceeded)
	expectCode(t, "early get", getSubscriptions(c, sub.ClientInstanceId).ErrorCode, wire.ThrottlingQuotaExceeded)
	expectCode(t, "terminating push", pushTelemetry(c, sub, terminating), wire.None)
	expectCode(t, "push after termination", pushTelemetry(c, sub, terminating), wire.InvalidRequest)
	checkInvalidPushes(t, c, fresh)

	subscribe(t, b.Address, "--name", "all", "--metrics", "x,*")
	awaitSubscription(c, "*")
	other := dialRaw(t, b.Address)
	sub = awaitSubscription(other, "*")
	other.Close()
	waittest.Within(t, 30*time.Second, func() error { // a client that reconnects need not wait for its interval
		if code := getSubscriptions(c, sub.ClientInstanceId).ErrorCode; code != wire.None {
			return code
		}
		return nil
	})
}

func checkInvalidPushes(t *testing.T, c *rawConn, fresh func() *wire.GetTelemetrySubscriptionsResponse) {
	var bomb bytes.Buffer
	w := gzip.NewWriter(&bomb)
	_, _ = w.Write(bytes.Repeat([]byte{0x0a, 0}, 501))
	w.Close()
	type request = wire.PushTelemetryRequest
	tooLargeDecompressed := wire.TelemetryTooLarge
	if harness.Kafka() { // 4.4 predates KAFKA-21076
		tooLargeDecompressed = wire.InvalidRecord
	}
	for name, tc := range map[string]struct {
		change     func(*request)
		push, next wire.ErrorCode // next is the result of an immediate GetTelemetrySubscriptions
	}{
		"zero ID":             {func(r *request) { r.ClientInstanceId = wire.UUID{} }, wire.InvalidRequest, wire.ThrottlingQuotaExceeded},
		"reserved ID":         {func(r *request) { r.ClientInstanceId = wire.UUID{15: 1} }, wire.InvalidRequest, wire.ThrottlingQuotaExceeded},
		"wrong subscription":  {func(r *request) { r.SubscriptionId++ }, wire.UnknownSubscriptionId, wire.None},
		"unknown compression": {func(r *request) { r.CompressionType = 5 }, wire.UnsupportedCompressionType, wire.None},
		"negative codec":      {func(r *request) { r.CompressionType = -1 }, wire.UnsupportedCompressionType, wire.None},
		"too large":           {func(r *request) { r.Metrics = make([]byte, 1001) }, wire.TelemetryTooLarge, wire.ThrottlingQuotaExceeded},
		"too large when decompressed": {
			func(r *request) { r.CompressionType, r.Metrics = 1, bomb.Bytes() }, tooLargeDecompressed, wire.ThrottlingQuotaExceeded,
		},
		"not compressed": {
			func(r *request) { r.CompressionType, r.Metrics = 1, []byte("garbage") }, wire.InvalidRecord, wire.ThrottlingQuotaExceeded,
		},
	} {
		sub := fresh()
		expectCode(t, name, pushTelemetry(c, sub, tc.change), tc.push)
		expectCode(t, "get after "+name, getSubscriptions(c, sub.ClientInstanceId).ErrorCode, tc.next)
	}
}

// TestClientMetricsAreExposed checks that the metrics of real clients reach /metrics, with the broker's labels.
func TestClientMetricsAreExposed(t *testing.T) {
	harness.NotInProfile(t, "it scrapes one broker, and a client may push to any")
	if harness.Kafka() {
		t.Skip("Apache Kafka passes client metrics to a plug-in")
	}
	t.Parallel()
	url := "http://127.0.0.1:" + strconv.Itoa(harness.FreePort(t))
	b := harness.Start(t, "metrics.listener="+url)
	harness.CreateTopic(t, b.Address, "t", 1)
	subscribe(t, b.Address, "--name", "all", "--metrics", "*", "--interval", "500", "--match", "client_id=app-.*")
	harness.Join(t, harness.Java(), b.Address, "java", []string{"t"}, "client.id=app-java")
	harness.Join(t, harness.Librdkafka(), b.Address, "c", []string{"t"}, "client.id=app-c")
	const identity = `client_instance_id="[\w-]{22}",client_software_name="%s",[^}]*principal="User:ANONYMOUS"`
	java, c := `\{client_id="app-java",`+fmt.Sprintf(identity, "apache-kafka-java"), `\{client_id="app-c",`+fmt.Sprintf(identity, "[a-z-]+")
	waittest.Eventually(t, func() error {
		resp, err := http.Get(url + "/metrics")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		for _, want := range []string{
			`# TYPE org_apache_kafka_consumer_connection_creation_total counter`,
			`org_apache_kafka_consumer_connection_creation_total` + java + `[^}]*\} [1-9]`,
			`org_apache_kafka_consumer_coordinator_assigned_partitions` + java + `[^}]*group_id="java"[^}]*\} 1\n`,
			// librdkafka counts only the connections that it opens after receiving its subscription, and there may be none.
			`org_apache_kafka_consumer_connection_creation_total` + c + `[^}]*\} \d+\n`,
			`org_apache_kafka_consumer_coordinator_assigned_partitions` + c + `[^}]*group_id="c"[^}]*\} 1\n`,
			`brolga_client_telemetry_dropped_points_total 0\n`,
		} {
			if !regexp.MustCompile(want).Match(text) {
				return fmt.Errorf("/metrics does not match %s:\n%s", want, regexp.MustCompile(`(?m)^.*(telemetry|assigned).*\n`).FindAll(text, -1))
			}
		}
		return nil
	})
}
