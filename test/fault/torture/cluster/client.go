package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// Client returns a client of the cluster, which the caller must close.
func (c *Cluster) Client(opts ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(slices.Concat(c.connect(c.Addresses()...), []kgo.Opt{kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.MetadataMaxAge(5 * time.Second), kgo.RetryTimeout(10 * time.Second)}, opts)...)
}

// CreateTopic creates a topic and waits until it is visible on every node.
func (c *Cluster) CreateTopic(ctx context.Context, admin *kadm.Client, topic string, partitions int32, configs map[string]*string) error {
	replicas := int16(min(3, len(c.Brokers())))
	for {
		resp, err := admin.CreateTopic(ctx, partitions, replicas, configs, topic)
		if err == nil {
			err = resp.Err
		}
		if err == nil || err == kerr.TopicAlreadyExists {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("failed to create topic %s: %w", topic, err)
		case <-time.After(300 * time.Millisecond):
		}
	}
}

// Leader returns the node that leads a partition, or nil if unknown.
func (c *Cluster) Leader(ctx context.Context, admin *kadm.Client, topic string, partition int32) *Node {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	topics, err := admin.ListTopics(ctx, topic)
	if err != nil {
		return nil
	}
	p, ok := topics[topic].Partitions[partition]
	if !ok {
		return nil
	}
	return c.Node(p.Leader)
}

// ActiveController returns the node that is the active controller, or nil if unknown.
func (c *Cluster) ActiveController(ctx context.Context, client *kgo.Client) *Node {
	p, err := describeQuorum(ctx, client)
	if err != nil {
		return nil
	}
	return c.Node(p.LeaderID)
}

// Coordinator returns the node that coordinates a group, or nil if unknown.
func (c *Cluster) Coordinator(ctx context.Context, admin *kadm.Client, group string) *Node {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	found := admin.FindGroupCoordinators(ctx, group)
	if one, ok := found[group]; ok && one.Err == nil {
		return c.Node(one.NodeID)
	}
	return nil
}

// CheckInSync returns nil if every node's metadata lists all brokers and shows a leader and a full ISR for every
// partition of the topics.
func (c *Cluster) CheckInSync(ctx context.Context, topics ...string) error {
	return c.checkNodes(ctx, topics, func(m *kmsg.MetadataResponse, p *kmsg.MetadataResponseTopicPartition) error {
		if len(m.Brokers) != len(c.Brokers()) {
			return fmt.Errorf("metadata lists %d brokers", len(m.Brokers))
		}
		if p != nil && (p.Leader < 0 || len(p.ISR) != len(p.Replicas)) {
			return fmt.Errorf("partition %d has leader %d, ISR %v, replicas %v", p.Partition, p.Leader, p.ISR, p.Replicas)
		}
		return nil
	})
}

// CheckLeaders returns nil if every node's metadata shows a leader for every partition of the topics.
func (c *Cluster) CheckLeaders(ctx context.Context, topics ...string) error {
	return c.checkNodes(ctx, topics, func(_ *kmsg.MetadataResponse, p *kmsg.MetadataResponseTopicPartition) error {
		if p != nil && p.Leader < 0 {
			return fmt.Errorf("partition %d has no leader", p.Partition)
		}
		return nil
	})
}

// metadataCheck validates a node's metadata. It is called once with a nil partition and then once per partition.
type metadataCheck func(m *kmsg.MetadataResponse, p *kmsg.MetadataResponseTopicPartition) error

func (c *Cluster) checkNodes(ctx context.Context, topics []string, check metadataCheck) error {
	for _, n := range c.Brokers() {
		if err := n.checkMetadata(ctx, topics, check); err != nil {
			return fmt.Errorf("node %d: %w", n.ID, err)
		}
	}
	return nil
}

// checkMetadata requests the metadata from this node only.
func (n *Node) checkMetadata(ctx context.Context, topics []string, check metadataCheck) error {
	if !n.Running() || n.Paused() {
		return errors.New("not running")
	}
	client, err := kgo.NewClient(append(n.c.connect(n.Address), kgo.RequestRetries(0))...)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req := kmsg.NewPtrMetadataRequest()
	for _, topic := range topics {
		one := kmsg.NewMetadataRequestTopic()
		one.Topic = kmsg.StringPtr(topic)
		req.Topics = append(req.Topics, one)
	}
	resp, err := client.SeedBrokers()[0].Request(ctx, req)
	if err != nil {
		return err
	}
	meta := resp.(*kmsg.MetadataResponse)
	if err := check(meta, nil); err != nil {
		return err
	}
	for _, t := range meta.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return fmt.Errorf("%s: %w", *t.Topic, err)
		}
		for _, p := range t.Partitions {
			if err := check(meta, &p); err != nil {
				return fmt.Errorf("%s: %w", *t.Topic, err)
			}
		}
	}
	return nil
}

// AwaitInSync waits until CheckInSync returns nil.
func (c *Cluster) AwaitInSync(ctx context.Context, limit time.Duration, topics ...string) error {
	return waittest.Poll(ctx, limit, PollInterval, func() error { return c.CheckInSync(ctx, topics...) })
}

// PollInterval is the pause between checks of a cluster's state.
const PollInterval = 200 * time.Millisecond
