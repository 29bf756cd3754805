package console

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
)

// aclResources maps each resource type to its name in the API and the option of brolga acl that selects it.
var aclResources = map[auth.ResourceType]struct {
	name   view.ACLResource
	option string
}{
	auth.Topic: {"TOPIC", "--topic"}, auth.Group: {"GROUP", "--group"}, auth.Cluster: {"CLUSTER", "--cluster"},
	auth.TransactionalID: {"TRANSACTIONAL_ID", "--transactional-id"}, auth.DelegationToken: {"DELEGATION_TOKEN", "--delegation-token"},
	auth.UserResource: {"USER", "--token-owner"},
}

// parseResource returns the resource type with the given name, or 0 if the name is unknown.
func parseResource(name view.ACLResource) auth.ResourceType {
	for number, r := range aclResources {
		if r.name == name {
			return number
		}
	}
	return 0
}

// parseOperation returns the operation with the given name, or 0 if the name is unknown.
func parseOperation(name view.ACLOperation) auth.Operation {
	for op := auth.All; op <= auth.TwoPhaseCommit; op++ {
		if op.String() == string(name) {
			return op
		}
	}
	return 0
}

// aclView converts an ACL to its API form. ok is false if the resource type or operation is unknown to this release.
func aclView(a auth.ACL) (v view.ACL, ok bool) {
	r, known := aclResources[a.ResourceType]
	v = view.ACL{Resource: r.name, Pattern: view.PatternLiteral, Name: a.ResourceName, Principal: a.Principal, Host: a.Host,
		Operation: view.ACLOperation(a.Operation.String()), Permission: view.PermissionAllow}
	if a.PatternType == auth.Prefixed {
		v.Pattern = view.PatternPrefixed
	}
	if a.Permission == auth.Deny {
		v.Permission = view.PermissionDeny
	}
	return v, known && parseOperation(v.Operation) != 0
}

// aclOf is the inverse of aclView.
func aclOf(v view.ACL) auth.ACL {
	a := auth.ACL{ResourceType: parseResource(v.Resource), PatternType: auth.Literal, ResourceName: v.Name, Principal: v.Principal,
		Host: v.Host, Operation: parseOperation(v.Operation), Permission: auth.Allow}
	if v.Pattern == view.PatternPrefixed {
		a.PatternType = auth.Prefixed
	}
	if v.Permission == view.PermissionDeny {
		a.Permission = auth.Deny
	}
	return a
}

// parseACL validates an ACL submitted by the UI. It is stricter than the brokers, which accept a host that can never
// match.
func parseACL(v view.ACL) (auth.ACL, error) {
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
	case v.Permission != view.PermissionAllow && v.Permission != view.PermissionDeny:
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

// compareACLs orders ACLs by resource, then by principal.
func compareACLs(a, b view.ACL) int {
	order := func(v view.ACL) []string {
		return []string{string(v.Resource), v.Name, string(v.Pattern), v.Principal, v.Host, string(v.Operation), string(v.Permission)}
	}
	return slices.Compare(order(a), order(b))
}

// aclCommand returns the command that creates or deletes an ACL.
func (k *cluster) aclCommand(verb string, a auth.ACL) *command {
	operation := strings.ToLower(strings.ReplaceAll(a.Operation.String(), "_", "-"))
	line := k.brolgaCommand("acl", verb, "--principal", a.Principal, "--operation", operation).addResource(a.ResourceType, a.ResourceName)
	line.addIf(a.PatternType == auth.Prefixed, "--prefixed").addIf(a.Permission == auth.Deny, "--deny")
	return line.addIf(a.Host != auth.Wildcard || verb == "delete", "--host", a.Host).addIf(verb == "delete", "--yes")
}

func (c *command) addResource(kind auth.ResourceType, name string) *command {
	return c.add(aclResources[kind].option).addIf(kind != auth.Cluster, name)
}
