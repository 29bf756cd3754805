package manage_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/records"
)

func TestTopicLifecycle(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 2)
	f.fill("orders", 2, 20)
	f.rejected(errorOf(f.operation().CreateTopic(resources.NewTopic{Name: "orders"})), 409, "TOPIC_ALREADY_EXISTS")
	for field, in := range map[string]resources.NewTopic{
		"name":                   {Name: "a b"},
		"partitions":             {Name: "x", Partitions: -7},
		"replicationFactor":      {Name: "x", ReplicationFactor: -7},
		"configs.retention.ms":   {Name: "x", Configs: map[string]string{"retention.ms": "soon"}},
		"configs.cleanup.policy": {Name: "x", Configs: map[string]string{"cleanup.policy": "burn"}},
	} {
		if p := f.rejected(errorOf(f.operation().CreateTopic(in)), 400, "INVALID_REQUEST"); p.Field != field {
			t.Errorf("field %q, not %q", p.Field, field)
		}
	}
	dry, err := f.dryRun().CreateTopic(resources.NewTopic{
		Name: "x.y", Partitions: 1, ReplicationFactor: 1, Configs: map[string]string{"min.insync.replicas": "2", "retention.ms": "1000"},
	})
	f.check(err)
	if !dry.DryRun {
		t.Error("the result is not marked as a dry run")
	}
	if len(dry.Warnings) != 2 {
		t.Errorf("got warnings %q, want 2", dry.Warnings)
	}
	if want := "--config min.insync.replicas=2 --config retention.ms=1000"; !strings.Contains(dry.Command, want) {
		t.Errorf("got command %q, want %q in it", dry.Command, want)
	}
	f.failsWith(errorOf(f.Topic("x.y")), "UNKNOWN_TOPIC_OR_PARTITION")

	change, err := f.operation().ChangeTopicConfigs("orders", manage.ConfigChange{Set: map[string]string{"retention.ms": "1000"}})
	f.check(err)
	if !strings.HasPrefix(change.Command, "brolga topic alter orders --set retention.ms=1000 --yes") {
		t.Errorf("command %s", change.Command)
	}
	list, err := f.TopicConfigs("orders")
	f.check(err)
	configs := list.Configs
	i := slices.IndexFunc(configs, func(c manage.Config) bool { return c.Name == "retention.ms" })
	if i < 0 {
		t.Errorf("retention.ms is not among %+v", configs)
	} else if c := configs[i]; *c.Value != "1000" {
		t.Errorf("retention.ms: got value %q, want 1000", *c.Value)
	} else if c.Source != "topic" {
		t.Errorf("retention.ms: got source %q, want topic", c.Source)
	} else if c.Doc == "" {
		t.Error("retention.ms has no documentation")
	} else if c.Unit != "ms" {
		t.Errorf("retention.ms: got unit %q, want ms", c.Unit)
	}
	f.rejected(errorOf(f.operation().ChangeTopicConfigs("orders", manage.ConfigChange{})), 400, "INVALID_REQUEST")
	contradiction := manage.ConfigChange{Set: map[string]string{"a": "1"}, Unset: []string{"a"}}
	f.rejected(errorOf(f.operation().ChangeTopicConfigs("orders", contradiction)), 400, "INVALID_REQUEST")

	f.rejected(errorOf(f.operation().AddPartitions("orders", manage.AddPartitions{Total: 2})), 400, "INVALID_REQUEST")
	f.check(errorOf(f.operation().AddPartitions("orders", manage.AddPartitions{Total: 4})))
	if c, err := f.Topic("orders"); err != nil || c.Partitions != 4 {
		t.Errorf("%d partitions, %v", c.Partitions, err)
	}

	bulk, err := f.DeleteTopics([]string{"orders", "unknown"}, false)
	f.check(err)
	if want := "1 topic was deleted. 1 topic failed."; bulk.Message != want {
		t.Errorf("got message %q, want %q", bulk.Message, want)
	}
	if !bulk.Results[0].OK {
		t.Errorf("deleting orders failed: %+v", bulk.Results[0])
	}
	if bulk.Results[1].OK {
		t.Error("deleting an unknown topic succeeded")
	}
	if left, err := f.Topics(); err != nil || len(left) != 0 {
		t.Errorf("left: %+v, %v", left, err)
	}
}

func TestDeleteRecords(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 2)
	f.fill("t", 2, 40)
	starts := func() string {
		var all []jsontype.Int64
		topic, err := f.Topic("t")
		f.check(err)
		for _, p := range topic.PartitionList {
			all = append(all, p.Start)
		}
		return fmt.Sprint(all)
	}
	dry, err := f.dryRun().DeleteRecords("t", manage.DeleteRecords{Offsets: []manage.BeforeOffset{{Partition: 1, Offset: 5}}})
	f.check(err)
	if want := "5 records will"; !strings.Contains(dry.Message, want) {
		t.Errorf("got message %q, want %q in it", dry.Message, want)
	}
	if want := "--before-offset 5"; !strings.Contains(dry.Command, want) {
		t.Errorf("got command %q, want %q in it", dry.Command, want)
	}
	if got := starts(); got != "[0 0]" {
		t.Errorf("got start offsets %s after a dry run, want [0 0]", got)
	}
	f.check(errorOf(f.operation().DeleteRecords("t", manage.DeleteRecords{Offsets: []manage.BeforeOffset{{Partition: 1, Offset: 5}}})))
	if got := starts(); got != "[0 5]" {
		t.Errorf("starts %s", got)
	}
	at := jsontype.Int64(1_700_000_020_000)
	f.check(errorOf(f.operation().DeleteRecords("t", manage.DeleteRecords{Timestamp: &at})))
	if got := starts(); got != "[10 10]" {
		t.Errorf("starts %s", got)
	}
	for _, in := range []manage.DeleteRecords{
		{}, {All: true, Timestamp: &at}, {Offsets: []manage.BeforeOffset{{Partition: 0, Offset: 99}}}, {All: true, Partitions: []int32{5}},
	} {
		f.rejected(errorOf(f.operation().DeleteRecords("t", in)), 400, "INVALID_REQUEST")
	}
	purged, err := f.DeleteRecords("t", manage.DeleteRecords{All: true})
	f.check(err)
	if got := starts(); got != "[20 20]" || len(purged.Partitions) != 2 {
		t.Errorf("starts %s", got)
	}
}

func TestChangesOfTheSchemasTopicAreWarnedAbout(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic(records.SchemasTopic, 1)
	f.topic("orders", 1)
	f.DryRun = true
	for _, topic := range []string{records.SchemasTopic, "orders"} {
		expect := func(done jsontype.Done, err error) {
			t.Helper()
			if err != nil || strings.Contains(fmt.Sprint(done.Warnings), "schema registry") != (topic == records.SchemasTopic) {
				t.Errorf("%s: got %+v, %v", topic, done, err)
			}
		}
		expect(f.ChangeTopicConfigs(topic, manage.ConfigChange{Set: map[string]string{"cleanup.policy": "delete"}}))
		expect(f.AddPartitions(topic, 2))
		purged, err := f.DeleteRecords(topic, manage.DeleteRecords{All: true})
		expect(purged.Done, err)
		deleted, err := f.DeleteTopics([]string{topic}, false)
		expect(deleted.Done, err)
	}
}
