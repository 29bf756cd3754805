package mirror

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// fetchWait is how long the source holds a fetch that has no records.
	fetchWait = 500 * time.Millisecond
	// partitionBytes is half of what a leader may be ahead of its followers.
	partitionBytes = 8 << 20
	// noSession is the session epoch of a fetch that does not use a session (KIP-227).
	noSession = -1
)

// fetchKey identifies a partition in a fetch, by either topic name or ID.
type fetchKey struct {
	name   string
	id     wire.UUID
	number int32
}

// fetchRequest is a read_uncommitted consumer's fetch.
type fetchRequest struct {
	wire.FetchRequest
	link *link
	byID bool
}

// newFetch returns a fetch without partitions or a session. hasID is set if its topics will have IDs.
func (l *link) newFetch(hasID bool, maxBytes int32) *fetchRequest {
	r := &fetchRequest{link: l, byID: hasID && l.serves(wire.APIKeyFetch, fetchVersion)}
	r.SetDefaults()
	r.MaxWaitMs = int32(fetchWait.Milliseconds())
	r.MinBytes, r.MaxBytes = 1, maxBytes
	r.SessionEpoch = noSession
	r.IncludeEmptyBatches = true // see admitUnprotectedGap
	return r
}

func (r *fetchRequest) key(name string, id wire.UUID, number int32) fetchKey {
	if r.byID {
		return fetchKey{id: id, number: number}
	}
	return fetchKey{name: name, number: number}
}

func (r *fetchRequest) keyOf(t *copyTask) fetchKey { return r.key(t.Topic, t.sourceID, t.Partition) }

// add adds a partition. It joins the last topic of the request if that is its own, and otherwise starts a new entry.
func (r *fetchRequest) add(task *copyTask, offset int64, maxBytes int32) {
	if n := len(r.Topics); n == 0 || r.Topics[n-1].Topic != task.Topic || r.Topics[n-1].TopicId != task.sourceID {
		r.Topics = append(r.Topics, wire.FetchRequestFetchTopic{Topic: task.Topic, TopicId: task.sourceID})
	}

	var partition wire.FetchRequestFetchPartition
	partition.SetDefaults()
	partition.Partition, partition.CurrentLeaderEpoch = task.Partition, task.source.epoch
	partition.FetchOffset, partition.PartitionMaxBytes = offset, maxBytes
	topic := &r.Topics[len(r.Topics)-1]
	topic.Partitions = append(topic.Partitions, partition)
}

// fetchResponse is valid until the link is used again.
type fetchResponse struct {
	wire.FetchResponse
	partitions map[fetchKey]*wire.FetchResponsePartitionData
}

// send indexes the response by partition. It returns the response together with an error code that applies to the whole request.
func (r *fetchRequest) send() (*fetchResponse, error) {
	version := int16(fetchVersion)
	if !r.byID {
		version-- // the last one with topic names
	}

	resp := &fetchResponse{partitions: map[fetchKey]*wire.FetchResponsePartitionData{}}
	if err := r.link.call(&r.FetchRequest, version, &resp.FetchResponse); err != nil {
		return nil, err
	}

	for _, t := range resp.Responses {
		for i := range t.Partitions {
			key := r.key(t.Topic, t.TopicId, t.Partitions[i].PartitionIndex)
			if resp.partitions[key] != nil {
				return nil, fmt.Errorf("%w: a partition is repeated", errMalformed)
			}
			resp.partitions[key] = &t.Partitions[i]
		}
	}
	return resp, sourceError(resp.ErrorCode)
}

// session is the client's side of a fetch session (KIP-227).
type session struct {
	id, epoch int32
	// members are the tasks that the source knows, and offsets their last fetch offsets.
	members []*copyTask
	offsets map[*copyTask]int64
}

// reset makes the next fetch a full one, which also closes the old session.
func (s *session) reset() { *s = session{id: s.id} } // epoch 0 with the old ID

// prepare adds to a request what has changed since the last one.
func (s *session) prepare(req *fetchRequest, tasks []*copyTask) {
	req.SessionId, req.SessionEpoch = s.id, s.epoch
	offsets := make(map[*copyTask]int64, len(tasks))

	for _, task := range tasks {
		offsets[task] = max(task.local.Log().EndOffset(), task.start) // the source's log may start inside the next batch
		if old, known := s.offsets[task]; !known || old != offsets[task] {
			req.add(task, offsets[task], partitionBytes)
		}
	}

	for _, task := range s.members {
		if _, stays := offsets[task]; !stays {
			req.ForgottenTopicsData = append(req.ForgottenTopicsData,
				wire.FetchRequestForgottenTopic{Topic: task.Topic, TopicId: task.sourceID, Partitions: []int32{task.Partition}})
		}
	}

	s.members, s.offsets = tasks, offsets
}

// advance takes the session ID of a response, which is 0 if the source keeps no session.
func (s *session) advance(id int32) {
	s.id = id
	s.epoch = s.epoch%math.MaxInt32 + 1 // wraps around to 1, because 0 means a full fetch
	if id == 0 {
		s.reset()
	}
}

// fatalError is a reason to fail a topic.
type fatalError struct{ error }

