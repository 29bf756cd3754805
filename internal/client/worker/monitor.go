package worker

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// result is how a delivery has ended.
type result int

const (
	accepted result = iota
	rejected
	released
	postponed
	unconfirmed // its lock was lost, or its acknowledgement has failed
)

var resultNames = [...]string{"accepted", "rejected", "released", "postponed", "unconfirmed"}

// Totals count deliveries by their result.
type Totals struct {
	Accepted    int64 `json:"accepted"`
	Rejected    int64 `json:"rejected"`
	Released    int64 `json:"released"`
	Postponed   int64 `json:"postponed"`
	Unconfirmed int64 `json:"unconfirmed"`
}

// activity is something that a process must be able to do.
type activity int

const (
	joining activity = iota
	fetching
	checkingSchemas
)

// The process is unhealthy once an activity has been failing for refusalPatience, until it succeeds or is not tried for refusalMemory.
const refusalPatience, refusalMemory = 15 * time.Second, 2 * time.Minute

// Monitor has the totals, the metrics and the health of a process. It is safe for concurrent use.
type Monitor struct {
	results   [len(resultNames)]atomic.Int64
	busy      prometheus.Gauge
	durations prometheus.Histogram
	registry  *prometheus.Registry
	now       func() time.Time

	mu       sync.Mutex
	refusals [checkingSchemas + 1]refusal
}

// refusal describes the errors of an activity since it last succeeded for any worker. It is the zero value if there are none.
type refusal struct {
	since, until time.Time
	latest       error
}

// NewMonitor returns the Monitor of a process with this number of workers.
func NewMonitor(group, topic string, workers int, now func() time.Time) *Monitor {
	m := &Monitor{registry: prometheus.NewRegistry(), now: now}
	m.busy = prometheus.NewGauge(prometheus.GaugeOpts{Name: "brolga_work_busy_workers", Help: "Workers that hold a job."})
	m.durations = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "brolga_work_call_duration_seconds", Help: "Duration of the calls of the handler.",
		Buckets: prometheus.ExponentialBuckets(0.005, 4, 10),
	})
	size := prometheus.NewGauge(prometheus.GaugeOpts{Name: "brolga_work_workers", Help: "Workers of this process."})
	size.Set(float64(workers))

	m.registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	labels := prometheus.Labels{"consumergroup": strings.ToValidUTF8(group, "?"), "topic": topic}
	queue := prometheus.WrapRegistererWith(labels, m.registry)
	queue.MustRegister(m.busy, m.durations, size)
	for i, name := range resultNames {
		opts := prometheus.CounterOpts{
			Name: "brolga_work_jobs_total", Help: "Deliveries, by how they have ended.", ConstLabels: prometheus.Labels{"result": name},
		}
		queue.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(m.results[i].Load()) }))
	}
	return m
}

// Totals returns the counts so far.
func (m *Monitor) Totals() Totals {
	r := &m.results
	return Totals{r[accepted].Load(), r[rejected].Load(), r[released].Load(), r[postponed].Load(), r[unconfirmed].Load()}
}

// observe notes the outcome of a request. An outage of the cluster is no refusal, because restarting this process would not end it.
func (m *Monitor) observe(what activity, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch r := &m.refusals[what]; {
	case err == nil || isClusterOutage(err):
		*r = refusal{}
	case r.latest == nil:
		*r = refusal{m.now(), m.now(), err}
	default:
		r.until, r.latest = m.now(), err
	}
}

func isClusterOutage(err error) bool {
	switch code, _ := errors.AsType[*kerr.Error](err); {
	case code == kerr.UnknownTopicOrPartition, code == kerr.UnknownTopicID:
		return false
	case code != nil:
		return code.Retriable && code != kerr.ShareSessionLimitReached
	}
	return failure.Unreachable(err) && !strings.Contains(err.Error(), "tls:")
}

// Handler serves /metrics and /healthz.
func (m *Monitor) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		if err := m.problem(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	return mux
}

// problem returns why the process has been unable to work although the cluster is up, or nil.
func (m *Monitor) problem() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, r := range m.refusals {
		if r.until.Sub(r.since) >= refusalPatience && m.now().Sub(r.until) < refusalMemory {
			return r.latest
		}
	}
	return nil
}
