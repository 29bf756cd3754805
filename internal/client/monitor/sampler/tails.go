package sampler

import (
	"context"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// maxTail limits the offsets at the end of a partition that are searched for a record.
const maxTail = 10

// measureTails counts the offsets after the last record of idle partitions. Transactions and restores leave markers there, which would
// pass for records, and for a lag that never goes away. That takes fetches, so it is done only where a group has stopped just before the
// end, or the leader epoch suggests a restore. prev may be nil.
func (s *Sampler) measureTails(ctx context.Context, next, prev *Ends) {
	nearEnd := map[clusterinfo.TopicPartition]bool{}
	if groups := s.Groups.Newest.Load(); groups != nil {
		for _, group := range groups.Groups {
			for p, commit := range group.Commits {
				if lag, _ := commit.Lag(next.Get(p.Topic, p.Partition)); lag > 0 && lag <= maxTail {
					nearEnd[p] = true
				}
			}
		}
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // later polls read the rest
	defer cancel()
	for name, topic := range next.meta.Topics {
		for number, partition := range topic.Partitions {
			p, ends := clusterinfo.TopicPartition{Topic: name, Partition: int32(number)}, &next.Topics[name][number]
			if ends.Err != nil || (!nearEnd[p] && partition.Epoch < adminapi.RestoreEpochGap) {
				continue
			}

			idle := prev == nil || isNew(prev.meta, topic, number) || prev.Get(name, p.Partition).End == ends.End
			for idle && !ends.tailKnown && ends.tail < min(maxTail, ends.End-ends.Start) {
				// After an error or at an open transaction, the offset is below End, and the next poll tries again.
				offset, found, _ := s.firstRecord(ctx, p, ends.End-ends.tail-1, ends.End)
				ends.tailKnown = found
				if offset < ends.End {
					break
				}
				ends.tail++
			}
		}
	}
}
