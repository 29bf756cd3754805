package controller

import (
	"encoding/json"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// storageHandler decides one operation of ChangeStorage for the broker that sent it.
type storageHandler interface {
	serve(d *decision, broker int32, arguments []byte) (any, *apiError)
}

// storageHandlers returns the operations of ChangeStorage, by name.
func storageHandlers() map[string]storageHandler {
	return map[string]storageHandler{
		IdentifyStore: storageOperation((*decision).identifyStore),

		// Backups.
		SyncStorage:       storageOperation((*decision).syncStorage),
		RegisterBackup:    storageOperation((*decision).registerBackup),
		RemoveBackup:      storageOperation((*decision).removeBackup),
		MarkBackupDamaged: storageOperation((*decision).markBackupDamaged),
		MarkBackupIntact:  storageOperation((*decision).markBackupIntact),

		// Downloads.
		ReportDownloads:  storageOperation((*decision).reportDownloads),
		MarkSourceCopied: storageOperation((*decision).markSourceCopied),
		MarkHoldReleased: storageOperation((*decision).markHoldReleased),

		// Restores.
		CreateRestoredTopic:    storageOperation((*decision).createRestoredTopic),
		FinishRestoreOperation: storageOperation((*decision).finishRestore),

		// Mirrors.
		createMirrorOperation:    mirrorOperation((*decision).createMirror),
		updateMirrorOperation:    mirrorOperation((*decision).updateMirror),
		pauseMirrorOperation:     mirrorOperation((*decision).pauseMirror),
		readmitMirrorOperation:   mirrorOperation((*decision).readmitMirrorTopics),
		resumeMirrorOperation:    mirrorOperation((*decision).resumeMirror),
		deleteMirrorOperation:    mirrorOperation((*decision).deleteMirror),
		claimMirrorOperation:     mirrorOperation((*decision).claimMirror),
		syncMirrorTopicOperation: mirrorOperation((*decision).syncMirrorTopic),
		mirrorOutdatedOperation:  mirrorOperation((*decision).markMirrorOutdated),
		mirrorProgressOperation:  mirrorOperation((*decision).recordMirrorProgress),
		mirrorGroupsOperation:    mirrorOperation((*decision).recordMirrorGroups),
		mirrorConfigsOperation:   storageOperation((*decision).adoptMirrorConfigs),
		mirrorProblemOperation:   mirrorOperation((*decision).recordMirrorProblem),
		mirrorVerifiedOperation:  mirrorOperation((*decision).recordMirrorVerified),
		restartMirrorOperation:   mirrorOperation((*decision).restartMirror),
		stopMirrorOperation:      mirrorOperation((*decision).stopMirror),
		mirrorStoppedOperation:   mirrorOperation((*decision).recordMirrorStops),
		beginReverseOperation:    mirrorOperation((*decision).beginReverse),
		cancelReverseOperation:   mirrorOperation((*decision).cancelReverse),
		finishReverseOperation:   mirrorOperation((*decision).finishReverse),
	}
}

// storageFunc is a storageHandler that takes and returns documents.
type storageFunc[A, R any] func(d *decision, broker int32, arguments A) (R, *apiError)

// storageOperation infers the types of a function's documents.
func storageOperation[A, R any](f storageFunc[A, R]) storageHandler { return f }

func (f storageFunc[A, R]) serve(d *decision, broker int32, text []byte) (any, *apiError) {
	var arguments A
	if err := json.Unmarshal(text, &arguments); err != nil {
		return nil, reject(wire.InvalidRequest, "Invalid arguments: %v.", err)
	}
	return f(d, broker, arguments)
}

// ChangeStorage runs an operation of backup, restore or mirroring. A rejected operation changes nothing. The result is
// UNSUPPORTED_VERSION while brolga.version is 0, and STALE_BROKER_EPOCH if the sender is not the registered broker.
func (c *Controller) ChangeStorage(_ Caller, req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
	return decide(c, func(d *decision) (*wire.DocumentResponse, error) {
		resp := new(wire.DocumentResponse)
		result, apiErr := d.changeStorage(req)
		if apiErr != nil {
			d.records = nil
			resp.ErrorCode, resp.ErrorMessage = apiErr.codeAndMessage()
			return resp, nil
		}

		var err error
		resp.Body, err = json.Marshal(result)
		return resp, err
	})
}

func (d *decision) changeStorage(req *wire.ChangeStorageRequest) (any, *apiError) {
	if _, apiErr := d.brokerAtEpoch(req.BrokerId, req.BrokerEpoch); apiErr != nil {
		return nil, apiErr
	}

	handler := storageHandlers()[req.Operation]
	switch {
	case !d.image.HasOwnFormats():
		return nil, reject(wire.UnsupportedVersion, "%s", metadata.OwnFormatsRequired("backups or mirroring"))
	case handler == nil:
		return nil, reject(wire.UnsupportedVersion, "The controller does not support this operation. It may run an earlier release.")
	}
	return handler.serve(d, req.BrokerId, req.Arguments)
}

// StorageClient sends the operations of ChangeStorage on behalf of one broker.
type StorageClient struct {
	BrokerID    int32
	BrokerEpoch func() int64
	// Send delivers a request to the active controller and waits for the response.
	Send func(*wire.ChangeStorageRequest) (*wire.DocumentResponse, error)
}

// Call runs an operation and decodes its result into result, unless that is nil. If it fails with NOT_CONTROLLER,
// REQUEST_TIMED_OUT or an error other than a *wire.Error, the operation may still have taken effect.
func (c StorageClient) Call(operation string, arguments, result any) error {
	text, err := json.Marshal(arguments)
	if err != nil {
		return fmt.Errorf("invalid arguments for %s: %w", operation, err)
	}

	resp, err := c.Send(&wire.ChangeStorageRequest{
		BrokerId: c.BrokerID, BrokerEpoch: c.BrokerEpoch(), Operation: operation, Arguments: text,
	})
	if err == nil {
		err = resp.Err()
	}
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(resp.Body, result)
}
