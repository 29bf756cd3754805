package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// UpdateRemoteLogs commits the manifest pointers that partition leaders propose. Each update is a compare-and-set on
// the leader epoch and the pointer's version. Its result is one of:
//
//   - FENCED_LEADER_EPOCH: the broker is not the leader in that epoch.
//   - INVALID_UPDATE_VERSION: the pointer has changed, or a new object is so old that garbage collection may delete it.
//   - INVALID_CONFIG: the topic is neither tiered nor being restored.
//   - INVALID_REQUEST: the pointer is inconsistent, or one of its offsets would decrease.
//   - UNKNOWN_TOPIC_ID or UNKNOWN_TOPIC_OR_PARTITION.
func (c *Controller) UpdateRemoteLogs(_ Caller, req *wire.UpdateRemoteLogsRequest) (*wire.UpdateRemoteLogsResponse, error) {
	if len(req.Updates) > wire.MaxRemoteLogUpdates {
		return &wire.UpdateRemoteLogsResponse{ErrorCode: wire.InvalidRequest}, nil
	}

	return decide(c, func(d *decision) (*wire.UpdateRemoteLogsResponse, error) {
		if code := d.checkStorageRequest(req.BrokerId, req.BrokerEpoch); code != wire.None {
			return &wire.UpdateRemoteLogsResponse{ErrorCode: code}, nil
		}

		resp := &wire.UpdateRemoteLogsResponse{Results: make([]wire.ErrorCode, len(req.Updates))}
		done := make(map[metadata.PartitionID]bool, len(req.Updates))
		for i := range req.Updates {
			u := &req.Updates[i]
			key := metadata.PartitionID{TopicID: u.Log.TopicId, Partition: u.Log.PartitionId}
			resp.Results[i] = wire.InvalidUpdateVersion // a second update of the same pointer has a stale version
			if !done[key] {
				resp.Results[i] = d.updateRemoteLog(req.BrokerId, u)
			}
			done[key] = true
		}

		// The storage ID is created together with the cluster's first pointer, if there is none yet.
		if len(d.records) > 0 && d.image.Storage().ID == wire.ZeroUUID {
			d.records = slices.Insert(d.records, 0, wire.Record(&wire.StorageRecord{StorageId: d.NewUUID(), Version: 1}))
		}
		return resp, nil
	})
}

// checkStorageRequest rejects a stale broker epoch, and any request while the cluster may not use brolga's own formats.
func (d *decision) checkStorageRequest(broker int32, epoch int64) wire.ErrorCode {
	if _, apiErr := d.brokerAtEpoch(broker, epoch); apiErr != nil {
		return apiErr.code
	}
	if !d.image.HasOwnFormats() {
		return wire.UnsupportedVersion
	}
	return wire.None
}

// updateRemoteLog adds the record for one pointer, or returns one of the errors of UpdateRemoteLogs.
func (d *decision) updateRemoteLog(broker int32, update *wire.RemoteLogUpdate) wire.ErrorCode {
	key, next := metadata.RemoteLogOf(&update.Log)
	topic := d.image.TopicByID(key.TopicID)
	if topic == nil {
		return wire.UnknownTopicId
	}

	partition := topic.Partition(key.Partition)
	current, exists := d.image.RemoteLog(key.TopicID, key.Partition)
	generation := d.image.Storage().Generation

	// oldest is the lowest generation among the objects that the pointer newly refers to, which include a new manifest. It is negative if
	// there are none.
	oldest := update.OldestGeneration
	hasNewManifest := !next.Empty() && next.Manifest != current.Manifest
	if hasNewManifest && (oldest < 0 || oldest > next.Manifest.Generation) {
		oldest = next.Manifest.Generation
	}

	switch {
	case partition == nil:
		return wire.UnknownTopicOrPartition
	case partition.Leader != broker || partition.LeaderEpoch != update.LeaderEpoch:
		return wire.FencedLeaderEpoch
	case !exists && !config.IsTiered(d.image.Config(metadata.TopicResource, topic.Name)):
		return wire.InvalidConfig
	case next.Version != current.Version:
		return wire.InvalidUpdateVersion
	case oldest >= 0 && oldest < generation-1:
		return wire.InvalidUpdateVersion // garbage collection may delete that object
	case !next.Valid() || next.Manifest.Generation > generation:
		return wire.InvalidRequest
	case !exists && !next.Empty(): // a partition's first pointer must be empty
		return wire.InvalidRequest
	case next.StartOffset < current.StartOffset || next.EndOffset < current.EndOffset:
		return wire.InvalidRequest
	}

	if !exists {
		// Starting at the metadata offset ensures that no version is reused if tiering is disabled and enabled again.
		next.Version = d.end
	}
	next.Version++
	r := next.Record(key)
	d.add(&r)
	return wire.None
}

