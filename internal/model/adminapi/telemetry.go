package adminapi

// Operations on the metrics that clients have pushed to one broker (KIP-714). Like the subscriptions, they require
// DESCRIBE_CONFIGS on the cluster.
const (
	// TelemetryClientsOperation takes a TelemetryQuery and returns TelemetryClients.
	TelemetryClientsOperation = "telemetry.clients"
	// TelemetrySeriesOperation takes a TelemetryInstance and returns TelemetrySeries.
	TelemetrySeriesOperation = "telemetry.series"
)

// MaxTelemetryClients limits TelemetryClients.Clients.
const MaxTelemetryClients = 500

// TelemetryQuery selects client instances.
type TelemetryQuery struct {
	// Search, if not empty, must occur in one of the labels that identify the client. Case is ignored.
	Search string `json:"search,omitempty"`
}

// TelemetryInstance identifies a client instance.
type TelemetryInstance struct {
	Principal  string `json:"principal"`
	Address    string `json:"address"`
	InstanceID string `json:"instanceId"`
}

// TelemetryClient is a client instance that has a subscription.
type TelemetryClient struct {
	TelemetryInstance
	ClientID        string `json:"clientId"`
	SoftwareName    string `json:"softwareName"`
	SoftwareVersion string `json:"softwareVersion"`
	IntervalMs      int32  `json:"intervalMs"`
	// PushedMs is the time of the last push in Unix milliseconds, or 0 if there was none.
	PushedMs int64 `json:"pushedMs"`
	// Series is the number of stored series, and Dropped the number of data points of the last push that were not stored.
	Series  int `json:"series"`
	Dropped int `json:"dropped"`
	// Terminated is true if the client has announced its shutdown.
	Terminated bool `json:"terminated"`
}

// TelemetryClients lists client instances, most recent push first.
type TelemetryClients struct {
	Clients []TelemetryClient `json:"clients"`
	// Truncated is true if more than MaxTelemetryClients match.
	Truncated bool `json:"truncated"`
}

// TelemetrySeries holds the series of a client instance, sorted by name and labels. It is empty for an unknown instance.
type TelemetrySeries struct {
	Series []TelemetryValue `json:"series"`
}

// TelemetryValue is the latest value of a series.
type TelemetryValue struct {
	// Metric is the client's name for the metric, and Name the name on /metrics.
	Metric string            `json:"metric"`
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels,omitempty"`
	Value  float64           `json:"value"`
}
