package resources

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// The risks of deleting a user that the caller or the cluster needs.
const (
	RiskOwnUser  = "you are deleting the user that you are connected as, so you may lock yourself out"
	RiskNodeUser = "you are deleting a user with the ClusterAction permission, on which the nodes may depend"
)

// Users returns the iteration count of each SCRAM credential, by user and mechanism.
func (a Admin) Users(ctx context.Context) (map[string]map[kadm.ScramMechanism]int32, error) {
	// Both null and an empty list select all users, but Apache Kafka does not respond if it denies a request with null.
	req := &kmsg.DescribeUserSCRAMCredentialsRequest{Users: []kmsg.DescribeUserSCRAMCredentialsRequestUser{}}
	resp, err := req.RequestWith(ctx, a)
	if err == nil && resp.ErrorCode == 0 && len(resp.Results) == 0 { // other implementations take an empty list literally
		resp, err = kmsg.NewPtrDescribeUserSCRAMCredentialsRequest().RequestWith(ctx, a)
	}
	if err != nil {
		return nil, err
	}

	err = failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	all := map[string]map[kadm.ScramMechanism]int32{}
	for _, result := range resp.Results {
		err = cmp.Or(err, failure.BrokerError(result.ErrorCode, result.ErrorMessage))
		all[result.User] = map[kadm.ScramMechanism]int32{}
		for _, info := range result.CredentialInfos {
			all[result.User][kadm.ScramMechanism(info.Mechanism)] = info.Iterations
		}
	}
	return all, err
}

// ConfiguredUsers returns the users that one broker's configuration defines. Apache Kafka does not reveal them, so it has none.
func (a Admin) ConfiguredUsers(ctx context.Context) (adminapi.ConfiguredUsers, error) {
	users, err := adminapi.Call[adminapi.ConfiguredUsers](ctx, a, adminapi.ConfiguredUsersOperation, nil)
	if adminapi.IsUnsupported(err) {
		return adminapi.ConfiguredUsers{}, nil
	} else if err != nil {
		return adminapi.ConfiguredUsers{}, err
	}
	return *users, nil
}

// SetCredential creates or replaces one credential. An iteration count of 0 selects 4096, as in kafka-configs.
func (a Admin) SetCredential(ctx context.Context, credential kadm.UpsertSCRAM) error {
	results, err := a.AlterUsers(ctx, nil, []kadm.UpsertSCRAM{credential})
	return cmp.Or(err, results.Of(credential.User))
}

// DeleteCredential deletes one credential.
func (a Admin) DeleteCredential(ctx context.Context, user string, mechanism kadm.ScramMechanism) error {
	results, err := a.AlterUsers(ctx, []kadm.DeleteSCRAM{{User: user, Mechanism: mechanism}}, nil)
	return cmp.Or(err, results.Of(user))
}

// AlterUsers changes credentials in one request. Kafka rejects two changes to a user in one request.
func (a Admin) AlterUsers(ctx context.Context, deletions []kadm.DeleteSCRAM, upserts []kadm.UpsertSCRAM) (Results, error) {
	ctx, cancel := a.Limit(ctx)
	defer cancel()
	altered, err := kadm.NewClient(a.Kafka).AlterUserSCRAMs(ctx, deletions, upserts)

	results := Results{}
	for user, r := range altered {
		results[user] = failure.WithMessage(r.Err, r.ErrMessage)
	}
	return results, err
}

// UserDeletionRisks returns the risks of deleting the credentials of a user for some mechanisms.
func (a Admin) UserDeletionRisks(ctx context.Context, user string, mechanisms ...kadm.ScramMechanism) (risks Risks, _ error) {
	for _, mechanism := range mechanisms {
		risks = append(risks, fmt.Sprintf("clients can no longer authenticate as %s with %s", user, mechanism))
	}
	if a.authenticatesAs(ctx, user) {
		risks = append(risks, RiskOwnUser)
	}

	isNode, err := a.mayActAsNode(ctx, user)
	if err != nil {
		return risks, fmt.Errorf("failed to check whether the nodes depend on user %s: %w", user, err)
	}
	if isNode {
		risks = append(risks, RiskNodeUser)
	}
	return risks, nil
}

// authenticatesAs looks for the name in the client's first SCRAM message (RFC 5802), which is built without a connection.
func (a Admin) authenticatesAs(ctx context.Context, name string) bool {
	attribute := ",n=" + strings.NewReplacer("=", "=3D", ",", "=2C").Replace(name) + ","
	mechanisms, _ := a.Kafka.OptValue(kgo.SASL).([]sasl.Mechanism)
	for _, mechanism := range mechanisms {
		if strings.HasPrefix(mechanism.Name(), "SCRAM-") {
			_, first, err := mechanism.Authenticate(ctx, "")
			return err == nil && strings.Contains(string(first), attribute)
		}
	}
	return false
}

// mayActAsNode reports whether a user is a super user, or has an ACL for inter-broker requests from any host. Apache Kafka does not
// reveal that.
func (a Admin) mayActAsNode(ctx context.Context, name string) (bool, error) {
	decision, err := adminapi.Call[adminapi.Explanation](ctx, a, adminapi.ExplainOperation, adminapi.AccessQuery{
		Principal: auth.User(name).String(), Operation: int8(kmsg.ACLOperationClusterAction),
		ResourceType: int8(kmsg.ACLResourceTypeCluster), ResourceName: auth.ClusterName,
	})
	if adminapi.IsUnsupported(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}

	// An ACL for all users says nothing about this one.
	isOwn := func(acl adminapi.ACL) bool {
		role, isRole := strings.CutPrefix(acl.Principal, auth.RoleType+":")
		return acl.Principal == decision.Principal || (isRole && slices.Contains(decision.Roles, role))
	}
	if !decision.Allowed {
		return slices.ContainsFunc(decision.Conditional, isOwn), nil
	}
	return decision.Reason == adminapi.ReasonSuperUser || (decision.Rule != nil && isOwn(*decision.Rule)), nil
}
