package share

import (
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The partition that returned the fewest records is read first in the next fetch, so that none is starved.
func TestPartitionsAreFetchedRoundRobin(t *testing.T) {
	s := &session{byPartition: map[metadata.PartitionID]*sessionEntry{}}
	for i := range int32(4) {
		s.add(testTopic, i)
	}
	for _, c := range []struct {
		got  map[int32]int64
		want []int32
	}{
		{map[int32]int64{0: 100, 1: 100, 2: 50}, []int32{3, 2, 0, 1}},
		{map[int32]int64{2: 100}, []int32{3, 0, 1, 2}}, // partition 3 has no records
		{map[int32]int64{3: 5, 0: 95}, []int32{1, 2, 3, 0}},
	} {
		for _, q := range s.entries {
			q.acquiredCount = c.got[q.Partition]
		}
		s.rotate()
		var order []int32
		for _, q := range s.entries {
			order = append(order, q.Partition)
		}
		if !slices.Equal(order, c.want) {
			t.Errorf("after %v the next fetch reads %v, want %v", c.got, order, c.want)
		}
	}
}

// A session can contain as many partitions as fit into a request, so its cost must be linear in their number.
func TestManyPartitionsInSession(t *testing.T) {
	l := NewLeader(LeaderOptions{
		Runtime: shard.NewRuntime(nil),
		Find:    func(wire.UUID, int32) (Source, error) { return nil, wire.UnknownTopicId },
		Group:   func(string) GroupConfig { return GroupConfig{} }, MaxSessions: 1, MaxBytes: 1,
	})
	defer l.Close()
	group, member := "g", "m"
	cpu := func() time.Duration {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			t.Fatal(err)
		}
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	begin := func(sessions, partitions int) time.Duration {
		topic := wire.ShareFetchRequestFetchTopic{Partitions: make([]wire.ShareFetchRequestFetchPartition, partitions)}
		for i := range topic.Partitions {
			topic.Partitions[i].PartitionIndex = int32(i)
		}
		req := &wire.ShareFetchRequest{
			GroupId: &group, MemberId: &member, MaxRecords: 1, MaxBytes: 1, Topics: []wire.ShareFetchRequestFetchTopic{topic},
		}
		started := cpu()
		for range sessions {
			if got, err := l.Fetch(new(consumer), req, nil); err != nil || len(got.Parts) != partitions {
				t.Fatalf("%v, %d partitions", err, len(got.Parts))
			}
		}
		return cpu() - started
	}
	few, many := begin(100, 500), begin(1, 50_000)
	if os.Getenv("BROLGA_TEST_FULL") != "1" {
		return // the CPU time of a few milliseconds of work varies too much on a loaded machine
	}
	for range 4 {
		few, many = min(few, begin(100, 500)), min(many, begin(1, 50_000))
	}
	t.Logf("%v and %v", few, many)
	if many > 20*few {
		t.Errorf("100 sessions with 500 partitions take %v, one with 50,000 takes %v", few, many)
	}
}

// A fetch can close a session, with or without acknowledgements.
func TestFetchEndsSession(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a, b := w.consumer("a"), w.consumer("b")
		a.epoch = finalEpoch
		if _, err := a.fetch(ackRange{0, 0, accept}); err != wire.ShareSessionNotFound {
			t.Errorf("without a session: %v", err)
		}
		a.epoch, a.wait, b.wait = firstEpoch, time.Second, time.Second
		w.expect(a.poll(), "0-9:1 ")
		group := "g"
		last := &wire.ShareFetchRequest{GroupId: &group, MemberId: &a.id, ShareSessionEpoch: finalEpoch,
			Topics: []wire.ShareFetchRequestFetchTopic{{TopicId: testTopic, Partitions: []wire.ShareFetchRequestFetchPartition{{}}}}}
		if _, err := w.l.Fetch(a, last, func(string) bool { return true }); err != nil {
			t.Errorf("with a session: %v", err)
		}
		w.expect(b.poll(), "0-9:2 ")
	})
}

func TestSessionEndsWhenItOutgrowsItsUsersMemory(t *testing.T) {
	l := NewLeader(LeaderOptions{Runtime: shard.NewRuntime(nil), MaxSessions: 1, Group: func(string) GroupConfig { return GroupConfig{} }})
	defer l.Close()
	accounts := memory.New(memory.Limits{Total: func() int64 { return 4 << 20 }})
	conn := &consumer{w: new(leaderEnv), meter: accounts.Open(memory.Owner{}, nil)}
	req := &wire.ShareFetchRequest{GroupId: new("g"), MemberId: new("m"), IsRenewAck: true}
	var err error
	for ; err == nil && req.ShareSessionEpoch < 100; req.ShareSessionEpoch++ {
		topic := wire.ShareFetchRequestFetchTopic{TopicId: wire.UUID{byte(req.ShareSessionEpoch)}}
		for i := range int32(1000) {
			topic.Partitions = append(topic.Partitions, wire.ShareFetchRequestFetchPartition{PartitionIndex: i})
		}
		req.Topics = []wire.ShareFetchRequestFetchTopic{topic}
		_, err = l.Fetch(conn, req, nil)
	}
	if err != wire.ShareSessionLimitReached || req.ShareSessionEpoch != 5 {
		t.Errorf("request %d returned %v", req.ShareSessionEpoch, err)
	}
	u := accounts.Usage()
	if u.Used != 0 {
		t.Errorf("%d bytes are used, want none", u.Used)
	}
	if u.Rejections != 1 {
		t.Errorf("got %d rejections, want 1", u.Rejections)
	}
	if n := l.Counts().Sessions; n != 0 {
		t.Errorf("got %d sessions, want none", n)
	}
}
