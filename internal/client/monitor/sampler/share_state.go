package sampler

import (
	"context"
	"slices"
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// deliveryAvailable is the delivery state of available records in __share_group_state (KIP-932).
const deliveryAvailable = 0

// Returned counts the released records of a group's share partitions that await redelivery, according to the share coordinators. It
// requires CLUSTER_ACTION on the cluster. Partitions that the metadata lacks are omitted.
func (s *Sampler) Returned(
	ctx context.Context, group string, partitions []clusterinfo.TopicPartition,
) (map[clusterinfo.TopicPartition]int64, error) {
	meta, err := s.Metadata(ctx)
	if err != nil {
		return nil, err
	}

	find := kmsg.NewPtrFindCoordinatorRequest()
	const shareCoordinator = 2
	find.CoordinatorType = shareCoordinator
	named := map[string]clusterinfo.TopicPartition{}
	for _, p := range partitions {
		if t := meta.Topics[p.Topic]; t != nil && int(p.Partition) < len(t.Partitions) {
			key := group + ":" + wire.UUID(t.ID).String() + ":" + strconv.Itoa(int(p.Partition))
			named[key] = p
			find.CoordinatorKeys = append(find.CoordinatorKeys, key)
		}
	}
	if len(named) == 0 {
		return nil, nil
	}

	found, err := find.RequestWith(ctx, s.Client)
	if err != nil {
		return nil, err
	}

	byNode := map[int32][]clusterinfo.TopicPartition{}
	for _, c := range found.Coordinators {
		if err := kerr.ErrorForCode(c.ErrorCode); err != nil {
			return nil, err
		}
		byNode[c.NodeID] = append(byNode[c.NodeID], named[c.Key])
	}

	all := map[clusterinfo.TopicPartition]int64{}
	for node, list := range byNode {
		if err := s.readShareState(ctx, meta, node, group, list, all); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// readShareState reads the state from one coordinator. It first requests the stored leader epochs, because reading with a
// newer epoch would update the coordinator's state.
func (s *Sampler) readShareState(
	ctx context.Context, meta *clusterinfo.Metadata, node int32, group string, partitions []clusterinfo.TopicPartition,
	all map[clusterinfo.TopicPartition]int64,
) error {
	broker := s.Client.Broker(int(node))
	summary := kmsg.NewPtrReadShareGroupStateSummaryRequest()
	summary.GroupID = group
	names := map[[16]byte]string{}
	for _, p := range partitions {
		t := kmsg.NewReadShareGroupStateSummaryRequestTopic()
		t.TopicID = meta.Topics[p.Topic].ID
		names[t.TopicID] = p.Topic
		part := kmsg.NewReadShareGroupStateSummaryRequestTopicPartition()
		part.Partition, part.LeaderEpoch = p.Partition, meta.Topics[p.Topic].Partitions[p.Partition].Epoch
		t.Partitions = append(t.Partitions, part)
		summary.Topics = append(summary.Topics, t)
	}
	known, err := summary.RequestWith(ctx, broker)
	if err != nil {
		return err
	}

	read := kmsg.NewPtrReadShareGroupStateRequest()
	read.GroupID = group
	for _, t := range known.Topics {
		query := kmsg.NewReadShareGroupStateRequestTopic()
		query.TopicID = t.TopicID
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
			part := kmsg.NewReadShareGroupStateRequestTopicPartition()
			part.Partition, part.LeaderEpoch = p.Partition, p.LeaderEpoch
			query.Partitions = append(query.Partitions, part)
		}
		read.Topics = append(read.Topics, query)
	}
	states, err := read.RequestWith(ctx, broker)
	if err != nil {
		return err
	}

	for _, t := range states.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
			all[clusterinfo.TopicPartition{Topic: names[t.TopicID], Partition: p.Partition}] = countReturned(p.StateBatches)
		}
	}
	return nil
}

// countReturned counts the records that are available again after at least one delivery.
func countReturned(batches []kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch) (n int64) {
	for _, b := range batches {
		if b.DeliveryState == deliveryAvailable && b.DeliveryCount > 0 {
			n += b.LastOffset - b.FirstOffset + 1
		}
	}
	return n
}

// Dropping reports whether a share group has the finding queue_records_dropped in one of the selected topics.
func (g *Group) Dropping(scope Scope) bool {
	for p, c := range g.Commits {
		if c.Queue != nil && c.Queue.Dropping && scope.Has(p.Topic) {
			return true
		}
	}
	return false
}

// Failing reports whether the jobs of a share group keep failing in one of the selected topics.
func (g *Group) Failing(scope Scope) bool {
	for p, c := range g.Commits {
		if c.Queue != nil && c.Queue.OnlyFails && scope.Has(p.Topic) {
			return true
		}
	}
	return g.Progress.Report.Restrict(scope.Has).Failing()
}

// DeadLetterTopic returns the topic to which the leaders write a share group's dead letters, or "" if none has reported one.
func (g *Group) DeadLetterTopic() string {
	for _, c := range g.Commits {
		if c.Queue != nil && c.Queue.DeadLetterTopic != "" {
			return c.Queue.DeadLetterTopic
		}
	}
	return ""
}

