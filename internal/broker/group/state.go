package group

import "github.com/brolga-io/brolga/internal/model/wire"

// state is the replicated state of one partition. Operations change it only through records. The soft state in a
// streamsTopology is an exception.
type state struct {
	groups map[string]*groupState
	// offsets counts the committed offsets of all groups.
	offsets int
	// topics maps each topic to the consumer, share and streams groups that subscribe to it.
	topics topicIndex
	// transactions maps the producer ID of each open transaction to the groups in which it has pending offsets.
	transactions map[int64]map[string]struct{}
}

func newState() *state {
	return &state{groups: map[string]*groupState{}, topics: topicIndex{}, transactions: map[int64]map[string]struct{}{}}
}

// groupState is the replicated state of one group.
type groupState struct {
	// exists is false if the group has only pending offsets, or if it was deleted but offsets remain, which brolga's own records cause only
	// briefly, while a classic group changes its type. Such offsets are not visible.
	exists bool
	// meta is the last GroupMetadata record of a classic group, nil for a group that only commits
	// offsets (a "simple" group).
	meta *wire.GroupMetadataValue
	// consumer is set for a consumer, share or streams group, in which case meta is nil.
	consumer *consumerState
	offsets  offsets
	pending  pendingOffsets
}

// offsets are the committed offsets of one group, by topic and partition. The values are pointers because a map has room for at
// least eight, and many topics have one partition.
type offsets map[string]map[int32]*committedOffset

// committedOffset is one committed offset.
type committedOffset struct {
	offset      int64
	leaderEpoch int32 // -1 if the client sent none
	metadata    string
	commitMs    int64
	expireMs    int64 // noExpiry unless the client sent a retention time
	topicID     wire.UUID
	stamp       wire.MirrorStamp // zero unless a mirror has copied the offset
}

// noExpiry is the expire timestamp of an offset that expires with its group.
const noExpiry = -1

// group returns the group, or nil if it does not exist.
func (s *state) group(id string) *groupState {
	if stored := s.groups[id]; stored != nil && stored.exists {
		return stored
	}
	return nil
}

// find returns the offset committed for a partition.
func (o offsets) find(topic string, partition int32) (committedOffset, bool) {
	if c := o[topic][partition]; c != nil {
		return *c, true
	}
	return committedOffset{}, false
}
