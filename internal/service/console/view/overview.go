package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
)

// Overview contains the data for a cluster's Overview page.
type Overview struct {
	Verdict            Verdict         `json:"verdict"`
	ClusterID          string          `json:"clusterId"`
	Version            string          `json:"version"`
	Controller         int32           `json:"controller" doc:"Node ID of the active controller, which need not be a broker; -1 if there is none."`
	Brokers            []BrokerTile    `json:"brokers"`
	Topics             int             `json:"topics"`
	InternalTopics     int             `json:"internalTopics"`
	Partitions         int             `json:"partitions" doc:"Excludes internal topics, as do topics and records."`
	InternalPartitions int             `json:"internalPartitions"`
	UnderReplicated    int             `json:"underReplicated" doc:"Partitions with fewer in-sync replicas than replicas, including internal ones."`
	Offline            int             `json:"offline" doc:"Partitions without a leader, including internal ones."`
	Groups             int             `json:"groups"`
	Records            jsontype.Int64  `json:"records" doc:"Sum of end offset minus start offset over all partitions."`
	RecordsExact       bool            `json:"recordsExact" doc:"If false, records is an upper bound (compaction, transaction markers)."`
	Bytes              jsontype.Int64  `json:"bytes" doc:"Disk usage of all replicas; -1 if unknown."`
	TopTopics          []TopicRate     `json:"topTopics" doc:"The busiest topics, at most 5."`
	LaggingGroups      []GroupLag      `json:"laggingGroups" doc:"Up to 5 groups that have lag."`
	Events             []history.Event `json:"events" doc:"The 20 most recent events."`
	FailingClients     *int            `json:"failingClients,omitempty" doc:"Clients that failed repeatedly in the last minute, if known."`
	FirstRun           bool            `json:"firstRun" doc:"Whether the cluster has no user topics yet, in which case the UI shows how to connect."`
	AsOf               jsontype.Millis `json:"asOf"`

	Stale           OverviewStaleness `json:"stale"`
	BytesIncomplete bool              `json:"bytesIncomplete" doc:"Set if bytes lacks the current sizes of a broker."`
}

// OverviewStaleness marks outdated totals with the time of their last sample, or 0 if there is none.
type OverviewStaleness struct {
	Records *jsontype.Millis `json:"records,omitempty"`
	Groups  *jsontype.Millis `json:"groups,omitempty"`
}

// Verdict is the health of a cluster.
type Verdict struct {
	Status   history.Level    `json:"status" doc:"The status of the first finding. Without findings it is good, or info if the user lacks permissions."`
	Sentence string           `json:"sentence" doc:"A summary of all findings."`
	Findings []manage.Finding `json:"findings" doc:"Findings, most severe first."`

	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the metadata is outdated: the time of the last sample, or 0 if there is none."`
	Unchecked  []string         `json:"unchecked,omitempty" doc:"What the cluster hides from this user, such as controllers or log directories."`
}

// Recommendations lists the risky settings of a cluster.
type Recommendations struct {
	Recommendations []manage.Finding `json:"recommendations" doc:"Serious ones come first and have the status warning; the others have info."`
	Unchecked       []string         `json:"unchecked,omitempty" doc:"What the cluster hides from this user, such as broker configs."`
	Failures        []string         `json:"failures,omitempty" doc:"The errors of checks that did not complete."`
}

// BrokerState is the observed state of a broker; see health.BrokerState.
type BrokerState string

// Values implements Enum.
func (BrokerState) Values() []string {
	return []string{"online", "down", "unreachable", "isolated", "fenced"}
}

// BrokerTile is a broker on the overview.
type BrokerTile struct {
	ID         int32          `json:"id"`
	Host       string         `json:"host"`
	Port       int32          `json:"port"`
	Published  string         `json:"published,omitempty" doc:"The host:port outside of the container network, if the host is a container."`
	Rack       string         `json:"rack,omitempty"`
	Online     bool           `json:"online" doc:"Whether state is online."`
	State      BrokerState    `json:"state"`
	Controller bool           `json:"controller"`
	Leaders    int            `json:"leaders" doc:"Includes internal topics, as do replicas, outOfSync and bytes."`
	Replicas   int            `json:"replicas"`
	OutOfSync  int            `json:"outOfSync" doc:"Number of the broker's replicas that are not in the ISR."`
	Bytes      jsontype.Int64 `json:"bytes" doc:"Disk usage; -1 if unknown."`
}

// HistoryQuery selects the time range of a history.
type HistoryQuery struct {
	Minutes int `json:"minutes,omitempty" doc:"Default: 60, at most 1440."`
}

// TopicRate is the write rate of a topic.
type TopicRate struct {
	Topic string  `json:"topic"`
	In    float64 `json:"in" doc:"Records per second."`
}

// GroupLag is the lag of a group.
type GroupLag struct {
	Group      string           `json:"group"`
	State      string           `json:"state"`
	Lag        jsontype.Int64   `json:"lag"`
	TimeBehind *jsontype.Millis `json:"timeBehind,omitempty" doc:"Milliseconds."`
	Trend      sampler.Trend    `json:"trend"`
	Finding    string           `json:"finding,omitempty" doc:"The group's health finding."`
	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the lag is outdated: the time of the last sample, or 0 if there is none."`
}

// Connect contains what users need to connect their own clients.
type Connect struct {
	Flags      string               `json:"flags" doc:"The connection options of brolga's commands, quoted for a shell."`
	Bootstrap  string               `json:"bootstrap" doc:"Bootstrap servers for clients on the user's machine."`
	Addresses  []ClientAddress      `json:"addresses" doc:"The bootstrap servers, followed by those for containers if they differ."`
	Docker     *DockerExec          `json:"docker,omitempty" doc:"Set if brolga's commands can run in the console's Docker container."`
	Advertised []sampler.Advertised `json:"advertised" doc:"The advertised listeners of the brokers."`
	Snippets   []Snippet            `json:"snippets"`
}

// ClientAddress is a value for bootstrap.servers.
type ClientAddress struct {
	Servers string `json:"servers"`
	Clients string `json:"clients" doc:"Which clients can probably reach it, such as: From the broker's machine."`
}

// DockerExec says how to run brolga's commands with docker exec.
type DockerExec struct {
	Container string `json:"container" doc:"The container's short ID."`
	Flags     string `json:"flags" doc:"The connection options in that container, quoted for a shell."`
}

// Snippet is a code example.
type Snippet struct {
	ID       string `json:"id" doc:"docker, host, container, java, python, node, go, dotnet, rust."`
	Title    string `json:"title"`
	Language string `json:"language" doc:"sh, java, python, javascript, go, csharp, rust."`
	Text     string `json:"text"`
}
