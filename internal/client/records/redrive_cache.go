package records

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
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
