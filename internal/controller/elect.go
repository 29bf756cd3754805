package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// change builds the next state of a partition: the caller sets what it wants, and record
// elects the leader that follows from it (KIP-966).
type change struct {
	d         *decision
	topic     wire.UUID
	partition int32
	from      *metadata.Partition

	// isr is the wanted in-sync set.
	isr []int32
	// replicas, adding and removing are the wanted assignment (KIP-455).
	replicas, adding, removing []int32
	// recovery is the wanted leader recovery state (KIP-704).
	recovery int8
	// moved is a replica that is now in directory dir, or metadata.NoLeader.
	moved int32
	dir   wire.UUID

	// incomplete is a replica that may lack acknowledged records, or metadata.NoLeader. It is no longer
	// eligible to lead.
	incomplete int32
	// wiped is a replica that lost all its records, or metadata.NoLeader.
	wiped int32
	// leavingBroker is a broker that may not lead, and come one that may, whatever the image says: the
	// decision is about them and the image does not show it yet. metadata.NoLeader stands for
	// none.
	leavingBroker, joiningBroker int32
	// excludeStopping excludes all brokers that want to shut down from leading.
	excludeStopping bool
	// minISR is the topic's min.insync.replicas. While fewer replicas are in sync, those that
	// leave the set stay eligible to lead.
	minISR int
	// elr reports whether the cluster uses eligible leader replicas.
	elr bool
	// unclean allows a leader that may lack records if there is no other.
	unclean bool
	// requested is set if an ElectLeaders request asks for an unclean election.
	requested bool
	// choice describes the replicas among which an unclean election chose.
	choice string
	// preferred elects the first replica, if it may lead, instead of the current leader.
	preferred bool

	eligible []int32
}

// begin resets c to a change that changes nothing yet.
func (c *change) begin(d *decision, settings electionSettings, topic wire.UUID, partition int32, from *metadata.Partition) {
	*c = change{
		d: d, topic: topic, partition: partition, from: from,
		isr: from.ISR, replicas: from.Replicas, adding: from.AddingReplicas, removing: from.RemovingReplicas,
		recovery: from.LeaderRecoveryState,
		moved:    metadata.NoLeader, incomplete: metadata.NoLeader, wiped: metadata.NoLeader, leavingBroker: metadata.NoLeader,
		joiningBroker: metadata.NoLeader,
		minISR:        settings.minISR, elr: d.image.ELREnabled(),
	}
}

// sole reports whether the partition has a single replica. Nobody can replace it, so it stays
// in sync whatever happens to its broker.
func (c *change) sole() bool { return len(c.from.Replicas) == 1 }

// record returns the record of the change, or nil if nothing changes.
func (c *change) record() *wire.PartitionChangeRecord {
	r := &wire.PartitionChangeRecord{}
	r.SetDefaults()
	r.TopicId, r.PartitionId = c.topic, c.partition
	c.completeReassignment()
	c.findEligible()
	leader, unclean := c.elect()
	switch {
	case leader != c.from.Leader:
		c.setLeader(r, leader, unclean)
	case containsOther(c.from.Replicas, c.replicas):
		r.Leader = leader // a removed replica must not go on in this epoch
	}
	// Without eligible replicas the last in-sync one stays in the record: nothing else tells who
	// has the data.
	if !slices.Equal(c.isr, c.from.ISR) && (len(c.isr) > 0 || c.elr) {
		r.Isr = notNull(c.isr)
	}
	if !slices.Equal(c.eligible, c.from.ELR) {
		r.EligibleLeaderReplicas = notNull(c.eligible)
	}
	c.rememberLeader(r, leader)
	c.setAssignment(r)
	if r.LeaderRecoveryState == keepRecovery && c.recovery != c.from.LeaderRecoveryState {
		r.LeaderRecoveryState = c.recovery
	}
	if changesNothing(r) {
		return nil
	}
	return r
}

// keepRecovery is the value that leaves the leader recovery state unchanged.
const keepRecovery int8 = -1

func changesNothing(r *wire.PartitionChangeRecord) bool {
	return r.Leader == metadata.NoLeaderChange && r.LeaderRecoveryState == keepRecovery &&
		r.Isr == nil && r.EligibleLeaderReplicas == nil && r.LastKnownElr == nil && r.Directories == nil &&
		r.Replicas == nil && r.AddingReplicas == nil && r.RemovingReplicas == nil
}

// effectiveMinISR is min.insync.replicas, capped at the number of replicas.
func (c *change) effectiveMinISR() int { return min(c.minISR, len(c.replicas)) }

