package replica

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// sessionEvictionMs is the idle time after which a session can be evicted, and the age after which a larger session can
// evict it (Kafka's min.incremental.fetch.session.eviction.ms).
const sessionEvictionMs = 120_000

// maxCachedPartitions limits the total number of partitions in consumer sessions, which corresponds to about 100 MiB.
// Additional consumers fetch without a session.
const maxCachedPartitions = 250_000

// sessionPartBytes is the memory of one partition in a session, including its entry in a response.
const sessionPartBytes = 1024

// cacheable reports whether the topics of a request may be stored in a session. Names longer than any valid topic name
// are not cached.
func cacheable(req *wire.FetchRequest) bool {
	const maxTopicName = 249
	return !slices.ContainsFunc(req.Topics, func(t wire.FetchRequestFetchTopic) bool { return len(t.Topic) > maxTopicName })
}

// Sessions is the cache of fetch sessions (KIP-227).
type Sessions struct {
	max    int          // max.incremental.fetch.session.cache.slots
	random func() int32 // generates session IDs

	// mu guards the fields below. Ending a session locks its partitions, so mu is acquired before Partition.mu.
	mu          sync.Mutex
	byID        map[int32]*Session
	ofFollowers int
	partitions  int // sum of the peak sizes of all consumer sessions
	// The size for which evictLocked last found nothing to evict, and when.
	rejectedSize int
	rejectedMs   int64
}

func newSessions(max int, random func() int32) *Sessions {
	return &Sessions{max: max, random: random, byID: make(map[int32]*Session)}
}

// Len returns the number of sessions.
func (c *Sessions) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.byID)
}

// continueSession looks up the session of an incremental fetch, updates it and marks it busy. A returned error is the
// top-level error code of the response.
func (c *Sessions) continueSession(img *metadata.Image, byID bool, req *wire.FetchRequest, nowMs int64) (*Session, error) {
	c.mu.Lock()
	session := c.byID[req.SessionId]
	switch {
	case session == nil || session.replica != replicaOf(req):
		c.mu.Unlock()
		return nil, wire.FetchSessionIdNotFound
	case session.busy || session.epoch != req.SessionEpoch:
		c.mu.Unlock()
		return nil, wire.InvalidFetchSessionEpoch
	case session.byID != byID:
		c.mu.Unlock()
		return nil, wire.FetchSessionTopicIdError
	case !cacheable(req):
		c.removeLocked(session)
		c.mu.Unlock()
		return nil, wire.FetchSessionIdNotFound
	}
	session.busy, session.lastUsedMs = true, nowMs
	c.mu.Unlock()

	// busy gives this fetch exclusive use of the session, so a large update does not hold the lock that all sessions share.
	session.epoch = nextSessionEpoch(session.epoch)
	for i := range req.ForgottenTopicsData {
		session.forget(&req.ForgottenTopicsData[i])
	}
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			session.put(img, t, &t.Partitions[j])
		}
	}
	return session, nil
}

// create returns a new busy session for size partitions, or nil if the cache or the user's account is full of
// sessions that may not be evicted.
func (c *Sessions) create(byID bool, size int, nowMs int64, account *memory.Account) *Session {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.consumersLocked() >= c.max || c.partitions+size > maxCachedPartitions {
		if size > maxCachedPartitions || !c.evictLocked(size, nowMs) {
			return nil
		}
	}

	for !account.Retain(int64(size) * sessionPartBytes) {
		if !c.evictLocked(0, nowMs) { // only idle sessions, because the others may belong to other users
			return nil
		}
	}

	session := &Session{
		id:         c.newIDLocked(),
		byID:       byID,
		epoch:      nextSessionEpoch(initialSessionEpoch),
		parts:      make(map[partKey]*FetchPart),
		replica:    noReplica,
		account:    account,
		counted:    size,
		busy:       true,
		createdMs:  nowMs,
		lastUsedMs: nowMs,
	}
	c.partitions += size
	c.byID[session.id] = session
	return session
}

// maxFollowerSessions limits the sessions of one follower, which needs one per fetcher.
const maxFollowerSessions = 64

