package replica

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/wire"
)

// fetcher copies its partitions from one leader broker, over one connection and in one fetch
// session, with one request at a time.
type fetcher struct {
	s    *Set
	key  fetcherKey
	conn Leader
	stop chan struct{}

	mu      sync.Mutex
	inbox   []order
	stopped bool
	wake    chan struct{} // capacity 1

	// Owned by the fetcher's goroutine.
	parts     map[partKey]*followedPartition
	due       []*followedPartition // the leader does not know their offset or epoch yet
	paused    []*followedPartition // failed, and wait for their next attempt
	throttled []*followedPartition // wait for their turn under the follower throttle
	forget    []*followedPartition // to be removed from the leader's session
	filled    []*followedPartition // got records with this response
	shorter   []*followedPartition // whose log start moved with this response
	session   fetcherSession
	// reportsDurable is set if the session reports what is on disk.
	reportsDurable bool
	failed         backoff // backoff of the connection
	req            wire.FetchRequest
	resp           wire.FetchResponse
}

// order makes a fetcher follow a partition in a role, or stop if the role is nil.
type order struct {
	p    *Partition
	role *followership
	// recheck only makes the fetcher fetch the partition now, because its log was found corrupt.
	recheck bool
}

func newFetcher(s *Set, key fetcherKey) *fetcher {
	f := &fetcher{s: s, key: key, conn: s.o.Connect(key.leader), stop: make(chan struct{}),
		wake: make(chan struct{}, 1), parts: make(map[partKey]*followedPartition)}
	f.failed.max = s.o.Replication.BackoffMax
	return f
}

func (f *fetcher) add(p *Partition, role *followership) { f.send(order{p: p, role: role}) }
func (f *fetcher) remove(p *Partition)                  { f.send(order{p: p}) }

func (f *fetcher) send(o order) {
	f.mu.Lock()
	f.inbox = append(f.inbox, o)
	f.mu.Unlock()
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// close ends the goroutine and a running fetch.
func (f *fetcher) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.stopped {
		f.stopped = true
		close(f.stop)
		f.conn.Close()
	}
}

func (f *fetcher) runFetcher() {
	timer := time.NewTimer(0)
	<-timer.C
	defer timer.Stop()
	defer func() {
		for _, fp := range f.parts {
			f.cancelRebuild(fp)
		}
	}()
	for {
		select {
		case <-f.stop:
			return
		default:
		}
		ask, wait := f.prepare()
		if ask {
			f.answered(f.conn.Fetch(&f.req, &f.resp))
			continue
		}
		timer.Reset(wait)
		select {
		case <-f.stop:
			return
		case <-f.wake:
			timer.Stop()
		case <-timer.C:
		}
	}
}

// prepare builds the next request. If there is nothing to ask now, or the connection backs
// off, it returns how long to wait instead.
func (f *fetcher) prepare() (ask bool, wait time.Duration) {
	f.applyOrders()
	rest := f.resumePaused()
	if next := f.admitThrottled(); next > 0 && (rest == 0 || next < rest) {
		rest = next
	}
	f.syncFilled()
	if f.session.count+len(f.due) > 0 && f.failed.over() {
		f.buildRequest(rest)
		return true, 0
	}
	wait = time.Hour
	if rest > 0 {
		wait = rest
	}
	if left := f.failed.left(); left > 0 {
		wait = min(wait, left)
	}
	return false, wait
}

// applyOrders applies the orders that Apply has sent.
func (f *fetcher) applyOrders() {
	f.mu.Lock()
	orders := f.inbox
	f.inbox = nil
	f.mu.Unlock()
	for _, o := range orders {
		key := partKey{id: o.p.topic.ID, number: o.p.number}
		fp := f.parts[key]
		if o.recheck {
			if fp != nil && fp.p == o.p && !fp.paused {
				f.restart(fp)
			}
			continue
		}
		if fp != nil && fp.role != o.role {
			// Another leader may have purged other tombstones, and may be intact.
			f.cancelRebuild(fp)
			fp.copiedSince, fp.repairAfterMs = nil, 0
		}
		if fp != nil && fp.p != o.p {
			f.drop(fp) // the topic's directory was created anew
			fp = nil
		}
		switch {
		case o.role == nil && fp != nil:
			f.drop(fp)
			delete(f.parts, key)
		case o.role != nil && fp == nil:
			fp = &followedPartition{p: o.p, role: o.role}
			fp.backoff.max = f.s.o.Replication.BackoffMax
			f.parts[key] = fp
			f.begin(fp)
		case o.role != nil:
			// Data from the leader in the previous role may have been dropped, and the leader does
			// not repeat it within the session.
			f.drop(fp)
			fp.role = o.role
			f.begin(fp)
		}
	}
}

// begin fetches the partition from the end of its log.
func (f *fetcher) begin(fp *followedPartition) {
	fp.backoff.reset()
	fp.caughtUp = false
	f.locate(fp)
}

// locate finds the end of the log. On an error the partition rests.
func (f *fetcher) locate(fp *followedPartition) {
	end, epoch, err := fp.log().BeginFollowing(fp.role.epoch)
	if err != nil {
		f.failPart(fp, fp.p.report(err))
		return
	}
	fp.offset, fp.lastEpoch, fp.located = end, epoch, true
	f.noteFilled(fp)     // what was recovered may not be on disk
	fp.p.HighWatermark() // so that it is known from now on
	f.makeDue(fp)
}

// answered ends a round: the response is in f.resp, unless there is an error.
func (f *fetcher) answered(err error) {
	if err == nil && f.resp.ErrorCode != wire.None {
		err = f.resp.ErrorCode
	}
	if err != nil {
		f.session.reset()
		f.dueAgain()
		if err == wire.FetchSessionIdNotFound || err == wire.InvalidFetchSessionEpoch {
			return // the next request opens a new one
		}
		f.failed.fail()
		f.log(err)
		return
	}
	f.failed.reset()
	f.session.answered(&f.resp)
	f.handle()
	f.saveStarts()
	f.syncFilled()
}

// log reports an unreachable leader, once until it is reachable again.
func (f *fetcher) log(err error) {
	select {
	case <-f.stop:
		return
	default:
	}
	if f.failed.times == 1 {
		f.s.log.Warn("Fetching from a leader failed and is tried again", "broker", f.key.leader, "err", err)
	}
}

// handle processes the response, partition by partition.
func (f *fetcher) handle() {
	for i := range f.resp.Responses {
		t := &f.resp.Responses[i]
		for j := range t.Partitions {
			d := &t.Partitions[j]
			fp := f.parts[partKey{id: t.TopicId, number: d.PartitionIndex}]
			if fp != nil && fp.inSession && fp.p.follow.Load() == fp.role {
				f.handlePart(fp, d)
			}
		}
	}
}
