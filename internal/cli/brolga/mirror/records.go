package mirror

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// leaders implements rangeread.Topic.
type leaders struct {
	cluster *cluster
	topic   kadm.TopicDetail
}

func (l *leaders) Leader(partition int32) int32 {
	if p, ok := l.topic.Partitions[partition]; ok {
		return p.Leader
	}
	return -1
}

func (l *leaders) Broker(id int32) kmsg.Requestor { return l.cluster.conn.Broker(int(id)) }

func (l *leaders) Refresh(context.Context) error {
	topics, err := l.cluster.topics(l.topic.Topic)
	l.topic.Partitions = topics[l.topic.Topic].Partitions
	return err
}

// reader returns a read_uncommitted reader for a topic.
func (c *cluster) reader(topic kadm.TopicDetail) *rangeread.Reader {
	return &rangeread.Reader{
		Topic: &leaders{c, topic}, Name: topic.Topic, ID: topic.ID, MaxBytes: 1 << 20, MaxWait: 500 * time.Millisecond, Patience: c.conn.Timeout,
		Decode: func(o kgo.ProcessFetchPartitionOpts, p *kmsg.FetchResponseTopicPartition) (kgo.FetchPartition, int64) {
			return kgo.ProcessFetchPartition(o, p, &limitedDecompressor{left: 16 << 20}, nil)
		},
	}
}

// limitedDecompressor ends the decoding of a response after the batch that exhausts its budget. The reader fetches the rest again.
type limitedDecompressor struct{ left int }

func (d *limitedDecompressor) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if d.left <= 0 {
		return nil, errors.New("the response is too large after decompression")
	}

	const maxBatchBytes = 1 << 30
	out, err := batch.Decompress(batch.Codec(codec), src, maxBatchBytes)
	d.left -= len(out)
	return out, err
}

// recordSize returns an upper bound for the bytes that a record takes in a log, even if it has a batch of its own.
func recordSize(r *kgo.Record) int {
	const batchOverhead, headerOverhead = 128, 10
	size := batchOverhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += headerOverhead + len(h.Key) + len(h.Value)
	}
	return size
}

// detached returns a copy of a record that does not keep its response in memory.
func detached(r *kgo.Record) *kgo.Record {
	c := &kgo.Record{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value), Timestamp: r.Timestamp, Offset: r.Offset}
	for _, h := range r.Headers {
		c.Headers = append(c.Headers, kgo.RecordHeader{Key: strings.Clone(h.Key), Value: bytes.Clone(h.Value)})
	}
	return c
}

// partitionLog is a partition in one of the clusters.
type partitionLog struct {
	cluster   *cluster
	topic     kadm.TopicDetail
	partition int32
}

func (l partitionLog) String() string { return fmt.Sprintf("%s-%d", l.topic.Topic, l.partition) }

func (l partitionLog) bounds() (bounds, error) {
	all, err := l.cluster.bounds(l.topic.Topic)
	return all[l.partition], err
}

// checkReplicated returns an error if the partition has records above its high watermark.
func (l partitionLog) checkReplicated(b bounds) error {
	if b.logEnd <= b.end {
		return nil
	}
	return fmt.Errorf("The offsets %d to %d have not been replicated in the %s.", b.end, b.logEnd-1, l.cluster.role)
}

// visibility selects the records that a cursor returns.
type visibility int

const (
	committedData       visibility = iota // what a read_committed consumer receives
	committedAndMarkers                   // the same, and transaction markers
	everything                            // also aborted and open transactions
)

// cursor reads a range of a partition.
type cursor struct {
	log      partitionLog
	reader   *rangeread.Reader
	at       rangeread.Position
	buffered []*kgo.Record
	floor    int64 // unread records below this offset have been deleted
	deleted  int64 // the number of offsets that were skipped for that reason
	err      error
}

// read returns a cursor for the offsets from start up to end, which the log must have reached.
func (l partitionLog) read(start, end int64, v visibility) *cursor {
	r := l.cluster.reader(l.topic)
	r.Committed, r.Control = v != everything, v != committedData
	return &cursor{log: l, reader: r, at: rangeread.Position{Partition: l.partition, Offset: start, End: end}}
}

