package console

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// clusterHistory returns the charts of the overview.
func (c *call) clusterHistory(query view.HistoryQuery) (history.ClusterHistory, error) {
	cluster := c.cluster
	period, err := historyPeriod(query)
	if err != nil {
		return history.ClusterHistory{}, err
	}

	viewer := c.viewer(cluster)
	result := cluster.Store.Cluster(viewer, cluster.Now(), period)
	cluster.markHistory(&result)

	metrics := cluster.Collecting().BrokerMetrics
	switch newest := metrics.Newest.Load(); {
	case !viewer.DescribeConfigs:
		result.LatencyProblem = failure.Need(auth.DescribeConfigs.String(), "the cluster")
	case cluster.Source == sampler.SourceAdded:
		result.LatencyProblem = "Broker metrics are not read from clusters that were added in the console."
	case metrics.Problem() != nil:
		result.LatencyProblem = "No broker has a metrics.listener that the console can reach. In a secured container, set " +
			"KAFKA_METRICS_LISTENER. Apache Kafka does not support this setting."
	case newest != nil && newest.Missing:
		result.LatencyProblem = "The console cannot reach the metrics of some brokers, so latency omits them, " +
			"and bytes in and out are unknown. " +
			"Set their metrics.listener (KAFKA_METRICS_LISTENER in a container) to an address that it can reach."
	}
	return result, nil
}

// groupHistory returns the charts of a group.
func (c *call) groupHistory(q view.HistoryQuery) (history.GroupHistory, error) {
	s, _, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return history.GroupHistory{}, err
	}
	period, err := historyPeriod(q)
	if err != nil {
		return history.GroupHistory{}, err
	}
	return c.groupCharts(c.cluster, period, s.Name)[s.Name], nil
}

func historyPeriod(q view.HistoryQuery) (time.Duration, error) {
	switch {
	case q.Minutes == 0:
		return time.Hour, nil
	case q.Minutes < 0 || q.Minutes > int(history.Retention.Minutes()):
		return 0, failure.Invalid("minutes", "The period must be between 1 and 1440 minutes.")
	}
	return time.Duration(q.Minutes) * time.Minute, nil
}

func (c *call) groupCharts(cluster *cluster, period time.Duration, names ...string) map[string]history.GroupHistory {
	return cluster.Store.Groups(c.viewer(cluster), cluster.Now(), period, names...)
}

// addSparklines adds the lag of the last hour to each row.
func (c *call) addSparklines(cluster *cluster, rows []manage.GroupRow) {
	names := make([]string, len(rows))
	for i, r := range rows {
		names[i] = r.Name
	}

	charts := c.groupCharts(cluster, time.Hour, names...)
	for i, r := range rows {
		const points = 30
		rows[i].LagHistory = sparkline(charts[r.Name].Lag.Values, points)
	}
}

// sparkline reduces a series to at most n points. Each is the maximum of its part, or unknown if a value in that part is.
func sparkline(values []float64, n int) []float64 {
	line := make([]float64, min(n, len(values)))
	for i := range line {
		part := values[i*len(values)/len(line) : (i+1)*len(values)/len(line)]
		line[i] = slices.Max(part)
		if slices.Min(part) < 0 {
			line[i] = history.Unknown
		}
	}
	return line
}
