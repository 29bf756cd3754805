package manage

import (
	"net/netip"
	"slices"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/failure"
)

// aclResources maps each resource type to its name in the API and the option of brolga acl that selects it.
var aclResources = map[auth.ResourceType]struct {
	name   ACLResource
	option string
}{
	auth.Topic: {"TOPIC", "--topic"}, auth.Group: {"GROUP", "--group"}, auth.Cluster: {"CLUSTER", "--cluster"},
	auth.TransactionalID: {"TRANSACTIONAL_ID", "--transactional-id"}, auth.DelegationToken: {"DELEGATION_TOKEN", "--delegation-token"},
	auth.UserResource: {"USER", "--token-owner"},
}

// ParseResource returns the resource type with the given name, or 0 if the name is unknown.
func ParseResource(name ACLResource) auth.ResourceType {
	for number, r := range aclResources {
		if r.name == name {
			return number
		}
	}
	return 0
}

// ParseOperation returns the operation with the given name, or 0 if the name is unknown.
func ParseOperation(name ACLOperation) auth.Operation {
	for op := auth.All; op <= auth.TwoPhaseCommit; op++ {
		if op.String() == string(name) {
			return op
		}
	}
	return 0
}

// NewACL converts an ACL to its API form. ok is false if the resource type or operation is unknown to this release.
func NewACL(a auth.ACL) (v ACL, ok bool) {
	r, known := aclResources[a.ResourceType]
	v = ACL{Resource: r.name, Pattern: PatternLiteral, Name: a.ResourceName, Principal: a.Principal, Host: a.Host,
		Operation: ACLOperation(a.Operation.String()), Permission: PermissionAllow}
	if a.PatternType == auth.Prefixed {
		v.Pattern = PatternPrefixed
	}
	if a.Permission == auth.Deny {
		v.Permission = PermissionDeny
	}
	return v, known && ParseOperation(v.Operation) != 0
}

// aclOf is the inverse of aclView.
func aclOf(v ACL) auth.ACL {
	a := auth.ACL{ResourceType: ParseResource(v.Resource), PatternType: auth.Literal, ResourceName: v.Name, Principal: v.Principal,
		Host: v.Host, Operation: ParseOperation(v.Operation), Permission: auth.Allow}
	if v.Pattern == PatternPrefixed {
		a.PatternType = auth.Prefixed
	}
	if v.Permission == PermissionDeny {
		a.Permission = auth.Deny
	}
	return a
}

// ParseACL validates an ACL submitted by the UI. It is stricter than the brokers, which accept a host that can never
// match.
func ParseACL(v ACL) (auth.ACL, error) {
	a := aclOf(v)
	if a.ResourceType == auth.Cluster {
		a.ResourceName, a.PatternType = auth.ClusterName, auth.Literal
	}
	if a.Host == "" {
		a.Host = auth.Wildcard
	}
	switch {
	case a.ResourceType == 0:
		return a, failure.Invalid("resource", "Select a resource type.")
	case a.Operation == 0:
		return a, failure.Invalid("operation", "Select an operation.")
	case a.ResourceName == "":
		return a, failure.Invalid("name", "Resource name is required. Use * to match all resources.")
	case a.PatternType == auth.Prefixed && a.ResourceName == auth.Wildcard:
		return a, failure.Invalid("name", "The prefix * only matches names that start with an asterisk. To match all resources, use * with "+
			"the Literal pattern type.")
	case v.Permission != PermissionAllow && v.Permission != PermissionDeny:
		return a, failure.Invalid("permission", "The permission must be ALLOW or DENY.")
	case !validHost(a.Host):
		return a, failure.Invalid("host", "Enter an IP address, a CIDR range such as 10.0.0.0/8, or *. Host names are not resolved.")
	}
	if _, err := auth.ParsePrincipal(a.Principal); err != nil {
		return a, failure.Invalid("principal", "The principal must have the form User:name, Group:name or Role:name. User:* matches all users.")
	}
	return a, nil
}

func validHost(host string) bool {
	_, err := netip.ParseAddr(host)
	_, err2 := netip.ParsePrefix(host)
	return host == auth.Wildcard || err == nil || err2 == nil
}

// CompareACLs orders ACLs by resource, then by principal.
func CompareACLs(a, b ACL) int {
	order := func(v ACL) []string {
		return []string{string(v.Resource), v.Name, string(v.Pattern), v.Principal, v.Host, string(v.Operation), string(v.Permission)}
	}
	return slices.Compare(order(a), order(b))
}
