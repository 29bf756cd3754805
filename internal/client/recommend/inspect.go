package recommend

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
)

const (
	// inspectTimeout limits each kind of request, so that a slow one does not leave the others unchecked.
	inspectTimeout = 8 * time.Second
	// resourcesPerRequest limits the topics or partitions in a request, and thereby the size of its response.
	resourcesPerRequest = 200
	// maxProducers is the number of producer IDs above which a partition is reported.
	maxProducers = 5000
)

// Cluster has the settings of a cluster, as far as they are known.
type Cluster struct {
	// Brokers is the number of brokers, including stopped ones, and Voters that of controllers. Each is 0 if it is unknown.
	Brokers, Voters int
	// Nodes are the brokers whose configuration is known.
	Nodes []Node
	// Unchecked names what the user may not read, or what the cluster hides.
	Unchecked []string
	// Failures are the requests that have failed for other reasons. A *BrokerError is among them for each broker that is missing from
	// Nodes although it responds.
	Failures []error

	registered      []int32
	running         []int32              // the brokers that are not fenced
	topics          []*clusterinfo.Topic // sorted by name
	topicConfigs    map[string]topicConfig
	manyProducers   []string // the partitions with more than maxProducers
	hasBalancer     bool     // `brolga cluster replication-factor` works
	readableByKafka bool     // see clusterinfo.Features
	fsyncPending    string   // the detail of health.FsyncPending
	syncLimits      []string // the details of health.SyncsLimitRate
}

// Node is the configuration of a broker.
type Node struct {
	ID int32
	// Node has the effective values, including defaults.
	exposure.Node

	entries []kmsg.DescribeConfigsResponseResourceConfig // with the source of each value; nil for a configuration file
}

// Value returns the effective value of a key, or "" if it has none.
func (n Node) Value(key string) string {
	value, _ := n.Get(key)
	return value
}

// Number returns the value of an integer key, which was validated when it was set.
func (n Node) Number(key string) int {
	value, _ := strconv.Atoi(n.Value(key))
	return value
}

// inFile returns the value that the file of a running broker gives to a key, or "".
func (n Node) inFile(key string) string {
	for _, entry := range n.entries {
		for _, own := range entry.ConfigSynonyms {
			if entry.Name == key && own.Name == key && own.Source == kmsg.ConfigSourceStaticBrokerConfig && own.Value != nil {
				return *own.Value
			}
		}
	}
	return ""
}

// topicConfig has the configs of a topic that affect durability.
type topicConfig struct {
	minISR  int
	unclean bool // unclean leader election is enabled on the topic itself
}

// BrokerError is a failure to read the configuration of a broker.
type BrokerError struct {
	Broker int32
	Err    error
}

func (e *BrokerError) Error() string {
	return fmt.Sprintf("failed to read the configuration of broker %d: %v", e.Broker, e.Err)
}

// Inspect reads the settings of a cluster. observed must come from the same sampler, and tells it which brokers not to wait for.
func Inspect(ctx context.Context, s *sampler.Sampler, observed health.Observations) *Cluster {
	cluster := &Cluster{Brokers: len(observed.Brokers.Value.List), Voters: len(observed.Quorum.Value.Voters)}
	i := inspection{cluster, s, observed.Brokers.Value.List}
	for _, fact := range observed.Facts.Value {
		if fact.Name == health.FsyncPending {
			cluster.fsyncPending = fact.Detail
		}
		if fact.Name == health.SyncsLimitRate {
			cluster.syncLimits = append(cluster.syncLimits, fact.Detail)
		}
	}

	for _, broker := range i.brokers {
		cluster.registered = append(cluster.registered, broker.ID)
		if broker.Fenced {
			continue
		}
		cluster.running = append(cluster.running, broker.ID)
		if broker.State(true) != health.StateDown {
			i.read(ctx, "broker configs", func(ctx context.Context) error { return i.readBroker(ctx, broker) })
		}
	}

	i.read(ctx, "topic configs", i.readTopics)
	i.read(ctx, "features", i.readFeatures)
	i.read(ctx, "producer IDs", i.countProducers)
	return cluster
}

// inspection fills in a Cluster.
type inspection struct {
	*Cluster
	sampler *sampler.Sampler
	brokers []health.Broker
}

// read runs one step, and records why its subject is unknown if it fails.
func (i inspection) read(ctx context.Context, subject string, step func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()

	switch err := step(ctx); {
	case err == nil:
	case errors.As(err, new(*BrokerError)):
		i.Failures = append(i.Failures, err)
	case !failure.Hidden(err):
		i.Failures = append(i.Failures, fmt.Errorf("failed to read the %s: %w", subject, err))
	case !slices.Contains(i.Unchecked, subject):
		i.Unchecked = append(i.Unchecked, subject)
	}
}

