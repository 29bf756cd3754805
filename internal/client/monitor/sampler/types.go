package sampler

// ClusterSource is where a cluster was configured.
type ClusterSource string

// Cluster sources.
const (
	SourceBuiltIn     ClusterSource = "builtin"
	SourceEnvironment ClusterSource = "environment"
	SourceCommandLine ClusterSource = "commandline"
	SourceAdded       ClusterSource = "added"
)

// Values implements Enum.
func (ClusterSource) Values() []string {
	return []string{"builtin", "environment", "commandline", "added"}
}

// ClusterStatus is the state of the connection to a cluster.
type ClusterStatus string

// States of the connection to a cluster.
const (
	StatusOnline     ClusterStatus = "online"
	StatusDegraded   ClusterStatus = "degraded" // reachable, but a broker or the controller quorum is unavailable
	StatusConnecting ClusterStatus = "connecting"
	StatusOffline    ClusterStatus = "offline"
)

// Values implements Enum.
func (ClusterStatus) Values() []string {
	return []string{"online", "degraded", "connecting", "offline"}
}

// Trend is the direction in which a lag changes.
type Trend string

// Lag trends.
const (
	TrendUnknown Trend = "unknown"
	TrendSteady  Trend = "steady"
	TrendGrowing Trend = "growing"
	TrendFalling Trend = "falling"
)

// Values implements Enum.
func (Trend) Values() []string { return []string{"unknown", "steady", "growing", "falling"} }

// Advertised is the advertised address of a broker.
type Advertised struct {
	Broker int32  `json:"broker"`
	Host   string `json:"host"`
	Port   int32  `json:"port"`
	Note   string `json:"note,omitempty" doc:"Describes which clients can probably reach the address."`
}