// UpdateStorage commits the state of garbage collection. It is a compare-and-set on the state's version, which fails
// with INVALID_UPDATE_VERSION. The generation cannot decrease, and the storage ID cannot change.
func (c *Controller) UpdateStorage(_ Caller, req *wire.UpdateStorageRequest) (*wire.UpdateStorageResponse, error) {
	return decide(c, func(d *decision) (*wire.UpdateStorageResponse, error) {
		current, next := d.image.Storage(), req.State
		code := d.checkStorageRequest(req.BrokerId, req.BrokerEpoch)
		switch {
		case code != wire.None:
		case current.ID == wire.ZeroUUID || next.StorageId != current.ID || next.Version != current.Version:
			code = wire.InvalidUpdateVersion
		case next.Generation < current.Generation, len(next.Tokens) > metadata.MaxStorageTokens:
			code = wire.InvalidRequest
		default:
			next.Version++
			next.StoreId = current.StoreID // only IdentifyStore changes it
			d.add(&next)
		}
		return &wire.UpdateStorageResponse{ErrorCode: code}, nil
	})
}

// IdentifyStore is the operation of ChangeStorage that sets metadata.Storage.StoreID. It takes a StoreIdentity, and returns one whose
// ID is the current one, whether or not it has changed.
const IdentifyStore = "store.identify"

// StoreIdentity is a compare-and-set of the store's identity from Previous to ID.
type StoreIdentity struct {
	Previous wire.UUID `json:"previous"`
	ID       wire.UUID `json:"id"`
}

// identifyStore implements IdentifyStore.
func (d *decision) identifyStore(_ int32, req StoreIdentity) (StoreIdentity, *apiError) {
	state := d.image.Storage().Record()
	switch {
	case state.StorageId.IsZero() || req.ID.IsZero():
		return req, reject(wire.InvalidRequest, "The storage ID or the identity is missing.")
	case state.StoreId == req.Previous:
		state.StoreId = req.ID
		d.add(&state)
	}
	return StoreIdentity{Previous: req.Previous, ID: state.StoreId}, nil
}

// checkTiering returns an error if an alteration enables tiered storage where it is unavailable. A topic that is
// already tiered is not checked again, so that its retention can be changed while a broker is misconfigured.
func (d *decision) checkTiering(alt *alteration) *apiError {
	if config.IsTiered(alt.old) || !config.IsTiered(alt.after()) {
		return nil
	}

	if apiErr := d.checkRestoring(alt); apiErr != nil {
		return apiErr
	}
	if _, ok := d.image.StorageCoordinator(); !ok {
		return reject(wire.InvalidConfig,
			"Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.")
	}
	if !d.image.HasOwnFormats() {
		return reject(wire.InvalidConfig, "%s", metadata.OwnFormatsRequired("tiered storage"))
	}

	for b := range d.image.Brokers() {
		if !b.Fenced && !b.HasStorage() {
			return reject(wire.InvalidConfig, "Tiered storage is disabled on broker %d. Set storage.url on every broker.", b.ID)
		}
	}
	if metadata.InternalTopic(alt.resource.Name) {
		return reject(wire.InvalidConfig, "Internal topics cannot be configured with remote log storage.")
	}
	return nil
}

// removeRemoteLogs returns the record that drops a topic's manifest pointers if the alteration disables tiered storage.
func (d *decision) removeRemoteLogs(a *alteration) []wire.Record {
	disablesTiering := a.resource.Type == metadata.TopicResource && config.IsTiered(a.old) && !config.IsTiered(a.after())
	if !disablesTiering || d.image.RemoteLogCount() == 0 {
		return nil
	}
	return []wire.Record{&wire.RemoveRemoteLogsRecord{TopicId: d.image.TopicByName(a.resource.Name).ID}}
}
