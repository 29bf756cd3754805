package group

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRejectedStreamsHeartbeatsStoreNothing(t *testing.T) {
	type request = wire.StreamsGroupHeartbeatRequest
	for want, change := range map[string]func(r *request){
		"INVALID_REQUEST Regular expressions": func(r *request) { r.Topology.Subtopologies[0].SourceTopicRegex = []string{"t.*"} },
		"INVALID_REQUEST The client tags have": func(r *request) {
			r.ClientTags = []wire.StreamsGroupHeartbeatRequestKeyValue{{Key: "k", Value: strings.Repeat("v", maxClientTagBytes)}}
		},
		"INVALID_REQUEST The host of UserEndpoint": func(r *request) {
			r.UserEndpoint = &wire.StreamsGroupHeartbeatRequestEndpoint{Host: strings.Repeat("h", maxEndpointHost+1)}
		},
		"INVALID_REQUEST Client tag k is set twice": func(r *request) {
			r.ClientTags = []wire.StreamsGroupHeartbeatRequestKeyValue{{Key: "k"}, {Key: "j"}, {Key: "k"}}
		},
		"INVALID_REQUEST The request has 200001 task offsets": func(r *request) { r.TaskOffsets = make([]taskOffset, topology.MaxPartitions+1) },
		"STREAMS_INVALID_TOPOLOGY The topology has 1001 subtopologies": func(r *request) {
			r.Topology.Subtopologies = make([]requestSubtopology, topology.MaxSubtopologies+1)
		},
		"UNKNOWN_MEMBER_ID Group g has no member a": func(r *request) { r.MemberEpoch, r.Topology = 3, nil },
	} {
		withEnv(t, nil, func(w *testEnv) {
			m := w.newStreamsMember("a")
			req := m.request()
			change(req)
			resp := m.send(req)
			if resp.ErrorMessage == nil {
				t.Errorf("got %s without a message, want %s", resp.ErrorCode.Name(), want)
			} else if got := resp.ErrorCode.Name() + " " + *resp.ErrorMessage; !strings.HasPrefix(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
			if end := w.log.End(); end > 0 {
				t.Errorf("%s: %d records were written, want none", want, end)
			}
		})
	}
}

func TestStreamsGroupMaxSize(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.setStreams(func(c *StreamsGroupConfig) { c.MaxSize = 1 })
		a := w.newStreamsMember("a")
		wantCode(t, "first member", a.heartbeat(), wire.None)
		wantCode(t, "second member", w.newStreamsMember("b").heartbeat(), wire.GroupMaxSizeReached)
		a.epoch, a.active = joinEpoch, nil
		wantCode(t, "rejoin", a.heartbeat(), wire.None)
	})
}

// An empty group changes between the classic and the streams protocol and keeps its offsets. Other groups keep their type.
func TestStreamsGroupConversion(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		classic, m := w.stableGroup("g", 1)[0], w.newStreamsMember("a")
		wantCode(t, "classic commit", classic.commit("t", 0, 7), wire.None)
		wantCode(t, "streams join of a classic group", m.heartbeat(), wire.GroupIdNotFound)
		wantCode(t, "classic leave", classic.leave(), wire.None)
		wantCode(t, "streams join of an empty classic group", m.heartbeat(), wire.None)
		wantCode(t, "classic join", w.newClient("g", "c").join().result().ErrorCode, wire.InconsistentGroupProtocol)
		wantCode(t, "consumer join", w.newConsumer("g", "c", "t").heartbeat(), wire.GroupIdNotFound)
		wantCode(t, "share join", w.newShareMember("g", "c", "t").heartbeat(), wire.GroupIdNotFound)
		w.restart()
		if got := w.committed("g", "t", 0); got != 7 || w.describeStreams().GroupState != "Stable" {
			t.Errorf("as a streams group: offset %d, %+v", got, w.describeStreams())
		}
		wantCode(t, "streams leave", m.leave(leaveEpoch), wire.None)
		w.stableGroup("g", 1)
		w.restart()
		expectEqual(t, "offset as a classic group again", w.committed("g", "t", 0), 7)
		wantCode(w.t, "describing it as a streams group", w.describeStreams().ErrorCode, wire.GroupIdNotFound)
		expectEqual(t, "state as a classic group again", w.state("g"), "Stable")
	})
}

