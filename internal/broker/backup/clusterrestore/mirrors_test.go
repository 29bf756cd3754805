package clusterrestore

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRestoreDropsMirrorsAndStopsTheirTopics(t *testing.T) {
	copied := metadata.NewMirrorPartition(0)
	copied.RestartOffset = 500
	plan, image := mustPlan(t, testBackup(t, &wire.MirrorRecord{Name: "old"}, &wire.ProducerIdJumpRecord{Floor: 4000, Skipped: 3000},
		metadata.MirrorTopic{ID: ordersID, Mirror: "old", State: metadata.Mirroring}.Record(), copied.Record(ordersID, 0),
		metadata.MirrorTopic{ID: wire.UUID{2}, Mirror: "old", State: metadata.MirrorReversing}.Record()), Options{Brokers: []int32{1}})
	topic, _ := image.MirrorTopic(ordersID)
	p, _ := image.MirrorPartition(ordersID, 0)
	want(t, "mirrors", image.MirrorCount(), "0")
	want(t, "orders", []any{topic.State, topic.Failover, p.StoppingEpoch, p.RestartOffset}, "[STOPPING true 15 0]")
	want(t, "payments", image.MirrorState("payments"), "NONE")
	want(t, "skipped producer IDs", image.ProducerIDJump().Skipped, "3000")
	wantWarnings(t, plan, "Mirror old is not restored")
}
