package adminapi

// PermissionsOperation takes a PermissionsQuery and returns Permissions. Every broker serves it. Clients need no
// permission to ask about themselves, and DESCRIBE on the cluster to ask about another user.
const PermissionsOperation = "permissions.list"

// MaxPermissionsTopics limits PermissionsQuery.Topics.
const MaxPermissionsTopics = 1000

// PermissionsQuery asks what the ACLs allow, so that a service outside the broker need not evaluate them.
type PermissionsQuery struct {
	// User replaces the client's own principal.
	User string `json:"user,omitempty"`
	// Host is the IP address for host-based ACLs. The default is the client's.
	Host string `json:"host,omitempty"`
	// Topics need not exist, nor be valid names.
	Topics []string `json:"topics,omitempty"`
}

// Permissions holds sets of allowed operations, with one bit for each operation as in a Metadata response.
type Permissions struct {
	Principal string `json:"principal"`
	// Authorizer is false if the cluster allows everything. DenyByDefault is true if it denies what no ACL mentions.
	Authorizer    bool  `json:"authorizer"`
	DenyByDefault bool  `json:"denyByDefault"`
	Cluster       int32 `json:"cluster"`
	// Topics is in the order of the query.
	Topics []int32 `json:"topics"`
}
