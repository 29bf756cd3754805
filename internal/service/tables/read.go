package tables

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/records/budget"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/model/batch"
)

const (
	fetchBytes  = 512 << 10
	decodeBytes = 4 << 20 // for the records of one fetch
	// maxBatchBytes limits a decompressed batch, which each fetch decompresses from its start.
	maxBatchBytes = 1 << 30
	// readTimeout is long enough for a throttled client, and for records that the broker must download.
	readTimeout = 3 * time.Minute
)

// chunk is the result of one fetch.
type chunk struct {
	rangeread.Result
	batches []batch.Header
	// unreadable is set if the only record is a placeholder for what could not be decoded. It may be column.ErrMemory.
	unreadable error
}

// positionAt returns the position at an offset after the start of the chunk. The epoch comes from the batches, because markers and
// aborted batches yield no records.
func (c *chunk) positionAt(offset int64) position {
	for _, h := range c.batches {
		if h.BaseOffset < offset && offset <= h.NextOffset() {
			return position{offset, h.PartitionLeaderEpoch}
		}
	}
	return position{offset, unknownEpoch}
}

// divergence is the error for a log that lacks copied records from an offset on.
type divergence struct {
	Offset int64 `json:"offset"`
	// Exact is false if the leader's epochs do not rule out that the log differs from an earlier offset on.
	Exact bool `json:"exact"`
}

func (d divergence) Error() string {
	if d.Exact {
		return fmt.Sprintf("has diverged at offset %d", d.Offset)
	}
	return fmt.Sprintf("has diverged at or before offset %d", d.Offset)
}

// read returns the next committed records of a partition, below end if that is above the position. The chunk's error may be
// rangeread.ErrDeleted or a divergence.
func (s *source) read(ctx context.Context, partition int32, at position, end int64) (fetched chunk) {
	leaderEpoch := s.partitions[partition].LeaderEpoch
	if leaderEpoch < at.Epoch { // not a divergence to store, because this writer may just have outdated metadata
		fetched.Err = fmt.Errorf("its leader epoch is %d, but the table has records of epoch %d; if that persists, the cluster has lost "+
			"data and the table needs brolga table reset %s --to current", leaderEpoch, at.Epoch, s.name)
		return fetched
	}

	fetched = s.fetch(ctx, partition, at, end)
	if !errors.Is(fetched.Err, rangeread.ErrDiverged) && !errors.Is(fetched.Err, kerr.OffsetOutOfRange) {
		return fetched
	}

	if fetched.Err = s.confirmDivergence(ctx, partition, at); fetched.Err != nil {
		return fetched
	}
	return s.fetch(ctx, partition, position{at.Offset, unknownEpoch}, end)
}

// confirmDivergence examines a position that the leader has rejected. It returns nil if the leader has merely forgotten the epoch,
// which happens when a replica is rebuilt from a log in which compaction has removed all records of that epoch.
func (s *source) confirmDivergence(ctx context.Context, partition int32, at position) error {
	epoch := at.Epoch
	if epoch == unknownEpoch {
		epoch = s.partitions[partition].LeaderEpoch // which ends with the log
	}

	end, err := s.endOfEpoch(ctx, partition, epoch)
	if err != nil {
		return err
	}
	if end.Offset >= 0 && end.Offset < at.Offset {
		// A log shrinks within an epoch only if its disk was reverted, and it may have grown since.
		return divergence{Offset: end.Offset, Exact: end.Epoch == at.Epoch && at.Epoch < s.partitions[partition].LeaderEpoch}
	}

	// The epoch's end does not contradict the position, so the batch before the position decides.
	previous := s.fetch(ctx, partition, position{at.Offset - 1, unknownEpoch}, 0)
	switch {
	case errors.Is(previous.Err, rangeread.ErrDeleted):
		return nil
	case len(previous.batches) > 0 && previous.batches[0].PartitionLeaderEpoch < at.Epoch:
		return divergence{Offset: at.Offset - 1} // an old leader has returned with records that were never replicated
	}
	return previous.Err
}

// fingerprint identifies a record. It reveals a different log with the same epochs, as after a disk has been reverted.
type fingerprint struct {
	Offset   int64  `json:"offset"`
	Checksum uint32 `json:"checksum"`
}

func fingerprintOf(r *kgo.Record) fingerprint {
	sum := crc32.Update(uint32(r.Timestamp.UnixMilli()), crc32.IEEETable, r.Key)
	return fingerprint{r.Offset, crc32.Update(sum, crc32.IEEETable, r.Value)}
}

