//go:build integration

package takeover

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// streamsThread is a member of the streams group "app".
type streamsThread struct {
	req wire.StreamsGroupHeartbeatRequest
}

func newStreamsThread(id string) *streamsThread {
	type info = wire.StreamsGroupHeartbeatRequestTopicInfo
	none := []wire.StreamsGroupHeartbeatRequestTaskIds{}
	return &streamsThread{wire.StreamsGroupHeartbeatRequest{
		GroupId: "app", MemberId: id, ProcessId: &id, RebalanceTimeoutMs: 60_000, ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &wire.StreamsGroupHeartbeatRequestTopology{Subtopologies: []wire.StreamsGroupHeartbeatRequestSubtopology{
			{SubtopologyId: "0", SourceTopics: []string{"in"}, RepartitionSinkTopics: []string{"app-r"}},
			{SubtopologyId: "1", RepartitionSourceTopics: []info{{Name: "app-r"}}, StateChangelogTopics: []info{{Name: "app-c"}}},
		}},
	}}
}

// heartbeat sends a heartbeat and adopts the assignment. A member that has joined must never be fenced.
func (s *streamsThread) heartbeat(n *node, c *harness.WireClient) {
	var resp wire.StreamsGroupHeartbeatResponse
	if c.RoundTrip(&s.req, 1, &resp); resp.ErrorCode != wire.None {
		n.Fatalf("heartbeat of %s in epoch %d: %s\n%s", s.req.MemberId, s.req.MemberEpoch, resp.ErrorCode.Name(), n.process.Stdout)
	}
	convert := func(list []wire.StreamsGroupHeartbeatResponseTaskIds) []wire.StreamsGroupHeartbeatRequestTaskIds {
		tasks := []wire.StreamsGroupHeartbeatRequestTaskIds{}
		for _, ids := range list {
			tasks = append(tasks, wire.StreamsGroupHeartbeatRequestTaskIds(ids))
		}
		return tasks
	}
	if s.req.MemberEpoch, s.req.Topology = resp.MemberEpoch, nil; resp.ActiveTasks != nil {
		s.req.ActiveTasks, s.req.StandbyTasks = convert(resp.ActiveTasks), convert(resp.StandbyTasks)
	}
}

// describeApp waits for the coordinator and returns the members without their target assignments, which a new
// coordinator may recompute.
func (n *node) describeApp(c *harness.WireClient) (state, description string) {
	var resp wire.StreamsGroupDescribeResponse
	waittest.Within(n.T, timeout, func() error {
		c.RoundTrip(&wire.FindCoordinatorRequest{Key: "app"}, 3, new(wire.FindCoordinatorResponse))
		c.RoundTrip(&wire.StreamsGroupDescribeRequest{GroupIds: []string{"app"}}, 1, &resp)
		if code := resp.Groups[0].ErrorCode; code != wire.None && code != wire.GroupIdNotFound {
			return code
		}
		return nil
	})
	g := &resp.Groups[0]
	slices.SortFunc(g.Members, func(a, b wire.StreamsGroupDescribeResponseMember) int { return cmp.Compare(a.MemberId, b.MemberId) })
	for i := range g.Members {
		g.Members[i].TargetAssignment = wire.StreamsGroupDescribeResponseAssignment{}
	}
	text, err := json.Marshal(g.Members)
	n.check(err)
	return g.GroupState, string(text)
}

// TestStreamsGroup moves a streams group from Kafka to brolga and back. Its members keep their epochs and tasks, and each
// coordinator adds another member.
func TestStreamsGroup(t *testing.T) {
	harness.FullOnly(t)
	n := newNode(t, setup{release: harness.KafkaPinned})
	var threads []*streamsThread
	var before string
	for round, start := range []func(){n.startKafka, n.startBrolga, n.startKafka} {
		start()
		c := harness.DialWire(t, n.address)
		if _, after := n.describeApp(c); round > 0 && after != before {
			t.Fatalf("round %d: the members were\n%s\nand are\n%s", round, before, after)
		}
		if round == 0 {
			harness.CreateTopic(t, n.address, "in", 3)
			c.RoundTrip(&wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
				ResourceType: 32, ResourceName: "app",
				Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: "streams.num.standby.replicas", Value: new("1")}},
			}}}, 1, new(wire.IncrementalAlterConfigsResponse))
			threads = append(threads, newStreamsThread("first"))
		}
		added := newStreamsThread(fmt.Sprint("round", round))
		if round > 0 { // Kafka fails to compute the endpoint information while it does not know the source topic
			added.req.UserEndpoint = &wire.StreamsGroupHeartbeatRequestEndpoint{Host: "localhost", Port: 80}
		}
		threads = append(threads, added)
		waittest.Within(t, timeout, func() (err error) {
			active, standby := 0, 0
			for _, s := range threads {
				s.heartbeat(n, c)
				for _, ids := range s.req.ActiveTasks {
					active += len(ids.Partitions)
				}
				for _, ids := range s.req.StandbyTasks {
					standby += len(ids.Partitions)
				}
			}
			var state string
			if state, before = n.describeApp(c); state != "Stable" || active != 6 || standby != 3 {
				return fmt.Errorf("round %d: the group is %s with %d active and %d standby tasks", round, state, active, standby)
			}
			return nil
		})
		n.stop()
	}
}
