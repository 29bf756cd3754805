package replica

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Stepper replaces the goroutines of a Set, so that a single goroutine can drive it in a deterministic order. It is
// needed only for simulations that replay from a seed.
type Stepper interface {
	// Follow receives a new fetcher, which the caller must step until Stopped returns true.
	Follow(f Fetcher)
}

// Fetcher is a manually stepped fetcher. Call Prepare, then HandleResponse if it returned a request, and repeat.
type Fetcher struct{ f *fetcher }

// Leader returns the ID of the broker that the fetcher replicates from.
func (f Fetcher) Leader() int32 { return f.f.key.leader }

// Stopped reports whether the fetcher has been closed.
func (f Fetcher) Stopped() bool {
	f.f.mu.Lock()
	defer f.f.mu.Unlock()
	return f.f.stopped
}

// Prepare returns the next request and a buffer for its response. If there is nothing to fetch, it returns a nil
// request and how long to wait, unless Apply changes the partitions earlier.
func (f Fetcher) Prepare() (req *wire.FetchRequest, resp *wire.FetchResponse, wait time.Duration) {
	send, wait := f.f.prepare()
	if !send {
		return nil, nil, wait
	}
	return &f.f.req, &f.f.resp, 0
}

// HandleResponse processes the response to the prepared request, or its error.
func (f Fetcher) HandleResponse(err error) { f.f.handleResponse(err) }

// ISRRequest returns the next AlterPartition request, or nil if there is none. handle processes the response or error
// and reports whether all outcomes are known. Changes with an unknown outcome are requested again.
func (s *Set) ISRRequest() (req *wire.AlterPartitionRequest, handle func(*wire.AlterPartitionResponse, error) (done bool)) {
	req, sent := s.isr.buildQueuedRequest()
	if len(sent) == 0 {
		return nil, nil
	}
	return req, func(resp *wire.AlterPartitionResponse, err error) bool { return s.isr.handleResponse(sent, resp, err) }
}

// ReviewISR checks for replicas that lag or have caught up.
func (s *Set) ReviewISR() {
	for _, p := range s.Sorted() {
		p.reviewFollowers()
	}
}

// DisputeLeaders makes this broker dispute the leader of every partition that it follows, whether or not it has a reason.
func (s *Set) DisputeLeaders() {
	for _, p := range s.Sorted() {
		if role, meta := p.follow.Load(), s.metadataOf(p); role != nil && meta != nil {
			p.proposeDispute(role, meta.PartitionEpoch)
		}
	}
}

// Sorted returns the partitions on this broker in a stable order.
func (s *Set) Sorted() []*Partition {
	var all []*Partition
	s.All(func(p *Partition) { all = append(all, p) })
	slices.SortFunc(all, comparePartitions)
	return all
}

// Poll performs one non-blocking iteration of Run for a follower's fetch. It returns true when Results is ready;
// otherwise call it again when the state may have changed. begin is the arrival time of the fetch, and expired
// indicates that its wait has ended.
func (f *Fetch) Poll(begin time.Time, expired bool) (done bool) {
	f.session.changes.lastFetchMs.Store(begin.Sub(f.set.began).Milliseconds())
	if done, _, _ = f.readRound(begin, expired); done {
		f.keepChanged()
		return true
	}
	f.releaseSlices()
	return false
}
