package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// catchUpGroup reads from a group's offsets to the end. It does not join the group, because a member could not tell whether the
// topic has been read completely.
func (s *consumer) catchUpGroup() error {
	if err := s.Cluster.Resume(s.readers, s.group); err != nil {
		return err
	}

	// The progress up to an error is still committed.
	err := s.Cluster.Read(s.readers, false, s.print)
	return cmp.Or(err, s.commit(func(ctx context.Context) error { return s.Cluster.Commit(ctx, s.readers, s.group) }))
}

// joinGroup reads as a member of the group.
func (s *consumer) joinGroup() error {
	isolation := kgo.ReadCommitted()
	if s.selection.Uncommitted {
		isolation = kgo.ReadUncommitted()
	}
	member, err := s.Kafka(
		kgo.ConsumerGroup(s.group), kgo.ConsumeTopics(s.topics...), kgo.FetchIsolationLevel(isolation), kgo.FetchMaxBytes(8<<20),
		kgo.Balancers(kgo.RangeBalancer(), kgo.CooperativeStickyBalancer()), // those of the Java consumer
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(), kgo.MetadataMaxAge(10*time.Second),
		kgo.KeepControlRecords(), // committing past a transaction marker lets the lag reach 0
		s.commitStarts(),
	)
	if err != nil {
		return err
	}

	warned := false
	for more := true; more; member.AllowRebalance() {
		const maxUncommitted = 5000
		fetches := member.PollRecords(s.Context(), maxUncommitted)
		if err := s.Context().Err(); err != nil {
			return err
		}

		for _, e := range fetches.Errors() {
			switch {
			case errors.Is(e.Err, kerr.UnknownTopicID):
				return fmt.Errorf("topic %s was deleted while it was being read", e.Topic)
			case !rejoins(e.Err):
				return e.Err
			case !warned:
				s.Warn(fmt.Sprintf("Lost the membership of group %s; rejoining (%v).", s.group, errors.Unwrap(e.Err)))
				warned = true
			}
		}
		warned = warned && fetches.NumRecords() == 0 // one warning per outage

		s.noteResets(fetches, member.CommittedOffsets())
		polled := fetches.Records()
		done := 0 // the records that were printed or skipped, and can be committed
		for ; more && done < len(polled); done++ {
			if r := polled[done]; !r.Attrs.IsControl() && s.readerOf[r.Topic].Matches(r) {
				if more, err = s.print(r); err != nil {
					break
				}
			}
		}

		committed := s.commit(func(ctx context.Context) error { return member.CommitRecords(ctx, polled[:done]...) })
		if err := cmp.Or(err, committed); err != nil {
			return err
		}
	}
	return nil
}

// commitStarts returns the option that commits the start of each assigned partition in which the group has no offset, before it is read.
// Otherwise, the group's lag would omit the partitions that have had no records yet.
func (s *consumer) commitStarts() kgo.Opt {
	starts := kadm.Offsets{}
	for _, r := range s.readers {
		r.Offsets().Each(starts.Add)
	}

	return kgo.OnOffsetsFetched(func(ctx context.Context, member *kgo.Client, fetched *kmsg.OffsetFetchResponse) error {
		missing := map[string]map[int32]kgo.EpochOffset{}
		for _, topic := range fetched.Groups[0].Topics {
			for _, p := range topic.Partitions {
				if p.Offset >= 0 || p.ErrorCode != 0 {
					continue
				}
				if missing[topic.Topic] == nil {
					missing[topic.Topic] = map[int32]kgo.EpochOffset{}
				}
				// A partition that was added since the command began is not in starts, and so gets the offset 0.
				missing[topic.Topic][p.Partition] = kgo.EpochOffset{Epoch: -1, Offset: starts[topic.Topic][p.Partition].At}
			}
		}

		// A failure loses no record, and the next assignment tries again. If it lasts, the first commit of a record reports it.
		member.CommitOffsetsSync(ctx, missing, nil)
		return nil
	})
}

// rejoins reports whether an outage has ended the group session. The client then joins again, and continues at the committed offsets.
func rejoins(err error) bool {
	_, session := errors.AsType[*kgo.ErrGroupSession](err)
	_, network := errors.AsType[net.Error](err)
	return session && (network || kgo.IsRetryableBrokerErr(err) || kerr.IsRetriable(err) || errors.Is(err, kerr.UnknownMemberID))
}

// noteResets reports the offsets that the client has skipped because the log no longer has them, or that it repeats.
func (s *consumer) noteResets(fetches kgo.Fetches, committed map[string]map[int32]kgo.EpochOffset) {
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		at := committed[p.Topic][p.Partition].Offset // 0 without a commit
		if at > 0 && at < p.LogStartOffset && len(p.Records) > 0 && p.Records[0].Offset >= p.LogStartOffset {
			s.readerOf[p.Topic].Missed(p.Partition, at, p.LogStartOffset)
		}
		if len(p.Records) > 0 && p.Records[0].Offset < at {
			s.Warn(fmt.Sprintf("The group's offset %d is out of range in partition %d of %s, so reading restarts at offset %d.",
				at, p.Partition, p.Topic, p.Records[0].Offset))
		}
	})
}

// commit calls send only if everything that was printed has reached standard output.
func (s *consumer) commit(send func(context.Context) error) error {
	err := s.Flush()
	if err == nil {
		ctx, cancel := context.WithTimeout(s.Env.UntilGraceExpires(), s.Timeout)
		defer cancel()
		err = send(ctx)
	}
	if err != nil {
		return fmt.Errorf("the latest offsets of group %s were not committed: %w", s.group, err)
	}
	return nil
}
