package auth

import (
	"fmt"
	"net/netip"
	"strings"
)

// The ACL enum values match Kafka's wire protocol.
type (
	// ResourceType is the kind of resource that an ACL applies to.
	ResourceType int8
	// PatternType determines how an ACL's resource name is matched.
	PatternType int8
	// Operation is the action that an ACL allows or denies.
	Operation int8
	// Permission specifies whether an ACL allows or denies.
	Permission int8
)

// Resource types.
const (
	Topic           ResourceType = 2
	Group           ResourceType = 3
	Cluster         ResourceType = 4
	TransactionalID ResourceType = 5
	DelegationToken ResourceType = 6
	UserResource    ResourceType = 7

	resourceTypes = 8
)

// Pattern types.
const (
	Literal  PatternType = 3
	Prefixed PatternType = 4
)

// Operations.
const (
	All             Operation = 2
	Read            Operation = 3
	Write           Operation = 4
	Create          Operation = 5
	Delete          Operation = 6
	Alter           Operation = 7
	Describe        Operation = 8
	ClusterAction   Operation = 9
	DescribeConfigs Operation = 10
	AlterConfigs    Operation = 11
	IdempotentWrite Operation = 12
	CreateTokens    Operation = 13
	DescribeTokens  Operation = 14
	TwoPhaseCommit  Operation = 15
)

// Permissions.
const (
	Deny  Permission = 2
	Allow Permission = 3
)

// ClusterName is the name of the only resource of type Cluster.
const ClusterName = "kafka-cluster"

// Wildcard matches every name in a literal ACL, every user and every host.
const Wildcard = "*"

// ACL is an access control entry.
type ACL struct {
	ResourceType ResourceType
	PatternType  PatternType
	ResourceName string
	Principal    string // User:alice
	Host         string // an IP address, a range such as 10.0.0.0/8, or *
	Operation    Operation
	Permission   Permission
}

// anyUser is the wildcard principal, which matches all users.
const anyUser = UserType + ":" + Wildcard

// rule is an ACL, prepared for fast comparison. It fits into 64 bytes.
type rule struct {
	principalType string
	hosts         netip.Prefix // the zero value matches every host
	invalidHost   bool         // the rule never matches
	anyUser       bool         // the principal is User:*, which also matches other principal types
	operation     Operation
	permission    Permission
	acl           *ACL
}

func newRule(a ACL) rule {
	kind, _, _ := strings.Cut(a.Principal, ":")
	r := rule{principalType: kind, anyUser: a.Principal == anyUser, operation: a.Operation, permission: a.Permission, acl: &a}
	if a.Host != Wildcard {
		r.hosts = ParseHost(a.Host)
		r.invalidHost = !r.hosts.IsValid()
	}
	return r
}

// ParseHost returns the addresses that the host of an ACL names: an IP address, or a CIDR range (since metadata.version 4.4-IV1). For any
// other text, including Wildcard, the result is not valid and contains no address.
func ParseHost(text string) netip.Prefix {
	if addr, err := netip.ParseAddr(text); err == nil {
		addr = addr.Unmap()
		return netip.PrefixFrom(addr, addr.BitLen())
	}

	hosts, _ := netip.ParsePrefix(text)
	if mapped := 128 - 32; hosts.Addr().Is4In6() && hosts.Bits() >= mapped {
		hosts = netip.PrefixFrom(hosts.Addr().Unmap(), hosts.Bits()-mapped) // client addresses are also unmapped
	}
	return hosts.Masked()
}

// covers reports whether the rule's operation includes another one. An ALLOW for Write, for
// example, also allows Describe; a DENY only applies to its own operation.
func (r *rule) covers(op Operation) bool {
	switch {
	case r.operation == op, r.operation == All:
		return true
	case r.permission == Deny:
		return false
	case op == Describe:
		return r.operation == Read || r.operation == Write || r.operation == Delete || r.operation == Alter
	case op == DescribeConfigs:
		return r.operation == AlterConfigs
	}
	return false
}

// Request is an operation that a principal wants to perform on a resource.
type Request struct {
	Principal Principal
	Host      netip.Addr // without a zone; IPv4 as four bytes
	Operation Operation
	Resource  ResourceType
	Name      string
}