// verify returns a divergence if another record has the offset of a partition's last row. That record may also be gone.
func (s *source) verify(ctx context.Context, partition int32, p *progress) error {
	last, known := p.LastRecords[partition]
	if !known {
		return nil
	}

	c := s.fetch(ctx, partition, position{last.Offset, unknownEpoch}, last.Offset+1)
	if len(c.Records) > 0 && c.unreadable == nil && fingerprintOf(c.Records[0]) != last {
		return divergence{Offset: last.Offset}
	}
	if errors.Is(c.Err, rangeread.ErrDeleted) {
		return nil
	}
	return c.Err
}

// fetch reads a chunk from a position, and below end if that is above the position. Unlike read, it does not confirm a divergence.
func (s *source) fetch(ctx context.Context, partition int32, at position, end int64) (fetched chunk) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	reader := rangeread.Reader{
		Topic: s, Name: s.name, ID: s.id, Committed: true, MaxBytes: fetchBytes, MaxWait: 100 * time.Millisecond, Patience: requestTimeout,
		Decode: func(o kgo.ProcessFetchPartitionOpts, p *kmsg.FetchResponseTopicPartition) (kgo.FetchPartition, int64) {
			return fetched.decode(s.reads, o, p)
		},
	}

	epochs := rangeread.Epochs{Leader: s.partitions[partition].LeaderEpoch, LastRecord: at.Epoch}
	from := rangeread.Position{Partition: partition, Offset: at.Offset, Epochs: &epochs}
	if end > at.Offset {
		from.End = end
	}
	if end == at.Offset+1 {
		reader.MaxBytes = 1 // a broker always returns one whole batch
	}

	fetched.Result = reader.Read(ctx, []rangeread.Position{from})[partition]
	return fetched
}

// decode decodes the records of a response, and notes the headers of its batches in c. It returns the offset at which to continue.
func (c *chunk) decode(
	reads *budget.Reads, opts kgo.ProcessFetchPartitionOpts, resp *kmsg.FetchResponseTopicPartition,
) (kgo.FetchPartition, int64) {
	part, next := reads.DecodeRecords(opts, resp, decodeBytes)
	tooLarge := errors.Is(part.Err, budget.ErrRecordTooLarge) || errors.Is(part.Err, budget.ErrRecordMemory)
	failed := tooLarge || errors.Is(part.Err, kerr.CorruptMessage)
	if failed && !tooLarge {
		next = opts.Offset
	}

	c.batches = nil
	for header, raw, rest, err := batch.Next(resp.RecordBatches); err == nil; header, raw, rest, err = batch.Next(rest) {
		c.batches = append(c.batches, header)
		if failed && header.NextOffset() > next {
			if !batch.CheckCRC(raw) {
				break // the broker's copy is damaged, and may be repaired
			}
			return c.replaceUnreadable(resp, header, raw, max(next, header.BaseOffset), part.Err)
		}
	}

	if part.Err != nil && len(part.Records) == 0 {
		next = opts.Offset
	}
	return part, next
}

// replaceUnreadable returns a placeholder for the first record of a response if it is too large, or else for the rest of its batch.
func (c *chunk) replaceUnreadable(
	resp *kmsg.FetchResponseTopicPartition, header batch.Header, raw []byte, offset int64, cause error,
) (_ kgo.FetchPartition, next int64) {
	// No marker precedes the batch in the response, so a transaction of its producer that began before it has not ended.
	for _, aborted := range resp.AbortedTransactions {
		if header.IsTransactional() && aborted.ProducerID == header.ProducerID && aborted.FirstOffset <= offset {
			return kgo.FetchPartition{}, header.NextOffset()
		}
	}

	placeholder := &kgo.Record{Partition: resp.Partition, Offset: offset, Timestamp: time.UnixMilli(noTimestamp)}
	next = offset + 1
	switch {
	case errors.Is(cause, budget.ErrRecordMemory):
		c.unreadable = column.ErrMemory
	case errors.Is(cause, budget.ErrRecordTooLarge):
		c.unreadable = errors.New("the record is too large to copy: the limits are about 60 MiB and 100,000 headers")
	default:
		next, placeholder.Value = header.NextOffset(), raw
		c.unreadable = fmt.Errorf("this row stands for offsets %d to %d, and has their batch, which is malformed or expands to more "+
			"than %d MiB", offset, header.LastOffset(), maxBatchBytes>>20)
	}
	return kgo.FetchPartition{Records: []*kgo.Record{placeholder}}, next
}
