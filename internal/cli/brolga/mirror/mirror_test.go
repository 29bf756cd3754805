package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
)

// fake is an in-process broker with the topic t. The tests in test/e2e/mirror use real ones.
type fake struct {
	*kfake.Cluster
	file string
	log  partitionLog
}

// startFake starts a broker that has the given records, as described at serve.
func startFake(t *testing.T, records string, opts ...kfake.Opt) *fake {
	t.Helper()
	broker, err := kfake.NewCluster(append(opts, kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))...)
	check(t, err)
	t.Cleanup(broker.Close)
	f := &fake{Cluster: broker, file: clitest.WriteProperties(t, "bootstrap.servers="+broker.ListenAddrs()[0])}
	env, _, _ := clitest.Env("")
	c, err := openSource(env, f.file)
	check(t, err)
	t.Cleanup(c.conn.Close)
	topics, err := c.topics()
	check(t, err)
	f.log = partitionLog{c, topics["t"], 0}
	f.serve(records)
	return f
}

// serve answers fetches with one batch per word, at consecutive offsets. A word is "k=v", "k" for a tombstone, or "-" for a gap.
func (f *fake) serve(records string) {
	words := strings.Fields(records)
	end := int64(len(words))
	f.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.KeepControl()
		p := kmsg.NewFetchResponseTopicPartition()
		p.HighWatermark, p.LastStableOffset = end, end
		for offset := r.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset; offset < end; offset++ {
			if words[offset] == "-" {
				continue
			}
			key, value, _ := bytes.Cut([]byte(words[offset]), []byte("="))
			b := batch.NewBuilder(batch.NoProducer())
			b.Append(1, key, value)
			built := b.Build(nil)
			batch.SetBaseOffset(built, offset)
			p.RecordBatches = append(p.RecordBatches, built...)
		}
		resp := r.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		return resp, nil, true
	})
	f.ControlKey(kmsg.ListOffsets.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.KeepControl()
		var p kmsg.ListOffsetsResponseTopicPartition
		if r.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp == adminclient.LatestOffset {
			p.Offset = end
		}
		resp := r.ResponseKind().(*kmsg.ListOffsetsResponse)
		resp.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}}
		return resp, nil, true
	})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestComparison compares the first three offsets, with room for one key at a time.
func TestComparison(t *testing.T) {
	for _, c := range []struct{ name, policy, source, copy, want string }{
		{"equal", "delete", "a=1 b=2 c=3", "a=1 b=2 c=3", ""},
		{"value", "delete", "a=1 b=2 c=3", "a=1 b=2 c=4", "offset 2 have different values"},
		{"key", "delete", "a=1 b=2 c=3", "x=1 b=2 c=3", "offset 0 have different keys"},
		{"null and empty", "delete", "a=1 b c=3", "a=1 b= c=3", "offset 1 have different values"},
		{"missing", "delete", "a=1 a=2 a=3", "a=1 - a=3", "Offset 1 is missing"},
		{"extra", "delete", "a=1 - a=3", "a=1 a=2 a=3", "Offset 1 exists only"},
		{"compacted differently", "compact", "a=1 - a=3", "- a=2 a=3", ""},
		{"purged tombstone", "compact", "- - b=1", "a=1 a b=1", ""},
		{"revived key", "compact", "- - b=1", "a=1 - b=1", "no value in the source and the value of offset 0"},
		{"missed tombstone", "compact", "a=1 a b=1", "a=1 - b=1", "no value in the source"},
		{"stale value", "compact", "- a=2 b=1", "a=1 - b=1", "offset 1 in the source and the value of offset 0"},
		{"lost key", "compact", "a=1 b=1 c=1", "a=1 - c=1", "no value in the destination"},
		{"written meanwhile", "compact", "- b=1 c=1 a=2", "a=1 b=1 c=1", ""},
		{"another key written meanwhile", "compact", "- b=1 c=1 d=2", "a=1 b=1 c=1", "no value in the source"},
	} {
		t.Run(c.name, func(t *testing.T) {
			compared := comparison{
				source: startFake(t, c.source).log, copy: startFake(t, c.copy).log, span: bounds{stable: 3, end: 3}, now: time.Now, maxKeys: 1,
				configs: topicConfigs{values: map[string]string{"cleanup.policy": c.policy}},
			}
			err := compared.run()
			if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if err != nil && !errors.As(err, new(mismatch)) {
				t.Errorf("got the %T %v, want a mismatch", err, err)
			}
		})
	}
}

func TestCopyBackRejectsAnotherHistoryOfTheSameLength(t *testing.T) {
	p := returningPartition{source: startFake(t, "a=1 b=9").log, destination: startFake(t, "a=1 b=2").log, stop: 2}
	if err := p.checkHistory(); !errors.As(err, new(mismatch)) {
		t.Errorf("got %v", err)
	}
}

func TestUnverifiedRecordsThatTheSourceLacksNeedConsent(t *testing.T) {
	source, destination := startFake(t, "- b=2").log, startFake(t, "a=1 b=2").log
	topic := &copiedTopic{
		MirrorTopic: adminapi.MirrorTopic{Topic: "t", State: adminapi.MirrorMirroring, Unverified: "nothing to compare"},
		original:    source.topic, copy: destination.topic,
		source: map[int32]bounds{0: {start: 1, stable: 2, end: 2, logEnd: 2}}, local: map[int32]bounds{0: {stable: 2, end: 2}},
	}
	for _, accept := range []bool{false, true} {
		v := verification{tool: &tool{env: source.cluster.conn.Env, source: source.cluster, destination: destination.cluster}}
		v.acceptDeleted = accept
		if err := v.comparePartition(topic, 0); (err == nil) != accept {
			t.Errorf("with --accept-deleted=%v: %v", accept, err)
		}
	}
}