// applies reports whether a rule applies to a request. The names of the resource and of the
// principal have already been compared.
func (r *rule) applies(req *Request) bool {
	if r.invalidHost || (!r.anyUser && r.principalType != req.Principal.Type) {
		return false
	}
	matchesHost := !r.hosts.IsValid() || r.hosts.Contains(req.Host)
	return matchesHost && r.covers(req.Operation)
}

// Decision is the result of looking up a request in the ACLs.
type Decision struct {
	Allowed bool
	// By is the ACL that determined the result, or nil if none applies.
	By *ACL
	// NoACLs is true if no ACL exists for the resource.
	NoACLs bool
}

// String formats the type as Kafka's authorizer does.
func (t ResourceType) String() string {
	names := [...]string{
		Topic: "Topic", Group: "Group", Cluster: "Cluster", TransactionalID: "TransactionalId", DelegationToken: "DelegationToken",
		UserResource: "User",
	}
	if t < Topic || int(t) >= len(names) {
		return "Unknown"
	}
	return names[t]
}

// String formats the operation as Kafka's authorizer does.
func (o Operation) String() string {
	names := [...]string{
		All: "ALL", Read: "READ", Write: "WRITE", Create: "CREATE", Delete: "DELETE", Alter: "ALTER", Describe: "DESCRIBE",
		ClusterAction: "CLUSTER_ACTION", DescribeConfigs: "DESCRIBE_CONFIGS", AlterConfigs: "ALTER_CONFIGS", IdempotentWrite: "IDEMPOTENT_WRITE",
		CreateTokens: "CREATE_TOKENS", DescribeTokens: "DESCRIBE_TOKENS", TwoPhaseCommit: "TWO_PHASE_COMMIT",
	}
	if o < All || int(o) >= len(names) {
		return "UNKNOWN"
	}
	return names[o]
}

// CheckEffective returns an error for a mistake in the principal, the host or the resource name that brokers accept although the ACL
// never matches, which is dangerous if it denies access. Tools call it before they create an ACL.
func (a *ACL) CheckEffective() error {
	kind, name, _ := strings.Cut(a.Principal, ":")
	for _, part := range []string{kind, name, a.ResourceName} {
		if strings.TrimSpace(part) != part {
			return fmt.Errorf("the principal %q or the name %q has a stray space", a.Principal, a.ResourceName)
		}
	}

	for _, known := range []string{UserType, GroupType, RoleType} {
		if kind != known && strings.EqualFold(kind, known) {
			return fmt.Errorf("principals are case-sensitive; write %s: instead of %s:", known, kind)
		}
	}

	_, notAddress := netip.ParseAddr(a.Host)
	_, notRange := netip.ParsePrefix(a.Host)
	if a.Host != Wildcard && notAddress != nil && notRange != nil {
		return fmt.Errorf("host %q is neither an IP address nor a range such as 10.0.0.0/8", a.Host)
	}

	if strings.HasSuffix(a.ResourceName, Wildcard) && (a.ResourceName != Wildcard || a.PatternType != Literal) {
		return fmt.Errorf(`%q is not a pattern; use a prefix without "*" and the pattern type prefixed, or "*" alone as a literal name`,
			a.ResourceName)
	}
	return nil
}

// String formats an ACL as Kafka's authorizer does, which prints a Java record.
func (a *ACL) String() string {
	pattern, permission := "LITERAL", "ALLOW"
	if a.PatternType == Prefixed {
		pattern = "PREFIXED"
	}
	if a.Permission == Deny {
		permission = "DENY"
	}
	return "StandardAcl[resourceType=" + a.ResourceType.enumName() + ", resourceName=" + a.ResourceName + ", patternType=" + pattern +
		", principal=" + a.Principal + ", host=" + a.Host + ", operation=" + a.Operation.String() + ", permissionType=" + permission + "]"
}

// enumName returns the name of Java's constant, such as TRANSACTIONAL_ID.
func (t ResourceType) enumName() string {
	switch t {
	case TransactionalID:
		return "TRANSACTIONAL_ID"
	case DelegationToken:
		return "DELEGATION_TOKEN"
	}
	return strings.ToUpper(t.String())
}
