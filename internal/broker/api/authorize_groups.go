package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// onGroup authorizes APIs that require one operation on a single group. The response must have an
// error code for the whole request.
func onGroup[Q, R any, PR response[R]](
	op auth.Operation, group func(*Q) string, reject func(*R, wire.ErrorCode), method func(*API, *Call, *Q) *R,
) func(*API, *Call, *Q) *R {
	return authorized(func(a *API, c *Call, req *Q) (*R, func(*R)) {
		if a.checkAccess(c, op, auth.Group, group(req)) {
			return nil, nil
		}
		resp := new(R)
		PR(resp).SetDefaults()
		reject(resp, wire.GroupAuthorizationFailed)
		return resp, nil
	}, method)
}

// authorizeOffsetCommit requires READ on the group and on each topic.
func authorizeOffsetCommit(a *API, c *Call, req *wire.OffsetCommitRequest) (*wire.OffsetCommitResponse, func(*wire.OffsetCommitResponse)) {
	deniedCode := wire.TopicAuthorizationFailed
	groupAllowed := a.checkAccess(c, auth.Read, auth.Group, req.GroupId)
	if !groupAllowed {
		deniedCode = wire.GroupAuthorizationFailed
	}

	kept, denied := splitAllowed(req.Topics, func(t *wire.OffsetCommitRequestTopic) bool {
		name := topicNameOf(c.Image, t.Name, t.TopicId)
		return groupAllowed && (name == "" || a.checkTopicAccess(c, auth.Read, name))
	})
	req.Topics = kept

	finish := func(resp *wire.OffsetCommitResponse) {
		for _, t := range denied {
			row := wire.OffsetCommitResponseTopic{Name: t.Name, TopicId: t.TopicId}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, wire.OffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: deniedCode})
			}
			resp.Topics = append(resp.Topics, row)
		}
	}

	allTopicsDenied := len(kept) == 0 && len(denied) > 0
	if groupAllowed && !allTopicsDenied {
		return nil, finish
	}

	// Nothing is left to commit, so the handler is not called.
	resp := &wire.OffsetCommitResponse{}
	resp.SetDefaults()
	finish(resp)
	return resp, nil
}

// authorizeOffsetFetch requires DESCRIBE on each group and topic. It omits denied topics if the client requests all of them. For
// topics named in the request, it returns an error.
func authorizeOffsetFetch(a *API, c *Call, req *wire.OffsetFetchRequest) (*wire.OffsetFetchResponse, func(*wire.OffsetFetchResponse)) {
	if c.Version < 8 {
		return authorizeOffsetsOfGroup(a, c, req)
	}
	return authorizeOffsetsOfGroups(a, c, req)
}

// maySeeOffsets reports whether the client may describe a topic in an OffsetFetch response.
func (a *API) maySeeOffsets(c *Call, name string, id wire.UUID) bool {
	name = topicNameOf(c.Image, name, id)
	return name == "" || a.isAllowed(c, auth.Describe, auth.Topic, name)
}

// authorizeOffsetsOfGroup authorizes the versions of OffsetFetch that name one group.
func authorizeOffsetsOfGroup(a *API, c *Call, req *wire.OffsetFetchRequest) (*wire.OffsetFetchResponse, func(*wire.OffsetFetchResponse)) {
	if !a.checkAccess(c, auth.Describe, auth.Group, req.GroupId) {
		resp := &wire.OffsetFetchResponse{ErrorCode: wire.GroupAuthorizationFailed}
		for _, topic := range req.Topics {
			row := wire.OffsetFetchResponseTopic{Name: topic.Name}
			for _, p := range topic.PartitionIndexes {
				metadata := ""
				row.Partitions = append(row.Partitions, wire.OffsetFetchResponsePartition{
					PartitionIndex: p, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: &metadata, ErrorCode: wire.GroupAuthorizationFailed,
				})
			}
			resp.Topics = append(resp.Topics, row)
		}
		return resp, nil
	}

	// The topics are checked in the response, because a request for all of them does not name them.
	wantsAll := req.Topics == nil
	return nil, func(resp *wire.OffsetFetchResponse) {
		kept, denied := splitAllowed(resp.Topics, func(topic *wire.OffsetFetchResponseTopic) bool {
			return a.maySeeOffsets(c, topic.Name, wire.UUID{})
		})
		resp.Topics = kept
		for _, topic := range denied {
			for i := range topic.Partitions {
				metadata := ""
				topic.Partitions[i] = wire.OffsetFetchResponsePartition{
					PartitionIndex: topic.Partitions[i].PartitionIndex, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: &metadata,
					ErrorCode: wire.TopicAuthorizationFailed,
				}
			}
			if !wantsAll {
				resp.Topics = append(resp.Topics, topic)
			}
		}
	}
}