// addExpiredJobs adds the groups whose jobs retention has just deleted to the problems that the brokers have reported. A leader may notice
// such a loss only when it is asked for the status. g may be nil.
func (g *Groups) addExpiredJobs(problems []health.QueueProblem) []health.QueueProblem {
	if g == nil {
		return problems
	}
	for name, group := range g.Groups {
		for p, c := range group.Commits {
			sameDrop := func(known health.QueueProblem) bool {
				return known.Name == health.QueueRecordsDropped && known.Group == name && known.Topic == p.Topic
			}
			expired := c.Queue != nil && c.Queue.Dropping && c.Queue.Expired > 0
			if expired && !slices.ContainsFunc(problems, sameDrop) {
				problems = append(problems, health.QueueProblem{Name: health.QueueRecordsDropped, Group: name, Topic: p.Topic, Reason: health.Expired})
			}
		}
	}
	return problems
}

// addQueues asks the partition leaders for the status of the share partitions whose offsets have just been fetched.
func (s *Sampler) addQueues(ctx context.Context, groups *Groups, names []string) {
	meta := s.Meta.Newest.Load()
	if meta == nil {
		return
	}

	byLeader := map[int32][]adminapi.Queue{}
	for _, name := range names {
		if groups.Groups[name].err != nil {
			continue // its commits belong to an earlier snapshot
		}
		for p, c := range groups.Groups[name].Commits {
			t := meta.Topics[p.Topic]
			if t == nil || int(p.Partition) >= len(t.Partitions) || t.Partitions[p.Partition].Leader < 0 {
				continue
			}
			leader := t.Partitions[p.Partition].Leader
			q := adminapi.Queue{Group: name, Topic: p.Topic, Partition: p.Partition, Start: c.Offset, Lag: c.ShareLag}
			byLeader[leader] = append(byLeader[leader], q)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, 2*healthcheck.Timeout)
	defer cancel()
	var mu sync.Mutex
	var requests sync.WaitGroup
	for leader, all := range byLeader {
		requests.Go(func() {
			for queues := range slices.Chunk(all, adminapi.MaxQueues) {
				query := adminapi.QueueQuery{Queues: queues}
				resp, err := adminapi.Call[adminapi.QueueStatuses](ctx, s.Client.Broker(int(leader)), adminapi.QueueStatusOperation, query)
				if err != nil || len(resp.Statuses) != len(queues) {
					return // the remaining commits keep a nil Queue
				}

				mu.Lock()
				for i, q := range queues {
					commits, p := groups.Groups[q.Group].Commits, clusterinfo.TopicPartition{Topic: q.Topic, Partition: q.Partition}
					c := commits[p]
					c.Queue = resp.Statuses[i]
					commits[p] = c
				}
				mu.Unlock()
			}
		})
	}
	requests.Wait()
}

// completed returns Offset plus the number of later records that the group has completed. They matter with a backoff, because the start
// offset then stays at a waiting record while the members continue.
func (c Commit) completed() int64 {
	if q := c.Queue; c.paced() {
		return max(c.Offset, q.DueEnd-q.Ready-q.InFlight-q.Retrying-q.Blocked-q.Archiving)
	}
	return c.Offset
}

// paced reports whether the group has a backoff, a delay or an order. It is also false while the leader does not report, so completed
// is comparable only between commits that agree on it.
func (c Commit) paced() bool { return c.Queue != nil && c.Queue.Paced }

// progress returns the offset of the oldest record of a backlog, its end offset and its size. A job is in it from when it is due until it
// is complete, whether it is ready, running, blocked or retried.
func (c Commit) progress(logEnd int64) (done, end, size int64) {
	q := c.Queue
	switch {
	case c.ShareLag != nil && *c.ShareLag == 0:
		return logEnd, logEnd, 0
	case c.paced():
		return c.Offset, q.DueEnd, q.Ready + q.InFlight + q.Retrying + q.Blocked + q.Archiving
	case c.ShareLag != nil:
		return c.Offset, logEnd, *c.ShareLag
	}
	return c.Offset, logEnd, max(logEnd-c.Offset, 0)
}

// Workload returns the sum over the selected topics of a share group, or nil unless all their leaders have reported it.
func (g *Group) Workload(scope Scope) *health.Workload {
	var sum *health.Workload
	for p, c := range g.Commits {
		if !scope.Has(p.Topic) {
			continue
		}
		if c.Queue == nil || c.Queue.Workload == nil {
			return nil
		}
		sum = new(jsontype.OrZero(sum).Add(*c.Queue.Workload))
	}
	if members := int64(g.MemberCount()); sum != nil && members >= 0 { // a member can hold jobs of several partitions
		sum.Busy = min(sum.Busy, members)
	}
	return sum
}

// succeededSince reports whether a leader has counted a job's success since the commit before.
func (c Commit) succeededSince(before Commit) bool {
	accepted := func(c Commit) int64 { return jsontype.OrZero(jsontype.OrZero(c.Queue).Workload).Accepted }
	return accepted(c) > 0 && accepted(c) != accepted(before)
}
