package node

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// stateClient adds one piece of stored state with each request.
type stateClient struct {
	n        *testNode
	send     func(req wire.Request, version int16, resp wire.Message)
	metadata string // of committed offsets
}

// newStateClient creates the topic t and waits for the coordinators.
func newStateClient(n *testNode, partitions int32) stateClient {
	raw := n.raw()
	n.t.Cleanup(func() { raw.c.Close() })
	c := stateClient{n: n, send: func(req wire.Request, version int16, resp wire.Message) { raw.roundTrip(req, version, resp) }}
	c.create("t", partitions)
	waittest.Until(n.t, "the coordinators are ready", func() bool {
		for kind := range int8(2) {
			c.send(&wire.FindCoordinatorRequest{Key: "first", KeyType: kind}, 1, new(wire.FindCoordinatorResponse))
		}
		return c.initProducer("first") == wire.None && c.commit("first", 1) == wire.None
	})
	return c
}

func (c stateClient) create(topic string, partitions int32) {
	topics := []wire.CreateTopicsRequestCreatableTopic{{Name: topic, NumPartitions: partitions, ReplicationFactor: 1}}
	c.send(&wire.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: topics}, 4, new(wire.CreateTopicsResponse))
}

func (c stateClient) initProducer(id string) wire.ErrorCode {
	var resp wire.InitProducerIdResponse
	c.send(&wire.InitProducerIdRequest{TransactionalId: &id, TransactionTimeoutMs: 60_000}, 1, &resp)
	return resp.ErrorCode
}

func (c stateClient) commit(group string, partitions int32) wire.ErrorCode {
	topic := wire.OffsetCommitRequestTopic{Name: "t"}
	for p := range partitions {
		topic.Partitions = append(topic.Partitions, wire.OffsetCommitRequestPartition{PartitionIndex: p, CommittedOffset: 1,
			CommittedMetadata: &c.metadata})
	}
	req, resp := new(wire.OffsetCommitRequest), new(wire.OffsetCommitResponse)
	req.SetDefaults()
	req.GroupId, req.Topics = group, []wire.OffsetCommitRequestTopic{topic}
	c.send(req, 7, resp)
	return resp.Topics[0].Partitions[0].ErrorCode
}

func (c stateClient) joinConsumer(group, member string) *wire.ConsumerGroupHeartbeatResponse {
	req, resp := new(wire.ConsumerGroupHeartbeatRequest), new(wire.ConsumerGroupHeartbeatResponse)
	req.SetDefaults()
	req.GroupId, req.MemberId, req.RebalanceTimeoutMs = group, member, 60_000
	req.SubscribedTopicNames, req.TopicPartitions = []string{"t"}, []wire.ConsumerGroupHeartbeatRequestTopicPartitions{}
	c.send(req, 1, resp)
	return resp
}

func (c stateClient) joinClassic(group string) wire.ErrorCode {
	var joined wire.JoinGroupResponse
	c.send(&wire.JoinGroupRequest{GroupId: group, SessionTimeoutMs: 600_000, RebalanceTimeoutMs: 60_000, ProtocolType: "other",
		Protocols: []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: make([]byte, 40)}}}, 3, &joined)
	if joined.ErrorCode != wire.None {
		return joined.ErrorCode
	}
	var synced wire.SyncGroupResponse
	c.send(&wire.SyncGroupRequest{GroupId: group, GenerationId: joined.GenerationId, MemberId: joined.MemberId,
		Assignments: []wire.SyncGroupRequestAssignment{{MemberId: joined.MemberId, Assignment: make([]byte, 40)}}}, 2, &synced)
	return synced.ErrorCode
}

