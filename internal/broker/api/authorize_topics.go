package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (a *API) checkTopicAccess(c *Call, op auth.Operation, name string) bool {
	return a.checkAccess(c, op, auth.Topic, name)
}

// topicNameOf returns the name of a topic, or "" for an unknown ID. Unknown IDs need no authorization,
// because the response reveals nothing.
func topicNameOf(image *metadata.Image, name string, id wire.UUID) string {
	if !id.IsZero() {
		if t := image.TopicByID(id); t != nil {
			return t.Name
		}
		return ""
	}
	return name
}

// authorizeListOffsets requires DESCRIBE on each topic.
func authorizeListOffsets(a *API, c *Call, req *wire.ListOffsetsRequest) (*wire.ListOffsetsResponse, func(*wire.ListOffsetsResponse)) {
	kept, denied := splitAllowed(req.Topics, func(t *wire.ListOffsetsRequestListOffsetsTopic) bool {
		return a.checkTopicAccess(c, auth.Describe, t.Name)
	})
	req.Topics = kept

	return nil, func(resp *wire.ListOffsetsResponse) {
		for _, t := range denied {
			row := wire.ListOffsetsResponseListOffsetsTopicResponse{Name: t.Name}
			for _, p := range t.Partitions {
				var result wire.ListOffsetsResponseListOffsetsPartitionResponse
				result.SetDefaults()
				result.PartitionIndex, result.ErrorCode = p.PartitionIndex, wire.TopicAuthorizationFailed
				row.Partitions = append(row.Partitions, result)
			}
			resp.Topics = append(resp.Topics, row)
		}
	}
}

// authorizeOffsetForLeaderEpoch authorizes each topic, except for brokers, which may query any topic.
func authorizeOffsetForLeaderEpoch(
	a *API, c *Call, req *wire.OffsetForLeaderEpochRequest,
) (*wire.OffsetForLeaderEpochResponse, func(*wire.OffsetForLeaderEpochResponse)) {
	if a.isAllowed(c, auth.ClusterAction, auth.Cluster, auth.ClusterName) {
		return nil, nil
	}

	kept, denied := splitAllowed(req.Topics, func(t *wire.OffsetForLeaderEpochRequestOffsetForLeaderTopic) bool {
		return a.checkTopicAccess(c, auth.Describe, t.Topic)
	})
	req.Topics = kept

	return nil, func(resp *wire.OffsetForLeaderEpochResponse) {
		for _, t := range denied {
			row := wire.OffsetForLeaderEpochResponseOffsetForLeaderTopicResult{Topic: t.Topic}
			for _, p := range t.Partitions {
				var result wire.OffsetForLeaderEpochResponseEpochEndOffset
				result.SetDefaults()
				result.Partition, result.ErrorCode = p.Partition, wire.TopicAuthorizationFailed
				row.Partitions = append(row.Partitions, result)
			}
			resp.Topics = append(resp.Topics, row)
		}
	}
}

// authorizeMetadata omits topics that the client may not describe if it requests all of them. For
// topics named in the request, it returns an error. Topics that would be created require CREATE.
func authorizeMetadata(a *API, c *Call, req *wire.MetadataRequest) (*wire.MetadataResponse, func(*wire.MetadataResponse)) {
	wantsAll := req.Topics == nil || (c.Version == 0 && len(req.Topics) == 0)
	type requestTopic = wire.MetadataRequestTopic
	var denied []requestTopic
	padded := false
	if !wantsAll {
		req.Topics, denied = splitAllowed(req.Topics, func(t *requestTopic) bool {
			name := topicNameOf(c.Image, stringOrEmpty(t.Name), t.TopicId)
			if name == "" { // an unknown ID or an empty name, which the handler rejects
				return true
			}
			if !a.checkTopicAccess(c, auth.Describe, name) {
				return false
			}

			wouldCreate := c.Image.TopicByName(name) == nil && req.AllowAutoTopicCreation && a.Config().Static.Bool("auto.create.topics.enable")
			return !wouldCreate || a.hasClusterWideAccess(c, auth.Create) || a.checkTopicAccess(c, auth.Create, name)
		})

		// In version 0, an empty list would mean all topics. It gets a placeholder, whose result is removed from the response.
		padded = len(req.Topics) == 0 && c.Version == 0
		if padded {
			req.Topics = []requestTopic{{Name: new("")}}
		}
	}

	return nil, func(resp *wire.MetadataResponse) {
		// The handler reports all operations as authorized, on the cluster and on topics, so its values are replaced.
		if req.IncludeClusterAuthorizedOperations && c.Version <= 10 {
			resp.ClusterAuthorizedOperations = a.clusterAuthorizedOperations(c)
		}

		if padded {
			resp.Topics = nil
		}
		if wantsAll {
			resp.Topics = slices.DeleteFunc(resp.Topics, func(t wire.MetadataResponseTopic) bool {
				return !a.isAllowed(c, auth.Describe, auth.Topic, *t.Name)
			})
		}

		for i := range resp.Topics {
			if t := &resp.Topics[i]; req.IncludeTopicAuthorizedOperations && t.ErrorCode == wire.None {
				t.TopicAuthorizedOperations = a.authorizedOperations(c, topicOperations, auth.Topic, *t.Name)
			}
		}

		for _, t := range denied {
			resp.Topics = append(resp.Topics, noMetadataTopic(t.Name, t.TopicId, wire.TopicAuthorizationFailed))
		}
	}
}

