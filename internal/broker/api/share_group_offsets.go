package api

import (
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The offsets of a share group are the start offsets of its share partitions (KIP-932).

// DescribeShareGroupOffsets (key 90), versions 0–1; v1: the lag.
func (a *API) describeShareGroupOffsets(c *Call, req *wire.DescribeShareGroupOffsetsRequest) *wire.DescribeShareGroupOffsetsResponse {
	if !servesShareGroups(c) {
		resp := &wire.DescribeShareGroupOffsetsResponse{}
		for _, g := range req.Groups {
			resp.Groups = append(resp.Groups, noShareOffsets(g.GroupId, wire.UnsupportedVersion))
		}
		return resp
	}
	return a.Groups.DescribeShareGroupOffsets(req)
}

func noShareOffsets(group string, code wire.ErrorCode) wire.DescribeShareGroupOffsetsResponseGroup {
	return wire.DescribeShareGroupOffsetsResponseGroup{GroupId: group, ErrorCode: code, ErrorMessage: new(code.Error())}
}

// authorizeDescribeShareGroupOffsets requires DESCRIBE on each group and topic. A denied topic gets an error if the request names it, and
// is omitted if the request is for all topics.
func authorizeDescribeShareGroupOffsets(
	a *API, c *Call, req *wire.DescribeShareGroupOffsetsRequest,
) (*wire.DescribeShareGroupOffsetsResponse, func(*wire.DescribeShareGroupOffsetsResponse)) {
	kept, denied := splitAllowed(req.Groups, func(g *wire.DescribeShareGroupOffsetsRequestGroup) bool {
		return a.checkAccess(c, auth.Describe, auth.Group, g.GroupId)
	})
	req.Groups = kept

	hidden := make([][]wire.DescribeShareGroupOffsetsRequestTopic, len(kept)) // the denied topics of each group
	for i := range kept {
		if g := &kept[i]; g.Topics != nil {
			g.Topics, hidden[i] = splitAllowed(g.Topics, func(t *wire.DescribeShareGroupOffsetsRequestTopic) bool {
				return a.checkTopicAccess(c, auth.Describe, t.TopicName)
			})
		}
	}

	return nil, func(resp *wire.DescribeShareGroupOffsetsResponse) {
		for i := range resp.Groups {
			group := &resp.Groups[i]
			if group.ErrorCode != wire.None {
				continue // as in Kafka, a group-level error has no topic results
			}

			group.Topics, _ = splitAllowed(group.Topics, func(t *wire.DescribeShareGroupOffsetsResponseTopic) bool {
				return a.isAllowed(c, auth.Describe, auth.Topic, t.TopicName)
			})
			for _, t := range hidden[i] {
				row := wire.DescribeShareGroupOffsetsResponseTopic{TopicName: t.TopicName}
				message := wire.TopicAuthorizationFailed.Error()
				for _, p := range t.Partitions {
					row.Partitions = append(row.Partitions, wire.DescribeShareGroupOffsetsResponsePartition{
						PartitionIndex: p, StartOffset: -1, Lag: -1, ErrorCode: wire.TopicAuthorizationFailed, ErrorMessage: &message,
					})
				}
				group.Topics = append(group.Topics, row)
			}
		}

		for _, g := range denied {
			resp.Groups = append(resp.Groups, noShareOffsets(g.GroupId, wire.GroupAuthorizationFailed))
		}
	}
}

// AlterShareGroupOffsets (key 91), version 0.
func (a *API) alterShareGroupOffsets(c *Call, req *wire.AlterShareGroupOffsetsRequest) *wire.AlterShareGroupOffsetsResponse {
	if !servesShareGroups(c) {
		message := wire.UnsupportedVersion.Error()
		return &wire.AlterShareGroupOffsetsResponse{ErrorCode: wire.UnsupportedVersion, ErrorMessage: &message}
	}

	if c.Image.TopicByName(metadata.ShareStateTopic) == nil {
		a.createCoordinatorTopic(c, metadata.ShareStateTopic)
	}

	defer a.Groups.Use(req.GroupId, c.stateOwner())()
	return a.Groups.AlterShareGroupOffsets(req)
}

// authorizeAlterShareGroupOffsets requires READ on the group and on each topic.
func authorizeAlterShareGroupOffsets(
	a *API, c *Call, req *wire.AlterShareGroupOffsetsRequest,
) (*wire.AlterShareGroupOffsetsResponse, func(*wire.AlterShareGroupOffsetsResponse)) {
	if !a.checkAccess(c, auth.Read, auth.Group, req.GroupId) {
		message := wire.GroupAuthorizationFailed.Error()
		return &wire.AlterShareGroupOffsetsResponse{ErrorCode: wire.GroupAuthorizationFailed, ErrorMessage: &message}, nil
	}

	kept, denied := splitAllowed(req.Topics, func(t *wire.AlterShareGroupOffsetsRequestTopic) bool {
		return a.checkTopicAccess(c, auth.Read, t.TopicName)
	})
	req.Topics = kept

	return nil, func(resp *wire.AlterShareGroupOffsetsResponse) {
		if resp.ErrorCode != wire.None {
			return // as in Kafka, a group-level error has no topic results
		}
		for _, t := range denied {
			row := wire.AlterShareGroupOffsetsResponseTopic{TopicName: t.TopicName}
			message := wire.TopicAuthorizationFailed.Error()
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, wire.AlterShareGroupOffsetsResponsePartition{
					PartitionIndex: p.PartitionIndex, ErrorCode: wire.TopicAuthorizationFailed, ErrorMessage: &message,
				})
			}
			resp.Responses = append(resp.Responses, row)
		}
	}
}

// DeleteShareGroupOffsets (key 92), version 0.
func (a *API) deleteShareGroupOffsets(c *Call, req *wire.DeleteShareGroupOffsetsRequest) *wire.DeleteShareGroupOffsetsResponse {
	if !servesShareGroups(c) {
		message := wire.UnsupportedVersion.Error()
		return &wire.DeleteShareGroupOffsetsResponse{ErrorCode: wire.UnsupportedVersion, ErrorMessage: &message}
	}
	return a.Groups.DeleteShareGroupOffsets(req)
}

// authorizeDeleteShareGroupOffsets requires DELETE on the group and READ on each topic.
func authorizeDeleteShareGroupOffsets(
	a *API, c *Call, req *wire.DeleteShareGroupOffsetsRequest,
) (*wire.DeleteShareGroupOffsetsResponse, func(*wire.DeleteShareGroupOffsetsResponse)) {
	if !a.checkAccess(c, auth.Delete, auth.Group, req.GroupId) {
		message := wire.GroupAuthorizationFailed.Error()
		return &wire.DeleteShareGroupOffsetsResponse{ErrorCode: wire.GroupAuthorizationFailed, ErrorMessage: &message}, nil
	}

	kept, denied := splitAllowed(req.Topics, func(t *wire.DeleteShareGroupOffsetsRequestTopic) bool {
		return a.checkTopicAccess(c, auth.Read, t.TopicName)
	})
	req.Topics = kept

	return nil, func(resp *wire.DeleteShareGroupOffsetsResponse) {
		if resp.ErrorCode != wire.None {
			return // as in Kafka, a group-level error has no topic results
		}
		for _, t := range denied {
			message := wire.TopicAuthorizationFailed.Error()
			resp.Responses = append(resp.Responses, wire.DeleteShareGroupOffsetsResponseTopic{
				TopicName: t.TopicName, ErrorCode: wire.TopicAuthorizationFailed, ErrorMessage: &message,
			})
		}
	}
}
