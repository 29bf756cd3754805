package controller

import (
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DeleteTopics deletes topics and their configs, in one batch. Topics are identified by name or, from version 6, by ID
// (KIP-516). Results are in request order, with a single result for a duplicated name or ID. A topic with
// deletion.protection.enable gets POLICY_VIOLATION, even for a super user. The other topics are still deleted.
func (c *Controller) DeleteTopics(caller Caller, req *wire.DeleteTopicsRequest) (*wire.DeleteTopicsResponse, error) {
	return decide(c, func(d *decision) (*wire.DeleteTopicsResponse, error) {
		d.caller = caller
		requested := requestedTopics(caller, req)
		resp := &wire.DeleteTopicsResponse{}

		if !d.static().Bool("delete.topic.enable") {
			code := wire.TopicDeletionDisabled
			if caller.Version < 3 { // as in Kafka, older versions get a generic error
				code = wire.InvalidRequest
			}
			for _, t := range requested {
				resp.Responses = append(resp.Responses, deleteResult(t.Name, t.TopicId, rejectWithoutMessage(code)))
			}
			return resp, nil
		}

		d.deleteTopics(requested, resp)
		if apiErr := d.tooLarge(); apiErr != nil {
			d.records = nil
			resp.Responses = nil
			for _, t := range requested {
				resp.Responses = append(resp.Responses, deleteResult(t.Name, t.TopicId, rejectWithoutMessage(apiErr.code)))
			}
		}
		return resp, nil
	})
}

// requestedTopics returns the topics of a request of any version.
func requestedTopics(caller Caller, req *wire.DeleteTopicsRequest) []wire.DeleteTopicsRequestDeleteTopicState {
	if caller.Version >= 6 {
		return req.Topics
	}
	requested := make([]wire.DeleteTopicsRequestDeleteTopicState, len(req.TopicNames))
	for i := range requested {
		requested[i].Name = &req.TopicNames[i]
	}
	return requested
}

func deleteResult(name *string, id wire.UUID, apiErr *apiError) wire.DeleteTopicsResponseDeletableTopicResult {
	code, text := apiErr.codeAndMessage()
	return wire.DeleteTopicsResponseDeletableTopicResult{Name: name, TopicId: id, ErrorCode: code, ErrorMessage: text}
}

// deletionCounts counts how often each topic name and ID appears in a request.
type deletionCounts struct {
	names map[string]int
	ids   map[wire.UUID]int
	// resolved counts the distinct names and IDs that refer to each topic.
	resolved map[*metadata.Topic]int
}

// deleteTopics adds the records and results of the deletions.
func (d *decision) deleteTopics(requested []wire.DeleteTopicsRequestDeleteTopicState, resp *wire.DeleteTopicsResponse) {
	// All entries are counted first, because even the first mention of a duplicated topic is rejected.
	counts := deletionCounts{names: make(map[string]int), ids: make(map[wire.UUID]int), resolved: make(map[*metadata.Topic]int)}
	for _, t := range requested {
		switch {
		case t.Name != nil && t.TopicId.IsZero():
			if counts.names[*t.Name]++; counts.names[*t.Name] == 1 {
				counts.resolved[d.image.TopicByName(*t.Name)]++
			}
		case t.Name == nil && !t.TopicId.IsZero():
			if counts.ids[t.TopicId]++; counts.ids[t.TopicId] == 1 {
				counts.resolved[d.image.TopicByID(t.TopicId)]++
			}
		}
	}

	// Only the first mention of a name or ID gets a result. An entry with both or neither always gets its own.
	seen := deletionCounts{names: make(map[string]int), ids: make(map[wire.UUID]int)}
	for _, t := range requested {
		if t.Name != nil && t.TopicId.IsZero() {
			if seen.names[*t.Name]++; seen.names[*t.Name] > 1 {
				continue
			}
		} else if t.Name == nil && !t.TopicId.IsZero() {
			if seen.ids[t.TopicId]++; seen.ids[t.TopicId] > 1 {
				continue
			}
		}
		resp.Responses = append(resp.Responses, d.deleteTopic(t, &counts))
	}
}

// deleteTopic adds the record for one deletion and returns the result.
func (d *decision) deleteTopic(
	requested wire.DeleteTopicsRequestDeleteTopicState, counts *deletionCounts,
) wire.DeleteTopicsResponseDeletableTopicResult {
	name, id := requested.Name, requested.TopicId
	var topic *metadata.Topic
	switch {
	case name == nil && id.IsZero():
		return deleteResult(nil, id, reject(wire.InvalidRequest, "Neither topic name nor id were specified."))
	case name != nil && !id.IsZero():
		return deleteResult(name, id, reject(wire.InvalidRequest, "You may not specify both topic name and topic id."))
	case name != nil && counts.names[*name] > 1:
		return deleteResult(name, id, reject(wire.InvalidRequest, "Duplicate topic name."))
	case name == nil && counts.ids[id] > 1:
		return deleteResult(nil, id, reject(wire.InvalidRequest, "Duplicate topic id."))
	case name != nil:
		if topic = d.image.TopicByName(*name); topic == nil {
			return deleteResult(name, id, rejectWithDefaultMessage(wire.UnknownTopicOrPartition))
		}
	default:
		if topic = d.image.TopicByID(id); topic == nil {
			return deleteResult(nil, id, rejectWithDefaultMessage(wire.UnknownTopicId))
		}
	}

	if counts.resolved[topic] > 1 {
		return deleteResult(&topic.Name, topic.ID,
			reject(wire.InvalidRequest, "The provided topic name maps to an ID that was already supplied."))
	}
	if config.IsDeletionProtected(d.image.Config(metadata.TopicResource, topic.Name)) {
		return deleteResult(&topic.Name, topic.ID, reject(wire.PolicyViolation, config.DeletionProtectedMessage))
	}
	if apiErr := d.chargeMutations(topic.PartitionCount()); apiErr != nil {
		return deleteResult(&topic.Name, topic.ID, apiErr)
	}

	d.add(&wire.RemoveTopicRecord{TopicId: topic.ID})
	return deleteResult(&topic.Name, topic.ID, nil)
}
