package group

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// fakeShares simulates all share coordinators.
type fakeShares struct {
	mu sync.Mutex
	// states holds the share partitions by group, topic and partition number.
	states map[string]*fakeShare
	// ended holds the epochs of deleted share partitions. Reinitializing one requires a higher epoch.
	ended map[string]int32
	// initCalls counts the Initialize requests.
	initCalls int
	// failWith, if set, is the error returned for every request.
	failWith wire.ErrorCode
}

// maxInitCalls exceeds the number of Initialize requests that any test should send.
const maxInitCalls = 10_000

type fakeShare struct {
	epoch int32
	start int64
}

func newFakeShares() *fakeShares {
	return &fakeShares{states: map[string]*fakeShare{}, ended: map[string]int32{}}
}

func shareKey(group string, topic wire.UUID, partition int32) string {
	return fmt.Sprint(group, ":", topic[15], ":", partition)
}

// Initialize implements ShareStates.
func (f *fakeShares) Initialize(q *wire.InitializeShareGroupStateRequest) *wire.InitializeShareGroupStateResponse {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.initCalls++
	r := &wire.InitializeShareGroupStateResponse{}
	for _, t := range q.Topics {
		row := wire.InitializeShareGroupStateResponseInitializeStateResult{TopicId: t.TopicId}
		for _, p := range t.Partitions {
			key, code := shareKey(q.GroupId, t.TopicId, p.Partition), f.failWith
			old := f.states[key]
			switch {
			case code != wire.None:
			case f.initCalls > maxInitCalls: // a retry loop without backoff would stop the simulated clock
				code = wire.CoordinatorNotAvailable
			case old != nil && old.epoch > p.StateEpoch, old == nil && f.ended[key] >= p.StateEpoch:
				code = wire.FencedStateEpoch
			case old == nil || old.epoch < p.StateEpoch:
				f.states[key] = &fakeShare{p.StateEpoch, p.StartOffset}
			}
			row.Partitions = append(row.Partitions, wire.InitializeShareGroupStateResponsePartitionResult{Partition: p.Partition, ErrorCode: code})
		}
		r.Results = append(r.Results, row)
	}
	return r
}

// Delete implements ShareStates.
func (f *fakeShares) Delete(q *wire.DeleteShareGroupStateRequest) *wire.DeleteShareGroupStateResponse {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := &wire.DeleteShareGroupStateResponse{}
	for _, t := range q.Topics {
		row := wire.DeleteShareGroupStateResponseDeleteStateResult{TopicId: t.TopicId}
		for _, p := range t.Partitions {
			if key := shareKey(q.GroupId, t.TopicId, p.Partition); f.failWith == wire.None && f.states[key] != nil {
				f.ended[key] = f.states[key].epoch
				delete(f.states, key)
			}
			row.Partitions = append(row.Partitions, wire.DeleteShareGroupStateResponsePartitionResult{Partition: p.Partition, ErrorCode: f.failWith})
		}
		r.Results = append(r.Results, row)
	}
	return r
}

// ReadSummary implements ShareStates.
func (f *fakeShares) ReadSummary(q *wire.ReadShareGroupStateSummaryRequest) *wire.ReadShareGroupStateSummaryResponse {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := &wire.ReadShareGroupStateSummaryResponse{}
	for _, t := range q.Topics {
		row := wire.ReadShareGroupStateSummaryResponseReadStateSummaryResult{TopicId: t.TopicId}
		for _, p := range t.Partitions {
			out := wire.ReadShareGroupStateSummaryResponsePartitionResult{
				Partition: p.Partition, ErrorCode: f.failWith, StartOffset: -1, DeliveryCompleteCount: -1,
			}
			key := shareKey(q.GroupId, t.TopicId, p.Partition)
			if s := f.states[key]; s != nil && f.failWith == wire.None {
				out.StateEpoch, out.StartOffset, out.DeliveryCompleteCount = s.epoch, s.start, 0
			} else if f.failWith == wire.None {
				out.StateEpoch = f.ended[key]
			}
			row.Partitions = append(row.Partitions, out)
		}
		r.Results = append(r.Results, row)
	}
	return r
}

