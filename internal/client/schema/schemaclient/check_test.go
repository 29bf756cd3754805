package schemaclient

import (
	"errors"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestConsumerGroupsWithUnreadableOffsets verifies that a failure does not look like a topic without consumers.
func TestConsumerGroupsWithUnreadableOffsets(t *testing.T) {
	for failure, want := range map[*kerr.Error]error{
		kerr.CoordinatorLoadInProgress: kerr.CoordinatorLoadInProgress,
		kerr.GroupAuthorizationFailed:  nil,
		kerr.GroupIDNotFound:           nil,
	} {
		t.Run(failure.Message, func(t *testing.T) {
			cluster := kfake.MustCluster(kfake.NumBrokers(1))
			defer cluster.Close()
			cluster.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
				cluster.KeepControl()
				switch resp := req.ResponseKind().(type) {
				case *kmsg.ListGroupsResponse:
					resp.Groups = []kmsg.ListGroupsResponseGroup{{Group: "billing"}}
					return resp, nil, true
				case *kmsg.OffsetFetchResponse:
					resp.Groups = []kmsg.OffsetFetchResponseGroup{{Group: "billing", ErrorCode: failure.Code}}
					return resp, nil, true
				}
				return nil, nil, false
			})
			admin, err := kadm.NewOptClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RequestRetries(0))
			if err != nil {
				t.Fatal(err)
			}
			defer admin.Close()
			if groups, err := ConsumerGroups(t.Context(), admin, "orders"); !errors.Is(err, want) {
				t.Errorf("got %v, %v; want the error %v", groups, err, want)
			}
		})
	}
}

// TestConsumerGroupsWithFailedDescription verifies that the failure of one group never silently hides a consumer.
func TestConsumerGroupsWithFailedDescription(t *testing.T) {
	for failure, want := range map[*kerr.Error]error{
		kerr.CoordinatorLoadInProgress: kerr.CoordinatorLoadInProgress,
		kerr.TopicAuthorizationFailed:  nil,
		kerr.GroupIDNotFound:           nil,
		kerr.UnsupportedVersion:        nil,
	} {
		t.Run(failure.Message, func(t *testing.T) {
			cluster := kfake.MustCluster(kfake.NumBrokers(1))
			defer cluster.Close()
			groups := []kmsg.ShareGroupDescribeResponseGroup{
				{GroupID: "audit", ErrorCode: failure.Code},
				{GroupID: "billing", Members: []kmsg.ShareGroupDescribeResponseGroupMember{{SubscribedTopicNames: []string{"orders"}}}},
			}
			cluster.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
				cluster.KeepControl()
				switch resp := req.ResponseKind().(type) {
				case *kmsg.ListGroupsResponse:
					resp.Groups = []kmsg.ListGroupsResponseGroup{{Group: "audit"}, {Group: "billing"}}
					return resp, nil, true
				case *kmsg.ShareGroupDescribeResponse:
					for _, g := range groups {
						if slices.Contains(req.(*kmsg.ShareGroupDescribeRequest).GroupIDs, g.GroupID) {
							resp.Groups = append(resp.Groups, g)
						}
					}
					return resp, nil, true
				}
				return nil, nil, false
			})
			admin, err := kadm.NewOptClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RequestRetries(0))
			if err != nil {
				t.Fatal(err)
			}
			defer admin.Close()
			got, err := ConsumerGroups(t.Context(), admin, "orders")
			if !errors.Is(err, want) {
				t.Fatalf("got error %v, want %v", err, want)
			}
			if err == nil && !slices.Equal(got, []string{"billing"}) {
				t.Errorf("got groups %v, want only billing", got)
			}
		})
	}
}
