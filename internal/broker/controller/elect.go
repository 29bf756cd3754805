package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// partitionChange builds the next state of a partition, like Kafka's PartitionChangeBuilder. The caller sets the target state,
// and record elects the leader that follows from it (KIP-966).
type partitionChange struct {
	d         *decision
	topic     wire.UUID
	partition int32
	from      *metadata.Partition

	// isr is the target ISR.
	isr []int32
	// replicas, adding and removing are the target assignment (KIP-455).
	replicas, adding, removing []int32
	// recovery is the target leader recovery state (KIP-704).
	recovery int8
	// moved is the replica that has moved to directory dir, or metadata.NoLeader.
	moved int32
	dir   wire.UUID

	// incomplete is a replica that may lack acknowledged records, or metadata.NoLeader. It is no longer
	// eligible to lead.
	incomplete int32
	// wiped is a replica that lost all its records, or metadata.NoLeader.
	wiped int32
	// leavingBroker may not lead and joiningBroker may lead, regardless of the image, which does not reflect the
	// current decision yet. Each is metadata.NoLeader if unset.
	leavingBroker, joiningBroker int32
	// excludeStopping prevents brokers that have requested a shutdown from becoming leader.
	excludeStopping bool
	// minISR is the topic's min.insync.replicas. While the ISR is smaller, replicas that leave it remain eligible to
	// lead.
	minISR int
	// elr reports whether the cluster uses eligible leader replicas.
	elr bool
	// unclean allows electing a replica that may lack records if no other is available.
	unclean bool
	// requested is set if the unclean election was requested with ElectLeaders.
	requested bool
	// choice describes the candidates of an unclean election, for logging.
	choice string
	// preferred elects the first replica, if it may lead, instead of the current leader.
	preferred bool

	// eligible is the target ELR, which record computes.
	eligible []int32
}

// begin resets c to an empty change of the given partition.
func (c *partitionChange) begin(d *decision, settings electionSettings, topic wire.UUID, partition int32, from *metadata.Partition) {
	*c = partitionChange{
		d: d, topic: topic, partition: partition, from: from,

		isr:      from.ISR,
		replicas: from.Replicas,
		adding:   from.AddingReplicas,
		removing: from.RemovingReplicas,
		recovery: from.LeaderRecoveryState,

		moved:         metadata.NoLeader,
		incomplete:    metadata.NoLeader,
		wiped:         metadata.NoLeader,
		leavingBroker: metadata.NoLeader,
		joiningBroker: metadata.NoLeader,

		minISR: settings.minISR,
		elr:    d.image.ELREnabled(),
	}
}

// hasSingleReplica reports whether the partition has a single replica. That replica stays in the ISR regardless of its broker's
// state.
func (c *partitionChange) hasSingleReplica() bool { return len(c.from.Replicas) == 1 }

// record elects the leader for the target state, and returns the record of the change, or nil if nothing changes. It modifies c, and
// may schedule another attempt for an election that has to wait.
func (c *partitionChange) record() *wire.PartitionChangeRecord {
	record := &wire.PartitionChangeRecord{}
	record.SetDefaults()
	record.TopicId, record.PartitionId = c.topic, c.partition

	// The first two steps can shrink the ISR, so they precede the computation of the ELR and the election.
	c.dropAbsentReplicas()
	c.completeReassignment()
	c.findEligible()

	leader, unclean := c.elect()
	if c.returnsToLeavingBroker(leader) {
		// No other replica is elected instead, because it might lack records that the leaving broker has.
		c.d.retryElectionsSoon()
		leader, unclean = metadata.NoLeader, false
	}

	switch {
	case leader != c.from.Leader:
		c.setLeader(record, leader, unclean)
	case containsOther(c.from.Replicas, c.replicas):
		record.Leader = leader // bump the leader epoch, so that a removed replica cannot continue to fetch
	}

	// Without ELR, the last replica stays in the ISR, because that is the only record of which replica has the data.
	if !slices.Equal(c.isr, c.from.ISR) && (len(c.isr) > 0 || c.elr) {
		record.Isr = notNull(c.isr)
	}
	if !slices.Equal(c.eligible, c.from.ELR) {
		record.EligibleLeaderReplicas = notNull(c.eligible)
	}
	c.updateLastKnownLeader(record, leader)
	c.setAssignment(record)
	if record.LeaderRecoveryState == keepRecovery && c.recovery != c.from.LeaderRecoveryState { // setLeader has precedence
		record.LeaderRecoveryState = c.recovery
	}

	if isNoOp(record) {
		return nil
	}
	return record
}

// keepRecovery is the value that leaves the leader recovery state unchanged.
const keepRecovery int8 = -1

func isNoOp(r *wire.PartitionChangeRecord) bool {
	return r.Leader == metadata.NoLeaderChange && r.LeaderRecoveryState == keepRecovery &&
		r.Isr == nil && r.EligibleLeaderReplicas == nil && r.LastKnownElr == nil && r.Directories == nil &&
		r.Replicas == nil && r.AddingReplicas == nil && r.RemovingReplicas == nil
}

// effectiveMinISR is min.insync.replicas, capped at the number of replicas.
func (c *partitionChange) effectiveMinISR() int { return min(c.minISR, len(c.replicas)) }

