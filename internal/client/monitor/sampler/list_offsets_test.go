package sampler

import (
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records"
)

// A large request goes to the leaders in the cached metadata, and is retried for partitions whose leader has changed.
func TestListOffsetsOfManyPartitions(t *testing.T) {
	const partitions = maxRoutedPartitions + 1
	fake, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.SeedTopics(partitions, "t"))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	s, err := Open(t.Context(), "fake", Options{Bootstrap: fake.ListenAddrs()}, slog.New(slog.DiscardHandler), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	producer, release, err := s.Producers.Acquire(new(clusterinfo.Topic), records.ProducerOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer release(false)
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Partition: 7}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	m, err := s.FetchMetadata(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	s.Meta.Newest.Store(m)
	if err := fake.MoveTopicPartition("t", 7, (m.Topics["t"].Partitions[7].Leader+1)%3); err != nil {
		t.Fatal(err)
	}
	want := map[clusterinfo.TopicPartition]int64{{Topic: "missing", Partition: 0}: clusterinfo.AtEnd}
	for p := range int32(partitions) {
		want[clusterinfo.TopicPartition{Topic: "t", Partition: p}] = clusterinfo.AtEnd
	}
	found, sum := s.ListOffsets(t.Context(), 0, want), int64(0)
	for p := range want {
		if l := found[p]; (l.Err != nil) != (p.Topic == "missing") {
			t.Errorf("%v: got error %v", p, l.Err)
		} else if l.Err == nil {
			sum += l.Offset
		}
	}
	if sum != 1 {
		t.Errorf("the end offsets add up to %d, want 1", sum)
	}
}
