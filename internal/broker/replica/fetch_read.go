package replica

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// FetchResult is the response for one partition. For a consumer, the offsets are unknownOffset if Err is set.
type FetchResult struct {
	Part          *FetchPart
	Err           error
	HighWatermark int64
	LastStable    int64 // not used by followers
	LogStart      int64
	// Records holds the batches to send, and Bytes is their size.
	Records commitlog.Slice
	Bytes   int
	// Aborted are the transactions that a read_committed consumer has to skip.
	Aborted []commitlog.AbortedTxn

	// Preferred is the replica that the consumer should read from instead, or
	// negative (KIP-392).
	Preferred int32
	// Diverging indicates that the client's log diverges from the leader's. The logs match at most up to EndOffset, the
	// end of Epoch in the leader's log (KIP-595).
	Diverging bool
	Epoch     int32
	EndOffset int64

	leader leaderReport // set only for a follower

	source *Partition
	lead   *leadership
	follow *followerRole

	// Missed is how far a consumer's offset is below the log start offset. It is 0 for the offset 0, which often means the beginning.
	Missed int64
}

// leaderReport is what a leader reports to a follower about its log, beyond Kafka's fields. The zero value reports nothing.
type leaderReport struct {
	purges     commitlog.PurgeState // valid if the result has records
	start      commitlog.LogStart   // set if the follower's position is rejected
	localStart int64                // set with OFFSET_MOVED_TO_TIERED_STORAGE
	logBytes   int64                // set if the follower is rebuilding its log
}

// FillTaggedFields sets the fields of a response that only followers use. See wire/private/tagged/FetchResponse.json.
func (r *FetchResult) FillTaggedFields(data *wire.FetchResponsePartitionData) {
	if r.Part.changeEntry == nil {
		return
	}
	if r.Bytes > 0 {
		data.PurgedEndOffset, data.PurgeVersion = r.leader.purges.End, r.leader.purges.Version
	}
	if start := r.leader.start; start.Offset > 0 && start.Offset == r.LogStart {
		data.LogStartEpoch = start.Epoch
	}
	if r.leader.localStart > 0 {
		data.LocalLogStartOffset = r.leader.localStart
	}
	data.LogBytes = r.leader.logBytes
}

// Region returns the file descriptor and position of the records, for sendfile.
func (r *FetchResult) Region() (fd uintptr, pos int64, ok bool) {
	file, pos, _ := r.Records.File()
	if file == nil {
		return 0, 0, false
	}
	return file.Fd(), pos, true
}

// Range returns the topic and the offsets that a result without an error delivers to the consumer. to is exclusive.
func (r *FetchResult) Range() (topic wire.UUID, from, to int64) {
	topic, from = r.Part.replica.topic.ID, r.Part.offset
	if r.Bytes == 0 {
		return topic, from, from
	}
	return topic, max(from, r.Records.FirstOffset), r.Records.NextOffset
}

// Len returns the size of the records in bytes.
func (r *FetchResult) Len() int { return r.Bytes }

// ReadAt reads from the records. The server uses it when sendfile is unavailable.
func (r *FetchResult) ReadAt(p []byte, off int64) (int, error) {
	n, err := r.Records.ReadAt(p, off)
	if err != nil && r.source != nil {
		r.source.CheckFailedRead(&r.Records)
	}
	return n, err
}

// CheckFailedRead reads records again that could not be sent, so that a failed disk or a truncated file is handled like in any
// other read.
func (p *Partition) CheckFailedRead(records *commitlog.Slice) {
	if !records.InMemory() {
		_ = p.report(p.log.VerifySlice(records))
	}
}

