package controller

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// CreateTopics creates topics with their configs and partitions, in one batch (KIP-4, KIP-464, KIP-525). Errors are
// reported per topic in the response. In a new cluster, it may first wait a few seconds; see AwaitsBrokers.
func (c *Controller) CreateTopics(caller Caller, req *wire.CreateTopicsRequest) (*wire.CreateTopicsResponse, error) {
	for c.AwaitsBrokers(req) {
		c.machine.Runtime.SleepUnless(nil, firstBrokersPoll)
	}

	return decide(c, func(d *decision) (*wire.CreateTopicsResponse, error) {
		d.caller = caller

		resp := &wire.CreateTopicsResponse{}
		apiErr := tooManyPartitions(req, d.static().Int("num.partitions"))
		if apiErr == nil {
			d.createTopics(caller, req, resp)
			apiErr = d.tooLarge()
		}

		// A request that is too large fails for all its topics.
		if apiErr != nil {
			resp.Topics = nil
			for i := range req.Topics {
				resp.Topics = append(resp.Topics, topicResult(req.Topics[i].Name, apiErr))
			}
		}
		if apiErr != nil || req.ValidateOnly {
			d.records = nil
		}
		return resp, nil
	})
}

// tooManyPartitions rejects a request that creates too many partitions in total, before any memory is allocated for
// them.
func tooManyPartitions(req *wire.CreateTopicsRequest, defaultPartitions int) *apiError {
	total := 0
	for i := range req.Topics {
		switch t := &req.Topics[i]; {
		case len(t.Assignments) > 0:
			total += len(t.Assignments)
		case t.NumPartitions == -1:
			total += defaultPartitions
		case t.NumPartitions > 0:
			total += int(t.NumPartitions)
		}
	}
	if total > maxNewPartitions {
		return reject(wire.PolicyViolation, "Excessively large number of partitions per request.")
	}
	return nil
}

// topicResult returns a result without the details of a created topic.
func topicResult(name string, apiErr *apiError) wire.CreateTopicsResponseCreatableTopicResult {
	code, text := apiErr.codeAndMessage()
	return wire.CreateTopicsResponseCreatableTopicResult{
		Name: name, ErrorCode: code, ErrorMessage: text,
		NumPartitions: -1, ReplicationFactor: -1, Configs: []wire.CreateTopicsResponseCreatableTopicConfigs{},
	}
}

// createTopics adds results in request order, except that duplicate names and the reserved metadata topic come last.
func (d *decision) createTopics(caller Caller, req *wire.CreateTopicsRequest, resp *wire.CreateTopicsResponse) {
	count := make(map[string]int, len(req.Topics))
	for i := range req.Topics {
		count[req.Topics[i].Name]++
	}

	var last []wire.CreateTopicsResponseCreatableTopicResult
	for i := range req.Topics {
		topic := &req.Topics[i]
		switch {
		case count[topic.Name] < 0: // duplicate that was already reported
		case count[topic.Name] > 1:
			count[topic.Name] = -1
			last = append(last, topicResult(topic.Name, reject(wire.InvalidRequest, "Duplicate topic name.")))
		case topic.Name == metadata.ClusterMetadataTopic:
			last = append(last, topicResult(topic.Name, reject(wire.InvalidRequest,
				"Creation of internal topic %s is prohibited.", topic.Name)))
		default:
			before := len(d.records)
			result, apiErr := d.createTopic(caller, topic)
			if apiErr != nil {
				d.records = d.records[:before]
				result = topicResult(topic.Name, apiErr)
			}
			resp.Topics = append(resp.Topics, result)
		}
	}
	resp.Topics = append(resp.Topics, last...)
}

func (d *decision) createTopic(
	caller Caller, topic *wire.CreateTopicsRequestCreatableTopic,
) (wire.CreateTopicsResponseCreatableTopicResult, *apiError) {
	configs, partitions, apiErr := d.planTopic(caller, topic)
	if apiErr != nil {
		return wire.CreateTopicsResponseCreatableTopicResult{}, apiErr
	}

	id := d.NewUUID()
	d.addTopic(topic.Name, id, configs, partitions)

	result := topicResult(topic.Name, nil)
	result.TopicId = id
	result.NumPartitions = int32(len(partitions))
	result.ReplicationFactor = int16(len(partitions[0].replicas))
	result.Configs = d.describeNewTopic(topic)
	return result, nil
}

