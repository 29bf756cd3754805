package topiclog

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// A topic is created with this setting, which is one less than the default and has no effect. It identifies a topic that
// is still empty as ours, for another node or after a crash.
const (
	signatureKey   = "max.compaction.lag.ms"
	signatureValue = "9223372036854775806"
)

var errMalformed = errors.New("the broker's response does not contain the topic")

// location is the topic's metadata.
type location struct {
	clusterID   string
	brokers     int
	exists      bool
	id          [16]byte // kept after the topic is deleted
	partitions  int
	leader      int32
	leaderEpoch int32
}

// settings are the relevant parts of the topic's configuration.
type settings struct {
	cleanupPolicy string
	createdHere   bool
}

// request sends one request with attemptTimeout.
func request[R kmsg.Response](ctx context.Context, to kmsg.Requestor, req kmsg.Request) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	resp, err := to.Request(ctx, req)
	typed, _ := resp.(R)
	return typed, err
}

// withMessage returns the error for a code, with the broker's message if there is one.
func withMessage(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil || message == nil || *message == "" {
		return err
	}
	return fmt.Errorf("%w (%s)", err, *message)
}

// locate reads the topic's metadata and configuration. The caller holds reading.
func (l *Log) locate(ctx context.Context, client *kgo.Client) error {
	resp, err := sched.Hedge(func() (*kmsg.MetadataResponse, error) {
		req := kmsg.NewPtrMetadataRequest()
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: &l.o.Topic}}
		return request[*kmsg.MetadataResponse](ctx, client, req)
	})
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 {
		return errMalformed
	}

	before, topic := l.snapshot(), resp.Topics[0]
	found := location{brokers: len(resp.Brokers), id: before.id, leader: -1, leaderEpoch: before.leaderEpoch}
	if resp.ClusterID != nil {
		found.clusterID = *resp.ClusterID
	}

	if topic.ErrorCode == kerr.UnknownTopicOrPartition.Code {
		cluster, err := sched.Hedge(func() (adminapi.SchemaStatus, error) { return l.clusterStatus(ctx, -1) }) // -1 asks any broker
		if err != nil {
			return err
		}
		// located stays false, so that each read looks for the topic again.
		l.change(func(v *view) { v.location, v.located, v.cluster = found, false, cluster })
		return nil
	}
	if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
		return err
	}

	found.exists, found.id, found.partitions = true, topic.TopicID, len(topic.Partitions)
	for _, p := range topic.Partitions {
		if p.Partition == 0 {
			found.leader, found.leaderEpoch = p.Leader, p.LeaderEpoch
		}
	}

	// Brokers that do not report topic IDs reveal a new topic only if the old one was seen to be absent.
	recreated := found.id != before.id || (!before.exists && found.id == [16]byte{})
	// The leader epoch of a topic never decreases, so a lower one comes from a broker with outdated metadata.
	if found.leader < 0 || (!recreated && found.leaderEpoch < before.leaderEpoch) {
		return kerr.LeaderNotAvailable
	}

	configured, err := l.describe(ctx, client.Broker(int(found.leader)))
	if err != nil {
		return err
	}
	cluster, err := l.clusterStatus(ctx, found.leader)
	if err != nil {
		return err
	}
	start, err := l.listOffset(ctx, client, &found, earliestOffset)
	if err != nil {
		return err
	}

	// The state is kept until the new topic has records; see view.orphaned.
	if recreated && before.position > 0 {
		l.change(func(v *view) {
			v.position = 0
			v.epoch = -1
			v.owned = false
			v.wasOwned = false
			v.orphaned = true
		})
	}

	trimmed := !recreated && before.position > 0 && (before.trimmed || start > before.start)
	l.change(func(v *view) {
		v.location, v.located = found, true
		v.settings, v.cluster = configured, cluster
		v.start, v.trimmed = start, trimmed
		v.claimedAt = 0
	})
	if trimmed && before.claimedAt >= start { // another node has accepted the loss
		l.reset("has lost records")
	}
	return nil
}

// describe reads the settings from the topic's configuration.
func (l *Log) describe(ctx context.Context, leader *kgo.Broker) (found settings, err error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: l.o.Topic, ConfigNames: []string{"cleanup.policy", signatureKey},
	}}

	resp, err := request[*kmsg.DescribeConfigsResponse](ctx, leader, req)
	if err != nil {
		return found, err
	}
	if len(resp.Resources) != 1 {
		return found, errMalformed
	}

	for _, c := range resp.Resources[0].Configs {
		switch {
		case c.Value == nil:
		case c.Name == "cleanup.policy":
			found.cleanupPolicy = *c.Value
		case c.Name == signatureKey:
			found.createdHere = *c.Value == signatureValue
		}
	}
	return found, withMessage(resp.Resources[0].ErrorCode, resp.Resources[0].ErrorMessage)
}

// create creates the topic unless it exists, and waits until it can be read.
func (l *Log) create(ctx context.Context) error {
	return l.retry(ctx, func() error {
		client, err := l.connect()
		if err != nil {
			return err
		}

		replicas := max(1, l.o.ReplicationFactor(l.snapshot().brokers))
		topic := kmsg.CreateTopicsRequestTopic{Topic: l.o.Topic, NumPartitions: 1, ReplicationFactor: int16(replicas)}
		set := func(name, value string) {
			topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
		}
		set("cleanup.policy", "compact")
		set("unclean.leader.election.enable", "false")
		set(signatureKey, signatureValue)
		if replicas >= 3 {
			set("min.insync.replicas", "2")
		}

		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics, req.TimeoutMillis = []kmsg.CreateTopicsRequestTopic{topic}, int32(attemptTimeout.Milliseconds())
		resp, err := request[*kmsg.CreateTopicsResponse](ctx, client, req)
		if err != nil {
			return err
		}
		if len(resp.Topics) != 1 {
			return errMalformed
		}

		switch err := withMessage(resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage); {
		case err == nil:
			l.o.Log.Info("Created the schema registry's topic", "topic", l.o.Topic, "replicationFactor", replicas)
		case !errors.Is(err, kerr.TopicAlreadyExists):
			return err
		}

		if err := l.Refresh(ctx); err != nil || l.snapshot().exists {
			return err
		}
		return kerr.UnknownTopicOrPartition // the metadata has not propagated yet
	})
}
