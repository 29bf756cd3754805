package mirror_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// storedLeaderEpoch is the leader epoch with which finish writes.
const storedLeaderEpoch = 7

// shareSummary returns the stored state of a share group in partition 0 of t.
func (c *cluster) shareSummary(group string) (topic [16]byte, _ kmsg.ReadShareGroupStateSummaryResponseTopicPartition) {
	c.t.Helper()
	listed, err := c.admin.ListTopics(c.ctx(), "t")
	check(c.t, err)
	topic = listed["t"].ID

	req := kmsg.ReadShareGroupStateSummaryRequest{GroupID: group, Topics: []kmsg.ReadShareGroupStateSummaryRequestTopic{
		{TopicID: topic, Partitions: []kmsg.ReadShareGroupStateSummaryRequestTopicPartition{{}}},
	}}
	resp, err := req.RequestWith(c.ctx(), c.client.SeedBrokers()[0])
	check(c.t, err)
	check(c.t, kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode))
	return topic, resp.Topics[0].Partitions[0]
}

// finish gives a share group a start offset in partition 0 of t, and stores that it has accepted the jobs at some later offsets.
func (c *cluster) finish(group string, start int64, offsets ...int64) {
	c.t.Helper()
	c.setStart(group, "t", start)
	topic, stored := c.shareSummary(group)
	for chunk := range slices.Chunk(offsets, 10_000) {
		partition := kmsg.WriteShareGroupStateRequestTopicPartition{
			StateEpoch: stored.StateEpoch, LeaderEpoch: storedLeaderEpoch, StartOffset: start, DeliveryCompleteCount: int32(len(offsets)),
		}
		for _, offset := range chunk {
			partition.StateBatches = append(partition.StateBatches, kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch{
				FirstOffset: offset, LastOffset: offset, DeliveryState: 2, DeliveryCount: 1,
			})
		}
		c.request(c.client, &kmsg.WriteShareGroupStateRequest{GroupID: group, Topics: []kmsg.WriteShareGroupStateRequestTopic{
			{TopicID: topic, Partitions: []kmsg.WriteShareGroupStateRequestTopicPartition{partition}},
		}}, `"Partition":0,"ErrorCode":0`)
	}
}

// produceAt appends a job to t that was produced at a time.
func (c *cluster) produceAt(value string, at time.Time) {
	c.t.Helper()
	check(c.t, c.client.ProduceSync(c.ctx(), &kgo.Record{Topic: "t", Value: []byte(value), Timestamp: at}).FirstErr())
}

func TestPromotionCarriesFinishedJobsBelowTheEndOfTheCopy(t *testing.T) {
	s := newScene(t)
	s.source.produce("t", "c", "d", "e")
	s.source.finish("workers", 1, 2, 4, 5) // the last is beyond the end, as after an unclean election
	var reads atomic.Int32
	s.proxy.set(func(req, _ wire.Message) {
		if _, ok := req.(*wire.ReadShareGroupStateRequest); ok {
			reads.Add(1)
		}
	})
	s.awaitRecorded()
	s.see(s.dest, "brolga mirror promote m --dry-run", "Would promote")
	if strings.Contains(s.last, "may run again") {
		t.Errorf("the plan warns of repeated jobs: %s", s.last)
	}
	if n := reads.Load(); n != 0 {
		t.Errorf("the ranges were read %d times before the promotion", n)
	}

	s.do(s.dest, "brolga mirror promote m --yes")
	if n := reads.Load(); n != 1 {
		t.Errorf("the ranges were read %d times, want once", n)
	}
	if _, stored := s.source.shareSummary("workers"); stored.LeaderEpoch != storedLeaderEpoch {
		t.Errorf("the source has the leader epoch %d, want %d", stored.LeaderEpoch, storedLeaderEpoch)
	}
	s.dest.produce("t", "f")
	s.dest.expectJobs("workers", "b", "d", "f")
}

