package telemetry

import (
	"encoding/binary"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	otlpcommon "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const testIntervalMs = 1000

// fixture is a Manager with a manual clock and a subscription to all metrics, named all.
type fixture struct {
	*Manager
	t        testing.TB
	registry *metrics.Registry
	image    *metadata.Image
	nowMs    int64
	ids      uint64
}

func newFixture(t testing.TB, settings ...string) *fixture {
	cfg, err := config.Load(config.Standalone(), settings)
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{t: t, registry: metrics.New(time.Now), image: metadata.Empty(), nowMs: 1_000_000}
	f.Manager = New(Options{
		Config: cfg, Image: func() *metadata.Image { return f.image }, NowMs: func() int64 { return f.nowMs },
		Metrics: &f.registry.Clients, Log: slog.New(slog.DiscardHandler),
		NewUUID: func() (id wire.UUID) {
			f.ids++
			binary.BigEndian.PutUint64(id[:], f.ids)
			return id
		},
	})
	f.configure("all", "metrics", "*", "interval.ms", "1000")
	return f
}

// configure sets keys of a subscription. An empty value deletes the key.
func (f *fixture) configure(name string, pairs ...string) {
	var records []wire.Record
	for pair := range slices.Chunk(pairs, 2) {
		r := &wire.ConfigRecord{ResourceType: metadata.ClientMetricsResource, ResourceName: name, Name: pair[0]}
		if pair[1] != "" {
			r.Value = &pair[1]
		}
		records = append(records, r)
	}
	var err error
	if f.image, _, err = f.image.Apply(records, f.image.EndOffset()+1, 0); err != nil {
		f.t.Fatal(err)
	}
}

// testClient is a client instance on its own connection.
type testClient struct {
	f       *fixture
	client  Client
	session Session
	sub     *wire.GetTelemetrySubscriptionsResponse
}

func (f *fixture) connect(user string) *testClient { return f.connectAs(user, wire.UUID{}) }

func (f *fixture) connectAs(user string, id wire.UUID) *testClient {
	c := &testClient{f: f, client: Client{Principal: auth.User(user), Address: netip.MustParseAddrPort("10.0.0.1:5000"), ID: "app"}}
	c.sub = f.GetSubscriptions(&c.session, &c.client, &wire.GetTelemetrySubscriptionsRequest{ClientInstanceId: id})
	return c
}

// send pushes a payload after one push interval.
func (c *testClient) send(codec int8, payload []byte) wire.ErrorCode {
	c.f.nowMs += testIntervalMs
	return c.f.Push(&c.session, &c.client, &wire.PushTelemetryRequest{
		ClientInstanceId: c.sub.ClientInstanceId, SubscriptionId: c.sub.SubscriptionId, CompressionType: codec, Metrics: payload,
	})
}

func (c *testClient) push(all ...*otlp.Metric) {
	c.f.t.Helper()
	if code := c.send(0, encode(all...)); code != wire.None {
		c.f.t.Fatalf("push: %s", code.Name())
	}
}

func encode(all ...*otlp.Metric) []byte {
	b, err := proto.Marshal(&otlp.MetricsData{ResourceMetrics: []*otlp.ResourceMetrics{{ScopeMetrics: []*otlp.ScopeMetrics{{Metrics: all}}}}})
	if err != nil {
		panic(err)
	}
	return b
}

func numberPoint(value float64, pairs []string) []*otlp.NumberDataPoint {
	p := &otlp.NumberDataPoint{Value: &otlp.NumberDataPoint_AsDouble{AsDouble: value}}
	for pair := range slices.Chunk(pairs, 2) {
		p.Attributes = append(p.Attributes, &otlpcommon.KeyValue{
			Key: pair[0], Value: &otlpcommon.AnyValue{Value: &otlpcommon.AnyValue_StringValue{StringValue: pair[1]}},
		})
	}
	return []*otlp.NumberDataPoint{p}
}

func gaugeOf(name string, value float64, pairs ...string) *otlp.Metric {
	return &otlp.Metric{Name: name, Data: &otlp.Metric_Gauge{Gauge: &otlp.Gauge{DataPoints: numberPoint(value, pairs)}}}
}

const (
	deltaSum      = otlp.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA
	cumulativeSum = otlp.AggregationTemporality_AGGREGATION_TEMPORALITY_CUMULATIVE
)

func sumOf(name string, temporality otlp.AggregationTemporality, value float64) *otlp.Metric {
	return &otlp.Metric{Name: name, Data: &otlp.Metric_Sum{
		Sum: &otlp.Sum{AggregationTemporality: temporality, IsMonotonic: true, DataPoints: numberPoint(value, nil)},
	}}
}

// values returns the series of a user by name and client labels, such as name,topic=t.
func (f *fixture) values(user string) map[string]float64 {
	values := map[string]float64{}
	for _, s := range f.allSeries() {
		if slices.Contains(s.Client, metrics.Label{Name: labelPrincipal, Value: "User:" + user}) {
			parts := []string{s.Name}
			for _, l := range s.Labels {
				parts = append(parts, l.Name+"="+l.Value)
			}
			values[strings.Join(parts, ",")] = s.Value
		}
	}
	return values
}

// checkAccounting verifies the store's counters against its content.
func (f *fixture) checkAccounting() {
	f.t.Helper()
	s, units, series, accounted := &f.store, 0, 0, 0
	for _, in := range s.instances {
		units += 2 * in.units("")
		for key := range in.series {
			units, series = units+in.units(key), series+1
		}
	}
	for _, a := range s.accounts {
		accounted += a.units
	}
	switch {
	case units != s.units:
		f.t.Fatalf("%d units are stored, but the store counts %d", units, s.units)
	case units != accounted:
		f.t.Fatalf("%d units are stored, but the accounts add up to %d", units, accounted)
	case series != s.series:
		f.t.Fatalf("%d series are stored, but the store counts %d", series, s.series)
	case units > s.limit:
		f.t.Fatalf("%d units are stored, but the limit is %d", units, s.limit)
	}
}