// authorizeOffsetsOfGroups authorizes the versions of OffsetFetch that have a list of groups.
func authorizeOffsetsOfGroups(a *API, c *Call, req *wire.OffsetFetchRequest) (*wire.OffsetFetchResponse, func(*wire.OffsetFetchResponse)) {
	groups, deniedGroups := splitAllowed(req.Groups, func(g *wire.OffsetFetchRequestGroup) bool {
		return a.checkAccess(c, auth.Describe, auth.Group, g.GroupId)
	})
	groupWantsAll := make([]bool, len(groups)) // by index, because a group may be listed twice
	for i, g := range groups {
		groupWantsAll[i] = g.Topics == nil
	}
	req.Groups = groups

	return nil, func(resp *wire.OffsetFetchResponse) {
		for i := range resp.Groups {
			group := &resp.Groups[i]
			kept, denied := splitAllowed(group.Topics, func(topic *wire.OffsetFetchResponseTopics) bool {
				return a.maySeeOffsets(c, topic.Name, topic.TopicId)
			})
			group.Topics = kept
			for _, topic := range denied {
				for j := range topic.Partitions {
					metadata := ""
					topic.Partitions[j] = wire.OffsetFetchResponsePartitions{
						PartitionIndex: topic.Partitions[j].PartitionIndex, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: &metadata,
						ErrorCode: wire.TopicAuthorizationFailed,
					}
				}
				if !groupWantsAll[i] {
					group.Topics = append(group.Topics, topic)
				}
			}
		}

		for _, g := range deniedGroups {
			resp.Groups = append(resp.Groups, wire.OffsetFetchResponseGroup{
				GroupId: g.GroupId, ErrorCode: wire.GroupAuthorizationFailed, Topics: []wire.OffsetFetchResponseTopics{},
			})
		}
	}
}

// authorizeFindCoordinator requires DESCRIBE on each group or transactional ID. Share coordinators require CLUSTER_ACTION.
func authorizeFindCoordinator(
	a *API, c *Call, req *wire.FindCoordinatorRequest,
) (*wire.FindCoordinatorResponse, func(*wire.FindCoordinatorResponse)) {
	kind, code := auth.Group, wire.GroupAuthorizationFailed
	allowed := func(key string) bool { return a.checkAccess(c, auth.Describe, kind, key) }
	switch req.KeyType {
	case coordinatorTransaction:
		kind, code = auth.TransactionalID, wire.TransactionalIdAuthorizationFailed
	case coordinatorShare:
		code = wire.ClusterAuthorizationFailed
		allowed = func(string) bool { return a.checkClusterAccess(c, auth.ClusterAction) }
	}

	if c.Version < 4 { // one key per request
		if allowed(req.Key) {
			return nil, nil
		}
		return singleCoordinator(noCoordinator(req.Key, code, code.Error())), nil
	}

	kept, denied := splitAllowed(req.CoordinatorKeys, func(key *string) bool { return allowed(*key) })
	req.CoordinatorKeys = kept
	return nil, func(resp *wire.FindCoordinatorResponse) {
		for _, key := range denied {
			resp.Coordinators = append(resp.Coordinators, noCoordinator(key, code, code.Error()))
		}
	}
}

// authorizeDescribeGroups requires DESCRIBE on each group.
func authorizeDescribeGroups(
	a *API, c *Call, req *wire.DescribeGroupsRequest,
) (*wire.DescribeGroupsResponse, func(*wire.DescribeGroupsResponse)) {
	kept, denied := splitAllowed(req.Groups, func(g *string) bool { return a.checkAccess(c, auth.Describe, auth.Group, *g) })
	req.Groups = kept

	return nil, func(resp *wire.DescribeGroupsResponse) {
		// The handler reports all operations as authorized, so its values are replaced.
		for i := range resp.Groups {
			if g := &resp.Groups[i]; req.IncludeAuthorizedOperations && g.ErrorCode == wire.None {
				g.AuthorizedOperations = a.authorizedOperations(c, groupOperations, auth.Group, g.GroupId)
			}
		}
		for _, id := range denied {
			row := wire.DescribeGroupsResponseDescribedGroup{}
			row.SetDefaults()
			row.GroupId, row.ErrorCode = id, wire.GroupAuthorizationFailed
			resp.Groups = append(resp.Groups, row)
		}
	}
}

