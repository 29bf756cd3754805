package controller

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// CreatePartitions adds partitions to topics, in one batch (KIP-195). Errors are reported per topic in the response.
func (c *Controller) CreatePartitions(caller Caller, req *wire.CreatePartitionsRequest) (*wire.CreatePartitionsResponse, error) {
	return decide(c, func(d *decision) (*wire.CreatePartitionsResponse, error) {
		d.caller = caller

		resp := &wire.CreatePartitionsResponse{}
		apiErr := d.tooManyAdditional(req)
		if apiErr == nil {
			d.createPartitions(req, resp)
			apiErr = d.tooLarge()
		}

		// A request that is too large fails for all its topics.
		if apiErr != nil {
			resp.Results = nil
			for i := range req.Topics {
				resp.Results = append(resp.Results, partitionsResult(req.Topics[i].Name, apiErr))
			}
		}
		if apiErr != nil || req.ValidateOnly {
			d.records = nil
		}
		return resp, nil
	})
}

// tooManyAdditional rejects a request that adds too many partitions in total, before any memory is allocated for them.
func (d *decision) tooManyAdditional(req *wire.CreatePartitionsRequest) *apiError {
	total := 0
	for i := range req.Topics {
		requested := &req.Topics[i]
		if t := d.image.TopicByName(requested.Name); t != nil {
			total += max(0, int(requested.Count)-t.PartitionCount())
		}
	}
	if total > maxNewPartitions {
		return reject(wire.PolicyViolation, "Excessively large number of additional partitions per request.")
	}
	return nil
}

func partitionsResult(name string, apiErr *apiError) wire.CreatePartitionsResponseCreatePartitionsTopicResult {
	code, text := apiErr.codeAndMessage()
	return wire.CreatePartitionsResponseCreatePartitionsTopicResult{Name: name, ErrorCode: code, ErrorMessage: text}
}

// createPartitions adds the records and the result of each topic, with a single result for a duplicated name.
func (d *decision) createPartitions(req *wire.CreatePartitionsRequest, resp *wire.CreatePartitionsResponse) {
	count := make(map[string]int, len(req.Topics))
	for i := range req.Topics {
		count[req.Topics[i].Name]++
	}

	for i := range req.Topics {
		requested := &req.Topics[i]
		switch n := count[requested.Name]; {
		case n < 0: // duplicate that was already reported
			continue
		case n > 1:
			count[requested.Name] = -1
			resp.Results = append(resp.Results, partitionsResult(requested.Name, reject(wire.InvalidRequest, "Duplicate topic name.")))
			continue
		}

		before := len(d.records)
		apiErr := d.checkNotMirrored(requested.Name)
		if apiErr == nil {
			apiErr = d.addPartitions(requested)
		}
		if apiErr != nil {
			d.records = d.records[:before]
		}
		resp.Results = append(resp.Results, partitionsResult(requested.Name, apiErr))
	}
}

// addPartitions adds the records that grow a topic to the requested number of partitions, or returns an error.
func (d *decision) addPartitions(requested *wire.CreatePartitionsRequestCreatePartitionsTopic) *apiError {
	topic := d.image.TopicByName(requested.Name)
	if topic == nil {
		return rejectWithoutMessage(wire.UnknownTopicOrPartition)
	}

	has, want := topic.PartitionCount(), int(requested.Count)
	switch {
	case want > has && isCoordinatorTopic(topic.Name):
		// Kafka allows this, but most groups then lose their state because their IDs hash to a different partition.
		return reject(wire.InvalidPartitions, "The number of partitions of %s cannot be changed: group IDs and transactional IDs are "+
			"mapped to partitions by the partition count, so existing state would no longer be found.", topic.Name)
	case want == has:
		return reject(wire.InvalidPartitions, "Topic already has %d partition(s).", has)
	case want < has:
		return reject(wire.InvalidPartitions, "The topic %s currently has %d partition(s); %d would not be an increase.", topic.Name, has, want)
	case requested.Assignments != nil && len(requested.Assignments) != want-has:
		return reject(wire.InvalidReplicaAssignment, "Attempted to add %d additional partition(s), but only %d assignment(s) were specified.",
			want-has, len(requested.Assignments))
	}
	if has == 0 {
		return rejectWithoutMessage(wire.UnknownServerError) // brolga never creates a topic without partitions
	}
	if apiErr := checkPartitionNames(topic.Name, want); apiErr != nil {
		return apiErr
	}

	// During a reassignment, new partitions get the target replication factor, not the temporary one.
	replicas := reassignedSize(topic.Partition(0))
	added, apiErr := d.assignAdditional(requested, has, want-has, replicas)
	if apiErr == nil {
		apiErr = d.admitPartitions(added)
	}
	if apiErr != nil {
		return apiErr
	}

	for i, a := range added {
		d.addPartition(topic.ID, has+i, a)
	}
	return nil
}

// assignAdditional returns the assignments of n partitions from number first on, either from the request or by automatic placement.
func (d *decision) assignAdditional(
	requested *wire.CreatePartitionsRequestCreatePartitionsTopic, first, n, replicas int,
) ([]assignment, *apiError) {
	if requested.Assignments == nil {
		return d.place(n, replicas)
	}
	added := make([]assignment, n)
	for i := range added {
		a, apiErr := d.clientAssignment(first+i, requested.Assignments[i].BrokerIds, replicas)
		if apiErr != nil {
			return nil, apiErr
		}
		added[i] = a
	}
	return added, nil
}

// isCoordinatorTopic reports whether coordinators store their state in the topic. Keys are mapped to its partitions by
// the partition count.
func isCoordinatorTopic(topic string) bool {
	switch topic {
	case metadata.OffsetsTopic, metadata.TransactionTopic, metadata.ShareStateTopic:
		return true
	}
	return false
}
