package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Counts returns the group counts for metrics. It does not wait for commits, so that metrics remain available while
// replication is stalled.
func (c *Coordinator) Counts() metrics.GroupCounts {
	var sum metrics.GroupCounts
	for _, p := range c.partitions.All() {
		done := make(chan metrics.GroupCounts, 1)
		p.Shard.Submit(
			func(int64) shard.Result { done <- p.Machine.counts(); return shard.Result{} },
			func(error) { done <- metrics.GroupCounts{} },
		)
		sum.Add(<-done)
	}
	return sum
}

// counts counts the groups of the partition. Groups without soft state are empty.
func (m *machine) counts() metrics.GroupCounts {
	counts := metrics.GroupCounts{Offsets: m.state.offsets}
	for _, g := range m.groups {
		counts.Members += g.members.len()
		counts.Groups++
		switch g.state {
		case empty:
			counts.Empty++
		case preparingRebalance:
			counts.PreparingRebalance++
		case completingRebalance:
			counts.CompletingRebalance++
		case stable:
			counts.Stable++
		}
	}

	// The loop above has counted the classic groups that have soft state.
	for id, stored := range m.state.groups {
		switch {
		case stored.consumer != nil && stored.consumer.share != nil:
			counts.Share++
			counts.Members += len(stored.consumer.members)
		case stored.consumer != nil && stored.consumer.streams != nil:
			counts.Members += len(stored.consumer.members)
			switch m.streamsGroup(id).status().state {
			case "Empty":
				counts.Streams.Empty++
			case notReadyState:
				counts.Streams.NotReady++
			case "Assigning":
				counts.Streams.Assigning++
			case "Reconciling":
				counts.Streams.Reconciling++
			default:
				counts.Streams.Stable++
			}
		case stored.consumer != nil:
			g := consumerGroup{m, stored.consumer}
			counts.Members += len(g.members)
			switch g.state() {
			case "Empty":
				counts.Consumer.Empty++
			case "Assigning":
				counts.Consumer.Assigning++
			case "Reconciling":
				counts.Consumer.Reconciling++
			default:
				counts.Consumer.Stable++
			}
		case stored.exists && m.groups[id] == nil:
			counts.Groups++
			counts.Empty++
		}
	}
	return counts
}
