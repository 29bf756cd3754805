package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// Raft is only safe if voters never lose their durable state. A controller therefore surveys (queries) the other
// members at startup and whenever it has no leader. Their PeerStates determine whether it may take part in elections,
// must rejoin (see rejoin.go), or must stop.

// Peers queries other controllers.
type Peers interface {
	// Query sends a query to a member. It may block for a few seconds.
	Query(raftID uint64, query Query) (PeerState, error)
	// CloseQueries makes running and later queries fail.
	CloseQueries()
}

var (
	// ErrMajorityLost means that too many voters have lost their logs for the quorum ever to elect a leader again.
	ErrMajorityLost = errors.New("a majority of the voters has lost the metadata log")
	// ErrOtherVoters means that this controller has no log and that the quorum's voters differ from the configured
	// ones.
	ErrOtherVoters = errors.New("the quorum has different voters")
	// ErrDuplicateNode means that another process is an active member of the quorum under this node ID.
	ErrDuplicateNode = errors.New("another process is already active in the quorum with this node ID")
	// ErrNotMember means that this controller has no usable log and is not a member under its raft ID. It has to Discard
	// its log and restart.
	ErrNotMember = errors.New("this controller is not a member of the quorum")
)

const (
	// missingVoterTimeout is how long a starting controller waits for unresponsive voters before it starts an election.
	// firstStartTimeout applies instead if the election would create a new log.
	missingVoterTimeout = 4 * time.Second
	firstStartTimeout   = 10 * time.Second
	// newerVoterTimeout is how long a starting controller waits for a voter with a more up-to-date log to start the
	// election.
	newerVoterTimeout = 30 * time.Second
	// duplicateAfter is the number of election timeouts for which peers must report messages from this node ID, while
	// this node has no leader, before it concludes that a duplicate process exists.
	duplicateAfter = 4
	// The pause between surveys grows from minSurveyPause to maxSurveyPause.
	minSurveyPause = 20 * time.Millisecond
	maxSurveyPause = 500 * time.Millisecond
	// waitLogInterval is the minimum interval between log messages that explain why this controller is waiting.
	waitLogInterval = 10 * time.Second
)

// survey holds the state of the survey loop.
type survey struct {
	// unverified means that this controller ignores raft messages, because it has not yet compared its log with that of
	// the leader or a majority. electionHeld means that it does not start elections.
	unverified, electionHeld bool
	// requested forces a survey even if there is a leader, for example after a rejected message.
	requested bool

	began, logged time.Time // when the loop started, and when logWaitLocked last logged
	leaderContact time.Time // time of the last message from the leader
	inUseSince    time.Time // when peers first reported another process with this node ID
}

// response is one member's response to a survey.
type response struct {
	member Member
	PeerState
	err error
}

// surveyResult classifies the voters' responses to a survey. A voter that is in none of the lists has not responded, or has
// not yet detected that it must rejoin.
type surveyResult struct {
	agreeing []response // voters that may vote and share this history
	lost     []int32    // voters that are rejoining
	diverged []int32
	reason   error // cause of the last divergence
}

// startSurveyLocked starts the survey loop. A sole voter does not wait for responses, but still runs the loop because
// members may be added later.
func (q *Quorum) startSurveyLocked() {
	if q.opts.Peers == nil {
		return
	}

	self := q.members.find(q.opts.RaftID)
	wait := q.members.voters() > 1 || self == nil || self.Learner
	now := q.opts.Clock.Now()
	// logged is set so that the first message about waiting is due after missingVoterTimeout.
	q.survey = survey{unverified: wait, electionHeld: wait, began: now, logged: now.Add(missingVoterTimeout - waitLogInterval)}
	q.replicatedSaved.index = q.hard.Replicated
	q.stats.electionBegan = now
	q.running.Go(q.runSurveys)
}

// RequestSurvey makes this controller compare its log with the other members' soon.
func (q *Quorum) RequestSurvey() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.survey.requested = true
}

// runSurveys is the survey loop. It keeps running while there is a leader, but then queries only when necessary.
func (q *Quorum) runSurveys() {
	for pause := minSurveyPause; ; {
		q.mu.Lock()
		hasLeader := q.lead != 0
		urgent := q.survey.electionHeld || q.hard.Lost
		due := q.failed == nil && (urgent || !hasLeader || q.survey.requested)
		q.survey.requested = false
		if hasLeader {
			q.survey.inUseSince = time.Time{}
		}
		others, query := q.members.without(q.opts.RaftID), q.queryLocked()
		q.mu.Unlock()

		if due {
			q.surveyOnce(others, query)
		}

		// Surveys are frequent only while this controller waits for its first election or is rejoining. They slow down as long
		// as there is no leader to make progress with.
		switch {
		case !urgent:
			pause = maxSurveyPause
		case hasLeader:
			pause = minSurveyPause
		default:
			pause = min(pause+pause/8, maxSurveyPause/2)
		}

		if !sched.SleepUnless(q.stop, pause) {
			return
		}
	}
}

