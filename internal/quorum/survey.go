package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Raft is only safe among voters that have kept their disks. So a controller surveys the other members when it starts, and
// again whenever it has no leader. It learns from their PeerState whether it may take part in elections, has to rejoin
// (rejoin.go), or has to stop.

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
	// ErrOtherVoters means that this controller has no log, and the quorum has other voters than the configured ones.
	ErrOtherVoters = errors.New("the quorum has other voters")
	// ErrDuplicateNode means that another process is an active member of the quorum under this node id.
	ErrDuplicateNode = errors.New("another process is active in the quorum under this node id")
	// ErrNotMember means that this controller has no usable log and is not a member under its raft id. It has to Discard
	// its log and restart.
	ErrNotMember = errors.New("this controller is not a member of the quorum")
)

const (
	// missingVoterTimeout is how long a start waits for voters that do not respond before it stands for election.
	// firstStartTimeout applies instead if that would begin a new log.
	missingVoterTimeout = 4 * time.Second
	firstStartTimeout   = 10 * time.Second
	// newerVoterTimeout is how long a start leaves the election to a voter with a newer log.
	newerVoterTimeout = 30 * time.Second
	// duplicateAfter is the number of election timeouts for which others must hear from this node id, while this node
	// hears nothing, to prove a duplicate.
	duplicateAfter = 4
	// The pause between surveys grows from minSurveyPause to maxSurveyPause.
	minSurveyPause = 20 * time.Millisecond
	maxSurveyPause = 500 * time.Millisecond
	// waitLogInterval is the time between log lines about what this controller is waiting for.
	waitLogInterval = 10 * time.Second
)

// survey is the state of the surveys.
type survey struct {
	// unverified means that this controller ignores raft messages, because it has not yet compared its log with the leader's
	// or a majority's. holding means that it does not stand for election.
	unverified, holding bool
	// requested is set when a rejected message suggests a survey although there is a leader.
	requested bool

	began, logged time.Time
	leaderHeard   time.Time // when the last message of the leader arrived
	inUseSince    time.Time // since when others report another process under this node id
}

// response is one member's response to a survey.
type response struct {
	member Member
	PeerState
	err error
}

// tally sorts the voters' responses to a survey. A voter that is in none of the lists has not responded, or has yet to
// notice that it must rejoin.
type tally struct {
	agreeing []response // may vote, and have this history
	lost     []int32    // are rejoining
	diverged []int32
	reason   error // of the last divergence
}

// startSurveyLocked starts the surveys. The only voter does not wait for responses, but it may get other members later.
func (q *Quorum) startSurveyLocked() {
	if q.opts.Peers == nil {
		return
	}
	wait := q.members.voters() > 1 || q.members.find(q.opts.RaftID) == nil || q.members.find(q.opts.RaftID).Learner
	now := q.opts.Clock.Now()
	q.survey = survey{unverified: wait, holding: wait, began: now, logged: now.Add(missingVoterTimeout - waitLogInterval)}
	q.replicatedSaved.index, q.measure.electionBegan = q.hard.Replicated, now
	q.running.Go(q.runSurveys)
}

// RequestSurvey makes this controller compare its log with the other members' soon.
func (q *Quorum) RequestSurvey() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.survey.requested = true
}

func (q *Quorum) runSurveys() {
	for pause := minSurveyPause; ; {
		q.mu.Lock()
		urgent := q.survey.holding || q.hard.Lost
		due := q.failed == nil && (urgent || q.lead == 0 || q.survey.requested)
		if q.survey.requested = false; q.lead != 0 {
			q.survey.inUseSince = time.Time{}
		}
		progress := q.lead != 0
		others, query := q.members.without(q.opts.RaftID), q.queryLocked()
		q.mu.Unlock()
		if due {
			q.surveyOnce(others, query)
		}
		switch {
		case !urgent:
			pause = maxSurveyPause
		case progress:
			pause = minSurveyPause
		default:
			pause = min(pause+pause/8, maxSurveyPause/2)
		}
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-q.stop:
			timer.Stop()
			return
		}
	}
}