// readPartitions reads every partition that is not idle. urgent is true if the response must be sent immediately,
// because a partition has an error or waiting cannot yield more data.
func (f *Fetch) readPartitions() (bytes int, urgent bool) {
	if f.session != nil {
		f.session.resumeWoken()
	}

	list := f.parts()
	clear(f.Results)
	f.Results = f.Results[:0]
	f.downloading, f.complete = false, false
	urgent = list.count == 0 && (f.session == nil || f.session.size() == 0)

	for part := list.first; part != nil; part = part.next {
		f.Results = append(f.Results, FetchResult{
			Part: part, Preferred: noReplica, HighWatermark: unknownOffset, LastStable: unknownOffset, LogStart: unknownOffset,
		})
		result := &f.Results[len(f.Results)-1]

		var more bool
		more, result.Err = f.readPart(result, bytes)
		if result.Err != nil {
			result.HighWatermark, result.LastStable, result.LogStart = unknownOffset, unknownOffset, unknownOffset
		}
		urgent = urgent || more || result.Err != nil
		bytes += result.Bytes
	}
	return bytes, urgent
}

// readPart reads one partition into a response that already has the given number of bytes. Only its first batch may exceed the limit.
// more is true if the response should be sent immediately: the read stopped at the end of a segment, another replica
// is preferred, the client's log diverges, or the records occupy the memory budget for remote reads.
func (f *Fetch) readPart(result *FetchResult, responseBytes int) (more bool, err error) {
	if f.fail != nil {
		if err := f.fail(f.topicName(result.Part, nil), result.Part.Number); err != nil {
			return false, err
		}
	}

	// A failed authorization takes precedence over the error of the lookup, which would reveal whether the partition exists.
	p, err := f.resolve(result.Part)
	if f.mayRead != nil {
		if name := f.topicName(result.Part, p); name != "" && !f.mayRead(name) {
			return false, wire.TopicAuthorizationFailed
		}
	}
	if err != nil {
		return false, err
	}

	if err := f.checkRole(result, p); err != nil {
		return false, err
	}
	p.log.AwaitDescriptors()
	if err := p.load(); err != nil {
		return false, err
	}

	result.HighWatermark, result.LogStart = p.HighWatermark(), p.log.StartOffset()
	if result.LastStable, err = p.log.LastStableOffset(result.HighWatermark); err != nil {
		return false, p.readError(err)
	}
	end := result.HighWatermark
	if f.committedOnly {
		end = result.LastStable
	}

	offset := result.Part.offset
	mayBeDeposed := f.maybeFenced && !result.lead.unreplicated // without a session, checkRole accepts only a leader
	if mayBeDeposed && (offset > p.log.EndOffset() || result.Part.lastEpoch > result.lead.epoch) {
		return false, ErrNotLeader // the consumer may come from a later leader, and must not reset its offset
	}

	if offset >= result.LogStart {
		if err := result.checkConsumerDivergence(p); err != nil || result.Diverging {
			return result.Diverging, err
		}
	}

	// In a mirror's copy, an offset beyond the end is not out of range, because the source may have assigned it already.
	if offset < result.LogStart || (offset > p.log.EndOffset() && !p.IsCopy()) {
		if offset > 0 {
			result.Missed = max(0, result.LogStart-offset)
		}
		return false, ErrOffsetOutOfRange
	}

	if f.rack != "" && result.lead != nil && !f.maybeFenced { // followers without a session reject consumers
		result.Preferred = p.preferredReplica(f.rack, offset)
		if result.Preferred != noReplica {
			return true, nil
		}
	}

	limit := f.maxBytes - responseBytes
	first := responseBytes == 0
	responseFull := limit <= 0 && !first
	if offset >= end || responseFull || f.complete {
		return false, nil
	}

	limit = max(min(limit, int(result.Part.maxBytes)), 0)
	result.source = p
	result.Records, result.Aborted, err = f.readRecords(p, clientRead{
		offset:        offset,
		end:           end,
		maxBytes:      limit,
		minOne:        first,
		committedOnly: f.committedOnly,
		sequential:    result.Part.sequential,
		ready:         f.downloaded,
	})
	if err == ErrDownloading {
		f.downloading = true // the other partitions are not delayed
		return false, nil
	}
	if err != nil {
		return false, err
	}

	if fragile := p.log.Park(&result.Records, commitlog.ClientReader); fragile && responseBytes >= promptBytes {
		// Compaction could remove these records before they are sent, which would fail the whole response. It ends here instead.
		result.Records, result.Aborted = commitlog.Slice{}, nil
		f.complete = true
		return true, nil
	}

	result.Part.recordRead(&result.Records)
	result.Bytes = result.Records.Len()
	// A read never spans segments, so more records may be available at once.
	stoppedEarly := result.Bytes > 0 && result.Bytes < limit && result.Records.NextOffset < end
	return stoppedEarly || result.Records.InMemory(), nil
}

