package metrics

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// Topic counts the traffic of one topic (BrokerTopicMetrics).
type Topic struct {
	MessagesIn          Counter // records
	BytesIn             Counter // from producers
	BytesOut            Counter // to consumers
	BytesRejected       Counter
	ReplicationBytesIn  Counter // from leaders
	ReplicationBytesOut Counter // to followers
	ProduceRequests     Counter // partitions in produce requests
	FetchRequests       Counter // partitions in fetch requests
	FailedProduce       Counter
	FailedFetch         Counter
	InvalidMagic        Counter // records rejected for an invalid magic byte
	InvalidCRC          Counter // batches rejected for an invalid checksum
	InvalidSequence     Counter // batches rejected for an invalid offset or sequence number
	NullKeyCompacted    Counter // records without a key for a compacted topic

	remote atomic.Pointer[RemoteTopic]
}

// topicCounters are the fields of Topic with their names.
var topicCounters = [...]struct {
	name, help string
	of         func(*Topic) *Counter
}{
	{"messagesin", "Records received.", func(t *Topic) *Counter { return &t.MessagesIn }},
	{"bytesin", "Bytes received from producers.", func(t *Topic) *Counter { return &t.BytesIn }},
	{"bytesout", "Bytes sent to consumers.", func(t *Topic) *Counter { return &t.BytesOut }},
	{"bytesrejected", "Bytes in rejected batches.", func(t *Topic) *Counter { return &t.BytesRejected }},
	{"replicationbytesin", "Bytes fetched from leaders.", func(t *Topic) *Counter { return &t.ReplicationBytesIn }},
	{"replicationbytesout", "Bytes sent to followers.", func(t *Topic) *Counter { return &t.ReplicationBytesOut }},
	{"totalproducerequests", "Produce requests, counted per partition.", func(t *Topic) *Counter { return &t.ProduceRequests }},
	{"totalfetchrequests", "Fetch requests, counted per partition.", func(t *Topic) *Counter { return &t.FetchRequests }},
	{"failedproducerequests", "Failed produce requests, counted per partition.", func(t *Topic) *Counter { return &t.FailedProduce }},
	{"failedfetchrequests", "Failed fetch requests, counted per partition.", func(t *Topic) *Counter { return &t.FailedFetch }},
	{"invalidmagicnumberrecords", "Records rejected for an invalid magic byte.", func(t *Topic) *Counter { return &t.InvalidMagic }},
	{"invalidmessagecrcrecords", "Batches rejected for an invalid checksum.", func(t *Topic) *Counter { return &t.InvalidCRC }},
	{"invalidoffsetorsequencerecords", "Batches rejected for an invalid offset or sequence number.",
		func(t *Topic) *Counter { return &t.InvalidSequence }},
	{"nokeycompactedtopicrecords", "Records rejected by a compacted topic for having no key.",
		func(t *Topic) *Counter { return &t.NullKeyCompacted }},
}

// Topics holds the counters of all topics.
type Topics struct {
	mu      sync.RWMutex
	byName  map[string]*Topic
	retired Topic // counts of deleted topics
}

// Get returns the counters of a topic. Callers should cache the result with the partition.
func (t *Topics) Get(name string) *Topic {
	t.mu.RLock()
	topic := t.byName[name]
	t.mu.RUnlock()
	if topic != nil {
		return topic
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if topic = t.byName[name]; topic == nil {
		if t.byName == nil {
			t.byName = map[string]*Topic{}
		}
		topic = &Topic{}
		t.byName[name] = topic
	}
	return topic
}

// Remove drops the series of a topic that is no longer on this broker. Its counts remain in the totals across all
// topics.
func (t *Topics) Remove(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	topic := t.byName[name]
	if topic == nil {
		return
	}

	delete(t.byName, name)
	for _, c := range topicCounters {
		c.of(&t.retired).Add(c.of(topic).Value())
	}
	if remote := topic.remote.Load(); remote != nil {
		for _, c := range remoteCounters {
			c.of(t.retired.Remote()).Add(c.of(remote).Value())
		}
	}
}

// collect reports each topic's counters and, without a label, their sums.
func (t *Topics) collect(out *emitter) {
	t.mu.RLock()
	defer t.mu.RUnlock()

	var perTopic [len(topicCounters)]*descriptor
	var sums [len(topicCounters)]int64
	name := func(counter string) string { return "kafka_server_brokertopicmetrics_" + counter + "_total" }
	for i, counter := range topicCounters {
		perTopic[i] = out.desc(name(counter.name), counter.help, "topic")
	}

	// The series of a topic are consecutive, so that they share their labels.
	for _, topic := range slices.Sorted(maps.Keys(t.byName)) {
		for i, counter := range topicCounters {
			n := counter.of(t.byName[topic]).Value()
			sums[i] += n
			out.counter(perTopic[i], n, topic)
		}
	}

	for i, counter := range topicCounters {
		out.counter(out.desc(name(counter.name), counter.help), sums[i]+counter.of(&t.retired).Value())
	}
}
