package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestUncleanElectionRanking(t *testing.T) {
	log := func(epoch int32, end int64) *uncleanCandidate {
		return &uncleanCandidate{reported: true, log: logEndReport{lastEpoch: epoch, end: end}}
	}
	for name, c := range map[string]struct{ better, worse *uncleanCandidate }{
		"epoch before end offset":    {log(3, 10), log(2, 500)},
		"end offset within an epoch": {log(3, 11), log(3, 10)},
		"records over none":          {log(0, 1), log(-1, 0)},
		"emptied by retention":       {log(-1, 500), log(2, 10)},
		"empty over unreadable":      {log(-1, 0), log(-1, -1)},
		"records over unknown":       {log(0, 1), &uncleanCandidate{}},
		"unknown over empty":         {&uncleanCandidate{}, log(-1, 0)},
	} {
		if !c.better.outranks(c.worse) {
			t.Errorf("%s: %v does not rank above %v", name, c.better, c.worse)
		}
		if c.worse.outranks(c.better) {
			t.Errorf("%s: %v ranks above %v", name, c.worse, c.better)
		}
		if c.better.outranks(c.better) {
			t.Errorf("%s: %v ranks above itself", name, c.better)
		}
	}
}

func TestReportLogEndsKeepsOnlyCurrentReports(t *testing.T) {
	f := newFixture(t)
	epochs := f.start(3)
	topic := f.create("t", 1, 2)
	replicas := topic.Partition(0).Replicas
	report := func(broker int32, epoch int64, ends ...wire.LogEnd) wire.ErrorCode {
		resp, err := f.c.ReportLogEnds(Caller{}, &wire.ReportLogEndsRequest{BrokerId: broker, BrokerEpoch: epoch, Partitions: ends})
		if err != nil {
			t.Fatal(err)
		}
		return resp.ErrorCode
	}
	stored := func() int {
		n, _ := decide(f.c, func(d *decision) (int, error) { return len(d.uncleanElections), nil })
		return n
	}
	me, other := replicas[0], 6-replicas[0]-replicas[1]
	report(me, epochs[me], wire.LogEnd{TopicId: topic.ID}) // ignored, because the partition has a leader
	for _, id := range replicas {
		f.heartbeat(id, epochs[id], func(r *wire.BrokerHeartbeatRequest) { r.WantFence = true })
	}
	current := wire.LogEnd{TopicId: topic.ID, CurrentLeaderEpoch: f.image().TopicByName("t").Partition(0).LeaderEpoch}
	report(me, epochs[me], wire.LogEnd{TopicId: topic.ID}, wire.LogEnd{TopicId: topic.ID, Partition: -1}, wire.LogEnd{})
	report(other, epochs[other], current)
	stale, large := report(me, epochs[me]-1, current), report(me, epochs[me], make([]wire.LogEnd, wire.MaxLogEnds+1)...)
	if stale != wire.StaleBrokerEpoch {
		t.Fatalf("a stale report: got %s, want STALE_BROKER_EPOCH", stale.Name())
	}
	if large != wire.InvalidRequest {
		t.Fatalf("a large report: got %s, want INVALID_REQUEST", large.Name())
	}
	if got := stored(); got != 0 {
		t.Fatalf("%d partitions are stored, want 0", got)
	}
	if report(me, epochs[me], current); stored() != 1 {
		t.Error("a current report was not stored")
	}
}

// The preferred replica is empty. The other replica's broker never reports its log end, and is elected after the wait.
func TestUncleanElectionPrefersAnUnknownLogToAnEmptyOne(t *testing.T) {
	f := newFixture(t)
	epochs := f.start(2)
	topic := f.create("t", 1, 2)
	empty, silent := topic.Partition(0).Replicas[0], topic.Partition(0).Replicas[1]
	for _, id := range []int32{silent, empty} {
		f.heartbeat(id, epochs[id], func(r *wire.BrokerHeartbeatRequest) { r.WantShutDown, r.WantFence = true, true })
	}
	req := registration(empty, 2)
	req.LogDirs = []wire.UUID{{3, 3}}
	epoch := f.register(req)
	f.heartbeat(empty, epoch)
	f.heartbeat(silent, f.register(registration(silent, 2)))
	assign := &wire.AssignReplicasToDirsRequest{BrokerId: empty, BrokerEpoch: epoch}
	assign.Directories = []wire.AssignReplicasToDirsRequestDirectoryData{{
		Id: req.LogDirs[0], Topics: []wire.AssignReplicasToDirsRequestTopicData{{
			TopicId: topic.ID, Partitions: []wire.AssignReplicasToDirsRequestPartitionData{{}},
		}},
	}}
	if _, err := f.c.AssignReplicasToDirs(Caller{}, assign); err != nil {
		t.Fatal(err)
	}
	end := wire.LogEnd{TopicId: topic.ID, CurrentLeaderEpoch: f.image().TopicByName("t").Partition(0).LeaderEpoch, LastEpoch: -1}
	report := &wire.ReportLogEndsRequest{BrokerId: empty, BrokerEpoch: epoch, Partitions: []wire.LogEnd{end}}
	if _, err := f.c.ReportLogEnds(Caller{}, report); err != nil {
		t.Fatal(err)
	}
	if resp, err := f.c.tryElections(&wire.ElectLeadersRequest{ElectionType: electUnclean}, true); resp == nil {
		t.Fatalf("the election waits: %v", err)
	}
	if p := f.image().TopicByName("t").Partition(0); p.Leader != silent {
		t.Errorf("got %s, want leader %d", partitionState(p), silent)
	}
}
