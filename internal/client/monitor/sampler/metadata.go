package sampler

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
)

// FetchMetadata requests the metadata of all topics from any broker.
func (s *Sampler) FetchMetadata(ctx context.Context, prev *clusterinfo.Metadata) (*clusterinfo.Metadata, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = false
	response, err := s.RequestAny(ctx, req)
	if err != nil {
		return nil, err
	}

	resp := response.(*kmsg.MetadataResponse)
	m := s.newMetadata(resp, prev)
	m.Controller = s.activeController(ctx, resp)

	// Listing reassignments needs a controller and DESCRIBE on the cluster, as finding the controller does. Only the health model uses them.
	if len(m.Degraded) > 0 && m.Controller >= 0 && !s.Meta.manual {
		explainMissingReplicas(ctx, m, s.RequestAny)
	}
	return m, nil
}

// newMetadataRequest asks for the named topics, or for all topics if there are no names.
func newMetadataRequest(names []string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return req
}

// newMetadata converts a response, omitting the topics that do not exist. prev may be nil.
func (s *Sampler) newMetadata(resp *kmsg.MetadataResponse, prev *clusterinfo.Metadata) *clusterinfo.Metadata {
	meta := &clusterinfo.Metadata{
		At: s.Now(), Controller: resp.ControllerID, Topics: make(map[string]*clusterinfo.Topic, len(resp.Topics)),
		ClusterID: jsontype.OrZero(resp.ClusterID),
	}

	for _, t := range resp.Topics {
		if t.Topic == nil || t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			continue
		}
		addTopic(meta, newTopic(t))
	}
	slices.Sort(meta.Names)
	slices.Sort(meta.Degraded)

	addBrokers(meta, resp, prev, s.Health().CurrentProbe())
	return meta
}

func newTopic(t kmsg.MetadataResponseTopic) *clusterinfo.Topic {
	topic := &clusterinfo.Topic{Name: *t.Topic, ID: t.TopicID, Internal: t.IsInternal, Problem: kerr.ErrorForCode(t.ErrorCode)}
	slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
	topic.Partitions = make([]clusterinfo.Partition, 0, len(t.Partitions))
	for i, p := range t.Partitions {
		if p.Partition != int32(i) {
			break // after a gap, indexes would no longer match partition numbers
		}
		topic.Partitions = append(topic.Partitions, clusterinfo.Partition{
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

func addTopic(m *clusterinfo.Metadata, t *clusterinfo.Topic) {
	m.Topics[t.Name] = t
	m.Names = append(m.Names, t.Name)
	m.Partitions += len(t.Partitions)
	if t.UnderReplicated+t.Offline > 0 {
		m.Degraded = append(m.Degraded, t.Name)
	}
	if t.IsInternal() {
		m.Internal++
		m.InternalPartitions += len(t.Partitions)
	}
}

// addBrokers adds the brokers in the response as online. Brokers that still host replicas or are still registered are
// added as offline. If the registrations are unknown, the brokers that were seen before are added instead.
func addBrokers(meta *clusterinfo.Metadata, resp *kmsg.MetadataResponse, prev *clusterinfo.Metadata, probe *healthcheck.Probe) {
	known := map[int32]clusterinfo.Broker{}
	for _, t := range meta.Topics {
		for _, p := range t.Partitions {
			for _, id := range p.Replicas {
				known[id] = clusterinfo.Broker{ID: id}
			}
		}
	}

	var others []clusterinfo.Broker
	switch {
	case probe != nil && probe.Registered != nil:
		others = probe.Registered
	case prev != nil && prev.ClusterID == meta.ClusterID:
		others = prev.Brokers
	}
	for _, b := range others {
		b.Online = false
		known[b.ID] = b
	}

	for _, b := range clusterinfo.LiveBrokers(resp) {
		known[b.NodeID] = clusterinfo.Broker{ID: b.NodeID, Host: b.Host, Port: b.Port, Rack: jsontype.OrZero(b.Rack), Online: true}
	}

	for _, b := range known {
		meta.Brokers = append(meta.Brokers, b)
	}
	slices.SortFunc(meta.Brokers, func(a, b clusterinfo.Broker) int { return int(a.ID - b.ID) })
}

// MetadataFor is like Metadata, for a caller that will look up topics by name. If one of them is missing, it requests the metadata
// again, once, because the topic may be newer than the cached snapshot. A topic that does not exist is not an error.
func (s *Sampler) MetadataFor(ctx context.Context, topics ...string) (*clusterinfo.Metadata, error) {
	meta, err := s.Metadata(ctx)
	if err != nil {
		return nil, err
	}

	missing := func(name string) bool {
		_, err := meta.Topic(name)
		return err != nil
	}
	if slices.ContainsFunc(topics, missing) {
		return cmp.Or(s.RefreshMetadata(ctx), meta), nil
	}
	return meta, nil
}

// FindTopic returns a topic and the metadata in which it was found.
func (s *Sampler) FindTopic(ctx context.Context, name string) (*clusterinfo.Metadata, *clusterinfo.Topic, error) {
	meta, err := s.MetadataFor(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	topic, err := meta.Topic(name)
	return meta, topic, err
}

// CurrentTopic is like FindTopic, but asks a broker again, because the topic may have been re-created or lost a leader since the snapshot.
func (s *Sampler) CurrentTopic(ctx context.Context, name string) (*clusterinfo.Topic, error) {
	_, topic, err := s.FindTopic(ctx, name)
	if err != nil {
		return nil, err
	}

	// The snapshot stands if that broker does not respond, or has yet to learn of the topic.
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if meta, err := s.fetchTopics(ctx, name); err == nil && meta.Topics[name] != nil {
		return meta.Topic(name)
	}
	return topic, nil
}

// RefreshMetadata requests the metadata again, and returns the newest snapshot, or nil if there is none.
func (s *Sampler) RefreshMetadata(ctx context.Context) *clusterinfo.Metadata {
	s.AwaitRefresh(ctx, s.Meta)
	return s.Meta.Newest.Load()
}
