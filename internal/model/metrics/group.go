package metrics

// Group holds the metrics of the group coordinator.
type Group struct {
	Rebalances     Counter // completed
	OffsetCommits  Counter // counted per partition
	ExpiredOffsets Counter
	// StreamsRebalances counts the group epoch bumps of streams groups.
	StreamsRebalances Counter
	Counts            Source[GroupCounts]
}

// GroupCounts describes the groups that this broker coordinates.
type GroupCounts struct {
	Groups, Offsets                                              int // classic groups, all offsets
	Empty, PreparingRebalance, CompletingRebalance, Stable, Dead int // classic groups by state
	Consumer                                                     ConsumerGroupCounts
	Streams                                                      StreamsGroupCounts
	Share                                                        int // share groups
	Members                                                      int // members of all groups
}

// ConsumerGroupCounts counts the groups that use the consumer protocol, by state.
type ConsumerGroupCounts struct{ Empty, Assigning, Reconciling, Stable int }

// StreamsGroupCounts counts the streams groups, by state.
type StreamsGroupCounts struct{ Empty, NotReady, Assigning, Reconciling, Stable int }

// Add adds the counts of other groups.
func (c *GroupCounts) Add(n GroupCounts) {
	c.Groups += n.Groups
	c.Offsets += n.Offsets
	c.Empty += n.Empty
	c.PreparingRebalance += n.PreparingRebalance
	c.CompletingRebalance += n.CompletingRebalance
	c.Stable += n.Stable
	c.Dead += n.Dead
	c.Consumer.Empty += n.Consumer.Empty
	c.Consumer.Assigning += n.Consumer.Assigning
	c.Consumer.Reconciling += n.Consumer.Reconciling
	c.Consumer.Stable += n.Consumer.Stable
	c.Streams.Empty += n.Streams.Empty
	c.Streams.NotReady += n.Streams.NotReady
	c.Streams.Assigning += n.Streams.Assigning
	c.Streams.Reconciling += n.Streams.Reconciling
	c.Streams.Stable += n.Streams.Stable
	c.Share += n.Share
	c.Members += n.Members
}

func (g *Group) collect(out *emitter) {
	const coordinator = "kafka_server_group_coordinator_metrics_"
	out.plainCounter(coordinator+"group_completed_rebalance_count", "Rebalances completed.", &g.Rebalances)
	out.plainCounter(coordinator+"offset_commit_count", "Offsets committed.", &g.OffsetCommits)
	out.plainCounter(coordinator+"offset_expiration_count", "Groups and offsets that expired.", &g.ExpiredOffsets)
	out.plainCounter(coordinator+"streams_group_rebalance_count", "Rebalances of streams groups.", &g.StreamsRebalances)

	counts, ok := g.Counts.call()
	if !ok {
		return
	}

	const manager = "kafka_coordinator_group_groupmetadatamanager_"
	out.gauge(manager+"numgroups", "Classic groups managed by this coordinator.", counts.Groups)
	out.gauge(manager+"numoffsets", "Committed offsets stored by this coordinator.", counts.Offsets)
	out.gauge(manager+"numgroupsempty", "Groups without members.", counts.Empty)
	out.gauge(manager+"numgroupspreparingrebalance", "Groups waiting for members to join.", counts.PreparingRebalance)
	out.gauge(manager+"numgroupscompletingrebalance", "Groups waiting for the leader's assignment.", counts.CompletingRebalance)
	out.gauge(manager+"numgroupsstable", "Groups in the Stable state.", counts.Stable)
	out.gauge(manager+"numgroupsdead", "Groups being removed.", counts.Dead)

	consumer, streams := counts.Consumer, counts.Streams
	protocols := out.desc(coordinator+"group_count", "Groups by protocol.", "protocol")
	out.value(protocols, float64(counts.Groups), "classic")
	out.value(protocols, float64(consumer.Empty+consumer.Assigning+consumer.Reconciling+consumer.Stable), "consumer")
	out.value(protocols, float64(counts.Share), "share")
	out.value(protocols, float64(streams.Empty+streams.NotReady+streams.Assigning+streams.Reconciling+streams.Stable), "streams")

	consumerStates := out.desc(coordinator+"consumer_group_count", "Groups that use the consumer protocol, by state.", "state")
	out.value(consumerStates, float64(consumer.Empty), "Empty")
	out.value(consumerStates, float64(consumer.Assigning), "Assigning")
	out.value(consumerStates, float64(consumer.Reconciling), "Reconciling")
	out.value(consumerStates, float64(consumer.Stable), "Stable")

	streamsStates := out.desc(coordinator+"streams_group_count", "Streams groups by state.", "state")
	out.value(streamsStates, float64(streams.Empty), "Empty")
	out.value(streamsStates, float64(streams.NotReady), "NotReady")
	out.value(streamsStates, float64(streams.Assigning), "Assigning")
	out.value(streamsStates, float64(streams.Reconciling), "Reconciling")
	out.value(streamsStates, float64(streams.Stable), "Stable")

	out.gauge("brolga_group_members", "Members of all groups managed by this coordinator.", counts.Members)
}
