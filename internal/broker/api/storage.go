package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/cleanup"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// UpdateRemoteLogs (key 10040, private), version 0. The logic is in controller/storage.go.
func (a *API) updateRemoteLogs(c *Call, req *wire.UpdateRemoteLogsRequest) *wire.UpdateRemoteLogsResponse {
	resp, err := a.controller(c).UpdateRemoteLogs(c.caller(a), req)
	if err != nil {
		resp = &wire.UpdateRemoteLogsResponse{}
		resp.ErrorCode, _ = controllerError(err)
	}
	return resp
}

// UpdateStorage (key 10041, private), version 0. The logic is in controller/storage.go.
func (a *API) updateStorage(c *Call, req *wire.UpdateStorageRequest) *wire.UpdateStorageResponse {
	resp, err := a.controller(c).UpdateStorage(c.caller(a), req)
	if err != nil {
		resp = &wire.UpdateStorageResponse{}
		resp.ErrorCode, _ = controllerError(err)
	}
	return resp
}

// ChangeStorage (key 10042, private), version 0. The logic is in controller/storage_operations.go.
func (a *API) changeStorage(c *Call, req *wire.ChangeStorageRequest) *wire.DocumentResponse {
	resp, err := a.controller(c).ChangeStorage(c.caller(a), req)
	if err != nil {
		resp = &wire.DocumentResponse{}
		resp.ErrorCode, resp.ErrorMessage = controllerError(err)
	}
	return resp
}

// Tiering serves the Admin API's operations on tiered storage. *tiering.Manager implements it.
type Tiering interface {
	Status(adminapi.StorageStatusQuery) adminapi.StorageStatus
	Check(adminapi.StorageCheckQuery) adminapi.StorageCheck
	Claim() error
	Repair(adminapi.RepairRequest) (adminapi.RepairPlan, error)
	CopyReplica(adminapi.CopyReplica) (adminapi.ReplicaCopy, error)
	Adopt(adminapi.AdoptStore) (adminapi.StoreContents, error)
}

// Downloads reports on restored partitions. *tiering.Manager implements it.
type Downloads interface {
	RestoreStatus() adminapi.RestoreStatus
	RestoreExpiry() adminapi.RestoreExpiry
	// UsesStore reports whether the broker has a store or reads from a backup. Status is valid only in that case.
	UsesStore() bool
	Status(adminapi.StorageStatusQuery) adminapi.StorageStatus
}

func (a *API) restoreStatus(*Call, struct{}) (adminapi.RestoreStatus, error) {
	if a.Downloads == nil {
		return adminapi.RestoreStatus{}, wire.Errorf(wire.InvalidRequest, "This node is not a broker.")
	}
	return a.Downloads.RestoreStatus(), nil
}

// topicCleanup implements adminapi.CleanupOperation.
func (a *API) topicCleanup(c *Call, q adminapi.TopicQuery) (cleanup.Outlook, error) {
	topic := c.Image.TopicByName(q.Topic)
	if topic == nil || a.ExplainCleanup == nil {
		return cleanup.Outlook{}, wire.UnknownTopicOrPartition
	}
	return a.ExplainCleanup(c.Image, topic), nil
}

func errNoStorage() error {
	return wire.Errorf(wire.InvalidRequest, "Tiered storage is disabled on this broker. Set storage.url.")
}

// replicaStatus implements adminapi.ReplicaStatusOperation. It hides the mirrored topics, queues, tables, certificates, quotas,
// notifications, stray partitions and advertised addresses that the caller may not describe.
func (a *API) replicaStatus(c *Call, _ struct{}) (status adminapi.ReplicaStatus, _ error) {
	if a.ReplicaStatus != nil {
		status = a.ReplicaStatus()
	}

	for i, p := range status.Mirrors {
		issue := mirrorViewer{a, c}.masked([]adminapi.MirrorIssue{{Topic: p.Topic, Reason: p.Detail}})[0]
		status.Mirrors[i].Topic, status.Mirrors[i].Detail = issue.Topic, issue.Reason
	}
	status.Queues = slices.DeleteFunc(status.Queues, func(p health.QueueProblem) bool { return !a.mayDescribeQueue(c, p.Group, p.Topic) })
	status.Tables = slices.DeleteFunc(status.Tables, func(p health.TableProblem) bool {
		return !a.isAllowed(c, auth.Describe, auth.Topic, p.Topic)
	})
	if !a.isAllowed(c, auth.DescribeConfigs, auth.Cluster, auth.ClusterName) {
		status.Certificates = nil
		status.Facts = slices.DeleteFunc(status.Facts, func(fact health.BrokerFact) bool {
			return fact.Name == health.ClientThrottled || fact.Name == health.AddressUnresolvable || fact.Name == health.StrayPartitions ||
				fact.Name == health.OverriddenSetting || fact.Name == health.IgnoredSetting || fact.Name == health.FsyncPending
		})
	}
	if len(status.Notifiers) > 0 && !a.isAllowed(c, auth.ClusterAction, auth.Cluster, auth.ClusterName) {
		status.Notifiers[0].Sent = nil
	}
	return status, nil
}

func (a *API) diskFailure(_ *Call, failure adminapi.DiskFailure) (struct{}, error) {
	if a.DiskFailed != nil {
		a.DiskFailed(failure)
	}
	return struct{}{}, nil
}

func (a *API) storageStatus(c *Call, q adminapi.StorageStatusQuery) (adminapi.StorageStatus, error) {
	q.Test = true // tests the store if it has not been used recently
	if a.Tiering != nil {
		return a.Tiering.Status(q), nil
	}
	if a.Downloads != nil && a.Downloads.UsesStore() {
		return a.Downloads.Status(q), nil
	}
	return StatusWithoutStore(c.Image), nil
}

// StatusWithoutStore returns the storage status of a broker that has no storage.url, which is an error once topics are tiered.
func StatusWithoutStore(image *metadata.Image) adminapi.StorageStatus {
	s := adminapi.StorageStatus{Topics: []adminapi.TieredTopic{}, Partitions: []adminapi.TieredPartition{}}
	s.Coordinator, _ = image.StorageCoordinator()
	for key, l := range image.RemoteLogs() {
		if !l.Empty() || !image.Restoring(key.TopicID, key.Partition) {
			s.StorageID, s.Error = image.Storage().ID.String(), "the cluster has tiered topics, but storage.url is not set"
			break
		}
	}
	return s
}

func (a *API) storageCheck(_ *Call, q adminapi.StorageCheckQuery) (adminapi.StorageCheck, error) {
	if a.Tiering == nil {
		return adminapi.StorageCheck{Error: errNoStorage().Error()}, nil
	}
	return a.Tiering.Check(q), nil
}

func (a *API) storageClaim(*Call, struct{}) (struct{}, error) {
	if a.Tiering == nil {
		return struct{}{}, errNoStorage()
	}
	return struct{}{}, a.Tiering.Claim()
}

// withTiering returns an operation that calls a method of Tiering, or fails on a broker without a store.
func withTiering[A, R any](method func(Tiering, A) (R, error)) adminFunc[A, R] {
	return func(a *API, _ *Call, arguments A) (result R, _ error) {
		if a.Tiering == nil {
			return result, errNoStorage()
		}
		return method(a.Tiering, arguments)
	}
}
