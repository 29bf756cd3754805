package topiclog

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// checkpointPause is the least time between two checkpoints in the background, each of which writes to the metadata log.
const checkpointPause = time.Second

// RejectedError is the reason why an ID cannot be reserved.
type RejectedError string

func (e RejectedError) Error() string { return string(e) }

// call makes one attempt to run an Admin operation. It prefers the partition's leader, which is known to respond.
func call[T any](ctx context.Context, l *Log, leader int32, operation string, arguments any) (*T, error) {
	client, err := l.connect()
	if err != nil {
		return nil, err
	}

	var to kmsg.Requestor = client
	if leader >= 0 {
		to = client.Broker(int(leader))
	}

	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	return adminapi.Call[T](ctx, to, operation, arguments)
}

// callController runs an Admin operation, and retries while the cluster has no active controller.
func callController[T any](ctx context.Context, l *Log, operation string, arguments any) (result *T, err error) {
	leader := l.snapshot().leader
	err = l.retry(ctx, func() (err error) {
		result, err = call[T](ctx, l, leader, operation, arguments)
		leader = -1 // a retry may go to any broker
		if err != nil {
			return fmt.Errorf("the controller has not reserved the schema ID: %w", err)
		}
		return nil
	})

	if rejection, ok := errors.AsType[*wire.Error](err); ok && errors.Is(rejection, wire.PolicyViolation) {
		return nil, RejectedError(rejection.Error())
	}
	return result, err
}

// clusterStatus returns what the cluster metadata says about the topic. It is zero on Apache Kafka.
func (l *Log) clusterStatus(ctx context.Context, leader int32) (adminapi.SchemaStatus, error) {
	status, err := call[adminapi.SchemaStatus](ctx, l, leader, adminapi.SchemaStatusOperation, adminapi.SchemaTopic{Topic: l.o.Topic})
	switch {
	case adminapi.IsUnsupported(err):
		return adminapi.SchemaStatus{}, nil
	case err != nil:
		return adminapi.SchemaStatus{}, err
	}
	return *status, nil
}

// Reserve returns the ID for a schema, and reserves it in the cluster metadata if the cluster supports that. It fills in req.Topic
// and req.Log. It may only be called by the function that was passed to Update, which must return its error.
func (l *Log) Reserve(ctx context.Context, req adminapi.SchemaReservation) (int32, error) {
	state := &l.deciding
	if reason := state.readOnly(l.o.Topic); reason != "" {
		return 0, ReadOnlyError(reason)
	}

	// Without a topic, Update creates it and decides again, so this ID is not written.
	if !state.cluster.Reserves || !state.exists {
		if req.ID > 0 {
			return req.ID, nil
		}
		if req.Highest == math.MaxInt32 {
			return 0, RejectedError("Context " + req.Context + " has used up its schema IDs.")
		}
		return max(req.Highest, state.cluster.Floor) + 1, nil
	}

	// A write that has lost to another node keeps its ID, so that contention leaves no gaps.
	previous := &l.reserved
	sameSchema := previous.ID > 0 && previous.Context == req.Context && previous.Fingerprint == req.Fingerprint
	if req.ID == 0 && sameSchema && !l.machine.HasID(previous.Context, previous.ID) {
		return previous.ID, nil
	}

	req.Topic, req.Log = l.o.Topic, state.settled
	req.Log.Owned = true // the first write marks the topic
	reserved, err := callController[adminapi.SchemaReserved](ctx, l, adminapi.SchemaReserveOperation, req)
	if err != nil {
		return 0, err
	}

	req.ID = reserved.ID
	l.reserved = req
	return reserved.ID, nil
}

// settle notes that the topic has been read to its end, and requests a checkpoint. The caller holds reading.
func (l *Log) settle() {
	l.change(func(v *view) {
		v.settled = adminapi.SchemaLog{TopicID: v.id, LeaderEpoch: v.leaderEpoch, StartOffset: v.start, EndOffset: v.position, Owned: v.owned}
	})
	select {
	case l.settled <- struct{}{}:
	default:
	}
}

// keepCheckpoint runs checkpoint after the topic has changed. The watcher's periodic reads make it retry.
func (l *Log) keepCheckpoint() {
	var done adminapi.SchemaLog
	warned := false
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-l.settled:
		}

		state := l.snapshot()
		neverWritten := state.settled.EndOffset == 0 && state.cluster.EndOffset == 0
		// A mirrored topic gets no checkpoint, so that deleting it to copy it again does not count as a loss.
		if !state.cluster.Reserves || state.cluster.Mirrored || state.settled == done || neverWritten {
			continue
		}

		err := l.checkpoint(l.ctx, &state, false)
		if err == nil {
			done = state.settled
		} else if !warned && l.ctx.Err() == nil {
			l.o.Log.Warn("The schema registry failed to record its IDs in the cluster metadata", "err", err)
		}
		warned = err != nil

		sched.SleepUnless(l.ctx.Done(), checkpointPause)
	}
}

// checkpoint reserves the IDs that were written since the last checkpoint, because another registry does not.
// It then reports the extent of the log, by which the controller detects a later loss.
func (l *Log) checkpoint(ctx context.Context, state *view, acceptLoss bool) error {
	if l.o.Passive || !state.cluster.Reserves || !state.exists {
		return nil
	}

	var from int64
	if state.cluster.TopicID == state.settled.TopicID {
		from = state.cluster.EndOffset
	}

	topic := adminapi.SchemaTopic{Topic: l.o.Topic}
	for ids := range l.machine.IDsSince(from) {
		ids.SchemaTopic = topic
		_, err := callController[struct{}](ctx, l, adminapi.SchemaRecordOperation, ids)
		// A context that is rejected cannot get new IDs either, so it needs no protection.
		if _, rejected := errors.AsType[RejectedError](err); err != nil && !rejected {
			return err
		}
	}

	_, err := callController[struct{}](ctx, l, adminapi.SchemaCheckpointOperation,
		adminapi.SchemaCheckpoint{SchemaTopic: topic, Log: state.settled, AcceptLoss: acceptLoss})
	return err
}
