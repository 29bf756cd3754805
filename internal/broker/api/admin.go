package api

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// adminOperations returns the operations of the private Admin API, by name.
func adminOperations() map[string]adminHandler {
	return map[string]adminHandler{
		adminapi.TelemetryClientsOperation: adminOperation(servedLocally, auth.DescribeConfigs, (*API).telemetryClients),
		adminapi.TelemetrySeriesOperation:  adminOperation(servedLocally, auth.DescribeConfigs, (*API).telemetrySeries),
		adminapi.StorageStatusOperation:    adminOperation(servedLocally, auth.Describe, (*API).storageStatus),
		adminapi.StorageCheckOperation:     adminOperation(servedLocally, auth.Alter, (*API).storageCheck),
		adminapi.StorageClaimOperation:     adminOperation(servedLocally, auth.Alter, (*API).storageClaim),
		adminapi.StorageRepairOperation:    adminOperation(servedLocally, auth.Alter, withTiering(Tiering.Repair)),
		adminapi.StorageCopyOperation:      adminOperation(servedLocally, auth.Alter, withTiering(Tiering.CopyReplica)),
		adminapi.StorageAdoptOperation:     adminOperation(servedLocally, auth.Alter, withTiering(Tiering.Adopt)),
		adminapi.BackupStatusOperation:     adminOperation(servedLocally, auth.Describe, (*API).backupStatus),
		adminapi.BackupCreateOperation:     adminOperation(servedLocally, auth.Alter, (*API).backupCreate),
		adminapi.BackupDeleteOperation:     adminOperation(servedLocally, auth.Alter, (*API).backupDelete),
		adminapi.BackupCheckOperation:      adminOperation(servedLocally, auth.Alter, (*API).backupCheck),
		adminapi.BackupTopicsOperation:     adminOperation(servedLocally, auth.Alter, (*API).backupTopics),
		adminapi.RestoreTopicOperation:     adminOperation(servedLocally, auth.Alter, (*API).restoreTopic),
		adminapi.RestorePlanOperation:      adminOperation(servedLocally, auth.Alter, (*API).restorePlan),
		adminapi.RestoreSpaceOperation:     adminOperation(servedLocally, auth.ClusterAction, (*API).restoreSpace),
		adminapi.RestoreExpiryOperation:    adminOperation(servedLocally, auth.Alter, (*API).restoreExpiry),
		adminapi.RestoreStatusOperation:    adminOperation(servedLocally, auth.Describe, (*API).restoreStatus),
		adminapi.ReplicaStatusOperation:    adminOperation(servedLocally, auth.Describe, (*API).replicaStatus),
		adminapi.DiskFailureOperation:      adminOperation(servedLocally, auth.ClusterAction, (*API).diskFailure),
		adminapi.ConfiguredUsersOperation:  adminOperation(servedLocally, auth.Describe, (*API).configuredUsers),
		adminapi.ClientErrorsOperation:     adminOperation(servedByBoth, auth.Describe, (*API).listClientErrors),
		adminapi.RoleListOperation:         adminOperation(servedLocally, auth.Describe, (*API).listRoles),
		adminapi.RoleChangeOperation:       adminOperation(servedByController, auth.Alter, (*API).changeRole),
		adminapi.ExplainOperation:          adminOperation(servedLocally, auth.Describe, (*API).explainAccess),
		adminapi.QuotaUsageOperation:       adminOperation(servedLocally, auth.DescribeConfigs, (*API).quotaUsage),
		adminapi.RestoreFinishOperation:    adminOperation(servedLocally, auth.Alter, (*API).restoreFinish),
		adminapi.BalanceStatusOperation:    adminOperation(servedByController, auth.Describe, (*API).balanceStatus),
		adminapi.BalancePlanOperation:      adminOperation(servedByController, auth.Alter, (*API).balancePlan),
		adminapi.BalanceStartOperation:     adminOperation(servedByController, auth.Alter, (*API).balanceStart),
		adminapi.BalanceCancelOperation:    adminOperation(servedByController, auth.Alter, (*API).balanceCancel),
		adminapi.BalanceThrottleOperation:  adminOperation(servedByController, auth.Alter, (*API).balanceThrottle),
		adminapi.MirrorStatusOperation:     adminOperation(servedLocally, auth.Describe, (*API).mirrorStatus),
		adminapi.MirrorCreateOperation:     adminOperation(servedLocally, auth.Alter, (*API).createMirror),
		adminapi.MirrorUpdateOperation:     adminOperation(servedLocally, auth.Alter, (*API).updateMirror),
		adminapi.MirrorPauseOperation:      adminOperation(servedLocally, auth.Alter, changeMirror(Mirrors.Pause)),
		adminapi.MirrorResumeOperation:     adminOperation(servedLocally, auth.Alter, changeMirror(Mirrors.Resume)),
		adminapi.MirrorDeleteOperation:     adminOperation(servedLocally, auth.Alter, changeMirror(Mirrors.Delete)),
		adminapi.MirrorPromoteOperation:    adminOperation(servedLocally, auth.Alter, changeMirror(Mirrors.Promote)),
		adminapi.MirrorFailoverOperation:   adminOperation(servedLocally, auth.Alter, changeMirror(Mirrors.Failover)),
		adminapi.MirrorSyncGroupOperation:  adminOperation(servedLocally, auth.Alter, changeMirror(Mirrors.SyncGroup)),
		adminapi.MirrorVerifiedOperation:   adminOperation(servedLocally, auth.Alter, changeMirror(Mirrors.Verified)),
		adminapi.MirrorOriginOperation:     topicOperation(servedLocally, auth.Describe, (*API).mirrorOrigin),
		adminapi.MirrorPeerOperation:       adminOperation(servedLocally, auth.ClusterAction, (*API).mirrorPeer),
		adminapi.CleanupOperation:          topicOperation(servedLocally, auth.DescribeConfigs, (*API).topicCleanup),
		adminapi.SchemaHighestOperation:    topicOperation(servedLocally, auth.Read, (*API).schemaHighest),
		adminapi.SchemaStatusOperation:     topicOperation(servedLocally, auth.Describe, (*API).schemaStatus),
		adminapi.SchemaReserveOperation:    topicOperation(servedByController, auth.Write, (*API).schemaReserve),
		adminapi.SchemaRecordOperation:     topicOperation(servedByController, auth.Write, (*API).schemaRecord),
		adminapi.SchemaCheckpointOperation: topicOperation(servedByController, auth.Write, (*API).schemaCheckpoint),
		adminapi.SchemaAddressOperation:    selfAuthorized(adminOperation(servedLocally, auth.Describe, (*API).schemaAddress)),
		adminapi.PermissionsOperation:      selfAuthorized(adminOperation(servedLocally, auth.Describe, (*API).listPermissions)),
		adminapi.FlowTopicsOperation:       selfAuthorized(adminOperation(servedLocally, auth.Describe, (*API).flowTopics)),
		adminapi.FlowClientsOperation:      selfAuthorized(adminOperation(servedLocally, auth.Describe, (*API).flowClients)),
		adminapi.QueueStatusOperation:      selfAuthorized(adminOperation(servedLocally, auth.Describe, (*API).queueStatus)),
		adminapi.TableStatusOperation:      selfAuthorized(adminOperation(servedLocally, auth.Describe, (*API).tableStatus)),
		adminapi.LagExportOperation:        adminOperation(servedLocally, auth.Describe, (*API).lagExport),
		adminapi.GroupWaitsOperation:       selfAuthorized(adminOperation(servedLocally, auth.Describe, (*API).groupWaits)),
		adminapi.ListJobsOperation:         jobOperation(auth.Describe, (*API).listJobs),
		adminapi.RetryJobsOperation:        jobOperation(auth.Read, (*API).retryJobs),
		adminapi.SkipJobsOperation:         jobOperation(auth.Read, (*API).skipJobs),
		adminapi.ContinueSkipOperation:     jobOperation(auth.Read, (*API).continueSkip),
		share.ResumeOperation:              adminOperation(servedLocally, auth.ClusterAction, (*API).resumeQueue),
		txn.SettledOperation:               adminOperation(servedLocally, auth.ClusterAction, (*API).settledTransactions),
	}
}