// produce writes the first batch of a producer to some partitions, and returns the last one's response.
func (c stateClient) produce(topic string, partitions int32, producer int) wire.ProduceResponsePartitionProduceResponse {
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = int64(producer), 0, 0
	b := batch.NewBuilder(o)
	b.Append(c.n.nowMs(), nil, []byte("x"))
	data := wire.ProduceRequestTopicProduceData{Name: topic}
	for p := range partitions {
		data.PartitionData = append(data.PartitionData, wire.ProduceRequestPartitionProduceData{Index: p, Records: b.Build(nil)})
	}
	var resp wire.ProduceResponse
	c.send(&wire.ProduceRequest{Acks: -1, TimeoutMs: timeoutMs, TopicData: []wire.ProduceRequestTopicProduceData{data}}, 9, &resp)
	return resp.Responses[0].PartitionResponses[partitions-1]
}

func stateSettings(capacity int) []string {
	return []string{fmt.Sprint(storedStateKey, "=", capacity), "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
		"group.initial.rebalance.delay.ms=0", "metrics.listener=http://127.0.0.1:0"}
}

// fillWithWarning adds state until it is rejected, and checks that the owner was reported before and after that.
func fillWithWarning(t *testing.T, n *testNode, owner string, add func(i int) bool) (count int) {
	t.Helper()
	var before *health.Finding
	for ; add(count); count++ {
		before = n.Health().Find(health.MemoryLimit)
	}
	if before == nil {
		t.Fatal("there is no finding before the first rejection")
	}
	for _, want := range []string{"is near " + storedStateKey, owner} {
		if !strings.Contains(before.Cause, want) {
			t.Fatalf("the cause before the first rejection is %q, want it to contain %q", before.Cause, want)
		}
	}
	mustEqual(t, n.Health().Find(health.MemoryLimit).Summary, "node 1 is at a memory limit")
	mustEqual(t, strings.Count(n.text.String(), owner+". "+storedStateRemedy), 2)
	_, body := n.get("/metrics")
	mustEqual(t, strings.Contains(body, `brolga_memory_limit_rejections_total{limit="stored_state"} 1`), true)
	mustEqual(t, strings.Contains(body, `brolga_health_finding{finding="memory_limit",severity="warning"} 1`), true)
	return count
}

func TestTransactionalIDsFillTheBudgetWithAWarning(t *testing.T) {
	t.Parallel()
	const capacity = 400_000
	dir := t.TempDir()
	n := start(t, dir, stateSettings(capacity)...)
	c := newStateClient(n, 2)
	mustEqual(t, c.joinConsumer("running", "a").ErrorCode, wire.None)
	add := func(i int) bool { return c.initProducer(fmt.Sprint("checkpoint-", i)) == wire.None }
	count := fillWithWarning(t, n, "host 127.0.0.1", add)
	mustEqual(t, n.stored.Used() > capacity*7/8, true)
	mustBeOneLine(t, *c.joinConsumer("new", "a").ErrorMessage, storedStateKey)

	// The user's existing applications and the other owners continue.
	mustEqual(t, c.initProducer("checkpoint-0"), wire.None)
	mustEqual(t, c.joinConsumer("running", "b").ErrorCode, wire.None)
	mustEqual(t, c.commit("other", 1), wire.CoordinatorNotAvailable)
	for producer := range 20 {
		mustEqual(t, c.produce("t", 1, producer).ErrorCode, wire.None)
	}

	n.stop()
	n = start(t, dir, stateSettings(capacity)...)
	defer n.stop()
	c = newStateClient(n, 2)
	more := 0
	for add(count + more) {
		more++
	}
	if more == 0 || more > count/7 {
		t.Errorf("%d IDs were accepted before the restart, and %d after it", count, more)
	}
}

