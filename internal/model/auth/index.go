package auth

import (
	"slices"
	"strings"
)

// Index holds ACLs and roles in a form that is fast to search and cheap to change. It is immutable; the
// zero Index is empty.
type Index struct {
	types [resourceTypes]resources
	count int
	roles *node[*node[[]string]] // the sorted roles of each member, by its type and name
}

// resources holds the ACLs of one resource type. Each principal has its own radix tree, so a lookup skips the ACLs of
// other principals and finds all prefixes of a name in one pass.
type resources struct {
	anyUser *node[patterns]        // for User:*
	named   *node[*node[patterns]] // by the principal's name
	hasACLs *node[aclCounts]       // by the resource's name
}

// patterns holds the literal and prefixed ACLs of one principal for one resource name.
type patterns struct{ literal, prefixed []rule }

func (p *patterns) ofType(t PatternType) *[]rule {
	if t == Prefixed {
		return &p.prefixed
	}
	return &p.literal
}

// aclCounts holds the numbers of literal and prefixed ACLs for one resource name, across all principals.
type aclCounts struct{ literal, prefixed int }

// Len returns the number of ACLs.
func (x *Index) Len() int { return x.count }

// Decide looks up a request. If any DENY applies, the request is denied; otherwise an ALLOW
// is needed. It does not allocate.
func (x *Index) Decide(req *Request) Decision {
	if !isKnownResourceType(req.Resource) {
		return Decision{NoACLs: true}
	}

	acls := &x.types[req.Resource]
	if by := x.decide(req, Literal); by != nil {
		return Decision{Allowed: by.permission == Allow, By: by.acl}
	}
	return Decision{NoACLs: !hasACLs(acls.hasACLs, req.Name)}
}

// decide returns the deciding rule for a name or, with Prefixed, for all names that begin with it. It returns nil if no
// rule applies.
func (x *Index) decide(req *Request, pattern PatternType) *rule {
	acls := &x.types[req.Resource]
	forAnyUser := decideForPrincipal(acls.anyUser, req, pattern)
	forPrincipal := decideForPrincipal(acls.named.get(req.Principal.Name), req, pattern)
	by := precedence(forAnyUser, forPrincipal)
	if !x.HasMemberships(&req.Principal) {
		return by
	}

	// The ACLs of the principal's groups and roles count like its own. A rule compares the principal's type, so the copy of the request
	// takes the type of each membership in turn.
	asMember := *req
	for membership := range x.Memberships(req.Principal) {
		asMember.Principal.Type = membership.Type
		by = precedence(by, decideForPrincipal(acls.named.get(membership.Name), &asMember, pattern))
	}
	return by
}

// precedence returns the rule that takes precedence: a DENY over an ALLOW, and otherwise the more specific one.
func precedence(a, b *rule) *rule {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	case a.permission != b.permission:
		if a.permission == Deny {
			return a
		}
		return b
	case len(b.acl.ResourceName) > len(a.acl.ResourceName) || a.acl.ResourceName == Wildcard:
		return b
	}
	return a
}

// decideForPrincipal returns the deciding rule among the ACLs of one principal.
func decideForPrincipal(names *node[patterns], req *Request, pattern PatternType) *rule {
	if names == nil {
		return nil
	}
	return decidingRule(search(names, req.Name, req, pattern), names.get(Wildcard).literal, req)
}

// search examines the ACLs for a name and for all its prefixes, longest first. name is the part of the requested name that the
// ancestors of n have not matched.
func search(n *node[patterns], name string, req *Request, pattern PatternType) (by *rule) {
	if n == nil || !strings.HasPrefix(name, n.label) {
		return nil
	}
	switch name = name[len(n.label):]; {
	case name != "":
		by = search(n.next(name[0]), name[1:], req, pattern)
	case pattern == Literal:
		by = decidingRule(nil, n.value.literal, req)
	}
	return decidingRule(by, n.value.prefixed, req)
}

// decidingRule returns the deciding rule among by, which was found earlier and may be nil, and others. The first applicable
// rule wins, except that a DENY overrides an ALLOW.
func decidingRule(by *rule, others []rule, req *Request) *rule {
	for i := range others {
		if by != nil && by.permission == Deny {
			break
		}
		if r := &others[i]; (by == nil || r.permission == Deny) && r.applies(req) {
			by = r
		}
	}
	return by
}

// hasACLs reports whether any principal has an ACL that matches a name.
func hasACLs(names *node[aclCounts], name string) bool {
	// This follows the path to the name, on which all its prefixes lie.
	for n, rest := names, name; n != nil && strings.HasPrefix(rest, n.label); {
		rest = rest[len(n.label):]
		if n.value.prefixed > 0 || (rest == "" && n.value.literal > 0) {
			return true
		}
		if rest == "" {
			break
		}
		n, rest = n.next(rest[0]), rest[1:]
	}
	return names.get(Wildcard).literal > 0
}

