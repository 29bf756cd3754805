//go:build integration

package monitoring

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	prefix = "kafka_network_requestmetrics_"
	// waitMs is how long each request is made to wait. It must be long compared with the scheduling delays of a busy machine.
	waitMs = 1000
)

// countErrors counts the error codes in a response, other than NONE, by name.
func countErrors(v reflect.Value, counts map[string]float64) {
	if v.Kind() == reflect.Slice {
		for i := range v.Len() {
			countErrors(v.Index(i), counts)
		}
	}
	if v.Kind() == reflect.Struct {
		for i := range v.NumField() {
			if strings.HasSuffix(v.Type().Field(i).Name, "ErrorCode") && v.Field(i).Int() != 0 {
				counts[wire.ErrorCode(v.Field(i).Int()).Name()]++
			}
			countErrors(v.Field(i), counts)
		}
	}
}

// onWrite is called with the API key of each request that a client has sent.
type onWrite func(key int16)

func (f onWrite) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	f(key)
}

// scrapeSettled returns the node's metrics once they include all earlier requests of an API. The times of a request are recorded
// after its response has been sent, so they may be missing when the client continues.
func (s *site) scrapeSettled(n *fleet.Node, api string) harness.Metrics {
	s.Helper()
	label := fmt.Sprintf("request=%q", api)
	waittest.Eventually(s, func() error {
		m := harness.Scrape(s, n.Get("metrics.listener"))
		for _, metric := range []string{"totaltimems_count", "localtimems_count", "remotetimems_count"} {
			if got, want := m.Sum(prefix+metric, label), m.Sum(prefix+"requests_total", label); got != want {
				return fmt.Errorf("%s is %v after %v %s requests", metric, got, want, api)
			}
		}
		return nil
	})
	return harness.Scrape(s, n.Get("metrics.listener"))
}

// compare sends a request that waits, and compares the change in the node's metrics with what the client has observed. frozen, unless
// it is nil, is stopped for the duration of the wait.
func (s *site) compare(n, frozen *fleet.Node, req kmsg.Request, want wire.ErrorCode) kmsg.Response {
	s.Helper()
	api, _ := wire.LookupAPI(req.Key())
	before := s.scrapeSettled(n, api.Name)
	if frozen != nil {
		frozen.Freeze(s)
	}
	// The wait begins when the request is sent. On a busy machine, connecting can take most of waitMs.
	sent := make(chan time.Time, 1)
	resp, err := s.direct(n, onWrite(func(key int16) {
		if key != req.Key() {
			return
		}
		sent <- time.Now()
		if frozen != nil {
			time.AfterFunc(waitMs*time.Millisecond, func() { frozen.Signal(syscall.SIGCONT) })
		}
	})).Request(s.Context(), req)
	s.must(err)
	tookMs := time.Since(<-sent).Seconds() * 1000
	codes := map[string]float64{}
	countErrors(reflect.ValueOf(resp).Elem(), codes)
	if (want == wire.None && len(codes) > 0) || (want != wire.None && codes[want.Name()] == 0) {
		s.Errorf("%s returned %v, want %s", api.Name, codes, want.Name())
		return resp
	}
	if tookMs < waitMs/2 {
		s.Errorf("%s took %.0f ms, want a wait of at least %v ms", api.Name, tookMs, waitMs/2)
		return resp
	}
	waittest.Eventually(s, func() (err error) {
		after := harness.Scrape(s, n.Get("metrics.listener"))
		check := func(metric string, low, high float64, labels ...string) float64 {
			labels = append(labels, fmt.Sprintf("request=%q", api.Name))
			got := after.Sum(prefix+metric, labels...) - before.Sum(prefix+metric, labels...)
			if got < low || got > high {
				err = errors.Join(err, fmt.Errorf("%s%v rose by %v, want %v to %v", metric, labels, got, low, high))
			}
			return got
		}
		for _, metric := range []string{"requests_total", "totaltimems_count", "localtimems_count", "remotetimems_count"} {
			check(metric, 1, 1)
		}
		total := check("totaltimems_sum", tookMs/2, tookMs+waitMs/2)
		remote := check("remotetimems_sum", total/2, total)
		check("localtimems_sum", 0, total-remote+1)
		all := check("errors_total", 1, 2)
		for name, count := range codes {
			all -= check("errors_total", count, count, strconv.Quote(name))
		}
		if want != wire.None {
			all = 0
		}
		check("errors_total", all, all, `"NONE"`)
		return err
	})
	return resp
}

// replicasOf returns the leader and the follower of a topic's only partition.
func (s *site) replicasOf(topic string) (leader, follower *fleet.Node) {
	m, err := s.Admin(s).Metadata(s.Context(), topic)
	s.must(err)
	id := m.Topics[topic].Partitions[0].Leader
	return s.Node(id), s.Node(3 - id)
}