func TestPromotionWaitsUntilItHasTheFinishedJobs(t *testing.T) {
	s := newScene(t)
	s.source.produce("t", "c")
	s.source.finish("workers", 0, 1)
	s.proxy.set(func(_, resp wire.Message) {
		if r, ok := resp.(*wire.ReadShareGroupStateResponse); ok {
			r.Results[0].Partitions[0].ErrorCode = wire.CoordinatorLoadInProgress
		}
	})
	s.dest.expectObstacle(`"topic":"t","group":"workers","reason":"failed to copy its finished jobs: .*COORDINATOR_LOAD_IN_PROGRESS`)

	s.proxy.set(nil)
	s.do(s.dest, "brolga mirror promote m --yes")
	s.dest.expectJobs("workers", "a", "c")
}

func TestPromotionCarriesAScatteredBacklog(t *testing.T) {
	const blocked = 300_000
	s := newScene(t)
	var finished []int64
	var result kgo.FirstErrPromise
	producer := s.source.connect(kgo.ProducerLinger(time.Second), kgo.MaxBufferedRecords(2*blocked))
	for i := range int64(2*blocked - 2) { // t has two records
		producer.Produce(t.Context(), &kgo.Record{Topic: "t"}, result.Promise())
		if i < blocked {
			finished = append(finished, 2*i+1)
		}
	}
	check(t, producer.Flush(s.source.ctx()))
	check(t, result.Err())
	s.source.finish("workers", 0, finished...)

	s.do(s.dest, "brolga mirror promote m --yes")
	if _, stored := s.dest.shareSummary("workers"); stored.DeliveryCompleteCount != blocked {
		t.Errorf("%d jobs are complete, want %d", stored.DeliveryCompleteCount, blocked)
	}
}

func TestFailoverSaysFromWhenFinishedJobsMayRunAgain(t *testing.T) {
	s := newScene(t)
	stuckSince := time.Now().Add(-3 * time.Hour).UTC()
	s.source.produceAt("c", stuckSince)
	s.source.produce("t", "d")
	s.source.finish("workers", 2, 3)
	s.source.setStart("idle", "t", 4)
	s.awaitRecorded()
	check(t, s.source.Close())

	want := "topic t: group workers: finished jobs that were produced since " + stuckSince.Format(time.RFC3339) + " may run again"
	s.see(s.dest, previewM, want)
	if strings.Contains(s.last, "group idle: finished") {
		t.Errorf("the plan warns of a queue that has no job left: %s", s.last)
	}
	s.do(s.dest, failoverM+" --yes")
	s.dest.expectJobs("workers", "c", "d")
}

func TestPromotionNeedsClusterActionForFinishedJobs(t *testing.T) {
	t.Parallel()
	s := &scene{T: t, source: newSecureCluster(t), dest: newCluster(t)}
	stuckSince := time.Now().Add(-3 * time.Hour).UTC()
	s.source.createTopic("t", 1)
	s.source.produce("t", "a")
	s.source.produceAt("b", stuckSince)
	s.source.produce("t", "c")
	s.source.finish("workers", 1, 2)
	s.source.allow(kadm.NewACLs().Topics("t").Groups("workers"), kadm.OpRead, kadm.OpDescribeConfigs)
	permitted := &scene{T: t, source: s.source, dest: newCluster(t)} // it is promoted once the mirror has the permission
	for _, dest := range []*cluster{s.dest, permitted.dest} {
		dest.install(s.source.BootstrapServers(), "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN",
			"sasl.jaas.config="+plainModule+`username="ann" password="ann-secret";`)
		dest.run("create", everything(), done)
	}

	want := fmt.Sprintf("topic t: group workers: finished jobs that were produced since %s may run again, because .* lacks CLUSTER_ACTION",
		stuckSince.Format(time.RFC3339))
	s.see(s.dest, "brolga mirror promote m --dry-run", want)
	s.do(s.dest, "brolga mirror promote m --yes")
	s.dest.expectJobs("workers", "b", "c")

	s.source.allow(kadm.NewACLs().Clusters(), kadm.OpClusterAction)
	permitted.seeNo("brolga mirror promote m --dry-run", "lacks CLUSTER_ACTION")
	permitted.do(permitted.dest, "brolga mirror promote m --yes")
	permitted.dest.produce("t", "d")
	permitted.dest.expectJobs("workers", "b", "d")
}
