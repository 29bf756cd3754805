package telemetry

import (
	"bytes"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (f *fixture) expect(user string, want map[string]float64) {
	f.t.Helper()
	if got := f.values(user); !maps.Equal(got, want) {
		f.t.Errorf("series of %s: got %v, want %v", user, got, want)
	}
	f.checkAccounting()
}

func TestSumsAndGauges(t *testing.T) {
	f := newFixture(t)
	c := f.connect("alice")
	histogram := &otlp.Metric{Name: "h", Data: &otlp.Metric_Histogram{Histogram: &otlp.Histogram{
		AggregationTemporality: deltaSum, DataPoints: []*otlp.HistogramDataPoint{{Count: 2, Sum: new(1.5)}},
	}}}
	c.push(sumOf("org.apache.kafka.sent.total", deltaSum, 3), sumOf("c", cumulativeSum, 3), sumOf("quiet", deltaSum, 1),
		gaugeOf("lag", 7, "topic", "a"), gaugeOf("lag", 8, "topic", "b"), histogram)
	c.push(sumOf("org.apache.kafka.sent.total", deltaSum, 4), sumOf("c", cumulativeSum, 4), sumOf("quiet", deltaSum, math.NaN()),
		sumOf("quiet", deltaSum, -1), gaugeOf("lag", 5, "topic", "a"), gaugeOf("avg", math.NaN()), histogram)
	f.expect("alice", map[string]float64{
		"org_apache_kafka_sent_total": 7, "client_telemetry_c_total": 4, "client_telemetry_quiet_total": 1, "client_telemetry_lag,topic=a": 5,
		"client_telemetry_h_count_total": 4, "client_telemetry_h_sum_total": 3,
	})
}

func TestPushIntervalIsEnforced(t *testing.T) {
	f := newFixture(t)
	c := f.connect("alice")
	c.push(gaugeOf("a", 1))
	f.nowMs--
	if code := c.send(0, encode(gaugeOf("a", 2))); code != wire.ThrottlingQuotaExceeded {
		t.Errorf("a push one millisecond early got %s", code.Name())
	}
	f.expect("alice", map[string]float64{"client_telemetry_a": 1})
}

func TestOnlyAcceptedPushTerminates(t *testing.T) {
	f := newFixture(t)
	c := f.connect("alice")
	req := &wire.PushTelemetryRequest{ClientInstanceId: c.sub.ClientInstanceId, SubscriptionId: c.sub.SubscriptionId + 1, Terminating: true}
	for i, want := range []wire.ErrorCode{wire.UnknownSubscriptionId, wire.None, wire.InvalidRequest, wire.InvalidRequest} {
		if code := f.Push(&c.session, &c.client, req); code != want {
			t.Errorf("push %d got %s, want %s", i, code.Name(), want.Name())
		}
		req.SubscriptionId = c.sub.SubscriptionId
		req.Terminating = i == 0
	}
}

func TestClientStartsOverWhenItsFirstConnectionCloses(t *testing.T) {
	f := newFixture(t)
	first := f.connect("alice")
	first.push(sumOf("a", deltaSum, 1))
	id := first.sub.ClientInstanceId
	f.Disconnected(&f.connectAs("alice", id).session)
	if code := f.connectAs("alice", id).sub.ErrorCode; code != wire.ThrottlingQuotaExceeded {
		t.Errorf("while the first connection is open: got %s", code.Name())
	}
	f.Disconnected(&first.session)
	f.connectAs("alice", id).push(sumOf("a", deltaSum, 1))
	f.expect("alice", map[string]float64{"client_telemetry_a_total": 2})
}

func TestOnlyRequestedMetricsAreStored(t *testing.T) {
	f := newFixture(t)
	c := f.connect("alice")
	c.push(sumOf("a.x", deltaSum, 1), sumOf("b.x", deltaSum, 1))
	f.configure("all", "metrics", "a.")
	if code := c.send(0, nil); code != wire.UnknownSubscriptionId {
		t.Errorf("a push for the old subscription got %s", code.Name())
	}
	c = f.connectAs("alice", c.sub.ClientInstanceId)
	c.push(sumOf("a.x", deltaSum, 1), sumOf("b.x", deltaSum, 1))
	f.expect("alice", map[string]float64{"client_telemetry_a_x_total": 2})

	f.configure("all", "metrics", "", "interval.ms", "")
	c = f.connectAs("alice", c.sub.ClientInstanceId)
	if code := c.send(0, []byte("not decoded")); code != wire.None {
		t.Errorf("without a subscription: got %s, want NONE", code.Name())
	}
	if len(c.sub.RequestedMetrics) > 0 {
		t.Errorf("without a subscription: the metrics %q are requested, want none", c.sub.RequestedMetrics)
	}
	if n := len(f.store.instances); n > 0 {
		t.Errorf("without a subscription: %d instances are stored, want 0", n)
	}
	f.expect("alice", nil)
}

func TestSelectors(t *testing.T) {
	id := wire.UUID{1}
	for match, want := range map[string]bool{
		"client_id=app": true, "client_id=ap": false, "client_id=x|app": true, "client_id=a|p": false,
		"client_instance_id=" + id.String(): true, "client_source_port=5000,client_source_address=10.*": true,
		"client_id=app,client_source_port=1": false, "client_software_version=unknown": true,
		"client_id=app|(?:" + strings.Repeat("a", 3000) + "){1000}": false, // too large to compile
	} {
		f := newFixture(t)
		f.configure("all", "match", match)
		if got := len(f.connectAs("alice", id).sub.RequestedMetrics) > 0; got != want {
			t.Errorf("%.40s: matches is %v", match, got)
		}
	}
	if got := javaAddress(netip.MustParseAddr("fe80::1")); got != "fe80:0:0:0:0:0:0:1" {
		t.Errorf("got %s, want Java's form of the address", got)
	}
}

func TestClientCanPushToAnyBroker(t *testing.T) {
	c, other := newFixture(t).connect("alice"), newFixture(t)
	c.f, c.session = other, Session{}
	c.push(gaugeOf("a", 1))
	other.expect("alice", map[string]float64{"client_telemetry_a": 1})
}

func TestClientsCannotOverwriteEachOther(t *testing.T) {
	f := newFixture(t)
	alice := f.connect("alice")
	alice.push(gaugeOf("a", 1))
	mallory := f.connectAs("mallory", alice.sub.ClientInstanceId)
	mallory.push(gaugeOf("a", 2), gaugeOf("b", 3, "principal", "User:alice"))
	f.expect("alice", map[string]float64{"client_telemetry_a": 1})
	f.expect("mallory", map[string]float64{"client_telemetry_a": 2, "client_telemetry_b,exported_principal=User:alice": 3})
}

var (
	sampleLine = regexp.MustCompile(`^((?:org_apache_kafka|client_telemetry)_\w*)\{(.*)\} \S+$`)
	labelPair  = regexp.MustCompile(`^([a-zA-Z]\w*)="(?:[^"\\]|\\.)*",?`)
)

// checkScrape verifies that /metrics responds, and that its client series are valid and unique. It returns their number.
func (f *fixture) checkScrape() int {
	f.t.Helper()
	w := httptest.NewRecorder()
	promhttp.HandlerFor(f.registry.Gatherer(), promhttp.HandlerOpts{}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	seen := map[string]bool{}
	for line := range strings.SplitSeq(w.Body.String(), "\n") {
		if !strings.Contains(line, labelInstanceID) {
			continue
		}
		m := sampleLine.FindStringSubmatch(line)
		switch {
		case m == nil:
			f.t.Fatalf("malformed series: %q", line)
		case seen[m[1]+m[2]]:
			f.t.Fatalf("repeated series: %q", line)
		case strings.ToValidUTF8(line, "") != line:
			f.t.Fatalf("series with invalid UTF-8: %q", line)
		}
		seen[m[1]+m[2]] = true
		names := map[string]bool{}
		for rest := m[2]; rest != ""; {
			label := labelPair.FindStringSubmatch(rest)
			if label == nil || names[label[1]] {
				f.t.Fatalf("invalid or repeated label: %q", line)
			}
			names[label[1]], rest = true, rest[len(label[0]):]
		}
	}
	if w.Code != http.StatusOK || len(seen) != f.store.series {
		f.t.Fatalf("got status %d and %d series, want %d", w.Code, len(seen), f.store.series)
	}
	return len(seen)
}

func hostileMetrics() []*otlp.Metric {
	return []*otlp.Metric{
		gaugeOf("go_goroutines", 1), gaugeOf("brolga.client.telemetry.series", 1), gaugeOf("a b\n{é}", 1),
		gaugeOf("x_total", 1), sumOf("x", deltaSum, 1), gaugeOf("x.y", 1), gaugeOf("x-y", 2),
		gaugeOf("l", 1, "__name__", "up", "1", "\"\n\\", "a.b", "1", "a-b", "2", "client_id", "x", "exported_client_id", "y", "", "z"),
		gaugeOf("e", 1), gaugeOf("e", 2, "empty", ""),
		sumOf("big", deltaSum, math.MaxFloat64), sumOf("big", deltaSum, math.MaxFloat64),
		gaugeOf("", 1), gaugeOf(strings.Repeat("n", maxNameBytes+1), 1), gaugeOf("v", 1, "k", strings.Repeat("v", maxLabelValueBytes+1)),
		gaugeOf("many", 1, strings.Fields(strings.Repeat("k v ", maxLabels+1))...),
	}
}

func TestHostileMetricsDoNotBreakTheScrape(t *testing.T) {
	f := newFixture(t)
	for _, user := range []string{"alice", "not \xff UTF-8"} {
		c := f.connect(user)
		c.client.ID, c.sub.ClientInstanceId = "\xff\"\n"+strings.Repeat("é", 500), wire.UUID{9}
		c.sub = f.GetSubscriptions(&c.session, &c.client, &wire.GetTelemetrySubscriptionsRequest{ClientInstanceId: wire.UUID{9}})
		c.push(hostileMetrics()...)
	}
	if n, dropped := f.checkScrape(), f.registry.Clients.Dropped.Value(); n != 2*8 || dropped != 2*5 {
		t.Errorf("got %d series and %d dropped points", n, dropped)
	}
}

func compress(codec batch.Codec, b []byte) []byte {
	var out bytes.Buffer
	switch codec {
	case batch.Gzip:
		w := gzip.NewWriter(&out)
		_, _ = w.Write(b)
		w.Close()
	case batch.LZ4:
		w := lz4.NewWriter(&out)
		_, _ = w.Write(b)
		w.Close()
	case batch.Zstd:
		w, _ := zstd.NewWriter(&out)
		_, _ = w.Write(b)
		w.Close()
	default:
		return s2.EncodeSnappy(nil, b)
	}
	return out.Bytes()
}

func TestPayloadsAreLimited(t *testing.T) {
	f := newFixture(t, "telemetry.max.bytes=2000")
	c := f.connect("alice")
	small := encode(sumOf("a", deltaSum, 1))
	large := bytes.Repeat(small, 2000/len(small)+1)
	if code := c.send(0, large); code != wire.TelemetryTooLarge {
		t.Errorf("an oversized payload got %s", code.Name())
	}
	for codec := batch.Gzip; codec <= batch.Zstd; codec++ {
		if code := c.send(int8(codec), compress(codec, small)); code != wire.None {
			t.Errorf("%s: got %s", codec, code.Name())
		}
		if code := c.send(int8(codec), compress(codec, large)); code != wire.TelemetryTooLarge {
			t.Errorf("%s: a payload that decompresses to more than the limit got %s", codec, code.Name())
		}
	}
	f.expect("alice", map[string]float64{"client_telemetry_a_total": 4})
}

// nest wraps content in messages with the given field numbers, outermost first.
func nest(content []byte, fields ...protowire.Number) []byte {
	for i := range fields {
		content = protowire.AppendBytes(protowire.AppendTag(nil, fields[len(fields)-1-i], protowire.BytesType), content)
	}
	return content
}

func TestDecodingDoesNotAmplify(t *testing.T) {
	empty := func(n int) []byte { return bytes.Repeat([]byte{0x0a, 0}, n) } // field 1, an empty message
	var arrays []protowire.Number
	for range 2000 {
		arrays = append(arrays, 5, 1)
	}
	for name, tc := range map[string]struct {
		payload []byte
		want    wire.ErrorCode
	}{
		"empty resources":        {empty(500_000), wire.InvalidRecord},
		"empty points":           {nest(empty(500_000), 1, 2, 2, 9), wire.InvalidRecord},
		"points up to the limit": {nest(empty(maxElements-10), 1, 2, 2, 10), wire.None},
		"packed numbers":         {nest(make([]byte, 1_000_000), 1, 2, 2, 10, 1, 8, 2), wire.InvalidRecord},
		"nested arrays":          {nest(nest(nil, arrays...), 1, 1, 1, 2), wire.InvalidRecord},
		"nested groups":          {bytes.Repeat([]byte{0x7b}, 500_000), wire.InvalidRecord},
	} {
		c := newFixture(t).connect("alice")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		code := c.send(0, tc.payload)
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; code != tc.want || allocated > 32<<20 {
			t.Errorf("%s: got %s after allocating %d MiB, want %s and at most 32 MiB", name, code.Name(), allocated>>20, tc.want.Name())
		}
	}
}

func manyGauges(n int) []*otlp.Metric {
	all := make([]*otlp.Metric, n)
	for i := range all {
		all[i] = gaugeOf("m", 1, "i", strconv.Itoa(i))
	}
	return all
}

func TestSeriesPerInstanceAreLimited(t *testing.T) {
	f := newFixture(t)
	c := f.connect("alice")
	c.push(sumOf("kept", deltaSum, 1))
	c.push(manyGauges(maxInstanceSeries + 5)...)
	if got := f.Clients(adminapi.TelemetryQuery{}).Clients[0]; got.Series != maxInstanceSeries || got.Dropped != 6 {
		t.Errorf("got %+v", got)
	}
	f.checkAccounting()
}

func TestFloodDoesNotDisplaceOtherPrincipals(t *testing.T) {
	f := newFixture(t, "telemetry.max.series=100")
	f.connect("early").push(manyGauges(10)...)
	flood := func() {
		for range 10 {
			f.connect("mallory").push(manyGauges(30)...)
			f.checkAccounting()
		}
	}
	flood()
	f.connect("late").push(manyGauges(20)...)
	flood()
	if got := len(f.values("early")); got != 10 {
		t.Errorf("the early principal has %d series, want 10", got)
	}
	if got := len(f.values("late")); got != 20 {
		t.Errorf("the late principal has %d series, want 20", got)
	}
	if got := f.checkScrape(); got > 100 {
		t.Errorf("a scrape has %d series, want at most 100", got)
	}
}

func TestDisconnectedInstancesMakeWay(t *testing.T) {
	f := newFixture(t, "telemetry.max.series=100")
	for i := range 10 {
		c := f.connect("alice")
		c.push(manyGauges(40)...)
		f.Disconnected(&c.session)
		if got := f.Clients(adminapi.TelemetryQuery{}).Clients[0]; got.InstanceID != c.sub.ClientInstanceId.String() || got.Series != 40 {
			t.Fatalf("client %d: got %+v", i, got)
		}
		f.checkAccounting()
	}
}

func TestSeriesExpire(t *testing.T) {
	f := newFixture(t)
	active, gone := f.connect("active"), f.connect("gone")
	active.push(sumOf("once", deltaSum, 1))
	gone.push(gaugeOf("a", 1))
	for range minRetentionMs / testIntervalMs {
		f.expect("gone", map[string]float64{"client_telemetry_a": 1})
		active.push(gaugeOf("a", 2))
	}
	f.nowMs += expiryCheckMs
	f.expect("gone", nil)
	f.expect("active", map[string]float64{"client_telemetry_a": 2})
	f.nowMs += minRetentionMs
	if usage := f.usage(); usage.Instances != 0 || len(f.store.accounts) != 0 {
		t.Errorf("%+v and %d accounts remain", usage, len(f.store.accounts))
	}
}

func TestClientsAndTheirSeriesAreDescribed(t *testing.T) {
	f := newFixture(t)
	f.connect("alice").push(gaugeOf("b", 2, "topic", "t"), gaugeOf("a", 1))
	for range adminapi.MaxTelemetryClients {
		f.connect("bob")
	}
	if all := f.Clients(adminapi.TelemetryQuery{}); !all.Truncated || len(all.Clients) != adminapi.MaxTelemetryClients {
		t.Errorf("got %d clients, truncated: %v", len(all.Clients), all.Truncated)
	}
	found := f.Clients(adminapi.TelemetryQuery{Search: "ALICE"}).Clients
	switch {
	case len(found) != 1:
		t.Fatalf("found %+v, want one client", found)
	case found[0].ClientID != "app":
		t.Fatalf(`got the client ID %q, want "app"`, found[0].ClientID)
	case found[0].PushedMs != f.nowMs:
		t.Fatalf("the client pushed at %d, want %d", found[0].PushedMs, f.nowMs)
	}
	switch got := f.Series(found[0].TelemetryInstance).Series; {
	case len(got) != 2:
		t.Errorf("got the series %+v, want two", got)
	case got[1].Metric != "b":
		t.Errorf(`the second series has the metric %q, want "b"`, got[1].Metric)
	case got[1].Labels["topic"] != "t":
		t.Errorf(`the second series has the labels %v, want the topic "t"`, got[1].Labels)
	}
}

func FuzzPush(f *testing.F) {
	f.Add(int8(0), encode(hostileMetrics()...))
	f.Add(int8(batch.Snappy), compress(batch.Snappy, encode(sumOf("a", deltaSum, 1))))
	f.Fuzz(func(t *testing.T, codec int8, payload []byte) {
		fx := newFixture(t, "telemetry.max.series=100")
		c := fx.connect("alice")
		c.send(codec, payload)
		c.send(codec, payload)
		fx.checkAccounting()
		fx.checkScrape()
	})
}

// BenchmarkPush measures a push of 200 series, about as many as a Java consumer has.
func BenchmarkPush(b *testing.B) {
	c, payload := newFixture(b).connect("alice"), encode(manyGauges(200)...)
	b.ReportAllocs()
	for b.Loop() {
		c.send(0, payload)
	}
}

// BenchmarkFullScrape measures /metrics with the default of telemetry.max.series.
func BenchmarkFullScrape(b *testing.B) {
	f := newFixture(b)
	for range 25 {
		f.connect("alice").push(manyGauges(maxInstanceSeries)...)
	}
	handler := promhttp.HandlerFor(f.registry.Gatherer(), promhttp.HandlerOpts{})
	b.ReportAllocs()
	for b.Loop() {
		handler.ServeHTTP(&httptest.ResponseRecorder{}, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	}
}