// Releases without streams groups ignored their records, and may have used the ID for another group since.
func TestLaterGroupReplacesIgnoredStreamsGroup(t *testing.T) {
	var records []shard.Record
	withEnv(t, nil, func(w *testEnv) {
		w.newStreamsMember("a").heartbeat()
		records = slices.Concat(w.log.Batches()...)
	})
	for _, later := range []shard.Record{groupMetadataRecord("g", &wire.GroupMetadataValue{}), epochRecord("g", 1, 0)} {
		s := replayed(t, append(slices.Clone(records), later)...)
		if s.streamsGroup("g", false) != nil {
			t.Errorf("the streams group remains after the record %q", later.Key)
		}
		if s.group("g") == nil {
			t.Errorf("there is no group after the record %q", later.Key)
		}
		if len(s.topics) > 0 {
			t.Errorf("the topics %v remain after the record %q", s.topics, later.Key)
		}
	}
}

func TestStreamsGroupOffsetsExpireOnlyWhenItIsEmpty(t *testing.T) {
	withEnv(t, func(o *Options) {
		o.Config.OffsetsRetentionMs, o.Config.OffsetsRetentionCheckIntervalMs = 10_000, 1_000
	}, func(w *testEnv) {
		m := w.newStreamsMember("a")
		m.heartbeat()
		for _, topic := range []string{"t", "u"} {
			req := commitOf("g", topic, 0, 7)
			req.MemberId, req.GenerationIdOrMemberEpoch = m.id, m.epoch
			wantCode(t, "commit", w.commitRequest(9, req).code(), wire.None)
		}
		w.advance(20 * time.Second)
		if source, other := w.committed("g", "t", 0), w.committed("g", "u", 0); source != 7 || other != -1 {
			t.Errorf("the offsets of the source topic and of another topic are %d and %d", source, other)
		}
		m.leave(leaveEpoch)
		w.advance(2 * time.Second)
		if machine := w.machine(); len(machine.state.groups)+len(machine.state.topics)+len(machine.streamsSessions) > 0 {
			t.Errorf("left behind: %v, %v, %v", machine.state.groups, machine.state.topics, machine.streamsSessions)
		}
	})
}

// A zombie must not commit the offsets of a transaction after its tasks have moved.
func TestTransactionalCommitOfFencedStreamsMember(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.newStreamsMember("a"), w.newStreamsMember("b")
		a.heartbeat()
		first := a.epoch
		commit := func(partition int32) wire.ErrorCode {
			req := &wire.TxnOffsetCommitRequest{GroupId: "g", ProducerId: 7, MemberId: "a", GenerationIdOrMemberEpoch: first,
				Topics: []wire.TxnOffsetCommitRequestTopic{
					{Name: "t", Partitions: []wire.TxnOffsetCommitRequestPartition{{PartitionIndex: partition}}},
				}}
			return w.c.TxnOffsetCommit(5, req, allowed).Topics[0].Partitions[0].ErrorCode
		}
		w.settleStreams(a, b)
		wantCode(t, "retained task", commit(a.active[0].Partitions[0]), wire.None)
		wantCode(t, "moved task", commit(b.active[0].Partitions[0]), wire.StaleMemberEpoch)
		w.settleStreams(b)
		wantCode(t, "expired member", commit(0), wire.UnknownMemberId)
	})
}

// A member that misses the response that promotes its standby tasks keeps its state instead of being fenced.
func TestLostPromotionIsResent(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.setStreams(func(c *StreamsGroupConfig) { c.StandbyReplicas = 1 })
		a, b := w.newStreamsMember("a"), w.newStreamsMember("b")
		w.settleStreams(a, b)
		b.leave(leaveEpoch)
		w.advance(2 * time.Second)
		a.send(a.request())
		w.restart()
		if code := a.heartbeat(); code != wire.None || a.has() != "[0_0 0_1 0_2 0_3]" {
			t.Errorf("%s, %s", code.Name(), a.has())
		}
	})
}

