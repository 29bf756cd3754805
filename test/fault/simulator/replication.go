package simulator

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// follower runs one of a broker's fetchers step by step.
type follower struct {
	p    *process
	f    replica.Fetcher
	busy bool   // a request is in progress
	wake *event // the next step
}

// Follow implements replica.Stepper.
func (p *process) Follow(f replica.Fetcher) {
	p.followers = append(p.followers, &follower{p: p, f: f})
}

// kick schedules an idle fetcher to check for work.
func (f *follower) kick() { f.wakeIn(f.p.shortDelay()) }

func (f *follower) wakeIn(d time.Duration) {
	f.p.w.cancel(f.wake)
	f.wake = f.p.w.after(d, f.p, "fetcher", f.step)
}

// step sends the next request, if there is anything to fetch.
func (f *follower) step() {
	p := f.p
	if f.f.Stopped() {
		p.followers = slices.DeleteFunc(p.followers, func(other *follower) bool { return other == f })
		return
	}
	if f.busy {
		return
	}
	req, resp, wait := f.f.Prepare()
	if req == nil {
		if wait < time.Hour {
			f.wakeIn(wait + time.Millisecond)
		}
		return
	}
	f.busy = true
	sent := cloneFetch(req)
	limit := time.Duration(req.MaxWaitMs)*time.Millisecond + 500*time.Millisecond
	p.w.request(p.node.id, p, f.f.Leader(), "fetch", limit, func(leader *process, reply func(any)) {
		leader.serveFollower(sent, reply)
	}, func(response any, err error) {
		if err == nil {
			*resp = *response.(*wire.FetchResponse)
		}
		f.busy = false
		f.f.HandleResponse(err)
		p.wakeFetches()
		f.wakeIn(p.appendDelay())
	})
}

// appendDelay returns how long it takes to append fetched records and, with
// log.durability=fsync, to sync them.
func (p *process) appendDelay() time.Duration {
	if p.w.run.Fsync {
		return p.diskDelay()
	}
	return p.shortDelay() / 4
}

// cloneFetch copies a request. The sender may time out and reuse it while the leader still
// holds it.
func cloneFetch(req *wire.FetchRequest) *wire.FetchRequest {
	c := *req
	c.Topics = slices.Clone(req.Topics)
	for i := range c.Topics {
		c.Topics[i].Partitions = slices.Clone(c.Topics[i].Partitions)
	}
	c.ForgottenTopicsData = slices.Clone(req.ForgottenTopicsData)
	for i := range c.ForgottenTopicsData {
		c.ForgottenTopicsData[i].Partitions = slices.Clone(c.ForgottenTopicsData[i].Partitions)
	}
	return &c
}

// heldFetch is a follower's fetch that waits at the leader for new records.
type heldFetch struct {
	f     *replica.Fetch
	begin time.Time
	until time.Duration
	reply func(any)
	late  *event
}

// fetchVersion is the version that brokers and clients use.
const fetchVersion = 18

func (p *process) serveFollower(req *wire.FetchRequest, reply func(any)) {
	if !p.feed.published {
		return // the broker is not listening yet
	}
	f, err := p.replicas.BeginFetch(p.feed.image, fetchVersion, req, p.wallMs(), nil)
	if err != nil {
		reply(&wire.FetchResponse{ErrorCode: codeOf(err)})
		return
	}
	h := &heldFetch{f: f, begin: time.Now(), until: p.w.now() + time.Duration(req.MaxWaitMs)*time.Millisecond, reply: reply}
	p.wakeFetches() // the follower's offset may advance the high watermark
	if p.pollFetch(h, false) {
		return
	}
	p.held = append(p.held, h)
	h.late = p.w.after(h.until-p.w.now(), p, "fetch wait expired", p.pollHeldFetches)
}

// pollFetch completes a parked fetch if it has data to return or has expired.
func (p *process) pollFetch(h *heldFetch, expired bool) (done bool) {
	if !h.f.Poll(h.begin, expired) {
		return false
	}
	p.w.cancel(h.late)
	resp := p.fetchResponse(h.f)
	h.f.Finish(p.wallMs())
	h.reply(resp)
	return true
}

// wakeFetches schedules a check of the parked fetches.
func (p *process) wakeFetches() {
	if len(p.held) == 0 || p.pollScheduled {
		return
	}
	p.pollScheduled = true
	p.w.after(p.shortDelay()/2, p, "look", p.pollHeldFetches)
}

func (p *process) pollHeldFetches() {
	p.pollScheduled = false
	p.held = slices.DeleteFunc(p.held, func(h *heldFetch) bool { return p.pollFetch(h, p.w.now() >= h.until) })
}