// surveyOnce queries the other members in parallel and evaluates the responses as they arrive, so that an unreachable
// member delays nothing that can be decided without it.
func (q *Quorum) surveyOnce(others members, query Query) {
	arrivals := make(chan response, len(others))
	for _, m := range others {
		q.running.Go(func() {
			state, err := q.opts.Peers.Query(m.RaftID, query)
			arrivals <- response{m, state, err}
		})
	}
	var responses []response
	for waiting := len(others); waiting > 0; waiting-- {
		r := <-arrivals
		if r.err == nil && (!r.Detailed || r.NodeID == r.member.NodeID) { // otherwise its address is wrong
			responses = append(responses, r)
		}
		leader := uint64(0)
		_ = q.drive(func() error { // a stopped quorum decides nothing
			if r.err != nil {
				q.noteUnreachableLocked(r.member.RaftID)
			}
			leader = q.evaluateLocked(responses, waiting == 1)
			return nil
		})
		if leader != 0 {
			q.requestRejoin(leader)
			return
		}
	}
}

// evaluateLocked acts on the responses so far; complete means that no more will arrive. It returns the raft id of the
// active controller if that is among them and has this history.
func (q *Quorum) evaluateLocked(responses []response, complete bool) (leader uint64) {
	var t tally
	for _, r := range responses {
		err := q.compareLocked(&r.PeerState)
		switch {
		case errors.Is(err, ErrSuperseded):
			q.failLocked(err)
			return 0
		case err != nil && q.lead == 0 && q.isOwnLeaderLocked(&r.PeerState):
			q.failLocked(fmt.Errorf("%w, or this controller has an outdated one: %w", ErrMajorityLost, err))
			return 0
		case err == nil && (r.Active || !r.Detailed && r.LeaderID == r.member.NodeID):
			q.followLocked(&r.PeerState)
			return r.member.RaftID
		case r.member.Learner:
		case err != nil:
			t.diverged, t.reason = append(t.diverged, r.member.NodeID), err
		case r.Rejoining:
			t.lost = append(t.lost, r.member.NodeID)
		case q.agreesLocked(&r):
			t.agreeing = append(t.agreeing, r)
		}
	}
	if q.lead != 0 {
		return 0
	}
	if complete { // the leader may be the process with this node id
		q.checkDuplicateLocked(slices.ContainsFunc(t.agreeing, func(r response) bool { return r.InUse }))
	}
	for _, r := range t.agreeing {
		q.checkOwnLogLocked(&r.PeerState)
	}
	majority := q.members.voters()/2 + 1
	switch empty := q.table.lastIndex() == 0; {
	case empty && len(t.diverged) > 0 && complete:
		q.failLocked(t.reason)
	case q.members.voters()-len(t.diverged) < majority:
		q.failLocked(fmt.Errorf("%w, because controllers %v have another one: %w", ErrMajorityLost, t.diverged, t.reason))
	case !q.mayVoteLocked():
		q.logWaitLocked("This controller waits for the other voters to elect a leader, because its own metadata log is incomplete. " +
			"If a majority has lost its disks, run brolga quorum recover on a surviving controller")
	case !empty && q.members.voters()-len(t.diverged)-len(t.lost) < majority:
		q.failLocked(fmt.Errorf("%w: controllers %v have started with empty or outdated disks", ErrMajorityLost, append(t.lost, t.diverged...)))
	case q.isFreshLocked():
		if complete {
			q.evaluateFreshLocked(responses, t)
		}
	case len(t.agreeing)+1 >= majority:
		q.survey.unverified = false
		if complete {
			q.releaseInTurnLocked(t)
		}
	}
	return 0
}

