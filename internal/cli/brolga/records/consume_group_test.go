package records

import (
	"maps"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/embedded"
)

func TestAMemberCommitsItsPositionInEveryPartition(t *testing.T) {
	t.Parallel()
	c := cluster{T: t, broker: embedded.New(t, embedded.WithTopic("t", 3))}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.broker.BootstrapServers()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)

	// Partition 0 has records to print, partition 1 has only had deleted ones, and partition 2 has never had any.
	c.run("produce t --partition 0", "a\nb\nc", 0, "")
	c.run("produce t --partition 1", "x\ny", 0, "")
	var deleted kadm.Offsets
	deleted.AddOffset("t", 1, 2, -1)
	if _, err := admin.DeleteRecords(t.Context(), deleted); err != nil {
		t.Fatal(err)
	}

	expectOffsets := func(want map[int32]int64) {
		t.Helper()
		offsets, err := admin.FetchOffsets(t.Context(), "g")
		if err != nil {
			t.Fatal(err)
		}
		got := map[int32]int64{}
		offsets.Each(func(o kadm.OffsetResponse) { got[o.Partition] = o.At })
		if !maps.Equal(got, want) {
			t.Errorf("the group's offsets are %v, want %v", got, want)
		}
	}
	c.prints("consume t -g g --follow -n 1", "a\n")
	expectOffsets(map[int32]int64{0: 1, 1: 2, 2: 0})

	c.prints("consume t -g g --follow -n 1", "b\n")
	expectOffsets(map[int32]int64{0: 2, 1: 2, 2: 0})
}
