package resources

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// ACLs returns all ACLs. Without an authorizer, the error is kerr.SecurityDisabled.
func (a Admin) ACLs(ctx context.Context) (all []auth.ACL, _ error) {
	req := &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}
	resp, err := req.RequestWith(ctx, a)
	if err != nil {
		return nil, err
	}

	for _, r := range resp.Resources {
		for _, acl := range r.ACLs {
			all = append(all, auth.ACL{
				ResourceType: auth.ResourceType(r.ResourceType), PatternType: auth.PatternType(r.ResourcePatternType), ResourceName: r.ResourceName,
				Principal: acl.Principal, Host: acl.Host, Operation: auth.Operation(acl.Operation), Permission: auth.Permission(acl.PermissionType),
			})
		}
	}
	return all, failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
}

// CreateACLs creates ACLs in one request. It returns those that it has created, and the first error.
func (a Admin) CreateACLs(ctx context.Context, acls []auth.ACL) (created []auth.ACL, _ error) {
	req := kmsg.NewPtrCreateACLsRequest()
	for _, acl := range acls {
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceType(acl.ResourceType), ResourcePatternType: kmsg.ACLResourcePatternType(acl.PatternType),
			ResourceName: acl.ResourceName, Principal: acl.Principal, Host: acl.Host,
			Operation: kmsg.ACLOperation(acl.Operation), PermissionType: kmsg.ACLPermissionType(acl.Permission),
		})
	}

	resp, err := req.RequestWith(ctx, a)
	if err != nil || len(resp.Results) != len(acls) {
		return nil, cmp.Or(err, errOmitted)
	}

	for i, result := range resp.Results {
		err = cmp.Or(err, failure.BrokerError(result.ErrorCode, result.ErrorMessage))
		if result.ErrorCode == 0 {
			created = append(created, acls[i])
		}
	}
	return created, err
}

// DeleteACLs deletes exactly these ACLs in one request. It returns those that it has deleted, and the first error. An ACL that
// does not exist is not an error.
func (a Admin) DeleteACLs(ctx context.Context, acls []auth.ACL) (deleted []auth.ACL, _ error) {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, acl := range acls {
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceType(acl.ResourceType), ResourcePatternType: kmsg.ACLResourcePatternType(acl.PatternType),
			ResourceName: &acl.ResourceName, Principal: &acl.Principal, Host: &acl.Host,
			Operation: kmsg.ACLOperation(acl.Operation), PermissionType: kmsg.ACLPermissionType(acl.Permission),
		})
	}

	resp, err := req.RequestWith(ctx, a)
	if err != nil || len(resp.Results) != len(acls) {
		return nil, cmp.Or(err, errOmitted)
	}

	for i, result := range resp.Results {
		err = cmp.Or(err, failure.BrokerError(result.ErrorCode, result.ErrorMessage))
		for _, match := range result.MatchingACLs {
			err = cmp.Or(err, failure.BrokerError(match.ErrorCode, match.ErrorMessage))
			if match.ErrorCode == 0 {
				deleted = append(deleted, acls[i])
			}
		}
	}
	return deleted, err
}

// GrantsACLChanges reports whether an ACL lets its principal change ACLs.
func GrantsACLChanges(a auth.ACL) bool {
	return a.Permission == auth.Allow && a.ResourceType == auth.Cluster && (a.Operation == auth.Alter || a.Operation == auth.All)
}

// ACLDeletionRisks returns the risks of deleting ACLs.
func ACLDeletionRisks(acls ...auth.ACL) (risks Risks) {
	if slices.ContainsFunc(acls, GrantsACLChanges) {
		risks = append(risks, "the principal can no longer change ACLs, so you may lock yourself out")
	}
	if slices.ContainsFunc(acls, func(a auth.ACL) bool { return a.Permission == auth.Allow }) {
		risks = append(risks, "clients may lose access; with allow.everyone.if.no.acl.found=true, a resource without ACLs is open to everyone")
	}
	if slices.ContainsFunc(acls, func(a auth.ACL) bool { return a.Permission == auth.Deny }) {
		risks = append(risks, "clients may gain access")
	}
	return risks
}
