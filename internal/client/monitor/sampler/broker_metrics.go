package sampler

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// BrokerMetrics holds the metrics of the brokers that have a metrics.listener. Apache Kafka has no such listener.
type BrokerMetrics struct {
	At      time.Time
	Brokers map[int32]Samples
	Missing bool // metrics are unavailable for at least one online broker
	Charts  bool // only the metrics for the charts were requested
}

// Samples maps a series in the Prometheus text format, such as name{label="value"}, to its current value. Per-topic
// series are omitted.
type Samples map[string]float64

// metricsSource reads the metrics of a cluster's brokers.
type metricsSource struct {
	http *http.Client
	mu   sync.Mutex
	urls map[int32]string // by broker ID; "" if the broker has no metrics listener
	// allUntil is the Unix time in nanoseconds until which all metrics are scraped. With 10,000 partitions, that costs
	// a broker about 20% of a core.
	allUntil atomic.Int64
}

func newMetricsSource(dialTLS connpool.DialFunc) *metricsSource {
	transport := &http.Transport{
		DialContext:         (&net.Dialer{Timeout: scrapeTimeout}).DialContext,
		DialTLSContext:      dialTLS,
		IdleConnTimeout:     2 * time.Minute,
		MaxIdleConnsPerHost: 1,
	}
	limited := web.LimitedTransport{MaxBytes: 32 << 20, System: "the metrics endpoint", Advice: "check its URL", Next: transport}
	return &metricsSource{urls: map[int32]string{}, http: web.NewClient(limited, scrapeTimeout, web.RefuseRedirects)}
}

const scrapeTimeout = 3 * time.Second

// errNoMetrics is returned if no broker's metrics can be read.
var errNoMetrics = errors.New("broker metrics are unavailable")

// fetchBrokerMetrics scrapes the metrics of all online brokers.
func (s *Sampler) fetchBrokerMetrics(ctx context.Context, _ *BrokerMetrics) (*BrokerMetrics, error) {
	meta := s.Meta.Newest.Load()
	// The broker chooses the metrics address, so a user-added cluster could direct the console to any host and port.
	if meta == nil || s.Source == SourceAdded {
		return nil, errNoMetrics
	}

	result := &BrokerMetrics{At: s.Now(), Brokers: map[int32]Samples{}, Charts: s.metrics.allUntil.Load() <= s.Now().UnixNano()}
	var mu sync.Mutex
	var scrapes sync.WaitGroup
	for _, broker := range meta.Brokers {
		if !broker.Online {
			continue
		}
		scrapes.Go(func() {
			address, err := s.metricsURL(ctx, broker)
			if err != nil || address == "" {
				return
			}

			if result.Charts {
				address += "?" + chartMetrics
			}
			samples, err := s.metrics.read(ctx, address)
			if err != nil {
				s.Log.Debug("Failed to read broker metrics", "broker", broker.ID, "err", err)
				return
			}

			mu.Lock()
			defer mu.Unlock()
			result.Brokers[broker.ID] = samples
		})
	}
	scrapes.Wait()

	result.Missing = len(result.Brokers) < meta.Online()
	if len(result.Brokers) == 0 {
		return nil, errNoMetrics
	}
	return result, nil
}

// metricsURL returns the URL of a broker's metrics according to its metrics.listener, or "" if it has none.
func (s *Sampler) metricsURL(ctx context.Context, broker clusterinfo.Broker) (string, error) {
	source := s.metrics
	source.mu.Lock()
	address, known := source.urls[broker.ID]
	source.mu.Unlock()
	if known {
		return address, nil
	}

	const key = "metrics.listener"
	id := strconv.Itoa(int(broker.ID))
	configs, err := s.DescribeConfigs(ctx, kmsg.ConfigResourceTypeBroker, []string{id}, []string{key})
	if err != nil {
		return "", err
	}
	for _, c := range configs[id] {
		if c.Name == key && c.Value != nil {
			address = metricsAddress(*c.Value, broker.Host, slices.Contains(s.LocalBrokers, broker.ID))
			if address == "" && *c.Value != web.Off {
				return "", nil // not cached, because the charts ask the operator to change it
			}
		}
	}

	source.mu.Lock()
	source.urls[broker.ID] = address
	source.mu.Unlock()
	return address, nil
}

