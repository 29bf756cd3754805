package console

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// access reports which principals may perform an operation on a resource, and why. It evaluates the cluster's ACLs with
// the broker's authorizer code, which makes the same decisions as Kafka's StandardAuthorizer.
func (c *call) access(query view.AccessQuery) (view.Access, error) {
	cluster := c.cluster
	check := accessCheck{resource: manage.ParseResource(query.Resource), name: query.Name, operation: manage.ParseOperation(query.Operation)}
	if check.resource == auth.Cluster {
		check.name = auth.ClusterName
	}
	switch {
	case check.resource == 0:
		return view.Access{}, failure.Invalid("resource", "Select a resource type.")
	case check.operation < auth.Read: // UNKNOWN, ANY or ALL
		return view.Access{}, failure.Invalid("operation", "Select a single operation.")
	case check.name == "":
		return view.Access{}, failure.Invalid("name", "Resource name is required.")
	}

	var err error
	if check.host, err = netip.ParseAddr(query.Host); query.Host != "" && err != nil {
		return view.Access{}, failure.Invalid("host", "Invalid IP address.")
	}
	check.host = check.host.Unmap().WithZone("")

	if query.Principal != "" {
		if check.principal, err = auth.ParsePrincipal(query.Principal); err != nil {
			return view.Access{}, failure.Invalid("principal", "The principal must have the form User:name.")
		}
	}
	if check.principal.Groups, err = parseGroups(query.Groups); err != nil {
		return view.Access{}, err
	}
	if query.Groups != "" && query.Principal == "" {
		return view.Access{}, failure.Invalid("principal", "Enter the user who has these groups.")
	}

	acls, err := cluster.DescribeACLs(c)
	if err != nil {
		return view.Access{}, err
	}

	result := view.Access{
		Command: cluster.BrolgaCommand("acl", "list").AddResource(check.resource, check.name).String(),
	}
	if cluster.Authorizer != nil {
		check.settings, result.Complete = *cluster.Authorizer, true
	}
	if check.members, err = cluster.RoleMembers(c, acls); err != nil {
		return view.Access{}, err
	}

	check.index = new(auth.Index).Change(nil, acls).ChangeRoles(nil, check.members)
	for _, acl := range acls {
		matchesPrefix := acl.PatternType == auth.Prefixed && strings.HasPrefix(check.name, acl.ResourceName)
		matchesLiteral := acl.PatternType == auth.Literal && (acl.ResourceName == check.name || acl.ResourceName == auth.Wildcard)
		if acl.ResourceType == check.resource && (matchesPrefix || matchesLiteral) {
			check.relevant = append(check.relevant, acl)
		}
	}

	result.DependsOnGroups = slices.ContainsFunc(check.namedPrincipals(), func(p auth.Principal) bool { return p.Type == auth.GroupType })
	// If groups matter, they could be why the brokers authorize the user.
	canConfirm := !result.Complete && !result.DependsOnGroups && cluster.Login != nil && !check.host.IsValid()
	if canConfirm && cluster.AuthorizedOperations(c, check.resource, check.name).Allows(check.operation) {
		check.confirmed = auth.User(cluster.Login.User)
	}

	result.Verdicts = check.decisions()
	return result, nil
}

// accessCheck holds an access query and the authorizer state needed to evaluate it.
type accessCheck struct {
	resource  auth.ResourceType
	name      string
	operation auth.Operation
	principal auth.Principal // if set, only this principal is evaluated
	host      netip.Addr     // if valid, the client address to evaluate

	// confirmed is the current user if the brokers report that it is authorized. This identifies a super
	// user when super.users is unknown.
	confirmed auth.Principal

	settings auth.Authorizer
	index    *auth.Index
	members  []auth.RoleMember
	relevant []auth.ACL // ACLs that match the resource, for any operation
}

// otherUsers represents all users that no ACL names explicitly.
var otherUsers = auth.User(auth.Wildcard)

// decisions evaluates the requested principal. Without one, it evaluates the super users, the principals that the ACLs name, and
// finally all other users.
func (a *accessCheck) decisions() []view.AccessVerdict {
	principals := []auth.Principal{a.principal}
	if a.principal.Name == "" {
		principals = slices.Clone(a.settings.Super)
		if a.confirmed.Name != "" {
			principals = append(principals, a.confirmed)
		}
		listedElsewhere := func(p auth.Principal) bool { return slices.ContainsFunc(principals, p.Is) || p.Is(otherUsers) }
		others := slices.DeleteFunc(a.namedPrincipals(), listedElsewhere)
		principals = append(append(principals, others...), otherUsers)
	}

	var all []view.AccessVerdict
	for _, p := range principals {
		all = append(all, a.decisionsFor(p)...)
	}
	return all
}

// namedPrincipals returns the principals of the relevant ACLs and the members of the roles among them, sorted.
func (a *accessCheck) namedPrincipals() (all []auth.Principal) {
	names := map[string]bool{}
	for _, acl := range a.relevant {
		names[acl.Principal] = true
	}
	for _, m := range a.members {
		if names[auth.RoleType+":"+m.Role] {
			names[m.Member] = true
		}
	}

	for _, name := range slices.Sorted(maps.Keys(names)) {
		if p, err := auth.ParsePrincipal(name); err == nil {
			all = append(all, p)
		}
	}
	return all
}

