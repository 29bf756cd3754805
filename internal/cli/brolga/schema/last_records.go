package schema

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// partitionTail is a partition that is read backward, in windows of increasing size.
type partitionTail struct {
	partition   int32
	start, next int64       // the offsets from start to next, exclusive, are unread
	oldest      *kgo.Record // the record with the lowest offset read so far
}

// lastRecords returns the n committed records of a topic with the latest timestamps, newest first. It assumes that
// timestamps do not decrease within a partition.
func lastRecords(ctx context.Context, cluster *adminclient.Client, topic string, n int) ([]*kgo.Record, error) {
	locator := tailReader{cluster: cluster, topic: topic}
	tails, err := locator.tails()
	if err != nil {
		return nil, err
	}

	reader := rangeread.Reader{
		Topic: &locator, Name: topic, ID: locator.detail.ID, Committed: true,
		MaxBytes: 1 << 20, MaxWait: 500 * time.Millisecond, Patience: 7 * time.Second,
	}
	newestFirst := func(a, b *kgo.Record) int {
		return cmp.Or(b.Timestamp.Compare(a.Timestamp), cmp.Compare(b.Offset, a.Offset), cmp.Compare(a.Partition, b.Partition))
	}

	var records []*kgo.Record
	for window := int64(n/max(len(tails), 1) + 1); len(tails) > 0; window = min(2*window, max(int64(n), 1000)) {
		for _, tail := range tails {
			from := max(tail.start, tail.next-window)
			read, err := reader.ReadAll(ctx, rangeread.Position{Partition: tail.partition, Offset: from, End: tail.next})
			if err != nil {
				return nil, fmt.Errorf("partition %d: %w", tail.partition, err)
			}
			tail.next = from
			if len(read) > 0 {
				tail.oldest = read[0]
			}

			records = append(records, read...)
			if len(records) > 2*n {
				slices.SortFunc(records, newestFirst)
				records = slices.Delete(records, n, len(records))
			}
		}

		slices.SortFunc(records, newestFirst)
		tails = slices.DeleteFunc(tails, func(t *partitionTail) bool {
			exhausted := t.next <= t.start
			// The unread records come before the oldest one that was read, so they cannot be among the n newest either.
			tooOld := len(records) >= n && t.oldest != nil && newestFirst(t.oldest, records[n-1]) >= 0
			return exhausted || tooOld
		})
	}
	return records[:min(n, len(records))], nil
}

// tailReader locates the partitions of a topic and their ends.
type tailReader struct {
	cluster *adminclient.Client
	topic   string
	detail  kadm.TopicDetail
}

// Refresh implements rangeread.Topic.
func (r *tailReader) Refresh(ctx context.Context) error {
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = false
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &r.topic}}
	resp, err := req.RequestWith(ctx, r.cluster)
	if err != nil {
		return err
	}

	r.detail = kadm.TopicDetail{Partitions: kadm.PartitionDetails{}}
	for _, t := range resp.Topics {
		if t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			return errors.New("the topic does not exist")
		}
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return err
		}
		r.detail.ID = t.TopicID
		for _, p := range t.Partitions {
			r.detail.Partitions[p.Partition] = kadm.PartitionDetail{Leader: p.Leader}
		}
	}
	return nil
}

// tails returns the partitions, positioned at their last stable offsets.
func (r *tailReader) tails() (tails []*partitionTail, err error) {
	offsets := kadm.NewClient(r.cluster.Client.Client)
	err = r.cluster.Retry("listOffsets", func(ctx context.Context) error {
		if err := r.Refresh(ctx); err != nil {
			return err
		}
		starts, startErr := offsets.ListStartOffsets(ctx, r.topic)
		ends, endErr := offsets.ListCommittedOffsets(ctx, r.topic)
		if err := cmp.Or(startErr, endErr, starts.Error(), ends.Error()); err != nil {
			return err
		}
		for partition, end := range ends[r.topic] {
			tails = append(tails, &partitionTail{partition: partition, start: starts[r.topic][partition].Offset, next: end.Offset})
		}
		return nil
	})
	return tails, err
}

// Leader implements rangeread.Topic.
func (r *tailReader) Leader(partition int32) int32 { return r.detail.Partitions[partition].Leader }

// Broker implements rangeread.Topic.
func (r *tailReader) Broker(id int32) kmsg.Requestor { return r.cluster.Broker(int(id)) }
