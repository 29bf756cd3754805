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
func (c *call) access(q view.AccessQuery) (view.Access, error) {
	k := c.k
	a := accessCheck{resource: manage.ParseResource(q.Resource), name: q.Name, operation: manage.ParseOperation(q.Operation)}
	if a.resource == auth.Cluster {
		a.name = auth.ClusterName
	}
	switch {
	case a.resource == 0:
		return view.Access{}, failure.Invalid("resource", "Select a resource type.")
	case a.operation < auth.Read: // UNKNOWN, ANY or ALL
		return view.Access{}, failure.Invalid("operation", "Select a single operation.")
	case a.name == "":
		return view.Access{}, failure.Invalid("name", "Resource name is required.")
	}

	var err error
	if a.host, err = netip.ParseAddr(q.Host); q.Host != "" && err != nil {
		return view.Access{}, failure.Invalid("host", "Invalid IP address.")
	}
	a.host = a.host.Unmap().WithZone("")

	if q.Principal != "" {
		if a.only, err = auth.ParsePrincipal(q.Principal); err != nil {
			return view.Access{}, failure.Invalid("principal", "The principal must have the form User:name.")
		}
	}
	if a.only.Groups, err = parseGroups(q.Groups); err != nil {
		return view.Access{}, err
	}
	if q.Groups != "" && q.Principal == "" {
		return view.Access{}, failure.Invalid("principal", "Enter the user who has these groups.")
	}

	all, err := k.DescribeACLs(c)
	if err != nil {
		return view.Access{}, err
	}

	result := view.Access{
		Command: k.BrolgaCommand("acl", "list").AddResource(a.resource, a.name).String(),
	}
	if k.Authorizer != nil {
		a.settings, result.Complete = *k.Authorizer, true
	}
	if a.members, err = k.RoleMembers(c, all); err != nil {
		return view.Access{}, err
	}

	a.index = new(auth.Index).Change(nil, all).ChangeRoles(nil, a.members)
	for _, acl := range all {
		if acl.ResourceType == a.resource && ((acl.PatternType == auth.Prefixed && strings.HasPrefix(a.name, acl.ResourceName)) ||
			(acl.PatternType == auth.Literal && (acl.ResourceName == a.name || acl.ResourceName == auth.Wildcard))) {
			a.relevant = append(a.relevant, acl)
		}
	}

	result.DependsOnGroups = slices.ContainsFunc(a.named(), func(p auth.Principal) bool { return p.Type == auth.GroupType })
	// If groups matter, they could be why the brokers authorize the user.
	if !result.Complete && !result.DependsOnGroups && k.Login != nil && !a.host.IsValid() &&
		k.AuthorizedOperations(c, a.resource, a.name).Allows(a.operation) {
		a.confirmed = auth.User(k.Login.User)
	}

	result.Verdicts = a.decisions()
	return result, nil
}

// accessCheck holds an access query and the authorizer state needed to evaluate it.
type accessCheck struct {
	resource  auth.ResourceType
	name      string
	operation auth.Operation
	only      auth.Principal // if set, only this principal is evaluated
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
	who := []auth.Principal{a.only}
	if a.only.Name == "" {
		who = slices.Clone(a.settings.Super)
		if a.confirmed.Name != "" {
			who = append(who, a.confirmed)
		}
		others := slices.DeleteFunc(a.named(), func(p auth.Principal) bool { return slices.ContainsFunc(who, p.Is) || p.Is(otherUsers) })
		who = append(append(who, others...), otherUsers)
	}

	var all []view.AccessVerdict
	for _, p := range who {
		all = append(all, a.of(p)...)
	}
	return all
}

// named returns the principals of the relevant ACLs and the members of the roles among them, sorted.
func (a *accessCheck) named() (all []auth.Principal) {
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

// of returns the decision for a principal, plus one for each address range in which the decision differs.
func (a *accessCheck) of(p auth.Principal) []view.AccessVerdict {
	if a.host.IsValid() {
		return []view.AccessVerdict{a.decide(p, a.host, a.host.String())}
	}

	// With the zero address, the ACLs for specific hosts do not match.
	usual := a.decide(p, netip.Addr{}, auth.Wildcard)
	all := []view.AccessVerdict{usual}
	if usual.By == view.BySuperUser {
		return all
	}

	applies := a.index.ACLPrincipals(p)
	var ranges []netip.Prefix
	for _, acl := range a.relevant {
		if acl.Host == auth.Wildcard || !applies[acl.Principal] {
			continue
		}
		if r, err := manage.ParseACLHost(acl.Host); err == nil && !slices.Contains(ranges, r) {
			ranges = append(ranges, r)
		}
	}
	slices.SortFunc(ranges, netip.Prefix.Compare)

	for _, r := range ranges {
		from, ok := addressOf(r, ranges)
		if !ok {
			continue
		}
		name := r.String()
		if r.IsSingleIP() {
			name = r.Addr().String()
		}
		if v := a.decide(p, from, name); v.Allowed != usual.Allowed {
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
func (a *accessCheck) decide(p auth.Principal, from netip.Addr, host string) view.AccessVerdict {
	q := auth.Request{Principal: p, Host: from, Operation: a.operation, Resource: a.resource, Name: a.name}
	found := a.settings.Decide(a.index, &q)
	v := view.AccessVerdict{Principal: p.String(), Host: host, Allowed: found.Allowed}

	resource := manage.DescribeResource(a.resource, a.name, auth.Literal)
	switch {
	case a.settings.IsSuper(p):
		v.By, v.Sentence = view.BySuperUser, "The principal is listed in super.users and is allowed all operations."
	case !found.Allowed && !from.IsValid() && a.confirmed.Name != "" && p.Is(a.confirmed) && !a.hasHostRules():
		v.Allowed, v.By = true, view.BySuperUser
		v.Sentence = "Allowed by the brokers without an ACL (super.users or allow.everyone.if.no.acl.found)."
	case found.By != nil:
		rule, _ := manage.NewACL(*found.By)
		v.By, v.Rule, v.Sentence = view.ByACL, &rule, "Matching ACL: "+manage.DescribeACL(*found.By)+"."
		if why := a.index.ExplainMembership(p, found.By); why != "" {
			v.Sentence += " " + why
		}
		if !found.Allowed {
			v.Sentence += " DENY takes precedence over ALLOW."
		}
	case found.NoACLs && found.Allowed:
		v.By, v.Sentence = view.ByEveryone, fmt.Sprintf("No ACL matches %s, and allow.everyone.if.no.acl.found is true.", resource)
	case found.NoACLs:
		v.By, v.Sentence = view.ByNothing, fmt.Sprintf("No ACL matches %s.", resource)
	default:
		v.By, v.Sentence = view.ByNoACL, fmt.Sprintf("ACLs exist for %s, but none allows this operation.", resource)
	}
	return v
}