func TestTaskOffsetsAreDescribedAndGuideTheAssignment(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.setStreams(func(c *StreamsGroupConfig) { c.InitialRebalanceDelayMs = 3_000 })
		a, b := w.newStreamsMember("a"), w.newStreamsMember("b")
		req := a.request()
		req.TaskOffsets = []taskOffset{
			{SubtopologyId: "0", Partition: 3, Offset: 5}, {SubtopologyId: "0", Partition: 1, Offset: 6},
			{SubtopologyId: "0", Partition: 4}, {SubtopologyId: "none"},
		}
		a.epoch = a.send(req).MemberEpoch
		w.settleStreams(a, b)
		if got := fmt.Sprint(a.has(), w.describeStreams().Members[0].TaskOffsets); got != "[0_1 0_3][{0 1 6} {0 3 5}]" {
			t.Error(got)
		}
	})
}

func TestTopologyDescription(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a := w.newStreamsMember("a")
		update := func(name string) wire.ErrorCode {
			req := &wire.StreamsGroupTopologyDescriptionUpdateRequest{GroupId: "g", MemberId: "a"}
			req.TopologyDescription.Subtopologies = []wire.StreamsGroupTopologyDescriptionUpdateRequestTopologyDescriptionSubtopology{{
				Nodes: []wire.StreamsGroupTopologyDescriptionUpdateRequestTopologyDescriptionNode{
					{NodeType: sourceNode, Stores: slices.Repeat([]string{name}, 100)},
				},
			}}
			return w.c.StreamsGroupTopologyDescriptionUpdate(req).ErrorCode
		}
		check := func(when string, required bool, status int8) {
			t.Helper()
			if a.heartbeat(); a.last.TopologyDescriptionRequired != required || w.describeStreams().TopologyDescriptionStatus != status {
				t.Errorf("%s: required %t, status %d", when, a.last.TopologyDescriptionRequired, w.describeStreams().TopologyDescriptionStatus)
			}
		}
		check("disabled", false, descriptionNotStored)
		wantCode(t, "disabled", update("store"), wire.UnsupportedVersion)
		w.setStreams(func(c *StreamsGroupConfig) { c.KeepDescription = true })
		check("enabled", true, descriptionNotStored)
		wantCode(t, "enabled", update("store"), wire.None)
		check("stored", false, descriptionAvailable)
		w.restart()
		check("new coordinator", true, descriptionNotStored)
		wantCode(t, "too large", update(strings.Repeat("s", 20_000)), wire.StreamsTopologyDescriptionUpdateFailed)
		check("too large", false, descriptionNotStored)
	})
}

// TestRandomStreamsGroups changes members, settings and coordinators at random, and loses responses and appends. No task
// may have two owners, the group must stabilize, and a compacted log must replay to the same state.
func TestRandomStreamsGroups(t *testing.T) {
	for seed := range uint64(30) {
		withEnv(t, nil, func(w *testEnv) {
			rng := rand.New(rand.NewPCG(seed, 0))
			w.setStreams(func(c *StreamsGroupConfig) {
				// The members' sessions and revocations never time out, so all of their tasks count.
				c.SessionTimeoutMs, c.StandbyReplicas, c.AssignmentIntervalMs = 3_600_000, 1, 50
			})
			var members []*streamsMember
			for i := range 5 {
				m := w.newStreamsMember(fmt.Sprint("m", i))
				if m.process = fmt.Sprint("p", i%3); i%2 == 0 {
					m.instanceID, m.endpoint = new(m.id), &wire.StreamsGroupHeartbeatRequestEndpoint{Port: uint16(i)}
				}
				members = append(members, m)
			}
			for step := range 200 {
				w.randomStreamsStep(rng, members[rng.IntN(len(members))], step)
				if problem := doubleOwnership(members); problem != "" {
					t.Fatalf("seed %d, step %d: %s", seed, step, problem)
				}
			}
			w.settleStreams(members...)
			active, standby := 0, 0
			for _, m := range members {
				active, standby = active+len(taskNames(m.active)), standby+len(taskNames(m.standby))
				if m.knownEndpoints() != members[0].knownEndpoints() {
					t.Errorf("seed %d: the members know the endpoints %s and %s", seed, m.knownEndpoints(), members[0].knownEndpoints())
				}
			}
			if active != 4 || standby != 4*w.streams.Load().StandbyReplicas {
				t.Errorf("seed %d: %d active and %d standby tasks", seed, active, standby)
			}
			w.checkCompactedStreamsGroup(rng)
		})
	}
}

