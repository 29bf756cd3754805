package simulator

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// reader consumes a partition from the start, and occasionally rewinds to a random offset. It reads mostly from the
// leader and sometimes from a follower, and also queries the end offset.
type reader struct {
	client
	name    string
	topic   string
	number  int32
	topicID wire.UUID
	offset  int64

	committed bool // isolation level read_committed
}

func (c *clients) addReader(topic string, number int32) {
	r := &reader{client: c.client(), topic: topic, number: number}
	r.name = "reader of " + topic
	c.readers = append(c.readers, r)
	r.refresh(r.tick)
}

// addCommittedReader adds a reader with isolation level read_committed.
func (c *clients) addCommittedReader(topic string, number int32) {
	c.addReader(topic, number)
	r := c.readers[len(c.readers)-1]
	r.name, r.committed = "read_committed reader of "+topic, true
}

func (r *reader) tick() {
	again := func() { r.w.after(r.pause(10*time.Millisecond, 150*time.Millisecond), nil, "read", r.tick) }
	t, mp := r.partition(r.topic, r.number)
	switch {
	case mp == nil || mp.Leader < 0 || r.rng.IntN(20) == 0:
		r.refresh(again)
		return
	case t.ID != r.topicID:
		r.topicID, r.offset = t.ID, 0
	}
	if r.rng.IntN(4) == 0 {
		r.queryEndOffset(mp.Leader, again)
		return
	}
	from := mp.Leader
	if r.rng.IntN(8) == 0 {
		from = mp.Replicas[r.rng.IntN(len(mp.Replicas))]
	}
	r.fetch(from, again)
}

func (r *reader) fetch(from int32, then func()) {
	invoked, offset, id := r.w.now(), r.offset, r.topicID
	at := r.w.seen.at(r.topic, id, r.number)
	req := fetchOf(id, r.number, offset)
	if r.committed {
		req.IsolationLevel = readCommitted
	}
	led := false
	r.w.request(r.id, nil, from, "consume", requestLimit, func(p *process, reply func(any)) {
		if part, err := p.replicas.FindByID(p.feed.image, id, r.number); err == nil {
			_, led = part.Leads()
		}
		reply(p.serveConsumer(req))
	}, func(response any, err error) {
		resp, _ := response.(*wire.FetchResponse)
		if resp == nil || len(resp.Responses) == 0 || r.topicID != id {
			r.refresh(then)
			return
		}
		d := &resp.Responses[0].Partitions[0]
		switch {
		case d.ErrorCode == wire.OffsetOutOfRange:
			r.outOfRange(at, offset, invoked, led)
		case d.ErrorCode != wire.None:
			r.refresh(then)
			return
		default:
			r.record(at, d)
			if r.w.tier != nil && !r.w.stopped && len(d.Records) > 0 && r.rng.IntN(4) == 0 { // most records are remote
				r.offset = r.rng.Int64N(r.offset + 1)
			}
		}
		then()
	})
}

// outOfRange records that a leader rejected an offset as out of range, and resets the reader's position. Rejections by
// a follower are not recorded, because it may not have the offset yet.
func (r *reader) outOfRange(at history.Partition, offset int64, invoked time.Duration, led bool) {
	if led && !r.w.clients.shortened(r.topic) {
		r.w.seen.h.OutOfRanges = append(r.w.seen.h.OutOfRanges, history.OutOfRange{Partition: at, Offset: offset, Invoked: invoked})
	}
	r.offset = 0
	if pointer, ok := r.image.RemoteLog(r.topicID, r.number); ok {
		r.offset = pointer.StartOffset
	}
}

// record adds the fetched records to the history.
func (r *reader) record(at history.Partition, d *wire.FetchResponsePartitionData) {
	if len(d.Records) == 0 {
		if r.rng.IntN(10) == 0 {
			r.offset = r.rng.Int64N(r.offset + 1)
		}
		return
	}
	h := &r.w.seen.h
	each, polls := eachRecordOf, &h.Polls
	if r.committed {
		polls = &h.PollsCommitted
		each = func(_ []byte, from int64, fn func(batch.Header, batch.Record), next *int64) error {
			return committedRecords(d, from, fn, next)
		}
	}
	err := each(d.Records, r.offset, func(b batch.Header, rec batch.Record) {
		*polls = append(*polls, history.Poll{
			Partition: at, Consumer: r.name, Offset: rec.Offset, Epoch: b.PartitionLeaderEpoch, Value: string(rec.Value), At: r.w.now(),
		})
	}, &r.offset)
	if err != nil {
		r.w.fail("%s received invalid records at %v@%d: %v", r.name, at, r.offset, err)
	}
}

