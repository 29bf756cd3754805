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
	n := metrics.GroupCounts{Offsets: m.state.offsets}
	for _, g := range m.groups {
		n.Members += g.members.len()
		n.Groups++
		switch g.state {
		case empty:
			n.Empty++
		case preparingRebalance:
			n.PreparingRebalance++
		case completingRebalance:
			n.CompletingRebalance++
		case stable:
			n.Stable++
		}
	}

	// The loop above has counted the classic groups that have soft state.
	for id, gs := range m.state.groups {
		switch {
		case gs.consumer != nil && gs.consumer.share != nil:
			n.Share++
			n.Members += len(gs.consumer.members)
		case gs.consumer != nil && gs.consumer.streams != nil:
			n.Members += len(gs.consumer.members)
			switch m.streamsGroup(id).status().state {
			case "Empty":
				n.Streams.Empty++
			case notReadyState:
				n.Streams.NotReady++
			case "Assigning":
				n.Streams.Assigning++
			case "Reconciling":
				n.Streams.Reconciling++
			default:
				n.Streams.Stable++
			}
		case gs.consumer != nil:
			g := consumerGroup{m, gs.consumer}
			n.Members += len(g.members)
			switch g.state() {
			case "Empty":
				n.Consumer.Empty++
			case "Assigning":
				n.Consumer.Assigning++
			case "Reconciling":
				n.Consumer.Reconciling++
			default:
				n.Consumer.Stable++
			}
		case gs.exists && m.groups[id] == nil:
			n.Groups++
			n.Empty++
		}
	}
	return n
}
