package metrics

import (
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// The names of all series that clients push start with one of these prefixes. A node's own metrics never do.
const (
	// StandardClientPrefix is the Prometheus form of the namespace of KIP-714, org.apache.kafka.
	StandardClientPrefix = "org_apache_kafka_"
	// CustomClientPrefix is prepended to all other names.
	CustomClientPrefix = "client_telemetry_"
)

// ClientTelemetry holds the metrics of client telemetry (KIP-714), and the series that clients have pushed.
type ClientTelemetry struct {
	// Pushes counts accepted pushes, and Rejected the pushes that got an error.
	Pushes, Rejected Counter
	// Dropped counts data points that were not stored because of a limit or an unsupported type.
	Dropped Counter
	Usage   Source[ClientTelemetryUsage]
	// Series returns the pushed series, in a slice that the caller may reorder. No two may have the same name and labels.
	Series Source[[]ClientSeries]
}

// ClientTelemetryUsage is the amount of client telemetry that a broker holds.
type ClientTelemetryUsage struct{ Instances, Series int }

// Label is a Prometheus label. Value is valid UTF-8.
type Label struct{ Name, Value string }

// ClientSeries is a series that a client has pushed. It is a counter if its name ends in _total, and a gauge otherwise, so
// that clients cannot disagree about the type of a name.
type ClientSeries struct {
	Name string
	// Client holds the labels that the broker assigns, and Labels those from the client. Both are immutable.
	Client, Labels []Label
	Value          float64
}

func (t *ClientTelemetry) collect(out *emitter) {
	usage, ok := t.Usage.call()
	if !ok {
		return
	}

	out.gauge("brolga_client_telemetry_instances", "Number of client instances with a telemetry subscription.", usage.Instances)
	out.gauge("brolga_client_telemetry_series", "Number of series that clients have pushed.", usage.Series)
	out.plainCounter("brolga_client_telemetry_pushes_total", "Number of accepted telemetry pushes.", &t.Pushes)
	out.plainCounter("brolga_client_telemetry_rejected_pushes_total", "Number of telemetry pushes that got an error.", &t.Rejected)
	out.plainCounter("brolga_client_telemetry_dropped_points_total",
		"Number of pushed data points that were dropped because of a limit or an unsupported type.", &t.Dropped)
}

// appendFamilies adds the pushed series to the node's own and sorts the result by name. They must not pass through a Prometheus
// registry, which fails the whole scrape if two series have the same non-cryptographic hash.
func (t *ClientTelemetry) appendFamilies(families []*dto.MetricFamily) []*dto.MetricFamily {
	all, _ := t.Series.call()
	if len(all) == 0 {
		return families
	}

	help := "Pushed by a client (KIP-714)."
	byName := map[string]*dto.MetricFamily{}
	for i := range all {
		series := &all[i]
		family := byName[series.Name]
		if family == nil {
			family = &dto.MetricFamily{Name: &series.Name, Help: &help, Type: dto.MetricType_GAUGE.Enum()}
			if strings.HasSuffix(series.Name, "_total") {
				family.Type = dto.MetricType_COUNTER.Enum()
			}
			byName[series.Name] = family
			families = append(families, family)
		}

		metric := &dto.Metric{Label: make([]*dto.LabelPair, 0, len(series.Client)+len(series.Labels))}
		for _, labels := range [][]Label{series.Client, series.Labels} {
			for j := range labels {
				metric.Label = append(metric.Label, &dto.LabelPair{Name: &labels[j].Name, Value: &labels[j].Value})
			}
		}
		if family.GetType() == dto.MetricType_COUNTER {
			metric.Counter = &dto.Counter{Value: &series.Value}
		} else {
			metric.Gauge = &dto.Gauge{Value: &series.Value}
		}
		family.Metric = append(family.Metric, metric)
	}

	slices.SortFunc(families, func(a, b *dto.MetricFamily) int { return strings.Compare(a.GetName(), b.GetName()) })
	return families
}