// createFollower returns a new session for a follower, which other clients cannot evict. It closes the sessions of the
// follower's previous incarnations and, if the follower has too many, its least recently used one.
func (c *Sessions) createFollower(replica int32, brokerEpoch int64, delay time.Duration, nowMs int64) *Session {
	c.mu.Lock()
	defer c.mu.Unlock()

	var oldest *Session
	count := 0
	for _, session := range c.byID {
		switch {
		case session.changes == nil || session.replica != replica:
			continue
		case session.brokerEpoch < brokerEpoch:
			c.removeLocked(session)
			continue
		case !session.busy && (oldest == nil || session.lastUsedMs < oldest.lastUsedMs):
			oldest = session
		}
		count++
	}

	if count >= maxFollowerSessions && oldest != nil {
		c.removeLocked(oldest)
	}

	session := newFollowerSession(replica, brokerEpoch, delay)
	session.id = c.newIDLocked()
	session.createdMs, session.lastUsedMs = nowMs, nowMs
	c.byID[session.id] = session
	c.ofFollowers++
	return session
}

// newFollowerSession returns a follower session that is not in the cache.
func newFollowerSession(replica int32, brokerEpoch int64, delay time.Duration) *Session {
	return &Session{
		byID:        true,
		epoch:       nextSessionEpoch(initialSessionEpoch),
		parts:       make(map[partKey]*FetchPart),
		changes:     newChangeQueue(delay),
		replica:     replica,
		brokerEpoch: brokerEpoch,
		busy:        true,
	}
}

// consumersLocked returns the number of sessions that do not belong to followers.
func (c *Sessions) consumersLocked() int { return len(c.byID) - c.ofFollowers }

func (c *Sessions) newIDLocked() int32 {
	for {
		if id := c.random() & math.MaxInt32; id != 0 && c.byID[id] == nil {
			return id
		}
	}
}

// evictLocked evicts one session to make space for a new one with size partitions, and reports whether it did. It picks
// the least recently used session if that has been idle for sessionEvictionMs. Otherwise it picks the smallest session
// older than sessionEvictionMs, if that is smaller than the new one.
func (c *Sessions) evictLocked(size int, nowMs int64) bool {
	// While the cache is full, every fetch of the remaining consumers gets here, and the search would limit the broker's fetch rate.
	if size <= c.rejectedSize && nowMs == c.rejectedMs {
		return false
	}

	var oldest, smallest *Session
	for _, session := range c.byID {
		if session.busy || session.changes != nil {
			continue
		}
		if oldest == nil || session.lastUsedMs < oldest.lastUsedMs {
			oldest = session
		}
		if nowMs-session.createdMs > sessionEvictionMs && (smallest == nil || session.size() < smallest.size()) {
			smallest = session
		}
	}

	switch {
	case oldest != nil && nowMs-oldest.lastUsedMs > sessionEvictionMs:
		c.removeLocked(oldest)
	case smallest != nil && smallest.size() < size:
		c.removeLocked(smallest)
	default:
		c.rejectedSize, c.rejectedMs = size, nowMs
		return false
	}
	return true
}

// close removes a session at the client's request.
func (c *Sessions) close(id int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if session := c.byID[id]; session != nil {
		c.removeLocked(session)
	}
}

func (c *Sessions) removeLocked(session *Session) {
	session.removed = true
	delete(c.byID, session.id)
	session.account.Release(int64(session.counted) * sessionPartBytes)
	c.partitions -= session.counted
	session.counted = 0
	if session.changes != nil {
		c.ofFollowers--
	}

	// The fetch that owns a busy session is still using its lists, so finish ends it.
	if !session.busy {
		session.end()
	}
}

// followers calls fn for the followers' sessions.
func (c *Sessions) followers(fn func(*Session)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, session := range c.byID {
		if session.changes != nil {
			fn(session)
		}
	}
}

// finish returns a session to the cache after a fetch. An empty session is closed.
func (c *Sessions) finish(session *Session, nowMs int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	session.busy, session.lastUsedMs = false, nowMs
	growth := session.size() - session.counted // only the peak counts, because Go maps do not shrink

	switch {
	case session.removed || c.byID[session.id] != session:
		session.end() // it was removed during the fetch, or was never cached
	case session.size() == 0:
		c.removeLocked(session)
	case session.changes != nil || growth <= 0: // there is nothing to charge; the sessions of followers are not counted
	case c.partitions+growth > maxCachedPartitions || !session.account.Retain(int64(growth)*sessionPartBytes):
		c.removeLocked(session)
	default:
		c.partitions += growth
		session.counted += growth
	}
}
