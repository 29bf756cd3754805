package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

type (
	partitionRequest  = wire.AlterPartitionRequestPartitionData
	partitionResponse = wire.AlterPartitionResponsePartitionData
	isrMember         = wire.AlterPartitionRequestBrokerState
)

// AlterPartition applies ISR changes requested by partition leaders (KIP-497). Each change is a compare-and-set on the
// leader epoch and the partition epoch. A replica may join the ISR only if it has the current broker epoch and is
// neither fenced nor shutting down (KIP-841, KIP-903).
//
// A leader resigns, for example because its log is corrupt, by setting ReplacesLeader and requesting an ISR that contains only other
// in-sync replicas. One of them is elected, and the response is NEW_LEADER_ELECTED. Kafka controllers reject such a request with
// INVALID_REQUEST.
//
// A follower disputes the leader in the same way, with an ISR that contains only itself.
func (c *Controller) AlterPartition(caller Caller, req *wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error) {
	resp := &wire.AlterPartitionResponse{}
	// A request that does not fit into one batch is split across several.
	var at cursor
	for {
		_, err := decide(c, func(d *decision) (struct{}, error) {
			if _, apiErr := d.brokerAtEpoch(req.BrokerId, req.BrokerEpoch); apiErr != nil {
				resp.ErrorCode, resp.Topics = apiErr.code, nil
				at.topic = len(req.Topics)
				return struct{}{}, nil
			}

			at = d.alterPartitions(caller, req, at, resp)
			return struct{}{}, nil
		})
		if err != nil {
			return nil, err
		}
		if at.topic >= len(req.Topics) {
			return resp, nil
		}
	}
}

// cursor is a position in a request.
type cursor struct{ topic, partition int }

// alterPartitions processes partitions, starting at the cursor, until the batch is full, and returns the position at
// which it stopped.
func (d *decision) alterPartitions(caller Caller, req *wire.AlterPartitionRequest, at cursor, resp *wire.AlterPartitionResponse) cursor {
	done := make(map[metadata.PartitionID]bool)
	for ; at.topic < len(req.Topics); at.topic++ {
		requested := &req.Topics[at.topic]
		topic := d.image.TopicByID(requested.TopicId)
		if len(resp.Topics) == at.topic { // otherwise the previous batch ended within this topic
			resp.Topics = append(resp.Topics, wire.AlterPartitionResponseTopicData{TopicId: requested.TopicId})
		}
		row := &resp.Topics[at.topic]

		for ; at.partition < len(requested.Partitions); at.partition++ {
			if d.batchFull() {
				return at
			}

			partition := &requested.Partitions[at.partition]
			key := metadata.PartitionID{TopicID: requested.TopicId, Partition: partition.PartitionIndex}
			result, code := partitionResponse{}, wire.InvalidUpdateVersion
			if !done[key] { // a second change to the same partition would have stale epochs
				result, code = d.alterPartition(caller, req.BrokerId, topic, partition)
			}
			done[key] = true

			result.PartitionIndex, result.ErrorCode = partition.PartitionIndex, code
			row.Partitions = append(row.Partitions, result)
		}
		at.partition = 0
	}
	return at
}

// alterPartition adds the record for one ISR change, or returns an error code.
func (d *decision) alterPartition(
	caller Caller, broker int32, topic *metadata.Topic, requested *partitionRequest,
) (partitionResponse, wire.ErrorCode) {
	var none partitionResponse
	if topic == nil {
		return none, wire.UnknownTopicId
	}
	partition := topic.Partition(requested.PartitionIndex)
	if partition == nil {
		return none, wire.UnknownTopicOrPartition
	}

	// checkAlterPartition rejects any request from a follower, so its result is ignored for a dispute.
	members := requestedISR(caller.Version, requested)
	code := checkAlterPartition(broker, partition, requested, members)
	if isDispute(broker, partition, requested, idsOf(members)) {
		return none, d.dispute(broker, topic, requested.PartitionIndex)
	}
	if code == wire.None && !d.mayJoinISR(partition, members) {
		code = wire.IneligibleReplica
	}
	if code != wire.None {
		d.Log.Debug("Rejected AlterPartition request",
			"broker", broker, "topic", topic.Name, "partition", requested.PartitionIndex, "err", code.Name())
		return none, code
	}

	settings := d.electionSettings(topic.Name)
	var change partitionChange
	change.begin(d, settings, topic.ID, requested.PartitionIndex, partition)
	change.unclean = settings.unclean
	change.isr = idsOf(members)
	change.recovery = requested.LeaderRecoveryState
	resigning := isResignation(partition, requested, change.isr)
	if resigning {
		change.recovery, change.unclean = metadata.Recovered, false
	}

	record := change.record()
	if resigning && (record == nil || !slices.Contains(idsOf(members), record.Leader)) {
		return none, wire.IneligibleReplica // no other replica can be elected, so the leader stays
	}
	if record != nil {
		d.add(record)
	}

	preferred := partition.PreferredReplica()
	preferredRejoins := slices.Contains(change.isr, preferred) && !slices.Contains(partition.ISR, preferred)
	if preferredRejoins && partition.Leader != preferred {
		d.schedulePreferred()
	}

	result := afterChange(partition, record)
	if result.LeaderId != broker {
		// The change completed a reassignment that removed the leader, or the leader resigned. The old leader must wait
		// for the new metadata before sending more requests.
		return none, wire.NewLeaderElected
	}
	return result, wire.None
}

