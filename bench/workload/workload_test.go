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
		if v := p.value(id); len(v) != RecordBytes || !json.Valid(v) || idOf(v) != id {
			t.Fatalf("got %d bytes with ID %d, want %d bytes of JSON with ID %d: %s", len(v), idOf(v), RecordBytes, id, v)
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
		if res := r.result(count); res.P99 != test.p99 || res.Sustained != test.sustained || r.consumed() != count {
			t.Errorf("stall of %v: got %+v after %d records, want p99 %v, sustained %t", test.stall, res, r.consumed(), test.p99, test.sustained)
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
	if res, err := c.Run(t.Context(), trial); err != nil || res.Records != 200 || res.Requests == 0 || !res.Sustained {
		t.Errorf("got %+v, %v; want 200 records", res, err)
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
