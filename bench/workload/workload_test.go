package workload

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestPayloadsAreJSONWithAnID(t *testing.T) {
	p := newPayloads()
	for i := range int64(5000) {
		id := i * (math.MaxInt64 / 5000)
		v := p.value(id)
		if len(v) != RecordBytes {
			t.Fatalf("got %d bytes, want %d: %s", len(v), RecordBytes, v)
		}
		if !json.Valid(v) {
			t.Fatalf("the value is not JSON: %s", v)
		}
		if got := idOf(v); got != id {
			t.Fatalf("got the ID %d, want %d: %s", got, id, v)
		}
	}
	for _, foreign := range []string{"", "12", idPrefix, idPrefix + "x"} {
		if id := idOf([]byte(foreign)); id != -1 {
			t.Errorf("idOf(%q) = %d, want -1", foreign, id)
		}
	}
}

// A producer that stalls sends its records late, and each of them then arrives promptly. Timing them from the send
// would hide the stall.
func TestLatencyIsMeasuredFromTheSchedule(t *testing.T) {
	for _, test := range []struct {
		stall     time.Duration
		p99       time.Duration
		sustained bool
	}{
		{0, time.Millisecond, true},
		{105 * time.Millisecond, 96 * time.Millisecond, true},
		{500 * time.Millisecond, 491 * time.Millisecond, false},
	} {
		const count = 1000
		r := &recorder{count: count, interval: float64(time.Millisecond), maxP99: 100 * time.Millisecond, firstID: 7,
			latencies: make([]time.Duration, count)}
		for i := range count {
			sent := max(time.Duration(i)*time.Millisecond, test.stall)
			r.receive(int64(7+i), r.begin.Add(sent+time.Millisecond))
			r.receive(int64(7+i), r.begin.Add(time.Hour)) // a duplicate
		}
		r.receive(6, r.begin)
		r.receive(7+count, r.begin)
		res := r.result(count)
		if res.P99 != test.p99 {
			t.Errorf("stall of %v: got a p99 of %v, want %v", test.stall, res.P99, test.p99)
		}
		if res.Sustained != test.sustained {
			t.Errorf("stall of %v: sustained = %t, want %t", test.stall, res.Sustained, test.sustained)
		}
		if got := r.consumed(); got != count {
			t.Errorf("stall of %v: consumed %d records, want %d", test.stall, got, count)
		}
		if got := r.exceeded(r.begin.Add(2 * time.Second)); got == test.sustained {
			t.Errorf("stall of %v: exceeded = %t", test.stall, got)
		}
		if r.result(count - 1).Sustained {
			t.Error("a trial that stopped early counts as sustained")
		}
	}
}

func TestMissingRecordsEndATrial(t *testing.T) {
	r := &recorder{count: 1000, interval: float64(time.Millisecond), maxP99: 100 * time.Millisecond}
	if r.exceeded(r.begin.Add(110*time.Millisecond)) || !r.exceeded(r.begin.Add(111*time.Millisecond)) {
		t.Error("want the trial to end once more than 10 of 1,000 records are overdue")
	}
}

func TestClientsDeliverEveryRecordAndReportRejections(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(6, "orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	c, err := Connect(t.Context(), Config{Brokers: cluster.ListenAddrs(), Topic: "orders", Partitions: 6,
		Compression: kgo.SnappyCompression()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	trial := Trial{Rate: 2000, Duration: 100 * time.Millisecond, MaxP99: time.Hour}
	res, err := c.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	if res.Records != 200 {
		t.Errorf("got %d records, want 200", res.Records)
	}
	if res.Requests == 0 {
		t.Error("no requests were counted")
	}
	if !res.Sustained {
		t.Errorf("the rate was not sustained: %+v", res)
	}
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		req := r.(*kmsg.ProduceRequest)
		resp := req.ResponseKind().(*kmsg.ProduceResponse)
		topic := kmsg.ProduceResponseTopic{Topic: req.Topics[0].Topic, TopicID: req.Topics[0].TopicID}
		for _, p := range req.Topics[0].Partitions {
			topic.Partitions = append(topic.Partitions,
				kmsg.ProduceResponseTopicPartition{Partition: p.Partition, ErrorCode: kerr.InvalidRecord.Code})
		}
		resp.Topics = append(resp.Topics, topic)
		return resp, nil, true
	})
	if _, err := c.Run(t.Context(), trial); err == nil || !strings.Contains(err.Error(), "INVALID_RECORD") {
		t.Errorf("got %v, want the broker's error", err)
	}
}
