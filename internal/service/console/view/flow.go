package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
)

// DataFlowQuery selects a page of topics.
type DataFlowQuery struct {
	Search   string       `json:"q,omitempty" doc:"Case-insensitive substring of a topic, group, client ID, principal, host or library."`
	Topic    string       `json:"topic,omitempty" doc:"Return only this topic, with up to 1000 producers and consumers per broker."`
	Internal bool         `json:"internal,omitempty" doc:"Include internal topics."`
	Sort     DataFlowSort `json:"sort,omitempty" doc:"Default: active, which lists the topics that are in use first, by name."`
	Offset   int          `json:"offset,omitempty" doc:"Topics to skip."`
	Limit    int          `json:"limit,omitempty" doc:"Default: 20. At most 50."`
	Graph    bool         `json:"graph,omitempty" doc:"Return the first 1000 topics that are in use, with links in place of their clients."`
}

// DataFlowSort is an order of topics.
type DataFlowSort string

// Values implements Enum.
func (DataFlowSort) Values() []string { return []string{"active", "traffic", "lag"} }

// DataFlow is a page of topics with their clients.
type DataFlow struct {
	Topics      []TopicFlow `json:"topics"`
	Links       []FlowLink  `json:"links" doc:"The edges of the graph, if it was requested."`
	Matched     int         `json:"matched"`
	Restricted  bool        `json:"restricted" doc:"Whether the brokers hide the clients of other users from this one."`
	Unsupported bool        `json:"unsupported" doc:"Whether no broker reports its clients, as with Apache Kafka."`
	Warnings    []string    `json:"warnings" doc:"Reasons why clients or groups are missing and rates may be too low."`
}

// FlowLink is the traffic between a topic and an application, or one of the application's groups.
type FlowLink struct {
	Application string          `json:"application" doc:"Derived from group and client IDs. Empty if they do not identify an application."`
	Client      *FlowClient     `json:"client,omitempty" doc:"The only client of a link without an application."`
	Topic       string          `json:"topic"`
	Writes      bool            `json:"writes"`
	Group       string          `json:"group,omitempty"`
	ClientIDs   []string        `json:"clientIds"`
	Records     float64         `json:"records" doc:"Per second; -1 if unknown. A group's commit rate if its fetches cannot be told apart."`
	Partial     bool            `json:"partial,omitempty" doc:"Whether the traffic on some broker may be missing from the rate."`
	Lag         *jsontype.Int64 `json:"lag,omitempty" doc:"The group's last known lag in this topic; -1 if unknown."`
	Trend       sampler.Trend   `json:"trend" doc:"Trend of the group's lag in this topic."`
	Rereading   bool            `json:"rereading,omitempty" doc:"Whether one of the clients appears to read records repeatedly."`
}

// TopicFlow is a topic with the clients that have used it in the last five minutes.
type TopicFlow struct {
	Topic         manage.TopicRow `json:"topic"`
	Written       *FlowRate       `json:"written,omitempty" doc:"Sum over the producers. Absent if a broker did not report."`
	Producers     []FlowClient    `json:"producers"`
	Groups        []FlowGroup     `json:"groups" doc:"Groups with members come first."`
	OmittedGroups int             `json:"omittedGroups"`
	Consumers     []FlowClient    `json:"consumers" doc:"The consumers that match no member of a group that the user can describe."`
}

// FlowRate is an average per second over the last 15 to 20 seconds, or since the first request if that is more recent.
type FlowRate struct {
	Records float64 `json:"records" doc:"For consumers outside share groups, an upper bound unless the topic's record count is exact."`
	Bytes   float64 `json:"bytes" doc:"Size of the record batches, after compression."`
}

// FlowClient stands for all connections that have the same principal, client ID, host and library.
type FlowClient struct {
	ClientID      string          `json:"clientId"`
	Principal     string          `json:"principal,omitempty"`
	Host          string          `json:"host,omitempty"`
	Library       string          `json:"library,omitempty" doc:"Name and version, if the client sends them (KIP-511)."`
	Combined      string          `json:"combined,omitempty" doc:"overflow or hidden, if this is the sum of several clients."`
	Rate          *FlowRate       `json:"rate,omitempty" doc:"Absent for a group member that no broker reports."`
	IdleMs        jsontype.Millis `json:"idleMs" doc:"Time since the last request."`
	Lag           *jsontype.Int64 `json:"lag,omitempty" doc:"Offsets not yet fetched. Only for consumers without a group, if all brokers reported."`
	LagPartitions int             `json:"lagPartitions,omitempty" doc:"Number of partitions that the lag covers."`
	Partial       bool            `json:"partial,omitempty" doc:"Whether the traffic on some broker may be missing from the rate."`
	Members       int             `json:"members,omitempty" doc:"Number of members of the group that have this client ID and host."`
	Shared        bool            `json:"shared,omitempty" doc:"Whether another group, user or library has the same client ID and host."`
	Console       bool            `json:"console,omitempty" doc:"Whether this is a consumer with the console's client ID."`
	Rereading     bool            `json:"rereading,omitempty" doc:"Whether it fetches far more than is written and than its group commits."`
}

// FlowGroup is a group that reads a topic.
type FlowGroup struct {
	Name           string           `json:"name"`
	Type           string           `json:"type"`
	State          string           `json:"state"`
	Lag            jsontype.Int64   `json:"lag" doc:"Lag in this topic; -1 if unknown."`
	StaleSince     *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the lag is outdated."`
	Committed      float64          `json:"committed" doc:"Records of this topic committed per second; -1 if unknown."`
	Trend          sampler.Trend    `json:"trend" doc:"Trend of the lag in this topic."`
	Finding        string           `json:"finding,omitempty" doc:"The group's health finding, unless it is about other topics."`
	Clients        []FlowClient     `json:"clients"`
	OmittedClients int              `json:"omittedClients"`
}
