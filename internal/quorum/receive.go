package quorum

import (
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Receive processes the messages of one RaftMessages request, in order. A rejected message does not affect the others.
// See Step.
func (q *Quorum) Receive(req *wire.RaftMessagesRequest) error {
	envelope, err := decodeEnvelope(req.Context)
	if err != nil {
		return err
	}
	from, encoded := origin{req.DirectoryId, envelope}, req.Messages
	var errs []error
	msgs := make([]*raftpb.Message, 0, len(encoded))
	for _, b := range encoded {
		m := new(raftpb.Message)
		err := proto.Unmarshal(b, m)
		if err != nil {
			err = fmt.Errorf("%w: %w", errMessage, err)
		} else {
			err = checkMessage(m)
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		msgs = append(msgs, m)
	}
	if len(msgs) > 0 {
		errs = append(errs, q.drive(func() error {
			var refused []error
			for _, m := range msgs {
				refused = append(refused, q.receiveLocked(from, m))
				q.processReadyLocked()
			}
			return errors.Join(refused...)
		}))
	}
	return errors.Join(errs...)
}

// Unreachable tells raft that messages to a controller may have been lost, so that it does not
// wait for responses.
func (q *Quorum) Unreachable(raftID uint64) {
	_ = q.drive(func() error { // a stopped quorum does not care
		q.rn.ReportUnreachable(raftID)
		q.rn.ReportSnapshot(raftID, raft.SnapshotFailure) // ignored unless the leader waits for it to load a snapshot
		q.noteUnreachableLocked(raftID)
		if raftID == q.handingTo {
			q.handedLocked() // it stops too
		}
		return nil
	})
}

func (q *Quorum) noteUnreachableLocked(raftID uint64) {
	if q.measure.unreachable == nil {
		q.measure.unreachable = map[uint64]time.Time{}
	}
	q.measure.unreachable[raftID] = q.opts.Clock.Now()
}
