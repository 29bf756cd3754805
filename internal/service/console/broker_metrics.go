package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) brokerMetrics() {
	t.tag = "brokers"
	t.get("/clusters/{cluster}/brokers/{broker}/metrics", "getBrokerMetrics",
		"Get a broker's request statistics by API and the values of its /metrics endpoint, except for those of groups and "+
			"topics. Available for brolga brokers only.", noInput((*call).brokerMetrics))
}

// requestMetrics is the name prefix of the request metrics.
const requestMetrics = "kafka_network_requestmetrics_"

func (c *call) brokerMetrics() (view.BrokerMetrics, error) {
	id, err := c.brokerID()
	if err != nil {
		return view.BrokerMetrics{}, err
	}
	m := c.cluster.AllBrokerMetrics(c)
	if m == nil || m.Brokers[id] == nil {
		return view.BrokerMetrics{}, nil
	}

	samples := m.Brokers[id]
	result := view.BrokerMetrics{Known: true, AsOf: jsontype.Millis(m.At.UnixMilli()), Requests: requestTimes(samples)}
	for _, name := range slices.Sorted(maps.Keys(samples)) {
		// DESCRIBE_CONFIGS on the cluster does not allow the caller to see the names of groups and topics.
		if _, labels, _ := strings.Cut(name, "{"); labelValue(labels, "group") != "" || labelValue(labels, "topic") != "" {
			continue
		}
		if n := samples[name]; n == n { // skip NaN, which means no recent samples
			result.Values = append(result.Values, view.Metric{Name: name, Value: n})
		}
	}
	return result, nil
}

// requestTimes returns the statistics of each API that has received requests, in descending order of total time.
func requestTimes(samples sampler.Samples) []view.RequestMetrics {
	byAPI := map[string]*view.RequestMetrics{}
	for name, value := range samples {
		rest, ok := strings.CutPrefix(name, requestMetrics)
		if !ok || value != value { // skip NaN
			continue
		}
		metric, labels, _ := strings.Cut(rest, "{")
		api := labelValue(labels, "request")
		if api == "" {
			continue
		}

		stats := byAPI[api]
		if stats == nil {
			stats = &view.RequestMetrics{API: api}
			byAPI[api] = stats
		}

		switch metric {
		case "requests_total":
			stats.Count += value // one series per API version
		case "errors_total":
			if labelValue(labels, "error") != "NONE" {
				stats.Errors += value
			}
		case "totaltimems_sum":
			stats.SumMs = value
		case "totaltimems":
			switch labelValue(labels, "quantile") {
			case "0.5":
				stats.MedianMs = &value
			case "0.99":
				stats.P99Ms = &value
			}
		}
	}

	var all []view.RequestMetrics
	for _, api := range slices.Sorted(maps.Keys(byAPI)) {
		all = append(all, *byAPI[api])
	}
	slices.SortStableFunc(all, func(a, b view.RequestMetrics) int { return cmp.Compare(b.SumMs, a.SumMs) })
	return all
}

// labelValue extracts the value of a label from a list such as a="x",b="y"}.
func labelValue(labels, name string) string {
	_, rest, ok := strings.Cut(","+labels, ","+name+`="`)
	if !ok {
		return ""
	}
	value, _, _ := strings.Cut(rest, `"`)
	return value
}
