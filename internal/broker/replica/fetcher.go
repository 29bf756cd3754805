package replica

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fetcher replicates partitions from one leader broker. It uses one connection and one fetch session, with one request
// in flight.
type fetcher struct {
	set  *Set
	key  fetcherKey
	conn Leader
	stop chan struct{}

	// mu guards inbox and stopped. Commands are queued, so that Apply never waits for a fetch in flight. The fetcher can
	// therefore lag behind a role change; handlePartitions and the log's epoch fence discard what it fetched for the old role.
	mu      sync.Mutex
	inbox   []fetcherCommand
	stopped bool
	wake    chan struct{} // capacity 1

	// Owned by the fetcher's goroutine.
	parts          map[partKey]*followedPartition
	due            []*followedPartition // offset or epoch must be sent in the next request
	paused         []*followedPartition // backing off after a failure
	throttled      []*followedPartition // delayed by the follower throttle
	waiting        []waitingPartition   // see checkWaiting
	checkWaitingMs int64                // when to check them again
	forget         []*followedPartition // to be removed from the leader's session
	unsynced       []*followedPartition // appended to by the current response
	startAdvanced  []*followedPartition // log start offset advanced by the current response
	session        fetcherSession
	// reportsDurable is set if the session reports synced offsets.
	reportsDurable bool
	failed         backoff // backoff after failed requests
	req            wire.FetchRequest
	resp           wire.FetchResponse
}

// fetcherCommand instructs a fetcher to follow a partition in the given role, or to stop following it if role is nil.
type fetcherCommand struct {
	p    *Partition
	role *followerRole
	// recheck triggers an immediate fetch without changing the role. It is set when the log is found to be corrupt.
	recheck bool
}

func newFetcher(s *Set, key fetcherKey) *fetcher {
	f := &fetcher{
		set:   s,
		key:   key,
		conn:  s.opts.Connect(key.leader),
		stop:  make(chan struct{}),
		wake:  make(chan struct{}, 1),
		parts: make(map[partKey]*followedPartition),
	}
	f.failed.max = s.opts.Replication.BackoffMax
	return f
}

func (f *fetcher) follow(p *Partition, role *followerRole) { f.send(fetcherCommand{p: p, role: role}) }
func (f *fetcher) unfollow(p *Partition)                   { f.send(fetcherCommand{p: p}) }

func (f *fetcher) send(command fetcherCommand) {
	f.mu.Lock()
	f.inbox = append(f.inbox, command)
	f.mu.Unlock()
	sched.Notify(f.wake)
}

// close stops the fetcher and aborts any request in flight.
func (f *fetcher) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.stopped {
		f.stopped = true
		close(f.stop)
		f.conn.Close()
	}
}

