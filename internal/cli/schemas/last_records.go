package schemas

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/admin"
)

// partitionTail is a partition that is read backward, in windows of increasing size.
type partitionTail struct {
	partition   int32
	start, next int64       // the offsets from start to next, exclusive, are unread
	oldest      *kgo.Record // the record with the lowest offset read so far
}

// lastRecords returns the n committed records of a topic with the latest timestamps, newest first. It assumes that
// timestamps do not decrease within a partition.
func lastRecords(ctx context.Context, cluster *admin.Client, topic string, n int) ([]*kgo.Record, error) {
	r := tailReader{cluster: cluster, topic: topic}
	tails, err := r.tails()
	if err != nil {
		return nil, err
	}
	newestFirst := func(a, b *kgo.Record) int {
		return cmp.Or(b.Timestamp.Compare(a.Timestamp), cmp.Compare(b.Offset, a.Offset), cmp.Compare(a.Partition, b.Partition))
	}
	var records []*kgo.Record
	for window := int64(n/max(len(tails), 1) + 1); len(tails) > 0; window = min(2*window, max(int64(n), 1000)) {
		for _, tail := range tails {
			from := max(tail.start, tail.next-window)
			read, err := r.read(tail.partition, from, tail.next)
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return nil, err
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
			return t.next <= t.start || len(records) >= n && t.oldest != nil && newestFirst(t.oldest, records[n-1]) >= 0
		})
	}
	return records[:min(n, len(records))], nil
}

// tailReader fetches offset ranges directly, because a consumer cannot tell where a range ends if its last records are
// aborted or compacted.
type tailReader struct {
	cluster *admin.Client
	topic   string
	detail  kadm.TopicDetail
}

func (r *tailReader) refresh(ctx context.Context) error {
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
		if err := r.refresh(ctx); err != nil {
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

// read returns the committed records with offsets from from to to, exclusive.
func (r *tailReader) read(partition int32, from, to int64) (records []*kgo.Record, err error) {
	for from < to {
		var part kgo.FetchPartition
		next := from
		err := r.cluster.Retry("fetch", func(ctx context.Context) (err error) {
			if part, next, err = r.fetch(ctx, partition, from); err != nil {
				return cmp.Or(r.refresh(ctx), err)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		for _, record := range part.Records {
			if record.Offset < to {
				records = append(records, record)
			}
		}
		if next <= from {
			break // the remaining records were deleted
		}
		from = next
	}
	return records, nil
}

// fetch returns the records at an offset, and the offset to fetch next.
func (r *tailReader) fetch(ctx context.Context, partition int32, offset int64) (kgo.FetchPartition, int64, error) {
	leader := r.detail.Partitions[partition].Leader
	if leader < 0 {
		return kgo.FetchPartition{}, offset, kerr.LeaderNotAvailable
	}
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offset, 1<<20
	req := kmsg.NewPtrFetchRequest()
	req.IsolationLevel = 1
	req.Topics = []kmsg.FetchRequestTopic{{Topic: r.topic, TopicID: r.detail.ID, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	resp, err := req.RequestWith(ctx, r.cluster.Broker(int(leader)))
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil || len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0 {
		return kgo.FetchPartition{}, offset, cmp.Or(err, error(kerr.UnknownTopicOrPartition))
	}
	got := &resp.Topics[0].Partitions[0]
	if got.ErrorCode == kerr.OffsetOutOfRange.Code { // retention has overtaken the reader
		return kgo.FetchPartition{}, got.LogStartOffset, nil
	}
	opts := kgo.ProcessFetchPartitionOpts{Offset: offset, IsolationLevel: kgo.ReadCommitted(), Topic: r.topic, Partition: partition}
	part, next := kgo.ProcessFetchPartition(opts, got, kgo.DefaultDecompressor(), nil)
	return part, next, part.Err
}
