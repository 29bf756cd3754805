package httpproxy_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

// writeBatch appends one compressed batch to partition 0.
func (f *fixture) writeBatch(topic string, codec kgo.CompressionCodec, records ...*kgo.Record) {
	client := f.newClient(kgo.DefaultProduceTopic(topic), kgo.ProducerBatchMaxBytes(90<<20), kgo.ProducerBatchCompression(codec),
		kgo.ManualFlushing())
	defer client.Close()
	var written kgo.FirstErrPromise
	for _, r := range records {
		client.Produce(f.t.Context(), r, written.Promise())
	}
	must(0, client.Flush(f.t.Context()))
	must(0, written.Err())
}

func TestAStreamReportsARecordThatIsTooLargeAndContinuesAfterIt(t *testing.T) {
	f := start(t)
	escapes := bytes.Repeat([]byte{0x1b}, 11<<20) // six bytes each in JSON
	for name, large := range map[string]*kgo.Record{
		"value": {Value: escapes}, "key": {Key: escapes}, "header-name": {Headers: []kgo.RecordHeader{{Key: string(escapes)}}},
		"header-value": {Headers: []kgo.RecordHeader{{Value: escapes}}}, "headers": {Headers: make([]kgo.RecordHeader, 100_001)},
		"long-header": {Headers: []kgo.RecordHeader{{Value: make([]byte, 45<<20)}}},
	} {
		f.createTopic(name, 2)
		f.writeBatch(name, kgo.ZstdCompression(), kgo.StringRecord("a"), large, kgo.StringRecord("b"))
		f.write(name, 1, "c", "d")
		path := "/topics/" + name + "/records"
		s := f.stream(path+"?follow=false", asEvents)
		got := ""
		e := s.next()
		for ; e.name == ""; e = s.next() {
			got += e.get("value") + " "
		}
		equal(t, name+": "+e.name+" "+e.get("error_code")+" "+e.get("partition")+" "+e.get("offset"), name+": error 50002 0 1")
		f.expect(204, "GET "+path, "", asEvents, "Last-Event-ID: "+e.id)
		contains(t, f.call("GET "+path, "", "Last-Event-ID: "+e.id).text, `"offset":1,"resume_id":"`)
		equal(t, sorted(got+f.values(name, "last-event-id="+e.get("resume_id"))), "a b c d")
	}
	equal(t, f.values("value", "partition=0", "filter=offset!=1"), "a b")
}

func TestAConsumerReportsARecordThatIsTooLargeAndContinuesAfterIt(t *testing.T) {
	f := start(t)
	for name, large := range map[string]*kgo.Record{
		"base64": {Value: make([]byte, 49<<20)}, "headers": {Headers: make([]kgo.RecordHeader, 100_001)},
	} {
		f.createTopic(name, 1)
		f.writeBatch(name, kgo.ZstdCompression(), kgo.StringRecord("a"), large, kgo.StringRecord("b"))
		c := f.instance(name, `"format":"binary"`).assign(name)
		equal(t, c.next(""), "YQ==")
		for range 2 {
			r := c.do(50002, "GET /records", "")
			equal(t, r.get("partition")+" "+r.get("offset"), "0 1")
		}
		c.do(204, "POST /positions", `{"offsets":[{"topic":"`+name+`","partition":0,"offset":2}]}`)
		equal(t, c.next(""), "Yg==")
	}
}

func TestLargeRecordsThatCompressWellAreDelivered(t *testing.T) {
	f := start(t)
	value := `{"text":"` + strings.Repeat("x", 17<<20) + `"}`
	codecs := []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()}
	for i, codec := range codecs {
		topic := fmt.Sprint("t", i)
		f.createTopic(topic, 1)
		s := f.stream("/topics/" + topic + "/records")
		f.writeBatch(topic, codec, kgo.StringRecord(value))
		e := s.frame()
		for e.data == "" && e.name == "" {
			e = s.frame()
		}
		if !strings.Contains(e.data, value) {
			t.Fatalf("got the event %q with %.300s", e.name, e.data)
		}
		s.body.Close()
	}
	equal(t, f.instance("g").assign("t0").next("") == value, true)
}

