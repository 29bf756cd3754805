package view

// ACL is an access control entry, in Kafka's words.
type ACL struct {
	Resource   ACLResource   `json:"resource"`
	Pattern    ACLPattern    `json:"pattern" doc:"How the name is compared: PREFIXED holds for every name that begins with it."`
	Name       string        `json:"name" doc:"* is every name; kafka-cluster for the cluster."`
	Principal  string        `json:"principal" doc:"User:alice, or User:* for everybody."`
	Host       string        `json:"host" doc:"An address, a range such as 10.0.0.0/8, or *."`
	Operation  ACLOperation  `json:"operation"`
	Permission ACLPermission `json:"permission"`
}

// ACLResource is a kind of resource.
type ACLResource string

// Values lists them.
func (ACLResource) Values() []string {
	return []string{"TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"}
}

// ACLPattern says how an ACL names its resource.
type ACLPattern string

// Patterns.
const (
	PatternLiteral  ACLPattern = "LITERAL"
	PatternPrefixed ACLPattern = "PREFIXED"
)

// Values lists them.
func (ACLPattern) Values() []string { return []string{"LITERAL", "PREFIXED"} }

// ACLOperation is what somebody does with a resource.
type ACLOperation string

// Values lists them.
func (ACLOperation) Values() []string {
	return []string{"ALL", "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS",
		"IDEMPOTENT_WRITE", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT"}
}

// ACLPermission is what an ACL does.
type ACLPermission string

// Permissions.
const (
	PermissionAllow ACLPermission = "ALLOW"
	PermissionDeny  ACLPermission = "DENY"
)

// Values lists them.
func (ACLPermission) Values() []string { return []string{"ALLOW", "DENY"} }

// ACLQuery picks a page of ACLs.
type ACLQuery struct {
	Search   string      `json:"q,omitempty" doc:"Part of the resource's name or the principal, any case."`
	Resource ACLResource `json:"resource,omitempty"`
	Offset   int         `json:"offset,omitempty"`
	Limit    int         `json:"limit,omitempty" doc:"100 unless told."`
}

// ACLPage is a page of ACLs, by resource and principal.
type ACLPage struct {
	ACLs    []ACL  `json:"acls"`
	Total   int    `json:"total"`
	Matched int    `json:"matched"`
	Command string `json:"command" doc:"The same list on the command line."`
}

// AccessQuery asks who may do something, or why a client may or may not.
type AccessQuery struct {
	Resource  ACLResource  `json:"resource"`
	Name      string       `json:"name,omitempty" doc:"Needless for CLUSTER."`
	Operation ACLOperation `json:"operation"`
	Principal string       `json:"principal,omitempty" doc:"User:alice; empty: everybody that an ACL is about."`
	Host      string       `json:"host,omitempty" doc:"The client's address; empty: every address that an ACL is about."`
}

// Access is who may do something.
type Access struct {
	Verdicts []AccessVerdict `json:"verdicts" doc:"Super users first, then by principal."`
	Complete bool            `json:"complete" doc:"super.users and allow.everyone.if.no.acl.found are known. Brokers do not tell them to clients; without them more may be allowed."`
	Command  string          `json:"command" doc:"The ACLs that matter, on the command line."`
}

// AccessVerdict is the answer for one principal.
type AccessVerdict struct {
	Principal string    `json:"principal"`
	Host      string    `json:"host" doc:"* is every address without a row of its own."`
	Allowed   bool      `json:"allowed"`
	By        DecidedBy `json:"by"`
	Rule      *ACL      `json:"rule,omitempty" doc:"The ACL that decided."`
	Sentence  string    `json:"sentence"`
}

// DecidedBy says what a verdict rests on.
type DecidedBy string

// What decides.
const (
	BySuperUser DecidedBy = "superUser" // super.users
	ByACL       DecidedBy = "acl"
	ByNoACL     DecidedBy = "noAcl" // there are ACLs for the resource, and none allows it
	ByEveryone  DecidedBy = "everyone"
	ByNothing   DecidedBy = "unruled" // no ACL is about the resource
)

// Values lists them.
func (DecidedBy) Values() []string {
	return []string{"superUser", "acl", "noAcl", "everyone", "unruled"}
}

// UserList is the users that the cluster keeps, by name.
type UserList struct {
	Users      []User           `json:"users"`
	Mechanisms []ScramMechanism `json:"mechanisms" doc:"The SCRAM mechanisms that the brokers have enabled, preferred first."`
	Command    string           `json:"command" doc:"The same list on the command line."`
}

// User is a user with a password for SCRAM.
type User struct {
	Name        string            `json:"name"`
	Credentials []ScramCredential `json:"credentials"`
}

// ScramCredential is one way for a user to log in.
type ScramCredential struct {
	Mechanism  ScramMechanism `json:"mechanism"`
	Iterations int32          `json:"iterations"`
}

// ScramMechanism is a mechanism of SASL with a password that the server does not know.
type ScramMechanism string

// Values lists them.
func (ScramMechanism) Values() []string { return []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} }

// NewPassword makes a user, or changes its password.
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