// findEligible computes the ELR. It is empty if the ISR has at least min.insync.replicas members. Otherwise it contains
// the former ISR and ELR members that are outside the target ISR and have not lost records.
func (c *partitionChange) findEligible() {
	if !c.elr || len(c.isr) >= c.effectiveMinISR() {
		c.eligible = nil
		return
	}

	for _, b := range c.replicas {
		wasComplete := slices.Contains(c.from.ISR, b) || slices.Contains(c.from.ELR, b)
		if wasComplete && b != c.incomplete && !slices.Contains(c.isr, b) {
			c.eligible = append(c.eligible, b)
		}
	}
}

// acceptable reports whether the broker is available as a leader: it is active or joining, this change does not exclude it, and its
// replica's directory is online. Whether it has all records is not considered.
func (c *partitionChange) acceptable(id int32) bool {
	b := c.d.image.Broker(id)
	if b == nil || id == c.leavingBroker {
		return false
	}
	if c.excludeStopping && c.d.wantsShutdown(id) {
		return false
	}
	return (id == c.joiningBroker || b.Active()) && b.HasOnlineDir(c.directory(id))
}

// elect returns the leader for the target state, and whether the election is unclean.
func (c *partitionChange) elect() (leader int32, unclean bool) {
	for _, lastResort := range []bool{false, true} { // a broker in maintenance leads only if no other can
		valid := func(b int32) bool { return c.canLeadCleanly(b) && (lastResort || !c.d.inMaintenance(b)) }
		if c.preferred && !lastResort && valid(c.replicas[0]) {
			return c.replicas[0], false
		}
		if valid(c.from.Leader) {
			return c.from.Leader, false
		}
		if i := slices.IndexFunc(c.replicas, valid); i >= 0 {
			return c.replicas[i], false
		}
	}

	// No available replica is known to have all acknowledged records. If the ISR and the ELR are both empty, there is no
	// such replica to wait for, and the return of the last leader allows an election even if unclean ones are disabled.
	last := c.lastLeader()
	noneComplete := c.elr && len(c.isr) == 0 && len(c.eligible) == 0
	lastIsBack := noneComplete && last != metadata.NoLeader && c.acceptable(last)
	if !lastIsBack && !c.unclean {
		return metadata.NoLeader, false
	}
	leader = c.electUnclean()
	return leader, leader != metadata.NoLeader
}

// returnsToLeavingBroker reports whether electing the broker could undo a batch of its removal. Passing the leadership
// to it within the ISR cannot, because its removal has not reached that partition yet.
func (c *partitionChange) returnsToLeavingBroker(leader int32) bool {
	return c.d.leaving(leader) && (c.from.Leader == metadata.NoLeader || !slices.Contains(c.isr, leader))
}

// lastLeader returns the last leader of a leaderless partition if it is still a replica.
func (c *partitionChange) lastLeader() int32 {
	if last := c.from.LastKnownELR; len(last) == 1 && slices.Contains(c.replicas, last[0]) {
		return last[0]
	}
	return metadata.NoLeader
}

// canLeadCleanly reports whether the broker can lead without losing records. ELR members are only considered if the ISR is
// empty.
func (c *partitionChange) canLeadCleanly(b int32) bool {
	complete := slices.Contains(c.isr, b) || (len(c.isr) == 0 && slices.Contains(c.eligible, b))
	return complete && c.acceptable(b)
}

// setLeader records the new leader. After an unclean election, or if it comes from the ELR, it is the only member of the ISR.
func (c *partitionChange) setLeader(record *wire.PartitionChangeRecord, leader int32, unclean bool) {
	record.Leader = leader
	switch {
	case unclean:
		if c.d.choices == nil {
			c.d.choices = map[*wire.PartitionChangeRecord]string{}
		}
		c.d.choices[record] = c.choice
		c.isr, c.eligible = []int32{leader}, nil
		if c.from.LeaderRecoveryState != metadata.Recovering {
			record.LeaderRecoveryState = metadata.Recovering
		}
	case slices.Contains(c.eligible, leader):
		c.isr = []int32{leader}
		c.eligible = slices.DeleteFunc(c.eligible, func(b int32) bool { return b == leader })
		// The ELR is no longer needed if the new leader alone satisfies min.insync.replicas.
		if len(c.isr) >= c.effectiveMinISR() {
			c.eligible = nil
		}
	}
}

// updateLastKnownLeader records the last leader of a partition that becomes leaderless, and clears it
// once there is a leader again or the replica lost its records.
func (c *partitionChange) updateLastKnownLeader(record *wire.PartitionChangeRecord, leader int32) {
	known := c.from.LastKnownELR
	switch {
	case !c.elr:
	case (leader >= 0 && len(known) > 0) || slices.Contains(known, c.wiped):
		record.LastKnownElr = []int32{}
	case leader >= 0 || len(known) > 0 || c.hasSingleReplica(): // nothing needs to be recorded
	case c.from.Leader >= 0 && c.from.Leader != c.wiped:
		record.LastKnownElr = []int32{c.from.Leader}
	case len(c.isr) == 0 && len(c.eligible) == 0:
		// The partition had a single replica and gained more while it was leaderless.
		if last := without(slices.Concat(c.from.ISR, c.from.ELR), c.wiped); len(last) > 0 {
			record.LastKnownElr = last[:1]
		}
	}
}

// notNull converts nil to an empty list, because nil means no change in a PartitionChangeRecord.
func notNull(list []int32) []int32 {
	if list == nil {
		return []int32{}
	}
	return list
}

func without(list []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(b int32) bool { return b == id })
}