func TestLargeOffsetMetadataIsNotExpanded(t *testing.T) {
	f := start(t, embedded.WithTopic("wide", 300))
	var partitions []string
	for partition := range int32(300) {
		var offsets kadm.Offsets
		offsets.Add(kadm.Offset{Topic: "wide", Partition: partition, LeaderEpoch: -1, Metadata: strings.Repeat("\x01", 4096)})
		must(0, f.admin.CommitAllOffsets(t.Context(), "g", offsets))
		partitions = append(partitions, fmt.Sprintf(`{"topic":"wide","partition":%d}`, partition))
	}
	c := f.instance("g")
	contains(t, c.do(413, "GET /offsets", `{"partitions":[`+strings.Join(partitions, ",")+`]}`).text, "fewer partitions")
	equal(t, c.do(200, "GET /offsets", `{"partitions":[`+strings.Join(partitions[:100], ",")+`]}`).get("offsets.#"), "100")
}

// bloated is the balancer of another member, which pads its subscription or the assignments.
type bloated struct {
	kgo.GroupBalancer
	subscription, assignment int // bytes
}

func (b bloated) JoinGroupMetadata(topics []string, _ map[string][]int32, _ int32) []byte {
	return (&kmsg.ConsumerMemberMetadata{Topics: topics, UserData: make([]byte, b.subscription)}).AppendTo(nil)
}

func (b bloated) MemberBalancer(members []kmsg.JoinGroupResponseMember) (kgo.GroupMemberBalancer, map[string]struct{}, error) {
	var plan fixedPlan
	for _, m := range members {
		assignment := kmsg.ConsumerMemberAssignment{UserData: make([]byte, b.assignment)}
		plan = append(plan, kmsg.SyncGroupRequestGroupAssignment{MemberID: m.MemberID, MemberAssignment: assignment.AppendTo(nil)})
	}
	return plan, nil, nil
}

type fixedPlan []kmsg.SyncGroupRequestGroupAssignment

func (p fixedPlan) Balance(map[string]int32) kgo.IntoSyncAssignment            { return p }
func (p fixedPlan) IntoSyncAssignment() []kmsg.SyncGroupRequestGroupAssignment { return p }

func TestLargeDataOfAnotherMemberIsNotExpanded(t *testing.T) {
	f := start(t, embedded.WithConfig("message.max.bytes", "10000000"))
	join := func(group string, b bloated) (leave func()) {
		b.GroupBalancer = kgo.RangeBalancer()
		ctx, cancel := context.WithCancel(t.Context())
		member := f.newClient(kgo.WithContext(ctx), kgo.ConsumerGroup(group), kgo.ConsumeTopics("t"), kgo.Balancers(b))
		return func() { // Close would wait for the rebalance
			id, _ := member.GroupMetadata()
			cancel()
			req := &kmsg.LeaveGroupRequest{Group: group, Members: []kmsg.LeaveGroupRequestMember{{MemberID: id}}}
			must(req.RequestWith(t.Context(), f.client))
		}
	}
	awaitLeader := func(group string) {
		waittest.Until(t, "the group has a leader", func() bool {
			groups, _ := f.admin.DescribeGroups(t.Context(), group)
			return groups[group].State == "Stable"
		})
	}
	follower, leader := f.instance("a"), f.instance("b").subscribe("t")
	leaveA := join("a", bloated{assignment: 2 << 20})
	awaitLeader("a")
	awaitLeader("b")
	follower.subscribe("t")
	leaveB := join("b", bloated{subscription: 2 << 20})
	for _, c := range []consumer{follower, leader} {
		f.await("GET "+c.path+"/records", 500)
		contains(t, c.do(50002, "GET /records", "").text, "Another member")
	}
	leaveA()
	leaveB()
	for _, c := range []consumer{follower, leader} {
		f.await("GET "+c.path+"/records", 200)
	}
}

func TestConnectionsThatOnlyReadDoNotCountAsUnauthenticated(t *testing.T) {
	f := start(t).another(httpproxy.Timing{}, func(o *httpproxy.Options) { o.MaxConns = 16 })
	request := f.newRequest("GET /topics", nil, "Cookie: "+strings.Repeat("a=1;", 1000))
	conns := make([]net.Conn, 14)
	for range 2 {
		for i := range conns {
			if conns[i] == nil {
				conns[i] = must(net.Dial("tcp", request.URL.Host))
				defer conns[i].Close()
			}
			must(0, request.Write(conns[i]))
			response, err := http.ReadResponse(bufio.NewReader(conns[i]), request)
			if err != nil {
				t.Fatalf("connection %d was closed: %v", i, err)
			}
			must(io.Copy(io.Discard, response.Body))
			response.Body.Close()
		}
	}
}
