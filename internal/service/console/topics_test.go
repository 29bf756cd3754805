package console

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestTopicRoutes(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 2)
	w.fill("orders", 2, 20, func(int) string { return "x" })
	if p := w.rejected("POST", "topics", resources.NewTopic{Name: "a b"}, 400, "INVALID_REQUEST"); p.Field != "name" {
		t.Errorf("problem %+v", p)
	}
	get[jsontype.Done](w, "POST", "topics?dryRun=true", resources.NewTopic{Name: "x.y"})
	w.rejected("GET", "topics/x.y", nil, 404, "UNKNOWN_TOPIC_OR_PARTITION")

	get[jsontype.Done](w, "PATCH", "topics/orders/configs", manage.ConfigChange{Set: map[string]string{"retention.ms": "1000"}})
	configs := get[manage.ConfigList](w, "GET", "topics/orders/configs", nil).Configs
	i := slices.IndexFunc(configs, func(c manage.Config) bool { return c.Name == "retention.ms" })
	if i < 0 || *configs[i].Value != "1000" {
		t.Errorf("configs %+v", configs)
	}

	get[jsontype.Done](w, "POST", "topics/orders/clone", view.CloneTopic{Name: "copy"})
	clone := get[manage.Topic](w, "GET", "topics/copy", nil)
	if clone.Partitions != 2 {
		t.Errorf("clone: got %d partitions, want 2", clone.Partitions)
	}
	if clone.ReplicationFactor != 3 {
		t.Errorf("clone: replication factor is %v, want 3", clone.ReplicationFactor)
	}
	if clone.Records != 0 {
		t.Errorf("clone: got %d records, want 0", clone.Records)
	}
	get[jsontype.Done](w, "POST", "topics/orders/partitions", manage.AddPartitions{Total: 4})
	if c := get[manage.Topic](w, "GET", "topics/orders", nil); c.Partitions != 4 {
		t.Errorf("%d partitions", c.Partitions)
	}
	if e := get[view.Elected](w, "POST", "topics/orders/elect-leaders", view.Election{}); len(e.Partitions) != 4 {
		t.Errorf("elected %+v", e)
	}
	get[view.ProducerList](w, "GET", "topics/orders/producers", nil)

	bulk := get[manage.BulkResult](w, "POST", "topics/bulk", view.BulkTopics{Action: view.ActionDelete, Topics: []string{"copy", "nothing"}})
	if !bulk.Results[0].OK || bulk.Results[1].OK {
		t.Errorf("bulk %+v", bulk)
	}
	get[jsontype.Done](w, "DELETE", "topics/orders", nil)
	if page := get[view.TopicPage](w, "GET", "topics", nil); page.Total != 0 {
		t.Errorf("left: %+v", page.Topics)
	}
	events := get[history.EventPage](w, "GET", "events?topic=orders", nil)
	if len(events.Events) < 5 || events.Events[0].Kind == "" {
		t.Errorf("events %+v", events.Events)
	}
}

func TestDeleteRecordsRoutes(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 40, func(int) string { return "x" })
	starts := func() string {
		var all []jsontype.Int64
		for _, p := range get[manage.Topic](w, "GET", "topics/t", nil).PartitionList {
			all = append(all, p.Start)
		}
		return fmt.Sprint(all)
	}
	get[manage.DeletedRecords](w, "POST", "topics/t/delete-records",
		manage.DeleteRecords{Offsets: []manage.BeforeOffset{{Partition: 1, Offset: 5}}})
	if got := starts(); got != "[0 5]" {
		t.Errorf("starts %s", got)
	}
	purged := get[manage.DeletedRecords](w, "POST", "topics/t/purge", nil)
	if got := starts(); got != "[20 20]" || len(purged.Partitions) != 2 {
		t.Errorf("starts %s", got)
	}
}

// clusterWithTopics returns a cluster whose cached metadata contains n topics.
func clusterWithTopics(n int) (*cluster, *clusterinfo.Metadata) {
	m := &clusterinfo.Metadata{Topics: map[string]*clusterinfo.Topic{}, Brokers: []clusterinfo.Broker{{ID: 1, Online: true}}}
	e := &sampler.Ends{Topics: map[string][]sampler.PartitionEnds{}}
	d := &sampler.LogDirs{Sizes: map[clusterinfo.TopicPartition]map[int32]sampler.ReplicaSize{}}
	for i := range n {
		t := &clusterinfo.Topic{Name: fmt.Sprintf("topic-%05d", i), ReplicationFactor: 1}
		for p := range 3 {
			t.Partitions = append(t.Partitions, clusterinfo.Partition{Leader: 1, Replicas: []int32{1}, ISR: []int32{1}})
			e.Topics[t.Name] = append(e.Topics[t.Name], sampler.PartitionEnds{Start: 0, End: int64(i * p), In: float64(i % 17)})
			d.Sizes[clusterinfo.TopicPartition{Topic: t.Name, Partition: int32(p)}] = map[int32]sampler.ReplicaSize{1: {Bytes: int64(i), Lag: 0}}
		}
		m.Topics[t.Name], m.Names = t, append(m.Names, t.Name)
	}
	k := &cluster{
		Manager: manage.NewManager(&sampler.Sampler{
			Ends: &sampler.Poller[sampler.Ends]{}, LogDirs: &sampler.Poller[sampler.LogDirs]{}, Groups: &sampler.Poller[sampler.Groups]{},
			Meta: &sampler.Poller[clusterinfo.Metadata]{}, Now: time.Now, Pool: &connpool.Pool{},
		}, nil),
	}
	k.Probes = &sampler.Poller[healthcheck.Probe]{}
	k.Ends.Newest.Store(e)
	k.LogDirs.Newest.Store(d)
	return k, m
}

