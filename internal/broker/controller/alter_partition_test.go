package controller

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// alterISR requests an ISR on behalf of the current leader.
func (l *partitionFixture) alterISR(
	isr []int32, change ...func(*wire.AlterPartitionRequest, *partitionRequest),
) (partitionResponse, wire.ErrorCode) {
	l.t.Helper()
	t := l.image().TopicByName("t")
	p := t.Partition(0)
	requested := partitionRequest{LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
	for _, id := range isr {
		requested.NewIsrWithEpochs = append(requested.NewIsrWithEpochs, isrMember{BrokerId: id, BrokerEpoch: l.epochs[id]})
	}
	req := &wire.AlterPartitionRequest{BrokerId: p.Leader, BrokerEpoch: l.epochs[p.Leader]}
	topic := wire.AlterPartitionRequestTopicData{TopicId: t.ID}
	for _, c := range change {
		c(req, &requested)
	}
	topic.Partitions = append(topic.Partitions, requested)
	if req.Topics == nil {
		req.Topics = append(req.Topics, topic)
	}
	resp, err := l.c.AlterPartition(Caller{Version: 3}, req)
	if err != nil {
		l.t.Fatal(err)
	}
	if resp.ErrorCode != wire.None {
		return partitionResponse{}, resp.ErrorCode
	}
	got := resp.Topics[0].Partitions[0]
	return got, got.ErrorCode
}

func (l *partitionFixture) mustAlter(isr ...int32) {
	l.t.Helper()
	if _, code := l.alterISR(isr); code != wire.None {
		l.t.Fatalf("ISR %v: %s", isr, code.Name())
	}
}

func TestAlterPartition(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3}, "min.insync.replicas", "2")
	for _, step := range []struct {
		isr  []int32
		want string
	}{
		{[]int32{1, 3}, "leader 1 epoch 0 isr [1 3]"},
		{[]int32{1}, "leader 1 epoch 0 isr [1] elr [3]"},
		{[]int32{1, 2}, "leader 1 epoch 0 isr [1 2]"},
		{[]int32{2, 1, 3}, "leader 1 epoch 0 isr [2 1 3]"},
	} {
		before := l.image().TopicByName("t").Partition(0).PartitionEpoch
		got, code := l.alterISR(step.isr)
		if code != wire.None {
			t.Fatalf("%v: got %s, want NONE", step.isr, code.Name())
		}
		if got.LeaderId != 1 || got.LeaderEpoch != 0 {
			t.Fatalf("%v: got leader %d in epoch %d, want 1 in epoch 0", step.isr, got.LeaderId, got.LeaderEpoch)
		}
		if got.PartitionEpoch != before+1 {
			t.Fatalf("%v: the partition epoch is %d, want %d", step.isr, got.PartitionEpoch, before+1)
		}
		if !slices.Equal(got.Isr, step.isr) {
			t.Fatalf("the ISR is %v, want %v", got.Isr, step.isr)
		}
		l.mustBe(fmt.Sprint(step.isr), step.want)
	}
	end := l.log.End()
	if got, code := l.alterISR([]int32{2, 1, 3}); code != wire.None || l.log.End() != end {
		t.Fatalf("the same again: %s, %+v", code.Name(), got)
	}
	l.check()
}

