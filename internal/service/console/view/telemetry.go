package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// TelemetryQuery selects the clients of a Telemetry.
type TelemetryQuery struct {
	Search string `json:"q,omitempty" doc:"Text that the client ID, instance ID, software, address or principal must contain."`
}

// Telemetry describes the client metrics subscriptions of a cluster (KIP-714), and the clients that they apply to.
type Telemetry struct {
	Subscriptions []MetricsSubscription `json:"subscriptions"`
	Clients       []TelemetryClient     `json:"clients" doc:"Sorted by client ID."`
	Truncated     bool                  `json:"truncated" doc:"More clients match than are listed."`
	Unsupported   string                `json:"unsupported,omitempty" doc:"The reason why the brokers cannot list clients."`
	Warnings      []string              `json:"warnings,omitempty" doc:"Brokers that did not respond."`
	Command       string                `json:"command"`
}

// MetricsSubscription requests metrics from the clients that match it.
type MetricsSubscription struct {
	Name       string   `json:"name"`
	Metrics    []string `json:"metrics" doc:"Prefixes of metric names, or * for all."`
	IntervalMs int32    `json:"intervalMs"`
	Match      []string `json:"match" doc:"selector=pattern entries, all of which must match. Empty for all clients."`
}

// TelemetryClient is a client instance that has a subscription.
type TelemetryClient struct {
	Broker          int32           `json:"broker" doc:"The broker that received the last push."`
	Principal       string          `json:"principal"`
	Address         string          `json:"address"`
	InstanceID      string          `json:"instanceId"`
	ClientID        string          `json:"clientId"`
	SoftwareName    string          `json:"softwareName"`
	SoftwareVersion string          `json:"softwareVersion"`
	IntervalMs      int32           `json:"intervalMs"`
	Pushed          jsontype.Millis `json:"pushed" doc:"The time of the last push, or 0."`
	Series          int             `json:"series"`
	Dropped         int             `json:"dropped" doc:"The data points of the last push that exceeded a limit or have an unsupported type."`
	Terminated      bool            `json:"terminated" doc:"The client has shut down."`
}

// ClientSeriesQuery identifies a TelemetryClient.
type ClientSeriesQuery struct {
	Broker     int32  `json:"broker"`
	Principal  string `json:"principal"`
	Address    string `json:"address"`
	InstanceID string `json:"instanceId"`
}

// ClientSeries holds the latest values that a client has pushed. It is empty once they have expired.
type ClientSeries struct {
	Series []ClientValue `json:"series"`
}

// ClientValue is the latest value of a series.
type ClientValue struct {
	Metric string            `json:"metric" doc:"The client's name for the metric."`
	Name   string            `json:"name" doc:"The name on the broker's /metrics endpoint."`
	Labels map[string]string `json:"labels,omitempty"`
	Value  float64           `json:"value"`
}
