package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/auth/provision"
	"github.com/brolga-io/brolga/internal/wire"
)

// isBuiltIn reports whether a user is the one with which the nodes of `brolga secure` and the Helm chart authenticate.
func isBuiltIn(name string) bool { return name == provision.NodeUser }

func (p *Plan) planCredentialDeletion(ctx context.Context, name, mechanism string) error {
	switch isNode, err := p.cluster.mayActAsNode(ctx, name); {
	case p.cluster.authenticatesAs(ctx, name):
		p.notef("User %s is not pruned, because this command authenticates as that user.", name)
	case err != nil:
		return fmt.Errorf("failed to check whether the nodes depend on user %s: %w", name, err)
	case isNode:
		p.notef("User %s is not pruned, because it has the ClusterAction permission and the nodes may depend on it.", name)
	default:
		change := &Change{Action: Delete, Resource: "user", Name: name, Risk: "clients can no longer authenticate with it using " + mechanism}
		deletions := []kadm.DeleteSCRAM{{User: name, Mechanism: kadm.ScramMechanism(mechanismNames.number(mechanism))}}
		p.add(deleteCredentials, change, func(ctx context.Context) error { return p.cluster.alterCredential(ctx, deletions, nil) })
	}
	return nil
}

// authenticatesAs looks for the name in the client's first SCRAM message (RFC 5802), which is built without a connection.
func (c Cluster) authenticatesAs(ctx context.Context, name string) bool {
	attribute := ",n=" + strings.NewReplacer("=", "=3D", ",", "=2C").Replace(name) + ","
	for _, mechanism := range c.saslMechanisms() {
		if strings.HasPrefix(mechanism.Name(), "SCRAM-") {
			_, first, err := mechanism.Authenticate(ctx, "")
			return err == nil && strings.Contains(string(first), attribute)
		}
	}
	return false
}

// mayActAsNode reports whether a user is a super user, or has an ACL for inter-broker requests from any host. Apache Kafka does not
// reveal that.
func (c Cluster) mayActAsNode(ctx context.Context, name string) (bool, error) {
	answer, err := adminapi.Call[adminapi.Explanation](ctx, c, adminapi.ExplainOperation, adminapi.AccessQuestion{
		Principal: auth.User(name).String(), Operation: int8(kmsg.ACLOperationClusterAction),
		ResourceType: int8(kmsg.ACLResourceTypeCluster), ResourceName: auth.ClusterName,
	})
	if errors.Is(err, wire.UnsupportedVersion) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	// An ACL for all users says nothing about this one.
	isOwn := func(a adminapi.ACL) bool {
		role, isRole := strings.CutPrefix(a.Principal, auth.RoleType+":")
		return a.Principal == answer.Principal || isRole && slices.Contains(answer.Roles, role)
	}
	if !answer.Allowed {
		return slices.ContainsFunc(answer.Conditional, isOwn), nil
	}
	return answer.Reason == adminapi.ReasonSuperUser || answer.Rule != nil && isOwn(*answer.Rule), nil
}
