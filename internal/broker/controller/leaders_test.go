package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// partitionFixture simulates the brokers of a cluster with one partition, t-0.
type partitionFixture struct {
	*fixture
	epochs map[int32]int64
	number map[int32]byte // incarnation number, by broker
}

func newPartitionFixture(t *testing.T, replicas []int32, configs ...string) *partitionFixture {
	return newPartitionFixtureOf(t, 3, replicas, configs...)
}

// newPartitionFixtureOf is like newPartitionFixture, with more brokers.
func newPartitionFixtureOf(t *testing.T, brokers int, replicas []int32, configs ...string) *partitionFixture {
	t.Helper()
	l := &partitionFixture{fixture: newFixture(t), epochs: map[int32]int64{}, number: map[int32]byte{}}
	for id, epoch := range l.start(brokers)[1:] {
		l.epochs[int32(id)+1] = epoch
		l.number[int32(id)+1] = 1
	}
	resp, err := l.c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{Topics: []newTopic{{
		Name: "t", NumPartitions: -1, ReplicationFactor: -1, Configs: topicConfigs(configs...),
		Assignments: []wire.CreateTopicsRequestCreatableReplicaAssignment{{BrokerIds: replicas}},
	}}})
	if err != nil || resp.Topics[0].ErrorCode != wire.None {
		t.Fatalf("%s, %v", describe(resp), err)
	}
	return l
}

func (l *partitionFixture) state() string {
	return partitionState(l.image().TopicByName("t").Partition(0))
}

// restart registers a new incarnation of the broker, which sends its previous epoch only if intact is set.
func (l *partitionFixture) restart(id int32, intact bool) {
	l.number[id]++
	req := registration(id, l.number[id])
	if intact {
		req.PreviousBrokerEpoch = l.epochs[id]
	}
	resp, err := l.c.BrokerRegistration(Caller{Broker: id, InProcess: true}, req)
	if err != nil || resp.ErrorCode != wire.None {
		l.t.Fatalf("broker %d: %+v, %v", id, resp, err)
	}
	l.epochs[id] = resp.BrokerEpoch
}

func (l *partitionFixture) fence(id int32) {
	l.heartbeat(id, l.epochs[id], func(r *wire.BrokerHeartbeatRequest) { r.WantFence = true })
}

func (l *partitionFixture) unfence(id int32) {
	l.heartbeat(id, l.epochs[id])
	l.reportLogEnds()
}

// reportLogEnds reports the same log for every replica, so that an unclean election does not have to wait.
func (l *partitionFixture) reportLogEnds() {
	l.t.Helper()
	t := l.image().TopicByName("t")
	for _, id := range t.Partition(0).Replicas {
		end := wire.LogEnd{TopicId: t.ID, CurrentLeaderEpoch: t.Partition(0).LeaderEpoch, EndOffset: 1}
		req := &wire.ReportLogEndsRequest{BrokerId: id, BrokerEpoch: l.epochs[id], Partitions: []wire.LogEnd{end}}
		if _, err := l.c.ReportLogEnds(Caller{}, req); err != nil {
			l.t.Fatal(err)
		}
	}
}

// rejoin expands the ISR on behalf of the leader.
func (l *partitionFixture) rejoin(isr ...int32) {
	l.t.Helper()
	_, err := decide(l.c, func(d *decision) (int, error) {
		t := d.image.TopicByName("t")
		c := new(partitionChange)
		c.begin(d, d.electionSettings("t"), t.ID, 0, t.Partition(0))
		c.isr = isr
		d.add(c.record())
		return 0, nil
	})
	if err != nil {
		l.t.Fatal(err)
	}
}

