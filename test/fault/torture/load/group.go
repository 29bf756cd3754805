package load

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/test/framework/history"
)

// groups have one member each. There are three, so that they use different partitions of
// __consumer_offsets.
var groups = [...]string{"g0", "g1", "g2"}

// Groups returns the names of the groups.
func Groups() []string { return groups[:] }

// committing returns the groups whose committed offsets are checked.
func (l *Load) committing() []string {
	if l.Members {
		return append([]string{MembersGroup}, groups[:]...)
	}
	return groups[:]
}

// commitTimeout is the commit timeout. It is much longer than any request can remain in flight.
const commitTimeout = 15 * time.Second

// runGroup consumes as the only member of a group and commits its position.
func (l *Load) runGroup(group string) {
	member := l.client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(l.Topic), kgo.DisableAutoCommit(), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(10*time.Second), kgo.HeartbeatInterval(time.Second))
	defer member.Close()
	// Use a protocol version that identifies topics by name. Each attempt is a separate operation and times out only
	// after it can no longer take effect.
	committer := l.client(kgo.MaxVersions(kversion.V3_8_0()), kgo.RequestRetries(0), kgo.RequestTimeoutOverhead(commitTimeout))
	defer committer.Close()
	for pause(l.ctx, 300*time.Millisecond) {
		next := map[int32]int64{}
		fetches := member.PollRecords(l.ctx, 5000)
		at := l.now()
		if group == groups[0] {
			l.recordPoll("group "+group, 0, fetches, at, next)
		} else {
			fetches.EachRecord(func(r *kgo.Record) { next[r.Partition] = r.Offset + 1 })
		}
		l.recordPosition(group, next)
		if len(next) > 0 {
			l.commit(group, member, committer, next)
		}
	}
}

// commit commits the member's position. A separate client sends the request on the member's behalf, so that each
// attempt is a separate operation.
func (l *Load) commit(group string, member, committer *kgo.Client, next map[int32]int64) {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group = group
	req.MemberID, req.Generation = member.GroupMetadata()
	if req.Generation < 0 {
		return
	}
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = l.Topic
	for p, offset := range next {
		one := kmsg.NewOffsetCommitRequestTopicPartition()
		one.Partition, one.Offset = p, offset
		topic.Partitions = append(topic.Partitions, one)
	}
	req.Topics = append(req.Topics, topic)
	invoked := l.now()
	ctx, cancel := context.WithTimeout(context.Background(), commitTimeout)
	defer cancel()
	resp, err := req.RequestWith(ctx, committer)
	err = commitError(resp, err)
	ended := l.now()
	l.H.Record(func(h *history.History) {
		for p, offset := range next {
			one := history.Commit{Partition: l.partitionOf(p), Group: group, Offset: offset, Invoked: invoked, Ended: ended}
			if err == nil {
				one.Outcome = history.OK
			}
			h.Commits = append(h.Commits, one)
		}
	})
}

// commitError returns an error if the commit may have failed for any partition.
func commitError(resp *kmsg.OffsetCommitResponse, err error) error {
	if err != nil || resp == nil {
		return errors.Join(errors.New("no response"), err)
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
		}
	}
	return nil
}

// requestCommitted records a group's committed offsets. It reports whether the request succeeded.
func (l *Load) requestCommitted(admin *kadm.Client, group string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	invoked := l.now()
	committed, err := admin.FetchOffsets(ctx, group)
	if _, nameless := committed[""]; err != nil || nameless {
		return false // the client could not resolve the topic ID to a name
	}
	ended, whole := l.now(), true
	l.H.Record(func(h *history.History) {
		for p := range l.Partitions {
			one := history.Commit{
				Partition: l.partitionOf(p), Group: group, Fetched: true, Offset: -1, Invoked: invoked, Ended: ended, Outcome: history.OK,
			}
			if o, ok := committed.Lookup(l.Topic, p); ok {
				if o.Err != nil {
					whole = false
					continue
				}
				one.Offset = o.At
			}
			h.Commits = append(h.Commits, one)
		}
	})
	return whole
}
