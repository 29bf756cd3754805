package quorum

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/wire"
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

	from := origin{dir: req.DirectoryId, Envelope: envelope}
	var errs []error
	msgs := make([]*raftpb.Message, 0, len(req.Messages))
	for _, b := range req.Messages {
		m := new(raftpb.Message)
		if err := proto.Unmarshal(b, m); err != nil {
			errs = append(errs, fmt.Errorf("%w: %w", errMessage, err))
			continue
		}
		if err := checkMessage(m); err != nil {
			errs = append(errs, err)
			continue
		}
		msgs = append(msgs, m)
	}

	if len(msgs) > 0 {
		errs = append(errs, q.drive(func() error {
			var rejected []error
			for _, m := range msgs {
				rejected = append(rejected, q.receiveLocked(from, m))
				// receiveLocked validates a message against the table and the term, which must reflect the messages before it.
				q.processReadyLocked()
			}
			return errors.Join(rejected...)
		}))
	}
	return errors.Join(errs...)
}

// Unreachable notifies raft that messages to a controller may have been lost, so that it does not wait for responses.
func (q *Quorum) Unreachable(raftID uint64) {
	_ = q.drive(func() error { // nothing to do if the quorum has stopped
		q.rn.ReportUnreachable(raftID)
		q.rn.ReportSnapshot(raftID, raft.SnapshotFailure) // ignored unless a snapshot transfer to that controller is pending
		if raftID == q.transferTarget {
			q.finishTransferLocked() // the successor is probably shutting down too
		}
		return nil
	})
}
