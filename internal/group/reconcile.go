package group

// reconcile moves a member one step towards its target assignment and returns the result. It
// depends on the member's state:
//
//	memberStable  if the target has a newer epoch: unrevoked if the member has to give up
//	              partitions, otherwise the new epoch with the partitions that are free
//	unrevoked     unchanged until the member no longer reports the partitions to give up
//	unreleased    adds the partitions that other members have given up
//
// reported are the partitions that the member says it owns; said is false if it did not say.
// free reports whether no other member may still read a partition.
func reconcile(
	has memberAssignment, targetEpoch int32, target, reported assignment, said bool, free func(p topicPartition) bool,
) memberAssignment {
	owns := func(list assignment) bool {
		if !said {
			return len(list) > 0
		}
		for _, p := range list {
			if reported.has(p.topicPartition) {
				return true
			}
		}
		return false
	}
	switch has.state {
	case memberStable:
		if has.epoch == targetEpoch {
			return has
		}
	case unrevoked:
		if owns(has.revoking) {
			return has
		}
	}
	kept, surplus := has.partitions.split(target.has)
	if owns(surplus) {
		return memberAssignment{epoch: has.epoch, previousEpoch: has.previousEpoch, state: unrevoked, partitions: kept, revoking: surplus}
	}
	_, missing := target.split(kept.has)
	taken, held := missing.split(free)
	for i := range taken {
		taken[i].since = targetEpoch
	}
	next := memberAssignment{epoch: targetEpoch, previousEpoch: has.epoch, partitions: kept.with(taken)}
	if has.epoch == targetEpoch {
		next.previousEpoch = has.previousEpoch
	}
	if len(held) > 0 {
		next.state = unreleased
	}
	return next
}