// fetchResponse builds the response to a fetch.
func (p *process) fetchResponse(f *replica.Fetch) *wire.FetchResponse {
	resp := &wire.FetchResponse{SessionId: f.SessionID()}
	for i := range f.Results {
		r := &f.Results[i]
		d := wire.FetchResponsePartitionData{}
		d.SetDefaults()
		d.PartitionIndex, d.ErrorCode = r.Part.Number, codeOf(r.Err)
		d.HighWatermark, d.LastStableOffset, d.LogStartOffset = r.HighWatermark, r.LastStable, r.LogStart
		if r.Diverging {
			d.DivergingEpoch = wire.FetchResponseEpochEndOffset{Epoch: r.Epoch, EndOffset: r.EndOffset}
		}
		r.FillTaggedFields(&d)
		for _, t := range r.Aborted {
			d.AbortedTransactions = append(d.AbortedTransactions, wire.FetchResponseAbortedTransaction{
				ProducerId: t.ProducerID, FirstOffset: t.FirstOffset,
			})
		}
		if r.Bytes > 0 {
			b := make([]byte, r.Bytes)
			if _, err := r.ReadAt(b, 0); err != nil {
				d.ErrorCode = wire.KafkaStorageError
			} else {
				d.Records = b
			}
		}
		if n := len(resp.Responses); n == 0 || resp.Responses[n-1].TopicId != r.Part.ID {
			resp.Responses = append(resp.Responses, wire.FetchResponseFetchableTopicResponse{TopicId: r.Part.ID})
		}
		t := &resp.Responses[len(resp.Responses)-1]
		t.Partitions = append(t.Partitions, d)
	}
	return resp
}

// codeOf returns the protocol's error code for an error, like package api.
func codeOf(err error) wire.ErrorCode {
	var (
		code     wire.ErrorCode
		rejected *batch.Error
	)
	switch {
	case err == nil:
		return wire.None
	case errors.As(err, &code):
		return code
	case errors.As(err, &rejected) && rejected.Kind == batch.InvalidTimestamp:
		return wire.InvalidTimestamp
	case errors.Is(err, replica.ErrOffsetOutOfRange):
		return wire.OffsetOutOfRange
	case errors.Is(err, replica.ErrStaleEpoch), errors.Is(err, replica.ErrClosed):
		return wire.NotLeaderOrFollower
	case errors.Is(err, replica.ErrInvalidTxnState):
		return wire.InvalidTxnState
	case errors.Is(err, commitlog.ErrCoordinatorFenced):
		return wire.TransactionCoordinatorFenced
	case errors.Is(err, replica.ErrInvalidProducerEpoch):
		return wire.InvalidProducerEpoch
	case errors.Is(err, replica.ErrOutOfOrderSequence):
		return wire.OutOfOrderSequenceNumber
	}
	return wire.KafkaStorageError
}

// leaderConn is a fetcher's connection to its leader. Fetches go through follower.step; the rare OffsetForLeaderEpoch
// request is handled synchronously.
type leaderConn struct {
	p  *process
	id int32
}

// Fetch implements replica.Leader.
func (c leaderConn) Fetch(*wire.FetchRequest, *wire.FetchResponse) error {
	panic("BUG: Fetch called on a stepped fetcher")
}

// OffsetForLeaderEpoch implements replica.Leader.
func (c leaderConn) OffsetForLeaderEpoch(req *wire.OffsetForLeaderEpochRequest, resp *wire.OffsetForLeaderEpochResponse) error {
	w, me := c.p.w, c.p.node.id
	leader := w.node(c.id).proc
	if leader == nil || leader.dead || w.net.lost(me, c.id) || w.net.lost(c.id, me) {
		return errLost
	}
	for _, t := range req.Topics {
		response := wire.OffsetForLeaderEpochResponseOffsetForLeaderTopicResult{Topic: t.Topic}
		for _, requested := range t.Partitions {
			d := wire.OffsetForLeaderEpochResponseEpochEndOffset{Partition: requested.Partition, LeaderEpoch: -1, EndOffset: -1}
			part, err := leader.replicas.Find(leader.feed.image, t.Topic, requested.Partition)
			if err == nil {
				d.LeaderEpoch, d.EndOffset, err = part.EndOfEpoch(requested.CurrentLeaderEpoch, requested.LeaderEpoch)
			}
			d.ErrorCode = codeOf(err)
			response.Partitions = append(response.Partitions, d)
		}
		resp.Topics = append(resp.Topics, response)
	}
	return nil
}

// Close implements replica.Leader.
func (c leaderConn) Close() error { return nil }

// sendAlterPartition sends the pending ISR changes to the controller.
func (p *process) sendAlterPartition() {
	if p.alterInFlight {
		return
	}
	req, handle := p.replicas.ISRRequest()
	if req == nil {
		return
	}
	p.alterInFlight = true
	p.callController("AlterPartition", func(c *controller.Controller, caller controller.Caller) (any, error) {
		resp, err := c.AlterPartition(caller, req)
		return resp, err
	}, func(response any, err error) {
		resp, _ := response.(*wire.AlterPartitionResponse)
		handle(resp, err)
		p.alterInFlight = false
		p.wakeFetches()
	})
}

// syncer syncs logs after a simulated disk delay.
type syncer struct{ p *process }

// SyncSoon implements replica.Syncer. On a follower, the sync completes immediately and its duration delays the next
// fetch instead.
func (f syncer) SyncSoon(l *commitlog.Log, to logdir.Waiter) {
	p := f.p
	p.dirs.SyncSoon(l, to)
	if _, leader := to.(*replica.Partition); !leader {
		p.dirs.StepCommits()
		p.wakeFetches()
		return
	}
	if !p.committing {
		p.committing = true
		p.w.after(p.diskDelay(), p, "sync", func() {
			p.committing = false
			p.dirs.StepCommits()
			p.wakeFetches()
		})
	}
}

func comparePartitions(a, b commitlog.TopicPartition) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}
