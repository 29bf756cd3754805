package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

type (
	partitionRequest  = wire.AlterPartitionRequestPartitionData
	partitionResponse = wire.AlterPartitionResponsePartitionData
	isrMember         = wire.AlterPartitionRequestBrokerState
)

// AlterPartition changes in-sync sets as partition leaders request (KIP-497). Each change is a
// compare-and-set on the leader epoch and the partition epoch. Only replicas with the current
// broker epoch that are neither fenced nor shutting down may join (KIP-841, KIP-903).
//
// A leader whose log is corrupt resigns by requesting the recovery state RECOVERING and an ISR of other
// in-sync replicas only. One of them is elected, and the response is NEW_LEADER_ELECTED. Kafka and earlier
// releases reject such a request with INVALID_REQUEST.
func (c *Controller) AlterPartition(caller Caller, req *wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error) {
	resp := &wire.AlterPartitionResponse{}
	// More partitions than fit into one batch are changed batch by batch.
	for at, more := (cursor{}), true; more; more = at.topic < len(req.Topics) {
		_, err := decide(c, func(d *decision) (struct{}, error) {
			if _, f := d.brokerOf(req.BrokerId, req.BrokerEpoch); f != nil {
				resp.ErrorCode, resp.Topics = f.code, nil
				at.topic = len(req.Topics)
				return struct{}{}, nil
			}
			at = d.alterPartitions(caller, req, at, resp)
			return struct{}{}, nil
		})
		if err != nil {
			return nil, err
		}
	}
	return resp, nil
}

// cursor is a position in a request.
type cursor struct{ topic, partition int }

// partitionKey identifies a partition.
type partitionKey struct {
	topic     wire.UUID
	partition int32
}

// alterPartitions answers from the cursor on until the batch is full, and returns
// where it stopped.
func (d *decision) alterPartitions(caller Caller, req *wire.AlterPartitionRequest, at cursor, resp *wire.AlterPartitionResponse) cursor {
	done := make(map[partitionKey]bool)
	for ; at.topic < len(req.Topics); at.topic++ {
		asked := &req.Topics[at.topic]
		t := d.image.TopicByID(asked.TopicId)
		if len(resp.Topics) == at.topic {
			resp.Topics = append(resp.Topics, wire.AlterPartitionResponseTopicData{TopicId: asked.TopicId})
		}
		row := &resp.Topics[at.topic]
		for ; at.partition < len(asked.Partitions); at.partition++ {
			if d.full() {
				return at
			}
			p := &asked.Partitions[at.partition]
			key := partitionKey{asked.TopicId, p.PartitionIndex}
			answer, code := partitionResponse{}, wire.InvalidUpdateVersion
			if !done[key] { // a second change cannot have the right epochs
				answer, code = d.alterPartition(caller, req.BrokerId, t, p)
			}
			done[key] = true
			answer.PartitionIndex, answer.ErrorCode = p.PartitionIndex, code
			row.Partitions = append(row.Partitions, answer)
		}
		at.partition = 0
	}
	return at
}

// alterPartition adds the record of one change, or returns why it is refused.
func (d *decision) alterPartition(
	caller Caller, broker int32, t *metadata.Topic, asked *partitionRequest,
) (partitionResponse, wire.ErrorCode) {
	var none partitionResponse
	if t == nil {
		return none, wire.UnknownTopicId
	}
	p := t.Partition(asked.PartitionIndex)
	if p == nil {
		return none, wire.UnknownTopicOrPartition
	}
	members := requestedISR(caller.Version, asked)
	code := checkAlterPartition(broker, p, asked, members)
	if code == wire.None && !d.mayJoinISR(members) {
		code = wire.IneligibleReplica
	}
	if code != wire.None {
		d.Log.Debug("Refused to change an in-sync set", "broker", broker, "topic", t.Name, "partition", asked.PartitionIndex, "err", code.Name())
		return none, code
	}
	settings := d.electionSettings(t.Name)
	var c change
	c.begin(d, settings, t.ID, asked.PartitionIndex, p)
	c.unclean = settings.unclean
	c.isr = idsOf(members)
	c.recovery = asked.LeaderRecoveryState
	resigning := resigns(p, asked, c.isr)
	if resigning {
		c.recovery, c.unclean = metadata.Recovered, false
	}
	r := c.record()
	if resigning && (r == nil || !slices.Contains(idsOf(members), r.Leader)) {
		return none, wire.IneligibleReplica // a corrupt leader is better than none
	}
	if r != nil {
		d.add(r)
	}
	preferred := p.PreferredReplica()
	if p.Leader != preferred && slices.Contains(c.isr, preferred) && !slices.Contains(p.ISR, preferred) {
		d.schedulePreferred()
	}
	answer := afterChange(p, r)
	if answer.LeaderId != broker {
		// The change completed a reassignment that removed the leader, or the leader resigned. It has to
		// see the new metadata before it sends more requests.
		return none, wire.NewLeaderElected
	}
	return answer, wire.None
}

