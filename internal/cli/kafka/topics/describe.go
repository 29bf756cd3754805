package topics

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// defaultPartitionsPerPage is the default of --partition-size-limit-per-response, as in Kafka's tool.
const defaultPartitionsPerPage = 2000

// describedTopic holds the details that kafka-topics --describe prints for a topic.
type describedTopic struct {
	name       string
	id         wire.UUID
	partitions []describedPartition
	configs    []describedConfig
}

type describedPartition struct {
	partition, leader     int32 // leader is -1 if there is none
	replicas, isr         []int32
	elr, lastKnownELR     []int32
	adding, removing, all []int32 // set while the partition is being reassigned
}

type describedConfig struct {
	name, value string
	isDefault   bool
}

func (t *topicsTool) describeTopics() error {
	topics, err := t.describedTopics()
	if err != nil {
		return err
	}

	if err := t.addConfigs(topics); err != nil {
		return err
	}
	live, err := t.liveBrokers()
	if err != nil {
		return err
	}
	if err := t.addReassignments(topics); err != nil {
		return err
	}

	report := describeReport{topicsOptions: t.topicsOptions, live: live}
	for _, topic := range topics {
		fmt.Fprint(t.Env.Stdout, report.text(topic))
	}
	return nil
}

// describedTopics looks up the topics by ID if there is one, otherwise by name.
func (t *topicsTool) describedTopics() ([]*describedTopic, error) {
	id, err := t.wantedID()
	if err != nil {
		return nil, err
	}
	if id != (wire.UUID{}) {
		return t.topicByID(id)
	}

	names, err := t.matchingTopics()
	if err != nil {
		return nil, err
	}
	if err := t.mustExist(len(names)); err != nil || len(names) == 0 {
		return nil, err
	}

	perPage := int64(defaultPartitionsPerPage)
	if t.set.Has(t.perPage) {
		if perPage, err = t.set.Number(t.perPage); err != nil {
			return nil, err
		}
	}
	return describeNames(t.Client, names, int32(perPage))
}

// wantedID returns the value of --topic-id, or zero if it is absent.
func (t *topicsTool) wantedID() (wire.UUID, error) {
	text, err := t.set.Value(t.topicID)
	if err != nil || text == "" {
		return wire.UUID{}, err
	}

	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return wire.UUID{}, java.IllegalArgument("Input string `" + text + "` is not a base64-encoded UUID")
	}
	if len(raw) != 16 {
		return wire.UUID{}, java.IllegalArgument(fmt.Sprintf(
			"Input string `%s` decoded as %d bytes, which is not equal to the expected 16 bytes of a base64-encoded UUID", text, len(raw)))
	}
	return wire.UUID(raw), nil
}

// topicByID returns a list with the topic that has the ID. If there is none, the list is empty with --if-exists.
func (t *topicsTool) topicByID(id wire.UUID) ([]*describedTopic, error) {
	resp, err := t.Metadata("listTopics", nil)
	if err != nil {
		return nil, err
	}
	for _, topic := range resp.Topics {
		if wire.UUID(topic.TopicID) == id && !(t.set.Has(t.excludeInternal) && topic.IsInternal) {
			return describeNames(t.Client, []string{*topic.Topic}, defaultPartitionsPerPage)
		}
	}

	if t.set.Has(t.ifExists) {
		return nil, nil
	}
	return nil, java.IllegalArgument("TopicId '" + id.String() + "' does not exist as expected")
}

// describeNames uses DescribeTopicPartitions, page by page. If the cluster does not support
// it, it falls back to Metadata.
func describeNames(admin *adminclient.Client, names []string, perPage int32) ([]*describedTopic, error) {
	byName := map[string]*describedTopic{}
	req := kmsg.NewPtrDescribeTopicPartitionsRequest()
	req.ResponsePartitionLimit = perPage
	for _, name := range names {
		rt := kmsg.NewDescribeTopicPartitionsRequestTopic()
		rt.Topic = name
		req.Topics = append(req.Topics, rt)
	}

	for {
		resp, err := adminclient.Call[*kmsg.DescribeTopicPartitionsResponse](admin, "describeTopicPartitions", req)
		if adminclient.IsUnsupported(err) {
			return describeByMetadata(admin, names)
		}
		if err != nil {
			return nil, err
		}

		for _, topic := range resp.Topics {
			if err := addPage(byName, topic); err != nil {
				return nil, err
			}
		}
		if resp.NextCursor == nil {
			return inNameOrder(byName), nil
		}

		// The next page starts at the cursor, so the topics before it are complete.
		req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: resp.NextCursor.Topic, Partition: resp.NextCursor.Partition}
		req.Topics = slices.DeleteFunc(req.Topics, func(rt kmsg.DescribeTopicPartitionsRequestTopic) bool {
			return rt.Topic < resp.NextCursor.Topic
		})
	}
}

