package replica

import (
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Compaction, mirrors and repairs leave batches without records, which followers need but some clients cannot read. kafka-go panics at
// two adjacent ones. If a response has nothing else, it goes back to offset 1, and KafkaJS repeats the same fetch for ever.

// searchBytes is the size of each read in a search for the next records.
const searchBytes = 64 << 10

// readRecords is like p.read, but only the last batch may be empty. That batch comes alone only if no records follow before query.end,
// because a consumer's position must still reach the end.
func (f *Fetch) readRecords(p *Partition, query clientRead) (commitlog.Slice, []commitlog.AbortedTxn, error) {
	records, aborted, err := p.read(query)
	if err != nil || f.includesEmpty || !records.OmitEmptyBatches() {
		return records, aborted, err
	}

	// The read has yielded only an empty batch.
	records.Release()
	if query.offset, err = p.skipEmptyBatches(query); err != nil {
		return commitlog.Slice{}, nil, err
	}

	records, aborted, err = p.read(query)
	// If it is still alone, it is the last batch before query.end.
	if err == nil && records.OmitEmptyBatches() && f.needsRecords {
		records.Release()
		return commitlog.Slice{}, nil, nil
	}
	return records, aborted, err
}

// skipEmptyBatches returns the first offset from query.offset on that is in a batch with records or, failing that, in the last batch.
func (p *Partition) skipEmptyBatches(query clientRead) (int64, error) {
	query.maxBytes = searchBytes
	query.minOne = true
	query.committedOnly = false

	offset := query.offset
	for noRecords := true; noRecords && query.offset < query.end; {
		records, _, err := p.read(query)
		if err != nil || records.Len() == 0 {
			return offset, err
		}
		noRecords = records.OmitEmptyBatches()
		offset = max(offset, records.FirstOffset)
		query.offset = records.NextOffset
		records.Release()
	}
	return offset, nil
}

// needsRecords reports whether a request may come from kafka-go, for which it is better to wait before an empty batch at the end of the
// log. The Java consumers of that version, whose position must reach the end, always ask for a session.
func needsRecords(version int16, req *wire.FetchRequest) bool {
	const kafkaGoVersion = 10
	return version == kafkaGoVersion && req.SessionEpoch == finalSessionEpoch
}
