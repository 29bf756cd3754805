package api

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A client that may not read a topic must learn neither which partitions it has nor where their leaders are.
func TestShareRequestsAuthorizePartitionsOfOtherBrokers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const topic, group = 2, 3
		b := newDataBroker(t)
		b.api.Shares = share.NewLeader(share.LeaderOptions{
			Runtime: shard.NewRuntime(nil), Group: func(string) share.GroupConfig { return share.GroupConfig{} }, MaxSessions: 10, MaxBytes: 1000,
			Find: func(id wire.UUID, number int32) (share.Source, error) {
				_, err := b.api.Replicas.FindByID(b.api.Image(), id, number)
				return nil, err // no partition is on this broker
			},
		})
		defer b.api.Shares.Close()
		b.api.Authorizer = &auth.Authorizer{}
		b.apply(&wire.FeatureLevelRecord{Name: metadata.ShareVersion, FeatureLevel: 1},
			allow(1, topic, "granted", auth.Read), allow(2, group, "g", auth.Read))
		for _, name := range []string{"granted", "other"} {
			b.apply(&wire.TopicRecord{Name: name, TopicId: topicID(name)}, partitionRecord(name, 0, 2, 2))
		}

		for _, test := range []struct {
			topic             string
			partition, leader int32
			code              wire.ErrorCode
		}{
			{"granted", 0, 2, wire.NotLeaderOrFollower},
			{"granted", 1, -1, wire.UnknownTopicOrPartition},
			{"other", 0, -1, wire.TopicAuthorizationFailed},
			{"other", 1, -1, wire.TopicAuthorizationFailed},
			{"unknown", 0, -1, wire.UnknownTopicId},
		} {
			c, id := b.client(), topicID(test.topic)
			check := func(what string, code wire.ErrorCode, leader int32, endpoints int) {
				t.Helper()
				expectEqual(t, code, test.code, "%s of %+v: error", what, test)
				expectEqual(t, leader, test.leader, "%s of %+v: leader", what, test)
				expectEqual(t, endpoints > 0, test.leader >= 0, "%s of %+v: whether it has endpoints", what, test)
			}

			fetch := &wire.ShareFetchRequest{GroupId: new("g"), MemberId: new("m"), MaxBytes: 1000, MaxRecords: 1,
				Topics: []wire.ShareFetchRequestFetchTopic{{
					TopicId: id, Partitions: []wire.ShareFetchRequestFetchPartition{{PartitionIndex: test.partition}},
				}}}
			var fetched wire.ShareFetchResponse
			c.roundTrip(fetch, 1, &fetched)
			row := fetched.Responses[0].Partitions[0]
			check("ShareFetch", row.ErrorCode, row.CurrentLeader.LeaderId, len(fetched.NodeEndpoints))

			fetch.ShareSessionEpoch = 1
			fetch.Topics[0].Partitions[0].AcknowledgementBatches = []wire.ShareFetchRequestAcknowledgementBatch{{AcknowledgeTypes: []int8{1}}}
			fetched = wire.ShareFetchResponse{}
			c.roundTrip(fetch, 1, &fetched)
			row = fetched.Responses[0].Partitions[0]
			check("acknowledgement in ShareFetch", row.AcknowledgeErrorCode, row.CurrentLeader.LeaderId, len(fetched.NodeEndpoints))

			var acked wire.ShareAcknowledgeResponse
			c.roundTrip(&wire.ShareAcknowledgeRequest{GroupId: new("g"), MemberId: new("m"), ShareSessionEpoch: 2,
				Topics: []wire.ShareAcknowledgeRequestAcknowledgeTopic{{
					TopicId: id, Partitions: []wire.ShareAcknowledgeRequestAcknowledgePartition{{
						PartitionIndex:         test.partition,
						AcknowledgementBatches: []wire.ShareAcknowledgeRequestAcknowledgementBatch{{AcknowledgeTypes: []int8{1}}},
					}},
				}}}, 1, &acked)
			result := acked.Responses[0].Partitions[0]
			check("ShareAcknowledge", result.ErrorCode, result.CurrentLeader.LeaderId, len(acked.NodeEndpoints))
		}
	})
}