// promptBytes is the part of a response that is sent without much delay even to a slow consumer.
const promptBytes = 1 << 20

// checkDivergence sets Diverging if the client's last fetched epoch ends before its fetch offset in
// this log, or is not in it (KIP-595). It returns ErrOffsetOutOfRange if the end of the epoch is unknown.
func (r *FetchResult) checkDivergence(p *Partition) error {
	part := r.Part
	if part.lastEpoch < 0 {
		return nil
	}
	epoch, endOffset := p.log.EndOffsetForEpoch(part.lastEpoch)
	if endOffset == unknownOffset {
		// The epoch is unknown, but that may be because the epoch history is unreadable.
		if err := p.log.CheckEpochs(); err != nil {
			return p.readError(err) // a consumer would reset its offset otherwise
		}
		return ErrOffsetOutOfRange
	}

	if epoch < part.lastEpoch || endOffset < part.offset {
		r.setDiverging(epoch, endOffset)
	}
	return nil
}

func (r *FetchResult) setDiverging(epoch int32, endOffset int64) {
	r.Diverging = true
	r.Epoch, r.EndOffset = epoch, endOffset
}

// checkRole checks that p can serve the fetch, either as the leader or, if the client supports it, as a follower
// (KIP-392).
func (f *Fetch) checkRole(result *FetchResult, p *Partition) (err error) {
	result.lead, err = p.leaderFor(result.Part.leaderEpoch)
	if f.maybeFenced {
		if err != nil || !p.servesWithoutSession(result.lead) {
			return ErrNotLeader
		}
		return nil
	}

	if err == ErrNotLeader && f.followerMayServe {
		result.follow, err = p.followerFor(result.Part.leaderEpoch)
	}
	return err
}

// resolve returns the local replica of a partition, using the cached one if it is still valid.
func (f *Fetch) resolve(part *FetchPart) (*Partition, error) {
	if part.replica != nil && !part.replica.Gone() {
		return part.replica, nil
	}

	var err error
	if f.byID {
		part.replica, err = f.set.FindByID(f.img, part.ID, part.Number)
	} else {
		part.replica, err = f.set.Find(f.img, part.Name, part.Number)
	}
	return part.replica, err
}

// topicName returns the name of a partition's topic, even if it has no local replica. It returns "" for an unknown
// topic ID.
func (f *Fetch) topicName(part *FetchPart, p *Partition) string {
	if p != nil {
		return p.Topic()
	}
	if !f.byID {
		return part.Name
	}
	if t := f.img.TopicByID(part.ID); t != nil {
		return t.Name
	}
	return ""
}

// keepReported drops the results that an incremental response omits, and updates the session.
func (f *Fetch) keepReported() {
	if f.observer != nil {
		f.observer.ObserveResults(f.Results)
	}
	if f.session == nil {
		if f.turns != nil {
			f.endTurns()
			f.restoreOrder()
		}
		return
	}

	f.endTurns()
	kept := f.Results[:0]
	for i := range f.Results {
		result := &f.Results[i]
		changed := f.session.recordResult(result)
		if f.rack == "" { // the preferred replica can change at any time
			f.session.park(result)
		}
		if changed || !f.incremental {
			kept = append(kept, *result)
		}
	}

	clear(f.Results[len(kept):])
	f.Results = kept
}

func (f *Fetch) releaseSlices() {
	for i := range f.Results {
		if result := &f.Results[i]; result.Bytes > 0 {
			result.Records.Release()
			result.Bytes = 0
		}
	}
}

// Leader returns the metadata of a partition, including its leader, from the fetch's image, or nil if the partition is
// unknown.
func (f *Fetch) Leader(part *FetchPart) *metadata.Partition {
	t := f.img.TopicByName(part.Name)
	if f.byID {
		t = f.img.TopicByID(part.ID)
	}
	if t == nil {
		return nil
	}
	return t.Partition(part.Number)
}