// surveyOnce queries the other members in parallel and evaluates the responses as they arrive, so that an unreachable
// member does not delay a decision that can be made without it.
func (q *Quorum) surveyOnce(others members, query Query) {
	// The buffer lets the remaining queries finish after an early return. Close waits for them.
	arrivals := make(chan response, len(others))
	for _, m := range others {
		q.running.Go(func() {
			state, err := q.opts.Peers.Query(m.RaftID, query)
			arrivals <- response{member: m, PeerState: state, err: err}
		})
	}

	var responses []response
	for waiting := len(others); waiting > 0; waiting-- {
		r := <-arrivals
		if r.err == nil && r.NodeID == r.member.NodeID { // a different node ID means that the address is wrong
			responses = append(responses, r)
		}

		leader := uint64(0)
		_ = q.drive(func() error { // nothing to do if the quorum has stopped
			leader = q.evaluateLocked(responses, waiting == 1)
			return nil
		})
		if leader != 0 {
			q.requestRejoin(leader)
			return
		}
	}
}

// evaluateLocked acts on the responses received so far; complete means that no more will arrive. It returns the raft ID
// of the active controller if that controller has responded and shares this history, and 0 otherwise.
func (q *Quorum) evaluateLocked(responses []response, complete bool) (leader uint64) {
	var result surveyResult
	for _, resp := range responses {
		err := q.compareHistoryLocked(&resp.PeerState)
		switch {
		case errors.Is(err, ErrSuperseded):
			q.failLocked(err)
			return 0
		case err != nil && q.lead == 0 && q.isOwnLeaderLocked(&resp.PeerState):
			q.failLocked(fmt.Errorf("%w, or this controller's log is outdated: %w", ErrMajorityLost, err))
			return 0
		case err == nil && resp.Active:
			q.evaluateLeaderLocked(&resp.PeerState)
			return resp.member.RaftID
		case resp.member.Learner: // a learner does not count toward a majority
		case err != nil:
			result.diverged = append(result.diverged, resp.member.NodeID)
			result.reason = err
		case resp.Rejoining:
			result.lost = append(result.lost, resp.member.NodeID)
		case q.agreesLocked(&resp):
			result.agreeing = append(result.agreeing, resp)
		}
	}

	// The rest decides whether this controller may take part in an election, which matters only without a leader.
	if q.lead != 0 {
		return 0
	}

	if complete { // the leader may be the process with this node ID
		q.checkDuplicateLocked(slices.ContainsFunc(result.agreeing, func(r response) bool { return r.InUse }))
	}
	for _, r := range result.agreeing {
		q.checkOwnLogLocked(&r.PeerState)
	}

	voters := q.members.voters()
	majority := voters/2 + 1
	notDiverged := voters - len(result.diverged) // including those that have not responded
	empty := q.table.lastIndex() == 0
	switch {
	case empty && len(result.diverged) > 0 && complete:
		q.failLocked(result.reason) // an empty log differs from another only by its cluster ID
	case notDiverged < majority:
		q.failLocked(fmt.Errorf("%w, because controllers %v have a different log: %w", ErrMajorityLost, result.diverged, result.reason))
	case !q.mayVoteLocked():
		q.logWaitLocked("Waiting for the other voters to elect a leader, because this controller's metadata log is incomplete")
	case !empty && notDiverged-len(result.lost) < majority:
		q.failLocked(fmt.Errorf("%w: controllers %v have started with empty or outdated disks",
			ErrMajorityLost, append(result.lost, result.diverged...)))
	case q.isFreshLocked():
		if complete {
			q.evaluateFreshLocked(responses, result)
		}
	case len(result.agreeing)+1 >= majority: // the 1 is this controller
		q.survey.unverified = false
		if complete {
			q.allowElectionInTurnLocked(result)
		}
	}
	return 0
}

// isOwnLeaderLocked reports whether peer leads a quorum of this cluster that includes this node and has not been
// superseded by a recovery.
func (q *Quorum) isOwnLeaderLocked(peer *PeerState) bool {
	return peer.Active && peer.ClusterID == q.opts.ClusterID && peer.Member(q.opts.NodeID) != nil &&
		peer.Mode.Recoveries == q.mode.Recoveries
}