// TestLeaders checks a partition's ISR, ELR, leader and leader epoch as brokers fail and return.
func TestLeaders(t *testing.T) {
	type step struct {
		what string
		do   func(l *partitionFixture)
		want string
	}
	for name, c := range map[string]struct {
		replicas []int32
		configs  []string
		steps    []step
	}{
		// With a single replica, the ISR does not change. The new incarnation gets a new leader epoch, whether or not
		// it has lost records.
		"alone": {[]int32{1}, nil, []step{
			{"created", func(l *partitionFixture) {}, "leader 1 epoch 0 isr [1]"},
			{"intact process", func(l *partitionFixture) { l.restart(1, true) }, "leader -1 epoch 1 isr [1]"},
			{"unfenced", func(l *partitionFixture) { l.unfence(1) }, "leader 1 epoch 2 isr [1]"},
			{"process that lost", func(l *partitionFixture) { l.restart(1, false) }, "leader -1 epoch 3 isr [1]"},
			{"unfenced", func(l *partitionFixture) { l.unfence(1) }, "leader 1 epoch 4 isr [1]"},
			{"fenced", func(l *partitionFixture) { l.fence(1) }, "leader -1 epoch 5 isr [1]"},
			{"process after the fence", func(l *partitionFixture) { l.restart(1, false) }, "leader -1 epoch 5 isr [1]"},
			{"unfenced", func(l *partitionFixture) { l.unfence(1) }, "leader 1 epoch 6 isr [1]"},
		}},
		"large ISR": {[]int32{1, 2, 3}, []string{"min.insync.replicas", "2"}, []step{
			{"leader restarts", func(l *partitionFixture) { l.restart(1, true) }, "leader 2 epoch 1 isr [2 3]"},
			{"unfenced", func(l *partitionFixture) { l.unfence(1) }, "leader 2 epoch 1 isr [2 3]"},
			{"rejoins", func(l *partitionFixture) { l.rejoin(2, 3, 1) }, "leader 2 epoch 1 isr [2 3 1]"},
			{"follower restarts", func(l *partitionFixture) { l.restart(3, false) }, "leader 2 epoch 1 isr [2 1]"},
		}},
		// Once the ISR is smaller than min.insync.replicas, replicas that leave it remain eligible leaders.
		"intact ones stay eligible": {[]int32{1, 2, 3}, []string{"min.insync.replicas", "2"}, []step{
			{"one replica leaves", func(l *partitionFixture) { l.fence(3) }, "leader 1 epoch 0 isr [1 2]"},
			{"another leaves", func(l *partitionFixture) { l.fence(2) }, "leader 1 epoch 0 isr [1] elr [2]"},
			{"the last leaves", func(l *partitionFixture) { l.fence(1) }, "leader -1 epoch 1 isr [] elr [1 2] last [1]"},
			{"intact process", func(l *partitionFixture) { l.restart(2, true) }, "leader -1 epoch 1 isr [] elr [1 2] last [1]"},
			{"is elected", func(l *partitionFixture) { l.unfence(2) }, "leader 2 epoch 2 isr [2] elr [1]"},
			{"another replica joins", func(l *partitionFixture) { l.unfence(1) }, "leader 2 epoch 2 isr [2] elr [1]"},
			{"rejoins", func(l *partitionFixture) { l.rejoin(2, 1) }, "leader 2 epoch 2 isr [2 1]"},
		}},
		"replicas that lost data are not eligible": {[]int32{1, 2, 3}, []string{"min.insync.replicas", "2"}, []step{
			{"two leave", func(l *partitionFixture) { l.fence(3); l.fence(2) }, "leader 1 epoch 0 isr [1] elr [2]"},
			{"one replica lost data", func(l *partitionFixture) { l.restart(2, false) }, "leader 1 epoch 0 isr [1]"},
			{"the last leaves", func(l *partitionFixture) { l.fence(1) }, "leader -1 epoch 1 isr [] elr [1] last [1]"},
			{"the incomplete replica is not elected", func(l *partitionFixture) { l.unfence(2); l.unfence(3) },
				"leader -1 epoch 1 isr [] elr [1] last [1]"},
			{"the eligible replica is elected", func(l *partitionFixture) { l.unfence(1) }, "leader 1 epoch 2 isr [1]"},
		}},
		// No replica is known to have all records, so the last leader is elected.
		"the last leader is elected as a fallback": {[]int32{1, 2}, []string{"min.insync.replicas", "2"}, []step{
			{"one replica leaves", func(l *partitionFixture) { l.fence(2) }, "leader 1 epoch 0 isr [1] elr [2]"},
			{"and lost", func(l *partitionFixture) { l.restart(2, false) }, "leader 1 epoch 0 isr [1]"},
			{"the leader lost as well", func(l *partitionFixture) { l.restart(1, false) }, "leader -1 epoch 1 isr [] last [1]"},
			{"the other may not lead", func(l *partitionFixture) { l.unfence(2) }, "leader -1 epoch 1 isr [] last [1]"},
			{"the last leader may", func(l *partitionFixture) { l.unfence(1) }, "leader 1 epoch 2 isr [1] recovering"},
		}},
		"unclean election": {[]int32{1, 2}, []string{"min.insync.replicas", "1", "unclean.leader.election.enable", "true"}, []step{
			{"one replica leaves", func(l *partitionFixture) { l.fence(2) }, "leader 1 epoch 0 isr [1]"},
			{"the leader leaves", func(l *partitionFixture) { l.fence(1) }, "leader -1 epoch 1 isr [] elr [1] last [1]"},
			{"the other leads", func(l *partitionFixture) { l.unfence(2) }, "leader 2 epoch 2 isr [2] recovering"},
		}},
		"enough eligible replicas clear": {[]int32{1, 2, 3}, []string{"min.insync.replicas", "3"}, []step{
			{"one replica leaves", func(l *partitionFixture) { l.fence(3) }, "leader 1 epoch 0 isr [1 2] elr [3]"},
			{"smaller set", func(l *partitionFixture) {
				l.alter(metadata.Resource{Type: metadata.TopicResource, Name: "t"}, "min.insync.replicas", "2")
			}, "leader 1 epoch 0 isr [1 2]"},
			{"the leader leaves", func(l *partitionFixture) { l.fence(1) }, "leader 2 epoch 1 isr [2] elr [1]"},
			{"cluster's set", func(l *partitionFixture) {
				l.alter(metadata.Resource{Type: metadata.BrokerResource}, "min.insync.replicas", "2")
			}, "leader 2 epoch 1 isr [2]"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newPartitionFixture(t, c.replicas, c.configs...)
			for i, s := range c.steps {
				s.do(l)
				if got := l.state(); got != s.want {
					t.Fatalf("step %d, %s: %s, want %s", i+1, s.what, got, s.want)
				}
			}
			l.check()
		})
	}
}

// Below metadata.version 4.1, the last in-sync replica stays in the ISR.
func TestLeadersWithoutELR(t *testing.T) {
	f := newFixture(t)
	_, err := decide(f.c, func(d *decision) (int, error) {
		d.add(&wire.FeatureLevelRecord{Name: metadata.ELRVersion, FeatureLevel: 0})
		return 0, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	epochs := f.start(2)
	f.create("t", 1, 2)
	fence := func(r *wire.BrokerHeartbeatRequest) { r.WantFence = true }
	first := f.image().TopicByName("t").Partition(0).Leader
	other := 3 - first
	f.heartbeat(first, epochs[first], fence)
	f.heartbeat(other, epochs[other], fence)
	p := f.image().TopicByName("t").Partition(0)
	if p.Leader != metadata.NoLeader {
		t.Fatalf("the leader is %d, want none", p.Leader)
	}
	if len(p.ISR) != 1 || p.ISR[0] != other {
		t.Fatalf("the ISR is %v, want [%d]", p.ISR, other)
	}
	if len(p.ELR)+len(p.LastKnownELR) != 0 {
		t.Fatalf("the ELR is %v and the last known ELR %v, want both empty", p.ELR, p.LastKnownELR)
	}
	f.heartbeat(first, epochs[first])
	if p := f.image().TopicByName("t").Partition(0); p.Leader != metadata.NoLeader {
		t.Fatalf("a replica that is not in sync leads: %s", partitionState(p))
	}
	f.heartbeat(other, epochs[other])
	if p := f.image().TopicByName("t").Partition(0); p.Leader != other || p.LeaderRecoveryState != metadata.Recovered {
		t.Fatal(partitionState(p))
	}
	f.check()
}
