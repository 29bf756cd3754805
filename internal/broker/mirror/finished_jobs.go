package mirror

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A share group's start offset stops at the partition's oldest unfinished job, so a promotion also carries the jobs that are finished
// beyond it. Where that is impossible, the plan says from which time on they may run again.

// queue is a share group on one topic, with the start offsets that a handover gives it.
type queue struct {
	group  string
	topic  *metadata.Topic
	starts []group.MirroredOffset
	// unfinished are the partitions that have records from their start offset on, or whose leader has not reported their end.
	unfinished []int32
	// withheld is the reason why its finished jobs are not carried.
	withheld string
}

func (q *queue) issue(reason string) issue {
	return issue{Topic: q.topic.Name, Group: q.group, Reason: reason}
}

// withheldError is a reason for not getting finished jobs from the source that waiting does not remove.
type withheldError struct{ error }

// shareStateError is sourceError for the requests about the state of share partitions.
func shareStateError(code wire.ErrorCode) error {
	switch {
	case code == wire.ClusterAuthorizationFailed:
		return withheldError{errors.New("the mirror's principal lacks CLUSTER_ACTION on the source cluster")}
	// After a reset of the offsets, Kafka can report a leader epoch that it rejects until the group's next write.
	case code == wire.FencedLeaderEpoch, code != wire.None && !code.Retriable():
		return withheldError{sourceError(code)}
	}
	return sourceError(code)
}

// carryFinishedJobs marks the jobs as complete that the queues have finished in the source. Their start offsets must already be stored. A
// dry run only checks that the source would reveal the jobs.
func (p *promotion) carryFinishedJobs(queues []queue, snap *snapshot) (warnings, failed []issue) {
	for i := range queues {
		err := p.carryQueue(&queues[i], snap.topics[queues[i].topic.Name])
		if errors.As(err, new(withheldError)) {
			queues[i].withheld = textOf(err)
		} else if err != nil {
			failed = append(failed, queues[i].issue("failed to copy its finished jobs: "+textOf(err)))
		}
	}
	return p.m.repeatedJobs(&p.request, queues), failed
}

