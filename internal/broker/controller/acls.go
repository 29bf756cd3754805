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

		known := map[auth.ACL]bool{} // entries already added by this request
		resp := &wire.CreateAclsResponse{Results: make([]wire.CreateAclsResponseAclCreationResult, len(req.Creations))}
		for i := range req.Creations {
			a := &req.Creations[i]
			entry := auth.ACL{
				ResourceType: auth.ResourceType(a.ResourceType), PatternType: auth.PatternType(a.ResourcePatternType), ResourceName: a.ResourceName,
				Principal: a.Principal, Host: a.Host, Operation: auth.Operation(a.Operation), Permission: auth.Permission(a.PermissionType),
			}
			if f := cmp.Or(checkACL(&entry), d.checkACLPrincipal(entry.Principal)); f != nil {
				resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = f.parts()
				continue
			}

			if !known[entry] && !d.image.ACLIndex().Has(entry) {
				known[entry] = true
				d.add(&wire.AccessControlEntryRecord{
					Id: d.NewUUID(), ResourceType: a.ResourceType, ResourceName: a.ResourceName, PatternType: a.ResourcePatternType,
					Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
				})
			}
		}

		if f := d.tooLarge(); f != nil {
			d.records = nil
			for i := range resp.Results {
				resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = f.parts()
			}
		}
		return resp, nil
	})
}

// checkACL rejects entries that could never apply.
func checkACL(a *auth.ACL) *apiError {
	invalid := func(text string) *apiError { return reject(wire.InvalidRequest, "%s", text) }
	switch {
	case a.ResourceType < auth.Topic || a.ResourceType > auth.UserResource:
		return invalid("Invalid resourceType")
	case a.PatternType != auth.Literal && a.PatternType != auth.Prefixed:
		return invalid("Invalid patternType")
	case a.Operation < auth.All || a.Operation > auth.TwoPhaseCommit:
		return invalid("Invalid operation")
	case a.Permission != auth.Deny && a.Permission != auth.Allow:
		return invalid("Invalid permissionType")
	case a.ResourceName == "":
		return invalid("Resource name should not be empty")
	case a.ResourceType == auth.Cluster && a.ResourceName != auth.ClusterName:
		return invalid("The only valid name for the CLUSTER resource is " + auth.ClusterName)
	case !strings.Contains(a.Principal, ":"):
		return invalid("Could not parse principal from `" + a.Principal +
			"` (no colon is present separating the principal type from the principal name)")
	}

	if reason := validateCIDR(a.Host); reason != "" {
		return invalid("Invalid CIDR notation '" + a.Host + "': " + reason)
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
			q := &req.Filters[i]
			f := metadata.ACLFilter{
				ResourceType: q.ResourceTypeFilter, ResourceName: q.ResourceNameFilter, PatternType: q.PatternTypeFilter,
				Principal: q.PrincipalFilter, Host: q.HostFilter, Operation: q.Operation, Permission: q.PermissionType,
			}

			for a := range d.image.ACLs() {
				if !f.Matches(a) {
					continue
				}

				resp.FilterResults[i].MatchingAcls = append(resp.FilterResults[i].MatchingAcls, wire.DeleteAclsResponseDeleteAclsMatchingAcl{
					ResourceType: a.ResourceType, ResourceName: a.ResourceName, PatternType: a.PatternType,
					Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
				})
				if !deleted[a.ID] { // an entry may match several filters
					deleted[a.ID] = true
					d.add(&wire.RemoveAccessControlEntryRecord{Id: a.ID})
				}
			}
		}

		if f := d.tooLarge(); f != nil {
			d.records = nil
			for i := range resp.FilterResults {
				resp.FilterResults[i] = wire.DeleteAclsResponseDeleteAclsFilterResult{ErrorCode: f.code, ErrorMessage: f.text}
			}
		}
		return resp, nil
	})
}
