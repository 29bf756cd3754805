package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// BrokerList contains the brokers of a cluster.
type BrokerList struct {
	Brokers    []BrokerRow     `json:"brokers"`
	Controller int32           `json:"controller"`
	ClusterID  string          `json:"clusterId"`
	Version    string          `json:"version"`
	AsOf       jsontype.Millis `json:"asOf"`
}

// BrokerRow is a broker in the list.
type BrokerRow struct {
	BrokerTile
	LeaderShare   float64         `json:"leaderShare" doc:"The broker's fraction of all partition leaders, from 0 to 1."`
	Preferred     int             `json:"preferred" doc:"Number of partitions for which the broker is the preferred leader."`
	LogDirs       int             `json:"logDirs"`
	FreeBytes     jsontype.Int64  `json:"freeBytes" doc:"Free disk space; -1 if unknown."`
	TotalBytes    jsontype.Int64  `json:"totalBytes" doc:"Total disk space; -1 if unknown."`
	In            float64         `json:"in" doc:"Records written per second to the partitions that the broker leads; -1 if unknown."`
	Problem       string          `json:"problem,omitempty"`
	FollowerDelay jsontype.Millis `json:"followerDelay" doc:"How long records recently waited for the broker as a follower; -1 if unknown."`
}

// Broker is a broker with all details.
type Broker struct {
	BrokerRow
	LogDirList []LogDir        `json:"logDirList"`
	AsOf       jsontype.Millis `json:"asOf"`
}

// LogDir is a log directory of a broker.
type LogDir struct {
	Path       string         `json:"path"`
	Problem    string         `json:"problem,omitempty"`
	Bytes      jsontype.Int64 `json:"bytes" doc:"Total size of the replicas in the directory."`
	FreeBytes  jsontype.Int64 `json:"freeBytes" doc:"Free disk space; -1 if unknown."`
	TotalBytes jsontype.Int64 `json:"totalBytes" doc:"Total disk space; -1 if unknown."`
	Replicas   int            `json:"replicas"`
	Largest    []LogDirLog    `json:"largest" doc:"The 50 largest replicas."`
}

// LogDirLog is a replica in a log directory.
type LogDirLog struct {
	Topic     string         `json:"topic"`
	Partition int32          `json:"partition"`
	Bytes     jsontype.Int64 `json:"bytes"`
	Lag       jsontype.Int64 `json:"lag" doc:"Offset lag of the replica."`
	Future    bool           `json:"future" doc:"Whether the replica is being moved here from another log directory."`
}

// BrokerPartitionQuery selects replicas of a broker.
type BrokerPartitionQuery struct {
	Search string `json:"q,omitempty"`
	Role   string `json:"role,omitempty" doc:"leader, follower, or out-of-sync."`
	Offset int    `json:"offset,omitempty"`
	Limit  int    `json:"limit,omitempty"`
}

// BrokerPartitions is a page of replicas of a broker.
type BrokerPartitions struct {
	Partitions []BrokerPartition `json:"partitions"`
	Matched    int               `json:"matched"`
}

// BrokerPartition is a replica on a broker.
type BrokerPartition struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Leader    int32   `json:"leader"`
	Replicas  []int32 `json:"replicas"`
	ISR       []int32 `json:"isr"`
}

// Quorum is the state of the metadata quorum.
type Quorum struct {
	Leader        int32          `json:"leader"`
	LeaderEpoch   int32          `json:"leaderEpoch"`
	HighWatermark jsontype.Int64 `json:"highWatermark"`
	Voters        []QuorumNode   `json:"voters"`
	Observers     []QuorumNode   `json:"observers"`
	Command       string         `json:"command" doc:"Equivalent command line."`
	Listeners     []QuorumPlace  `json:"listeners"`
}

// QuorumNode is a voter or observer.
type QuorumNode struct {
	ID           int32            `json:"id"`
	LogEnd       jsontype.Int64   `json:"logEnd"`
	Lag          jsontype.Int64   `json:"lag"`
	LastFetch    *jsontype.Millis `json:"lastFetch,omitempty"`
	LastCaughtUp *jsontype.Millis `json:"lastCaughtUp,omitempty"`
	Lagging      bool             `json:"lagging,omitempty" doc:"Set for a voter that is not replicating the metadata log."`
}

// QuorumPlace is a listener endpoint of a controller.
type QuorumPlace struct {
	Node int32  `json:"node"`
	Name string `json:"name"`
	Host string `json:"host"`
	Port int32  `json:"port"`
}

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
