package api

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// maxConditionalACLs limits adminapi.Explanation.Conditional.
const maxConditionalACLs = 20

func errRolesNeedAuthorizer() error {
	return wire.Errorf(wire.SecurityDisabled, "Roles have no effect without an authorizer. Set authorizer.class.name on every node.")
}

// listRoles implements adminapi.RoleListOperation.
func (a *API) listRoles(c *Call, _ struct{}) (adminapi.Roles, error) {
	if a.Authorizer == nil {
		return adminapi.Roles{}, errRolesNeedAuthorizer()
	}

	byName := map[string]*adminapi.Role{}
	role := func(name string) *adminapi.Role {
		if byName[name] == nil {
			byName[name] = &adminapi.Role{Name: name, Members: []string{}}
		}
		return byName[name]
	}

	for m := range c.Image.RoleMembers() {
		r := role(m.Role)
		r.Members = append(r.Members, m.Member)
	}
	for acl := range c.Image.ACLs() {
		switch name, ok := strings.CutPrefix(acl.Principal, auth.RoleType+":"); {
		case !ok: // not a role
		case auth.Permission(acl.Permission) == auth.Deny:
			role(name).Denies++
		default:
			role(name).Allows++
		}
	}

	result := adminapi.Roles{Roles: []adminapi.Role{}}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		result.Roles = append(result.Roles, *byName[name])
	}
	return result, nil
}

// changeRole implements adminapi.RoleChangeOperation.
func (a *API) changeRole(c *Call, q adminapi.RoleChange) (adminapi.RoleChanged, error) {
	if a.Authorizer == nil {
		return adminapi.RoleChanged{}, errRolesNeedAuthorizer()
	}
	changed, err := a.controller(c).ChangeRole(q)
	if err == nil {
		a.AwaitMetadata()
	}
	return changed, err
}

// explainAccess implements adminapi.ExplainOperation.
func (a *API) explainAccess(c *Call, question adminapi.AccessQuery) (adminapi.Explanation, error) {
	request, err := c.parseQuestion(question)
	if err != nil {
		return adminapi.Explanation{}, wire.Errorf(wire.InvalidRequest, "Invalid arguments: %v.", err)
	}

	explanation := adminapi.Explanation{Principal: request.Principal.String(), Groups: slices.Collect(request.Principal.Groups.All())}
	if a.Authorizer == nil {
		explanation.Allowed, explanation.Reason = true, "No authorizer is configured, so everything is allowed."
		return explanation, nil
	}

	index := c.Image.ACLIndex()
	for m := range index.Memberships(request.Principal) {
		if m.Type == auth.RoleType {
			explanation.Roles = append(explanation.Roles, m.Name)
		}
	}
	slices.Sort(explanation.Roles)
	explanation.Roles = slices.Compact(explanation.Roles)

	decision := a.Authorizer.Decide(index, &request)
	explanation.Allowed, explanation.Rule = decision.Allowed, aclDocument(decision.By)
	switch {
	case a.Authorizer.IsSuper(request.Principal):
		explanation.Reason = adminapi.ReasonSuperUser
	case decision.By != nil && !decision.Allowed:
		explanation.Reason = strings.TrimSpace("An ACL denies it, and DENY takes precedence over ALLOW. " +
			index.ExplainMembership(request.Principal, decision.By))
	case decision.By != nil:
		explanation.Reason = strings.TrimSpace("An ACL allows it. " + index.ExplainMembership(request.Principal, decision.By))
		explanation.Conditional = conditionalACLs(c.Image, &request, auth.Deny)
	case decision.Allowed:
		explanation.Reason = "The resource has no ACLs, and allow.everyone.if.no.acl.found is true."
	default:
		explanation.Reason = "No ACL allows it."
		explanation.Conditional = conditionalACLs(c.Image, &request, auth.Allow)
	}
	return explanation, nil
}

// parseQuestion returns the request to explain. It is the caller's own, except for what the question replaces.
func (c *Call) parseQuestion(question adminapi.AccessQuery) (request auth.Request, err error) {
	request = c.request(auth.Operation(question.Operation), auth.ResourceType(question.ResourceType), question.ResourceName)
	isSingleOperation := request.Operation >= auth.Read && request.Operation <= auth.TwoPhaseCommit
	isResourceType := request.Resource >= auth.Topic && request.Resource <= auth.UserResource
	if !isSingleOperation || !isResourceType {
		return request, errors.New("expected a single operation and a resource type")
	}

	if question.Principal != "" {
		request.Host = netip.Addr{} // the caller's host says nothing about another principal
		if request.Principal, err = auth.ParsePrincipal(question.Principal); err != nil {
			return request, err
		}
	}
	if len(question.Groups) > 0 {
		if request.Principal.Groups, err = auth.NewGroups(question.Groups...); err != nil {
			return request, err
		}
	}
	if question.Host != "" {
		request.Host, err = netip.ParseAddr(question.Host)
		request.Host = request.Host.Unmap().WithZone("")
	}
	return request, err
}

// groupPrincipals returns a function that reports whether the principal of an ACL is a group, or a role that contains one.
func groupPrincipals(image *metadata.Image) func(principal string) bool {
	const prefix = auth.GroupType + ":"
	roles := map[string]bool{}
	for m := range image.RoleMembers() {
		if strings.HasPrefix(m.Member, prefix) {
			roles[auth.RoleType+":"+m.Role] = true
		}
	}
	return func(principal string) bool { return roles[principal] || strings.HasPrefix(principal, prefix) }
}

// conditionalACLs returns the ACLs with a permission that would apply to a request with other groups or from another host.
func conditionalACLs(image *metadata.Image, request *auth.Request, permission auth.Permission) (found []adminapi.ACL) {
	own := image.ACLIndex().ACLPrincipals(request.Principal)
	appliesToGroup := groupPrincipals(image)
	filter := metadata.ResourceACLs(request.Resource, request.Name)
	for record := range image.ACLs() {
		if !filter.Matches(record) || len(found) == maxConditionalACLs {
			continue
		}
		acl := record.Entry()
		mayApply := own[acl.Principal] || appliesToGroup(acl.Principal)
		if mayApply && acl.Permission == permission && acl.Covers(request.Operation) {
			found = append(found, *aclDocument(&acl))
		}
	}
	return found
}

// warnOfIgnoredGroups is called when a listener has accepted a token without reading its groups. It logs a warning if groups
// matter, once for each version of the ACLs and roles.
func (s *Logins) warnOfIgnoredGroups(listener string) {
	image := s.Image()
	if s.Log == nil || s.groupsChecked.Swap(image.ACLIndex()) == image.ACLIndex() {
		return
	}

	named, appliesToGroup := false, groupPrincipals(image)
	for acl := range image.ACLs() {
		named = named || appliesToGroup(acl.Principal)
	}
	if named {
		s.Log.Warn("ACLs or roles name groups, but they do not apply on this listener; set sasl.oauthbearer.groups.claim.name",
			"listener", listener)
	}
}
