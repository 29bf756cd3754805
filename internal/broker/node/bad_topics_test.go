package node

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// This file tests invalid topic requests (see test/repo/lint/testdata/bad-input.md).

type (
	newTopic      = wire.CreateTopicsRequestCreatableTopic
	newAssignment = wire.CreateTopicsRequestCreatableReplicaAssignment
	newConfig     = wire.CreateTopicsRequestCreatableTopicConfig
)

func createRequest(topics ...newTopic) *wire.CreateTopicsRequest {
	return &wire.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: topics}
}

// small returns a topic with one partition.
func small(name string) newTopic { return newTopic{Name: name, NumPartitions: 1, ReplicationFactor: 1} }

// hostileNames returns invalid topic names.
func hostileNames() []string {
	return []string{
		"", ".", "..", "a/b", "../../etc/passwd", "a\x00b", "/", "\\", "naïve", "日本", "a b", " ", "%2e%2e", "a:b",
		"a\nb", "<script>", "'; --", "a,b", "\x1b[31m", strings.Repeat("x", 250), strings.Repeat("x", 30_000),
	}
}

func TestCreateTopicsRejectsInvalidNames(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	before := entries(t, n.dir)
	n.everyVersion(wire.APIKeyCreateTopics, func(version int16) {
		for _, name := range hostileNames() {
			resp := roundTrip(n, createRequest(small(name)), version, &wire.CreateTopicsResponse{})
			if code := resp.Topics[0].ErrorCode; code != wire.InvalidTopicException {
				t.Errorf("version %d, %.40q: %v", version, name, code.Name())
			}
		}
		// The longest valid name.
		long := fmt.Sprintf("%0249d", version)
		if code := roundTrip(n, createRequest(small(long)), version, &wire.CreateTopicsResponse{}).Topics[0].ErrorCode; code != wire.None {
			t.Errorf("version %d, 249 characters: %v", version, code.Name())
		}
		n.mustBeHealthy("74")
	})
	after := slices.DeleteFunc(entries(t, n.dir), func(name string) bool { return strings.HasPrefix(name, "00000") })
	if !slices.Equal(before, after) {
		t.Errorf("directories before %v, after %v", before, after)
	}
}

// entries returns the content of a directory.
func entries(t *testing.T, dir string) []string {
	t.Helper()
	var names []string
	for _, e := range must(os.ReadDir(dir))(t) {
		names = append(names, e.Name())
	}
	return names
}

func TestCreateTopicsRejectsCollidingNames(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	for _, name := range []string{"a_b", "c.d.e"} {
		roundTrip(n, createRequest(small(name)), 7, &wire.CreateTopicsResponse{})
	}
	n.everyVersion(wire.APIKeyCreateTopics, func(version int16) {
		for _, name := range []string{"a.b", "c_d_e", "c.d_e", "c_d.e"} {
			resp := roundTrip(n, createRequest(small(name)), version, &wire.CreateTopicsResponse{})
			if code := resp.Topics[0].ErrorCode; code != wire.InvalidTopicException {
				t.Errorf("version %d, %s: %v", version, name, code.Name())
			}
		}
		n.mustBeHealthy("75")
	})
}

func TestTopicNamesMayDifferOnlyInCase(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	n.everyVersion(wire.APIKeyCreateTopics, func(version int16) {
		for _, name := range []string{"case", "Case", "CASE", "con", "NUL", "aux", "com1"} {
			name = fmt.Sprint(name, version)
			resp := roundTrip(n, createRequest(small(name)), version, &wire.CreateTopicsResponse{})
			if code := resp.Topics[0].ErrorCode; code != wire.None {
				t.Errorf("%s: %v", name, code.Name())
			}
			if _, err := os.Stat(n.dir + "/" + name + "-0"); err != nil {
				t.Error(err)
			}
		}
		n.mustBeHealthy("76")
	})
}

