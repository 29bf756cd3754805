package controller

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// Configs of the periodic elections.
const (
	uncleanKey            = "unclean.leader.election.enable"
	rebalanceKey          = "auto.leader.rebalance.enable"
	rebalanceIntervalKey  = "leader.imbalance.check.interval.seconds"
	leaderlessIntervalKey = "unclean.leader.election.interval.ms"
)

// maxElectionsPerBatch limits the number of preferred leader elections per batch, as in Kafka, so that clients do not
// all refresh their metadata at the same time.
const maxElectionsPerBatch = 1000

// rebalanceDelayMs is the quiet period after the last preferred replica rejoined an ISR before leadership moves back.
// It lets a restarted broker catch up on all its partitions first, and prevents a flapping broker from causing
// elections.
const rebalanceDelayMs = 5000

// Timer keys.
type (
	rebalanceTimer  struct{}
	preferredTimer  struct{}
	leaderlessTimer struct{}
)

// schedulePeriodicElections starts the timers of the periodic elections.
func (m *machine) schedulePeriodicElections() {
	m.shard.Schedule(leaderlessTimer{}, m.Static.Long(leaderlessIntervalKey), m.checkLeaderless)
	if m.Static.Bool(rebalanceKey) {
		m.shard.Schedule(rebalanceTimer{}, 1000*m.Static.Long(rebalanceIntervalKey), m.rebalance)
	}
}

// schedulePreferred schedules preferred leader elections after a preferred replica has rejoined an ISR. Kafka's
// controller instead waits for its next periodic check, up to five minutes later.
func (m *machine) schedulePreferred() {
	if !m.Static.Bool(rebalanceKey) {
		return
	}
	m.shard.Schedule(preferredTimer{}, rebalanceDelayMs, func(int64) shard.Result {
		m.runBatched((*decision).preferLeaders)
		return shard.Result{}
	})
}

// rebalance moves leaderships back to preferred replicas that are in sync again.
func (m *machine) rebalance(int64) shard.Result {
	m.runBatched((*decision).preferLeaders)
	m.shard.Schedule(rebalanceTimer{}, 1000*m.Static.Long(rebalanceIntervalKey), m.rebalance)
	return shard.Result{}
}

// preferLeaders is the batchedOperation of the automatic preferred elections.
func (d *decision) preferLeaders() (more bool) {
	return d.static().Bool(rebalanceKey) && d.electPreferred(d.active)
}

// electPreferred holds a preferred election for the partitions whose preferred replica is wanted but does not lead, and
// for those whose leader is in maintenance.
func (d *decision) electPreferred(wanted func(id int32) bool) (more bool) {
	d.batchLimit = maxElectionsPerBatch
	return d.changePartitions(func(p *metadata.Partition) bool {
		return (p.Leader != p.PreferredReplica() && wanted(p.PreferredReplica())) || d.inMaintenance(p.Leader)
	}, func(c *partitionChange) { c.preferred, c.unclean = true, false })
}

// checkLeaderless elects leaders for leaderless partitions. It runs periodically, because a broker may become active or
// a topic config may change without triggering an election for the partition.
func (m *machine) checkLeaderless(int64) shard.Result {
	m.runBatched((*decision).electLeaderless)
	m.shard.Schedule(leaderlessTimer{}, m.Static.Long(leaderlessIntervalKey), m.checkLeaderless)
	return shard.Result{}
}
