package manage

import "github.com/brolga-io/brolga/internal/client/jsontype"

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
	Mechanism ScramMechanism `json:"mechanism,omitempty" doc:"Added to those that the user has. Default for a new user: the strongest enabled one."`
	Password  string         `json:"password"`
}
