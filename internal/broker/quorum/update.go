package quorum

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"go.etcd.io/raft/v3/raftpb"
)

// Update records the new endpoints of a voter (KIP-853, UpdateVoter). done is called once and must not block. As in
// Kafka, it receives nil as soon as the change is appended to the leader's log, without waiting for the commit. It also
// receives nil if the endpoints are unchanged.
func (q *Quorum) Update(raftID uint64, endpoints []Endpoint, done func(err error)) {
	err := q.drive(func() error {
		if q.activeLocked() == 0 {
			return shard.ErrNotLeader
		}

		old := q.members.find(raftID)
		switch {
		case old == nil || old.Learner:
			return ErrUnknownMember
		case slices.Equal(old.Endpoints, endpoints):
			return nil
		}

		m := *old
		m.Endpoints = slices.Clone(endpoints)
		return q.proposeConfLocked(raftpb.ConfChangeUpdateNode, raftID, q.members.with(m), q.mode, nil)
	})
	done(err)
}
