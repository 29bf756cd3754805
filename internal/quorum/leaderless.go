package quorum

import (
	"slices"
	"time"
)

const (
	// leaderlessAfter is how long an election may take before it is logged, and leaderlessAgain
	// the interval of further log lines.
	leaderlessAfter = 10 * time.Second
	leaderlessAgain = time.Minute
)

// logLeaderlessLocked is called at every tick of a voter. During a long election it logs
// which controllers are missing, because nothing else tells an operator why no topic can be
// created.
func (q *Quorum) logLeaderlessLocked() {
	m := &q.measure
	if q.lead != 0 || m.electionBegan.IsZero() {
		return
	}
	now := q.opts.Clock.Now()
	if now.Sub(m.electionBegan) < leaderlessAfter || now.Sub(m.leaderlessTold) < leaderlessAgain {
		return
	}
	m.leaderlessTold = now
	missing := []int32{}
	for _, v := range q.members {
		if at, lost := m.unreachable[v.RaftID]; lost && now.Sub(at) < leaderlessAfter {
			missing = append(missing, v.NodeID)
		}
	}
	slices.Sort(missing)
	q.log.Warn("The metadata quorum has no leader, so no topic is created and no partition gets a leader: "+
		"start a majority of its controllers. If their disks are lost, see brolga quorum recover --help",
		"controllers", q.members.nodes(false), "notReached", missing, "for", now.Sub(m.electionBegan).Round(time.Second).String())
}