// isFreshLocked reports whether this controller has never taken part in an election, as far as its disk shows.
func (q *Quorum) isFreshLocked() bool { return q.hard.Term == 0 && !q.hard.Lost }

// agreesLocked reports whether a voter that shares this history counts toward a majority.
func (q *Quorum) agreesLocked(resp *response) bool {
	if resp.LastIndex == 0 && !slices.Equal(NodeIDs(resp.Members), NodeIDs(q.members)) {
		q.logWaitLocked(fmt.Sprintf(
			"Controller %d is configured with the voters %v, but this controller with %v; use the same list on all nodes",
			resp.NodeID, NodeIDs(resp.Members), NodeIDs(q.members)))
		return false
	}

	// A voter that has lost its disk, or part of its log, may not have noticed yet. It is going to rejoin, and has no vote then.
	wiped := resp.Term == 0 && q.table.lastIndex() > 0 && !q.directoryLocked(resp.member.RaftID).IsZero()
	return !wiped && resp.LastIndex >= q.hard.Replicated
}

// checkOwnLogLocked starts the rejoin procedure if a peer's state shows that this controller has lost entries.
func (q *Quorum) checkOwnLogLocked(peer *PeerState) {
	if q.hard.Lost || peer.LastIndex == 0 {
		return
	}

	self := peer.Member(q.opts.NodeID)
	fresh := q.isFreshLocked() && q.survey.unverified
	switch {
	case fresh && !q.checkVoterSetLocked(peer): // the quorum has stopped
	case fresh && !peer.NeverContacted(q.opts.NodeID):
		q.handleLostEntriesLocked("the cluster has a metadata log but this disk has none")
	case self == nil || self.Learner: // Replicated may date from before this controller was added
	case peer.Replicated > q.table.lastIndex():
		q.handleShortLogLocked("its metadata log is shorter than it was before, for example after a restore from a backup")
	}
}

// checkVoterSetLocked stops a controller without a log if the quorum's voters differ from the configured ones. It
// reports whether the controller may continue.
func (q *Quorum) checkVoterSetLocked(peer *PeerState) bool {
	if err := q.compareVotersLocked(peer); err != nil {
		q.failLocked(err)
	}
	return q.failed == nil
}

// compareVotersLocked returns ErrOtherVoters if this node has no log and peer's voters differ from the configured ones.
func (q *Quorum) compareVotersLocked(peer *PeerState) error {
	remote, local := NodeIDs(peer.Members), NodeIDs(q.opts.Voters)
	if !q.opts.Static || len(local) == 0 || q.table.lastIndex() > 0 || slices.Equal(remote, local) {
		return nil
	}
	return fmt.Errorf("%w: controller %d has the voters %v, but this node is configured with %v",
		ErrOtherVoters, peer.NodeID, remote, local)
}

// evaluateLeaderLocked compares this controller with the state of the active controller, unless it already has a leader. It then
// stops, starts to rejoin, or takes part in raft.
func (q *Quorum) evaluateLeaderLocked(leader *PeerState) {
	if q.lead != 0 || !q.checkVoterSetLocked(leader) {
		return
	}
	q.checkDuplicateLocked(leader.InUse)
	if q.failed != nil {
		return
	}

	self := leader.Member(q.opts.NodeID)
	incomplete := q.hard.Lost || (q.isFreshLocked() && q.survey.unverified) // the disk may lack entries or votes
	switch {
	case leader.Term < q.hard.Term && !incomplete:
		// A leader of an earlier term may have been deposed, so the checks of the membership below do not apply.
		q.checkOwnLogLocked(leader)
	case self == nil || self.RaftID != q.opts.RaftID:
		if incomplete {
			q.failLocked(ErrNotMember)
		}
	case self.Vacant() || (!self.DirectoryID.IsZero() && self.DirectoryID != q.opts.DirectoryID):
		q.handleLostEntriesLocked("its node ID is registered in the quorum with a different directory ID")
	default:
		q.checkOwnLogLocked(leader)
	}

	q.survey.unverified, q.survey.electionHeld = false, false
}

// checkDuplicateLocked stops this leaderless controller if peers keep receiving messages from another process with its
// node ID.
func (q *Quorum) checkDuplicateLocked(inUse bool) {
	now := q.opts.Clock.Now()
	since := &q.survey.inUseSince
	switch {
	case !inUse:
		*since = time.Time{}
	case since.IsZero():
		*since = now
	case now.Sub(*since) >= duplicateAfter*q.opts.electionTimeout():
		q.failLocked(ErrDuplicateNode)
	}
}