func TestRequestMetricsAgreeWithClients(t *testing.T) {
	s := newSite(t, 3)
	controller := s.separateController()
	s.start("broker.session.timeout.ms=60000", fmt.Sprint("group.initial.rebalance.delay.ms=", waitMs))
	leader, follower := s.Node(1), s.Node(2)

	// No topic is replicated yet, so there are no other Fetch requests.
	s.brolga("topics --create --topic idle --replica-assignment 1")
	s.produce("idle", 1, 1)
	fetch, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	fetch.MaxWaitMillis, fetch.MinBytes, partition.FetchOffset = waitMs, 1, 1
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "idle", Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	s.compare(leader, nil, fetch, wire.None)

	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "new", NumPartitions: 1, ReplicationFactor: 1}}
	s.compare(leader, controller, create, wire.None)
	s.compare(leader, controller, create, wire.TopicAlreadyExists)
	s.compare(leader, controller, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "new",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("1")}},
	}}}, wire.None)

	s.brolga("topics --create --topic t --replica-assignment 1:2")
	s.produce("t", 3, 1)
	deleteBefore := func(offset int64, timeoutMs int32) kmsg.Request {
		partitions := []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}}
		return &kmsg.DeleteRecordsRequest{TimeoutMillis: timeoutMs,
			Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "t", Partitions: partitions}}}
	}
	s.compare(leader, follower, produceRequest("t", 30_000), wire.None)
	s.compare(leader, follower, deleteBefore(1, 30_000), wire.None)
	follower.Freeze(t)
	s.compare(leader, nil, produceRequest("t", waitMs), wire.RequestTimedOut)
	s.compare(leader, nil, deleteBefore(2, waitMs), wire.RequestTimedOut)
	s.checkAbandonedProduce(leader)
	follower.Signal(syscall.SIGCONT)

	s.compareGroupRequests()
	s.compareTransactionRequests()
	s.compareShareRequests()
}

// checkAbandonedProduce checks that a request counts if its client disconnects before the response.
func (s *site) checkAbandonedProduce(n *fleet.Node) {
	total := func() float64 {
		return harness.Scrape(s, n.Get("metrics.listener")).Sum(prefix+"totaltimems_sum", `"Produce"`)
	}
	before := total()
	ctx, cancel := context.WithCancel(s.Context())
	defer cancel()
	conn := s.direct(n, onWrite(func(key int16) {
		if key == wire.APIKeyProduce {
			time.AfterFunc(waitMs*time.Millisecond, cancel)
		}
	}))
	if _, err := conn.Request(ctx, produceRequest("t", 4*waitMs)); err == nil {
		s.Fatal("the request did not wait")
	}
	waittest.Eventually(s, func() error {
		if got := total() - before; got < waitMs/2 {
			return fmt.Errorf("the abandoned request counts as %v ms", got)
		}
		return nil
	})
}

func (s *site) compareGroupRequests() {
	s.brolga("consumer-groups --reset-offsets --group first --topic t --to-latest --execute")
	leader, follower := s.replicasOf("__consumer_offsets")
	joined := s.compare(leader, nil, &kmsg.JoinGroupRequest{Group: "g", SessionTimeoutMillis: 30_000, RebalanceTimeoutMillis: 30_000,
		ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}}}, wire.None).(*kmsg.JoinGroupResponse)
	for _, req := range []kmsg.Request{
		&kmsg.SyncGroupRequest{Group: "g", Generation: joined.Generation, MemberID: joined.MemberID, ProtocolType: new("consumer"),
			Protocol: new("range")},
		&kmsg.OffsetCommitRequest{Group: "h", Generation: -1,
			Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{}}}}},
		&kmsg.OffsetDeleteRequest{Group: "h",
			Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}},
		&kmsg.DeleteGroupsRequest{Groups: []string{"first"}},
		&kmsg.ConsumerGroupHeartbeatRequest{Group: "modern", MemberID: "m", RebalanceTimeoutMillis: 30_000, SubscribedTopicNames: []string{"t"},
			Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}},
		&kmsg.ShareGroupHeartbeatRequest{GroupID: "shared", MemberID: shareMember, SubscribedTopicNames: []string{"idle"}},
	} {
		s.compare(leader, follower, req, wire.None)
	}
}

func (s *site) compareTransactionRequests() {
	_, _, err := s.Client(s, kgo.TransactionalID("first")).ProducerID(s.Context())
	s.must(err)
	leader, follower := s.replicasOf("__transaction_state")
	p := s.compare(leader, follower, &kmsg.InitProducerIDRequest{TransactionalID: new("x"), TransactionTimeoutMillis: 60_000,
		ProducerID: -1, ProducerEpoch: -1}, wire.None).(*kmsg.InitProducerIDResponse)
	s.compare(leader, follower, &kmsg.AddPartitionsToTxnRequest{TransactionalID: "x", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "t", Partitions: []int32{0}}}}, wire.None)
	s.compare(leader, follower,
		&kmsg.AddOffsetsToTxnRequest{TransactionalID: "x", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Group: "h"}, wire.None)
	coordinator, other := s.replicasOf("__consumer_offsets")
	s.compare(coordinator, other, &kmsg.TxnOffsetCommitRequest{TransactionalID: "x", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch,
		Group: "h", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}}}}, wire.None)

	// The topic has one replica, so this request waits only until the coordinator has added the partition.
	b := batch.NewBuilder(batch.BuilderOptions{ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Transactional: true})
	b.Append(time.Now().UnixMilli(), nil, []byte("v"))
	s.brolga(fmt.Sprint("topics --create --topic single --replica-assignment ", leader.ID))
	s.produce("single", 1, 1)
	produce := produceRequest("single", 30_000)
	produce.TransactionID, produce.Topics[0].Partitions[0].Records = new("x"), b.Build(nil)
	s.compare(leader, follower, produce, wire.None)
	s.compare(leader, follower, &kmsg.EndTxnRequest{TransactionalID: "x", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch}, wire.None)
}

const shareMember = "AAAAAAAAAAAAAAAAAAAAAg"

func (s *site) compareShareRequests() {
	m, err := s.Admin(s).Metadata(s.Context(), "idle")
	s.must(err)
	fetch := kmsg.NewPtrShareFetchRequest()
	fetch.GroupID, fetch.MemberID = new("shared"), new(shareMember)
	fetch.MaxWaitMillis, fetch.MinBytes = waitMs, 1
	fetch.MaxRecords, fetch.BatchSize = 1, 1
	fetch.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: m.Topics["idle"].ID, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	s.compare(s.Node(1), nil, fetch, wire.None)
}
