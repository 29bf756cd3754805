package auth

import (
	"slices"
	"strings"
)

// Index holds ACLs in a form that is fast to search and cheap to change. It is immutable; the
// zero Index is empty.
type Index struct {
	types [resourceTypes]resources
	count int
}

// resources are the ACLs for one type of resources. Those of a principal have a tree of their own: a
// verdict looks neither at what others may do nor once more for each prefix of the name.
type resources struct {
	everybody *node[patterns]        // for User:*
	named     *node[*node[patterns]] // by the principal's name
	ruled     *node[counts]          // by the resource's name
}

// patterns are the ACLs of somebody for a name, and for all names that begin with it.
type patterns struct{ literal, prefixed []rule }

func (p *patterns) at(t PatternType) *[]rule {
	if t == Prefixed {
		return &p.prefixed
	}
	return &p.literal
}

// counts are the numbers of everybody's ACLs for a name, and for all names that begin with it.
type counts struct{ literal, prefixed int }

// Len returns the number of ACLs.
func (x *Index) Len() int { return x.count }

// Verdict looks up a request. If any DENY applies, the request is denied; otherwise an ALLOW
// is needed. It does not allocate.
func (x *Index) Verdict(q *Request) Verdict {
	if !known(q.Resource) {
		return Verdict{Unruled: true}
	}
	r := &x.types[q.Resource]
	if by := r.decide(q, Literal); by != nil {
		return Verdict{Allowed: by.permission == Allow, By: by.acl}
	}
	return Verdict{Unruled: !ruled(r.ruled, q.Name)}
}

// decide returns the rule that decides about a name or, with Prefixed, about all names that begin
// with it. It returns nil if no rule applies.
func (r *resources) decide(q *Request, pattern PatternType) *rule {
	return closer(decide(r.everybody, q, pattern), decide(r.named.get(q.Principal.Name), q, pattern))
}

// closer returns the rule that decides if both apply: a DENY, then the one for fewer names.
func closer(a, b *rule) *rule {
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

// decide does so with the ACLs of one principal.
func decide(names *node[patterns], q *Request, pattern PatternType) *rule {
	if names == nil {
		return nil
	}
	return choose(search(names, q.Name, q, pattern), names.get(Wildcard).literal, q)
}

// search looks at the ACLs for a name and for all its prefixes, the longest first.
func search(n *node[patterns], name string, q *Request, pattern PatternType) (by *rule) {
	if n == nil || !strings.HasPrefix(name, n.label) {
		return nil
	}
	switch name = name[len(n.label):]; {
	case name != "":
		by = search(n.next(name[0]), name[1:], q, pattern)
	case pattern == Literal:
		by = choose(nil, n.value.literal, q)
	}
	return choose(by, n.value.prefixed, q)
}

// choose returns the rule that decides: by, which was found before, unless it is an ALLOW and one
// of the others a DENY.
func choose(by *rule, others []rule, q *Request) *rule {
	for i := range others {
		if by != nil && by.permission == Deny {
			break
		}
		if r := &others[i]; (by == nil || r.permission == Deny) && r.applies(q) {
			by = r
		}
	}
	return by
}

// ruled reports whether there are ACLs for a name, whoever they are about.
func ruled(names *node[counts], name string) bool {
	for n, rest := names, name; n != nil && strings.HasPrefix(rest, n.label); {
		rest = rest[len(n.label):]
		if n.value.prefixed > 0 || rest == "" && n.value.literal > 0 {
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
func (x *Index) AnyAllowed(q Request) bool {
	r := &x.types[q.Resource]
	mine := r.named.get(q.Principal.Name)
	if by := closer(choose(nil, r.everybody.get(Wildcard).literal, &q), choose(nil, mine.get(Wildcard).literal, &q)); by != nil {
		return by.permission == Allow
	}
	return r.anyAllowed(r.everybody, &q) || r.anyAllowed(mine, &q)
}

// anyAllowed looks for such an ALLOW at a name and at those that begin with it.
func (r *resources) anyAllowed(n *node[patterns], q *Request) bool {
	if n == nil {
		return false
	}
	for _, pattern := range [...]PatternType{Literal, Prefixed} {
		if by := choose(nil, *n.value.at(pattern), q); by != nil && by.permission == Allow {
			q.Name = by.acl.ResourceName
			if r.decide(q, pattern).permission == Allow {
				return true
			}
		}
	}
	return slices.ContainsFunc(n.children, func(child *node[patterns]) bool { return r.anyAllowed(child, q) })
}

// Has reports whether the index contains an ACL.
func (x *Index) Has(a ACL) bool {
	if !known(a.ResourceType) {
		return false
	}
	p := x.types[a.ResourceType].of(a.Principal).get(a.ResourceName)
	return slices.ContainsFunc(*p.at(a.PatternType), func(r rule) bool { return *r.acl == a })
}

// known reports whether requests may be about a resource type. Others come from later releases.
func known(t ResourceType) bool { return t >= 0 && t < resourceTypes }

// Change returns an index with some ACLs removed and others added. How long that takes does not
// depend on how many others there are.
func (x *Index) Change(remove, add []ACL) *Index {
	next := *x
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

// change replaces the rules that have the resource and the principal of an ACL.
func (x *Index) change(a *ACL, edit func([]rule) []rule) {
	if !known(a.ResourceType) {
		return
	}
	r := &x.types[a.ResourceType]
	names := r.of(a.Principal)
	p := names.get(a.ResourceName)
	at := p.at(a.PatternType)
	before := len(*at)
	*at = edit(*at)
	more := len(*at) - before
	names = names.with(a.ResourceName, p, len(p.literal)+len(p.prefixed) > 0)
	if a.Principal == everybody {
		r.everybody = names
	} else {
		r.named = r.named.with(nameOf(a.Principal), names, names != nil)
	}
	c := r.ruled.get(a.ResourceName)
	if a.PatternType == Prefixed {
		c.prefixed += more
	} else {
		c.literal += more
	}
	r.ruled = r.ruled.with(a.ResourceName, c, c != counts{})
	x.count += more
}

// of returns the ACLs for the name of a principal, whose type may be another one.
func (r *resources) of(principal string) *node[patterns] {
	if principal == everybody {
		return r.everybody
	}
	return r.named.get(nameOf(principal))
}

func nameOf(principal string) string {
	_, name, _ := strings.Cut(principal, ":")
	return name
}
