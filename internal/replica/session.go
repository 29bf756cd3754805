package replica

import (
	"strings"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// Special session epochs of a fetch request (KIP-227).
const (
	initialSessionEpoch int32 = 0  // a full fetch that opens a session
	finalSessionEpoch   int32 = -1 // a full fetch without a session
)

// Session is the state that a consumer or follower need not repeat in each fetch. It belongs
// to one Fetch at a time; between fetches only the cache uses it.
type Session struct {
	id    int32
	byID  bool  // partitions are named by topic id (Fetch 13 and later)
	epoch int32 // the next fetch must carry it
	parts map[partKey]*FetchPart
	list  partList
	// feed is set for a follower's session, which belongs to one process of one broker.
	feed        *feed
	replica     int32
	brokerEpoch int64

	// Guarded by Sessions.mu.
	busy       bool // a fetch is being answered
	removed    bool
	counted    int // its share of Sessions.partitions
	createdMs  int64
	lastUsedMs int64
}

// nextSessionEpoch counts from 1 to 2³¹-1 and starts again.
func nextSessionEpoch(epoch int32) int32 {
	if epoch < 0 {
		return finalSessionEpoch
	}
	if epoch == 1<<31-1 {
		return 1
	}
	return epoch + 1
}

// put adds or updates a partition.
func (s *Session) put(img *metadata.Image, t *wire.FetchRequestFetchTopic, p *wire.FetchRequestFetchPartition) {
	if fp := s.parts[partKey{id: t.TopicId, name: t.Topic, number: p.Partition}]; fp != nil {
		fp.update(p)
		if s.feed != nil {
			s.feed.requeue(fp.feedEntry)
		}
		return
	}
	fp := &FetchPart{Name: lastingName(img, t.Topic), ID: t.TopicId, Number: p.Partition,
		sentWatermark: unknownOffset, sentLogStart: unknownOffset}
	fp.update(p)
	s.parts[fp.key()] = fp
	s.list.pushBack(fp)
	if s.feed != nil {
		fp.feedEntry = &feedEntry{feed: s.feed, part: fp}
		s.feed.requeue(fp.feedEntry)
	}
}

// lastingName returns a topic name that does not alias the request.
func lastingName(img *metadata.Image, name string) string {
	if t := img.TopicByName(name); t != nil {
		return t.Name
	}
	return strings.Clone(name)
}

// forget removes partitions that the client no longer wants.
func (s *Session) forget(t *wire.FetchRequestForgottenTopic) {
	for _, number := range t.Partitions {
		key := partKey{id: t.TopicId, name: t.Topic, number: number}
		if fp := s.parts[key]; fp != nil {
			s.list.remove(fp)
			delete(s.parts, key)
			if fp.feedEntry != nil {
				fp.feedEntry.drop()
			}
		}
	}
}

// end removes a follower's session from the lists of its partitions.
func (s *Session) end() {
	if s.feed == nil {
		return
	}
	for fp := s.list.first; fp != nil; fp = fp.next {
		fp.feedEntry.drop()
	}
}

// report reports whether an incremental response has to contain the partition, and then
// records what the client gets. Partitions with records move to the end, so that with a small
// limit all of them have their turn.
func (s *Session) report(r *FetchResult) bool {
	fp := r.Part
	if r.Err != nil {
		fp.sentWatermark = unknownOffset // the state is sent again after the error
		return true
	}
	changed := fp.sentWatermark != r.HighWatermark || fp.sentLogStart != r.LogStart
	fp.sentWatermark, fp.sentLogStart = r.HighWatermark, r.LogStart
	if r.Bytes > 0 && s.feed == nil {
		s.list.remove(fp)
		s.list.pushBack(fp)
	}
	return changed || r.Bytes > 0 || r.Diverging || r.Preferred != noReplica
}