func (r *reader) queryEndOffset(leader int32, then func()) {
	invoked, id := r.w.now(), r.topicID
	r.w.request(r.id, nil, leader, "end", requestLimit, func(p *process, reply func(any)) {
		part, err := p.replicas.FindByID(p.feed.image, id, r.number)
		respond := func(err error) {
			var found replica.FoundOffset
			if err == nil {
				found, err = part.OffsetFor(replica.OffsetQuery{Timestamp: replica.LatestTimestamp, LeaderEpoch: -1})
			}
			if err == nil {
				r.w.note("node %d: %s-%d ends at %d in epoch %d", p.node.id, r.topic, r.number, found.Offset, found.LeaderEpoch)
				reply(found)
			} else {
				reply(codeOf(err))
			}
		}
		switch {
		case err != nil || p.replicas.Alive():
			respond(err)
		case part.Confirmable():
			epoch, _ := part.Leads()
			part.Confirm(epoch, respond)
			p.wakeFetches()
		default:
			respond(replica.ErrNotLeader)
		}
	}, func(response any, err error) {
		end, ok := response.(replica.FoundOffset)
		if !ok {
			r.refresh(then)
			return
		}
		at := r.w.seen.at(r.topic, id, r.number)
		r.w.seen.h.Ends = append(r.w.seen.h.Ends, history.End{
			Partition: at, Invoked: r.w.seen.currentAt(term{at, end.LeaderEpoch}, invoked), Ended: r.w.now(), Offset: end.Offset,
		})
		then()
	})
}

// readCommitted is the value of this isolation level in the protocol.
const readCommitted = 1

// fetchOf returns a consumer's Fetch request for one partition.
func fetchOf(id wire.UUID, number int32, offset int64) *wire.FetchRequest {
	req := new(wire.FetchRequest)
	req.SetDefaults()
	p := wire.FetchRequestFetchPartition{}
	p.SetDefaults()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = number, offset, 4096
	req.MinBytes, req.MaxBytes, req.SessionEpoch = 1, 1<<20, -1
	req.Topics = []wire.FetchRequestFetchTopic{{TopicId: id, Partitions: []wire.FetchRequestFetchPartition{p}}}
	return req
}

// serveConsumer handles a consumer's fetch without waiting.
func (p *process) serveConsumer(req *wire.FetchRequest) *wire.FetchResponse {
	f, err := p.replicas.BeginFetch(p.feed.image, fetchVersion, req, p.wallMs(), nil)
	if err != nil {
		return &wire.FetchResponse{ErrorCode: codeOf(err)}
	}
	f.Run(nil)
	resp := p.fetchResponse(f)
	f.Finish(p.wallMs())
	if p.w.backups != nil {
		p.w.backups.served(p, req, resp)
	} else if p.w.run.Tiered {
		p.w.tier.served(p, req, resp)
	}
	return resp
}

// downloadLimit is how long a download may wait for memory. The smallest cache holds only two large downloads, and the
// readers keep abandoning theirs.
const downloadLimit = 10 * time.Second

// staleErrorLimit is how long fetches may still fail after the store has recovered. A request that is in flight may time
// out, and a broker keeps the error for three seconds so that a reader that is between two fetches receives it.
const staleErrorLimit = storeTimeout + 3*time.Second

// awaitRecords repeats a fetch of one partition for as long as it waits for a download. It retries a storage error only
// within staleErrorLimit of the store's recovery.
func (p *process) awaitRecords(req *wire.FetchRequest) *wire.FetchResponsePartitionData {
	for end := p.w.now() + downloadLimit; ; p.w.runUntil(p.w.now() + 5*time.Millisecond) {
		d := &p.serveConsumer(req).Responses[0].Partitions[0]
		if p.w.tier == nil || len(d.Records) > 0 || p.w.now() > end {
			return d
		}
		if stale := d.ErrorCode == wire.KafkaStorageError && p.w.now() <= p.w.tier.healedAt+staleErrorLimit; d.ErrorCode != wire.None && !stale {
			return d
		}
	}
}

// eachRecordOf calls fn for each record at or after offset from, and advances *next past the last batch.
func eachRecordOf(records []byte, from int64, fn func(batch.Header, batch.Record), next *int64) error {
	return batch.ForEach(records, func(h batch.Header, raw []byte) error {
		r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
		if err != nil {
			return err
		}
		for r.Next() && !h.IsControl() {
			if rec := r.Record(); rec.Offset >= from {
				fn(h, rec)
			}
		}
		*next = max(*next, h.LastOffset()+1)
		return r.Err()
	})
}