func (i inspection) readBroker(ctx context.Context, broker health.Broker) error {
	target := i.sampler.Broker(broker.ID)
	if broker.Failure != nil {
		target = connpool.Optional(i.sampler.RequestAny) // its advertised address fails, but it may be the bootstrap server
	}

	req := &kmsg.DescribeConfigsRequest{IncludeSynonyms: true, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(broker.ID)},
	}}
	resp, err := req.RequestWith(ctx, connpool.Optional(target.Request))
	if err == nil {
		err = failure.OfBroker(resp.Resources[0].ErrorCode, resp.Resources[0].ErrorMessage) // Optional rejects an empty response
	}

	switch {
	case err != nil && broker.Failure != nil:
		return nil // the health model reports this broker
	case failure.Hidden(err):
		return err
	case err != nil:
		return &BrokerError{broker.ID, err}
	}

	values := map[string]string{}
	for _, entry := range resp.Resources[0].Configs {
		if entry.Value != nil {
			values[entry.Name] = *entry.Value
		}
	}
	if values["log.dirs"]+values["log.dir"] == "" {
		return failure.ErrWithheld // the cluster lists only some configs, and the others must not count as unset
	}

	i.Nodes = append(i.Nodes, Node{ID: broker.ID, Node: exposure.Described(values), entries: resp.Resources[0].Configs})
	return nil
}

// readTopics reads the partitions and the configs of all topics. If the user may read only some configs, it keeps those.
func (i inspection) readTopics(ctx context.Context) (hidden error) {
	meta, err := i.sampler.FetchMetadata(ctx, nil) // not a sample, which could predate a remedy
	if err != nil {
		return err
	}
	for _, name := range meta.Names {
		i.topics = append(i.topics, meta.Topics[name])
	}

	i.topicConfigs = map[string]topicConfig{}
	for names := range slices.Chunk(meta.Names, resourcesPerRequest) {
		var req kmsg.DescribeConfigsRequest
		for _, name := range names {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: []string{minISRKey, uncleanKey},
			})
		}
		resp, err := req.RequestWith(ctx, connpool.Optional(i.sampler.RequestAny))
		if err != nil {
			return err
		}

		for _, resource := range resp.Resources {
			config := parseTopicConfig(resource.Configs)
			if config.minISR == 0 {
				hidden = failure.ErrWithheld
			}
			i.topicConfigs[resource.ResourceName] = config
		}
	}
	return hidden
}

func parseTopicConfig(entries []kmsg.DescribeConfigsResponseResourceConfig) (config topicConfig) {
	for _, entry := range entries {
		switch {
		case entry.Value == nil:
		case entry.Name == minISRKey:
			config.minISR, _ = strconv.Atoi(*entry.Value)
		case entry.Name == uncleanKey:
			config.unclean = *entry.Value == "true" && entry.Source == kmsg.ConfigSourceDynamicTopicConfig
		}
	}
	return config
}

func (i inspection) readFeatures(ctx context.Context) error {
	features, err := clusterinfo.ReadFeatures(ctx, connpool.Optional(i.sampler.RequestAny))
	i.readableByKafka = features.OwnFormatsDisabled
	i.hasBalancer = features.AdminAPI && !features.OwnFormatsDisabled
	return err
}

// countProducers finds the partitions with excessive producer state. It skips the leaders that do not respond.
func (i inspection) countProducers(ctx context.Context) (hidden error) {
	for _, broker := range i.brokers {
		if !broker.Responds {
			continue
		}

		for topics := range slices.Chunk(i.partitionsLedBy(broker.ID), resourcesPerRequest) {
			resp, err := (&kmsg.DescribeProducersRequest{Topics: topics}).RequestWith(ctx, connpool.Optional(i.sampler.Broker(broker.ID).Request))
			if err != nil {
				return err
			}

			for _, topic := range resp.Topics {
				for _, p := range topic.Partitions {
					if err := failure.OfBroker(p.ErrorCode, p.ErrorMessage); failure.Denied(err) {
						hidden = err
					}
					if count := len(p.ActiveProducers); count > maxProducers {
						i.manyProducers = append(i.manyProducers, fmt.Sprintf("%s-%d (%d)", topic.Topic, p.Partition, count))
					}
				}
			}
		}
	}
	return hidden
}

// partitionsLedBy returns an element for each partition that a broker leads.
func (i inspection) partitionsLedBy(broker int32) (led []kmsg.DescribeProducersRequestTopic) {
	for _, topic := range i.topics {
		for number, p := range topic.Partitions {
			if p.Leader == broker {
				led = append(led, kmsg.DescribeProducersRequestTopic{Topic: topic.Name, Partitions: []int32{int32(number)}})
			}
		}
	}
	return led
}