// next returns nil at the end of the range, or after setting c.err.
func (c *cursor) next() *kgo.Record {
	for len(c.buffered) == 0 {
		if c.err != nil || c.at.Offset >= c.at.End {
			return nil
		}

		got := c.reader.Read(context.Background(), []rangeread.Position{c.at})[c.at.Partition]
		switch {
		case errors.Is(got.Err, rangeread.ErrDeleted):
			c.floor = got.Next
			c.deleted += got.Next - c.at.Offset
		case got.Err != nil:
			c.err = fmt.Errorf("Failed to read %s in the %s: %w", c.log, c.log.cluster.role, got.Err)
		}
		c.buffered, c.at.Offset = got.Records, got.Next
	}

	r := c.buffered[0]
	c.buffered = c.buffered[1:]
	return r
}

// each calls visit for the remaining records, until it returns an error.
func (c *cursor) each(visit func(*kgo.Record) error) error {
	for r := c.next(); r != nil; r = c.next() {
		if err := visit(r); err != nil {
			return err
		}
	}
	return c.err
}

// count consumes the remaining records and returns their number.
func (c *cursor) count() (n int, err error) {
	for c.next() != nil {
		n++
	}
	return n, c.err
}

// pairUp calls visit for each offset at which either cursor has a record. The other record may be nil.
func pairUp(left, right *cursor, visit func(l, r *kgo.Record) error) error {
	l, r := left.next(), right.next()
	for {
		err := cmp.Or(left.err, right.err)
		switch {
		case err != nil || (l == nil && r == nil):
			return err
		case r == nil || (l != nil && l.Offset < r.Offset):
			err = visit(l, nil)
			l = left.next()
		case l == nil || r.Offset < l.Offset:
			err = visit(nil, r)
			r = right.next()
		default:
			err = visit(l, r)
			l, r = left.next(), right.next()
		}
		if err != nil {
			return err
		}
	}
}

// sameBytes is like bytes.Equal, but distinguishes null from empty, as compaction does.
func sameBytes(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// contentDifference names the first part of two records that differs among those that copy-back preserves, or returns "".
func contentDifference(a, b *kgo.Record) string {
	sameHeader := func(a, b kgo.RecordHeader) bool { return a.Key == b.Key && sameBytes(a.Value, b.Value) }
	switch {
	case !sameBytes(a.Key, b.Key):
		return "keys"
	case !sameBytes(a.Value, b.Value):
		return "values"
	case !slices.EqualFunc(a.Headers, b.Headers, sameHeader):
		return "headers"
	}
	return ""
}

// keyDigest stands for a record key, so that the memory per key is fixed.
type keyDigest [16]byte

// keyShare is the part of all keys whose digests have a given remainder.
type keyShare struct{ remainder, divisor uint64 }

// digest returns the digest of a record's key and whether it is in the share. Null keys are in none: compaction discards them.
func (s keyShare) digest(r *kgo.Record) (keyDigest, bool) {
	sum := sha256.Sum256(r.Key)
	return keyDigest(sum[:]), r.Key != nil && binary.BigEndian.Uint64(sum[:])%s.divisor == s.remainder
}

// maxKeys limits the keys of one partition that are in memory, to about 150 MB.
const maxKeys = 2 << 20

var errTooManyKeys = errors.New("too many keys")

// inShares calls process for shares that together cover all keys. It halves any share for which that returns errTooManyKeys.
func inShares(process func(keyShare) error) error {
	for pending := []keyShare{{remainder: 0, divisor: 1}}; len(pending) > 0; pending = pending[1:] {
		s := pending[0]
		switch err := process(s); {
		case errors.Is(err, errTooManyKeys):
			pending = append(pending,
				keyShare{remainder: s.remainder, divisor: 2 * s.divisor},
				keyShare{remainder: s.remainder + s.divisor, divisor: 2 * s.divisor})
		case err != nil:
			return err
		}
	}
	return nil
}
