package sampler

import (
	"fmt"
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

func TestStreamsMembersAreAssignedTheInputsOfActiveTasks(t *testing.T) {
	d := &kmsg.StreamsGroupDescribeResponseGroup{
		Topology: &kmsg.StreamsGroupDescribeResponseGroupTopology{Subtopologies: []kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{
			{SubtopologyID: "10", RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: "keys"}}},
			{SubtopologyID: "2", SourceTopics: []string{"wide", "narrow"}},
		}},
		Members: []kmsg.StreamsGroupDescribeResponseGroupMember{{
			Assignment: kmsg.StreamsAssignment{
				ActiveTasks:  []kmsg.TaskIDs{{SubtopologyID: "2", Partitions: []int32{0, 1}}, {SubtopologyID: "10", Partitions: []int32{0}}},
				StandbyTasks: []kmsg.TaskIDs{{SubtopologyID: "10", Partitions: []int32{1, 2}}},
			},
			TaskOffsets: []kmsg.TaskOffset{{SubtopologyID: "10", Partition: 1, Offset: 5}, {SubtopologyID: "10", Partition: 2, Offset: 5}},
			TaskEndOffsets: []kmsg.TaskOffset{
				{SubtopologyID: "10", Partition: 1, Offset: 8}, {SubtopologyID: "10", Partition: 2, Offset: math.MaxInt64},
			},
		}},
	}
	var s Group
	s.setStreams(d, &clusterinfo.Metadata{Topics: map[string]*clusterinfo.Topic{"narrow": {Partitions: make([]clusterinfo.Partition, 1)}}})
	got := fmt.Sprint(s.Topology.Subtopologies[0].ID, s.Members[0].Assigned, s.Members[0].Streams.RestoreLag)
	if want := "2[keys-0 narrow-0 wide-0 wide-1] map[{10 1}:3]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	s.setStreams(&kmsg.StreamsGroupDescribeResponseGroup{ErrorCode: kerr.NotCoordinator.Code}, nil)
	if s.Topology == nil || !s.unavailable() {
		t.Error("a failover discarded the topology or was not recorded")
	}
	s.setStreams(&kmsg.StreamsGroupDescribeResponseGroup{ErrorCode: kerr.TopicAuthorizationFailed.Code}, nil)
	if s.Topology != nil || s.Members != nil {
		t.Error("the topology is still visible after the permission to describe its topics was revoked")
	}
}
