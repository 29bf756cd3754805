package quorum

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/wire"
	"go.etcd.io/raft/v3/raftpb"
)

// A quorum whose voters the configuration names (Options.Fixed) may be told to go on
// without most of them: three controllers become one. Nobody can ask those who are left
// behind, and they may come back with a log that goes on differently. So that the two are
// never taken for one, the terms of each such step begin at the next multiple of
// termsPerHistory: an entry of one history never has index and term of another's.

// termsPerHistory is far more than a quorum ever has elections.
const termsPerHistory = 100_000

var (
	// ErrHistoriesDiverged means that the logs of this controller and the others have diverged: each has
	// something that the other one lacks.
	ErrHistoriesDiverged = errors.New("two histories of the metadata")
	// ErrRejoinNeeded means that this node has truncated its log to rejoin a quorum that continued
	// without it. Only records that nobody misses were lost. The node has to restart.
	ErrRejoinNeeded = errors.New("the metadata log went on without this controller")
)

// historyOf returns the number of the history that a term belongs to.
func historyOf(term uint64) uint64 { return term / termsPerHistory }

// configured returns the members of the quorum when the log says ms. With Fixed they are the
// voters of the options, as in Kafka; only their directories come from the log.
func (o *Options) configured(ms members) members {
	if !o.Fixed {
		return ms
	}
	out := members(slices.Clone(o.Voters))
	for i := range out {
		if m := ms.find(out[i].RaftID); m != nil && out[i].DirectoryID.IsZero() {
			out[i].DirectoryID = m.DirectoryID
		}
	}
	return out
}

// others returns the voters that other lacks.
func (ms members) others(other members) (out []Member) {
	for _, m := range ms {
		if !m.Learner && other.find(m.RaftID) == nil {
			out = append(out, m)
		}
	}
	return out
}

// beginHistory is called before raft starts. If most of the controllers that kept the log have
// left the quorum, the last records that they committed may be missing here.
func (q *Quorum) beginHistory() {
	gone := q.recorded.others(q.members)
	if !q.opts.Fixed || len(gone) == 0 || 2*len(gone) < q.recorded.voters() {
		return
	}
	q.left = gone
	q.hard.Term, q.hard.Vote = (historyOf(q.hard.Term)+1)*termsPerHistory, 0
	q.hard.Bindings = map[uint64]wire.UUID{} // they may come back with other disks
}

// Left returns the controllers that have left the quorum with this start, if they were its
// majority: they may have committed records that are missing here.
func (q *Quorum) Left() []Member { return q.left }

// forkLocked returns the last entry before the newest history. Index 0 means that there was
// none, -1 that it is no longer known.
func (q *Quorum) forkLocked() (index int64, term uint64) {
	last, _ := q.table.term(q.table.lastIndex())
	for i := q.table.lastIndex(); i > q.table.anchor.index; i-- {
		if term, _ = q.table.term(i); historyOf(term) != historyOf(last) {
			return int64(i), term
		}
	}
	switch term = q.table.anchor.term; {
	case q.table.anchor.index == 0:
		return 0, 0
	case historyOf(term) != historyOf(last):
		return int64(q.table.anchor.index), term
	}
	return -1, 0
}

// Standing describes this controller's log to another one.
func (q *Quorum) Standing() *wire.RaftStanding {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.standingLocked()
}

func (q *Quorum) standingLocked() *wire.RaftStanding {
	term, _ := q.table.term(q.table.lastIndex())
	fork, forkTerm := q.forkLocked()
	s := &wire.RaftStanding{
		LeaderId: -1, LastEpoch: int32(term), LastIndex: int64(q.table.lastIndex()), ForkIndex: fork, ForkEpoch: int32(forkTerm),
	}
	if m := q.members.find(q.lead); m != nil {
		s.LeaderId = m.NodeID
	}
	s.Sole = s.LastIndex > 0 && len(q.recorded.others(members{{RaftID: q.opts.RaftID}})) == 0
	return s
}

// checkHistoryLocked refuses messages of another history, because raft would take the diverged log
// for its own.
func (q *Quorum) checkHistoryLocked(m *raftpb.Message) error {
	last, _ := q.table.term(q.table.lastIndex())
	switch history := historyOf(m.GetTerm()); {
	case last == 0 || history == historyOf(last):
		return nil
	case history < historyOf(last):
		return fmt.Errorf("%w: controller %d went on without most of the others since epoch %d, and this one did not",
			ErrHistoriesDiverged, q.opts.NodeID, historyOf(last)*termsPerHistory)
	}
	if m.GetType() != raftpb.MsgApp {
		return nil
	}
	if q.holding {
		return ErrStarting // until it is clear whether this log ends where theirs continues
	}
	term, known := q.table.term(m.GetIndex())
	differs := known && term != m.GetLogTerm() && m.GetIndex() <= q.hard.Commit
	for _, e := range m.GetEntries() {
		term, known = q.table.term(e.GetIndex())
		differs = differs || known && term != e.GetTerm()
	}
	if differs {
		q.failLocked(ErrHistoriesDiverged)
		return q.failed
	}
	return nil
}

// ErrStarting makes a leader wait; it repeats its messages.
var ErrStarting = errors.New("the controller has just started")

// mustRejoinLocked compares this log with that of another controller, which may have continued
// without this one. If everything after the last common entry is trivial, it is truncated;
// otherwise the two logs have diverged. It reports whether this node has to stop.
func (q *Quorum) mustRejoinLocked(other *wire.RaftStanding) bool {
	last, _ := q.table.term(q.table.lastIndex())
	if last == 0 || historyOf(uint64(other.LastEpoch)) <= historyOf(last) {
		return false
	}
	fork := uint64(max(other.ForkIndex, 0))
	switch term, known := q.table.term(fork); {
	case other.ForkIndex < 0:
		q.log.Warn("Other controllers went on without this one, and too long ago to compare: what it has of the metadata is replaced by theirs",
			"endOffset", q.table.end)
		return false
	case q.table.lastIndex() <= fork:
		return false
	case !known || term != uint64(other.ForkEpoch) || !q.trivialFrom(q.table.at(fork)):
		q.failLocked(ErrHistoriesDiverged)
		return true
	}
	to := q.table.at(fork)
	q.log.Info("Other controllers went on without this one: its log is cut back to where they did", "offset", to.endOffset, "end", q.table.end)
	q.queueLocked(appendWork{truncateTo: &to})
	return true
}

// trivialFrom reports whether only trivial records follow that position.
func (q *Quorum) trivialFrom(p position) bool {
	if n := len(q.snapshots); n > 0 && q.snapshots[n-1].Index > p.index || q.opts.Trivial == nil {
		return false
	}
	for at := p.endOffset; at < q.table.end; {
		raw, err := q.disk.readBatches(at, scanBytes, q.table.end)
		if err != nil {
			return false
		}
		err = batch.ForEach(raw, func(h batch.Header, b []byte) error {
			at = h.NextOffset()
			if h.IsControl() {
				return nil
			}
			return eachValue(b, func(value []byte) error {
				if !q.opts.Trivial(value) {
					return ErrHistoriesDiverged
				}
				return nil
			})
		})
		if err != nil {
			return false
		}
	}
	return true
}