// authorizeListGroups lists only the groups that the client may describe, unless it may describe the cluster.
func authorizeListGroups(a *API, c *Call, _ *wire.ListGroupsRequest) (*wire.ListGroupsResponse, func(*wire.ListGroupsResponse)) {
	if a.isAllowed(c, auth.Describe, auth.Cluster, auth.ClusterName) {
		return nil, nil
	}

	return nil, func(resp *wire.ListGroupsResponse) {
		resp.Groups, _ = splitAllowed(resp.Groups, func(g *wire.ListGroupsResponseListedGroup) bool {
			return a.isAllowed(c, auth.Describe, auth.Group, g.GroupId)
		})
	}
}

// authorizeDeleteGroups requires DELETE on each group.
func authorizeDeleteGroups(a *API, c *Call, req *wire.DeleteGroupsRequest) (*wire.DeleteGroupsResponse, func(*wire.DeleteGroupsResponse)) {
	kept, denied := splitAllowed(req.GroupsNames, func(g *string) bool { return a.checkAccess(c, auth.Delete, auth.Group, *g) })
	req.GroupsNames = kept
	return nil, func(resp *wire.DeleteGroupsResponse) {
		for _, id := range denied {
			resp.Results = append(resp.Results, wire.DeleteGroupsResponseDeletableGroupResult{GroupId: id, ErrorCode: wire.GroupAuthorizationFailed})
		}
	}
}

// authorizeOffsetDelete requires DELETE on the group and READ on each topic.
func authorizeOffsetDelete(a *API, c *Call, req *wire.OffsetDeleteRequest) (*wire.OffsetDeleteResponse, func(*wire.OffsetDeleteResponse)) {
	if !a.checkAccess(c, auth.Delete, auth.Group, req.GroupId) {
		return &wire.OffsetDeleteResponse{ErrorCode: wire.GroupAuthorizationFailed}, nil
	}

	kept, denied := splitAllowed(req.Topics, func(t *wire.OffsetDeleteRequestTopic) bool { return a.checkTopicAccess(c, auth.Read, t.Name) })
	req.Topics = kept

	return nil, func(resp *wire.OffsetDeleteResponse) {
		for _, t := range denied {
			row := wire.OffsetDeleteResponseTopic{Name: t.Name}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, wire.OffsetDeleteResponsePartition{
					PartitionIndex: p.PartitionIndex, ErrorCode: wire.TopicAuthorizationFailed,
				})
			}
			resp.Topics = append(resp.Topics, row)
		}
	}
}

// authorizeConsumerGroupDescribe requires DESCRIBE on each group and on the topics that are assigned in it.
func authorizeConsumerGroupDescribe(
	a *API, c *Call, req *wire.ConsumerGroupDescribeRequest,
) (*wire.ConsumerGroupDescribeResponse, func(*wire.ConsumerGroupDescribeResponse)) {
	kept, denied := splitAllowed(req.GroupIds, func(g *string) bool { return a.checkAccess(c, auth.Describe, auth.Group, *g) })
	req.GroupIds = kept

	return nil, func(resp *wire.ConsumerGroupDescribeResponse) {
		for i := range resp.Groups {
			if g := &resp.Groups[i]; !a.canDescribeAssignedTopics(c, g) {
				message := "The group has described topic(s) that the client is not authorized to describe."
				*g = noConsumerGroup(g.GroupId, wire.TopicAuthorizationFailed, &message)
			}
		}
		for _, id := range denied {
			resp.Groups = append(resp.Groups, noConsumerGroup(id, wire.GroupAuthorizationFailed, nil))
		}
	}
}

// noConsumerGroup returns the error entry for a group that cannot be described.
func noConsumerGroup(id string, code wire.ErrorCode, message *string) (g wire.ConsumerGroupDescribeResponseDescribedGroup) {
	g.SetDefaults()
	g.GroupId = id
	g.ErrorCode, g.ErrorMessage = code, message
	return g
}

// canDescribeAssignedTopics reports whether the client may describe all topics in the current and target assignments of a group.
func (a *API) canDescribeAssignedTopics(c *Call, g *wire.ConsumerGroupDescribeResponseDescribedGroup) bool {
	hidden := func(t wire.ConsumerGroupDescribeResponseTopicPartitions) bool {
		return !a.isAllowed(c, auth.Describe, auth.Topic, t.TopicName)
	}
	return !slices.ContainsFunc(g.Members, func(m wire.ConsumerGroupDescribeResponseMember) bool {
		return slices.ContainsFunc(m.Assignment.TopicPartitions, hidden) || slices.ContainsFunc(m.TargetAssignment.TopicPartitions, hidden)
	})
}
