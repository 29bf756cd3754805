package txn

import (
	"maps"
	"sync"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// A broker responds to WriteTxnMarkers when all its markers are committed or have timed out, so a
// marker delays everything that shares its request or queues behind it. Each broker therefore has
// several lanes, with one connection and one request in flight each.
const (
	// regularLanes is the number of lanes for healthy partitions. A marker uses an idle lane if there is one, so
	// markers are batched only when all lanes are busy.
	regularLanes = 4
	// stalledLane is the lane for partitions whose last marker timed out.
	stalledLane = regularLanes
	// stalledMs is how long a partition counts as stalled without another timeout.
	stalledMs = 60_000
)

// markerChannel sends markers to partition leaders. It is safe for concurrent use.
//
// A request that got no response may still be delivered later, and its marker could then end the producer's next
// transaction. A leader ignores such an abandoned request once it has seen a newer connection for the same lane.
// Markers are therefore not sent on any other lane of that broker until the affected lane has completed a new request.
type markerChannel struct {
	rt     *shard.Runtime
	sender Sender
	outbox *outbox[*markerJob]

	mu        sync.Mutex
	stalled   map[commitlog.TopicPartition]int64 // expiry of the stalled status, in monotonic ms
	pruneMs   int64                              // time of the next removal of expired entries from stalled
	abandoned map[route]bool
}

func newMarkerChannel(rt *shard.Runtime, sender Sender) *markerChannel {
	c := &markerChannel{rt: rt, sender: sender, stalled: map[commitlog.TopicPartition]int64{}, abandoned: map[route]bool{}}
	c.outbox = newOutbox(rt, c.send)
	return c
}

// add queues a marker for partitions that one broker leads. done may be called several times, on any goroutine, each
// time with the results for a subset of the partitions.
func (c *markerChannel) add(
	broker int32, marker Marker, partitions []commitlog.TopicPartition, done func([]commitlog.TopicPartition, []wire.ErrorCode),
) {
	regular, stalled := &markerJob{marker: marker, done: done}, &markerJob{marker: marker, done: done}
	c.mu.Lock()
	for _, p := range partitions {
		job := regular
		if untilMs, ok := c.stalled[p]; ok && c.rt.MonotonicMs() < untilMs {
			job = stalled
		}
		job.partitions = append(job.partitions, p)
	}
	c.mu.Unlock()

	if len(regular.partitions) > 0 {
		c.outbox.add(c.outbox.pickLane(broker, regularLanes), regular)
	}
	if len(stalled.partitions) > 0 {
		c.outbox.add(route{broker, stalledLane}, stalled)
	}
}

// send sends the markers of several transactions in one request and reports their results. If another lane of the broker has an
// abandoned request, it moves them to that lane instead.
func (c *markerChannel) send(to route, jobs []*markerJob) {
	other, ownAbandoned := c.abandonedLanes(to)
	if other == to {
		c.finish(jobs, c.roundTrip(to, jobs))
		return
	}

	// If this lane has one too, an empty request supersedes it first. Otherwise, the two lanes would pass markers back and forth forever.
	if ownAbandoned && c.roundTrip(to, nil) == nil {
		c.finish(jobs, nil)
		return
	}

	for _, job := range jobs {
		c.outbox.add(other, job) // fails only if the coordinator has stopped
	}
}

// abandonedLanes returns another lane of the same broker that has an abandoned request, or r if there is none. own
// reports whether r itself has an abandoned request.
func (c *markerChannel) abandonedLanes(r route) (other route, own bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for lane := range int32(stalledLane + 1) {
		other = route{r.broker, lane}
		if other != r && c.abandoned[other] {
			return other, c.abandoned[r]
		}
	}
	return r, c.abandoned[r]
}

// roundTrip sends one request and returns nil if there is no response. It records whether the lane now has an abandoned request.
func (c *markerChannel) roundTrip(to route, jobs []*markerJob) *wire.WriteTxnMarkersResponse {
	resp, err := c.sender.WriteTxnMarkers(to.broker, to.lane, markerRequest(jobs))

	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.abandoned[to] = true
		return nil
	}
	delete(c.abandoned, to)
	return resp
}

// finish reports the results of a response, which may be nil.
func (c *markerChannel) finish(jobs []*markerJob, resp *wire.WriteTxnMarkersResponse) {
	for i, job := range jobs {
		codes := make([]wire.ErrorCode, len(job.partitions))
		for k, p := range job.partitions {
			codes[k] = wire.NetworkException // outcome unknown; retrying is harmless
			if resp != nil && i < len(resp.Markers) {
				codes[k] = markerCode(&resp.Markers[i], p)
			}
		}
		c.recordStalled(job.partitions, codes)
		job.done(job.partitions, codes)
	}
}

// recordStalled records which partitions have timed out, and which have recovered.
func (c *markerChannel) recordStalled(partitions []commitlog.TopicPartition, codes []wire.ErrorCode) {
	c.mu.Lock()
	defer c.mu.Unlock()
	nowMs := c.rt.MonotonicMs()
	for i, p := range partitions {
		switch codes[i] {
		case wire.RequestTimedOut:
			c.stalled[p] = nowMs + stalledMs
		case wire.None:
			delete(c.stalled, p)
		}
	}

	if nowMs >= c.pruneMs {
		c.pruneMs = nowMs + stalledMs
		maps.DeleteFunc(c.stalled, func(_ commitlog.TopicPartition, untilMs int64) bool { return untilMs <= nowMs })
	}
}

func markerRequest(jobs []*markerJob) *wire.WriteTxnMarkersRequest {
	req := &wire.WriteTxnMarkersRequest{Markers: make([]wire.WriteTxnMarkersRequestWritableTxnMarker, len(jobs))}
	for i, job := range jobs {
		out := &req.Markers[i]
		out.ProducerId, out.ProducerEpoch = job.marker.Producer.ID, job.marker.Producer.Epoch
		out.TransactionResult, out.CoordinatorEpoch = job.marker.Commit, job.marker.CoordinatorEpoch
		if job.marker.Bumped {
			out.TransactionVersion = 2 // KIP-890
		}
		for _, t := range byTopic(job.partitions) {
			out.Topics = append(out.Topics, wire.WriteTxnMarkersRequestWritableTxnMarkerTopic{Name: t.name, PartitionIndexes: t.numbers})
		}
	}
	return req
}