func TestCreateTopicsRejectsInvalidPartitionsAndReplicas(t *testing.T) {
	n := startForBadInput(t)
	defer n.stop()
	assigned := func(assignments ...newAssignment) newTopic {
		return newTopic{Name: "t", NumPartitions: -1, ReplicationFactor: -1, Assignments: assignments}
	}
	on := func(partition int32, brokers ...int32) newAssignment {
		return newAssignment{PartitionIndex: partition, BrokerIds: brokers}
	}
	both := assigned(on(0, 1))
	both.NumPartitions = 1
	cases := []struct {
		what  string
		topic newTopic
		want  wire.ErrorCode
	}{
		{"0 partitions", newTopic{Name: "t", NumPartitions: 0, ReplicationFactor: 1}, wire.InvalidPartitions},
		{"-2 partitions", newTopic{Name: "t", NumPartitions: -2, ReplicationFactor: 1}, wire.InvalidPartitions},
		{"10^9 partitions", newTopic{Name: "t", NumPartitions: 1_000_000_000, ReplicationFactor: 1}, wire.PolicyViolation},
		{"no replica", newTopic{Name: "t", NumPartitions: 1, ReplicationFactor: 0}, wire.InvalidReplicationFactor},
		{"-2 replicas", newTopic{Name: "t", NumPartitions: 1, ReplicationFactor: -2}, wire.InvalidReplicationFactor},
		{"more replicas than brokers", newTopic{Name: "t", NumPartitions: 1, ReplicationFactor: 2}, wire.InvalidReplicationFactor},
		{"32767 replicas", newTopic{Name: "t", NumPartitions: 1, ReplicationFactor: 32767}, wire.InvalidReplicationFactor},
		{"assignment and count", both, wire.InvalidRequest},
		{"a gap", assigned(on(0, 1), on(2, 1)), wire.InvalidReplicaAssignment},
		{"a negative partition", assigned(on(-1, 1)), wire.InvalidReplicaAssignment},
		{"a partition twice", assigned(on(0, 1), on(0, 1)), wire.InvalidReplicaAssignment},
		{"a broker twice", assigned(on(0, 1, 1)), wire.InvalidReplicaAssignment},
		{"an unknown broker", assigned(on(0, 99)), wire.InvalidReplicaAssignment},
		{"no broker", assigned(on(0)), wire.InvalidReplicaAssignment},
		{"a negative broker", assigned(on(0, -1)), wire.InvalidReplicaAssignment},
	}
	n.everyVersion(wire.APIKeyCreateTopics, func(version int16) {
		for _, tc := range cases {
			used, _ := cost(t, func() {
				resp := roundTrip(n, createRequest(tc.topic), version, &wire.CreateTopicsResponse{})
				if code := resp.Topics[0].ErrorCode; code != tc.want {
					t.Errorf("%s, version %d: %v, want %v", tc.what, version, code.Name(), tc.want.Name())
				}
			})
			if used > 8<<20 {
				t.Errorf("%s, version %d: %d bytes were allocated", tc.what, version, used)
			}
		}
		n.mustBeHealthy("77")
	})
}

func TestCreatePartitionsRejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	type assignment = wire.CreatePartitionsRequestCreatePartitionsAssignment
	n.everyVersion(wire.APIKeyCreatePartitions, func(version int16) {
		for _, tc := range []struct {
			what  string
			count int32
			on    []assignment
			want  wire.ErrorCode
		}{
			{"fewer", 0, nil, wire.InvalidPartitions},
			{"as many", 1, nil, wire.InvalidPartitions},
			{"negative", -5, nil, wire.InvalidPartitions},
			{"10^9", 1_000_000_000, nil, wire.PolicyViolation},
			{"an unknown broker", 2, []assignment{{BrokerIds: []int32{99}}}, wire.InvalidReplicaAssignment},
			{"a broker twice", 2, []assignment{{BrokerIds: []int32{1, 1}}}, wire.InvalidReplicaAssignment},
			{"too few assignments", 3, []assignment{{BrokerIds: []int32{1}}}, wire.InvalidReplicaAssignment},
		} {
			req := &wire.CreatePartitionsRequest{TimeoutMs: timeoutMs}
			req.Topics = []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: probeTopic, Count: tc.count, Assignments: tc.on}}
			resp := roundTrip(n, req, version, &wire.CreatePartitionsResponse{})
			if code := resp.Results[0].ErrorCode; code != tc.want {
				t.Errorf("%s, version %d: %v, want %v", tc.what, version, code.Name(), tc.want.Name())
			}
		}
		n.mustBeHealthy("more partitions")
	})
}

func TestCreateTopicsRejectsDuplicatesAndMetadataTopic(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	n.everyVersion(wire.APIKeyCreateTopics, func(version int16) {
		good := fmt.Sprint("good", version)
		req := createRequest(small("twice"), small(good), small("twice"), small("__cluster_metadata"))
		resp := roundTrip(n, req, version, &wire.CreateTopicsResponse{})
		got := map[string]wire.ErrorCode{}
		for _, r := range resp.Topics {
			got[r.Name] = r.ErrorCode
		}
		if len(resp.Topics) != 3 {
			t.Errorf("version %d: got %d topics, want 3", version, len(resp.Topics))
		}
		want := map[string]wire.ErrorCode{"twice": wire.InvalidRequest, "__cluster_metadata": wire.InvalidRequest, good: wire.None}
		for name, code := range want {
			if got[name] != code {
				t.Errorf("version %d, topic %s: got %s, want %s", version, name, got[name].Name(), code.Name())
			}
		}
		n.mustBeHealthy("78")
	})
}

// badConfigs returns invalid values of topic configs.
func badConfigs() map[string][2]string {
	return map[string][2]string{
		"an unknown key":         {"no.such.key", "1"},
		"a value of another typ": {"retention.ms", "abc"},
		"a negative size":        {"segment.bytes", "-1"},
		"too small a segment":    {"segment.bytes", "13"},
		"a negative limit":       {"max.message.bytes", "-5"},
		"a policy unknown":       {"cleanup.policy", "shred"},
		"a codec unknown":        {"compression.type", "rar"},
		"ISR of 0":               {"min.insync.replicas", "0"},
		"a ratio above 1":        {"min.cleanable.dirty.ratio", "1.5"},
		"a number too large":     {"retention.ms", "99999999999999999999"},
		"a boolean":              {"unclean.leader.election.enable", "maybe"},
		"replicas without a key": {"leader.replication.throttled.replicas", "x"},
	}
}