func (w *testEnv) randomStreamsStep(rng *rand.Rand, m *streamsMember, step int) {
	switch rng.IntN(25) {
	case 0:
		m.leave(leaveEpoch)
	case 1:
		if m.instanceID != nil && m.leave(staticLeaveEpoch) == wire.None {
			m.id, m.process = fmt.Sprint(*m.instanceID, "-", step), []string{m.process, "p1"}[rng.IntN(2)]
			m.heartbeat()
		}
		if m.instanceID != nil {
			m.process = fmt.Sprint("p", (*m.instanceID)[1]%3) // return to the original process, so that three of them remain
			m.epoch, m.active, m.standby = joinEpoch, nil, nil
			m.heartbeat()
		}
	case 2:
		w.restart()
	case 3, 4:
		m.send(m.request()) // the response is lost
	case 5:
		w.log.FailAppends(syscall.ENOSPC)
		m.heartbeat()
		w.log.FailAppends(nil)
	case 6:
		w.setStreams(func(c *StreamsGroupConfig) { c.StandbyReplicas = rng.IntN(3) })
	case 7, 8, 9:
		w.advance(60 * time.Millisecond)
	default:
		m.heartbeat()
	}
}

// checkCompactedStreamsGroup compacts random prefixes of the log and compares the replayed group with the live one.
func (w *testEnv) checkCompactedStreamsGroup(rng *rand.Rand) {
	records := slices.Concat(w.log.Batches()...)
	want := consumerSnapshot(w.machine().state.streamsGroup("g", false))
	for _, end := range []int{rng.IntN(len(records)), len(records)} {
		last := map[string]int{}
		for i, r := range records[:end] {
			last[string(r.Key)] = i
		}
		s, keepTombstones := newState(), rng.IntN(2) == 0
		for i, r := range records {
			if i >= end || (last[string(r.Key)] == i && (r.Value != nil || keepTombstones)) {
				if _, err := s.apply(int64(i), r); err != nil {
					w.t.Fatal(err)
				}
			}
		}
		c := s.streamsGroup("g", false)
		c.findOwners()
		if got := consumerSnapshot(c); !slices.Equal(got, want) {
			w.t.Fatalf("compacted up to record %d:\n%s\nwant:\n%s", end, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

func FuzzStreamsGroupHeartbeat(f *testing.F) {
	join := (&streamsMember{id: "b", topology: tableTopology(), endpoint: &wire.StreamsGroupHeartbeatRequestEndpoint{}}).request()
	f.Add(join.Append(nil, 1))
	join.GroupId, join.Topology = "h", countTopology()
	f.Add(join.Append(nil, 1))
	f.Add((&streamsMember{id: "a", epoch: 2, active: []requestTasks{{SubtopologyId: "0", Partitions: []int32{1}}}}).request().Append(nil, 1))
	f.Add((&streamsMember{id: "a", epoch: leaveEpoch, shutdown: true}).request().Append(nil, 1))
	f.Fuzz(func(t *testing.T, b []byte) {
		var req wire.StreamsGroupHeartbeatRequest
		r := wire.NewReader(b)
		if req.Decode(r, 1); r.Err() != nil {
			return
		}
		withEnv(t, nil, func(w *testEnv) {
			a := w.newStreamsMember("a")
			wantCode(t, "join", a.heartbeat(), wire.None)
			for range 2 {
				a.send(&req).Append(nil, 1)
				w.advance(2 * time.Second)
			}
			w.c.StreamsGroupDescribe(&wire.StreamsGroupDescribeRequest{GroupIds: []string{req.GroupId}}).Append(nil, 1)
		})
	})
}