// metricsAddress returns the URL at which this machine reaches a metrics listener. It returns "" for a loopback
// listener on another machine.
func metricsAddress(listener, brokerHost string, local bool) string {
	a, err := web.ParseAddress(listener)
	switch {
	case err != nil, a.IsLoopback() && !local:
		return ""
	case a.IsWildcard() && local:
		a.Host = "localhost"
	case !a.IsLoopback():
		a.Host = brokerHost
	}
	return a.String() + "/metrics"
}

// read scrapes one broker's metrics.
func (s *metricsSource) read(ctx context.Context, address string) (Samples, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	if req.URL.RawQuery != "" {
		req.Header.Set("Accept-Encoding", "identity") // compression is not worthwhile for a few lines
	}

	resp, err := s.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", address, resp.Status)
	}

	return parseSamples(resp.Body)
}

// parseSamples parses the Prometheus text format.
func parseSamples(r io.Reader) (Samples, error) {
	samples := Samples{}
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		line := lines.Text()
		if strings.HasPrefix(line, "#") || strings.Contains(line, `topic="`) {
			continue
		}

		end := strings.LastIndexByte(line, '}') + 1 // label values may contain spaces
		space := strings.IndexByte(line[end:], ' ')
		if space < 0 {
			continue
		}
		name, value := line[:end+space], line[end+space+1:]
		if n, err := strconv.ParseFloat(value, 64); err == nil {
			samples[name] = n
		}
	}
	return samples, lines.Err()
}

// AllBrokerMetrics returns the full set of broker metrics, or nil if they are unavailable.
func (s *Sampler) AllBrokerMetrics(ctx context.Context) *BrokerMetrics {
	s.metrics.allUntil.Store(s.Now().Add(watchTime).UnixNano())
	if m := s.BrokerMetrics.Newest.Load(); m == nil || !m.Charts {
		return m
	}

	s.AwaitRefresh(ctx, s.BrokerMetrics)
	if m := s.BrokerMetrics.Newest.Load(); m == nil || !m.Charts {
		return m
	}
	return nil // the refresh failed
}

// The broker metrics that the charts show.
const (
	bytesIn          = "kafka_server_brokertopicmetrics_bytesin_total"
	bytesOut         = "kafka_server_brokertopicmetrics_bytesout_total"
	requestTotalTime = "kafka_network_requestmetrics_totaltimems"
	requestLocalTime = "kafka_network_requestmetrics_localtimems"
)

// chartMetrics is the query string that selects those metrics, which spares an idle broker the cost of a full scrape.
var chartMetrics = url.Values{"name[]": {bytesIn, bytesOut, requestTotalTime, requestLocalTime}}.Encode()

// chartValues returns the chart values since an earlier response. Both responses may be nil.
func (m *BrokerMetrics) chartValues(earlier *BrokerMetrics) history.BrokerValues {
	if m == nil {
		m = &BrokerMetrics{Missing: true}
	}
	const p99 = `",quantile="0.99"}`
	return history.BrokerValues{
		BytesIn: float32(m.rate(earlier, bytesIn)), BytesOut: float32(m.rate(earlier, bytesOut)),
		ProduceMs: float32(m.largest(requestTotalTime + `{request="Produce` + p99)),
		FetchMs:   float32(m.largest(requestLocalTime + `{request="Fetch` + p99)),
	}
}

// rate returns the per-second increase of a counter, summed over all brokers. It is unknown if a broker is missing,
// because a partial sum would be mistaken for the total.
func (m *BrokerMetrics) rate(earlier *BrokerMetrics, name string) float64 {
	if earlier == nil || m.Missing || earlier.Missing || !m.At.After(earlier.At) {
		return history.Unknown
	}

	sum := 0.0
	for id, samples := range m.Brokers {
		if before, known := earlier.Brokers[id][name]; known {
			sum += max(0, samples[name]-before) // a restart resets the counter
		}
	}
	return sum / m.At.Sub(earlier.At).Seconds()
}

// largest returns the maximum of a metric over all brokers.
func (m *BrokerMetrics) largest(name string) float64 {
	highest := float64(history.Unknown)
	for _, samples := range m.Brokers {
		if n, known := samples[name]; known && n > highest { // false for NaN, which means no recent observations
			highest = n
		}
	}
	return highest
}