// decisionsFor returns the decision for a principal. Unless the query names a host, it adds one for each address range in which the
// decision differs.
func (a *accessCheck) decisionsFor(principal auth.Principal) []view.AccessVerdict {
	if a.host.IsValid() {
		return []view.AccessVerdict{a.decide(principal, a.host, a.host.String())}
	}

	// With the zero address, the ACLs for specific hosts do not match.
	usual := a.decide(principal, netip.Addr{}, auth.Wildcard)
	all := []view.AccessVerdict{usual}
	if usual.By == view.BySuperUser {
		return all
	}

	applies := a.index.ACLPrincipals(principal)
	var ranges []netip.Prefix
	for _, acl := range a.relevant {
		if acl.Host == auth.Wildcard || !applies[acl.Principal] {
			continue
		}
		if hosts := auth.ParseHost(acl.Host); hosts.IsValid() && !slices.Contains(ranges, hosts) {
			ranges = append(ranges, hosts)
		}
	}
	slices.SortFunc(ranges, netip.Prefix.Compare)

	for _, hosts := range ranges {
		from, ok := addressOf(hosts, ranges)
		if !ok {
			continue
		}
		name := hosts.String()
		if hosts.IsSingleIP() {
			name = hosts.Addr().String()
		}
		if v := a.decide(principal, from, name); v.Allowed != usual.Allowed {
			all = append(all, v)
		}
	}
	return all
}

// hasHostRules reports whether an ACL allows the confirmed user from specific hosts, which may be why the
// brokers authorize it.
func (a *accessCheck) hasHostRules() bool {
	applies := a.index.ACLPrincipals(a.confirmed)
	return slices.ContainsFunc(a.relevant, func(acl auth.ACL) bool {
		return acl.Host != auth.Wildcard && acl.Permission == auth.Allow && applies[acl.Principal]
	})
}

// addressOf returns an address in r that is outside every narrower range in all. ok is false if the narrower ranges
// cover r completely.
func addressOf(r netip.Prefix, all []netip.Prefix) (addr netip.Addr, ok bool) {
	var narrower []netip.Prefix
	for _, n := range all {
		if n != r && n.Bits() > r.Bits() && r.Contains(n.Addr()) {
			narrower = append(narrower, n)
		}
	}

	for addr = r.Addr(); r.Contains(addr); {
		i := slices.IndexFunc(narrower, func(n netip.Prefix) bool { return n.Contains(addr) })
		if i < 0 {
			return addr, true
		}
		addr = lastOf(narrower[i]).Next()
	}
	return addr, false
}

// lastOf returns the last address of a range.
func lastOf(r netip.Prefix) netip.Addr {
	b := r.Addr().AsSlice()
	for bit := r.Bits(); bit < r.Addr().BitLen(); bit++ {
		b[bit/8] |= 1 << (7 - bit%8)
	}
	last, _ := netip.AddrFromSlice(b) // cannot fail: b has the length of an IP address
	return last
}

// decide evaluates one principal at one address, and explains the decision. host is the label under which the address is shown.
func (a *accessCheck) decide(principal auth.Principal, from netip.Addr, host string) view.AccessVerdict {
	req := auth.Request{Principal: principal, Host: from, Operation: a.operation, Resource: a.resource, Name: a.name}
	decision := a.settings.Decide(a.index, &req)
	verdict := view.AccessVerdict{Principal: principal.String(), Host: host, Allowed: decision.Allowed}

	resource := manage.DescribeResource(a.resource, a.name, auth.Literal)
	confirmedByBrokers := !from.IsValid() && a.confirmed.Name != "" && principal.Is(a.confirmed)
	switch {
	case a.settings.IsSuper(principal):
		verdict.By, verdict.Sentence = view.BySuperUser, "The principal is listed in super.users and is allowed all operations."
	case !decision.Allowed && confirmedByBrokers && !a.hasHostRules():
		verdict.Allowed, verdict.By = true, view.BySuperUser
		verdict.Sentence = "Allowed by the brokers without an ACL (super.users or allow.everyone.if.no.acl.found)."
	case decision.By != nil:
		rule, _ := manage.NewACL(*decision.By)
		verdict.By, verdict.Rule, verdict.Sentence = view.ByACL, &rule, "Matching ACL: "+manage.DescribeACL(*decision.By)+"."
		if why := a.index.ExplainMembership(principal, decision.By); why != "" {
			verdict.Sentence += " " + why
		}
		if !decision.Allowed {
			verdict.Sentence += " DENY takes precedence over ALLOW."
		}
	case decision.NoACLs && decision.Allowed:
		verdict.By, verdict.Sentence = view.ByEveryone, fmt.Sprintf("No ACL matches %s, and allow.everyone.if.no.acl.found is true.", resource)
	case decision.NoACLs:
		verdict.By, verdict.Sentence = view.ByNothing, fmt.Sprintf("No ACL matches %s.", resource)
	default:
		verdict.By, verdict.Sentence = view.ByNoACL, fmt.Sprintf("ACLs exist for %s, but none allows this operation.", resource)
	}
	return verdict
}
