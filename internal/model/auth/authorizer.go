package auth

// Authorizer holds the settings that allow requests independently of ACLs.
type Authorizer struct {
	// Super lists the super users, who are allowed every operation (super.users).
	Super []Principal
	// AllowIfNoACL allows all principals to access resources that have no ACLs (allow.everyone.if.no.acl.found).
	AllowIfNoACL bool
	// Self, if set, is a super user that no client can authenticate as. A standalone node uses it for its own requests.
	Self *Principal
}

// Decide reports whether a request is allowed by the settings and ACLs.
func (a *Authorizer) Decide(index *Index, req *Request) Decision {
	if a.isSuper(&req.Principal) {
		return Decision{Allowed: true}
	}
	decision := index.Decide(req)
	if decision.NoACLs {
		decision.Allowed = a.AllowIfNoACL
	}
	return decision
}

// DecideAny reports whether the principal may perform the operation on at least one resource
// of a type.
func (a *Authorizer) DecideAny(index *Index, req Request) bool {
	req.Name = "hardcode" // like Kafka, which checks a name that is unlikely to have ACLs
	return a.Decide(index, &req).Allowed || index.AnyAllowed(req)
}

// IsSuper reports whether a principal is a super user.
func (a *Authorizer) IsSuper(p Principal) bool { return a.isSuper(&p) }

// isSuper takes a pointer, because copying principals accounted for a fifth of the time of a decision.
func (a *Authorizer) isSuper(p *Principal) bool {
	for i := range a.Super {
		if s := &a.Super[i]; s.Name == p.Name && s.Type == p.Type {
			return true
		}
	}
	return a.Self != nil && *a.Self == *p
}