func (f *fakeShares) fail(code wire.ErrorCode) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failWith = code
}

// starts formats the start offsets of a group as topic:partition@offset, as in "1:0@-1".
func (f *fakeShares) starts(group string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var list []string
	for _, key := range slices.Sorted(maps.Keys(f.states)) {
		if rest, ok := strings.CutPrefix(key, group+":"); ok {
			list = append(list, fmt.Sprint(rest, "@", f.states[key].start))
		}
	}
	return strings.Join(list, " ")
}

// shareMember is a share group member that behaves like Kafka's Java share consumer.
type shareMember struct {
	w          *testEnv
	group, id  string
	topics     []string
	epoch      int32
	owned      map[wire.UUID][]int32
	intervalMs int32
	full       bool // the next heartbeat is a full request
}

func (w *testEnv) newShareMember(group, id string, topics ...string) *shareMember {
	return &shareMember{w: w, group: group, id: id, topics: topics, owned: map[wire.UUID][]int32{}}
}

func (s *shareMember) request() *wire.ShareGroupHeartbeatRequest {
	req := &wire.ShareGroupHeartbeatRequest{GroupId: s.group, MemberId: s.id, MemberEpoch: s.epoch}
	if s.epoch == joinEpoch || s.full {
		req.SubscribedTopicNames = s.topics
	}
	return req
}

func (s *shareMember) send(req *wire.ShareGroupHeartbeatRequest) *call[*wire.ShareGroupHeartbeatResponse] {
	return begin(s.w, "heartbeat of "+s.id, func() *wire.ShareGroupHeartbeatResponse {
		return s.w.c.ShareGroupHeartbeat(Client{ID: "client", Host: "127.0.0.1"}, req)
	})
}

// follow applies a heartbeat response.
func (s *shareMember) follow(resp *wire.ShareGroupHeartbeatResponse) wire.ErrorCode {
	switch resp.ErrorCode {
	case wire.None:
		s.epoch, s.intervalMs = resp.MemberEpoch, resp.HeartbeatIntervalMs
		if resp.Assignment != nil {
			clear(s.owned)
			for _, topic := range resp.Assignment.TopicPartitions {
				s.owned[topic.TopicId] = topic.Partitions
			}
		}
	case wire.FencedMemberEpoch, wire.UnknownMemberId:
		s.epoch = joinEpoch
		clear(s.owned)
	}
	return resp.ErrorCode
}

func (s *shareMember) heartbeat() wire.ErrorCode {
	s.w.t.Helper()
	req := s.request()
	s.full = false
	return s.follow(s.send(req).result())
}

func (s *shareMember) leave() wire.ErrorCode {
	s.w.t.Helper()
	return s.send(&wire.ShareGroupHeartbeatRequest{GroupId: s.group, MemberId: s.id, MemberEpoch: leaveEpoch}).result().ErrorCode
}

// has formats the member's partitions, as in "t:0,1 u:3".
func (s *shareMember) has() string {
	return (&consumer{w: s.w, owned: s.owned}).has()
}

// hundredRecords is a ListOffsets stub that reports the offsets 0 to 100 for every partition.
func hundredRecords(q *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	return listLogEnds(q, 0, 100)
}

func listLogEnds(q *wire.ListOffsetsRequest, start, end int64) *wire.ListOffsetsResponse {
	offsets := map[int64]int64{earliestTimestamp: start, latestTimestamp: end}
	r := &wire.ListOffsetsResponse{}
	for _, t := range q.Topics {
		row := wire.ListOffsetsResponseListOffsetsTopicResponse{Name: t.Name}
		for _, p := range t.Partitions {
			row.Partitions = append(row.Partitions, wire.ListOffsetsResponseListOffsetsPartitionResponse{
				PartitionIndex: p.PartitionIndex, Offset: offsets[p.Timestamp],
			})
		}
		r.Topics = append(r.Topics, row)
	}
	return r
}