// authorizeDescribeTopicPartitions requires DESCRIBE on each topic. A request for all topics becomes one for those that the client may
// describe, so that the handler fills its pages only with them.
func authorizeDescribeTopicPartitions(
	a *API, c *Call, req *wire.DescribeTopicPartitionsRequest,
) (*wire.DescribeTopicPartitionsResponse, func(*wire.DescribeTopicPartitionsResponse)) {
	type response = wire.DescribeTopicPartitionsResponse
	wantsAll := len(req.Topics) == 0
	if wantsAll {
		for t := range c.Image.Topics() {
			if a.isAllowed(c, auth.Describe, auth.Topic, t.Name) {
				req.Topics = append(req.Topics, wire.DescribeTopicPartitionsRequestTopicRequest{Name: t.Name})
			}
		}
	}

	kept, denied := splitAllowed(req.Topics, func(t *wire.DescribeTopicPartitionsRequestTopicRequest) bool {
		return wantsAll || a.checkTopicAccess(c, auth.Describe, t.Name)
	})
	req.Topics = kept

	finish := func(resp *response) {
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.ErrorCode == wire.None {
				t.TopicAuthorizedOperations = a.authorizedOperations(c, topicOperations, auth.Topic, *t.Name)
			}
		}

		for _, t := range denied {
			if req.Cursor != nil && t.Name < req.Cursor.TopicName { // it was on an earlier page
				continue
			}
			resp.Topics = append(resp.Topics, wire.DescribeTopicPartitionsResponseTopic{
				ErrorCode: wire.TopicAuthorizationFailed, Name: &t.Name, TopicAuthorizedOperations: noOperations,
				Partitions: []wire.DescribeTopicPartitionsResponsePartition{},
			})
		}
	}

	if len(kept) > 0 {
		return nil, finish
	}

	// The handler is not called, because an empty request would mean all topics.
	resp := &response{}
	resp.SetDefaults()
	finish(resp)
	return resp, nil
}

// authorizeCreateTopics requires CREATE on the cluster or on each topic. The response has the settings of a new topic only if the client
// may describe its configs.
func authorizeCreateTopics(a *API, c *Call, req *wire.CreateTopicsRequest) (*wire.CreateTopicsResponse, func(*wire.CreateTopicsResponse)) {
	clusterWide := a.hasClusterWideAccess(c, auth.Create)
	kept, denied := splitAllowed(req.Topics, func(t *wire.CreateTopicsRequestCreatableTopic) bool {
		return clusterWide || a.isDeadLetterTopicOfBroker(c, t) || a.checkTopicAccess(c, auth.Create, t.Name)
	})
	req.Topics = kept

	return nil, func(resp *wire.CreateTopicsResponse) {
		for i := range resp.Topics {
			t := &resp.Topics[i]
			if t.ErrorCode == wire.None && !a.isAllowed(c, auth.DescribeConfigs, auth.Topic, t.Name) {
				t.TopicConfigErrorCode = wire.TopicAuthorizationFailed
				t.Configs = nil
				t.NumPartitions = -1
				t.ReplicationFactor = -1
			}
		}

		for _, t := range denied {
			resp.Topics = append(resp.Topics, notCreated(t.Name, wire.TopicAuthorizationFailed, new("Authorization failed.")))
		}
	}
}

// isDeadLetterTopicOfBroker reports whether a broker is creating a dead-letter topic, for which it needs no further permission.
func (a *API) isDeadLetterTopicOfBroker(c *Call, t *wire.CreateTopicsRequestCreatableTopic) bool {
	enables := func(entry wire.CreateTopicsRequestCreatableTopicConfig) bool {
		return entry.Name == config.DeadLetterEnableKey && stringOrEmpty(entry.Value) == "true"
	}
	return slices.ContainsFunc(t.Configs, enables) && a.hasClusterWideAccess(c, auth.ClusterAction)
}