// isOwnLeaderLocked reports whether peer leads a quorum of this cluster that counts this node as a member, and is not one
// that a recovery has replaced.
func (q *Quorum) isOwnLeaderLocked(peer *PeerState) bool {
	return peer.Active && peer.ClusterID == q.opts.ClusterID && peer.Member(q.opts.NodeID) != nil &&
		peer.Mode.Recoveries == q.mode.Recoveries
}

// isFreshLocked reports whether this controller has never taken part in an election, as far as its disk shows.
func (q *Quorum) isFreshLocked() bool { return q.hard.Term == 0 && !q.hard.Lost }

// agreesLocked reports whether a voter of this history may be counted towards a majority.
func (q *Quorum) agreesLocked(r *response) bool {
	if !r.Detailed {
		return true
	}
	if r.LastIndex == 0 && !slices.Equal(NodeIDs(r.Members), NodeIDs(q.members)) {
		q.logWaitLocked(fmt.Sprintf("Controller %d is configured with the voters %v, and this one with %v: use the same list on all nodes",
			r.NodeID, NodeIDs(r.Members), NodeIDs(q.members)))
		return false
	}
	wiped := r.Term == 0 && q.table.lastIndex() > 0 && !q.directoryLocked(r.member.RaftID).IsZero()
	return !wiped && r.LastIndex >= q.hard.Replicated
}

// checkOwnLogLocked begins to rejoin if another voter knows that this controller once had more than it has now.
func (q *Quorum) checkOwnLogLocked(peer *PeerState) {
	if q.hard.Lost || peer.LastIndex == 0 {
		return
	}
	me := peer.Member(q.opts.NodeID)
	switch fresh := q.isFreshLocked() && q.survey.unverified; {
	case fresh && !q.checkVoterSetLocked(peer):
	case fresh && !peer.Unseen(q.opts.NodeID):
		q.loseLocked("the cluster has a metadata log and this disk has none")
	case me == nil || me.Learner:
	case peer.Replicated > q.table.lastIndex():
		q.loseLocked("its metadata log is shorter than it once was, as after a restore from an old copy")
	}
}

// checkVoterSetLocked stops a controller without a log if the quorum has other voters than the configured ones.
func (q *Quorum) checkVoterSetLocked(peer *PeerState) bool {
	if err := q.compareVotersLocked(peer); err != nil {
		q.failLocked(err)
	}
	return q.failed == nil
}

// compareVotersLocked returns ErrOtherVoters if this node has no log, and peer has other voters than the configured ones.
func (q *Quorum) compareVotersLocked(peer *PeerState) error {
	theirs, mine := NodeIDs(peer.Members), NodeIDs(q.opts.Voters)
	if !peer.Detailed || !q.opts.Static || len(mine) == 0 || q.table.lastIndex() > 0 || slices.Equal(theirs, mine) {
		return nil
	}
	return fmt.Errorf("%w: controller %d has the voters %v, and this node is configured with %v", ErrOtherVoters, peer.NodeID, theirs, mine)
}

// followLocked acts on the state of the active controller.
func (q *Quorum) followLocked(leader *PeerState) {
	if q.lead != 0 || !q.checkVoterSetLocked(leader) {
		return
	}
	if !leader.Detailed && q.awaitsAdmissionLocked() {
		q.logWaitLocked("This controller can only rejoin the quorum when the active controller has been upgraded to this release")
	}
	if q.checkDuplicateLocked(leader.InUse); q.failed != nil {
		return
	}
	me := leader.Member(q.opts.NodeID)
	switch incomplete := q.hard.Lost || q.isFreshLocked() && q.survey.unverified; {
	case !leader.Detailed || leader.Term < q.hard.Term && !incomplete:
		q.checkOwnLogLocked(leader)
	case me == nil || me.RaftID != q.opts.RaftID:
		if incomplete {
			q.failLocked(ErrNotMember)
		}
	case me.Vacant() || !me.DirectoryID.IsZero() && me.DirectoryID != q.opts.DirectoryID:
		q.loseLocked("the quorum knows its node id by another metadata directory")
	default:
		q.checkOwnLogLocked(leader)
	}
	q.survey.unverified, q.survey.holding = false, false
}

