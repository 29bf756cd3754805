package adminapi

// DenialsOperation takes a DenialsQuery and returns Denials. It requires DESCRIBE on the cluster.
const DenialsOperation = "acl.denials"

// ConsoleClientID is the client ID of the console's connections.
const ConsoleClientID = "brolga-console"

// DenialsQuery selects the node whose denials are returned.
type DenialsQuery struct {
	// Controller selects the active controller, which authorizes forwarded requests such as CreateTopics, instead of the
	// broker that receives the query.
	Controller bool `json:"controller,omitempty"`
}

// Denials are the requests that one node has denied recently.
type Denials struct {
	Node    int32    `json:"node"`
	Denials []Denial `json:"denials"`
}

// DenialKey identifies the denials that are counted together. ResourceType and Operation have the values of the Kafka protocol.
type DenialKey struct {
	Principal    string `json:"principal"`
	Host         string `json:"host"`
	ResourceType int8   `json:"resourceType"`
	ResourceName string `json:"resourceName"`
	Operation    int8   `json:"operation"`
	// Inexact is set if Principal or ResourceName was truncated or is not valid UTF-8.
	Inexact bool `json:"inexact,omitempty"`
	// Console is set if the client ID was ConsoleClientID. Any client can claim that ID.
	Console bool `json:"console,omitempty"`
}

// Denial describes repeated denials of one operation. Times are in Unix milliseconds.
type Denial struct {
	DenialKey
	Count   int64 `json:"count"`
	FirstMs int64 `json:"firstMs"`
	LastMs  int64 `json:"lastMs"`
	// Request and ClientID are the API name and the client ID of the last denied request.
	Request  string `json:"request"`
	ClientID string `json:"clientId"`
	// Allowed reports whether the current ACLs allow the operation.
	Allowed bool `json:"allowed,omitempty"`
	// Rule is the current ACL that decides the operation, or nil if none applies.
	Rule *ACL `json:"rule,omitempty"`
}

// ACL is an access control entry. Its numbers are those of the Kafka protocol.
type ACL struct {
	ResourceType int8   `json:"resourceType"`
	PatternType  int8   `json:"patternType"`
	ResourceName string `json:"resourceName"`
	Principal    string `json:"principal"`
	Host         string `json:"host"`
	Operation    int8   `json:"operation"`
	Permission   int8   `json:"permission"`
}