func (e *fatalError) Unwrap() error { return e.error }

func fatal(format string, args ...any) error { return &fatalError{fmt.Errorf(format, args...)} }

func isFatal(err error) bool {
	_, ok := errors.AsType[*fatalError](err)
	return ok
}

// The positions of the fields that all message formats share.
const lengthAt, lengthEnd, magicAt = 8, 12, 16

// nextBatch returns the first batch of fetched records, or nil if the size limit has cut it off. It does not check the CRC.
func nextBatch(b []byte) (header batch.Header, raw []byte, err error) {
	if len(b) <= magicAt {
		return header, nil, nil
	}
	size := lengthEnd + int64(int32(binary.BigEndian.Uint32(b[lengthAt:])))
	if size > int64(len(b)) {
		return header, nil, nil
	}

	// A message in an old format is fatal only if its checksum is valid, so that a corrupt magic byte cannot fail the topic.
	oldFormat := size > magicAt && b[magicAt] < byte(batch.Magic)
	if oldFormat && crc32.ChecksumIEEE(b[magicAt:size]) == binary.BigEndian.Uint32(b[lengthEnd:]) {
		return header, nil, fatal("offset %d has the old message format v%d, which cannot be mirrored; "+
			"exclude this topic, and copy it to an empty one with MirrorMaker", binary.BigEndian.Uint64(b), b[magicAt])
	}

	if header, raw, _, err = batch.Next(b); err != nil {
		return header, nil, fmt.Errorf("%w: %w", errMalformed, err)
	}
	return header, raw, nil
}

func checkCRC(h *batch.Header, raw []byte) error {
	if !batch.CheckCRC(raw) {
		return fmt.Errorf("%w: the batch at offset %d is corrupt", errMalformed, h.BaseOffset)
	}
	return nil
}

// cursor reads the source's batches for the offsets from at up to until. Its errors go to the task.
type cursor struct {
	*copyTask
	at, until int64
	maxBytes  int32
	// visit receives the intact batches of one response.
	visit func(batches [][]byte) error
}

// maxDownloadStalls is how often a scan repeats an empty fetch, which a tiered source returns while it waits for its object store.
const maxDownloadStalls = 10

// scan runs cursors of different partitions to their ends, outside the fetch session.
func (l *link) scan(cursors []*cursor) error {
	defer l.release()
	for stalls := 0; ; {
		cursors = slices.DeleteFunc(cursors, func(c *cursor) bool { return c.err != nil || c.at >= c.until })
		if len(cursors) == 0 {
			return nil
		}

		req := l.newFetch(!cursors[0].sourceID.IsZero(), l.m.memory.fetchBytes())
		for _, c := range cursors {
			req.add(c.copyTask, c.at, c.maxBytes)
		}
		resp, err := req.send()
		if err != nil {
			return err
		}

		moved := false
		for _, c := range cursors {
			before := c.at
			if data := resp.partitions[req.keyOf(c.copyTask)]; data != nil {
				c.err = c.read(data)
			}
			moved = moved || c.at > before || c.err != nil
		}
		stalls++
		if moved {
			stalls = 0
		}

		// If any cursor has moved, it may have used up the response, and a throttled response says nothing. Otherwise, each cursor
		// needs a reason for being stuck.
		for _, c := range cursors {
			data := resp.partitions[req.keyOf(c.copyTask)]
			empty := data != nil && len(data.Records) == 0
			switch {
			case moved || resp.ThrottleTimeMs > 0:
			case empty && data.HighWatermark >= c.until && compacted(c.configs):
				c.at = c.until // compaction has removed the rest of the log
			case empty && stalls <= maxDownloadStalls: // the next fetch tries again
			default:
				c.err = fmt.Errorf("%w: it has no complete batch at offset %d", errMalformed, c.at)
			}
		}

		l.waitForQuota(resp.ThrottleTimeMs)
	}
}

// read passes the complete batches of a response to visit, and moves the cursor past them.
func (c *cursor) read(data *wire.FetchResponsePartitionData) error {
	if data.ErrorCode != wire.None {
		return sourceError(data.ErrorCode)
	}

	var batches [][]byte
	for rest := data.Records; c.at < c.until; {
		header, raw, err := nextBatch(rest)
		if err != nil {
			return err
		}
		if raw == nil {
			break
		}

		if header.NextOffset() <= c.at || header.NextOffset() > data.HighWatermark {
			return fmt.Errorf("%w: the batch at offset %d is out of place", errMalformed, header.BaseOffset)
		}
		if err := checkCRC(&header, raw); err != nil {
			return err
		}

		batches = append(batches, raw)
		rest = rest[len(raw):]
		c.at = header.NextOffset()
	}

	if len(batches) == 0 {
		return nil
	}
	return c.visit(batches)
}

// headerCursor returns a cursor that stores the header of the first batch that ends after offset. Without one, h is unchanged.
func headerCursor(t *copyTask, offset int64, h *batch.Header) *cursor {
	return &cursor{copyTask: t, at: offset, until: offset + 1, maxBytes: 64 << 10, visit: func(batches [][]byte) (err error) {
		*h, err = batch.ParseHeader(batches[0])
		return err
	}}
}