// runFetcher fetches until the fetcher is closed.
func (f *fetcher) runFetcher() {
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	defer timer.Stop()
	defer func() {
		for _, followed := range f.parts {
			f.remove(followed)
		}
	}()

	for {
		if sched.Closed(f.stop) {
			return
		}

		send, wait := f.prepare()
		if send {
			err := f.conn.Fetch(&f.req, &f.resp)
			f.handleResponse(err)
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

// prepare builds the next request. If there is nothing to fetch or the fetcher is backing off, it returns how long to
// wait instead.
func (f *fetcher) prepare() (send bool, wait time.Duration) {
	more := f.applyCommands()
	f.checkWaiting()

	// nextWork is the time until the fetcher has other work to do, or 0 if it has none. It also limits the wait of the request.
	nextWork := f.resumePaused()
	if more {
		nextWork = time.Millisecond
	}
	if next := f.admitThrottled(); next > 0 && (nextWork == 0 || next < nextWork) {
		nextWork = next
	}
	if check := waitingCheckMs * time.Millisecond; len(f.waiting) > 0 && (nextWork == 0 || check < nextWork) {
		nextWork = check
	}

	// positionAtLogEnd may have marked logs as unsynced. They are synced now, so that the request can report their records as durable.
	f.checkDurability()
	paused := len(f.paused)
	f.syncAppended()
	if len(f.paused) > paused {
		nextWork = syncPoll
	}

	hasPartitions := f.session.count+len(f.due) > 0
	if hasPartitions && f.failed.expired() {
		f.buildRequest(nextWork)
		return true, 0
	}

	wait = time.Hour
	if nextWork > 0 {
		wait = nextWork
	}
	if left := f.failed.left(); left > 0 {
		wait = min(wait, left)
	}
	return false, wait
}

// commandsPerFetch limits the commands that are processed between two fetches. Following a partition opens its log, and the leader
// waits for this follower in the partitions that are already in the session.
const commandsPerFetch = 500

// applyCommands processes the next commands queued by Apply, and reports whether there are more.
func (f *fetcher) applyCommands() (more bool) {
	f.mu.Lock()
	commands := f.inbox
	f.inbox = nil
	more = len(commands) > commandsPerFetch
	if more {
		commands, f.inbox = commands[:commandsPerFetch], commands[commandsPerFetch:]
	}
	f.mu.Unlock()

	for _, command := range commands {
		followed := f.parts[command.p.key()]
		switch {
		case command.recheck:
			if followed != nil && followed.p == command.p && followed.queue != queuePaused {
				f.restart(followed)
			}
		case followed != nil && followed.role == command.role:
			f.restart(followed) // the metadata has changed, so a failed fetch may now succeed
		default:
			// Nothing carries over to a new role. The new leader may have purged other tombstones, and its log may be intact.
			if followed != nil {
				f.remove(followed)
			}
			if command.role != nil {
				f.add(command.p, command.role)
			}
		}
	}
	return more
}

// add starts following a partition.
func (f *fetcher) add(p *Partition, role *followerRole) {
	followed := &followedPartition{p: p, role: role, state: stateReplicating}
	followed.backoff.max = f.set.opts.Replication.BackoffMax
	f.parts[p.key()] = followed
	f.positionAtLogEnd(followed)
}

// remove stops following a partition.
func (f *fetcher) remove(followed *followedPartition) {
	f.enter(followed, stateReplicating) // releases what the state holds, such as a dispute or a replacement log
	f.drop(followed)
	delete(f.parts, followed.p.key())
}

// restart adds the partition to the session again, so that the leader includes it in a response even if nothing has changed.
func (f *fetcher) restart(followed *followedPartition) {
	f.drop(followed)
	followed.backoff.reset()
	followed.caughtUp = false
	f.positionAtLogEnd(followed)
}

// positionAtLogEnd sets the fetch position to the end of the log, and marks the partition as due. It does neither if the log is waiting
// for a rebuild or a background job. On error, the partition is paused.
func (f *fetcher) positionAtLogEnd(followed *followedPartition) {
	if followed.state == stateAwaitingRebuild || f.awaitEmptied(followed) || f.awaitRestored(followed) {
		return
	}
	end, epoch, err := followed.log().BeginFollowing(followed.role.epoch)
	if err != nil {
		f.failPart(followed, followed.p.report(err))
		return
	}

	followed.offset, followed.lastEpoch = end, epoch
	if !followed.p.admit(0) {
		f.fire(followed, eventDiskFull)
	}
	f.markUnsynced(followed)   // recovered records may not be synced yet
	followed.p.HighWatermark() // initializes the high watermark
	f.markDue(followed)
}

// handleResponse completes a fetch round trip. Unless err is set, the response is in f.resp.
func (f *fetcher) handleResponse(err error) {
	if err == nil && f.resp.ErrorCode != wire.None {
		err = f.resp.ErrorCode
	}
	if err != nil {
		// The leader's session may now differ from this one, so the next request is a full fetch.
		f.session.reset()
		f.markAllDue()
		if err == wire.FetchSessionIdNotFound || err == wire.InvalidFetchSessionEpoch {
			return // the next request opens a new session
		}

		f.failed.fail()
		f.logFailure(err)
		if f.failed.attempts == quietFailures {
			for _, followed := range f.due {
				f.stallRebuild(followed, err)
			}
		}
		return
	}

	f.failed.reset()
	f.session.update(&f.resp)
	f.handlePartitions()
	f.saveStartOffsets()
	f.syncAppended()
}

// logFailure logs the first of a series of failed fetches. It records the later ones, which cannot be just a broken connection.
func (f *fetcher) logFailure(err error) {
	if sched.Closed(f.stop) {
		return
	}
	if f.failed.attempts == 1 {
		f.set.log.Warn("Failed to fetch from leader; retrying", "broker", f.key.leader, "err", err)
	} else {
		f.set.recordFetchFailure(f.key.leader, err)
	}
}

// handlePartitions processes the response, partition by partition.
func (f *fetcher) handlePartitions() {
	for i := range f.resp.Responses {
		topic := &f.resp.Responses[i]
		for j := range topic.Partitions {
			data := &topic.Partitions[j]
			followed := f.parts[partKey{id: topic.TopicId, number: data.PartitionIndex}]
			switch {
			case followed == nil || !followed.inSession: // it is paused, throttled or no longer followed
			case followed.p.follow.Load() == followed.role:
				f.handlePart(followed, data)
			default:
				f.drop(followed) // the command for the new role may be far back in the inbox, and another fetch would confirm the old leader
			}
			data.Records = nil // the entry is reused, and must not keep alive a buffer that the connection has released
		}
	}
}
