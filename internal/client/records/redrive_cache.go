package records

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
)

const (
	// readAheadBytes limits a fetch that continues an earlier one, unless its first batch is larger.
	readAheadBytes = 64 << 10
	// maxCachedBytes is the memory above which a redrive empties its cache before the next fetch.
	maxCachedBytes = 32 << 20
	// cachedRecordOverhead estimates the memory of a kgo.Record and its entry in the cache.
	cachedRecordOverhead = 256
)

// recordPosition identifies a record in a cluster.
type recordPosition struct {
	topic     string
	partition int32
	offset    int64
}

// read is ReadWriter.ReadRecord with a cache. The next letters often refer to the following records, whose batch would otherwise be
// fetched once for each of them.
func (j *redriveJob) read(topic *clusterinfo.Topic, partition int32, offset int64) (*kgo.Record, error) {
	if record := j.cache[recordPosition{topic.Name, partition, offset}]; record != nil {
		return record, nil
	}
	if j.cache == nil || j.cachedBytes > maxCachedBytes {
		j.cache, j.cachedBytes = map[recordPosition]*kgo.Record{}, 0
	}

	// A reader decodes four times the given size, so the cache has room for a fetch from each partition, whose letters may alternate.
	reader := j.plan.rw.Reader(topic, int32(topic.PartitionMemory()/8))
	reader.MaxBytes = 1 // one batch, because scattered letters would not use the following ones
	if j.cache[recordPosition{topic.Name, partition, offset - 1}] != nil {
		reader.MaxBytes = readAheadBytes
	}
	found, err := readFrom(j.ctx, reader, topic, partition, offset)
	if err != nil {
		return nil, err
	}

	for _, record := range found {
		j.cache[recordPosition{topic.Name, partition, record.Offset}] = record
		size := RecordBytes(record) + cachedRecordOverhead
		j.cachedBytes += size
		j.batchBytes += size // the records of a fetch share a buffer, which one letter in the batch keeps in memory
	}
	return found[0], nil
}

// load reads selected letters, except those that no longer exist. It goes through the dead-letter topic once, whatever their order.
func (j *redriveJob) load(positions []letterPosition) (map[letterPosition]*kgo.Record, error) {
	topic := j.plan.Topic
	reader := j.plan.rw.Reader(topic, int32(topic.PartitionMemory()/4))
	reader.Patience = cmp.Or(j.plan.patience, jobPatience)

	loaded := make(map[letterPosition]*kgo.Record, len(positions))
	var fetched []*kgo.Record
	for _, at := range slices.SortedFunc(slices.Values(positions), letterPosition.compare) {
		i := slices.IndexFunc(fetched, func(r *kgo.Record) bool { return r.Partition == at.partition && r.Offset == at.offset })
		if i >= 0 {
			fetched = fetched[i:]
		} else if next, err := readFrom(j.ctx, reader, topic, at.partition, at.offset); err == nil {
			fetched = next
		} else if f, _ := failure.Explain(err); f.Code == failure.CodeNotFound {
			continue
		} else {
			return nil, cmp.Or(j.ctx.Err(), err)
		}
		loaded[at] = detach(fetched[0])
	}
	return loaded, nil
}

// detach returns a copy of what restore needs of a record. Unlike the record and its Context, it does not keep the buffer of its fetch in
// memory.
func detach(record *kgo.Record) *kgo.Record {
	detached := &kgo.Record{
		Key: bytes.Clone(record.Key), Value: bytes.Clone(record.Value), Timestamp: record.Timestamp, Attrs: record.Attrs,
		Headers: make([]kgo.RecordHeader, len(record.Headers)),
	}
	for i, h := range record.Headers {
		detached.Headers[i] = kgo.RecordHeader{Key: strings.Clone(h.Key), Value: bytes.Clone(h.Value)}
	}
	return detached
}
