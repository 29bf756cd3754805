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
	if s := part.Get(7); s == nil || len(s.Partitions) != 2 || s.Partitions[0].Hanging == nil || s.Partitions[1].Hanging != nil ||
		s.Partitions[1].From != 9 {
		t.Errorf("open %+v", part.Open)
	}
}
