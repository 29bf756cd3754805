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
func (c Admin) ACLs(ctx context.Context) (all []auth.ACL, _ error) {
	req := &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}
	resp, err := req.RequestWith(ctx, c)
	if err != nil {
		return nil, err
	}

	for _, r := range resp.Resources {
		for _, a := range r.ACLs {
			all = append(all, auth.ACL{
				ResourceType: auth.ResourceType(r.ResourceType), PatternType: auth.PatternType(r.ResourcePatternType), ResourceName: r.ResourceName,
				Principal: a.Principal, Host: a.Host, Operation: auth.Operation(a.Operation), Permission: auth.Permission(a.PermissionType),
			})
		}
	}
	return all, failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
}

// CreateACLs creates ACLs in one request. It returns those that it has created, and the first error.
func (c Admin) CreateACLs(ctx context.Context, acls []auth.ACL) (created []auth.ACL, _ error) {
	req := kmsg.NewPtrCreateACLsRequest()
	for _, a := range acls {
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceType(a.ResourceType), ResourcePatternType: kmsg.ACLResourcePatternType(a.PatternType),
			ResourceName: a.ResourceName, Principal: a.Principal, Host: a.Host,
			Operation: kmsg.ACLOperation(a.Operation), PermissionType: kmsg.ACLPermissionType(a.Permission),
		})
	}

	resp, err := req.RequestWith(ctx, c)
	if err != nil || len(resp.Results) != len(acls) {
		return nil, cmp.Or(err, errOmitted)
	}

	for i, r := range resp.Results {
		err = cmp.Or(err, failure.BrokerError(r.ErrorCode, r.ErrorMessage))
		if r.ErrorCode == 0 {
			created = append(created, acls[i])
		}
	}
	return created, err
}

// DeleteACLs deletes exactly these ACLs in one request. It returns those that it has deleted, and the first error. An ACL that
// does not exist is not an error.
func (c Admin) DeleteACLs(ctx context.Context, acls []auth.ACL) (deleted []auth.ACL, _ error) {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, a := range acls {
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceType(a.ResourceType), ResourcePatternType: kmsg.ACLResourcePatternType(a.PatternType),
			ResourceName: &a.ResourceName, Principal: &a.Principal, Host: &a.Host,
			Operation: kmsg.ACLOperation(a.Operation), PermissionType: kmsg.ACLPermissionType(a.Permission),
		})
	}

	resp, err := req.RequestWith(ctx, c)
	if err != nil || len(resp.Results) != len(acls) {
		return nil, cmp.Or(err, errOmitted)
	}

	for i, r := range resp.Results {
		err = cmp.Or(err, failure.BrokerError(r.ErrorCode, r.ErrorMessage))
		for _, match := range r.MatchingACLs {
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