func TestInvalidTopicConfigsAreRejected(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	for what, kv := range badConfigs() {
		n.everyVersion(wire.APIKeyCreateTopics, func(version int16) {
			topic := small("t")
			topic.Configs = []newConfig{{Name: kv[0], Value: &kv[1]}}
			resp := roundTrip(n, createRequest(topic), version, &wire.CreateTopicsResponse{})
			if code := resp.Topics[0].ErrorCode; code != wire.InvalidConfig {
				t.Errorf("%s, CreateTopics %d: %v", what, version, code.Name())
			}
		})
		n.everyVersion(wire.APIKeyAlterConfigs, func(version int16) {
			req := &wire.AlterConfigsRequest{Resources: []wire.AlterConfigsRequestAlterConfigsResource{{
				ResourceType: 2, ResourceName: probeTopic,
				Configs: []wire.AlterConfigsRequestAlterableConfig{{Name: kv[0], Value: &kv[1]}},
			}}}
			if code := roundTrip(n, req, version, &wire.AlterConfigsResponse{}).Responses[0].ErrorCode; code != wire.InvalidConfig {
				t.Errorf("%s, AlterConfigs %d: %v", what, version, code.Name())
			}
		})
		n.everyVersion(wire.APIKeyIncrementalAlterConfigs, func(version int16) {
			req := &wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
				ResourceType: 2, ResourceName: probeTopic,
				Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: kv[0], Value: &kv[1]}},
			}}}
			if code := roundTrip(n, req, version, &wire.IncrementalAlterConfigsResponse{}).Responses[0].ErrorCode; code != wire.InvalidConfig {
				t.Errorf("%s, IncrementalAlterConfigs %d: %v", what, version, code.Name())
			}
		})
		n.mustBeHealthy("79 " + what)
	}
	if configs := n.publisher.Image().Config(2, probeTopic); len(configs) > 0 {
		t.Errorf("stored: %v", configs)
	}
}

// foldingFS is a case-insensitive file system.
type foldingFS struct{ vfs.FS }

func (f foldingFS) Stat(name string) (fs.FileInfo, error) {
	return f.FS.Stat(filepath.Join(filepath.Dir(name), strings.ToLower(filepath.Base(name))))
}

func TestCaseInsensitiveFileSystemIsReported(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	if n.warnIfCaseInsensitive(vfs.OS); strings.Contains(n.text.String(), "case-insensitive") {
		t.Error("warned of a file system that does not ignore case")
	}
	n.warnIfCaseInsensitive(foldingFS{vfs.OS})
	if !strings.Contains(n.text.String(), "WARN Data directory is on a case-insensitive file system") {
		t.Errorf("no warning:\n%s", n.text)
	}
}

func TestDeleteTopicsRejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	name, unknown := probeTopic, "nope"
	id := n.publisher.Image().TopicByName(name).ID
	n.everyVersion(wire.APIKeyDeleteTopics, func(version int16) {
		if version < 6 {
			resp := roundTrip(n, &wire.DeleteTopicsRequest{TopicNames: []string{unknown, ""}, TimeoutMs: timeoutMs}, version,
				&wire.DeleteTopicsResponse{})
			if len(resp.Responses) != 2 {
				t.Fatalf("got %d results, want 2", len(resp.Responses))
			}
			for _, r := range resp.Responses {
				if r.ErrorCode != wire.UnknownTopicOrPartition {
					t.Errorf("version %d, %q: %v", version, *r.Name, r.ErrorCode.Name())
				}
			}
			n.mustBeHealthy("names")
			return
		}
		type state = wire.DeleteTopicsRequestDeleteTopicState
		for what, tc := range map[string]struct {
			topics []state
			want   wire.ErrorCode
		}{
			"name and id":     {[]state{{Name: &name, TopicId: id}}, wire.InvalidRequest},
			"neither":         {[]state{{}}, wire.InvalidRequest},
			"an unknown id":   {[]state{{TopicId: wire.UUID{1}}}, wire.UnknownTopicId},
			"an unknown name": {[]state{{Name: &unknown}}, wire.UnknownTopicOrPartition},
			"a name twice":    {[]state{{Name: &name}, {Name: &name}}, wire.InvalidRequest},
			"an id twice":     {[]state{{TopicId: id}, {TopicId: id}}, wire.InvalidRequest},
			"by both ways":    {[]state{{Name: &name}, {TopicId: id}}, wire.InvalidRequest},
		} {
			resp := roundTrip(n, &wire.DeleteTopicsRequest{Topics: tc.topics, TimeoutMs: timeoutMs}, version, &wire.DeleteTopicsResponse{})
			if len(resp.Responses) == 0 {
				t.Fatal("got no results, want at least one")
			}
			for _, r := range resp.Responses {
				if r.ErrorCode != tc.want {
					t.Errorf("version %d, %s: %v, want %v", version, what, r.ErrorCode.Name(), tc.want.Name())
				}
			}
			n.mustBeHealthy("81 " + what)
		}
	})
}