// requestedISR returns the requested in-sync set for every request version; version 2 has no
// broker epochs.
func requestedISR(version int16, asked *partitionRequest) []isrMember {
	if version >= 3 {
		return asked.NewIsrWithEpochs
	}
	members := make([]isrMember, len(asked.NewIsr))
	for i, id := range asked.NewIsr {
		members[i] = isrMember{BrokerId: id, BrokerEpoch: unknownBrokerEpoch}
	}
	return members
}

// unknownBrokerEpoch is the epoch of a member whose leader does not know it.
const unknownBrokerEpoch = -1

func idsOf(members []isrMember) []int32 {
	ids := make([]int32, len(members))
	for i, m := range members {
		ids[i] = m.BrokerId
	}
	return ids
}

// checkAlterPartition compares the epochs that the leader sent with the current ones. An epoch
// ahead of ours can only come from another controller.
func checkAlterPartition(broker int32, p *metadata.Partition, asked *partitionRequest, members []isrMember) wire.ErrorCode {
	switch isr := idsOf(members); {
	case asked.LeaderEpoch > p.LeaderEpoch || asked.PartitionEpoch > p.PartitionEpoch:
		return wire.NotController
	case asked.LeaderEpoch < p.LeaderEpoch:
		return wire.FencedLeaderEpoch
	case broker != p.Leader:
		return wire.InvalidRequest
	case asked.PartitionEpoch < p.PartitionEpoch:
		return wire.InvalidUpdateVersion
	case resigns(p, asked, isr):
	case !slices.Contains(isr, p.Leader) || containsOther(isr, p.Replicas) || repeats(isr):
		return wire.InvalidRequest
	case asked.LeaderRecoveryState != metadata.Recovered && asked.LeaderRecoveryState != metadata.Recovering:
		return wire.InvalidRequest
	// A recovering leader has to finish its recovery before others may follow it.
	case asked.LeaderRecoveryState == metadata.Recovering && (len(isr) > 1 || p.LeaderRecoveryState == metadata.Recovered):
		return wire.InvalidRequest
	}
	return wire.None
}

// resigns reports whether the leader asks to be replaced by one of the in-sync replicas in isr.
func resigns(p *metadata.Partition, asked *partitionRequest, isr []int32) bool {
	return asked.LeaderRecoveryState == metadata.Recovering && len(isr) > 0 && !slices.Contains(isr, p.Leader) &&
		!containsOther(isr, p.ISR) && !repeats(isr)
}

func repeats(ids []int32) bool {
	for i, id := range ids {
		if slices.Contains(ids[:i], id) {
			return true
		}
	}
	return false
}

// mayJoinISR reports whether all members may be in an in-sync set: each is the process
// whose fetches the leader saw, and is neither fenced nor shutting down.
func (d *decision) mayJoinISR(members []isrMember) bool {
	return !slices.ContainsFunc(members, func(m isrMember) bool {
		b := d.image.Broker(m.BrokerId)
		return b == nil || !b.Active() || m.BrokerEpoch != unknownBrokerEpoch && m.BrokerEpoch != b.Epoch
	})
}

// afterChange returns the partition as it is once the record, which may be nil, is applied.
func afterChange(p *metadata.Partition, r *wire.PartitionChangeRecord) partitionResponse {
	a := partitionResponse{
		LeaderId: p.Leader, LeaderEpoch: p.LeaderEpoch, Isr: p.ISR,
		LeaderRecoveryState: p.LeaderRecoveryState, PartitionEpoch: p.PartitionEpoch,
	}
	if r == nil {
		return a
	}
	a.PartitionEpoch++
	if r.Leader != metadata.NoLeaderChange {
		a.LeaderId, a.LeaderEpoch = r.Leader, a.LeaderEpoch+1
	}
	if r.Isr != nil {
		a.Isr = r.Isr
	}
	if r.LeaderRecoveryState != keepRecovery {
		a.LeaderRecoveryState = r.LeaderRecoveryState
	}
	return a
}
