package replica

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestISRsAreLoggedByBroker(t *testing.T) {
	id := wire.UUID{1}
	records := []wire.Record{&wire.TopicRecord{Name: "orders", TopicId: id}}
	const partitions = 20
	for i := range int32(partitions) {
		records = append(records, &wire.PartitionRecord{
			PartitionId: i, TopicId: id, Replicas: []int32{1, 2, 3}, Isr: []int32{1, 2, 3}, Leader: 1,
		})
	}
	image, _, err := metadata.Empty().Apply(records, partitions, 1)
	if err != nil {
		t.Fatal(err)
	}
	change := func(leader int32, isr ...int32) string {
		t.Helper()
		var changes []wire.Record
		for i := range int32(partitions) {
			r := &wire.PartitionChangeRecord{}
			r.SetDefaults()
			r.PartitionId, r.TopicId, r.Isr, r.Leader = i, id, isr, leader
			changes = append(changes, r)
		}
		next, delta, err := image.Apply(changes, image.EndOffset()+partitions, 1)
		if err != nil {
			t.Fatal(err)
		}
		image = next
		var out bytes.Buffer
		replicaChangesOf(image, delta, 1, true).log(slog.New(slog.NewTextHandler(&out, nil)))
		return out.String()
	}
	broker := func(change wire.Record) {
		t.Helper()
		if image, _, err = image.Apply([]wire.Record{change}, image.EndOffset()+1, 1); err != nil {
			t.Fatal(err)
		}
	}
	broker(&wire.RegisterBrokerRecord{BrokerId: 1})
	broker(&wire.RegisterBrokerRecord{BrokerId: 2})
	for _, c := range []struct {
		got, want string
	}{
		{change(1, 1, 2), `msg="Shrinking ISR" removedBroker=3 count=20 partitions="orders-0, orders-1, orders-2, orders-3, orders-4, …"`},
		{change(1, 1, 2, 3), `msg="Expanding ISR" addedBroker=3 count=20`},
		{change(metadata.NoLeader, 1), `msg="Partitions are offline`},
	} {
		if strings.Count(c.got, "\n") != 1 || !strings.Contains(c.got, c.want) {
			t.Errorf("%s, want %s", c.got, c.want)
		}
	}
	// Leaderless partitions are not logged when all brokers are stopped.
	change(1, 1)
	broker(&wire.BrokerRegistrationChangeRecord{BrokerId: 1, InControlledShutdown: 1})
	broker(&wire.FenceBrokerRecord{Id: 2})
	if got := change(metadata.NoLeader, 1); got != "" {
		t.Errorf("while the last broker stops: %s", got)
	}
}
