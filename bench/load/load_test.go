package load_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/bench/load"
)

var shape = load.Shape{Partitions: 6, Producers: 3, InFlight: 5, Width: 4, Records: 2, Size: 100, Groups: 2}

// requestBytes is the size of the values in a request of shape.
const requestBytes = 4 * 2 * 100

// startBroker starts a broker that has the topic, and returns it with its address.
func startBroker(t *testing.T) (*kfake.Cluster, string) {
	t.Helper()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(int32(shape.Partitions), load.Topic))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	return broker, broker.ListenAddrs()[0]
}

// TestPaced verifies that each record yields one produce latency, one end-to-end latency per consumer and one echo
// latency.
func TestPaced(t *testing.T) {
	_, addr := startBroker(t)
	for round, consumers := range []int{0, 1, 3} {
		const perSecond = 200
		l, err := load.Paced(addr, load.Leader, perSecond, 100, consumers, 300*time.Millisecond)
		if err != nil {
			t.Fatal(err)
		}
		const want = perSecond * 3 / 10
		if len(l.Produce) != want {
			t.Errorf("round %d: got %d responses, want %d", round, len(l.Produce), want)
		}
		if len(l.Echo) != want {
			t.Errorf("round %d: got %d echoes, want %d", round, len(l.Echo), want)
		}
		if len(l.EndToEnd) != want*consumers {
			t.Errorf("round %d: got %d arrivals, want %d for each of %d consumers", round, len(l.EndToEnd), want, consumers)
		}
		for _, d := range append(l.Produce, append(l.Echo, l.EndToEnd...)...) {
			if d <= 0 {
				t.Fatalf("invalid latency %v", d)
			}
		}
	}
}

// The broker would drop a batch with a repeated sequence number, and the consumers would then miss it.
func TestFleetReadsWhatItWritesInEachRun(t *testing.T) {
	t.Parallel()
	_, addr := startBroker(t)
	fleet, err := shape.Connect(addr, load.Topic)
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()

	const requests = 50
	for range 2 {
		r, err := fleet.Run(t.Context(), requests*requestBytes)
		if err != nil {
			t.Fatal(err)
		}
		if want := requests * shape.Width * shape.Records; r.Records != want {
			t.Errorf("got %d records, want %d", r.Records, want)
		}
	}

	bytes, err := load.ReadBacklog(t.Context(), addr, load.Topic, shape.Partitions, 0)
	if err != nil {
		t.Fatal(err)
	}
	if values := 2 * requests * requestBytes; bytes < values {
		t.Errorf("the backlog has %d bytes, want more than the %d of its values", bytes, values)
	}
}

func TestAnErrorOfTheLastPartitionFailsTheRun(t *testing.T) {
	t.Parallel()
	broker, addr := startBroker(t)
	broker.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
		topic := kmsg.ProduceResponseTopic{Topic: load.Topic}
		for range shape.Width {
			topic.Partitions = append(topic.Partitions, kmsg.NewProduceResponseTopicPartition())
		}
		topic.Partitions[shape.Width-1].ErrorCode = kerr.NotEnoughReplicas.Code
		return &kmsg.ProduceResponse{Version: request.GetVersion(), Topics: []kmsg.ProduceResponseTopic{topic}}, nil, true
	})

	if err := shape.Fill(t.Context(), addr, load.Topic, requestBytes); err == nil || !strings.Contains(err.Error(), "error code 19") {
		t.Errorf("got the error %v, want error code 19", err)
	}
}
