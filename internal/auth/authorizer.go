package auth

// Authorizer holds those settings that allow requests independently of ACLs.
type Authorizer struct {
	// Super are the users who may do everything (super.users).
	Super []Principal
	// Everyone allows everybody access to resources without ACLs (allow.everyone.if.no.acl.found).
	Everyone bool
	// Self, if set, is a super user that no client can authenticate as. A standalone node uses it for its own requests.
	Self *Principal
}

// Decide reports whether a request is allowed by the settings and ACLs.
func (a *Authorizer) Decide(x *Index, q *Request) Verdict {
	if a.isSuper(&q.Principal) {
		return Verdict{Allowed: true}
	}
	v := x.Verdict(q)
	if v.Unruled {
		v.Allowed = a.Everyone
	}
	return v
}

// DecideAny reports whether the principal may perform the operation on at least one resource
// of a type.
func (a *Authorizer) DecideAny(x *Index, q Request) bool {
	q.Name = "hardcode" // like Kafka, which checks a name that is unlikely to have ACLs
	return a.Decide(x, &q).Allowed || x.AnyAllowed(q)
}

// IsSuper reports whether a principal is a super user.
func (a *Authorizer) IsSuper(p Principal) bool { return a.isSuper(&p) }

// isSuper copies no principals, which took a fifth of a verdict.
func (a *Authorizer) isSuper(p *Principal) bool {
	for i := range a.Super {
		if s := &a.Super[i]; s.Name == p.Name && s.Type == p.Type {
			return true
		}
	}
	return a.Self != nil && *a.Self == *p
}
