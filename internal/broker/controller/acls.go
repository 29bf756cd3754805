package controller

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// CreateAcls adds access control entries and returns a result for each. Adding an existing entry is a no-op, not an
// error.
func (c *Controller) CreateAcls(caller Caller, req *wire.CreateAclsRequest) (*wire.CreateAclsResponse, error) {
	return decide(c, func(d *decision) (*wire.CreateAclsResponse, error) {
		d.caller = caller

		added := map[auth.ACL]bool{} // entries already added by this request
		resp := &wire.CreateAclsResponse{Results: make([]wire.CreateAclsResponseAclCreationResult, len(req.Creations))}
		for i := range req.Creations {
			creation := &req.Creations[i]
			entry := auth.ACL{
				ResourceType: auth.ResourceType(creation.ResourceType),
				PatternType:  auth.PatternType(creation.ResourcePatternType),
				ResourceName: creation.ResourceName,
				Principal:    creation.Principal,
				Host:         creation.Host,
				Operation:    auth.Operation(creation.Operation),
				Permission:   auth.Permission(creation.PermissionType),
			}
			if apiErr := cmp.Or(checkACL(&entry), d.checkACLPrincipal(entry.Principal)); apiErr != nil {
				resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = apiErr.codeAndMessage()
				continue
			}

			if !added[entry] && !d.image.ACLIndex().Has(entry) {
				added[entry] = true
				d.add(&wire.AccessControlEntryRecord{
					Id: d.NewUUID(), ResourceType: creation.ResourceType, ResourceName: creation.ResourceName, PatternType: creation.ResourcePatternType,
					Principal: creation.Principal, Host: creation.Host, Operation: creation.Operation, PermissionType: creation.PermissionType,
				})
			}
		}

		if apiErr := d.tooLarge(); apiErr != nil {
			d.records = nil
			for i := range resp.Results {
				resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = apiErr.codeAndMessage()
			}
		}
		return resp, nil
	})
}

// checkACL rejects entries that could never apply.
func checkACL(acl *auth.ACL) *apiError {
	invalid := func(text string) *apiError { return reject(wire.InvalidRequest, "%s", text) }
	switch {
	case acl.ResourceType < auth.Topic || acl.ResourceType > auth.UserResource:
		return invalid("Invalid resourceType")
	case acl.PatternType != auth.Literal && acl.PatternType != auth.Prefixed:
		return invalid("Invalid patternType")
	case acl.Operation < auth.All || acl.Operation > auth.TwoPhaseCommit:
		return invalid("Invalid operation")
	case acl.Permission != auth.Deny && acl.Permission != auth.Allow:
		return invalid("Invalid permissionType")
	case acl.ResourceName == "":
		return invalid("Resource name should not be empty")
	case acl.ResourceType == auth.Cluster && acl.ResourceName != auth.ClusterName:
		return invalid("The only valid name for the CLUSTER resource is " + auth.ClusterName)
	case !strings.Contains(acl.Principal, ":"):
		return invalid("Could not parse principal from `" + acl.Principal +
			"` (no colon is present separating the principal type from the principal name)")
	}

	if reason := validateCIDR(acl.Host); reason != "" {
		return invalid("Invalid CIDR notation '" + acl.Host + "': " + reason)
	}
	return nil
}

// validateCIDR returns the reason why host is an invalid CIDR range, or "" if it is valid or is not a range.
func validateCIDR(host string) string {
	address, length, isRange := strings.Cut(host, "/")
	if !isRange {
		return ""
	}
	if _, err := netip.ParsePrefix(host); err == nil {
		return ""
	}

	from, err := netip.ParseAddr(address)
	if err != nil {
		return address + " is not an IP address"
	}
	return fmt.Sprintf("Value [%s] not in range [0,%d]", length, from.BitLen())
}

// DeleteAcls removes the entries that match any of the filters. The response lists them by filter.
func (c *Controller) DeleteAcls(caller Caller, req *wire.DeleteAclsRequest) (*wire.DeleteAclsResponse, error) {
	return decide(c, func(d *decision) (*wire.DeleteAclsResponse, error) {
		d.caller = caller

		resp := &wire.DeleteAclsResponse{FilterResults: make([]wire.DeleteAclsResponseDeleteAclsFilterResult, len(req.Filters))}
		deleted := map[wire.UUID]bool{}
		for i := range req.Filters {
			requested := &req.Filters[i]
			filter := metadata.ACLFilter{
				ResourceType: requested.ResourceTypeFilter, ResourceName: requested.ResourceNameFilter, PatternType: requested.PatternTypeFilter,
				Principal: requested.PrincipalFilter, Host: requested.HostFilter, Operation: requested.Operation, Permission: requested.PermissionType,
			}

			for acl := range d.image.ACLs() {
				if !filter.Matches(acl) {
					continue
				}

				resp.FilterResults[i].MatchingAcls = append(resp.FilterResults[i].MatchingAcls, wire.DeleteAclsResponseDeleteAclsMatchingAcl{
					ResourceType: acl.ResourceType, ResourceName: acl.ResourceName, PatternType: acl.PatternType,
					Principal: acl.Principal, Host: acl.Host, Operation: acl.Operation, PermissionType: acl.Permission,
				})
				if !deleted[acl.ID] { // an entry may match several filters
					deleted[acl.ID] = true
					d.add(&wire.RemoveAccessControlEntryRecord{Id: acl.ID})
				}
			}
		}

		if apiErr := d.tooLarge(); apiErr != nil {
			d.records = nil
			for i := range resp.FilterResults {
				resp.FilterResults[i] = wire.DeleteAclsResponseDeleteAclsFilterResult{ErrorCode: apiErr.code, ErrorMessage: apiErr.text}
			}
		}
		return resp, nil
	})
}
