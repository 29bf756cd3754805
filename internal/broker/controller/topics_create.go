package controller

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// CreateTopics creates topics with their configs and partitions, in one batch (KIP-4, KIP-464, KIP-525). Errors are
// reported per topic in the response.
func (c *Controller) CreateTopics(caller Caller, req *wire.CreateTopicsRequest) (*wire.CreateTopicsResponse, error) {
	return decide(c, func(d *decision) (*wire.CreateTopicsResponse, error) {
		d.caller = caller

		resp := &wire.CreateTopicsResponse{}
		f := tooManyPartitions(req, d.static().Int("num.partitions"))
		if f == nil {
			d.createTopics(caller, req, resp)
			f = d.tooLarge()
		}

		// A request that is too large fails for all its topics.
		if f != nil {
			resp.Topics = nil
			for i := range req.Topics {
				resp.Topics = append(resp.Topics, topicResult(req.Topics[i].Name, f))
			}
		}
		if f != nil || req.ValidateOnly {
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
func topicResult(name string, f *apiError) wire.CreateTopicsResponseCreatableTopicResult {
	code, text := f.parts()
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
		t := &req.Topics[i]
		switch {
		case count[t.Name] < 0: // duplicate that was already reported
		case count[t.Name] > 1:
			count[t.Name] = -1
			last = append(last, topicResult(t.Name, reject(wire.InvalidRequest, "Duplicate topic name.")))
		case t.Name == metadata.ClusterMetadataTopic:
			last = append(last, topicResult(t.Name, reject(wire.InvalidRequest,
				"Creation of internal topic %s is prohibited.", t.Name)))
		default:
			before := len(d.records)
			result, f := d.createTopic(caller, t)
			if f != nil {
				d.records = d.records[:before]
				result = topicResult(t.Name, f)
			}
			resp.Topics = append(resp.Topics, result)
		}
	}
	resp.Topics = append(resp.Topics, last...)
}

func (d *decision) createTopic(
	caller Caller, t *wire.CreateTopicsRequestCreatableTopic,
) (wire.CreateTopicsResponseCreatableTopicResult, *apiError) {
	configs, partitions, f := d.planTopic(caller, t)
	if f != nil {
		return wire.CreateTopicsResponseCreatableTopicResult{}, f
	}

	id := d.NewUUID()
	d.addTopic(t.Name, id, configs, partitions)

	result := topicResult(t.Name, nil)
	result.TopicId = id
	result.NumPartitions = int32(len(partitions))
	result.ReplicationFactor = int16(len(partitions[0].replicas))
	result.Configs = d.describeNewTopic(t)
	return result, nil
}

// planTopic validates a new topic, and returns the records of its configs and the assignment of its partitions.
func (d *decision) planTopic(caller Caller, t *wire.CreateTopicsRequestCreatableTopic) ([]wire.Record, []assignment, *apiError) {
	if f := d.checkNewName(t.Name); f != nil {
		return nil, nil, f
	}

	configs, f := d.newTopicConfigs(caller, t)
	if f != nil {
		return nil, nil, f
	}

	partitions, f := d.assign(t)
	if f == nil {
		f = checkPartitionNames(t.Name, len(partitions))
	}
	if f == nil && !isCoordinatorTopic(t.Name) { // all clients depend on these topics, whichever one causes their creation
		f = d.admitPartitions(partitions)
	}
	return configs, partitions, f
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
func (d *decision) assign(t *wire.CreateTopicsRequestCreatableTopic) ([]assignment, *apiError) {
	if len(t.Assignments) > 0 {
		return d.assignManually(t)
	}
	if t.ReplicationFactor < -1 || t.ReplicationFactor == 0 {
		return nil, reject(wire.InvalidReplicationFactor, "Replication factor must be larger than 0, or -1 to use the default value.")
	}
	if t.NumPartitions < -1 || t.NumPartitions == 0 {
		return nil, reject(wire.InvalidPartitions, "Number of partitions was set to an invalid non-positive value.")
	}

	partitions, replicas := int(t.NumPartitions), int(t.ReplicationFactor)
	if partitions == -1 {
		partitions = d.static().Int("num.partitions")
	}
	if replicas == -1 {
		replicas = d.static().Int("default.replication.factor")
	}
	if d.MaxReplicationFactor > 0 {
		replicas = min(replicas, d.MaxReplicationFactor)
	}

	placed, f := d.place(partitions, replicas)
	if f != nil {
		return nil, reject(f.code, "Unable to replicate the partition %d time(s): %s", replicas, *f.text)
	}
	return placed, nil
}

// assignManually validates the assignments in the request, and returns them in the order of their partition numbers.
func (d *decision) assignManually(t *wire.CreateTopicsRequestCreatableTopic) ([]assignment, *apiError) {
	if t.ReplicationFactor != -1 {
		return nil, reject(wire.InvalidRequest, "A manual partition assignment was specified, but replication factor was not set to -1.")
	}
	if t.NumPartitions != -1 {
		return nil, reject(wire.InvalidRequest, "A manual partition assignment was specified, but numPartitions was not set to -1.")
	}

	byID := make(map[int32]assignment, len(t.Assignments))
	replicas := 0 // the first partition determines the replication factor
	for _, requested := range t.Assignments {
		if _, twice := byID[requested.PartitionIndex]; twice {
			return nil, reject(wire.InvalidReplicaAssignment,
				"Found multiple manual partition assignments for partition %d", requested.PartitionIndex)
		}
		a, f := d.clientAssignment(int(requested.PartitionIndex), requested.BrokerIds, replicas)
		if f != nil {
			return nil, f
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
