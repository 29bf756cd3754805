package clusterrestore

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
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

// standbyBackup returns a backup in which orders and payments are in the given state, and the mirror has recorded groups.
func standbyBackup(t *testing.T, state metadata.MirrorState) *catalog.Descriptor {
	queue := func(name, configs string) wire.Record {
		return setting(metadata.MirrorResource, "east", name, fmt.Sprintf(`{"configs":{%s},"share":true,"starts":{"%v":[7]}}`, configs, ordersID))
	}
	const protected = "deletion.protection.enable"
	return testBackup(t, &wire.MirrorRecord{Name: "east", Topics: []string{".*"}, Groups: []string{".*"}, ExcludeGroups: []string{"excluded"}},
		metadata.MirrorTopic{ID: ordersID, Mirror: "east", State: state, Overrides: protected}.Record(),
		metadata.MirrorTopic{ID: wire.UUID{2}, Mirror: "east", State: state, Overrides: protected}.Record(),
		setting(metadata.TopicResource, "payments", protected, "false"),
		queue("ordered", `"share.delivery.order":"key","share.delivery.count.limit":"7","a.future.config":"1"`),
		setting(metadata.GroupResource, "ordered", "share.delivery.count.limit", "3"),
		setting(metadata.GroupResource, "ordered", "share.auto.offset.reset", "latest"),
		queue("copied", `"errors.deadletterqueue.topic.name":"payments"`),
		queue("secret", `"errors.deadletterqueue.topic.name":"_schemas","share.failed.records":"drop"`),
		queue("excluded", `"share.delivery.order":"key"`),
		setting(metadata.MirrorResource, "east", "readers", `{"configs":{"lag.warning.ms":"5"}}`))
}

func TestRestoreOfAStandbyAppliesWhatAFailoverWould(t *testing.T) {
	plan, image := mustPlan(t, standbyBackup(t, metadata.Mirroring), Options{Brokers: []int32{1}})
	for group, configs := range map[string]string{
		"ordered":  "map[share.auto.offset.reset:earliest share.delivery.count.limit:3 share.delivery.order:key]",
		"copied":   "map[errors.deadletterqueue.topic.name:payments share.auto.offset.reset:earliest]",
		"secret":   "map[share.auto.offset.reset:earliest]",
		"excluded": "map[]",
		"readers":  "map[lag.warning.ms:5]",
	} {
		want(t, group, image.Config(metadata.GroupResource, group), configs)
	}
	want(t, "the protection of orders", image.Config(metadata.TopicResource, "orders")["deletion.protection.enable"], "true")
	want(t, "the protection of payments", image.Config(metadata.TopicResource, "payments")["deletion.protection.enable"], "false")
	wantWarnings(t, plan, "share.auto.offset.reset=earliest", "Group ordered: the source's a.future.config=1 is not applied",
		"Group secret: the source's errors.deadletterqueue.topic.name=_schemas is not applied")
}

func TestRestoreOfAStandbyNamesNoDeadLetterTopicThatItOmits(t *testing.T) {
	_, image := mustPlan(t, standbyBackup(t, metadata.Mirroring), Options{Brokers: []int32{1}, Topics: regexp.MustCompile("^orders$")})
	want(t, "configs", image.Config(metadata.GroupResource, "copied"), "map[share.auto.offset.reset:earliest]")
}

func TestRestoreAfterAFailoverAppliesNothingAgain(t *testing.T) {
	_, image := mustPlan(t, standbyBackup(t, metadata.MirrorStopped), Options{Brokers: []int32{1}})
	want(t, "copied", image.Config(metadata.GroupResource, "copied"), "map[]")
	want(t, "readers", image.Config(metadata.GroupResource, "readers"), "map[]")
	want(t, "orders", image.Config(metadata.TopicResource, "orders"), "map[min.insync.replicas:1]")
}
