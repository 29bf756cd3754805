package adminapi

import "strings"

// Operations on the clients that have recently written to or read from one broker. They cover the topics on which the caller has
// DESCRIBE. Seeing the clients of other users also requires DESCRIBE and DESCRIBE_CONFIGS on the cluster.
const (
	// FlowTopicsOperation takes a FlowSearch and returns FlowTopics.
	FlowTopicsOperation = "flow.topics"
	// FlowClientsOperation takes a FlowQuery and returns Flows.
	FlowClientsOperation = "flow.clients"
)

// Limits of the flow operations.
const (
	MaxFlowTopics      = 50
	MaxFlowSearchBytes = 256
	// MaxFlows is divided evenly among the producers and the consumers of the requested topics.
	MaxFlows = 2000
)

// FlowSearch selects clients.
type FlowSearch struct {
	// Search is a substring of a client's principal, ID, host or "library version". Case is ignored.
	Search string `json:"search,omitempty"`
}

// FlowTopics lists the topics that have a matching client.
type FlowTopics struct {
	// Bytes is the recent traffic of those clients, by topic.
	Bytes map[string]int64 `json:"bytes"`
	// Overflow is true if some clients are counted without their identity, so that a search can miss them.
	Overflow bool `json:"overflow"`
}

// FlowQuery selects topics. If a topic has too many clients to list, those that match the search are preferred.
type FlowQuery struct {
	FlowSearch
	Topics []string `json:"topics"`
}

// Flows is the recent traffic of the requested topics.
type Flows struct {
	Topics map[string][]Flow `json:"topics"`
	// WindowMs is the period, up to now, in which the records and bytes were counted.
	WindowMs int64 `json:"windowMs"`
	// Restricted is true if the caller may not see the clients of other users.
	Restricted bool `json:"restricted"`
	// Unattributed is true if such a caller's own clients may be among the traffic that is counted without a user.
	Unattributed bool `json:"unattributed,omitempty"`
}

// Values of FlowClient.API.
const (
	FlowProduce    = "produce"
	FlowFetch      = "fetch"
	FlowShareFetch = "shareFetch"
)

// Values of FlowClient.Combined.
const (
	// FlowOverflow stands for the clients that exceed a limit. The principal is set if they belong to one user.
	FlowOverflow = "overflow"
	// FlowHidden stands for the producers that the caller may not see.
	FlowHidden = "hidden"
)

// FlowClient identifies the connections whose traffic is counted together.
type FlowClient struct {
	API             string `json:"api"`
	Principal       string `json:"principal,omitempty"`
	ClientID        string `json:"clientId,omitempty"`
	Host            string `json:"host,omitempty"`
	SoftwareName    string `json:"softwareName,omitempty"`
	SoftwareVersion string `json:"softwareVersion,omitempty"`
	// Combined is empty for a single client.
	Combined string `json:"combined,omitempty"`
}

// Flow is the traffic between a client and a topic.
type Flow struct {
	FlowClient
	// Records counts offsets for FlowFetch, so it includes transaction markers and the gaps that compaction leaves.
	Records int64 `json:"records"`
	Bytes   int64 `json:"bytes"`
	// AgeMs and IdleMs are the times since the first and the last request.
	AgeMs  int64 `json:"ageMs"`
	IdleMs int64 `json:"idleMs"`
	// Lag is the number of offsets that the client has yet to fetch from the partitions that it reads here, or -1 if unknown.
	Lag int64 `json:"lag"`
	// LagPartitions is the number of partitions that Lag covers.
	LagPartitions int `json:"lagPartitions,omitempty"`
}

// Matches reports whether a FlowSearch, which must be in lower case, selects the client.
func (c *FlowClient) Matches(search string) bool {
	has := func(s string) bool { return strings.Contains(strings.ToLower(s), search) }
	return search == "" || has(c.ClientID) || has(c.Principal) || has(c.Host) || has(c.SoftwareName+" "+c.SoftwareVersion)
}

// ClipFlowText returns a client ID or principal as the flow operations report it.
func ClipFlowText(s string) string {
	const limit = 256
	if len(s) > limit {
		s = s[:limit] + "…"
	}
	return strings.ToValidUTF8(s, "?")
}
