package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Without an authorizer, ACLs can neither be listed nor changed: every response has the error
// SECURITY_DISABLED. Malformed requests still close the connection.

// aclUnknown is the UNKNOWN value of every ACL enum, which is invalid in requests.
const aclUnknown = 0

// anyUnknown reports whether one of the enumerated values is UNKNOWN.
func anyUnknown(values ...int8) bool {
	return slices.Contains(values, aclUnknown)
}

// DescribeAcls (key 29), versions 1–3; v1: pattern types (KIP-290).
func (a *API) describeAcls(c *Call, req *wire.DescribeAclsRequest) *wire.DescribeAclsResponse {
	if anyUnknown(req.ResourceTypeFilter, req.PatternTypeFilter, req.Operation, req.PermissionType) {
		return nil // closes the connection
	}

	resp := &wire.DescribeAclsResponse{}
	resp.SetDefaults()
	if a.Authorizer == nil {
		resp.ErrorCode, resp.ErrorMessage = wire.SecurityDisabled, new("No Authorizer is configured on the broker")
		return resp
	}

	filter := metadata.ACLFilter{
		ResourceType: req.ResourceTypeFilter, ResourceName: req.ResourceNameFilter, PatternType: req.PatternTypeFilter,
		Principal: req.PrincipalFilter, Host: req.HostFilter, Operation: req.Operation, Permission: req.PermissionType,
	}

	// The response groups the ACLs by resource pattern.
	type resource struct {
		kind, pattern int8
		name          string
	}
	positions := map[resource]int{} // index in resp.Resources
	for acl := range c.Image.ACLs() {
		if !filter.Matches(acl) {
			continue
		}

		key := resource{acl.ResourceType, acl.PatternType, acl.ResourceName}
		i, known := positions[key]
		if !known {
			i = len(resp.Resources)
			positions[key] = i
			resp.Resources = append(resp.Resources, wire.DescribeAclsResponseDescribeAclsResource{
				ResourceType: key.kind, ResourceName: key.name, PatternType: key.pattern,
			})
		}

		resp.Resources[i].Acls = append(resp.Resources[i].Acls, wire.DescribeAclsResponseAclDescription{
			Principal: acl.Principal, Host: acl.Host, Operation: acl.Operation, PermissionType: acl.Permission,
		})
	}
	return resp
}

// noAuthorizer is the error message for each entry of a CreateAcls or DeleteAcls request.
const noAuthorizer = "No Authorizer is configured."

// aclError returns the error code and message for a failed ACL change.
func (a *API) aclError(err error) (wire.ErrorCode, *string) {
	if a.Authorizer == nil && a.Config().Static.Bool(config.ReplacesZooKeeperKey) {
		return wire.SecurityDisabled, new("ACLs are not supported, because the controller that replaces ZooKeeper cannot enforce them. " +
			"Use KRaft controllers, as in deploy/authorizer.yml.")
	}
	if a.Authorizer == nil {
		return wire.SecurityDisabled, new(noAuthorizer)
	}
	return controllerError(err)
}

// CreateAcls (key 30), versions 1–3; v1: pattern types (KIP-290).
func (a *API) createAcls(c *Call, req *wire.CreateAclsRequest) *wire.CreateAclsResponse {
	for i := range req.Creations {
		if acl := &req.Creations[i]; anyUnknown(acl.ResourceType, acl.ResourcePatternType, acl.Operation, acl.PermissionType) {
			return nil // closes the connection
		}
	}

	var err error
	if a.Authorizer != nil {
		var resp *wire.CreateAclsResponse
		if resp, err = a.controller(c).CreateAcls(c.caller(a), req); err == nil {
			a.AwaitMetadata()
			return resp
		}
	}

	// There is no authorizer, or the request has failed as a whole.
	resp := &wire.CreateAclsResponse{}
	resp.SetDefaults()
	code, message := a.aclError(err)
	for range req.Creations {
		resp.Results = append(resp.Results, wire.CreateAclsResponseAclCreationResult{ErrorCode: code, ErrorMessage: message})
	}
	return resp
}

// DeleteAcls (key 31), versions 1–3; v1: pattern types (KIP-290).
func (a *API) deleteAcls(c *Call, req *wire.DeleteAclsRequest) *wire.DeleteAclsResponse {
	for i := range req.Filters {
		if f := &req.Filters[i]; anyUnknown(f.ResourceTypeFilter, f.PatternTypeFilter, f.Operation, f.PermissionType) {
			return nil // closes the connection
		}
	}

	var err error
	if a.Authorizer != nil {
		var resp *wire.DeleteAclsResponse
		if resp, err = a.controller(c).DeleteAcls(c.caller(a), req); err == nil {
			a.AwaitMetadata()
			return resp
		}
	}

	// There is no authorizer, or the request has failed as a whole.
	resp := &wire.DeleteAclsResponse{}
	resp.SetDefaults()
	code, message := a.aclError(err)
	for range req.Filters {
		resp.FilterResults = append(resp.FilterResults, wire.DeleteAclsResponseDeleteAclsFilterResult{ErrorCode: code, ErrorMessage: message})
	}
	return resp
}