// planTopic validates a new topic, and returns the records of its configs and the assignment of its partitions.
func (d *decision) planTopic(caller Caller, topic *wire.CreateTopicsRequestCreatableTopic) ([]wire.Record, []assignment, *apiError) {
	if apiErr := d.checkNewName(topic.Name); apiErr != nil {
		return nil, nil, apiErr
	}

	configs, apiErr := d.newTopicConfigs(caller, topic)
	if apiErr != nil {
		return nil, nil, apiErr
	}

	partitions, apiErr := d.assign(topic)
	if apiErr == nil {
		apiErr = checkPartitionNames(topic.Name, len(partitions))
	}
	if apiErr == nil && !isCoordinatorTopic(topic.Name) { // all clients depend on these topics, whichever one causes their creation
		apiErr = d.admitPartitions(partitions)
	}
	return configs, partitions, apiErr
}

// addTopic adds the records of a topic that has passed planTopic.
func (d *decision) addTopic(name string, id wire.UUID, configs []wire.Record, partitions []assignment) {
	d.add(&wire.TopicRecord{Name: name, TopicId: id})
	d.records = append(d.records, configs...)
	for i, a := range partitions {
		d.addPartition(id, i, a)
	}
}

// assign returns the replica assignment for a new topic, either from the request or by automatic placement.
func (d *decision) assign(topic *wire.CreateTopicsRequestCreatableTopic) ([]assignment, *apiError) {
	if len(topic.Assignments) > 0 {
		return d.assignManually(topic)
	}
	if topic.ReplicationFactor < -1 || topic.ReplicationFactor == 0 {
		return nil, reject(wire.InvalidReplicationFactor, "Replication factor must be larger than 0, or -1 to use the default value.")
	}
	if topic.NumPartitions < -1 || topic.NumPartitions == 0 {
		return nil, reject(wire.InvalidPartitions, "Number of partitions was set to an invalid non-positive value.")
	}

	partitions, replicas := int(topic.NumPartitions), int(topic.ReplicationFactor)
	if partitions == -1 {
		partitions = d.static().Int("num.partitions")
	}
	if replicas == -1 {
		replicas = d.defaultReplicationFactor()
	}
	if d.MaxReplicationFactor > 0 {
		replicas = min(replicas, d.MaxReplicationFactor)
	}

	placed, apiErr := d.place(partitions, replicas)
	if apiErr != nil {
		return nil, reject(apiErr.code, "Unable to replicate the partition %d time(s): %s", replicas, *apiErr.text)
	}
	return placed, nil
}

// assignManually validates the assignments in the request, and returns them in the order of their partition numbers.
func (d *decision) assignManually(topic *wire.CreateTopicsRequestCreatableTopic) ([]assignment, *apiError) {
	if topic.ReplicationFactor != -1 {
		return nil, reject(wire.InvalidRequest, "A manual partition assignment was specified, but replication factor was not set to -1.")
	}
	if topic.NumPartitions != -1 {
		return nil, reject(wire.InvalidRequest, "A manual partition assignment was specified, but numPartitions was not set to -1.")
	}

	byID := make(map[int32]assignment, len(topic.Assignments))
	replicas := 0 // the first partition determines the replication factor
	for _, requested := range topic.Assignments {
		if _, twice := byID[requested.PartitionIndex]; twice {
			return nil, reject(wire.InvalidReplicaAssignment,
				"Found multiple manual partition assignments for partition %d", requested.PartitionIndex)
		}
		a, apiErr := d.clientAssignment(int(requested.PartitionIndex), requested.BrokerIds, replicas)
		if apiErr != nil {
			return nil, apiErr
		}
		byID[requested.PartitionIndex] = a
		replicas = len(a.replicas)
	}

	partitions := make([]assignment, len(byID))
	for i := range partitions {
		a, ok := byID[int32(i)]
		if !ok {
			return nil, reject(wire.InvalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence")
		}
		partitions[i] = a
	}
	return partitions, nil
}
