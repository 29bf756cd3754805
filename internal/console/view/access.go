package view

import "github.com/brolga-io/brolga/internal/jsontype"

// ACL is a Kafka access control entry together with its resource pattern.
type ACL struct {
	Resource   ACLResource   `json:"resource"`
	Pattern    ACLPattern    `json:"pattern" doc:"Pattern type. PREFIXED matches every resource name that starts with name."`
	Name       string        `json:"name" doc:"Resource name: * for all resources, kafka-cluster for the cluster."`
	Principal  string        `json:"principal" doc:"A principal such as User:alice, or User:* for all users."`
	Host       string        `json:"host" doc:"An IP address, a CIDR range such as 10.0.0.0/8, or *."`
	Operation  ACLOperation  `json:"operation"`
	Permission ACLPermission `json:"permission"`
}

// ACLResource is a resource type.
type ACLResource string

// Values implements Enum.
func (ACLResource) Values() []string {
	return []string{"TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"}
}

// ACLPattern is the pattern type of an ACL.
type ACLPattern string

// Pattern types.
const (
	PatternLiteral  ACLPattern = "LITERAL"
	PatternPrefixed ACLPattern = "PREFIXED"
)

// Values implements Enum.
func (ACLPattern) Values() []string { return []string{"LITERAL", "PREFIXED"} }

// ACLOperation is an operation on a resource.
type ACLOperation string

// Values implements Enum.
func (ACLOperation) Values() []string {
	return []string{"ALL", "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS",
		"IDEMPOTENT_WRITE", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT"}
}

// ACLPermission is the permission type of an ACL.
type ACLPermission string

// Permission types.
const (
	PermissionAllow ACLPermission = "ALLOW"
	PermissionDeny  ACLPermission = "DENY"
)

// Values implements Enum.
func (ACLPermission) Values() []string { return []string{"ALLOW", "DENY"} }

// ACLQuery selects a page of ACLs.
type ACLQuery struct {
	Search   string      `json:"q,omitempty" doc:"Case-insensitive substring of the resource name or principal."`
	Resource ACLResource `json:"resource,omitempty"`
	Offset   int         `json:"offset,omitempty"`
	Limit    int         `json:"limit,omitempty" doc:"Default: 100."`
}

// ACLPage is a page of ACLs, sorted by resource and principal.
type ACLPage struct {
	ACLs    []ACL  `json:"acls"`
	Total   int    `json:"total"`
	Matched int    `json:"matched"`
	Command string `json:"command" doc:"Equivalent command line."`
}

// ACLPreset selects the ACLs that kafka-acls creates with --producer, --consumer or both.
type ACLPreset struct {
	Producer        bool       `json:"producer,omitempty" doc:"Allow WRITE, DESCRIBE and CREATE on the topics."`
	Consumer        bool       `json:"consumer,omitempty" doc:"Allow READ and DESCRIBE on the topics, and READ on the group."`
	Principal       string     `json:"principal"`
	Host            string     `json:"host,omitempty" doc:"An IP address or a CIDR range. Default: any host."`
	Pattern         ACLPattern `json:"pattern,omitempty" doc:"Applies to the topics, the group and the transactional ID. Default: LITERAL."`
	Topics          []string   `json:"topics"`
	Group           string     `json:"group,omitempty" doc:"Required for a consumer."`
	TransactionalID string     `json:"transactionalId,omitempty" doc:"Allow a producer WRITE and DESCRIBE on this transactional ID."`
	Idempotent      bool       `json:"idempotent,omitempty" doc:"Allow a producer IDEMPOTENT_WRITE on the cluster, which only brokers before Kafka 2.8 require."`
}

// ACLPresetResult lists the ACLs of a preset.
type ACLPresetResult struct {
	jsontype.Done
	ACLs []PresetACL `json:"acls"`
}

// PresetACL is an ACL of a preset.
type PresetACL struct {
	ACL    ACL  `json:"acl"`
	Exists bool `json:"exists" doc:"Whether the ACL existed before the request."`
}

// AccessQuery checks whether one principal, or each known principal, may perform an operation on a resource.
type AccessQuery struct {
	Resource  ACLResource  `json:"resource"`
	Name      string       `json:"name,omitempty" doc:"Resource name. Not required for CLUSTER."`
	Operation ACLOperation `json:"operation"`
	Principal string       `json:"principal,omitempty" doc:"A principal such as User:alice. Default: every principal named in a matching ACL."`
	Groups    string       `json:"groups,omitempty" doc:"The groups in the principal's token, separated by commas and quoted as in CSV."`
	Host      string       `json:"host,omitempty" doc:"Client IP address. Default: every address named in a matching ACL."`
}

// Access is the result of an access check.
type Access struct {
	Verdicts []AccessVerdict `json:"verdicts" doc:"Super users first, then sorted by principal."`
	Complete bool            `json:"complete" doc:"Whether super.users and allow.everyone.if.no.acl.found are known. Brokers do not expose them to clients; if false, more access may be allowed than shown."`
	Command  string          `json:"command" doc:"Command line that lists the matching ACLs."`

	DependsOnGroups bool `json:"dependsOnGroups,omitempty" doc:"Whether a matching ACL applies to a group, directly or through a role."`
}

// AccessVerdict is the authorization decision for one principal and host.
type AccessVerdict struct {
	Principal string    `json:"principal"`
	Host      string    `json:"host" doc:"Client address. * stands for every address that has no row of its own."`
	Allowed   bool      `json:"allowed"`
	By        DecidedBy `json:"by"`
	Rule      *ACL      `json:"rule,omitempty" doc:"The ACL that determined the decision."`
	Sentence  string    `json:"sentence"`
}

// DecidedBy is the basis of an authorization decision.
type DecidedBy string

// Bases of an authorization decision.
const (
	BySuperUser DecidedBy = "superUser" // super.users
	ByACL       DecidedBy = "acl"
	ByNoACL     DecidedBy = "noAcl" // the resource has ACLs, but none allows the operation
	ByEveryone  DecidedBy = "everyone"
	ByNothing   DecidedBy = "unruled" // no ACL matches the resource
)

// Values implements Enum.
func (DecidedBy) Values() []string {
	return []string{"superUser", "acl", "noAcl", "everyone", "unruled"}
}

// UserList contains the SCRAM users of a cluster, sorted by name.
type UserList struct {
	Users      []User           `json:"users"`
	Mechanisms []ScramMechanism `json:"mechanisms" doc:"The SCRAM mechanisms that the brokers have enabled, preferred first."`
	Command    string           `json:"command" doc:"Equivalent command line."`
}

// User is a user with SCRAM credentials.
type User struct {
	Name        string            `json:"name"`
	Credentials []ScramCredential `json:"credentials"`
}

// ScramCredential describes a user's credential for one SCRAM mechanism.
type ScramCredential struct {
	Mechanism  ScramMechanism `json:"mechanism"`
	Iterations int32          `json:"iterations"`
}

// ScramMechanism is the name of a SASL/SCRAM mechanism.
type ScramMechanism string

// Values implements Enum.
func (ScramMechanism) Values() []string { return []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} }

