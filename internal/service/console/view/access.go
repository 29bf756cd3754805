package view

import "github.com/brolga-io/brolga/internal/client/manage"

// ACLQuery selects a page of ACLs.
type ACLQuery struct {
	Search   string             `json:"q,omitempty" doc:"Case-insensitive substring of the resource name or principal."`
	Resource manage.ACLResource `json:"resource,omitempty"`
	Offset   int                `json:"offset,omitempty"`
	Limit    int                `json:"limit,omitempty" doc:"Default: 100."`
}

// ACLPage is a page of ACLs, sorted by resource and principal.
type ACLPage struct {
	ACLs    []manage.ACL `json:"acls"`
	Total   int          `json:"total"`
	Matched int          `json:"matched"`
	Command string       `json:"command" doc:"Equivalent command line."`
}

// AccessQuery checks whether one principal, or each known principal, may perform an operation on a resource.
type AccessQuery struct {
	Resource  manage.ACLResource  `json:"resource"`
	Name      string              `json:"name,omitempty" doc:"Resource name. Not required for CLUSTER."`
	Operation manage.ACLOperation `json:"operation"`
	Principal string              `json:"principal,omitempty" doc:"A principal such as User:alice. Default: every principal named in a matching ACL."`
	Groups    string              `json:"groups,omitempty" doc:"The groups in the principal's token, separated by commas and quoted as in CSV."`
	Host      string              `json:"host,omitempty" doc:"Client IP address. Default: every address named in a matching ACL."`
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
	Principal string      `json:"principal"`
	Host      string      `json:"host" doc:"Client address. * stands for every address that has no row of its own."`
	Allowed   bool        `json:"allowed"`
	By        DecidedBy   `json:"by"`
	Rule      *manage.ACL `json:"rule,omitempty" doc:"The ACL that determined the decision."`
	Sentence  string      `json:"sentence"`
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

// PermissionQuery selects the resources, in addition to the cluster, whose permissions are returned.
type PermissionQuery struct {
	Topic string `json:"topic,omitempty"`
	Group string `json:"group,omitempty"`
}

// Permissions lists the operations that the brokers report as denied to the current user (KIP-430).
// An operation that is not listed may still be denied.
type Permissions struct {
	DeniedOnCluster []manage.ACLOperation `json:"deniedOnCluster"`
	DeniedOnTopic   []manage.ACLOperation `json:"deniedOnTopic"`
	DeniedOnGroup   []manage.ACLOperation `json:"deniedOnGroup"`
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

// UserDeletion has the options for deleting a user.
type UserDeletion struct {
	DryRun
	RemoveRoles bool `json:"removeRoles,omitempty" doc:"Also remove the user from the roles that have no DENY."`
}