func TestProducersFillTheBudgetWithAWarning(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), stateSettings(200_000)...)
	defer n.stop()
	c := newStateClient(n, 1)
	n.create("other")
	count := fillWithWarning(t, n, "topic t", func(i int) bool { return c.produce("t", 1, i).ErrorCode == wire.None })
	rejected := c.produce("t", 1, count)
	mustEqual(t, rejected.ErrorCode, wire.PolicyViolation)
	mustBeOneLine(t, *rejected.ErrorMessage, storedStateKey)
	for producer := range 20 {
		mustEqual(t, c.produce("other", 1, producer).ErrorCode, wire.None)
	}
	must(n.client().DeleteTopics(limit(t), "t", "other"))(t)
	waittest.Until(t, "only the internal topics are counted", func() bool { return n.stored.Usage().Largest == "partitions" })
}

// TestEstimatesMatchTheHeap must not run in parallel with other tests. The node's buffers grow by up to half a megabyte meanwhile, so each
// kind adds enough state for that not to matter.
func TestEstimatesMatchTheHeap(t *testing.T) {
	heap := func() int64 {
		runtime.GC()
		runtime.GC() // empties sync.Pools
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	name := func(i int) string { return fmt.Sprint("orders-enrichment-job-sink-", i) }
	for _, kind := range []struct {
		what           string
		requests, each int
		add            func(c stateClient, i int) wire.ErrorCode
	}{
		{"transactional ID", 5000, 1, func(c stateClient, i int) wire.ErrorCode { return c.initProducer(name(i)) }},
		{"offset", 400, 50, func(c stateClient, i int) wire.ErrorCode { return c.commit(name(i), 50) }},
		{"offset of another topic", 1500, 50, func(c stateClient, i int) wire.ErrorCode {
			req, resp := new(wire.OffsetCommitRequest), new(wire.OffsetCommitResponse)
			req.SetDefaults()
			req.GroupId = name(i)
			for topic := range 50 {
				req.Topics = append(req.Topics, wire.OffsetCommitRequestTopic{
					Name: fmt.Sprint("topic-", topic), Partitions: make([]wire.OffsetCommitRequestPartition, 1),
				})
			}
			c.send(req, 7, resp)
			return resp.Topics[49].Partitions[0].ErrorCode
		}},
		{"topic", 400, 1, func(c stateClient, i int) wire.ErrorCode {
			c.create(name(i), 1)
			return c.produce(name(i), 1, 0).ErrorCode
		}},
		{"offset with metadata", 400, 50, func(c stateClient, i int) wire.ErrorCode {
			c.metadata = strings.Repeat("m", 180)
			return c.commit(name(i), 50)
		}},
		{"group with one offset", 3000, 1, func(c stateClient, i int) wire.ErrorCode { return c.commit(name(i), 1) }},
		{"classic group", 1500, 1, func(c stateClient, i int) wire.ErrorCode { return c.joinClassic(name(i)) }},
		{"consumer group", 1000, 1, func(c stateClient, i int) wire.ErrorCode { return c.joinConsumer(name(i), "m").ErrorCode }},
		{"producer", 400, 50, func(c stateClient, i int) wire.ErrorCode { return c.produce("t", 50, i+1).ErrorCode }},
		{"partition", 12, 50, func(c stateClient, i int) wire.ErrorCode {
			c.create(name(i), 50)
			return c.produce(name(i), 50, 0).ErrorCode
		}},
	} {
		t.Run(kind.what, func(t *testing.T) {
			n := start(t, t.TempDir(), stateSettings(1<<30)...)
			defer n.stop()
			c := newStateClient(n, 50)
			c.produce("t", 50, 0)
			for topic := range 50 {
				if kind.what == "offset of another topic" {
					c.create(fmt.Sprint("topic-", topic), 1)
				}
			}
			retained, counted := -heap(), -n.stored.Used()
			for i := range kind.requests {
				mustEqual(t, kind.add(c, i), wire.None)
			}
			count := int64(kind.requests * kind.each)
			retained = (retained + heap()) / count
			counted = (counted + n.stored.Used()) / count
			t.Logf("%d bytes are retained, and %d are counted", retained, counted)
			if counted < retained*2/3 || counted > retained*5/2 {
				t.Error("the estimate is wrong")
			}
		})
	}
}