func TestTopicRows(t *testing.T) {
	k, m := clusterWithTopics(500)
	rows, total := k.topicRows(m, view.TopicQuery{Search: "topic 49", Sort: "records", Desc: true})
	if total != 500 {
		t.Errorf("got %d topics in all, want 500", total)
	}
	if len(rows) != 15 {
		t.Errorf("got %d matching topics, want 15", len(rows))
	} else if rows[0].Name != "topic-00499" {
		t.Errorf("the first topic is %q, want topic-00499", rows[0].Name)
	}
	for _, sort := range view.TopicSort("").Values() {
		up, _ := k.topicRows(m, view.TopicQuery{Sort: view.TopicSort(sort)})
		down, _ := k.topicRows(m, view.TopicQuery{Sort: view.TopicSort(sort), Desc: true})
		if len(up) != 500 || len(down) != 500 {
			t.Errorf("%s loses rows", sort)
		}
	}
	if rows, _ := k.topicRows(m, view.TopicQuery{Health: "problem"}); len(rows) != 0 {
		t.Errorf("%d topics with problems", len(rows))
	}
}

// TestTenThousandTopicsAreFast verifies the response time of the topic list in a cluster with 10,000 topics.
func TestTenThousandTopicsAreFast(t *testing.T) {
	if os.Getenv("BROLGA_TEST_FULL") != "1" {
		t.Skip("measures elapsed time; runs with BROLGA_TEST_FULL=1")
	}
	k, m := clusterWithTopics(10_000)
	started := time.Now()
	const rounds = 5
	for range rounds {
		rows, _ := k.topicRows(m, view.TopicQuery{Search: "topic", Sort: "bytes", Desc: true})
		if _, err := encode(view.TopicPage{Topics: pageOf(rows, 0, pageSize)}); err != nil {
			t.Fatal(err)
		}
	}
	if took := time.Since(started) / rounds; took > 500*time.Millisecond { // the target is 100 ms, with a margin for busy machines
		t.Errorf("a page takes %v", took)
	} else {
		t.Logf("a page takes %v", took)
	}
}

func BenchmarkTopicPage(b *testing.B) {
	k, m := clusterWithTopics(10_000)
	for b.Loop() {
		rows, _ := k.topicRows(m, view.TopicQuery{Search: "topic", Sort: "bytes", Desc: true})
		if _, err := encode(view.TopicPage{Topics: pageOf(rows, 0, 100)}); err != nil {
			b.Fatal(err)
		}
	}
}

func TestDefaultsThatTheBrokersOmitAreUnknown(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.fake.ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
		resp := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		resp.Topics = append(resp.Topics, kmsg.NewCreateTopicsResponseTopic())
		return resp, nil, true
	})

	defaults := get[view.TopicDefaults](w, "GET", "topic-defaults", nil)
	if defaults.Partitions != 0 {
		t.Errorf("got %d partitions, want 0", defaults.Partitions)
	}
	if defaults.ReplicationFactor != 0 {
		t.Errorf("got a replication factor of %d, want 0", defaults.ReplicationFactor)
	}
	if len(defaults.Configs) == 0 {
		t.Error("no configs are offered")
	}
	for _, doc := range defaults.Configs {
		if doc.Default != nil {
			t.Errorf("%s has the default %q, want none", doc.Name, *doc.Default)
		}
	}
}

func TestPreviewOfAPurgeFailsForACompactedTopic(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	for name, policy := range map[string]string{"compacted": "compact", "both": "compact,delete"} {
		get[jsontype.Done](w, "POST", "topics", resources.NewTopic{
			Name: name, Partitions: 1, ReplicationFactor: 1, Configs: map[string]string{"cleanup.policy": policy},
		})
	}

	bulk := view.BulkTopics{Action: view.ActionPurge, Topics: []string{"compacted", "both"}}
	results := get[manage.BulkResult](w, "POST", "topics/bulk?dryRun=true", bulk).Results
	if got := results[0]; got.OK || !strings.Contains(got.Problem, "cleanup.policy=compact") {
		t.Errorf("the compacted topic has the result %+v", got)
	}
	if got := results[1]; !got.OK {
		t.Errorf("the topic with both policies has the problem %q", got.Problem)
	}
}
