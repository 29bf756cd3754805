package view

import "github.com/brolga-io/brolga/internal/jsontype"

// BrokerMetrics contains the metrics of a broker.
type BrokerMetrics struct {
	Known    bool             `json:"known" doc:"False if the broker is not a brolga broker or the console cannot reach its metrics.listener."`
	AsOf     jsontype.Millis  `json:"asOf"`
	Requests []RequestMetrics `json:"requests" doc:"Sorted by total time, in descending order."`
	Values   []Metric         `json:"values" doc:"All metric values, sorted by name."`
}

// RequestMetrics describes the requests of an API since the broker started.
type RequestMetrics struct {
	API      string   `json:"api"`
	Count    float64  `json:"count"`
	Errors   float64  `json:"errors" doc:"Number of errors in responses."`
	SumMs    float64  `json:"sumMs" doc:"Total time of all requests."`
	MedianMs *float64 `json:"medianMs,omitempty" doc:"Absent if there were no recent requests."`
	P99Ms    *float64 `json:"p99Ms,omitempty"`
}

// Metric is a sample, named as in the Prometheus text format.
type Metric struct {
	Name  string  `json:"name"`
	Value float64 `json:"value"`
}