// authorizeDeleteTopics requires DELETE on each topic, and also DESCRIBE if it is given by name.
func authorizeDeleteTopics(a *API, c *Call, req *wire.DeleteTopicsRequest) (*wire.DeleteTopicsResponse, func(*wire.DeleteTopicsResponse)) {
	// Deleting implies describing, but as in Kafka, an ACL that denies the latter prevents deletion by name. Unlike in Kafka, no
	// permission on the cluster overrides the topic's ACLs.
	mayDeleteByName := func(name *string) bool {
		return a.checkTopicAccess(c, auth.Delete, *name) && a.checkTopicAccess(c, auth.Describe, *name)
	}

	names, deniedNames := splitAllowed(req.TopicNames, mayDeleteByName)
	topics, denied := splitAllowed(req.Topics, func(t *wire.DeleteTopicsRequestDeleteTopicState) bool {
		name := topicNameOf(c.Image, stringOrEmpty(t.Name), t.TopicId)
		if name != "" && t.TopicId.IsZero() {
			return mayDeleteByName(&name)
		}
		return name == "" || a.checkTopicAccess(c, auth.Delete, name)
	})
	req.TopicNames, req.Topics = names, topics

	// Like Kafka, report a missing topic as unknown only if the client may describe it.
	deniedCode := func(name *string) wire.ErrorCode {
		if name != nil && c.Image.TopicByName(*name) == nil && a.isAllowed(c, auth.Describe, auth.Topic, *name) {
			return wire.UnknownTopicOrPartition
		}
		return wire.TopicAuthorizationFailed
	}

	return nil, func(resp *wire.DeleteTopicsResponse) {
		for i := range deniedNames {
			resp.Responses = append(resp.Responses, wire.DeleteTopicsResponseDeletableTopicResult{
				Name: &deniedNames[i], ErrorCode: deniedCode(&deniedNames[i]),
			})
		}
		for _, t := range denied {
			resp.Responses = append(resp.Responses, wire.DeleteTopicsResponseDeletableTopicResult{
				Name: t.Name, TopicId: t.TopicId, ErrorCode: deniedCode(t.Name),
			})
		}
	}
}

// authorizeDeleteRecords requires DELETE on each topic.
func authorizeDeleteRecords(
	a *API, c *Call, req *wire.DeleteRecordsRequest,
) (*wire.DeleteRecordsResponse, func(*wire.DeleteRecordsResponse)) {
	kept, denied := splitAllowed(req.Topics, func(t *wire.DeleteRecordsRequestDeleteRecordsTopic) bool {
		return a.checkTopicAccess(c, auth.Delete, t.Name)
	})
	req.Topics = kept

	return nil, func(resp *wire.DeleteRecordsResponse) {
		for _, t := range denied {
			row := wire.DeleteRecordsResponseDeleteRecordsTopicResult{Name: t.Name}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, wire.DeleteRecordsResponseDeleteRecordsPartitionResult{
					PartitionIndex: p.PartitionIndex, LowWatermark: noOffset, ErrorCode: wire.TopicAuthorizationFailed,
				})
			}
			resp.Topics = append(resp.Topics, row)
		}
	}
}

// authorizeCreatePartitions requires ALTER on each topic.
func authorizeCreatePartitions(
	a *API, c *Call, req *wire.CreatePartitionsRequest,
) (*wire.CreatePartitionsResponse, func(*wire.CreatePartitionsResponse)) {
	kept, denied := splitAllowed(req.Topics, func(t *wire.CreatePartitionsRequestCreatePartitionsTopic) bool {
		return a.checkTopicAccess(c, auth.Alter, t.Name)
	})
	req.Topics = kept

	return nil, func(resp *wire.CreatePartitionsResponse) {
		for _, t := range denied {
			resp.Results = append(resp.Results, wire.CreatePartitionsResponseCreatePartitionsTopicResult{
				Name: t.Name, ErrorCode: wire.TopicAuthorizationFailed,
			})
		}
	}
}

// authorizeDescribeProducers requires READ on each topic.
func authorizeDescribeProducers(
	a *API, c *Call, req *wire.DescribeProducersRequest,
) (*wire.DescribeProducersResponse, func(*wire.DescribeProducersResponse)) {
	kept, denied := splitAllowed(req.Topics, func(t *wire.DescribeProducersRequestTopicRequest) bool {
		return a.checkTopicAccess(c, auth.Read, t.Name)
	})
	req.Topics = kept

	return nil, func(resp *wire.DescribeProducersResponse) {
		for _, t := range denied {
			row := wire.DescribeProducersResponseTopicResponse{Name: t.Name}
			for _, p := range t.PartitionIndexes {
				row.Partitions = append(row.Partitions, wire.DescribeProducersResponsePartitionResponse{
					PartitionIndex: p, ErrorCode: wire.TopicAuthorizationFailed,
				})
			}
			resp.Topics = append(resp.Topics, row)
		}
	}
}