// checkDuplicateLocked stops this leaderless controller if others keep hearing from a process with its node id.
func (q *Quorum) checkDuplicateLocked(inUse bool) {
	switch now, since := q.opts.Clock.Now(), &q.survey.inUseSince; {
	case !inUse:
		*since = time.Time{}
	case since.IsZero():
		*since = now
	case now.Sub(*since) >= duplicateAfter*q.opts.electionTimeout():
		q.failLocked(ErrDuplicateNode)
	}
}

// evaluateFreshLocked decides whether a controller that has never voted may do so.
func (q *Quorum) evaluateFreshLocked(responses []response, t tally) {
	voters := q.members.voters()
	begun := slices.ContainsFunc(t.agreeing, func(r response) bool { return r.Term > 0 || r.LastIndex > 0 })
	switch {
	case q.failed != nil || len(t.agreeing)+1 <= voters/2:
	case begun:
		q.survey.unverified = false // it stands for election itself once it has a term
	case len(t.lost) > 0:
	case len(t.agreeing)+1 == voters:
		q.survey.unverified = false
		q.releaseInTurnLocked(t)
	case q.opts.Clock.Now().Sub(q.survey.began) >= firstStartTimeout &&
		!slices.ContainsFunc(t.agreeing, func(r response) bool { return r.member.RaftID < q.opts.RaftID }):
		q.log.Warn("Beginning a new metadata log although not all voters respond", "responding", len(responses)+1, "voters", voters)
		// Raft adopts the term of any message. The missing voters may have a log, whose terms must not be used again.
		q.stepLocked(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(t.agreeing[0].member.RaftID), To: new(q.opts.RaftID),
			Term: new(skipTerms(0, 1000)), Reject: new(true)})
		q.survey.unverified, q.survey.holding = false, false
		q.campaignAfterLocked(0)
	}
}

// releaseInTurnLocked lets this controller stand for election, after those with an equal log and a lower raft id. It first
// waits a while for missing voters and for one with a newer log, whose uncommitted entries are then kept.
func (q *Quorum) releaseInTurnLocked(t tally) {
	if !q.survey.holding {
		return
	}
	last := q.table.at(q.table.lastIndex())
	waited, before := q.opts.Clock.Now().Sub(q.survey.began), 0
	for _, r := range t.agreeing {
		theirs := position{index: r.LastIndex, term: uint64(r.LastEpoch)}
		switch {
		case isNewer(theirs, last) && waited < newerVoterTimeout:
			return
		case !isNewer(last, theirs) && r.member.RaftID < q.opts.RaftID:
			before++
		}
	}
	if len(t.agreeing)+len(t.lost)+len(t.diverged)+1 < q.members.voters() {
		if waited < missingVoterTimeout {
			return
		}
		q.log.Warn("Not all voters respond: the election begins without them", "waited", waited.Round(time.Millisecond))
	}
	q.survey.holding = false
	q.campaignAfterLocked(time.Duration(before) * rankPause)
}

// isNewer reports whether a log that ends at a is more up to date than one that ends at b, by raft's rules.
func isNewer(a, b position) bool { return a.term > b.term || a.term == b.term && a.index > b.index }

func (q *Quorum) campaignAfterLocked(d time.Duration) {
	if q.state != raft.StateLeader {
		q.effects.calls = append(q.effects.calls, call{done: func(error) { q.standAfter(d, deadTries) }})
	}
}

// logWaitLocked logs why this controller waits, at most every waitLogInterval.
func (q *Quorum) logWaitLocked(message string) {
	if now := q.opts.Clock.Now(); now.Sub(q.survey.logged) >= waitLogInterval {
		q.survey.logged = now
		q.log.Warn(message)
	}
}
