package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestEveryAdminOperationRequiresItsPermission(t *testing.T) {
	required := map[auth.Operation][]string{
		auth.Describe: {
			adminapi.StorageStatusOperation, adminapi.BackupStatusOperation, adminapi.RestoreStatusOperation, adminapi.ClientErrorsOperation,
			adminapi.BalanceStatusOperation, adminapi.ReplicaStatusOperation, adminapi.RoleListOperation, adminapi.ExplainOperation,
			adminapi.MirrorStatusOperation, adminapi.LagExportOperation, adminapi.ConfiguredUsersOperation,
		},
		auth.DescribeConfigs: {adminapi.TelemetryClientsOperation, adminapi.TelemetrySeriesOperation, adminapi.QuotaUsageOperation},
		auth.Alter: {
			adminapi.StorageCheckOperation, adminapi.StorageClaimOperation, adminapi.StorageRepairOperation,
			adminapi.StorageCopyOperation, adminapi.StorageAdoptOperation, adminapi.RoleChangeOperation,
			adminapi.BackupCreateOperation, adminapi.BackupDeleteOperation, adminapi.BackupTopicsOperation,
			adminapi.RestoreTopicOperation, adminapi.RestoreFinishOperation,
			adminapi.BackupCheckOperation, adminapi.RestorePlanOperation, adminapi.RestoreExpiryOperation,
			adminapi.BalancePlanOperation, adminapi.BalanceStartOperation, adminapi.BalanceCancelOperation, adminapi.BalanceThrottleOperation,
			adminapi.MirrorCreateOperation, adminapi.MirrorUpdateOperation, adminapi.MirrorDeleteOperation,
			adminapi.MirrorPauseOperation, adminapi.MirrorResumeOperation, adminapi.MirrorVerifiedOperation,
			adminapi.MirrorPromoteOperation, adminapi.MirrorFailoverOperation, adminapi.MirrorSyncGroupOperation,
		},
		auth.ClusterAction: {
			txn.SettledOperation, adminapi.RestoreSpaceOperation, adminapi.MirrorPeerOperation, share.ResumeOperation,
			adminapi.DiskFailureOperation,
		},
	}
	untested := adminOperations()
	for permission, operations := range required {
		synctest.Test(t, func(t *testing.T) {
			const cluster = 4
			b := newDataBroker(t)
			b.api.Authorizer, b.api.Balancer = &auth.Authorizer{}, echoBalancer{}
			c := b.client()
			// Invalid arguments show that an operation was authorized, without running it.
			expect := func(code wire.ErrorCode, text string) {
				t.Helper()
				for _, operation := range operations {
					var resp wire.DocumentResponse
					c.roundTrip(&wire.AdminRequest{Operation: operation, Arguments: []byte("?")}, 0, &resp)
					if resp.ErrorCode != code || !strings.Contains(*resp.ErrorMessage, text) {
						t.Errorf("%s: got %v, want %v with %q", operation, resp.ErrorCode, code, text)
					}
					delete(untested, operation)
				}
			}
			b.apply(allow(1, cluster, auth.ClusterName, auth.Create))
			expect(wire.ClusterAuthorizationFailed, fmt.Sprintf("the %s permission", permission))
			b.apply(allow(2, cluster, auth.ClusterName, permission))
			expect(wire.InvalidRequest, "Invalid arguments")
		})
	}
	for operation, permission := range map[string]auth.Operation{
		adminapi.SchemaStatusOperation: auth.Describe, adminapi.SchemaReserveOperation: auth.Write,
		adminapi.SchemaRecordOperation: auth.Write, adminapi.SchemaCheckpointOperation: auth.Write,
		adminapi.SchemaHighestOperation: auth.Read, adminapi.MirrorOriginOperation: auth.Describe, adminapi.TableStatusOperation: auth.Describe,
		adminapi.CleanupOperation: auth.DescribeConfigs,
	} {
		synctest.Test(t, func(t *testing.T) {
			const topic = 2
			b := newDataBroker(t)
			b.api.Authorizer, b.api.Balancer = &auth.Authorizer{}, echoBalancer{}
			b.apply(allow(1, topic, "granted", permission), allow(2, topic, "readable", auth.Read))
			impliedByRead := permission == auth.Read || permission == auth.Describe
			for name, denied := range map[string]bool{"granted": false, "other": true, "readable": !impliedByRead} {
				var resp wire.DocumentResponse
				b.client().roundTrip(&wire.AdminRequest{Operation: operation, Arguments: fmt.Appendf(nil, `{"topic":%q}`, name)}, 0, &resp)
				if (resp.ErrorCode == wire.TopicAuthorizationFailed) != denied || resp.ErrorCode == wire.ClusterAuthorizationFailed {
					t.Errorf("%s on %s: got %v", operation, name, resp.ErrorCode)
				}
			}
		})
		delete(untested, operation)
	}
	delete(untested, adminapi.PermissionsOperation) // see TestClientsCanListOnlyTheirOwnPermissions
	delete(untested, adminapi.FlowTopicsOperation)  // see TestFlowsAreFilteredByPermissions
	delete(untested, adminapi.FlowClientsOperation)
	delete(untested, adminapi.SchemaAddressOperation) // see TestEveryClientCanFindTheRegistry
	delete(untested, adminapi.QueueStatusOperation)   // see TestQueuesAreFilteredByPermissions
	delete(untested, adminapi.GroupWaitsOperation)    // see TestGroupWaitsAreFilteredByPermissions
	for operation := range jobOperations {            // see TestJobsRequirePermissionsOnTheGroupAndTheTopic
		delete(untested, operation)
	}
	for operation := range untested {
		t.Errorf("the permission of %s is not tested", operation)
	}
}

func TestEveryClientCanFindTheRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		b.api.Registry.Store(&Registry{URL: "u", Subjects: func(context.Context, string) (adminapi.TopicSubjects, error) {
			return adminapi.TopicSubjects{Subjects: adminapi.SomeSubjects}, nil
		}})
		const topic = 2
		b.apply(allow(1, topic, "own", auth.Write))
		for name, want := range map[string]string{"": `{"listener":"u"}`, "own": `{"listener":"u","subjects":"some"}`, "other": ""} {
			var resp wire.DocumentResponse
			arguments := fmt.Appendf(nil, `{"topic":%q}`, name)
			b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.SchemaAddressOperation, Arguments: arguments}, 0, &resp)
			if denied := resp.ErrorCode == wire.TopicAuthorizationFailed; string(resp.Body) != want || denied != (want == "") {
				t.Errorf("topic %q: got %v and %s, want %s", name, resp.ErrorCode, resp.Body, want)
			}
		}
	})
}

func TestClientsCanListOnlyTheirOwnPermissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const topic, cluster = 2, 4
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{Super: []auth.Principal{auth.User("root")}}
		expect := func(arguments string, code wire.ErrorCode, part string) {
			t.Helper()
			var resp wire.DocumentResponse
			b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.PermissionsOperation, Arguments: []byte(arguments)}, 0, &resp)
			if resp.ErrorCode != code || !strings.Contains(string(resp.Body), part) {
				t.Errorf("%.50s: got %v %s, want %v with %s", arguments, resp.ErrorCode, resp.Body, code, part)
			}
		}
		b.apply(allow(1, topic, ":.dev:t", auth.Read))
		expect(`{"topics":["t",":.dev:t"]}`, wire.None, fmt.Sprintf(`"cluster":0,"topics":[0,%d]`, 1<<auth.Read|1<<auth.Describe))
		expect(`{"host":"example.com"}`, wire.InvalidRequest, "")
		expect(`{"topics":[`+strings.Repeat(`"",`, adminapi.MaxPermissionsTopics)+`""]}`, wire.InvalidRequest, "")
		expect(`{"user":"root"}`, wire.ClusterAuthorizationFailed, "")
		b.apply(allow(2, cluster, auth.ClusterName, auth.Describe))
		expect(`{"user":"root","topics":["t"]}`, wire.None, fmt.Sprintf(`"topics":[%d]`, allOperations(topicOperations)))
	})
}
