package adminapi

// The operations on roles. Changes require ALTER on the cluster, like changes to ACLs, and the others require DESCRIBE.
const (
	// RoleListOperation takes no arguments and returns Roles.
	RoleListOperation = "role.list"
	// RoleChangeOperation takes a RoleChange and returns RoleChanged.
	RoleChangeOperation = "role.change"
	// ExplainOperation takes an AccessQuery and returns an Explanation.
	ExplainOperation = "acl.explain"
)

// Roles lists the roles that have members or that an ACL names, sorted by name.
type Roles struct {
	Roles []Role `json:"roles"`
}

// Role is a named set of users and groups.
type Role struct {
	Name    string   `json:"name"`
	Members []string `json:"members"`
	// Allows and Denies count the ACLs that name the role.
	Allows int `json:"allows"`
	Denies int `json:"denies"`
}

// RoleChange changes the members of a role, completely or not at all. Removing a principal that is not a member is an
// error, so that a typing mistake does not look like a revocation.
type RoleChange struct {
	Role   string   `json:"role"`
	Add    []string `json:"add,omitempty"`
	Remove []string `json:"remove,omitempty"`
	// Delete removes all members. It cannot be combined with Add or Remove.
	Delete bool `json:"delete,omitempty"`
}

// RoleChanged lists the members that a RoleChange has added and removed.
type RoleChanged struct {
	Added   []string `json:"added,omitempty"`
	Removed []string `json:"removed,omitempty"`
}

// AccessQuery asks whether a principal may perform an operation. Its numbers are those of the Kafka protocol.
type AccessQuery struct {
	// Principal defaults to the caller, with the groups and the address of its connection.
	Principal string `json:"principal,omitempty"`
	// Groups are the groups in the principal's token, which the cluster does not store.
	Groups []string `json:"groups,omitempty"`
	// Host is the client's IP address. Without it, only the ACLs for all hosts apply.
	Host         string `json:"host,omitempty"`
	Operation    int8   `json:"operation"`
	ResourceType int8   `json:"resourceType"`
	ResourceName string `json:"resourceName"`
}

// ReasonSuperUser is the Reason of every Explanation for a super user.
const ReasonSuperUser = "The principal is listed in super.users."

// Explanation is the decision of a broker's authorizer, and the reason for it.
type Explanation struct {
	Principal string   `json:"principal"`
	Groups    []string `json:"groups,omitempty"`
	Roles     []string `json:"roles,omitempty"`
	Allowed   bool     `json:"allowed"`
	Reason    string   `json:"reason"`
	// Rule is the ACL that decides, if any.
	Rule *ACL `json:"rule,omitempty"`
	// Conditional holds up to 20 ACLs that have the opposite effect for other groups or hosts than those in the question.
	Conditional []ACL `json:"conditional,omitempty"`
}
