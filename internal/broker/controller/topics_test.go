package controller

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestTopicNameCollision compares collidingTopic with a brute-force check: names that differ only in dots and underscores
// collide.
func TestTopicNameCollision(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.StringMatching(`[a._]{1,6}`)
		var records []wire.Record
		taken := map[string]bool{}
		for i, n := range rapid.SliceOfDistinct(name, rapid.ID[string]).Draw(t, "topics") {
			taken[n] = true
			records = append(records, &wire.TopicRecord{Name: n, TopicId: wire.UUID{byte(i), 1}})
		}
		image, _, err := metadata.Empty().Apply(records, 1, 1)
		if err != nil {
			t.Fatal(err)
		}
		requested := name.Draw(t, "name")
		want := false
		for n := range taken {
			want = want || metricName(n) == metricName(requested)
		}
		got := collidingTopic(image, "", requested)
		if (got != "") != want {
			t.Fatalf("%q among %v: got %q, want a collision: %t", requested, taken, got, want)
		}
		if want && !taken[got] {
			t.Fatalf("%q among %v: got %q, which does not exist", requested, taken, got)
		}
		if want && metricName(got) != metricName(requested) {
			t.Fatalf("%q among %v: got %q, which has another metric name", requested, taken, got)
		}
	})
}

// A name that consists only of dots and underscores has 2^249 variants, so the search must only follow prefixes of
// existing topics.
func TestTopicNameCollisionCheckIsFast(t *testing.T) {
	image, _, err := metadata.Empty().Apply([]wire.Record{
		&wire.TopicRecord{Name: strings.Repeat("_", 249), TopicId: wire.UUID{1}},
		&wire.TopicRecord{Name: strings.Repeat(".", 248), TopicId: wire.UUID{2}},
	}, 1, 1)
	if err != nil {
		t.Fatal(err)
	}
	if got := collidingTopic(image, "", strings.Repeat("._", 124)+"_"); got != strings.Repeat("_", 249) {
		t.Errorf("got %q", got)
	}
}

// All topics of a request and their configs are written in one batch, in the same order as in Kafka.
func TestTopicsOfOneBatch(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	before := len(f.log.Batches())
	_, err := f.c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{Topics: []newTopic{
		{Name: "a", NumPartitions: 2, ReplicationFactor: 1, Configs: topicConfigs("segment.ms", "100", "min.insync.replicas", "2")},
		{Name: "bad name", NumPartitions: 1, ReplicationFactor: 1},
		{Name: "b", NumPartitions: 1, ReplicationFactor: 1},
	}})
	if err != nil {
		t.Fatal(err)
	}
	batches := f.log.Batches()
	if len(batches) != before+1 {
		t.Fatalf("%d batches", len(batches)-before)
	}
	var kinds []string
	for _, stored := range batches[before] {
		r, _, err := wire.DecodeMetadataRecord(stored.Value)
		if err != nil {
			t.Fatal(err)
		}
		kinds = append(kinds, strings.TrimSuffix(strings.TrimPrefix(fmt.Sprintf("%T", r), "*wire."), "Record"))
	}
	want := "Topic Config Config Partition Partition Topic Partition"
	if got := strings.Join(kinds, " "); got != want {
		t.Errorf("records %s, want %s", got, want)
	}
	f.check()
}

// Deleting a topic removes its configs and frees its name.
func TestDeletedTopicLeavesNothing(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	first := f.create("t", 1, 1, "retention.ms", "5")
	if _, err := f.c.DeleteTopics(Caller{Version: 5}, &wire.DeleteTopicsRequest{TopicNames: []string{"t"}}); err != nil {
		t.Fatal(err)
	}
	image := f.image()
	if got := image.TopicCount(); got != 0 {
		t.Fatalf("%d topics are left, want 0", got)
	}
	if got := image.PartitionCount(); got != 0 {
		t.Fatalf("%d partitions are left, want 0", got)
	}
	if got := image.Config(metadata.TopicResource, "t"); got != nil {
		t.Fatalf("the settings %v are left", got)
	}
	second := f.create("t", 1, 1)
	if second.ID == first.ID || f.image().Config(metadata.TopicResource, "t") != nil {
		t.Fatal("the new topic inherited state from the deleted topic")
	}
	f.check()
}

