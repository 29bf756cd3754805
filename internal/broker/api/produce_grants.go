package api

import (
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Limits of a writeGrants, which keep it below 100 KiB.
const (
	maxWriteGrants = 256
	maxGrantName   = 249
)

// writeGrants remembers the resources that a connection may write to. A decision takes one lookup per group and role, which is
// too slow to repeat for every Produce request. Any change to ACLs or roles replaces the index, and a re-authentication with
// other groups replaces the principal; either empties the cache.
type writeGrants struct {
	index     *auth.Index
	principal auth.Principal
	allowed   map[grantedResource]auth.Decision
}

type grantedResource struct {
	kind auth.ResourceType
	name string
}

// decide is authorizer.Decide for a WRITE request of the connection.
func (g *writeGrants) decide(authorizer *auth.Authorizer, index *auth.Index, request *auth.Request) auth.Decision {
	if !index.HasMemberships(&request.Principal) || len(request.Name) > maxGrantName { // without groups or roles, a decision is cheap
		return authorizer.Decide(index, request)
	}

	if g.index != index || g.principal != request.Principal {
		*g = writeGrants{index: index, principal: request.Principal, allowed: map[grantedResource]auth.Decision{}}
	}

	if decision, ok := g.allowed[grantedResource{request.Resource, request.Name}]; ok {
		return decision
	}
	decision := authorizer.Decide(index, request)
	if !decision.Allowed {
		return decision
	}

	if len(g.allowed) == maxWriteGrants {
		for arbitrary := range g.allowed {
			delete(g.allowed, arbitrary)
			break
		}
	}
	g.allowed[grantedResource{request.Resource, strings.Clone(request.Name)}] = decision
	return decision
}
