package sampler

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// Topology is the topology of a streams group (KIP-1071).
type Topology struct {
	Epoch         int32
	Subtopologies []Subtopology
}

// Repartitions reports whether a topic is one of the topology's repartition topics. t may be nil.
func (t *Topology) Repartitions(topic string) bool {
	return t != nil && slices.ContainsFunc(t.Subtopologies, func(s Subtopology) bool { return slices.Contains(s.RepartitionSources, topic) })
}

// Subtopology lists the topics of a subtopology by their role, each list sorted by name.
type Subtopology struct {
	ID                                                        string
	Sources, RepartitionSources, RepartitionSinks, Changelogs []string
}

// Inputs returns the topics that the subtopology's tasks consume.
func (s Subtopology) Inputs() []string { return slices.Concat(s.Sources, s.RepartitionSources) }

// Task identifies the task that processes one partition number of a subtopology's inputs.
type Task struct {
	Subtopology string
	Partition   int32
}

// StreamsMember holds the details that only members of streams groups have.
type StreamsMember struct {
	Process                 string
	Active, Standby, Warmup []Task
	TargetActive            []Task
	// RestoreLag is the number of changelog records that the member has yet to apply, for the tasks that it has
	// reported offsets for.
	RestoreLag map[Task]int64
}

// addStreamsMembers fills in the members and topologies of streams groups. The client library does not route
// StreamsGroupDescribe, so each request goes to the broker that listed the groups.
func (s *Sampler) addStreamsMembers(ctx context.Context, groups *Groups, names []string) {
	byCoordinator := map[int32][]string{}
	for _, name := range names {
		id := groups.Groups[name].Coordinator
		byCoordinator[id] = append(byCoordinator[id], name)
	}

	meta := s.Meta.Newest.Load()
	var requests sync.WaitGroup
	for id, names := range byCoordinator {
		requests.Go(func() {
			req := kmsg.NewPtrStreamsGroupDescribeRequest()
			req.Groups = names
			resp, err := req.RequestWith(ctx, s.Client.Broker(int(id)))
			described := map[string]*kmsg.StreamsGroupDescribeResponseGroup{}
			if err == nil {
				for i := range resp.Groups {
					described[resp.Groups[i].Group] = &resp.Groups[i]
				}
			}

			for _, name := range names {
				if d := described[name]; d != nil {
					groups.Groups[name].setStreams(d, meta)
				} else {
					groups.Groups[name].err = errors.Join(err, kerr.CoordinatorNotAvailable)
				}
			}
		})
	}
	requests.Wait()
}

// setStreams stores the description of a streams group. A member's assigned partitions are the inputs of its active
// tasks, so lag and health are computed as for any other group. meta may be nil.
func (g *Group) setStreams(described *kmsg.StreamsGroupDescribeResponseGroup, meta *clusterinfo.Metadata) {
	if g.err = kerr.ErrorForCode(described.ErrorCode); g.err != nil {
		if failure.Denied(g.err) {
			g.Members, g.Topology = nil, nil
		}
		return
	}

	g.State, g.Epoch, g.Topology = described.State, new(described.Epoch), newTopology(described.Topology)
	if described.AssignorName != nil {
		g.Assignor = *described.AssignorName
	}

	inputs := map[string][]string{}
	for _, sub := range g.Topology.Subtopologies {
		inputs[sub.ID] = sub.Inputs()
	}
	partitions := func(tasks []Task) (all []clusterinfo.TopicPartition) {
		for _, task := range tasks {
			for _, topic := range inputs[task.Subtopology] {
				// Inputs that are not copartitioned may have fewer partitions than the subtopology has tasks.
				if meta == nil || meta.Topics[topic] == nil || int(task.Partition) < len(meta.Topics[topic].Partitions) {
					all = append(all, clusterinfo.TopicPartition{Topic: topic, Partition: task.Partition})
				}
			}
		}
		slices.SortFunc(all, clusterinfo.ComparePartitions)
		return all
	}

	g.Members = make([]Member, 0, len(described.Members))
	for _, m := range described.Members {
		details := &StreamsMember{
			Process: m.ProcessID, Active: tasksOf(m.Assignment.ActiveTasks), Standby: tasksOf(m.Assignment.StandbyTasks),
			Warmup: tasksOf(m.Assignment.WarmupTasks), TargetActive: tasksOf(m.TargetAssignment.ActiveTasks),
			RestoreLag: restoreLags(m.TaskOffsets, m.TaskEndOffsets),
		}
		member := Member{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost, Epoch: new(m.MemberEpoch), Streams: details,
			Assigned: partitions(details.Active), Target: partitions(details.TargetActive),
			Instance: jsontype.OrZero(m.InstanceID), Rack: jsontype.OrZero(m.RackID),
		}
		g.Members = append(g.Members, member)
	}

	slices.SortFunc(g.Members, func(a, b Member) int { return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.ID, b.ID)) })
}

func newTopology(described *kmsg.StreamsGroupDescribeResponseGroupTopology) *Topology {
	if described == nil {
		return &Topology{}
	}

	names := func(topics []kmsg.TopicInfo) (all []string) {
		for _, t := range topics {
			all = append(all, t.Topic)
		}
		slices.Sort(all)
		return all
	}

	t := &Topology{Epoch: described.Epoch}
	for _, s := range described.Subtopologies {
		t.Subtopologies = append(t.Subtopologies, Subtopology{
			ID: s.SubtopologyID, Sources: slices.Sorted(slices.Values(s.SourceTopics)), RepartitionSources: names(s.RepartitionSourceTopics),
			RepartitionSinks: slices.Sorted(slices.Values(s.RepartitionSinkTopics)), Changelogs: names(s.StateChangelogTopics),
		})
	}

	// Kafka Streams numbers subtopologies, so a shorter ID comes first.
	slices.SortFunc(t.Subtopologies, func(a, b Subtopology) int { return cmp.Or(cmp.Compare(len(a.ID), len(b.ID)), cmp.Compare(a.ID, b.ID)) })
	return t
}

func tasksOf(ids []kmsg.TaskIDs) []Task {
	var tasks []Task
	for _, of := range ids {
		for _, partition := range of.Partitions {
			tasks = append(tasks, Task{of.SubtopologyID, partition})
		}
	}
	return tasks
}

// restoreLags subtracts the changelog positions that a member has reported from the end offsets. Clients use negative
// numbers and the maximum value for offsets that they do not know.
func restoreLags(positions, ends []kmsg.TaskOffset) map[Task]int64 {
	known := func(o kmsg.TaskOffset) bool { return o.Offset >= 0 && o.Offset < math.MaxInt64 }
	endOf, lags := map[Task]int64{}, map[Task]int64{}
	for _, o := range ends {
		if known(o) {
			endOf[Task{o.SubtopologyID, o.Partition}] = o.Offset
		}
	}

	for _, o := range positions {
		task := Task{o.SubtopologyID, o.Partition}
		if end, ok := endOf[task]; ok && known(o) {
			lags[task] = max(0, end-o.Offset)
		}
	}
	return lags
}