// addPage adds one page of a topic's partitions to byName.
func addPage(byName map[string]*describedTopic, topic kmsg.DescribeTopicPartitionsResponseTopic) error {
	if err := java.BrokerError(topic.ErrorCode, nil); err != nil {
		return err
	}

	name := *topic.Topic
	d := byName[name]
	if d == nil {
		d = &describedTopic{name: name, id: wire.UUID(topic.TopicID)}
		byName[name] = d
	}

	for _, p := range topic.Partitions {
		d.partitions = append(d.partitions, describedPartition{
			partition: p.Partition, leader: p.LeaderID, replicas: p.Replicas, isr: p.ISR,
			elr: p.EligibleLeaderReplicas, lastKnownELR: p.LastKnownELR,
		})
	}
	return nil
}

func describeByMetadata(a *adminclient.Client, names []string) ([]*describedTopic, error) {
	resp, err := a.Metadata("describeTopics", names)
	if err != nil {
		return nil, err
	}

	byName := map[string]*describedTopic{}
	for _, topic := range resp.Topics {
		if err := java.BrokerError(topic.ErrorCode, nil); err != nil {
			return nil, err
		}
		d := &describedTopic{name: *topic.Topic, id: wire.UUID(topic.TopicID)}
		for _, p := range topic.Partitions {
			d.partitions = append(d.partitions, describedPartition{
				partition: p.Partition, leader: p.Leader, replicas: p.Replicas, isr: p.ISR})
		}
		byName[d.name] = d
	}
	return inNameOrder(byName), nil
}

// inNameOrder returns the topics sorted by name, and sorts the partitions of each.
func inNameOrder(byName map[string]*describedTopic) []*describedTopic {
	topics := make([]*describedTopic, 0, len(byName))
	for _, d := range byName {
		slices.SortFunc(d.partitions, func(a, b describedPartition) int { return int(a.partition) - int(b.partition) })
		topics = append(topics, d)
	}
	slices.SortFunc(topics, func(a, b *describedTopic) int { return strings.Compare(a.name, b.name) })
	return topics
}

// addConfigs requests the configs in chunks, because the response has two or three kilobytes
// per topic.
func (t *topicsTool) addConfigs(topics []*describedTopic) error {
	const atOnce = 1000
	for chunk := range slices.Chunk(topics, atOnce) {
		if err := t.addConfigsChunk(chunk); err != nil {
			return err
		}
	}
	return nil
}

func (t *topicsTool) addConfigsChunk(topics []*describedTopic) error {
	byName := map[string]*describedTopic{}
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, topic := range topics {
		r := kmsg.NewDescribeConfigsRequestResource()
		r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeTopic, topic.name
		req.Resources = append(req.Resources, r)
		byName[topic.name] = topic
	}

	resp, err := adminclient.Call[*kmsg.DescribeConfigsResponse](t.Client, "describeConfigs", req)
	if err != nil {
		return err
	}

	for _, r := range resp.Resources {
		if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
			return err
		}

		topic := byName[r.ResourceName]
		if topic == nil {
			continue
		}
		for _, c := range r.Configs {
			entry := describedConfig{name: c.Name, value: "null", isDefault: c.Source == kmsg.ConfigSourceDefaultConfig || c.IsDefault}
			if c.Value != nil {
				entry.value = *c.Value
			}
			topic.configs = append(topic.configs, entry)
		}
	}
	return nil
}

func (t *topicsTool) liveBrokers() ([]int32, error) {
	resp, err := t.Metadata("describeCluster", []string{}) // an empty list requests no topics
	if err != nil {
		return nil, err
	}
	ids := make([]int32, len(resp.Brokers))
	for i, b := range resp.Brokers {
		ids[i] = b.NodeID
	}
	return ids, nil
}

// addReassignments adds reassignments in progress. It ignores clusters that do not support or
// allow the request.
func (t *topicsTool) addReassignments(topics []*describedTopic) error {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	req.TimeoutMillis = int32(t.Timeout.Milliseconds())
	req.Topics = []kmsg.ListPartitionReassignmentsRequestTopic{}
	for _, topic := range topics {
		rt := kmsg.NewListPartitionReassignmentsRequestTopic()
		rt.Topic = topic.name
		for _, p := range topic.partitions {
			rt.Partitions = append(rt.Partitions, p.partition)
		}
		req.Topics = append(req.Topics, rt)
	}
	if len(req.Topics) == 0 {
		return nil
	}

	resp, err := adminclient.Call[*kmsg.ListPartitionReassignmentsResponse](t.Client, "listPartitionReassignments", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if adminclient.IsUnsupported(err) || java.HasCode(err, wire.ClusterAuthorizationFailed) {
		return nil
	}
	if err != nil {
		return err
	}

	for _, rt := range resp.Topics {
		i := slices.IndexFunc(topics, func(d *describedTopic) bool { return d.name == rt.Topic })
		if i < 0 {
			continue
		}
		for _, rp := range rt.Partitions {
			for j := range topics[i].partitions {
				if p := &topics[i].partitions[j]; p.partition == rp.Partition {
					p.adding, p.removing, p.all = rp.AddingReplicas, rp.RemovingReplicas, rp.Replicas
				}
			}
		}
	}
	return nil
}
