package sampler

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/wording"
)

// TopicPartition identifies a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Metadata is an immutable snapshot of a cluster's brokers and topics.
type Metadata struct {
	At                 time.Time
	ClusterID          string
	Controller         int32
	Brokers            []Broker // sorted by ID, including offline brokers
	Topics             map[string]*Topic
	Names              []string // sorted
	Internal           int
	Partitions         int // including internal topics
	InternalPartitions int

	degraded []string // topics with offline or under-replicated partitions, sorted
}

// Broker describes a broker and its advertised address.
type Broker struct {
	ID     int32
	Host   string
	Port   int32
	Rack   string
	Online bool
}

// Topic describes a topic. UnderReplicated and Offline are partition counts.
type Topic struct {
	Name              string
	ID                [16]byte
	Internal          bool
	Partitions        []Partition // indexed by partition
	ReplicationFactor int         // the maximum over all partitions
	UnderReplicated   int
	Offline           int
	Problem           error
}

// Partition describes a partition. Leader is -1 if it is offline.
type Partition struct {
	Leader   int32
	Epoch    int32
	Replicas []int32
	ISR      []int32
	Offline  []int32
}

// FetchMetadata requests the metadata of all topics from any broker.
func (k *Cluster) FetchMetadata(ctx context.Context, prev *Metadata) (*Metadata, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = false
	response, err := k.requestAny(ctx, req)
	if err != nil {
		return nil, err
	}
	resp := response.(*kmsg.MetadataResponse)
	m := k.newMetadata(resp, prev)
	m.Controller = k.activeController(ctx, resp)
	return m, nil
}

func (k *Cluster) newMetadata(resp *kmsg.MetadataResponse, prev *Metadata) *Metadata {
	m := &Metadata{At: k.Now(), Controller: resp.ControllerID, Topics: make(map[string]*Topic, len(resp.Topics))}
	if resp.ClusterID != nil {
		m.ClusterID = *resp.ClusterID
	}
	for _, t := range resp.Topics {
		if t.Topic == nil || t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			continue
		}
		addTopic(m, newTopic(t))
	}
	slices.Sort(m.Names)
	slices.Sort(m.degraded)
	addBrokers(m, resp, prev, k.Probes.Newest.Load())
	return m
}

func newTopic(t kmsg.MetadataResponseTopic) *Topic {
	topic := &Topic{Name: *t.Topic, ID: t.TopicID, Internal: t.IsInternal, Problem: kerr.ErrorForCode(t.ErrorCode)}
	slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
	topic.Partitions = make([]Partition, 0, len(t.Partitions))
	for i, p := range t.Partitions {
		if p.Partition != int32(i) {
			break // after a gap, indexes would no longer match partition numbers
		}
		topic.Partitions = append(topic.Partitions, Partition{
			Leader: p.Leader, Epoch: p.LeaderEpoch, Replicas: p.Replicas, ISR: p.ISR, Offline: p.OfflineReplicas})
		topic.ReplicationFactor = max(topic.ReplicationFactor, len(p.Replicas))
		if len(p.ISR) < len(p.Replicas) {
			topic.UnderReplicated++
		}
		if p.Leader < 0 {
			topic.Offline++
		}
	}
	return topic
}

func addTopic(m *Metadata, t *Topic) {
	m.Topics[t.Name] = t
	m.Names = append(m.Names, t.Name)
	m.Partitions += len(t.Partitions)
	if t.UnderReplicated+t.Offline > 0 {
		m.degraded = append(m.degraded, t.Name)
	}
	if t.IsInternal() {
		m.Internal++
		m.InternalPartitions += len(t.Partitions)
	}
}

// addBrokers adds the brokers in the response as online. Brokers that still host replicas or are still registered are
// added as offline. If the registrations are unknown, the brokers that were seen before are added instead.
func addBrokers(m *Metadata, resp *kmsg.MetadataResponse, prev *Metadata, probe *Probe) {
	known := map[int32]Broker{}
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			for _, id := range p.Replicas {
				known[id] = Broker{ID: id}
			}
		}
	}
	var others []Broker
	switch {
	case probe != nil && probe.Registered != nil && m.At.Sub(probe.At) <= maxProbeAge:
		others = probe.Registered
	case prev != nil && prev.ClusterID == m.ClusterID:
		others = prev.Brokers
	}
	for _, b := range others {
		b.Online = false
		known[b.ID] = b
	}
	for _, b := range resp.Brokers {
		rack := ""
		if b.Rack != nil {
			rack = *b.Rack
		}
		known[b.NodeID] = Broker{ID: b.NodeID, Host: b.Host, Port: b.Port, Rack: rack, Online: true}
	}
	for _, b := range known {
		m.Brokers = append(m.Brokers, b)
	}
	slices.SortFunc(m.Brokers, func(a, b Broker) int { return int(a.ID - b.ID) })
}

// Broker returns the broker with the given ID.
func (m *Metadata) Broker(id int32) (Broker, bool) {
	i := slices.IndexFunc(m.Brokers, func(b Broker) bool { return b.ID == id })
	if i < 0 {
		return Broker{}, false
	}
	return m.Brokers[i], true
}

// Online returns the number of online brokers.
func (m *Metadata) Online() int {
	n := 0
	for _, b := range m.Brokers {
		if b.Online {
			n++
		}
	}
	return n
}

// Topic returns the named topic, or a 404 error if it does not exist.
func (m *Metadata) Topic(name string) (*Topic, error) {
	t := m.Topics[name]
	if t == nil {
		return nil, &failure.Error{
			Status: 404, Code: kerr.UnknownTopicOrPartition.Message, Message: "Topic " + wording.Clip(name, 249) + " does not exist.",
		}
	}
	return t, t.Problem
}

// IsInternal reports whether the topic is marked as internal, belongs to the schema registry, or starts with two underscores.
func (t *Topic) IsInternal() bool {
	return t.Internal || t.Name == "_schemas" || strings.HasPrefix(t.Name, "__")
}