// adminHandler is an operation of the Admin API, the node that serves it and the permission that it requires on the cluster.
type adminHandler struct {
	servedBy   nodeRole
	permission auth.Operation
	// checksAccess is set if function checks the permission instead, because it depends on the arguments.
	checksAccess bool
	function     interface {
		call(a *API, c *Call, arguments []byte) (any, error)
	}
}

// adminOperation infers the types of a function's documents.
func adminOperation[A, R any](servedBy nodeRole, permission auth.Operation, f adminFunc[A, R]) adminHandler {
	return adminHandler{servedBy: servedBy, permission: permission, function: f}
}

// topicOperation is like adminOperation, but requires the permission on the topic in the arguments.
func topicOperation[A interface{ TopicName() string }, R any](servedBy nodeRole, op auth.Operation, f adminFunc[A, R]) adminHandler {
	h := adminOperation(servedBy, op, func(a *API, c *Call, arguments A) (none R, _ error) {
		topic := arguments.TopicName()
		if metadata.InvalidTopicNameReason(topic) != "" {
			return none, wire.Errorf(wire.InvalidTopicException, "Invalid topic name.")
		}
		if !a.checkTopicAccess(c, op, topic) {
			return none, wire.Errorf(wire.TopicAuthorizationFailed, "%s needs the %s permission on topic %s.", c.principal(), op, topic)
		}

		return f(a, c, arguments)
	})
	return selfAuthorized(h)
}

