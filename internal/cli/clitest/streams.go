package clitest

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// Subtopology is a subtopology that a StreamsMember joins with.
type Subtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology

// CountingTopology returns the topology of an application that repartitions a topic and counts its records by key.
func CountingTopology(application, input string) []Subtopology {
	repartition := application + "-keys-repartition"
	return []Subtopology{
		{SubtopologyID: "0", SourceTopics: []string{input}, RepartitionSinkTopics: []string{repartition}},
		{SubtopologyID: "1", RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: repartition}},
			StateChangelogTopics: []kmsg.TopicInfo{{Topic: application + "-counts-changelog"}}},
	}
}

// StreamsMember is a member of a streams group (KIP-1071) that accepts every assignment and processes nothing. Its
// member ID and client ID are derived from Process.
type StreamsMember struct {
	Group, Process string
	Topology       []Subtopology
}

// Join returns once the member has joined its group. The member sends heartbeats until leave is called or the test ends.
func (m StreamsMember) Join(t testing.TB, bootstrap string) (leave func()) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ClientID(m.Process+"-StreamThread-1-consumer"))
	if err != nil {
		t.Fatal(err)
	}

	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group = m.Group
	req.MemberID = "member-of-" + m.Process
	req.ProcessID = &m.Process
	req.RebalanceTimeoutMillis = 60_000
	req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: m.Topology}
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}

	if err := heartbeat(client, req); err != nil {
		client.Close()
		t.Fatalf("failed to join %s: %v", m.Group, err)
	}

	req.Topology = nil // only the joining heartbeat has it
	stop, stopped := make(chan struct{}), make(chan error, 1)
	go func() {
		for {
			select {
			case <-stop:
				req.MemberEpoch = -1 // leaves the group
				stopped <- heartbeat(client, req)
				return
			case <-time.After(100 * time.Millisecond):
				if err := heartbeat(client, req); err != nil {
					stopped <- err
					return
				}
			}
		}
	}()

	leave = sync.OnceFunc(func() {
		close(stop)
		if err := <-stopped; err != nil {
			t.Errorf("heartbeat of %s in %s: %v", m.Process, m.Group, err)
		}
		client.Close()
	})
	t.Cleanup(leave)
	return leave
}

// heartbeat sends req to the coordinator, retrying while there is none, and updates it to acknowledge the response.
func heartbeat(client *kgo.Client, req *kmsg.StreamsGroupHeartbeatRequest) error {
	ctx, cancel := context.WithTimeout(context.Background(), waittest.Timeout)
	defer cancel()
	for {
		coordinator := kadm.NewClient(client).FindGroupCoordinators(ctx, req.Group)[req.Group]
		err := coordinator.Err
		if err == nil {
			err = heartbeatOnce(ctx, client.Broker(int(coordinator.NodeID)), req)
		}
		if !kerr.IsRetriable(err) {
			return err
		}

		select {
		case <-ctx.Done():
			return err
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func heartbeatOnce(ctx context.Context, coordinator *kgo.Broker, req *kmsg.StreamsGroupHeartbeatRequest) error {
	resp, err := req.RequestWith(ctx, coordinator)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		if resp.ErrorMessage != nil {
			return errors.Join(err, errors.New(*resp.ErrorMessage))
		}
		return err
	}

	req.MemberEpoch = resp.MemberEpoch
	if resp.ActiveTasks != nil {
		req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks
	}
	return nil
}