// evaluateFreshLocked decides whether a controller that has never voted may do so. A case that changes nothing leaves the
// decision to a later survey.
func (q *Quorum) evaluateFreshLocked(responses []response, result surveyResult) {
	voters := q.members.voters()
	agreeing := len(result.agreeing) + 1 // including this controller
	// Without all voters, only the one with the lowest raft ID among those that agree creates the log.
	hasLowestID := !slices.ContainsFunc(result.agreeing, func(r response) bool { return r.member.RaftID < q.opts.RaftID })
	begun := slices.ContainsFunc(result.agreeing, func(r response) bool { return r.Term > 0 || r.LastIndex > 0 })

	switch {
	case q.failed != nil || agreeing <= voters/2: // stopped, or without a majority
	case begun:
		q.survey.unverified = false // this controller starts elections only after it has learned the current term
	case len(result.lost) > 0: // a rejoining voter shows that the cluster has had a log
	case agreeing == voters: // every voter has reported that it has no log
		q.survey.unverified = false
		q.allowElectionInTurnLocked(result)
	case q.opts.AwaitAllVoters:
		missing := slices.DeleteFunc(NodeIDs(q.members), func(id int32) bool {
			return id == q.opts.NodeID || slices.ContainsFunc(result.agreeing, func(r response) bool { return r.NodeID == id })
		})
		q.logWaitLocked(fmt.Sprintf("This node has no metadata log and is waiting for the controllers %v, which may have one. If the "+
			"cluster has run before, mount this node's volume and restart it. If the cluster is new, start all voters, or set "+
			"controller.quorum.first.start.voters=majority on the running ones for the first start", missing))
	case q.opts.Clock.Now().Sub(q.survey.began) >= firstStartTimeout && hasLowestID:
		q.log.Warn("Creating a new metadata log although some voters are unreachable", "responding", len(responses)+1, "voters", voters)

		// Skip ahead by stepping a message with a higher term, which raft adopts. The missing voters may have a log
		// whose terms must not be reused.
		q.stepLocalLocked(&raftpb.Message{
			Type:   raftpb.MsgAppResp.Enum(),
			From:   new(result.agreeing[0].member.RaftID),
			To:     new(q.opts.RaftID),
			Term:   new(skipTerms(0, 1000)),
			Reject: new(true),
		})
		q.survey.unverified, q.survey.electionHeld = false, false
		q.campaignAfterLocked(0)
	}
}

// allowElectionInTurnLocked allows this controller to start an election, with a delay that gives precedence to voters with an
// equal log and a lower raft ID. It first waits a limited time for missing voters and for any voter with a newer log,
// so that uncommitted entries are preserved.
func (q *Quorum) allowElectionInTurnLocked(result surveyResult) {
	if !q.survey.electionHeld {
		return
	}

	last := q.table.at(q.table.lastIndex())
	waited := q.opts.Clock.Now().Sub(q.survey.began)
	rank := 0 // the number of voters that take precedence
	for _, resp := range result.agreeing {
		remote := position{index: resp.LastIndex, term: uint64(resp.LastEpoch)}
		switch {
		case isNewer(remote, last) && waited < newerVoterTimeout:
			return
		case !isNewer(last, remote) && resp.member.RaftID < q.opts.RaftID:
			rank++
		}
	}

	accountedFor := len(result.agreeing) + len(result.lost) + len(result.diverged) + 1
	if accountedFor < q.members.voters() {
		if waited < missingVoterTimeout {
			return
		}
		q.log.Warn("Starting an election although some voters are unreachable", "waited", waited.Round(time.Millisecond))
	}

	q.survey.electionHeld = false
	q.campaignAfterLocked(time.Duration(rank) * rankPause)
}

// isNewer reports whether a log that ends at a is more up to date than one that ends at b, by raft's rules.
func isNewer(a, b position) bool { return a.term > b.term || (a.term == b.term && a.index > b.index) }

// campaignAfterLocked calls campaignAfter once the mutex has been released, unless this node is the leader.
func (q *Quorum) campaignAfterLocked(delay time.Duration) {
	if q.state != raft.StateLeader {
		q.effects.calls = append(q.effects.calls, call{done: func(error) { q.campaignAfter(delay, deadLeaderAttempts) }})
	}
}

// logWaitLocked logs why this controller is waiting, at most once per waitLogInterval.
func (q *Quorum) logWaitLocked(message string) {
	if now := q.opts.Clock.Now(); now.Sub(q.survey.logged) >= waitLogInterval {
		q.survey.logged = now
		q.log.Warn(message)
	}
}
