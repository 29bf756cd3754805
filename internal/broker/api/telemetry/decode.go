package telemetry

import (
	"errors"
	"fmt"
	"math"

	otlpcommon "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Two bytes of Protobuf can decode to a struct of more than a hundred bytes, so the structure of a payload is checked
// before it is decoded. A megabyte from the Java client has about 50,000 elements.
const (
	// maxElements limits the messages and list entries in a payload.
	maxElements = 100_000
	// maxDepth limits the nesting of messages. The value of a data point's attribute is at depth 8.
	maxDepth = 16
)

var errTooComplex = fmt.Errorf("the payload has more than %d elements or %d levels", maxElements, maxDepth)

// pointKind determines how a data point changes its series.
type pointKind int8

const (
	gauge      pointKind = iota // replaces the value
	cumulative                  // replaces the value of a sum
	delta                       // is added to the value of a sum
)

// point is a data point in Prometheus form.
type point struct {
	// key identifies the series within its instance.
	key string
	// metric is the client's name for the metric, and name the name on /metrics.
	metric, name string
	labels       []metrics.Label // sorted by name
	kind         pointKind
	value        float64
}

// decode returns the data points of the requested metrics in an OpenTelemetry MetricsData message, and the number of points
// that it dropped because they are invalid, exceed a limit or have an unsupported type.
func decode(codec batch.Codec, payload []byte, maxBytes int, requested func(string) bool) (points []point, dropped int, err error) {
	if payload, err = batch.Decompress(codec, payload, int64(maxBytes)); err != nil {
		return nil, 0, err
	}

	var data otlp.MetricsData
	budget := maxElements
	if err := checkStructure(payload, data.ProtoReflect().Descriptor(), maxDepth, &budget); err != nil {
		return nil, 0, err
	}
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(payload, &data); err != nil {
		return nil, 0, err
	}

	var c converter
	for _, resource := range data.GetResourceMetrics() {
		c.resource = resource.GetResource().GetAttributes()
		for _, scope := range resource.GetScopeMetrics() {
			for _, metric := range scope.GetMetrics() {
				if requested(metric.GetName()) {
					c.addMetric(metric)
				}
			}
		}
	}
	return c.points, c.dropped, nil
}

// checkStructure counts the elements of an encoded message against budget, without allocating memory. depth is the number of levels that
// may still be nested in the message.
func checkStructure(b []byte, message protoreflect.MessageDescriptor, depth int, budget *int) error {
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return protowire.ParseError(n)
		}
		if kind == protowire.StartGroupType {
			return errors.New("the payload contains a Protobuf group, which OpenTelemetry does not use")
		}

		b = b[n:]
		n = protowire.ConsumeFieldValue(number, kind, b)
		if n < 0 {
			return protowire.ParseError(n)
		}
		value := b[:n]
		b = b[n:]

		field := message.Fields().ByNumber(number)
		if field == nil || (!field.IsList() && field.Message() == nil) {
			continue // unknown fields are discarded, and single scalars are not elements
		}
		*budget--
		if *budget < 0 || depth == 0 {
			return errTooComplex
		}

		if kind != protowire.BytesType {
			continue
		}
		content, _ := protowire.ConsumeBytes(value)
		if field.Message() == nil {
			*budget -= len(content) / 8 // packed numbers take up to eight times their encoded size
		} else if err := checkStructure(content, field.Message(), depth-1, budget); err != nil {
			return err
		}
	}

	if *budget < 0 {
		return errTooComplex
	}
	return nil
}

// converter turns OpenTelemetry metrics into points.
type converter struct {
	resource []*otlpcommon.KeyValue // attributes of the current resource
	points   []point
	dropped  int
}

// addMetric adds the data points of a metric. Of a histogram, only the count and the sum are kept.
func (c *converter) addMetric(metric *otlp.Metric) {
	name := metric.GetName()
	for _, p := range metric.GetGauge().GetDataPoints() {
		c.addNumber(name, "", gauge, p)
	}
	for _, p := range metric.GetSum().GetDataPoints() {
		suffix := ""
		if metric.GetSum().GetIsMonotonic() {
			suffix = counterSuffix
		}
		c.addNumber(name, suffix, sumKind(metric.GetSum().GetAggregationTemporality()), p)
	}
	for _, p := range metric.GetHistogram().GetDataPoints() {
		kind := sumKind(metric.GetHistogram().GetAggregationTemporality())
		c.add(name, "_count"+counterSuffix, kind, float64(p.GetCount()), p.GetAttributes())
		if p.Sum != nil {
			c.add(name, "_sum"+counterSuffix, kind, p.GetSum(), p.GetAttributes())
		}
	}
	c.dropped += len(metric.GetExponentialHistogram().GetDataPoints()) + len(metric.GetSummary().GetDataPoints())
}

func sumKind(t otlp.AggregationTemporality) pointKind {
	if t == otlp.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA {
		return delta
	}
	return cumulative
}

func (c *converter) addNumber(metric, suffix string, kind pointKind, p *otlp.NumberDataPoint) {
	switch v := p.GetValue().(type) {
	case *otlp.NumberDataPoint_AsDouble:
		c.add(metric, suffix, kind, v.AsDouble, p.GetAttributes())
	case *otlp.NumberDataPoint_AsInt:
		c.add(metric, suffix, kind, float64(v.AsInt), p.GetAttributes())
	default:
		c.dropped++
	}
}

// add adds a point. Counters are the points with a suffix.
func (c *converter) add(metric, suffix string, kind pointKind, value float64, attributes []*otlpcommon.KeyValue) {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return // the Java client reports these for an average or a maximum without samples
	}

	invalidName := metric == "" || len(metric) > maxNameBytes
	negativeCounter := suffix != "" && value < 0
	if invalidName || negativeCounter || len(c.points) >= maxInstanceSeries {
		c.dropped++
		return
	}

	labels, ok := convertLabels(attributes, c.resource)
	if !ok {
		c.dropped++
		return
	}

	p := point{metric: metric, name: seriesName(metric, suffix), labels: labels, kind: kind, value: value}
	p.key = seriesKey(p.name, labels)
	c.points = append(c.points, p)
}
