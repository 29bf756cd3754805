package console

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
)

func countingGroup() *sampler.Group {
	return &sampler.Group{Name: "app", Kind: sampler.KindStreams, Topology: &sampler.Topology{Subtopologies: []sampler.Subtopology{
		{ID: "0", Sources: []string{"a", "b"}, RepartitionSinks: []string{"keys"}},
		{ID: "1", RepartitionSources: []string{"keys"}, Changelogs: []string{"counts"}},
	}}}
}

func metadataOf(partitions map[string]int) *clusterinfo.Metadata {
	m := &clusterinfo.Metadata{Topics: map[string]*clusterinfo.Topic{}}
	for name, n := range partitions {
		m.Topics[name] = &clusterinfo.Topic{Name: name, Partitions: make([]clusterinfo.Partition, n)}
	}
	return m
}

func TestTopologyShowsOwnersStandbysAndLag(t *testing.T) {
	first, second, stateful := sampler.Task{Subtopology: "0"}, sampler.Task{Subtopology: "0", Partition: 1}, sampler.Task{Subtopology: "1"}
	s := countingGroup()
	s.Members = []sampler.Member{
		{ID: "joining", Streams: &sampler.StreamsMember{TargetActive: []sampler.Task{second}, Standby: []sampler.Task{stateful},
			RestoreLag: map[sampler.Task]int64{stateful: 4}}},
		{ID: "running", Streams: &sampler.StreamsMember{Active: []sampler.Task{first, second}, TargetActive: []sampler.Task{first},
			Warmup: []sampler.Task{stateful}}},
	}
	s.Commits = map[clusterinfo.TopicPartition]sampler.Commit{
		{Topic: "a"}: {Offset: 7}, {Topic: "b"}: {Offset: 15}, {Topic: "a", Partition: 1}: {Offset: 1},
	}
	ends := &sampler.Ends{Topics: map[string][]sampler.PartitionEnds{"a": {{End: 10}, {End: 2}}, "b": {{End: 20}}, "keys": {{End: 9}}}}
	v := topologyView(s, metadataOf(map[string]int{"a": 2, "b": 1, "keys": 1}), ends)
	for i, want := range []string{
		`[{"partition":0,"owner":1,"standbys":null,"lag":"8"},{"partition":1,"owner":1,"nextOwner":0,"standbys":null,"lag":"1"}]`,
		`[{"partition":0,"owner":null,"standbys":[{"member":0,"lag":"4"},{"member":1,"warmup":true}],"lag":null}]`,
	} {
		if got, err := json.Marshal(v.Subtopologies[i].Tasks); err != nil || string(got) != want {
			t.Errorf("tasks of subtopology %d: got %s, %v, want %s", i, got, err, want)
		}
	}
	if lag := v.Subtopologies[0].Lag; lag == nil || *lag != 9 {
		t.Errorf("the lag of the first subtopology is %v, want 9", lag)
	}
}

func TestTopologyLimitsItsTasks(t *testing.T) {
	v := topologyView(countingGroup(), metadataOf(map[string]int{"a": maxTopologyTasks - 1, "keys": 3}), nil)
	if v.OmittedTasks != 2 {
		t.Errorf("got %d omitted tasks, want 2", v.OmittedTasks)
	}
	last := v.Subtopologies[1]
	if len(last.Tasks) != 1 {
		t.Errorf("last subtopology: got %d listed tasks, want 1", len(last.Tasks))
	}
	if last.TaskCount != 3 {
		t.Errorf("last subtopology: task count is %v, want 3", last.TaskCount)
	}
}

func TestNotReadyNamesMissingTopics(t *testing.T) {
	for want, topics := range map[string]map[string]int{
		"1 source topic is missing: b.":                {"a": 1},
		"2 internal topics are missing: keys, counts.": {"a": 1, "b": 1},
		"because the group's topics are not ready.":    {"a": 1, "b": 2, "keys": 1, "counts": 1},
	} {
		if got := notReadyFinding(countingGroup(), metadataOf(topics)).Cause; !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}
