package group

// reconcile moves a member one step toward its target assignment and returns the result. The step depends on the
// member's state:
//
//	memberStable  if the target has a newer epoch: becomes unrevoked if partitions must be revoked,
//	              otherwise moves to the new epoch and gains the free partitions
//	unrevoked     unchanged until the member no longer reports the partitions to revoke
//	unreleased    gains the partitions that other members have revoked
//
// reported holds the partitions that the member owns according to its heartbeat; hasReported is false if the heartbeat
// omitted them. free reports whether no other member owns a partition.
func reconcile(
	current memberAssignment, targetEpoch int32, target, reported assignment, hasReported bool, free func(p topicPartition) bool,
) memberAssignment {
	// Without a report, the member is assumed to still own everything.
	owns := func(list assignment) bool {
		if !hasReported {
			return len(list) > 0
		}
		for _, p := range list {
			if reported.has(p.topicPartition) {
				return true
			}
		}
		return false
	}

	switch current.state {
	case memberStable:
		if current.epoch == targetEpoch {
			return current
		}
	case unrevoked:
		if owns(current.revoking) {
			return current
		}
	}

	// The member stays in its epoch until it has revoked what is not in its target.
	kept, surplus := current.partitions.split(target.has)
	if owns(surplus) {
		return memberAssignment{
			epoch:         current.epoch,
			previousEpoch: current.previousEpoch,
			state:         unrevoked,
			partitions:    kept,
			revoking:      surplus,
		}
	}

	// It then moves to the target epoch, and gains the partitions that no other member owns.
	_, missing := target.split(kept.has)
	taken, held := missing.split(free)
	for i := range taken {
		taken[i].since = targetEpoch
	}

	next := memberAssignment{epoch: targetEpoch, previousEpoch: current.epoch, partitions: kept.with(taken)}
	if current.epoch == targetEpoch {
		next.previousEpoch = current.previousEpoch // only a new epoch replaces the previous one
	}
	if len(held) > 0 {
		next.state = unreleased
	}
	return next
}