// TestInvalidAlterPartitionIsRejected verifies that ISR changes that conflict with the metadata are rejected.
func TestInvalidAlterPartitionIsRejected(t *testing.T) {
	type change = func(l *partitionFixture) func(*wire.AlterPartitionRequest, *partitionRequest)
	with := func(fn func(*wire.AlterPartitionRequest, *partitionRequest)) change {
		return func(*partitionFixture) func(*wire.AlterPartitionRequest, *partitionRequest) { return fn }
	}
	for name, c := range map[string]struct {
		before func(l *partitionFixture)
		isr    []int32
		change change
		want   wire.ErrorCode
	}{
		"old broker epoch": {nil, []int32{1, 2}, with(func(r *wire.AlterPartitionRequest, _ *partitionRequest) {
			r.BrokerEpoch--
		}), wire.StaleBrokerEpoch},
		"unknown broker": {nil, []int32{1, 2}, with(func(r *wire.AlterPartitionRequest, _ *partitionRequest) {
			r.BrokerId = 9
		}), wire.StaleBrokerEpoch},
		"not the leader": {nil, []int32{1, 2}, func(l *partitionFixture) func(*wire.AlterPartitionRequest, *partitionRequest) {
			return func(r *wire.AlterPartitionRequest, _ *partitionRequest) { r.BrokerId, r.BrokerEpoch = 2, l.epochs[2] }
		}, wire.InvalidRequest},
		"later leader epoch": {nil, []int32{1, 2}, with(func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
			p.LeaderEpoch++
		}), wire.NotController},
		"earlier leader epoch": {nil, []int32{1, 2}, with(func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
			p.LeaderEpoch--
		}), wire.FencedLeaderEpoch},
		"later partition epoch": {nil, []int32{1, 2}, with(func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
			p.PartitionEpoch++
		}), wire.NotController},
		"old partition epoch": {nil, []int32{1, 2}, with(func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
			p.PartitionEpoch--
		}), wire.InvalidUpdateVersion},
		"no such partition": {nil, []int32{1, 2}, with(func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
			p.PartitionIndex = 7
		}), wire.UnknownTopicOrPartition},
		"no such topic": {nil, []int32{1, 2}, with(func(r *wire.AlterPartitionRequest, p *partitionRequest) {
			r.Topics = []wire.AlterPartitionRequestTopicData{{TopicId: wire.UUID{1}, Partitions: []partitionRequest{*p}}}
		}), wire.UnknownTopicId},
		"empty":              {nil, nil, nil, wire.InvalidRequest},
		"without the leader": {nil, []int32{2, 3}, nil, wire.InvalidRequest},
		"not a replica":      {nil, []int32{1, 4}, nil, wire.InvalidRequest},
		"member twice":       {nil, []int32{1, 2, 2}, nil, wire.InvalidRequest},
		"recovered to recovers": {nil, []int32{1}, with(func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
			p.LeaderRecoveryState = metadata.Recovering
		}), wire.InvalidRequest},
		"unknown recovery state": {nil, []int32{1}, with(func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
			p.LeaderRecoveryState = 2
		}), wire.InvalidRequest},
		"fenced member": {func(l *partitionFixture) { l.fence(2) }, []int32{1, 2, 3}, nil, wire.IneligibleReplica},
		"member of an old life": {func(l *partitionFixture) {
			l.restart(2, true)
			l.unfence(2)
			l.epochs[2]--
		}, []int32{1, 2, 3}, nil, wire.IneligibleReplica},
		"member shuts down": {func(l *partitionFixture) {
			l.create("other", 20, 3) // gives the broker partitions to lead
			l.heartbeat(2, l.epochs[2], func(r *wire.BrokerHeartbeatRequest) { r.WantShutDown = true })
		}, []int32{1, 2, 3}, nil, wire.IneligibleReplica},
		"unregistered member": {func(l *partitionFixture) { l.unregister(2) }, []int32{1, 2, 3}, nil, wire.IneligibleReplica},
	} {
		t.Run(name, func(t *testing.T) {
			l := newPartitionFixtureOf(t, 4, []int32{1, 2, 3})
			l.mustAlter(1, 3)
			if c.before != nil {
				c.before(l)
			}
			state, end := l.state(), l.log.End()
			var changes []func(*wire.AlterPartitionRequest, *partitionRequest)
			if c.change != nil {
				changes = append(changes, c.change(l))
			}
			if _, code := l.alterISR(c.isr, changes...); code != c.want {
				t.Errorf("%s, want %s", code.Name(), c.want.Name())
			}
			if l.log.End() != end || l.state() != state {
				t.Errorf("%s became %s", state, l.state())
			}
		})
	}
}

// TestAlterPartitionWithoutEpochs covers version 2, which has no broker epochs.
func TestAlterPartitionWithoutEpochs(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	p := l.image().TopicByName("t").Partition(0)
	req := &wire.AlterPartitionRequest{BrokerId: 1, BrokerEpoch: l.epochs[1], Topics: []wire.AlterPartitionRequestTopicData{{
		TopicId: l.image().TopicByName("t").ID, Partitions: []partitionRequest{{NewIsr: []int32{1, 3}, PartitionEpoch: p.PartitionEpoch}},
	}}}
	resp, err := l.c.AlterPartition(Caller{Version: 2}, req)
	if err != nil || resp.Topics[0].Partitions[0].ErrorCode != wire.None {
		t.Fatalf("%+v, %v", resp, err)
	}
	l.mustBe("shrunk", "leader 1 epoch 0 isr [1 3]")
}

// A second change to the same partition in one request is rejected, because it is based on stale epochs.
func TestAlterPartitionTwice(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	responses := wire.AlterPartitionResponse{}
	_, code := l.alterISR([]int32{1, 3}, func(r *wire.AlterPartitionRequest, p *partitionRequest) {
		r.Topics = []wire.AlterPartitionRequestTopicData{{TopicId: l.image().TopicByName("t").ID, Partitions: []partitionRequest{*p, *p}}}
		resp, err := l.c.AlterPartition(Caller{Version: 3}, r)
		if err != nil {
			t.Fatal(err)
		}
		responses = *resp
	})
	got := responses.Topics[0].Partitions
	if got[0].ErrorCode != wire.None {
		t.Fatalf("the first change: got %s, want NONE", got[0].ErrorCode.Name())
	}
	if got[1].ErrorCode != wire.InvalidUpdateVersion {
		t.Fatalf("the second change: got %s, want INVALID_UPDATE_VERSION", got[1].ErrorCode.Name())
	}
	if code != wire.InvalidUpdateVersion {
		t.Fatalf("the next request: got %s, want INVALID_UPDATE_VERSION", code.Name())
	}
}