// carryQueue is carryFinishedJobs for one queue. source is nil if the topic has appeared since the snapshot of a plan.
func (p *promotion) carryQueue(q *queue, source *topicSnapshot) error {
	if source == nil || len(q.unfinished) == 0 {
		return nil
	}
	if len(q.starts) != len(source.ends) {
		return errors.New("its partitions are changing")
	}

	coordinators, err := p.source.shareCoordinators(q.group, source.id, q.unfinished)
	if err != nil {
		return err
	}

	for _, address := range sortedKeys(coordinators) {
		err := p.source.withLink(address, func(l *link) error {
			reads, err := l.shareReads(q.group, source.id, coordinators[address])
			if err != nil || p.request.DryRun {
				return err
			}

			// One partition's ranges can take megabytes, so each is stored before the next is read.
			for _, read := range reads {
				found, err := l.readShareState(q.group, source.id, read)
				if err != nil {
					return err
				}
				if err := p.m.o.StoreCompleted(share.Progress{
					Group: q.group, Topic: q.topic.ID, Partition: read.Partition, End: source.ends[read.Partition].offset,
					Start: found.StartOffset, Ranges: found.StateBatches,
				}); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// shareCoordinators groups share partitions by the address of their coordinator in the source.
func (c *client) shareCoordinators(name string, topic wire.UUID, partitions []int32) (map[string][]int32, error) {
	req := &wire.FindCoordinatorRequest{KeyType: 2} // a share partition
	for _, number := range partitions {
		req.CoordinatorKeys = append(req.CoordinatorKeys, share.KeyOf(name, topic, number))
	}

	var resp wire.FindCoordinatorResponse
	if err := c.withAny(func(l *link) error { return l.call(req, findShareCoordinatorVersion, &resp) }); err != nil {
		return nil, err
	}

	addresses := map[string]string{} // by key
	for _, found := range resp.Coordinators {
		if err := shareStateError(found.ErrorCode); err != nil {
			return nil, err
		}
		addresses[found.Key] = addressOf(found.Host, found.Port)
	}

	byAddress := map[string][]int32{}
	for i, key := range req.CoordinatorKeys {
		if addresses[key] == "" {
			return nil, errOmitted
		}
		byAddress[addresses[key]] = append(byAddress[addresses[key]], partitions[i])
	}
	return byAddress, nil
}

// shareRead is a partition in a ReadShareGroupState request.
type shareRead = wire.ReadShareGroupStateRequestPartitionData

// shareReads returns the partitions that may have finished jobs, each with its stored leader epoch. A read with a higher epoch would fence
// the source's leader, and one with a lower epoch is rejected.
func (l *link) shareReads(name string, topic wire.UUID, partitions []int32) (reads []shareRead, _ error) {
	if !l.serves(wire.APIKeyReadShareGroupStateSummary, 0) || !l.serves(wire.APIKeyReadShareGroupState, 0) {
		return nil, withheldError{errors.New("the source does not serve the state of share groups")}
	}

	data := wire.ReadShareGroupStateSummaryRequestReadStateSummaryData{TopicId: topic}
	for _, number := range partitions {
		data.Partitions = append(data.Partitions, wire.ReadShareGroupStateSummaryRequestPartitionData{Partition: number})
	}
	req := &wire.ReadShareGroupStateSummaryRequest{GroupId: name}
	req.Topics = append(req.Topics, data)

	var resp wire.ReadShareGroupStateSummaryResponse
	if err := l.call(req, shareSummaryVersion, &resp); err != nil {
		return nil, err
	}

	for _, t := range resp.Results {
		for _, p := range t.Partitions {
			if err := shareStateError(p.ErrorCode); err != nil {
				return nil, err
			}
			// A partition that has never been consumed has no start offset. An unknown count is -1.
			if p.StartOffset >= 0 && p.DeliveryCompleteCount != 0 && slices.Contains(partitions, p.Partition) {
				reads = append(reads, shareRead{Partition: p.Partition, LeaderEpoch: p.LeaderEpoch})
			}
		}
	}
	return reads, nil
}

// readShareState returns the start offset and the stored ranges of a share partition.
func (l *link) readShareState(name string, topic wire.UUID, read shareRead) (*wire.ReadShareGroupStateResponsePartitionResult, error) {
	req := &wire.ReadShareGroupStateRequest{
		GroupId: name, Topics: []wire.ReadShareGroupStateRequestReadStateData{{TopicId: topic, Partitions: []shareRead{read}}},
	}
	var resp wire.ReadShareGroupStateResponse
	if err := l.call(req, 0, &resp); err != nil {
		return nil, err
	}

	if len(resp.Results) != 1 || len(resp.Results[0].Partitions) != 1 {
		return nil, errOmitted
	}
	found := &resp.Results[0].Partitions[0]
	return found, shareStateError(found.ErrorCode)
}

// repeatedJobs returns a warning for each queue whose finished jobs are withheld and may run again.
func (m *Manager) repeatedJobs(req *adminapi.MirrorChange, queues []queue) (warnings []issue) {
	queues = slices.DeleteFunc(slices.Clone(queues), func(q queue) bool { return q.withheld == "" || len(q.unfinished) == 0 })
	if len(queues) == 0 {
		return nil
	}

	reports := m.gather(PeerRequest{Mirror: req.Name, Topics: req.Topics, StartTimes: true})
	for _, q := range queues {
		sinceMs := int64(math.MaxInt64)
		for _, number := range q.unfinished {
			report := cmp.Or(reports.partitions[metadata.PartitionID{TopicID: q.topic.ID, Partition: number}], new(PartitionReport))
			sinceMs = min(sinceMs, report.StartTimesMs[q.group])
		}

		since := "an unknown time"
		if sinceMs > 0 {
			since = time.UnixMilli(sinceMs).UTC().Format(time.RFC3339)
		}
		warnings = append(warnings, q.issue("finished jobs that were produced since "+since+" may run again, because "+q.withheld))
	}
	return warnings
}
