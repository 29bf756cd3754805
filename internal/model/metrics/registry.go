package metrics

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	dto "github.com/prometheus/client_model/go"
)

// Registry holds the metrics of a node, with one field per component.
type Registry struct {
	Topics     Topics
	Requests   Requests
	Replica    Replica
	Group      Group
	Share      Share
	Controller Controller
	Quorum     Quorum
	Log        Log
	Storage    Storage
	Backup     Backup
	Mirror     Mirror
	Server     Server
	Clients    ClientTelemetry
	Memory     Source[[]MemoryLimit]
	Quotas     Source[[]QuotaResource]
	Service
	// Lags is nil unless the node runs a console.
	Lags atomic.Pointer[GroupLags]

	now  func() time.Time
	once sync.Once
	prom *prometheus.Registry
}

// New returns an empty registry; now is the clock of the histograms.
func New(now func() time.Time) *Registry {
	return &Registry{now: now}
}

// Gatherer returns the gatherer for a /metrics endpoint, which covers this node, the Go runtime, the process and the
// series that clients have pushed. It is created on the first call.
func (r *Registry) Gatherer() prometheus.Gatherer {
	r.once.Do(func() {
		r.prom = prometheus.NewRegistry()
		r.prom.MustRegister(
			collector{r: r},
			collectors.NewGoCollector(),
			collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		)
	})

	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := r.prom.Gather()
		return r.Clients.appendFamilies(families), err
	})
}

// Only returns a gatherer for just the named metrics, which skips computing the others. It returns nil if names is
// empty or contains a runtime or process metric; the caller must then use Gatherer.
func (r *Registry) Only(names []string) prometheus.Gatherer {
	foreign := func(name string) bool {
		return !strings.HasPrefix(name, "kafka_") && !strings.HasPrefix(name, "brolga_")
	}
	if len(names) == 0 || slices.ContainsFunc(names, foreign) {
		return nil
	}

	some := prometheus.NewRegistry()
	some.MustRegister(collector{r: r, only: names})
	return some
}

// collector converts the registry's values into Prometheus metrics at scrape time.
type collector struct {
	r    *Registry
	only []string // names of the requested metrics; nil for all
}

// Describe sends nothing, because the series depend on topics and requests.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	out := &emitter{ch: ch, only: c.only}
	now := c.r.now()

	c.r.Topics.collect(out)
	c.r.Requests.collect(out, now)
	c.r.Storage.collect(out, &c.r.Topics)
	c.r.Backup.collect(out)
	c.r.Mirror.collect(out)

	// Storage is above this test, because it also has names with the prefix kafka_server_brokertopicmetrics_.
	if c.only != nil && !slices.ContainsFunc(c.only, isComputedAtScrape) {
		return
	}

	c.r.Replica.collect(out)
	c.r.Group.collect(out)
	c.r.Share.collect(out)
	c.r.Controller.collect(out, now, &c.r.Quorum)
	c.r.Quorum.collect(out, now)
	c.r.Log.collect(out, now)
	c.r.Server.collect(out)
	c.r.Clients.collect(out)
	collectQuotas(out, &c.r.Quotas)
	collectFindings(out, func() []Finding {
		findings, _ := c.r.Health.call()
		return findings
	})
	if lags := c.r.Lags.Load(); lags != nil {
		collectGroupLags(out, *lags)
	}
	collectMemoryLimits(out, &c.r.Memory)
	collectSchemaRegistry(out, &c.r.SchemaRegistry)
	collectHTTPProxy(out, &c.r.HTTPProxy)
	collectTables(out, &c.r.Tables)
}

// isComputedAtScrape reports whether a metric is computed at scrape time instead of being counted per request. Computing it is
// slow with many partitions.
func isComputedAtScrape(name string) bool {
	return !strings.HasPrefix(name, "kafka_server_brokertopicmetrics_") && !strings.HasPrefix(name, "kafka_network_requestmetrics_")
}

// emitter creates Prometheus metrics. Its methods do nothing for a nil descriptor, so callers need not check the result of desc.
type emitter struct {
	ch   chan<- prometheus.Metric
	only []string // names of the requested metrics; nil for all
}

// desc returns the descriptor of a metric, or nil if the metric was not requested.
func (e *emitter) desc(name, help string, labels ...string) *prometheus.Desc {
	if e.only != nil && !slices.Contains(e.only, name) {
		return nil
	}
	return prometheus.NewDesc(name, help, labels, nil)
}

func (e *emitter) counter(d *prometheus.Desc, n int64, labels ...string) {
	if d != nil {
		e.ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
	}
}

func (e *emitter) value(d *prometheus.Desc, v float64, labels ...string) {
	if d != nil {
		e.ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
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
	if d := e.desc(name, help, names...); d != nil {
		e.ch <- prometheus.MustNewConstSummary(d, uint64(s.count), s.sumMs, s.quantiles, values...)
	}
}
