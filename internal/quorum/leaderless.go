package quorum

import (
	"slices"
	"time"
)

const (
	// leaderlessAfter is how long an election may take before a warning is logged, and leaderlessLogInterval is the interval
	// between repeated warnings.
	leaderlessAfter       = 10 * time.Second
	leaderlessLogInterval = time.Minute
)

// logLeaderlessLocked is called on every tick of a voter. During a long election it logs the unreachable controllers,
// so that an operator can see why metadata changes fail.
func (q *Quorum) logLeaderlessLocked() {
	m := &q.stats
	if q.lead != 0 || m.electionBegan.IsZero() {
		return
	}
	now := q.opts.Clock.Now()
	if now.Sub(m.electionBegan) < leaderlessAfter || now.Sub(m.leaderlessLogged) < leaderlessLogInterval {
		return
	}
	m.leaderlessLogged = now
	missing := []int32{}
	for _, v := range q.members {
		if at, lost := m.unreachable[v.RaftID]; lost && now.Sub(at) < leaderlessAfter {
			missing = append(missing, v.NodeID)
		}
	}
	slices.Sort(missing)
	q.log.Warn("The metadata quorum has no leader, so topics cannot be created and partition leaders cannot be elected. Start a "+
		"majority of the controllers. If their disks are lost, see brolga quorum recover --help",
		"controllers", q.members.nodes(false), "unreachable", missing, "duration", now.Sub(m.electionBegan).Round(time.Second).String())
}
