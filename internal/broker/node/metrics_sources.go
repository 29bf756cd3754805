package node

import (
	"slices"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// connectMetrics installs the callbacks that compute metrics from the image and the logs at scrape time.
func (n *Node) connectMetrics() {
	n.metrics.Controller.Counts.Set(n.controllerCounts)
	n.metrics.Quorum.Counts.Set(n.quorumCounts)
	n.metrics.Replica.Counts.Set(n.replicaCounts)
	n.metrics.Log.Counts.Set(n.dirs.Counts)
	n.metrics.Log.Space.Set(n.space.Spaces)
	n.metrics.Log.Each.Set(n.dirs.EachLog)

	n.metrics.Server.BrokerState.Set(func() int {
		if n.Unready() != "" {
			return metrics.BrokerRecovery
		}
		return metrics.BrokerRunning
	})
	n.metrics.Server.Build.Set(func() metrics.Build { return metrics.Build(version.Current()) })
	n.metrics.Server.ClockMs.Set(n.nowMs)
	n.metrics.Health.Set(func() []metrics.Finding { return n.Health().Metrics() })
	n.metrics.Memory.Set(n.memory.metrics)
	n.metrics.Replica.Led.Set(n.ledPartitions)
	n.metrics.Server.CertificateExpiry.Set(n.security.CertificateExpiry)

	if b := n.broker; b != nil {
		n.metrics.Group.Counts.Set(b.groups.Counts)
		n.metrics.Share.Counts.Set(b.shares.Counts)
		n.metrics.Share.Records.Set(b.shares.RecordCounts)
		n.metrics.Server.Connections.Set(b.server.ConnectionsByListener)
	} else { // these gauges are exported as 0
		n.metrics.Group.Counts.Set(func() (none metrics.GroupCounts) { return none })
		n.metrics.Share.Counts.Set(func() (none metrics.ShareCounts) { return none })
	}
}

func (n *Node) controllerCounts() metrics.ControllerCounts {
	image := n.Image()
	status := n.metadataLog.Status()
	counts := metrics.ControllerCounts{
		Active:              status.LeaderID == n.cfg.NodeID(),
		Topics:              image.TopicCount(),
		Partitions:          image.PartitionCount(),
		LastAppliedOffset:   image.EndOffset() - 1,
		LastOffset:          status.HighWatermark - 1,
		LastAppliedMs:       n.publisher.appliedMs.Load(),
		IgnoredStaticVoters: n.ignoresStaticVoters(status),
	}

	for b := range image.Brokers() {
		if b.Fenced {
			counts.FencedBrokers++
		} else {
			counts.ActiveBrokers++
		}
	}

	for t := range image.Topics() {
		for _, p := range t.Partitions() {
			switch {
			case p.Leader == metadata.NoLeader:
				counts.OfflinePartitions++
			case p.Leader != p.Replicas[0]:
				counts.PreferredReplicaImbalance++
			}
		}
	}
	return counts
}

func (n *Node) quorumCounts() metrics.QuorumCounts {
	status := n.metadataLog.Status()
	counts := metrics.QuorumCounts{
		Leader: status.LeaderID, Epoch: status.LeaderEpoch, Vote: status.Vote, VoteDirectory: status.VoteDirectory.String(), State: status.State,
		HighWatermark: status.HighWatermark, LogEndOffset: status.LogEndOffset, LogEndEpoch: status.LogEndEpoch,
		Voters: len(status.Voters), Observers: len(status.Observers), AddingVoter: len(status.Learners) > 0, ChangingVoters: status.Changing,
		IgnoredStaticVoters: n.ignoresStaticVoters(status),
	}

	for _, v := range status.Voters {
		if v.NodeID == n.cfg.NodeID() {
			counts.IsVoter = n.controller != nil
		} else if _, known := n.controllerAddress(v.NodeID); !known {
			counts.UnknownVoters++
		}
	}
	return counts
}

// ignoresStaticVoters reports whether controller.quorum.voters, which only applies to new
// quorums, differs from the members of the quorum.
func (n *Node) ignoresStaticVoters(s quorum.Status) bool {
	configured := n.cfg.Voters()
	if len(configured) == 0 || len(s.Voters) == 0 {
		return false
	}
	for _, v := range s.Voters {
		if !slices.ContainsFunc(configured, func(c config.Voter) bool { return c.ID == v.NodeID }) {
			return true
		}
	}
	return len(configured) != len(s.Voters)
}

// replicaCounts counts the partitions of this broker in the metadata.
func (n *Node) replicaCounts() metrics.ReplicaCounts {
	image, self := n.Image(), n.cfg.NodeID()
	counts := metrics.ReplicaCounts{LateTransaction: n.dirs.LateTransactions()}
	if b := n.broker; b != nil {
		counts.FetchSessions = b.replicas.Sessions().Len()
		counts.WaitingFetches = b.replicas.WaitingFetches()
		counts.WaitingProduces = b.server.WaitingResponses()
		counts.Corrupt = b.replicas.CorruptReplicas()
	}

	for t := range image.Topics() {
		minISR := -1 // looked up lazily, once per topic
		for _, p := range t.Partitions() {
			if !slices.Contains(p.Replicas, self) {
				continue
			}
			counts.Partitions++
			if p.Leader != self {
				continue
			}
			if minISR < 0 {
				minISR = n.minISR(image, t.Name)
			}
			countLed(&counts, p, min(minISR, len(p.Replicas)))
		}
	}

	for _, err := range n.dirs.Damaged() {
		if err != nil {
			counts.Offline++
		}
	}
	return counts
}

// countLed counts a partition that this broker leads.
func countLed(counts *metrics.ReplicaCounts, partition *metadata.Partition, minISR int) {
	counts.Leaders++
	// A replica that a reassignment is still adding does not make the partition under-replicated.
	if len(partition.ISR) < len(partition.Replicas)-len(partition.AddingReplicas) {
		counts.UnderReplicated++
	}
	switch {
	case len(partition.ISR) < minISR:
		counts.UnderMinISR++
	case len(partition.ISR) == minISR:
		counts.AtMinISR++
	}
	if len(partition.AddingReplicas)+len(partition.RemovingReplicas) > 0 {
		counts.Reassigning++
	}
}

// countElections is a publisher step that updates the leader election metrics.
func (n *Node) countElections(_ *metadata.Image, delta *metadata.Delta) {
	for _, changed := range delta.ChangedTopics {
		for _, number := range changed.Partitions {
			before, after := changed.Old.Partition(number), changed.New.Partition(number)
			if before == nil || after == nil || before.Leader == after.Leader || after.Leader == metadata.NoLeader {
				continue
			}

			n.metrics.Controller.Elections.Inc()
			if !slices.Contains(before.ISR, after.Leader) && slices.Contains(before.ELR, after.Leader) {
				n.metrics.Controller.EligibleElections.Inc()
			}
			if after.LeaderRecoveryState == metadata.Recovering && before.LeaderRecoveryState != metadata.Recovering {
				n.metrics.Controller.UncleanElections.Inc()
			}
		}
	}
}
