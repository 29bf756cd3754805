package sampler

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// No transaction is reported as hanging while a coordinator is unavailable.
func TestUnavailableCoordinatorsCauseNoHangingTransactions(t *testing.T) {
	now := time.Now()
	o := openProducer{HangingTransaction{clusterinfo.TopicPartition{Topic: "t", Partition: 0}, 7, 1, 5, -1}, 0}
	before := &Transactions{hangingSince: map[HangingTransaction]time.Time{o.HangingTransaction: now.Add(-time.Hour)}}
	for name, c := range map[string]struct {
		missing error
		sure    bool
		want    int
	}{
		"all respond":       {nil, true, 1},
		"one fails":         {kgo.ErrClientClosed, true, 0},
		"offline partition": {nil, false, 0},
	} {
		part := &Transactions{At: now, hangingSince: map[HangingTransaction]time.Time{}, Missing: c.missing}
		part.combine(nil, before, []openProducer{o}, c.sure)
		if len(part.Open) != c.want {
			t.Errorf("%s: %d open", name, len(part.Open))
		}
	}
	// The same producer's transaction in another partition does not account for it.
	part := &Transactions{At: now, hangingSince: map[HangingTransaction]time.Time{}}
	known := &Transaction{
		ID: "x", State: Ongoing, Producer: 7, Epoch: 1,
		Partitions: []TransactionPartition{{TopicPartition: clusterinfo.TopicPartition{Topic: "t", Partition: 1}, From: -1}},
	}
	part.combine([]*Transaction{known}, before, []openProducer{o,
		{HangingTransaction{clusterinfo.TopicPartition{Topic: "t", Partition: 1}, 7, 1, 9, 0}, 0}}, true)
	s := part.Get(7)
	if s == nil {
		t.Fatalf("producer 7 is not among the open transactions %+v", part.Open)
	}
	if len(s.Partitions) != 2 {
		t.Fatalf("got partitions %+v, want 2", s.Partitions)
	}
	if s.Partitions[0].Hanging == nil {
		t.Error("the partition that the coordinator does not know is not hanging")
	}
	if h := s.Partitions[1].Hanging; h != nil {
		t.Errorf("the partition that the coordinator knows is hanging: %+v", h)
	}
	if got := s.Partitions[1].From; got != 9 {
		t.Errorf("the known partition is open from offset %d, want 9", got)
	}
}
