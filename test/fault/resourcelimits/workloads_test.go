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

const (
	workloadTopic      = "events"
	workloadPartitions = 100
)

// legitimateWorkloads leave much state behind. Apache Kafka accepts them with a heap of two thirds of the memory, which
// COMPAT_TARGET=kafka checks. Each step returns the first error code.
var legitimateWorkloads = []struct {
	name           string
	stepsPer256MiB int
	step           func(c *harness.WireClient, i int) wire.ErrorCode
}{
	{"short-lived producers", 2500, runShortLivedProducer},
	{"transactional ID per checkpoint", 100_000, takeCheckpointID},
	{"groups of one principal", 3000, runSmallGroup},
}

// runShortLivedProducer writes one record to every partition with a new producer ID.
func runShortLivedProducer(c *harness.WireClient, _ int) wire.ErrorCode {
	var id wire.InitProducerIdResponse
	if c.RoundTrip(&wire.InitProducerIdRequest{TransactionTimeoutMs: 60_000}, 1, &id); id.ErrorCode != wire.None {
		return id.ErrorCode
	}
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch = id.ProducerId, id.ProducerEpoch
	o.BaseSequence = 0
	b := batch.NewBuilder(o)
	b.Append(time.Now().UnixMilli(), nil, []byte("x"))
	data := wire.ProduceRequestTopicProduceData{Name: workloadTopic}
	for p := range int32(workloadPartitions) {
		data.PartitionData = append(data.PartitionData, wire.ProduceRequestPartitionProduceData{Index: p, Records: b.Build(nil)})
	}
	var resp wire.ProduceResponse
	c.RoundTrip(&wire.ProduceRequest{Acks: -1, TimeoutMs: 30_000, TopicData: []wire.ProduceRequestTopicProduceData{data}}, 9, &resp)
	for _, p := range resp.Responses[0].PartitionResponses {
		if p.ErrorCode != wire.None {
			return p.ErrorCode
		}
	}
	return wire.None
}

func takeCheckpointID(c *harness.WireClient, i int) wire.ErrorCode {
	var resp wire.InitProducerIdResponse
	id := fmt.Sprintf("orders-sink-%d-%d", i%8, i/8)
	c.RoundTrip(&wire.InitProducerIdRequest{TransactionalId: &id, TransactionTimeoutMs: 60_000}, 1, &resp)
	return resp.ErrorCode
}

// runSmallGroup joins a new group, commits offsets for half of the partitions, and remains a member.
func runSmallGroup(c *harness.WireClient, i int) wire.ErrorCode {
	const subscription, assignment = "\x00\x00\x00\x00\x00\x01\x00\x06events\xff\xff\xff\xff", "\x00\x00\x00\x00\x00\x00\xff\xff\xff\xff"
	group := fmt.Sprint("service-", i)
	var joined wire.JoinGroupResponse
	c.RoundTrip(&wire.JoinGroupRequest{GroupId: group, SessionTimeoutMs: 1_800_000, RebalanceTimeoutMs: 60_000, ProtocolType: "consumer",
		Protocols: []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte(subscription)}}}, 3, &joined)
	if joined.ErrorCode != wire.None {
		return joined.ErrorCode
	}
	var synced wire.SyncGroupResponse
	c.RoundTrip(&wire.SyncGroupRequest{GroupId: group, GenerationId: joined.GenerationId, MemberId: joined.MemberId,
		Assignments: []wire.SyncGroupRequestAssignment{{MemberId: joined.MemberId, Assignment: []byte(assignment)}}}, 2, &synced)
	if synced.ErrorCode != wire.None {
		return synced.ErrorCode
	}
	topic := wire.OffsetCommitRequestTopic{Name: workloadTopic}
	for p := range int32(workloadPartitions / 2) {
		topic.Partitions = append(topic.Partitions, wire.OffsetCommitRequestPartition{PartitionIndex: p})
	}
	var committed wire.OffsetCommitResponse
	c.RoundTrip(&wire.OffsetCommitRequest{GroupId: group, GenerationIdOrMemberEpoch: joined.GenerationId, MemberId: joined.MemberId,
		Topics: []wire.OffsetCommitRequestTopic{topic}}, 7, &committed)
	return committed.Topics[0].Partitions[0].ErrorCode
}

// startWithMemory starts a broker that ends if it needs more than mib.
func startWithMemory(t *testing.T, mib int) *harness.Broker {
	b := harness.Start(t, "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
		"log.cleaner.dedupe.buffer.size=16777216") // Kafka allocates it at the start
	harness.CreateTopic(t, b.Address, workloadTopic, workloadPartitions)
	b.Stop(t)
	b.Wrapper = []string{"sh", "-c", fmt.Sprintf(`ulimit -d %d; GOMEMLIMIT= exec "$@"`, mib<<10), "sh"}
	if harness.Kafka() {
		b.Wrapper = []string{"env", fmt.Sprintf("_JAVA_OPTIONS=-Xmx%dm -XX:+ExitOnOutOfMemoryError", mib*2/3)}
	}
	b.Restart(t)
	return b
}

func TestLegitimateWorkloadsAreAccepted(t *testing.T) {
	const connections = 8
	sizes := []int{256}
	if harness.Full() {
		sizes = append(sizes, 1024)
	}
	for _, mib := range sizes {
		for _, w := range legitimateWorkloads {
			t.Run(fmt.Sprintf("%s in %d MiB", w.name, mib), func(t *testing.T) {
				b := startWithMemory(t, mib)
				steps := w.stepsPer256MiB * mib / 256
				awaitStep := func(i int) {
					c := harness.DialWire(t, b.Address)
					waittest.Until(t, "the broker accepts a step", func() bool {
						for kind := range int8(2) {
							c.RoundTrip(&wire.FindCoordinatorRequest{Key: "any", KeyType: kind}, 1, new(wire.FindCoordinatorResponse))
						}
						return w.step(c, i) == wire.None
					})
				}
				awaitStep(steps)
				var running sync.WaitGroup
				for first := range connections {
					c := harness.DialWire(t, b.Address)
					running.Go(func() {
						for i := first; i < steps && !t.Failed(); i += connections {
							code := w.step(c, i)
							for code == wire.CoordinatorLoadInProgress { // Kafka is fetching a block of producer IDs
								code = w.step(c, i)
							}
							if code != wire.None {
								t.Errorf("step %d of %d failed with %v", i, steps, code)
							}
						}
					})
				}
				running.Wait()
				b.Kill()
				b.Restart(t)
				awaitStep(steps + 1)
			})
		}
	}
}
