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
		r.prom.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	})

	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		out := newEmitter(nil)
		families, err := r.prom.Gather()
		for _, family := range families {
			out.families[family.GetName()] = family
		}

		r.collect(out)
		return r.Clients.appendFamilies(out.gather()), err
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

	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		out := newEmitter(names)
		r.collect(out)
		return out.gather(), nil
	})
}

// collect reports the node's own metrics.
func (r *Registry) collect(out *emitter) {
	now := r.now()

	r.Topics.collect(out)
	r.Requests.collect(out, now)
	r.Storage.collect(out, &r.Topics)
	r.Backup.collect(out)
	r.Mirror.collect(out)

	// Storage is above this test, because it also has names with the prefix kafka_server_brokertopicmetrics_.
	if out.only != nil && !slices.ContainsFunc(out.only, isComputedAtScrape) {
		return
	}

	r.Replica.collect(out)
	r.Group.collect(out)
	r.Share.collect(out)
	r.Controller.collect(out, now, &r.Quorum)
	r.Quorum.collect(out, now)
	r.Log.collect(out, now)
	r.Server.collect(out)
	r.Clients.collect(out)
	collectQuotas(out, &r.Quotas)
	collectFindings(out, func() []Finding {
		findings, _ := r.Health.call()
		return findings
	})
	if lags := r.Lags.Load(); lags != nil {
		collectGroupLags(out, *lags)
	}
	collectMemoryLimits(out, &r.Memory)
	collectSchemaRegistry(out, &r.SchemaRegistry)
	collectHTTPProxy(out, &r.HTTPProxy)
	collectTables(out, &r.Tables)
}

// isComputedAtScrape reports whether a metric is computed at scrape time instead of being counted per request. Computing it is
// slow with many partitions.
func isComputedAtScrape(name string) bool {
	return !strings.HasPrefix(name, "kafka_server_brokertopicmetrics_") && !strings.HasPrefix(name, "kafka_network_requestmetrics_")
}
