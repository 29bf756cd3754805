package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxWaitingCommits limits the commits of a connection that wait for a sync or for replication. It exceeds the limit for Produce
	// because clients do not batch commits, and some send one for each record.
	maxWaitingCommits = 1024
	// pendingCommitBytes is the memory of a waiting commit in the coordinator and in this package.
	pendingCommitBytes = 768
)

// offsetCommitRun implements server.Run for OffsetCommit, so that the commits of a connection share syncs. Each request takes the same
// path as a served one, but its handler returns once the offsets are appended. The response waits in the connection's queue.
type offsetCommitRun struct {
	api     *API
	conn    *server.Conn
	out     *server.StagedResponses
	begin   time.Time
	waiting []waitingCommit
}

// waitingCommit is a commit whose error codes are all pending. Their tickets are consecutive.
type waitingCommit struct {
	outcome     *shard.Pending
	firstTicket uint64
	codes       []wire.ErrorCode // as staged
}

// Stage implements server.Run.
func (r *offsetCommitRun) Stage(frame []byte) error {
	// Such a request may block, for memory or until it is committed, and must not hold up the earlier responses meanwhile.
	mayBlock := len(frame) > smallRequestBytes || r.conn.Memory().Scarce()
	if mayBlock && r.out.Next() > 0 {
		return server.ErrNotReady
	}
	r.conn.Memory().Shrink(0) // the previous request is no longer in memory

	c := r.api.newCall(r.conn, frame)
	defer r.api.endCall(c)
	c.staged = true
	resp := server.Response{B: r.out.Begin()}
	headerAt := len(resp.B)
	if err := r.api.serveCall(c, frame, &resp); err != nil {
		return err
	}

	// The coordinator's own timeout is normally much shorter.
	index := r.out.End(resp.B, maxProduceWaitMs, int16(wire.RequestTimedOut))
	r.out.Measure(&c.row.meter, r.begin, 0)
	if c.pending != nil {
		r.leavePending(c, index, headerAt)
	}
	return nil
}

// leavePending marks every error code of the response that was staged last as pending.
func (r *offsetCommitRun) leavePending(c *Call, index, headerAt int) {
	in := cursor{b: r.out.Bytes(), at: headerAt, flexible: c.Version >= 8}
	in.int32() // correlation ID
	in.tags()
	if c.Version >= 3 {
		in.int32() // throttle time
	}

	commit := waitingCommit{outcome: c.pending}
	for range in.array(1) {
		if c.Version >= 10 {
			in.next(len(wire.UUID{}))
		} else {
			in.string()
		}
		for range in.array(1) {
			in.int32() // partition
			commit.firstTicket = r.out.AddPendingCode(index, in.at) - uint64(len(commit.codes))
			commit.codes = append(commit.codes, wire.ErrorCode(in.int16()))
			in.tags()
		}
		in.tags()
	}

	r.conn.Memory().Add(pendingCommitBytes)
	r.waiting = append(r.waiting, commit)
}

// Commit implements server.Run. Stage has already appended the offsets.
func (*offsetCommitRun) Commit() error { return nil }

// OnQueued implements server.Run.
func (r *offsetCommitRun) OnQueued() {
	conn, meter := r.conn, r.conn.Memory()
	for _, commit := range r.waiting {
		commit.outcome.Then(func(outcome wire.ErrorCode) {
			meter.Release(pendingCommitBytes)
			for i, code := range commit.codes {
				conn.Complete(commit.firstTicket+uint64(i), int16(finalCommitCode(code, outcome)))
			}
		})
	}
}

// finalCommitCode returns the error code of a partition. A failed outcome also replaces the coordinator's errors, because the state
// that they are based on may be lost.
func finalCommitCode(staged, outcome wire.ErrorCode) wire.ErrorCode {
	reachedCoordinator := staged != wire.TopicAuthorizationFailed && staged != wire.UnknownTopicOrPartition && staged != wire.UnknownTopicId
	if outcome != wire.None && reachedCoordinator {
		return outcome
	}
	return staged
}
