//go:build integration && linux

package resourcelimits

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestManyOrderedGroups makes many groups read the keys of the same records at once, on a broker with 256 MiB, and again after a crash.
// Their members hold what they receive, so the broker keeps as much as it ever will.
func TestManyOrderedGroups(t *testing.T) {
	harness.FullOnly(t)
	if harness.Kafka() {
		t.Skip("Kafka does not keep keys in order")
	}
	for name, load := range map[string]struct{ groups, batches, records, keyBytes, valueBytes int }{
		"huge keys":    {groups: 20, batches: 3, records: 1, keyBytes: 60 << 20},
		"huge batches": {groups: 100, batches: 2, records: 3000, keyBytes: 8, valueBytes: 20_000},
		"tiny records": {groups: 300, batches: 1, records: 300_000, keyBytes: 8},
		"full windows": {groups: 300, batches: 20, records: 400, keyBytes: 8, valueBytes: 2000},
	} {
		t.Run(name, func(t *testing.T) {
			b := startWithMemory(t, 256)
			harness.CreateTopic(t, b.Address, "jobs", 1)
			o := batch.NoProducer()
			o.Codec, o.Level = batch.Zstd, batch.DefaultLevel
			builder, key, value := batch.NewBuilder(o), make([]byte, load.keyBytes), make([]byte, load.valueBytes)
			nowMs := time.Now().UnixMilli() // retention would delete old records, 30 seconds after the broker has started
			for range load.records {
				builder.Append(nowMs, key, value)
			}
			conn := harness.DialWire(t, b.Address)
			req := &wire.ProduceRequest{Acks: 1, TimeoutMs: 30_000, TopicData: []wire.ProduceRequestTopicProduceData{{
				Name: "jobs", PartitionData: []wire.ProduceRequestPartitionProduceData{{Records: builder.Build(nil)}},
			}}}
			for range load.batches {
				var resp wire.ProduceResponse
				conn.RoundTrip(req, 9, &resp)
				if code := resp.Responses[0].PartitionResponses[0].ErrorCode; code != wire.None {
					t.Fatal(code)
				}
			}

			for group := range load.groups {
				r := harness.BrolgaTools().Run(t, "", "brolga", "group", "alter", fmt.Sprint(group), "-b", b.Address,
					"--set", "share.auto.offset.reset=earliest", "--set", "share.delivery.order=key")
				if r.Code != 0 {
					t.Fatal(r.Stderr)
				}
			}
			holdRecords(t, b.Address, load.groups)
			b.Kill()
			b.Restart(t)
			holdRecords(t, b.Address, load.groups)
		})
	}
}

// holdRecords starts a member in each group, and waits until all have received a record. It does not decompress them.
func holdRecords(t *testing.T, address string, groups int) {
	topics, err := harness.Admin(t, address).ListTopics(t.Context(), "jobs")
	if err != nil {
		t.Fatal(err)
	}

	var running sync.WaitGroup
	for group := range groups {
		conn, id, member := harness.DialWire(t, address), fmt.Sprint(group), wire.UUID{1}.String()
		running.Go(func() {
			// The share partition is initialized after the member has joined.
			join := &wire.ShareGroupHeartbeatRequest{GroupId: id, MemberId: member, SubscribedTopicNames: []string{"jobs"}}
			req := &wire.ShareFetchRequest{
				GroupId: &id, MemberId: &member, MaxWaitMs: 500, MinBytes: 1, MaxBytes: 50 << 20, MaxRecords: 500, BatchSize: 500,
				Topics: []wire.ShareFetchRequestFetchTopic{
					{TopicId: wire.UUID(topics["jobs"].ID), Partitions: make([]wire.ShareFetchRequestFetchPartition, 1)},
				},
			}
			err := waittest.Poll(t.Context(), waittest.Timeout, time.Second, func() error {
				conn.RoundTrip(&wire.FindCoordinatorRequest{Key: id}, 1, new(wire.FindCoordinatorResponse))
				conn.RoundTrip(join, 1, new(wire.ShareGroupHeartbeatResponse))
				var resp wire.ShareFetchResponse
				conn.RoundTrip(req, 1, &resp)
				if resp.ErrorCode == wire.None {
					req.ShareSessionEpoch++
				}
				if len(resp.Responses) == 0 || len(resp.Responses[0].Partitions[0].AcquiredRecords) == 0 {
					return fmt.Errorf("group %s received %+v", id, resp)
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	running.Wait()
}