func TestCountBackRejectsCompactedRecords(t *testing.T) {
	destination := startFake(t, "a=0 - a=1 b=2 b=3").log
	for source, want := range map[string]int64{"a=0 a=1 b=2 b=3": 2, "a=0 a=1 - b=3": -1} {
		p := returningPartition{source: startFake(t, source).log, destination: destination, stop: 1, sourceEnd: 4, progress: progress{Next: 5}}
		if got, err := p.translate(3); (err != nil) != (want < 0) || (err == nil && got != want) {
			t.Errorf("%s: got %d, %v, want %d", source, got, err, want)
		}
	}
}

func TestDenyEntriesAreCreatedFirstAndDeletedLast(t *testing.T) {
	f := startFake(t, "")
	seen := make(chan string, 4)
	f.Control(func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.KeepControl()
		switch r := r.(type) {
		case *kmsg.CreateACLsRequest:
			seen <- fmt.Sprint("+", r.Creations[0].PermissionType)
			return &kmsg.CreateACLsResponse{Version: r.Version, Results: make([]kmsg.CreateACLsResponseResult, 1)}, nil, true
		case *kmsg.DeleteACLsRequest:
			seen <- fmt.Sprint("-", r.Filters[0].PermissionType)
			return &kmsg.DeleteACLsResponse{Version: r.Version, Results: make([]kmsg.DeleteACLsResponseResult, 1)}, nil, true
		}
		return nil, nil, false
	})
	entries := []acl{{Permission: kmsg.ACLPermissionTypeAllow}, {Permission: kmsg.ACLPermissionTypeDeny}}
	plan := accessPlan{CreateACLs: entries, DeleteACLs: entries}
	check(t, plan.apply(f.log.cluster))
	close(seen)
	if got := <-seen + <-seen + <-seen + <-seen; got != "+DENY+ALLOW-ALLOW-DENY" {
		t.Errorf("the order is %s", got)
	}
}

func TestAssessBlocksOldReleasesAndUnsupportedValues(t *testing.T) {
	f := startFake(t, "a=1", kfake.MaxVersions(kversion.V2_3_0()))
	f.ControlKey(kmsg.DescribeConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.KeepControl()
		resp := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
		resp.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceName: "t", Configs: []kmsg.DescribeConfigsResponseResourceConfig{
			{Name: "compression.type", Value: new("brotli")},
			{Name: "vendor.setting", Value: new("\x1b[2K"), Source: kmsg.ConfigSourceDynamicTopicConfig},
		}}}
		return resp, nil, true
	})
	code, out, errs := clitest.RunOwnCommand(t, runMirror, nil, "assess", f.file)
	for _, want := range []string{"before Kafka 2.4", "brotli", `vendor.setting=\x1b`, "2 blockers"} {
		if code != 1 || !strings.Contains(out, want) {
			t.Fatalf("exit code %d, want 1 and %q in:\n%s%s", code, want, out, errs)
		}
	}
}

func TestCapacity(t *testing.T) {
	f := startFake(t, "")
	f.ControlKey(kmsg.DescribeLogDirs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.KeepControl()
		resp := r.ResponseKind().(*kmsg.DescribeLogDirsResponse)
		resp.Dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/data", UsableBytes: 100}}
		return resp, nil, true
	})
	for size, want := range map[int64]health.Severity{50: health.Notice, 90: health.Warning, 101: health.Critical} {
		a := assessment{tool: &tool{destination: f.log.cluster}}
		check(t, a.checkCapacity([]*assessedTopic{{Bytes: &size, detail: f.log.topic}}))
		if a.count(want) != 1 {
			t.Errorf("%d bytes: got %v, want a %s", size, a.all, want)
		}
	}
}

func TestVerifyDoesNotReportAFailureAsADifference(t *testing.T) {
	for _, args := range []string{"", "f", "f --wrong", "f --bootstrap-server 127.0.0.1:" + clitest.ClosedPort(t)} {
		if code, _, errs := clitest.RunOwnCommand(t, runMirror, nil, strings.Fields("verify "+args)...); code != exitIncomplete || errs == "" {
			t.Errorf("verify %s: exit code %d, %q", args, code, errs)
		}
	}
}

func TestProgressFitsInOffsetMetadata(t *testing.T) {
	p := progress{Next: math.MaxInt64, Translated: map[int64]int64{}}
	for i := range int64(1000) {
		p.Translated[math.MaxInt64-i] = math.MaxInt64
	}
	if text, err := p.encode(); err != nil || len(text) > 4096 {
		t.Errorf("%d bytes, %v", len(text), err)
	}
}

func FuzzCheckFormat(f *testing.F) {
	f.Add(batch.BuildControl(batch.ControlCommit, nil, 0))
	f.Add(make([]byte, 20))
	f.Fuzz(func(t *testing.T, b []byte) {
		part, next := checkFormat(kgo.ProcessFetchPartitionOpts{}, &kmsg.FetchResponseTopicPartition{RecordBatches: b})
		if len(b) > 16 && b[16] < 2 && (part.Err == nil || next != 0) {
			t.Error("accepted an old format")
		}
	})
}

func runMirror(env *process.Env, args []string) int { return native.Run(env, Command(env), args) }