// An AlterPartition request may contain more partitions than fit into one batch.
func TestAlterPartitionSpansBatches(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	topic := l.create("many", 25, 3)
	l.limitBatches(4)
	req := &wire.AlterPartitionRequest{BrokerId: 1, BrokerEpoch: l.epochs[1]}
	requested := wire.AlterPartitionRequestTopicData{TopicId: topic.ID}
	for id, p := range topic.Partitions() {
		if p.Leader == 1 {
			requested.Partitions = append(requested.Partitions, partitionRequest{
				PartitionIndex: id, NewIsrWithEpochs: []isrMember{{BrokerId: 1, BrokerEpoch: l.epochs[1]}},
			})
		}
	}
	unknown := wire.AlterPartitionRequestTopicData{TopicId: wire.UUID{77}, Partitions: requested.Partitions[:2]}
	req.Topics = []wire.AlterPartitionRequestTopicData{unknown, requested, {TopicId: topic.ID}, unknown}
	resp, err := l.c.AlterPartition(Caller{Version: 3}, req)
	if err != nil {
		t.Fatal(err)
	}
	if len(resp.Topics) != 4 {
		t.Fatalf("got %d topics, want 4", len(resp.Topics))
	}
	if len(resp.Topics[1].Partitions) != len(requested.Partitions) {
		t.Fatalf("got %d partitions, want %d", len(resp.Topics[1].Partitions), len(requested.Partitions))
	}
	if len(requested.Partitions) < 7 {
		t.Fatalf("requested %d partitions, want at least 7", len(requested.Partitions))
	}
	for i, p := range resp.Topics[1].Partitions {
		if p.ErrorCode != wire.None {
			t.Errorf("result %d: got %s, want NONE", i, p.ErrorCode.Name())
		}
		if want := requested.Partitions[i].PartitionIndex; p.PartitionIndex != want {
			t.Errorf("result %d is for partition %d, want %d", i, p.PartitionIndex, want)
		}
		if len(p.Isr) != 1 {
			t.Errorf("result %d: the ISR is %v, want one member", i, p.Isr)
		}
	}
	if code := resp.Topics[3].Partitions[1].ErrorCode; code != wire.UnknownTopicId {
		t.Errorf("%s", code.Name())
	}
	l.check()
}

// After an unclean election, other replicas may join the ISR only once the leader has reported the end of its recovery
// (KIP-704).
func TestLeaderRecoveryCompletes(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2}, "unclean.leader.election.enable", "true")
	l.fence(2)
	l.fence(1)
	l.unfence(2)
	l.unfence(1)
	l.mustBe("unclean", "leader 2 epoch 2 isr [2] recovering")
	recovers := func(_ *wire.AlterPartitionRequest, p *partitionRequest) { p.LeaderRecoveryState = metadata.Recovering }
	if _, code := l.alterISR([]int32{2, 1}, recovers); code != wire.InvalidRequest {
		t.Errorf("a follower of a leader that recovers: %s", code.Name())
	}
	if _, code := l.alterISR([]int32{2}, recovers); code != wire.None {
		t.Errorf("still recovering: %s", code.Name())
	}
	got, code := l.alterISR([]int32{2})
	if code != wire.None || got.LeaderRecoveryState != metadata.Recovered {
		t.Errorf("recovered: %s, %+v", code.Name(), got)
	}
	l.mustBe("recovered", "leader 2 epoch 2 isr [2]")
	l.mustAlter(2, 1)
	l.check()
}

// A leader with a corrupt log may transfer leadership only to an in-sync replica, and must never leave the partition
// leaderless.
func TestLeaderResigns(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3}, "min.insync.replicas", "2", "unclean.leader.election.enable", "true")
	l.mustAlter(1, 3)
	resign := func(_ *wire.AlterPartitionRequest, p *partitionRequest) { p.ReplacesLeader = true }
	for _, isr := range [][]int32{{}, {2}, {2, 3}, {3, 3}, {1, 3}} {
		if _, code := l.alterISR(isr, resign); code != wire.InvalidRequest {
			t.Errorf("resigning in favour of %v: %s", isr, code.Name())
		}
	}
	if _, code := l.alterISR([]int32{3}); code != wire.InvalidRequest {
		t.Errorf("an ISR without the leader: %s", code.Name())
	}
	if _, code := l.alterISR([]int32{3}, resign); code != wire.NewLeaderElected {
		t.Fatal(code.Name())
	}
	p := l.image().TopicByName("t").Partition(0)
	if p.Leader != 3 || p.LeaderEpoch != 1 {
		t.Errorf("got leader %d in epoch %d, want 3 in epoch 1", p.Leader, p.LeaderEpoch)
	}
	if !slices.Equal(p.ISR, []int32{3}) {
		t.Errorf("the ISR is %v, want [3]", p.ISR)
	}
	if p.LeaderRecoveryState != metadata.Recovered {
		t.Errorf("the recovery state is %v, want %v", p.LeaderRecoveryState, metadata.Recovered)
	}
}
