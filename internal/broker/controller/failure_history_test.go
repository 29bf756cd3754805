package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Each test in this file guards against a controller bug that occurred in Kafka.

// A leader is partitioned from its followers, becomes the only ISR member, keeps acknowledging records, and dies. The
// followers lack these records and must not be elected.
func TestKIP106StaleReplicaIsNotElected(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	l.mustAlter(1)
	l.fence(1)
	l.mustBe("the leader is dead", "leader -1 epoch 1 isr [] elr [1] last [1]")
	l.unfence(2)
	l.unfence(3)
	l.mustBe("the others are well", "leader -1 epoch 1 isr [] elr [1] last [1]")
	if code := l.elect(electPreferred, "t", 0); code == wire.None {
		t.Error("a stale replica was elected")
	}
	l.restart(1, true)
	l.unfence(1)
	l.mustBe("the leader is back", "leader 1 epoch 2 isr [1]")
}

// The last in-sync replica loses unsynced records in a power failure. With min.insync.replicas=2 it could not have
// acknowledged records alone, so the replicas that left the ISR last may lead.
func TestKIP966LastReplicaStanding(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3}, "min.insync.replicas", "2")
	l.mustAlter(2, 1)
	l.fence(1)
	l.mustBe("one replica left", "leader 2 epoch 1 isr [2] elr [1]")
	l.restart(2, false)
	l.mustBe("after the power failure", "leader -1 epoch 2 isr [] elr [1] last [2]")
	l.unfence(2)
	l.mustBe("after the restart", "leader -1 epoch 2 isr [] elr [1] last [2]")
	l.unfence(1)
	l.mustBe("after the complete replica restarts", "leader 1 epoch 3 isr [1]")
}

// A leader that is unaware that a follower has been fenced must not be able to add it to the ISR.
func TestKAFKA13916FencedReplicaJoins(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	l.mustAlter(1, 2)
	epoch := l.image().TopicByName("t").Partition(0).PartitionEpoch
	l.fence(3)
	if got := l.image().TopicByName("t").Partition(0).PartitionEpoch; got != epoch {
		t.Fatal("fencing changed the partition, so the request would fail on its epoch alone")
	}
	if _, code := l.alterISR([]int32{1, 2, 3}); code != wire.IneligibleReplica {
		t.Fatalf("a fenced follower: %s", code.Name())
	}
	l.fence(2)
	l.fence(1)
	l.mustBe("all replicas down", "leader -1 epoch 1 isr [] elr [1] last [1]")
}

// A follower restarts with an empty disk while its leader's AlterPartition request is in flight. The request contains
// the old broker epoch and must be rejected.
func TestKAFKA14139EmptyDiskJoins(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	l.mustAlter(1, 2)
	seen := l.epochs[3]
	l.restart(3, false)
	l.unfence(3)
	stale := func(_ *wire.AlterPartitionRequest, p *partitionRequest) {
		p.NewIsrWithEpochs[2].BrokerEpoch = seen
	}
	if _, code := l.alterISR([]int32{1, 2, 3}, stale); code != wire.IneligibleReplica {
		t.Fatalf("an empty follower: %s", code.Name())
	}
	l.mustBe("not in the ISR", "leader 1 epoch 0 isr [1 2]")
	l.mustAlter(1, 2, 3) // succeeds once the follower has caught up with its new broker epoch
}

// A broker in controlled shutdown has left all ISRs and must not rejoin any, because the leader would wait for it.
func TestKIP841ShuttingDownReplicaJoins(t *testing.T) {
	l := newPartitionFixture(t, []int32{2, 1, 3})
	l.heartbeat(2, l.epochs[2], func(r *wire.BrokerHeartbeatRequest) { r.WantShutDown = true })
	l.mustBe("shutting down", "leader 1 epoch 1 isr [1 3]")
	if _, code := l.alterISR([]int32{1, 3, 2}); code != wire.IneligibleReplica {
		t.Fatalf("%s", code.Name())
	}
}

// After an unclean election, the metadata shows that the leader may lack records until it reports the end of its
// recovery.
func TestKAFKA13587RecoveryIsKnown(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2})
	l.fence(2)
	l.fence(1)
	l.unfence(2)
	if code := l.elect(electUnclean, "t", 0); code != wire.None {
		t.Fatal(code.Name())
	}
	l.mustBe("unclean", "leader 2 epoch 2 isr [2] recovering")
	l.fence(2)
	l.unfence(2)
	l.mustBe("after another election", "leader 2 epoch 4 isr [2] recovering")
	l.mustAlter(2)
	l.mustBe("recovered", "leader 2 epoch 4 isr [2]")
}

// A leader that missed the response retries its ISR change. The change must not be applied twice, and the leader must
// learn that its state is stale.
func TestKAFKA13091ChangeIsSentAgain(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	var lost wire.AlterPartitionRequest
	if _, code := l.alterISR([]int32{1, 2}, func(r *wire.AlterPartitionRequest, p *partitionRequest) {
		r.Topics = []wire.AlterPartitionRequestTopicData{{TopicId: l.image().TopicByName("t").ID, Partitions: []partitionRequest{*p}}}
		lost = *r
	}); code != wire.None {
		t.Fatal(code.Name())
	}
	end := l.log.End()
	resp, err := l.c.AlterPartition(Caller{Version: 3}, &lost)
	if err != nil {
		t.Fatal(err)
	}
	if code := resp.Topics[0].Partitions[0].ErrorCode; code != wire.InvalidUpdateVersion {
		t.Fatalf("the repeated request: got %s, want INVALID_UPDATE_VERSION", code.Name())
	}
	if l.log.End() != end {
		t.Fatalf("the log ends at %d, want %d", l.log.End(), end)
	}
}

// A leader that was paused and replaced must not be able to restore its old ISR.
func TestZombieLeader(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3})
	zombie := func(r *wire.AlterPartitionRequest, p *partitionRequest) {
		r.BrokerId, r.BrokerEpoch, p.LeaderEpoch = 1, l.epochs[1], 0
	}
	l.fence(1)
	if _, code := l.alterISR([]int32{1}, zombie); code != wire.FencedLeaderEpoch {
		t.Errorf("while it is fenced: %s", code.Name())
	}
	l.unfence(1)
	if _, code := l.alterISR([]int32{1}, zombie); code != wire.FencedLeaderEpoch {
		t.Errorf("after unfencing: %s", code.Name())
	}
	old := l.epochs[1]
	l.restart(1, true)
	if _, code := l.alterISR([]int32{1}, zombie, func(r *wire.AlterPartitionRequest, _ *partitionRequest) {
		r.BrokerEpoch = old
	}); code != wire.StaleBrokerEpoch {
		t.Errorf("after a new process registered: %s", code.Name())
	}
	l.mustBe("nothing changed", "leader 2 epoch 1 isr [2 3]")
}
