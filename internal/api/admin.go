package api

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/txn"
	"github.com/brolga-io/brolga/internal/wire"
)

// adminOperations returns the operations of the private Admin API, by name.
func adminOperations() map[string]adminHandler {
	return map[string]adminHandler{
		adminapi.TelemetryClientsOperation:  adminOperation(auth.DescribeConfigs, (*API).telemetryClients),
		adminapi.TelemetrySeriesOperation:   adminOperation(auth.DescribeConfigs, (*API).telemetrySeries),
		adminapi.StorageStatusOperation:     adminOperation(auth.Describe, (*API).storageStatus),
		adminapi.StorageCheckOperation:      adminOperation(auth.Alter, (*API).storageCheck),
		adminapi.StorageClaimOperation:      adminOperation(auth.Alter, (*API).storageClaim),
		adminapi.StorageAcceptLossOperation: adminOperation(auth.Alter, (*API).storageAcceptLoss),
		adminapi.BackupStatusOperation:      adminOperation(auth.Describe, (*API).backupStatus),
		adminapi.BackupCreateOperation:      adminOperation(auth.Alter, (*API).backupCreate),
		adminapi.BackupDeleteOperation:      adminOperation(auth.Alter, (*API).backupDelete),
		adminapi.BackupTopicsOperation:      adminOperation(auth.Alter, (*API).backupTopics),
		adminapi.RestoreTopicOperation:      adminOperation(auth.Alter, (*API).restoreTopic),
		adminapi.RestoreStatusOperation:     adminOperation(auth.Describe, (*API).restoreStatus),
		adminapi.DenialsOperation:           adminOperation(auth.Describe, (*API).listDenials),
		adminapi.QuotaUsageOperation:        adminOperation(auth.DescribeConfigs, (*API).quotaUsage),
		adminapi.RestoreFinishOperation:     adminOperation(auth.Alter, (*API).restoreFinish),
		txn.SettledOperation:                adminOperation(auth.ClusterAction, (*API).settledTransactions),
	}
}

// adminHandler is an operation of the Admin API and the permission that it requires on the cluster.
type adminHandler struct {
	permission auth.Operation
	function   interface {
		call(a *API, c *Call, arguments []byte) (any, error)
	}
}

// adminOperation returns an operation that the receiving broker serves.
func adminOperation[A, R any](permission auth.Operation, f adminFunc[A, R]) adminHandler {
	return adminHandler{permission, f}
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
	op := auth.Describe
	if h, ok := a.adminOperations[req.Operation]; ok {
		op = h.permission
	}
	return a.authorizeDocument(c, op), nil
}

// authorizeDocument returns the error response if the caller lacks a permission on the cluster, and otherwise nil.
func (a *API) authorizeDocument(c *Call, op auth.Operation) *wire.DocumentResponse {
	if a.checkClusterAccess(c, op) {
		return nil
	}
	message := fmt.Sprintf("%s needs the %s permission on the cluster.", c.principal(), op)
	return &wire.DocumentResponse{ErrorCode: wire.ClusterAuthorizationFailed, ErrorMessage: &message}
}

// Admin (key 10030, private), version 0.
func (a *API) admin(c *Call, req *wire.AdminRequest) *wire.DocumentResponse {
	body, err := a.runAdminOperation(c, req)
	resp := &wire.DocumentResponse{Body: body}
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = wire.UnknownServerError, new(err.Error())
		errors.As(err, &resp.ErrorCode)
	}
	return resp
}

func (a *API) runAdminOperation(c *Call, req *wire.AdminRequest) ([]byte, error) {
	h, ok := a.adminOperations[req.Operation]
	switch {
	case !ok:
		return nil, wire.Errorf(wire.UnsupportedVersion, "The broker does not support this operation. It may run an earlier release.")
	case c.forwarded != nil && req.Operation != adminapi.DenialsOperation: // the others need a broker
		return nil, wire.Errorf(wire.InvalidRequest, "This operation cannot be forwarded.")
	case len(req.Arguments) > adminapi.MaxArgumentBytes:
		return nil, wire.Errorf(wire.InvalidRequest, "The arguments exceed %d bytes.", adminapi.MaxArgumentBytes)
	}
	result, err := h.function.call(a, c, req.Arguments)
	if err != nil {
		return nil, err
	}
	return json.Marshal(result)
}
