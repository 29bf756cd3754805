package metrics

import (
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"
)

// emitter builds the series of one scrape. A prometheus.Registry would copy and hash each of them, which dominates a scrape of thousands
// of topics. Callers must therefore not repeat a series. counter and value do nothing for a nil descriptor, so callers need not
// check the result of desc.
type emitter struct {
	only     []string // names of the requested metrics; nil for all
	families map[string]*dto.MetricFamily

	// The labels of the previous series, which the next one shares if it has the same.
	names, values []string
	labels        []*dto.LabelPair
}

func newEmitter(only []string) *emitter {
	return &emitter{only: only, families: map[string]*dto.MetricFamily{}}
}

// descriptor is a metric with the names of its labels.
type descriptor struct {
	family *dto.MetricFamily
	labels []string
}

// desc returns the descriptor of a metric, or nil if the metric was not requested.
func (e *emitter) desc(name, help string, labels ...string) *descriptor {
	if e.only != nil && !slices.Contains(e.only, name) {
		return nil
	}
	if e.families[name] == nil {
		e.families[name] = &dto.MetricFamily{Name: &name, Help: &help, Type: new(dto.MetricType)}
	}
	return &descriptor{e.families[name], labels}
}

// add appends a series with the given values of its labels. It omits one that is not valid UTF-8, which would fail the whole scrape.
func (e *emitter) add(d *descriptor, kind dto.MetricType, series *dto.Metric, values []string) {
	if !slices.Equal(d.labels, e.names) || !slices.Equal(values, e.values) {
		if slices.ContainsFunc(values, func(value string) bool { return !utf8.ValidString(value) }) {
			return
		}
		e.names, e.values, e.labels = d.labels, slices.Clone(values), make([]*dto.LabelPair, len(d.labels))
		for i := range e.labels {
			e.labels[i] = &dto.LabelPair{Name: &e.names[i], Value: &e.values[i]}
		}
		slices.SortFunc(e.labels, func(a, b *dto.LabelPair) int { return strings.Compare(*a.Name, *b.Name) })
	}

	series.Label = e.labels
	*d.family.Type = kind
	d.family.Metric = append(d.family.Metric, series)
}

func (e *emitter) counter(d *descriptor, n int64, labels ...string) {
	if d != nil {
		e.add(d, dto.MetricType_COUNTER, &dto.Metric{Counter: &dto.Counter{Value: new(float64(n))}}, labels)
	}
}

func (e *emitter) value(d *descriptor, v float64, labels ...string) {
	if d != nil {
		e.add(d, dto.MetricType_GAUGE, &dto.Metric{Gauge: &dto.Gauge{Value: new(v)}}, labels)
	}
}

func (e *emitter) plainCounter(name, help string, c *Counter) {
	e.counter(e.desc(name, help), c.Value())
}

func (e *emitter) gauge(name, help string, n int) {
	e.value(e.desc(name, help), float64(n))
}

// histogram reports count, sum and quantiles; label may be empty.
func (e *emitter) histogram(name, help, label, labelValue string, s snapshot) {
	var names, values []string
	if label != "" {
		names, values = []string{label}, []string{labelValue}
	}

	d := e.desc(name, help, names...)
	if d == nil {
		return
	}

	summary := &dto.Summary{SampleCount: new(uint64(s.count)), SampleSum: &s.sumMs}
	for _, q := range quantiles {
		summary.Quantile = append(summary.Quantile, &dto.Quantile{Quantile: &q, Value: new(s.quantiles[q])})
	}
	e.add(d, dto.MetricType_SUMMARY, &dto.Metric{Summary: summary}, values)
}

// gather returns the metrics that have series. These are sorted by their labels, which is fastest if they were added in that order.
func (e *emitter) gather() (families []*dto.MetricFamily) {
	byValue := func(a, b *dto.LabelPair) int { return strings.Compare(*a.Value, *b.Value) }
	for _, name := range slices.Sorted(maps.Keys(e.families)) {
		if family := e.families[name]; len(family.Metric) > 0 {
			slices.SortFunc(family.Metric, func(a, b *dto.Metric) int { return slices.CompareFunc(a.Label, b.Label, byValue) })
			families = append(families, family)
		}
	}
	return families
}

// send passes the series to a prometheus.Registry.
func (e *emitter) send(ch chan<- prometheus.Metric) {
	for name, family := range e.families {
		desc := prometheus.NewDesc(name, *family.Help, nil, nil)
		for _, series := range family.Metric {
			ch <- builtSeries{desc, series}
		}
	}
}

// builtSeries implements prometheus.Metric.
type builtSeries struct {
	desc   *prometheus.Desc
	series *dto.Metric
}

func (b builtSeries) Desc() *prometheus.Desc { return b.desc }

func (b builtSeries) Write(out *dto.Metric) error {
	proto.Merge(out, b.series)
	return nil
}