// NewPassword creates a user or changes a user's password.
type NewPassword struct {
	Name      string         `json:"name"`
	Mechanism ScramMechanism `json:"mechanism,omitempty" doc:"Default: the first enabled mechanism."`
	Password  string         `json:"password"`
}

// PermissionQuery selects the resources, in addition to the cluster, whose permissions are returned.
type PermissionQuery struct {
	Topic string `json:"topic,omitempty"`
	Group string `json:"group,omitempty"`
}

// Permissions lists the operations that the brokers report as denied to the current user (KIP-430).
// An operation that is not listed may still be denied.
type Permissions struct {
	DeniedOnCluster []ACLOperation `json:"deniedOnCluster"`
	DeniedOnTopic   []ACLOperation `json:"deniedOnTopic"`
	DeniedOnGroup   []ACLOperation `json:"deniedOnGroup"`
}

// RoleList contains the roles that have members or ACLs, sorted by name.
type RoleList struct {
	Roles   []AccessRole `json:"roles"`
	Command string       `json:"command" doc:"Equivalent command line."`
}

// AccessRole is a named set of users and groups, which ACLs name as Role:name.
type AccessRole struct {
	Name    string   `json:"name"`
	Members []string `json:"members"`
	Allows  int      `json:"allows" doc:"Number of ALLOW ACLs that name the role."`
	Denies  int      `json:"denies" doc:"Number of DENY ACLs that name the role."`
}

// RoleChange adds members to a role or removes them.
type RoleChange struct {
	Name    string   `json:"name"`
	Members []string `json:"members" doc:"Principals such as User:alice and Group:payments."`
	Remove  bool     `json:"remove,omitempty" doc:"Remove the members instead of adding them."`
}
