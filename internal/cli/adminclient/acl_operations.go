package adminclient

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// ACLOperations returns the operations that are valid for a resource type, in the order in which kafka-acls lists them.
func ACLOperations(kind kmsg.ACLResourceType) []auth.Operation {
	switch kind {
	case kmsg.ACLResourceTypeTopic:
		return []auth.Operation{
			auth.All, auth.Read, auth.Write, auth.Create, auth.Describe, auth.Delete, auth.Alter, auth.DescribeConfigs, auth.AlterConfigs,
		}
	case kmsg.ACLResourceTypeGroup:
		return []auth.Operation{auth.All, auth.Read, auth.Describe, auth.Delete, auth.DescribeConfigs, auth.AlterConfigs}
	case kmsg.ACLResourceTypeCluster:
		return []auth.Operation{
			auth.All, auth.Create, auth.ClusterAction, auth.DescribeConfigs, auth.AlterConfigs, auth.IdempotentWrite, auth.Alter, auth.Describe,
		}
	case kmsg.ACLResourceTypeTransactionalId:
		return []auth.Operation{auth.All, auth.Describe, auth.Write, auth.TwoPhaseCommit}
	case kmsg.ACLResourceTypeDelegationToken:
		return []auth.Operation{auth.All, auth.Describe}
	}
	return []auth.Operation{auth.All, auth.CreateTokens, auth.DescribeTokens} // the User resource
}