func TestDeletionDisabled(t *testing.T) {
	f := newFixture(t, "delete.topic.enable=false")
	f.start(1)
	topic := f.create("t", 1, 1)
	for version, want := range map[int16]wire.ErrorCode{
		1: wire.InvalidRequest, 2: wire.InvalidRequest, 3: wire.TopicDeletionDisabled, 6: wire.TopicDeletionDisabled,
	} {
		resp, err := f.c.DeleteTopics(Caller{Version: version}, &wire.DeleteTopicsRequest{
			TopicNames: []string{"t"}, Topics: []wire.DeleteTopicsRequestDeleteTopicState{{TopicId: topic.ID}},
		})
		if err != nil {
			t.Errorf("version %d: %v", version, err)
		} else if len(resp.Responses) != 1 {
			t.Errorf("version %d: got %d responses, want 1", version, len(resp.Responses))
		} else if code := resp.Responses[0].ErrorCode; code != want {
			t.Errorf("version %d: got %s, want %s", version, code.Name(), want.Name())
		}
	}
	if f.image().TopicByName("t") == nil {
		t.Error("the topic was deleted")
	}
}

func TestDeleteByNameAndIDOfTheSameTopic(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	topic, name := f.create("t", 1, 1), "t"
	resp, err := f.c.DeleteTopics(Caller{Version: 6}, &wire.DeleteTopicsRequest{
		Topics: []wire.DeleteTopicsRequestDeleteTopicState{{TopicId: topic.ID}, {Name: &name}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(resp.Responses) != 2 {
		t.Fatalf("got %d responses, want 2", len(resp.Responses))
	}
	if f.image().TopicByName("t") == nil {
		t.Fatal("the topic was deleted")
	}
	for _, r := range resp.Responses {
		if r.ErrorCode != wire.InvalidRequest {
			t.Errorf("%v", r.ErrorCode)
		}
	}
}

// Requests that are exactly at the size limits succeed.
func TestLargestRequests(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	f.create("t", 9_999, 1)
	resp, err := f.c.CreatePartitions(Caller{}, &wire.CreatePartitionsRequest{
		Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: "t", Count: 19_999}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if resp.Results[0].ErrorCode != wire.None {
		t.Fatalf("got %s, want NONE", describe(resp))
	}
	if got := f.image().PartitionCount(); got != 19_999 {
		t.Fatalf("got %d partitions, want 19999", got)
	}
	var req wire.AlterConfigsRequest
	for i := range maxRecords + 1 {
		value := "v"
		req.Resources = append(req.Resources, wire.AlterConfigsRequestAlterConfigsResource{
			ResourceType: metadata.GroupResource, ResourceName: fmt.Sprint(i),
			Configs: []wire.AlterConfigsRequestAlterableConfig{{Name: "share.isolation.level", Value: &value}},
		})
		value = "read_committed"
	}
	end := f.log.End()
	altered, err := f.c.AlterConfigs(Caller{}, &req)
	if err != nil {
		t.Fatal(err)
	}
	if len(altered.Responses) != len(req.Resources) {
		t.Fatalf("got %d responses, want %d", len(altered.Responses), len(req.Resources))
	}
	if f.log.End() != end {
		t.Fatalf("the log ends at %d, want %d", f.log.End(), end)
	}
	for _, r := range altered.Responses {
		if r.ErrorCode != wire.PolicyViolation {
			t.Fatalf("%v %s", r.ErrorCode.Name(), optional(r.ErrorMessage))
		}
	}
}

func TestReassignmentsAreListed(t *testing.T) {
	f := newFixture(t)
	f.start(2)
	moving := f.create("moving", 3, 1)
	f.create("still", 3, 1)
	_, err := decide(f.c, func(d *decision) (int, error) {
		r := &wire.PartitionChangeRecord{}
		r.SetDefaults()
		r.TopicId, r.PartitionId = moving.ID, 1
		r.Replicas, r.AddingReplicas, r.RemovingReplicas = []int32{2, 1}, []int32{2}, []int32{1}
		r.Directories = []wire.UUID{{2, 2}, {2, 1}}
		d.add(r)
		return 0, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	type topics = wire.ListPartitionReassignmentsRequestListPartitionReassignmentsTopics
	for name, c := range map[string]struct {
		requested []topics
		want      int
	}{
		"all":        {nil, 1},
		"none":       {[]topics{}, 0},
		"that one":   {[]topics{{Name: "moving", PartitionIndexes: []int32{0, 1, 9}}}, 1},
		"others":     {[]topics{{Name: "moving", PartitionIndexes: []int32{0, 2}}, {Name: "still", PartitionIndexes: []int32{0}}}, 0},
		"of nowhere": {[]topics{{Name: "nope", PartitionIndexes: []int32{0}}}, 0},
	} {
		resp, err := f.c.ListPartitionReassignments(Caller{}, &wire.ListPartitionReassignmentsRequest{Topics: c.requested})
		if err != nil || len(resp.Topics) != c.want {
			t.Errorf("%s: %+v, %v", name, resp, err)
			continue
		}
		for _, topic := range resp.Topics {
			p := topic.Partitions[0]
			if topic.Name != "moving" {
				t.Errorf("%s: got the topic %q, want moving", name, topic.Name)
			} else if len(topic.Partitions) != 1 || p.PartitionIndex != 1 {
				t.Errorf("%s: got %+v, want only partition 1", name, topic.Partitions)
			} else if p.AddingReplicas[0] != 2 {
				t.Errorf("%s: adding %v, want 2 first", name, p.AddingReplicas)
			} else if p.RemovingReplicas[0] != 1 {
				t.Errorf("%s: removing %v, want 1 first", name, p.RemovingReplicas)
			}
		}
	}
}

func TestAutoTopic(t *testing.T) {
	own := load(t)
	kafkas := load(t, "offsets.topic.replication.factor=3", "offsets.topic.num.partitions=7", "num.partitions=4",
		"default.replication.factor=2")
	for _, c := range []struct {
		name                 string
		static               *config.Static
		partitions, replicas int
		configs              string
	}{
		{"t", own, -1, -1, ""},
		{"t", kafkas, 4, 2, ""},
		{metadata.OffsetsTopic, own, 50, 1, "compression.type=producer cleanup.policy=compact segment.bytes=104857600"},
		{metadata.OffsetsTopic, kafkas, 7, 3, "compression.type=producer cleanup.policy=compact segment.bytes=104857600"},
		{metadata.TransactionTopic, own, 50, 1,
			"unclean.leader.election.enable=false compression.type=uncompressed cleanup.policy=compact min.insync.replicas=1 " +
				"segment.bytes=104857600"},
		{metadata.ShareStateTopic, own, 50, 1,
			"cleanup.policy=delete compression.type=producer segment.bytes=104857600 min.insync.replicas=1 retention.ms=-1"},
	} {
		topic := AutoTopic(c.name, c.static)
		var configs []string
		for _, kv := range topic.Configs {
			configs = append(configs, kv.Name+"="+*kv.Value)
		}
		if topic.Name != c.name {
			t.Errorf("the name is %q, want %q", topic.Name, c.name)
		}
		if int(topic.NumPartitions) != c.partitions {
			t.Errorf("%s has %d partitions, want %d", c.name, int(topic.NumPartitions), c.partitions)
		}
		if int(topic.ReplicationFactor) != c.replicas {
			t.Errorf("%s has %d replicas, want %d", c.name, int(topic.ReplicationFactor), c.replicas)
		}
		if got := strings.Join(configs, " "); got != c.configs {
			t.Errorf("%s has the settings %q, want %q", c.name, got, c.configs)
		}
		if c.static != own {
			continue
		}
		f := newFixture(t)
		f.start(1)
		resp, err := f.c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{Topics: []newTopic{topic}})
		if err != nil || resp.Topics[0].ErrorCode != wire.None {
			t.Errorf("%s cannot be created: %s, %v", c.name, describe(resp), err)
		}
	}
}

func load(t *testing.T, settings ...string) *config.Static {
	t.Helper()
	static, err := config.Load(config.Standalone(), settings)
	if err != nil {
		t.Fatal(err)
	}
	return static
}

// A topic is rejected if the directory name of its last partition would exceed the file system limit.
func TestOverlongDirectoryNameIsRejected(t *testing.T) {
	long := strings.Repeat("x", 249)
	if f := checkPartitionNames(long, 100_000); f != nil {
		t.Errorf("100,000 partitions: %s", *f.text)
	}
	if f := checkPartitionNames(long, 100_001); f == nil || f.code != wire.InvalidPartitions {
		t.Errorf("100,001 partitions: %+v", f)
	}
	if f := checkPartitionNames(long[:248], 100_001); f != nil {
		t.Errorf("a shorter name: %s", *f.text)
	}
}

func metricName(topic string) string { return strings.ReplaceAll(topic, ".", "_") }
