package replica

import (
	"math"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Special session epochs of a fetch request (KIP-227).
const (
	initialSessionEpoch int32 = 0  // a full fetch that opens a session
	finalSessionEpoch   int32 = -1 // a full fetch without a session
)

// Session is a fetch session (KIP-227): the state that a client need not repeat in each request. It is owned by one
// Fetch at a time, and by the cache between fetches.
type Session struct {
	id    int32
	byID  bool  // partitions are identified by topic ID (Fetch version 13 and later)
	epoch int32 // expected in the next request
	parts map[partKey]*FetchPart
	list  partList // the partitions that are not idle
	idle  idleParts
	turns int64 // the latest FetchPart.turn
	// changes is set only for a follower's session, which belongs to one incarnation of one broker.
	changes     *changeQueue
	replica     int32
	brokerEpoch int64

	account *memory.Account // of the consumer that created the session

	// Guarded by Sessions.mu.
	busy       bool // a fetch is in progress
	removed    bool
	counted    int // partitions that are counted in Sessions.partitions and charged to account
	createdMs  int64
	lastUsedMs int64
}

// nextSessionEpoch returns the next session epoch, which wraps around from 2³¹-1 to 1.
func nextSessionEpoch(epoch int32) int32 {
	if epoch < 0 {
		return finalSessionEpoch
	}
	if epoch == math.MaxInt32 {
		return 1
	}
	return epoch + 1
}

// size returns the number of partitions in the session.
func (s *Session) size() int { return s.list.count + len(s.idle.all) }

// pushBack makes a partition the last to be read.
func (s *Session) pushBack(part *FetchPart) {
	s.turns++
	part.turn = s.turns
	s.list.pushBack(part)
}

// put adds or updates a partition.
func (s *Session) put(img *metadata.Image, topic *wire.FetchRequestFetchTopic, requested *wire.FetchRequestFetchPartition) {
	if part := s.parts[partKey{id: topic.TopicId, name: topic.Topic, number: requested.Partition}]; part != nil {
		part.unpark()
		part.update(requested)
		if s.changes != nil {
			s.changes.requeue(part.changeEntry)
		}
		return
	}

	part := &FetchPart{
		Name:          cloneName(img, topic.Topic),
		ID:            topic.TopicId,
		Number:        requested.Partition,
		sentWatermark: unknownOffset,
		sentLogStart:  unknownOffset,
	}
	part.update(requested)
	s.parts[part.key()] = part
	s.pushBack(part)
	if s.changes != nil {
		part.changeEntry = &changeEntry{changes: s.changes, part: part}
		s.changes.requeue(part.changeEntry)
	}
}

// cloneName returns a copy of name that does not alias the request buffer.
func cloneName(img *metadata.Image, name string) string {
	if t := img.TopicByName(name); t != nil {
		return t.Name
	}
	return strings.Clone(name)
}

// forget removes the partitions listed in the request's forgotten topics.
func (s *Session) forget(t *wire.FetchRequestForgottenTopic) {
	for _, number := range t.Partitions {
		key := partKey{id: t.TopicId, name: t.Topic, number: number}
		if part := s.parts[key]; part != nil {
			s.unlink(part)
			delete(s.parts, key)
			if part.changeEntry != nil {
				part.changeEntry.drop()
			}
		}
	}
}

// end removes a session from the lists of its partitions.
func (s *Session) end() {
	if s.changes == nil {
		s.resumeAll()
		return
	}
	for part := s.list.first; part != nil; part = part.next {
		part.changeEntry.drop()
	}
}

// recordResult records the values that a response sends, and reports whether an incremental one must include the partition.
func (s *Session) recordResult(result *FetchResult) bool {
	part := result.Part
	if result.Err != nil {
		part.sentWatermark = unknownOffset // forces the offsets to be resent after the error
		return true
	}

	changed := part.sentWatermark != result.HighWatermark || part.sentLogStart != result.LogStart
	part.sentWatermark, part.sentLogStart = result.HighWatermark, result.LogStart
	return changed || result.Bytes > 0 || result.Diverging || result.Preferred != noReplica
}