// findEligible computes the eligible replicas: none while enough replicas are in sync, else
// everybody who was in sync or eligible and has lost nothing.
func (c *change) findEligible() {
	if !c.elr || len(c.isr) >= c.effectiveMinISR() {
		c.eligible = nil
		return
	}
	for _, b := range c.replicas {
		was := slices.Contains(c.from.ISR, b) || slices.Contains(c.from.ELR, b)
		if was && b != c.incomplete && !slices.Contains(c.isr, b) {
			c.eligible = append(c.eligible, b)
		}
	}
}

// acceptable reports whether the broker is active and its replica's directory works.
func (c *change) acceptable(id int32) bool {
	b := c.d.image.Broker(id)
	return b != nil && id != c.leavingBroker && !(c.excludeStopping && c.d.wantsShutdown(id)) &&
		(id == c.joiningBroker || b.Active()) && b.HasOnlineDir(c.directory(id))
}

// elect returns the leader for the wanted state, and whether it may lack records.
func (c *change) elect() (leader int32, unclean bool) {
	if c.preferred && c.valid(c.replicas[0]) {
		return c.replicas[0], false
	}
	if c.valid(c.from.Leader) {
		return c.from.Leader, false
	}
	for _, b := range c.replicas {
		if c.valid(b) {
			return b, false
		}
	}
	// Unless its disk has lost something, the last leader has everything that was acknowledged.
	last := c.lastLeader()
	lastIsBack := c.elr && len(c.isr) == 0 && len(c.eligible) == 0 && last != metadata.NoLeader && c.acceptable(last)
	if !lastIsBack && !c.unclean {
		return metadata.NoLeader, false
	}
	leader = c.electUnclean(lastIsBack)
	return leader, leader != metadata.NoLeader
}

// lastLeader returns the last leader of a leaderless partition if it is still a replica.
func (c *change) lastLeader() int32 {
	if last := c.from.LastKnownELR; len(last) == 1 && slices.Contains(c.replicas, last[0]) {
		return last[0]
	}
	return metadata.NoLeader
}

// valid reports whether the broker may lead without losing records. Eligible replicas are
// considered when nobody is in sync.
func (c *change) valid(b int32) bool {
	has := slices.Contains(c.isr, b) || len(c.isr) == 0 && slices.Contains(c.eligible, b)
	return has && c.acceptable(b)
}

// setLeader records the leader. After an unclean election it is alone in the in-sync set.
func (c *change) setLeader(r *wire.PartitionChangeRecord, leader int32, unclean bool) {
	r.Leader = leader
	switch {
	case unclean:
		if c.d.choices == nil {
			c.d.choices = map[*wire.PartitionChangeRecord]string{}
		}
		c.d.choices[r] = c.choice
		c.isr, c.eligible = []int32{leader}, nil
		if c.from.LeaderRecoveryState != metadata.Recovering {
			r.LeaderRecoveryState = metadata.Recovering
		}
	case slices.Contains(c.eligible, leader):
		c.isr = []int32{leader}
		c.eligible = slices.DeleteFunc(c.eligible, func(b int32) bool { return b == leader })
		// The set of eligible replicas may become obsolete while nobody is in sync: from now on
		// the leader alone is enough.
		if len(c.isr) >= c.effectiveMinISR() {
			c.eligible = nil
		}
	}
}

// rememberLeader records the last leader of a partition that becomes leaderless, and clears it
// once there is a leader again or the replica lost its records.
func (c *change) rememberLeader(r *wire.PartitionChangeRecord, leader int32) {
	known := c.from.LastKnownELR
	switch {
	case !c.elr:
	case leader >= 0 && len(known) > 0 || slices.Contains(known, c.wiped):
		r.LastKnownElr = []int32{}
	case leader >= 0 || len(known) > 0 || c.sole():
	case c.from.Leader >= 0 && c.from.Leader != c.wiped:
		r.LastKnownElr = []int32{c.from.Leader}
	case len(c.isr) == 0 && len(c.eligible) == 0:
		// A single-replica partition that got more replicas while it had no leader.
		if last := without(slices.Concat(c.from.ISR, c.from.ELR), c.wiped); len(last) > 0 {
			r.LastKnownElr = last[:1]
		}
	}
}

// notNull returns an empty list instead of nil, which would mean no change.
func notNull(list []int32) []int32 {
	if list == nil {
		return []int32{}
	}
	return list
}

func without(list []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(b int32) bool { return b == id })
}