// AnyAllowed reports whether the ACLs allow the operation on at least one resource of the
// type. That requires an ALLOW that no DENY overrides.
func (x *Index) AnyAllowed(req Request) bool {
	acls := &x.types[req.Resource]
	req.Name = "" // only the ACLs for all resources cover the empty prefix
	if by := x.decide(&req, Prefixed); by != nil {
		return by.permission == Allow
	}

	// Otherwise, it takes an ALLOW for a particular name or prefix: for User:*, the principal, or one of its groups and roles.
	if x.anyAllowed(acls.anyUser, &req, req.Principal.Type) || x.anyAllowed(acls.named.get(req.Principal.Name), &req, req.Principal.Type) {
		return true
	}
	for membership := range x.Memberships(req.Principal) {
		if x.anyAllowed(acls.named.get(membership.Name), &req, membership.Type) {
			return true
		}
	}
	return false
}

// anyAllowed searches the subtree at n for an ALLOW for a type of principal that no DENY overrides. It overwrites the request's name.
func (x *Index) anyAllowed(n *node[patterns], req *Request, kind string) bool {
	if n == nil {
		return false
	}

	asKind := *req
	asKind.Principal.Type = kind
	for _, pattern := range [...]PatternType{Literal, Prefixed} {
		if by := decidingRule(nil, *n.value.ofType(pattern), &asKind); by != nil && by.permission == Allow {
			// A DENY may be elsewhere: under a shorter prefix, or for another of the user's principals. decide finds at least the ALLOW, so
			// its result is not nil.
			req.Name = by.acl.ResourceName
			if x.decide(req, pattern).permission == Allow {
				return true
			}
		}
	}

	return slices.ContainsFunc(n.children, func(child *node[patterns]) bool { return x.anyAllowed(child, req, kind) })
}

// Has reports whether the index contains an ACL.
func (x *Index) Has(a ACL) bool {
	if !isKnownResourceType(a.ResourceType) {
		return false
	}
	p := x.types[a.ResourceType].rulesOf(a.Principal).get(a.ResourceName)
	return slices.ContainsFunc(*p.ofType(a.PatternType), func(r rule) bool { return *r.acl == a })
}

// isKnownResourceType reports whether this release supports a resource type. Later releases may store others.
func isKnownResourceType(t ResourceType) bool { return t >= 0 && t < resourceTypes }

// Change returns a new index with the given ACLs removed and added. Its cost does not depend on the size of the index.
func (x *Index) Change(remove, add []ACL) *Index {
	next := *x
	// The rule slices are shared with x, so Clone and Clip keep the edits from writing to them.
	for _, a := range remove {
		next.change(&a, func(all []rule) []rule {
			if i := slices.IndexFunc(all, func(r rule) bool { return *r.acl == a }); i >= 0 {
				return slices.Delete(slices.Clone(all), i, i+1)
			}
			return all
		})
	}
	for _, a := range add {
		next.change(&a, func(all []rule) []rule { return append(slices.Clip(all), newRule(a)) })
	}
	return &next
}

// change replaces the rules that are stored under the resource pattern and the principal's name of an ACL; see rulesOf. x must be a
// copy that is not in use yet.
func (x *Index) change(acl *ACL, edit func([]rule) []rule) {
	if !isKnownResourceType(acl.ResourceType) {
		return
	}

	acls := &x.types[acl.ResourceType]
	names := acls.rulesOf(acl.Principal)
	entry := names.get(acl.ResourceName)
	rules := entry.ofType(acl.PatternType)
	before := len(*rules)
	*rules = edit(*rules)
	added := len(*rules) - before

	names = withKey(names, acl.ResourceName, entry, len(entry.literal)+len(entry.prefixed) > 0)
	if acl.Principal == anyUser {
		acls.anyUser = names
	} else {
		acls.named = withKey(acls.named, principalName(acl.Principal), names, names != nil)
	}

	counts := acls.hasACLs.get(acl.ResourceName)
	if acl.PatternType == Prefixed {
		counts.prefixed += added
	} else {
		counts.literal += added
	}
	acls.hasACLs = withKey(acls.hasACLs, acl.ResourceName, counts, counts != aclCounts{})
	x.count += added
}

// rulesOf returns the ACLs stored under a principal's name, which may include those of other principal types.
func (r *resources) rulesOf(principal string) *node[patterns] {
	if principal == anyUser {
		return r.anyUser
	}
	return r.named.get(principalName(principal))
}

func principalName(principal string) string {
	_, name, _ := strings.Cut(principal, ":")
	return name
}
