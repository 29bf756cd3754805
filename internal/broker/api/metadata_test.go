package api

import (
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestDeadBrokerStaysListedForLibrdkafka verifies that a dead broker stays listed for as long as Kafka would take to
// fence it. librdkafka's transactions can hang if the group's coordinator is not listed.
func TestDeadBrokerStaysListedForLibrdkafka(t *testing.T) {
	b := newDataBroker(t)
	b.configure("broker.session.timeout.ms=3600000")
	fence := func(ago time.Duration) {
		editor := metadata.NewEditor(b.now())
		editor.TimestampMs = time.Now().Add(-ago).UnixMilli()
		for id, host := range map[int32]string{1: "one", 2: "two"} {
			r := &wire.RegisterBrokerRecord{BrokerId: id, BrokerEpoch: 1}
			r.EndPoints = []wire.RegisterBrokerRecordBrokerEndpoint{{Name: listenerName, Host: host, Port: 9092}}
			if err := editor.Apply(r); err != nil {
				t.Fatal(err)
			}
		}
		if err := editor.Apply(&wire.FenceBrokerRecord{Id: 2, Epoch: 1}); err != nil {
			t.Fatal(err)
		}
		b.offset += 3
		b.mu.Lock()
		b.image, _ = editor.Publish(b.offset, 1)
		b.mu.Unlock()
	}
	for _, c := range []struct {
		software string
		ago      time.Duration
		want     int
	}{
		{"librdkafka", 0, 2}, {"confluent-kafka-python", time.Minute, 2}, {"librdkafka", 61 * time.Minute, 1},
		{"apache-kafka-java", 0, 1},
	} {
		fence(c.ago)
		client := b.client()
		hello := &wire.ApiVersionsRequest{ClientSoftwareName: c.software, ClientSoftwareVersion: "1"}
		client.roundTrip(hello, 3, new(wire.ApiVersionsResponse))
		var resp wire.MetadataResponse
		client.roundTrip(&wire.MetadataRequest{}, 12, &resp)
		if len(resp.Brokers) != c.want {
			t.Errorf("%s, %s after the death: %d brokers, want %d", c.software, c.ago, len(resp.Brokers), c.want)
		}
	}
}

func (b *dataBroker) register(id int32) {
	r := &wire.RegisterBrokerRecord{BrokerId: id, BrokerEpoch: 1}
	r.EndPoints = []wire.RegisterBrokerRecordBrokerEndpoint{{Name: listenerName, Host: "one", Port: 9092}}
	b.apply(r)
}

// TestRepeatedMetadata verifies that a cached response is used only while it is current, and only for clients that
// would get the same response.
func TestRepeatedMetadata(t *testing.T) {
	b := newDataBroker(t)
	b.register(1)
	b.topic("a", 1000)
	b.topic("b", 1000)
	client := b.client()
	partitions := func(name string, version int16) (count int) {
		t.Helper()
		var resp wire.MetadataResponse
		client.roundTrip(&wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{{Name: &name}}}, version, &resp)
		requireEqual(t, len(resp.Topics), 1, "asked for %s: topics", name)
		requireEqual(t, *resp.Topics[0].Name, name, "topic name")
		requireEqual(t, len(resp.Brokers), b.now().BrokerCount(), "asked for %s: brokers", name)
		return len(resp.Topics[0].Partitions)
	}
	check := func(want int) {
		t.Helper()
		for i, name := range []string{"a", "a", "a", "b", "a", "b", "b", "b", "a"} {
			for _, version := range []int16{12, 12, 8} {
				if got := partitions(name, version); got != want {
					t.Fatalf("request %d for %s, version %d: %d partitions, want %d", i, name, version, got, want)
				}
			}
		}
	}
	check(1000)
	kept := b.api.metadataCache.last.Load()
	if kept == nil {
		t.Fatal("nothing is kept")
	}
	for _, name := range []string{"a", "b"} {
		b.apply(partitionRecord(name, 1000, 1, 1))
	}
	check(1001)
	if b.api.metadataCache.last.Load() == kept {
		t.Error("an old response is kept")
	}
	b.apply(&wire.FenceBrokerRecord{Id: 2, Epoch: 1})
	var resp wire.MetadataResponse
	if client.roundTrip(&wire.MetadataRequest{}, 12, &resp); len(resp.Brokers) != 1 {
		t.Errorf("%d brokers, and one of two is dead", len(resp.Brokers))
	}
}

// TestRepeatedMetadataOfCreatedTopic verifies that a response that created a topic is not cached, because its broker
// list is from the earlier image.
func TestRepeatedMetadataOfCreatedTopic(t *testing.T) {
	n, b := newForwardingPair(t)
	b.register(1)
	b.topic("large", 1000)
	b.topic("again", 1)
	channel := n.client()
	b.forwarding(func(e *wire.EnvelopeRequest) (*wire.EnvelopeResponse, error) {
		resp := new(wire.EnvelopeResponse)
		channel.roundTrip(e, 0, resp)
		b.register(3)
		b.topic("again", 1)
		return resp, nil
	})
	client := b.client()
	for i := range 4 {
		if i == 1 {
			b.apply(&wire.RemoveTopicRecord{TopicId: topicID("again")})
		}
		var resp wire.MetadataResponse
		client.roundTrip(&wire.MetadataRequest{
			AllowAutoTopicCreation: true, Topics: []wire.MetadataRequestTopic{{Name: new("large")}, {Name: new("again")}},
		}, 12, &resp)
		if len(resp.Topics) != 2 || resp.Topics[1].ErrorCode != wire.None {
			t.Fatalf("request %d: %d topics, the last %+v", i, len(resp.Topics), resp.Topics[len(resp.Topics)-1])
		}
		if want := b.now().BrokerCount(); i != 1 && len(resp.Brokers) != want {
			t.Errorf("request %d: %d brokers, want %d", i, len(resp.Brokers), want)
		}
	}
}

// TestRepeatedMetadataOfLongRequest verifies that a very long request, which would be retained with its response, is
// not cached.
func TestRepeatedMetadataOfLongRequest(t *testing.T) {
	b := newDataBroker(t)
	b.register(1)
	b.topic("large", 1000)
	req := &wire.MetadataRequest{Topics: slices.Repeat([]wire.MetadataRequestTopic{{Name: new("large")}}, maxCachedBytes/20)}
	client := b.client()
	for range 2 {
		client.roundTrip(req, 12, new(wire.MetadataResponse))
	}
	if kept := b.api.metadataCache.last.Load(); kept != nil {
		t.Errorf("a request of %d bytes is kept", len(kept.request))
	}
}
