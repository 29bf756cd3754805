package history

import "github.com/brolga-io/brolga/internal/client/jsontype"

// Event is a change in the cluster.
type Event struct {
	ID        jsontype.Int64  `json:"id" doc:"Monotonically increasing."`
	At        jsontype.Millis `json:"at"`
	Kind      EventKind       `json:"kind"`
	Status    Level           `json:"status"`
	Sentence  string          `json:"sentence"`
	Topic     string          `json:"topic,omitempty"`
	Partition *int32          `json:"partition,omitempty"`
	Group     string          `json:"group,omitempty"`
	Broker    *int32          `json:"broker,omitempty"`
	User      string          `json:"user,omitempty" doc:"The user who made the change through the console."`

	Details     []EventDetail `json:"details" doc:"Consequences of the event, or the changes that it summarizes; at most 50."`
	MoreDetails int           `json:"moreDetails,omitempty" doc:"Number of details omitted."`
}

// EventDetail is a part of an event.
type EventDetail struct {
	Topic     string `json:"topic,omitempty"`
	Partition *int32 `json:"partition,omitempty"`
	Sentence  string `json:"sentence"`
}

// EventKind is the subject of an event.
type EventKind string

// Kinds of events.
const (
	EventBroker     EventKind = "broker"
	EventController EventKind = "controller"
	EventLeader     EventKind = "leader"
	EventISR        EventKind = "isr"
	EventTopic      EventKind = "topic"
	EventGroup      EventKind = "group"
	EventChange     EventKind = "change"
)

// Values implements Enum.
func (EventKind) Values() []string {
	return []string{"broker", "controller", "leader", "isr", "topic", "group", "change"}
}

// EventQuery selects events.
type EventQuery struct {
	Kind   EventKind      `json:"kind,omitempty"`
	Topic  string         `json:"topic,omitempty"`
	Group  string         `json:"group,omitempty"`
	Before jsontype.Int64 `json:"before,omitempty" doc:"Return only events with a smaller ID."`
	Limit  int            `json:"limit,omitempty" doc:"Default: 100."`
}

// EventPage is a page of events, newest first.
type EventPage struct {
	Events []Event `json:"events"`
	More   bool    `json:"more"`
}

// GroupHistory contains the charts of a group.
type GroupHistory struct {
	Lag     Series `json:"lag"`
	Members Series `json:"members"`
	Out     Series `json:"out" doc:"Records committed per second; -1 if unknown."`
}

// Level is the severity of an event, and how the console's API spells that of a finding.
type Level string

// Severity levels.
const (
	LevelGood    Level = "good"
	LevelInfo    Level = "info"
	LevelWarning Level = "warning"
	LevelBad     Level = "bad"
	LevelUnknown Level = "unknown"
)

// Values implements Enum.
func (Level) Values() []string { return []string{"good", "info", "warning", "bad", "unknown"} }

// Series is a time series, oldest value first. Times and Values have the same length.
type Series struct {
	Times  []jsontype.Millis `json:"times"`
	Values []float64         `json:"values"`
}

// ClusterHistory contains the time series of a cluster. Each series has the same length as Times; -1 means unknown.
type ClusterHistory struct {
	Times      []jsontype.Millis `json:"times"`
	RecordsIn  []float64         `json:"recordsIn" doc:"Records written per second."`
	RecordsOut []float64         `json:"recordsOut" doc:"Records committed by groups per second."`
	Lag        []float64         `json:"lag" doc:"Total lag of all groups, in records."`
	LogGrowth  []float64         `json:"logGrowth" doc:"Log growth of the leader replicas, in bytes per second."`
	BytesIn    []float64         `json:"bytesIn" doc:"Bytes produced per second. Available only if all brokers expose metrics.listener."`
	BytesOut   []float64         `json:"bytesOut" doc:"Bytes fetched by consumers per second."`
	ProduceMs  []float64         `json:"produceMs" doc:"Highest p99 Produce request time among the brokers that report it."`
	FetchMs    []float64         `json:"fetchMs" doc:"Highest p99 Fetch request time, excluding the time spent waiting for data."`

	LatencyProblem string `json:"latencyProblem,omitempty" doc:"Why the brokers' metrics are unavailable or incomplete."`
}
