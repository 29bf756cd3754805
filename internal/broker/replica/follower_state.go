package replica

// followerState is the state of a followed partition. It starts as stateReplicating in every leader epoch, and changes only as
// transitions says. When the partition is fetched is a separate matter; see fetchQueue.
//
// In every state, records are appended only after the leader has accepted the log's end offset and last epoch.
type followerState uint8

const (
	// stateReplicating: the follower has no known problem. It truncates only above its high watermark.
	stateReplicating followerState = iota + 1
	// stateDiskFull: the disk has space only for transaction markers, and fetches report that. No rebuild is planned meanwhile.
	stateDiskFull
	// stateDisputing: the leader lacks records below this follower's high watermark. The log stays unchanged, so that an election
	// can save them, until followedPartition.disputeEndMs at the latest.
	stateDisputing
	// stateConceding: the dispute has ended without an election. Committed records are copied to a .lost file and truncated, in as
	// many rounds as the leader needs.
	stateConceding
	// stateAwaitingRepair: the log is a prefix of the leader's, but part of it is unreadable. It is still appended to and counts as
	// a replica, while its rebuild waits for its turn or for disk space.
	stateAwaitingRepair
	// stateRepairing: fetches go to a replacement log, and do not count as replicated. The old log is unchanged and can be resumed.
	stateRepairing
	// stateUnrepairable: like stateAwaitingRepair, but this leader cannot read the records either, so no rebuild is planned.
	stateUnrepairable
	// stateAwaitingRebuild: the log cannot be continued. Nothing is fetched until its rebuild has its turn and enough disk space.
	stateAwaitingRebuild
	// stateRebuilding: like stateRepairing, but the old log cannot be resumed.
	stateRebuilding
)

// followerEvent is something that may change a followerState.
type followerEvent uint8

const (
	eventAccepted        followerEvent = iota // the leader has accepted the position in a fetch
	eventLeaderOutdated                       // the leader asks for a truncation below the high watermark
	eventDisputeEnded                         // no election is possible, or none has happened in time
	eventDiskFull                             // the disk has no space for client data
	eventDiskFreed                            // it has space again
	eventLogDamaged                           // part of the log is unreadable
	eventLogIntact                            // the damaged part has been deleted
	eventLogUnusable                          // the log may have missed a purge, or is too corrupt to be continued
	eventRebuildStarted                       // the rebuild has its turn and enough disk space
	eventRebuildDeferred                      // the replacement does not fit on the disk, or is corrupt itself
	eventLeaderCorrupt                        // the leader cannot read a batch that the replacement needs
	numFollowerEvents
)

// transitions holds the next state for each state and event. An event without an entry leaves the state unchanged. A rebuild
// that completes has no entry either, because a new Partition then replaces the old one.
var transitions = [...][numFollowerEvents]followerState{
	stateReplicating: {
		eventLeaderOutdated: stateDisputing,
		eventDiskFull:       stateDiskFull,
		eventLogDamaged:     stateAwaitingRepair,
		eventLogUnusable:    stateAwaitingRebuild,
	},
	stateDiskFull: {
		eventDiskFreed:      stateReplicating,
		eventLeaderOutdated: stateDisputing,
		eventLogUnusable:    stateAwaitingRebuild,
	},
	stateDisputing: {
		eventAccepted:     stateReplicating,
		eventDisputeEnded: stateConceding,
		eventLogUnusable:  stateAwaitingRebuild,
	},
	stateConceding: {
		eventAccepted:    stateReplicating,
		eventLogUnusable: stateAwaitingRebuild,
	},
	stateAwaitingRepair: {
		eventRebuildStarted: stateRepairing,
		eventLogIntact:      stateReplicating,
		eventDiskFull:       stateDiskFull,
		eventLogUnusable:    stateAwaitingRebuild,
	},
	stateRepairing: {
		eventRebuildDeferred: stateAwaitingRepair,
		eventLeaderCorrupt:   stateUnrepairable,
	},
	stateUnrepairable: {
		eventLogIntact:   stateReplicating,
		eventDiskFull:    stateDiskFull,
		eventLogUnusable: stateAwaitingRebuild,
	},
	stateAwaitingRebuild: {
		eventRebuildStarted: stateRebuilding,
	},
	stateRebuilding: {
		eventRebuildDeferred: stateAwaitingRebuild,
	},
}

// hasReplacement reports whether fetches go to a replacement log.
func (s followerState) hasReplacement() bool { return s == stateRepairing || s == stateRebuilding }

// awaitsReplacement reports whether a rebuild is waiting to start.
func (s followerState) awaitsReplacement() bool {
	return s == stateAwaitingRepair || s == stateAwaitingRebuild
}

// fire applies an event, and reports whether it has changed the state.
func (f *fetcher) fire(followed *followedPartition, event followerEvent) (changed bool) {
	next := transitions[followed.state][event]
	if next != 0 {
		f.enter(followed, next)
	}
	return next != 0
}

// enter releases what the old state holds, and sets up the next one. Only fire and remove call it.
func (f *fetcher) enter(followed *followedPartition, next followerState) {
	switch {
	case followed.state == stateDisputing:
		followed.p.withdrawDispute(followed.role)
	case followed.state.hasReplacement():
		f.discardReplacement(followed)
	}
	if !next.awaitsReplacement() && !next.hasReplacement() {
		followed.p.rebuildBlocked.Store(nil)
	}

	followed.state = next
	switch next {
	case stateDisputing:
		followed.disputeEndMs = f.set.monotonicMs() + disputeWaitMs
	case stateAwaitingRebuild:
		f.drop(followed)
		f.waiting = append(f.waiting, waitingPartition{followed: followed, state: next})
	case stateAwaitingRepair, stateUnrepairable, stateDiskFull:
		f.waiting = append(f.waiting, waitingPartition{followed: followed, state: next})
	}
}

// waitingPartition is a partition that waits for something on this broker. The entry is obsolete once it has left the state.
type waitingPartition struct {
	followed *followedPartition
	state    followerState
}

// waitingCheckMs is the interval at which waiting partitions are checked.
const waitingCheckMs = 500

// checkWaiting resumes the partitions that have disk space again, are no longer damaged, or can start their rebuild. It goes through
// them in the order in which they began to wait.
func (f *fetcher) checkWaiting() {
	if len(f.waiting) == 0 || f.set.monotonicMs() < f.checkWaitingMs {
		return
	}
	f.checkWaitingMs = f.set.monotonicMs() + waitingCheckMs

	// The list is built anew, and a partition that enters another waiting state below is added to it.
	waiting := f.waiting
	f.waiting = nil
	for _, entry := range waiting {
		followed := entry.followed
		if followed.state != entry.state || followed.p.follow.Load() != followed.role {
			continue // the entry is obsolete
		}

		if followed.state == stateDiskFull && followed.p.admit(0) {
			f.fire(followed, eventDiskFreed)
			f.restart(followed)
			continue
		}
		// Only the states that wait because of damage have a transition for this event.
		if !followed.p.wantsRepair() && f.fire(followed, eventLogIntact) {
			continue
		}
		if followed.state.awaitsReplacement() && f.startRebuild(followed) {
			continue
		}
		f.waiting = append(f.waiting, entry)
	}
}
