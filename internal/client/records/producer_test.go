package records_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records"
)

func (f *fixture) producers() *records.Producers {
	producers := records.NewProducers(f.ClientOptions, f.Now)
	f.t.Cleanup(producers.Close)
	return producers
}

// TestPartitionerMatchesJava verifies that PartitionOf agrees with the client library's, which other tests
// compare with the Java client.
func TestPartitionerMatchesJava(t *testing.T) {
	t.Parallel()
	theirs := kgo.StickyKeyPartitioner(nil).ForTopic("t")
	rapid.Check(t, func(t *rapid.T) {
		key := rapid.SliceOfN(rapid.Byte(), 1, 40).Draw(t, "key")
		n := rapid.IntRange(1, 1000).Draw(t, "partitions")
		want := theirs.Partition(&kgo.Record{Key: key}, n)
		if got := records.PartitionOf(key, n); int(got) != want {
			t.Fatalf("key %x of %d: %d, not %d", key, n, got, want)
		}
	})
	// Values from Kafka's own test of murmur2.
	for key, want := range map[string]int32{"21": -973932308, "foobar": -790332482, "a-little-bit-long-string": -985981536, "abc": 479470107} {
		if got := records.Murmur2([]byte(key), nil); got != want {
			t.Errorf("murmur2(%q) is %d, not %d", key, got, want)
		}
	}
}

func TestProduceDoesNotResendWithANewSequence(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	topic := f.topic("t", 1)
	f.fake.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		resp := r.ResponseKind().(*kmsg.ProduceResponse)
		topic := r.(*kmsg.ProduceRequest).Topics[0]
		resp.Topics = []kmsg.ProduceResponseTopic{{Topic: topic.Topic, TopicID: topic.TopicID,
			Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: kerr.UnknownProducerID.Code}}}}
		return resp, nil, true
	})
	producers := f.producers()
	write := func() (result records.Produced, err error) {
		err = producers.Write(t.Context(), topic, []*kgo.Record{{Topic: "t", Value: []byte("v")}}, records.ProducerOptions{}, &result)
		return result, err
	}
	problem := f.rejected(errorOf(write()), 502, kerr.OutOfOrderSequenceNumber.Message)
	if !strings.Contains(problem.Message, "may have been written") {
		t.Errorf("got %q", problem.Message)
	}
	if got, err := write(); err != nil || got.Written != 1 {
		t.Errorf("the next request: %+v, %v", got, err)
	}
}

func TestRecordsWithoutAKeyAvoidOfflinePartitions(t *testing.T) {
	t.Parallel()
	topic := &clusterinfo.Topic{Partitions: []clusterinfo.Partition{{Leader: -1}, {Leader: 0}, {Leader: -1}, {Leader: 2}}}
	var rw records.ReadWriter
	var got []int32
	for range 4 {
		got = append(got, rw.ChoosePartition(topic, nil, nil))
	}
	if want := []int32{1, 3, 1, 3}; !slices.Equal(got, want) {
		t.Errorf("partitions are %v, want %v", got, want)
	}
}