// selfAuthorized marks an operation whose function checks the permission.
func selfAuthorized(h adminHandler) adminHandler {
	h.checksAccess = true
	return h
}

// adminFunc implements an operation on documents. The client receives the text of an error, with the wire.ErrorCode that it wraps.
type adminFunc[A, R any] func(a *API, c *Call, arguments A) (R, error)

func (f adminFunc[A, R]) call(a *API, c *Call, text []byte) (any, error) {
	var arguments A
	if err := json.Unmarshal(text, &arguments); err != nil {
		return nil, wire.Errorf(wire.InvalidRequest, "Invalid arguments: %v.", err)
	}
	return f(a, c, arguments)
}

// authorizeAdmin checks the operation's permission. An unknown operation requires DESCRIBE on the cluster.
func authorizeAdmin(a *API, c *Call, req *wire.AdminRequest) (*wire.DocumentResponse, func(*wire.DocumentResponse)) {
	permission := auth.Describe
	operation, ok := a.adminOperations[req.Operation]
	if ok {
		permission = operation.permission
	}

	if operation.checksAccess || a.checkClusterAccess(c, permission) {
		return nil, nil
	}
	message := fmt.Sprintf("%s needs the %s permission on the cluster.", c.principal(), permission)
	return &wire.DocumentResponse{ErrorCode: wire.ClusterAuthorizationFailed, ErrorMessage: &message}, nil
}

// Admin (key 10030, private), version 0.
func (a *API) admin(c *Call, req *wire.AdminRequest) *wire.DocumentResponse {
	body, err := a.runAdminOperation(c, req)
	resp := &wire.DocumentResponse{Body: body}
	switch {
	case err == nil:
	case a.adminOperations[req.Operation].servedBy == servedByController:
		resp.ErrorCode, resp.ErrorMessage = controllerError(err)
	default:
		resp.ErrorCode, resp.ErrorMessage = wire.UnknownServerError, new(err.Error())
		errors.As(err, &resp.ErrorCode) // replaces the code only if the error wraps one
	}
	return resp
}

// configuredUsers implements adminapi.ConfiguredUsersOperation.
func (a *API) configuredUsers(*Call, struct{}) (adminapi.ConfiguredUsers, error) {
	return a.ConfiguredUsers, nil
}

// runAdminOperation runs an operation and returns its result as JSON.
func (a *API) runAdminOperation(c *Call, req *wire.AdminRequest) ([]byte, error) {
	operation, ok := a.adminOperations[req.Operation]
	switch {
	case !ok:
		return nil, wire.Errorf(wire.UnsupportedVersion, "The broker does not support this operation. It may run an earlier release.")
	case c.forwarded != nil && operation.servedBy == servedLocally:
		return nil, wire.Errorf(wire.InvalidRequest, "This operation cannot be forwarded.")
	case c.controllerErr != nil:
		return nil, c.controllerErr
	case operation.servedBy == servedByController && a.Balancer == nil: // this process has no controller
		return nil, wire.NotController
	case len(req.Arguments) > adminapi.MaxArgumentBytes:
		return nil, wire.Errorf(wire.InvalidRequest, "The arguments exceed %d bytes.", adminapi.MaxArgumentBytes)
	}

	result, err := operation.function.call(a, c, req.Arguments)
	if err != nil {
		return nil, err
	}
	return json.Marshal(result)
}