// requestedISR returns the requested ISR for any request version. Version 2 has no broker epochs.
func requestedISR(version int16, requested *partitionRequest) []isrMember {
	if version >= 3 {
		return requested.NewIsrWithEpochs
	}
	members := make([]isrMember, len(requested.NewIsr))
	for i, id := range requested.NewIsr {
		members[i] = isrMember{BrokerId: id, BrokerEpoch: unknownBrokerEpoch}
	}
	return members
}

// unknownBrokerEpoch is sent by a leader that does not know a follower's broker epoch.
const unknownBrokerEpoch = -1

func idsOf(members []isrMember) []int32 {
	ids := make([]int32, len(members))
	for i, m := range members {
		ids[i] = m.BrokerId
	}
	return ids
}

// checkAlterPartition validates the requested change against the current partition state. A higher epoch in the request
// implies that a newer controller exists.
func checkAlterPartition(broker int32, partition *metadata.Partition, requested *partitionRequest, members []isrMember) wire.ErrorCode {
	switch isr := idsOf(members); {
	case requested.LeaderEpoch > partition.LeaderEpoch || requested.PartitionEpoch > partition.PartitionEpoch:
		return wire.NotController
	case requested.LeaderEpoch < partition.LeaderEpoch:
		return wire.FencedLeaderEpoch
	case broker != partition.Leader:
		return wire.InvalidRequest
	case requested.PartitionEpoch < partition.PartitionEpoch:
		return wire.InvalidUpdateVersion
	case isResignation(partition, requested, isr): // a resignation is exempt from the remaining checks
	case requested.ReplacesLeader || !slices.Contains(isr, partition.Leader) || containsOther(isr, partition.Replicas) || hasDuplicates(isr):
		return wire.InvalidRequest
	case requested.LeaderRecoveryState != metadata.Recovered && requested.LeaderRecoveryState != metadata.Recovering:
		return wire.InvalidRequest
	// A recovering leader must finish its recovery before other replicas may join the ISR.
	case requested.LeaderRecoveryState == metadata.Recovering && (len(isr) > 1 || partition.LeaderRecoveryState == metadata.Recovered):
		return wire.InvalidRequest
	}
	return wire.None
}

// isResignation reports whether the leader is requesting to be replaced by one of the in-sync replicas in isr.
func isResignation(p *metadata.Partition, requested *partitionRequest, isr []int32) bool {
	return requested.ReplacesLeader && len(isr) > 0 && !slices.Contains(isr, p.Leader) &&
		!containsOther(isr, p.ISR) && !hasDuplicates(isr)
}

// isDispute reports whether a follower is requesting to replace the current leader, which lacks some of its records. The
// partition epoch is irrelevant, because dispute depends only on the current state.
func isDispute(broker int32, p *metadata.Partition, requested *partitionRequest, isr []int32) bool {
	return requested.ReplacesLeader && broker != p.Leader && slices.Equal(isr, []int32{broker}) && requested.LeaderEpoch == p.LeaderEpoch
}

// dispute elects the broker as the only member of the ISR, if it is in the ISR or the ELR. Nothing has then been committed
// without it, so a mistaken dispute is just a clean election. For the same reason, the other members remain eligible.
func (d *decision) dispute(broker int32, t *metadata.Topic, partition int32) wire.ErrorCode {
	p := t.Partition(partition)
	var change partitionChange
	change.begin(d, d.electionSettings(t.Name), t.ID, partition, p)
	if !slices.Contains(slices.Concat(p.ISR, p.ELR), broker) || !change.acceptable(broker) {
		return wire.IneligibleReplica
	}

	change.isr, change.recovery = []int32{broker}, metadata.Recovered
	record := change.record()
	if record == nil || record.Leader != broker {
		return wire.IneligibleReplica
	}
	d.add(record)
	return wire.NewLeaderElected
}

func hasDuplicates(ids []int32) bool {
	for i, id := range ids {
		if slices.Contains(ids[:i], id) {
			return true
		}
	}
	return false
}

// mayJoinISR reports whether all members are eligible for the ISR: each has the broker epoch that the leader observed,
// and is neither fenced nor shutting down. A new member must not be in the middle of a removal, or in an offline directory.
func (d *decision) mayJoinISR(p *metadata.Partition, members []isrMember) bool {
	return !slices.ContainsFunc(members, func(m isrMember) bool {
		b := d.image.Broker(m.BrokerId)
		if b == nil || !b.Active() {
			return true
		}
		if m.BrokerEpoch != unknownBrokerEpoch && m.BrokerEpoch != b.Epoch {
			return true
		}

		removed := d.leaving(b.ID) || !b.HasOnlineDir(p.Directory(b.ID))
		return removed && !slices.Contains(p.ISR, b.ID) // adding it would undo its removal
	})
}

// afterChange returns the partition state after applying the record, which may be nil.
func afterChange(p *metadata.Partition, record *wire.PartitionChangeRecord) partitionResponse {
	state := partitionResponse{
		LeaderId: p.Leader, LeaderEpoch: p.LeaderEpoch, Isr: p.ISR,
		LeaderRecoveryState: p.LeaderRecoveryState, PartitionEpoch: p.PartitionEpoch,
	}
	if record == nil {
		return state
	}

	// The image does not include the record yet, so the epochs are advanced here as they will be by its replay.
	state.PartitionEpoch++
	if record.Leader != metadata.NoLeaderChange {
		state.LeaderId, state.LeaderEpoch = record.Leader, state.LeaderEpoch+1
	}
	if record.Isr != nil {
		state.Isr = record.Isr
	}
	if record.LeaderRecoveryState != keepRecovery {
		state.LeaderRecoveryState = record.LeaderRecoveryState
	}
	return state
}
