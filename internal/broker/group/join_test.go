package group

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestJoinTakesTwoStepsFromVersion4(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c := w.newClient("g", "app")
		first := c.join().result()
		wantCode(t, "join", first.ErrorCode, wire.MemberIdRequired)
		if !regexp.MustCompile(`^app-[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`).MatchString(first.MemberId) {
			t.Fatalf("member id %q", first.MemberId)
		}
		if w.log.End() != 0 {
			t.Fatal("an id that was handed out is in the log")
		}
		c.memberID = first.MemberId
		resp := c.applyJoinResponse(c.join().result())
		if resp.MemberId != first.MemberId {
			t.Fatalf("the member ID is %q, want %q", resp.MemberId, first.MemberId)
		}
		if resp.Leader != first.MemberId {
			t.Fatalf("the leader is %q, want %q", resp.Leader, first.MemberId)
		}
		if resp.GenerationId != 1 {
			t.Fatalf("the generation is %d, want 1", resp.GenerationId)
		}
		if *resp.ProtocolType != "consumer" {
			t.Fatalf("the protocol type is %q, want consumer", *resp.ProtocolType)
		}
		if *resp.ProtocolName != "range" {
			t.Fatalf("the protocol is %q, want range", *resp.ProtocolName)
		}
		if resp.SkipAssignment {
			t.Fatal("the leader was told to skip the assignment")
		}
		if len(resp.Members) != 1 || !bytes.Equal(resp.Members[0].Metadata, subscription("t")) {
			t.Fatalf("the leader sees %+v", resp.Members)
		}
	})
}

func TestJoinTakesOneStepBeforeVersion4(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c := w.newClient("g", "old")
		c.version = 3
		if resp := c.applyJoinResponse(c.join().result()); !strings.HasPrefix(resp.MemberId, "old-") {
			t.Fatalf("member id %q", resp.MemberId)
		}
	})
}

func TestPendingMemberExpires(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c := w.newClient("g", "c")
		c.memberID = c.join().result().MemberId
		w.advance(10 * time.Second)
		wantCode(t, "late join", c.join().result().ErrorCode, wire.UnknownMemberId)
		if len(w.machine().groups) != 0 || w.machine().pendingJoins != 0 {
			t.Fatal("the group still exists")
		}
	})
}

func TestPendingMemberDelaysJoinPhase(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		old := w.stableGroup("g", 1)[0]
		late := w.newClient("g", "late")
		late.memberID = late.join().result().MemberId
		rejoin := old.join()
		rejoin.waiting()
		w.advance(10 * time.Second)
		if resp := old.applyJoinResponse(rejoin.result()); resp.GenerationId != 2 || len(resp.Members) != 1 {
			t.Fatalf("rejoined as %+v", resp)
		}
	})
}

func TestJoinErrors(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(c *client)
		want   wire.ErrorCode
	}{
		{"no group id", func(c *client) { c.group = "" }, wire.InvalidGroupId},
		{"session too short", func(c *client) { c.sessionMs = 5_999 }, wire.InvalidSessionTimeout},
		{"session too long", func(c *client) { c.sessionMs = 1_800_001 }, wire.InvalidSessionTimeout},
		{"negative rebalance timeout", func(c *client) { c.rebalance = -1 }, wire.InvalidRequest},
		{"no protocols", func(c *client) { c.protocols = nil }, wire.InconsistentGroupProtocol},
		{"10,000 protocols", func(c *client) {
			for i := range 10_000 {
				c.protocols = append(c.protocols, wire.JoinGroupRequestProtocol{Name: fmt.Sprint(i)})
			}
		}, wire.InconsistentGroupProtocol},
		{"no protocol type", func(c *client) { c.kind = "" }, wire.InconsistentGroupProtocol},
		{"unknown member ID", func(c *client) { c.memberID = "x" }, wire.UnknownMemberId},
		{"unknown instance ID", func(c *client) { c.memberID = "x"; c.static("i") }, wire.UnknownMemberId},
		{"metadata that no record can hold", func(c *client) { c.protocols[0].Metadata = make([]byte, 1<<20) }, wire.InvalidRequest},
		{"50 MB of metadata", func(c *client) { c.protocols[0].Metadata = make([]byte, 50<<20) }, wire.InvalidRequest},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withEnv(t, nil, func(w *testEnv) {
				c := w.newClient("g", "c")
				tt.change(c)
				resp := c.join().result()
				if c.memberID == "" && resp.ErrorCode == wire.MemberIdRequired {
					c.memberID = resp.MemberId
					resp = c.join().result()
				}
				wantCode(t, "join", resp.ErrorCode, tt.want)
				if resp.MemberId != c.memberID && resp.MemberId != "" {
					t.Errorf("member ID %q in the error response", resp.MemberId)
				}
				if w.log.End() != 0 {
					t.Error("something was recorded")
				}
				// The next member is not affected.
				next := w.newClient("g", "next")
				next.applyJoinResponse(next.enter().result())
			})
		})
	}
}

func TestVersion0HasTheSessionTimeoutForRebalances(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c := w.newClient("g", "c")
		c.version, c.rebalance = 0, -1
		c.applyJoinResponse(c.join().result())
		if got := w.machine().groups["g"].rebalanceTimeoutMs(); got != int64(c.sessionMs) {
			t.Fatalf("rebalance timeout %d", got)
		}
	})
}

func TestGroupMustAgreeOnAProtocol(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.stableGroup("g", 1)
		other := w.newClient("g", "connect")
		other.kind = "connect"
		wantCode(t, "other type", other.join().result().ErrorCode, wire.InconsistentGroupProtocol)
		sticky := w.newClient("g", "sticky")
		sticky.protocols[0].Name = "sticky"
		wantCode(t, "other protocol", sticky.join().result().ErrorCode, wire.InconsistentGroupProtocol)
	})
}

func TestMembersVoteForTheProtocol(t *testing.T) {
	prefers := func(names ...string) (list []wire.JoinGroupRequestProtocol) {
		for _, name := range names {
			list = append(list, wire.JoinGroupRequestProtocol{Name: name, Metadata: []byte(name)})
		}
		return list
	}
	withEnv(t, func(o *Options) { o.Config.InitialRebalanceDelayMs = 1000 }, func(w *testEnv) {
		var joins []*call[*wire.JoinGroupResponse]
		var clients []*client
		for i, p := range [][]wire.JoinGroupRequestProtocol{
			prefers("only-mine", "range", "sticky"), prefers("sticky", "range"), prefers("sticky", "range", "sticky"),
		} {
			c := w.newClient("g", fmt.Sprint("c", i))
			c.protocols = p
			clients, joins = append(clients, c), append(joins, c.enter())
		}
		w.advance(10 * time.Second)
		for i, j := range joins {
			resp := clients[i].applyJoinResponse(j.result())
			if *resp.ProtocolName != "sticky" {
				t.Errorf("member %d got %q", i, *resp.ProtocolName)
			}
			if resp.MemberId == resp.Leader && len(resp.Members) != len(joins) {
				t.Errorf("the leader got %d members, want %d", len(resp.Members), len(joins))
			}
			for _, m := range resp.Members {
				if string(m.Metadata) != "sticky" {
					t.Errorf("the leader sees metadata %q", m.Metadata)
				}
			}
		}
	})
}

// The first rebalance waits for the initial delay. The delay starts again whenever a member
// joins, up to the rebalance timeout.
func TestInitialRebalanceDelay(t *testing.T) {
	withEnv(t, func(o *Options) { o.Config.InitialRebalanceDelayMs = 3_000 }, func(w *testEnv) {
		a, b := w.newClient("g", "a"), w.newClient("g", "b")
		ja := a.enter()
		w.advance(2 * time.Second)
		jb := b.enter()
		w.advance(2 * time.Second)
		ja.waiting()
		jb.waiting()
		w.advance(2 * time.Second)
		ra, rb := a.applyJoinResponse(ja.result()), b.applyJoinResponse(jb.result())
		if ra.GenerationId != 1 || rb.GenerationId != 1 {
			t.Fatalf("joined the generations %d and %d, want 1 for both", ra.GenerationId, rb.GenerationId)
		}
		if ra.Leader != a.memberID {
			t.Fatalf("the leader is %q, want %q", ra.Leader, a.memberID)
		}
		if len(ra.Members) != 2 {
			t.Fatalf("the leader sees %d members, want 2", len(ra.Members))
		}
		if len(rb.Members) != 0 {
			t.Fatalf("the follower sees %d members, want 0", len(rb.Members))
		}
	})
}

func TestRedriveLockDoesNotWaitForMoreMembers(t *testing.T) {
	t.Parallel()
	withEnv(t, func(o *Options) { o.Config.InitialRebalanceDelayMs = 3_000 }, func(w *testEnv) {
		redrive := w.newClient(adminapi.RedriveGroupPrefix+"t", "a").static("a")
		redrive.kind = adminapi.RedriveProtocolType
		joining := redrive.join()
		w.advance(time.Millisecond)
		expectEqual(t, "generation", joining.result().GenerationId, 1)
	})
}

func TestInitialRebalanceEndsAtTheRebalanceTimeout(t *testing.T) {
	withEnv(t, func(o *Options) { o.Config.InitialRebalanceDelayMs = 3_000 }, func(w *testEnv) {
		first := w.newClient("g", "first")
		first.rebalance = 7_000
		join := first.enter()
		for i := range 4 {
			w.advance(2 * time.Second)
			if i < 3 {
				join.waiting()
			}
			c := w.newClient("g", fmt.Sprint(i))
			c.rebalance = 7_000
			c.enter()
		}
		first.applyJoinResponse(join.result())
	})
}

func TestNewMemberTriggersRebalance(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 2)
		third := w.newClient("g", "third")
		join := third.enter()
		join.waiting()
		for _, c := range clients {
			wantCode(t, "heartbeat", c.heartbeat(), wire.RebalanceInProgress)
		}
		before := clients[0].generation
		j0, j1 := clients[0].join(), clients[1].join()
		r0, r1, r2 := clients[0].applyJoinResponse(j0.result()), clients[1].applyJoinResponse(j1.result()), third.applyJoinResponse(join.result())
		for i, r := range []*wire.JoinGroupResponse{r0, r1, r2} {
			if r.GenerationId != before+1 {
				t.Fatalf("member %d joined generation %d, want %d", i, r.GenerationId, before+1)
			}
		}
		if len(r0.Members) != 3 {
			t.Fatalf("the leader sees %d members, want 3", len(r0.Members))
		}
		if len(r1.Members) != 0 || len(r2.Members) != 0 {
			t.Fatalf("the followers see %d and %d members, want none", len(r1.Members), len(r2.Members))
		}
		if r2.Leader != clients[0].memberID {
			t.Fatalf("the leader is %q, want %q", r2.Leader, clients[0].memberID)
		}
	})
}

func TestMemberThatDoesNotRejoinIsRemoved(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 3)
		for _, c := range clients {
			c.rebalance = 20_000
		}
		w.runUntilIdle(clients...)
		// The leader triggers a rebalance, a second member joins, and the third only sends
		// heartbeats.
		j0, j1 := clients[0].join(), clients[1].join()
		for range 4 {
			w.advance(5 * time.Second)
			clients[2].heartbeat()
		}
		if resp := clients[0].applyJoinResponse(j0.result()); len(resp.Members) != 2 {
			t.Fatalf("%d members", len(resp.Members))
		}
		clients[1].applyJoinResponse(j1.result())
		wantCode(t, "heartbeat", clients[2].heartbeat(), wire.UnknownMemberId)
	})
}

func TestAbsentLeaderIsReplaced(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 2)
		clients[1].protocols = []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription("t", "u")}}
		join := clients[1].join()
		join.waiting()
		w.advance(10 * time.Second) // the leader's session expires
		resp := clients[1].applyJoinResponse(join.result())
		if resp.Leader != clients[1].memberID || len(resp.Members) != 1 {
			t.Fatalf("joined as %+v", resp)
		}
	})
}

func TestRejoinWithoutChange(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 2)
		generation := clients[0].generation
		t.Run("a follower of a stable group gets the current generation", func(t *testing.T) {
			if resp := clients[1].applyJoinResponse(clients[1].join().result()); resp.GenerationId != generation || len(resp.Members) != 0 {
				t.Fatalf("joined as %+v", resp)
			}
		})
		t.Run("the leader of a stable group triggers a rebalance", func(t *testing.T) {
			join := clients[0].join()
			join.waiting()
			clients[1].applyJoinResponse(clients[1].join().result())
			if resp := clients[0].applyJoinResponse(join.result()); resp.GenerationId != generation+1 {
				t.Fatalf("joined as %+v", resp)
			}
		})
		t.Run("the response is repeated before the assignment", func(t *testing.T) {
			if resp := clients[0].applyJoinResponse(clients[0].join().result()); resp.GenerationId != generation+1 || len(resp.Members) != 2 {
				t.Fatalf("joined as %+v", resp)
			}
			if resp := clients[1].applyJoinResponse(clients[1].join().result()); resp.GenerationId != generation+1 || len(resp.Members) != 0 {
				t.Fatalf("joined as %+v", resp)
			}
		})
	})
}

func TestMetadataChangeBeforeAssignmentRestartsRebalance(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 2)
		join := clients[0].join()
		clients[1].applyJoinResponse(clients[1].join().result())
		clients[0].applyJoinResponse(join.result())
		sync := clients[1].sync(nil)
		sync.waiting()
		clients[0].protocols = []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription("u")}}
		clients[0].join().waiting()
		wantCode(t, "sync", sync.result().ErrorCode, wire.RebalanceInProgress)
	})
}

func TestSecondJoinOfAMemberReplacesTheFirst(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 2)
		first := clients[0].join()
		second := clients[0].join()
		wantCode(t, "first join", first.result().ErrorCode, wire.RebalanceInProgress)
		second.waiting()
		clients[1].applyJoinResponse(clients[1].join().result())
		clients[0].applyJoinResponse(second.result())
	})
}

func TestGroupMaxSize(t *testing.T) {
	small := func(o *Options) { o.Config.MaxSize = 2 }
	withEnv(t, small, func(w *testEnv) {
		clients := w.stableGroup("g", 2)
		third := w.newClient("g", "third")
		resp := third.join().result()
		wantCode(t, "join", resp.ErrorCode, wire.GroupMaxSizeReached)
		if resp.MemberId != "" {
			t.Errorf("member id %q", resp.MemberId)
		}
		for _, c := range clients {
			wantCode(t, "heartbeat", c.heartbeat(), wire.None)
		}
	})
}

// A returning static member does not count as an additional member.
func TestStaticMemberReturnsToAFullGroup(t *testing.T) {
	withEnv(t, func(o *Options) { o.Config.MaxSize = 2 }, func(w *testEnv) {
		a, b := w.newClient("g", "a").static("ia"), w.newClient("g", "b").static("ib")
		w.runUntilIdle(a, b)
		again := w.newClient("g", "b").static("ib")
		again.applyJoinResponse(again.join().result())
	})
}

// The size limit applies to the total metadata of all members.
func TestMetadataOfAllMembersIsBounded(t *testing.T) {
	withEnv(t, func(o *Options) { o.Config.InitialRebalanceDelayMs = 1000 }, func(w *testEnv) {
		rejected := 0
		var joins []*call[*wire.JoinGroupResponse]
		for i := range 8 {
			c := w.newClient("g", fmt.Sprint(i))
			c.protocols[0].Metadata = make([]byte, 200_000)
			j := c.enter()
			if j.responded() {
				wantCode(t, "join", j.result().ErrorCode, wire.InvalidRequest)
				rejected++
			} else {
				joins = append(joins, j)
			}
		}
		if rejected != 3 {
			t.Fatalf("%d rejected, want 3: five times 200 kB fit", rejected)
		}
		w.advance(100 * time.Second)
		for _, j := range joins {
			wantCode(t, "join", j.result().ErrorCode, wire.None)
		}
	})
}

// The record stores one protocol per member, but all protocols use memory.
func TestMetadataOfAllProtocolsIsBounded(t *testing.T) {
	withEnv(t, func(o *Options) { o.Config.InitialRebalanceDelayMs = 1000 }, func(w *testEnv) {
		rejected := 0
		for i := range maxMetadataFactor + 4 {
			c := w.newClient("g", fmt.Sprint(i))
			c.protocols = append(c.protocols, wire.JoinGroupRequestProtocol{Name: "huge", Metadata: make([]byte, 1_000_000)})
			if j := c.enter(); j.responded() {
				wantCode(t, "join", j.result().ErrorCode, wire.InvalidRequest)
				rejected++
			}
		}
		if rejected != 4 {
			t.Errorf("%d rejected, want 4", rejected)
		}
		w.advance(100 * time.Second)
	})
}

func TestPendingMemberIDsAreBounded(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		rejected := 0
		for range maxPendingJoins + 10 {
			resp := w.c.JoinGroup(Client{ID: "c"}, 9, w.newClient("g", "c").joinRequest())
			if resp.ErrorCode == wire.GroupMaxSizeReached {
				rejected++
			}
		}
		if rejected != 10 {
			t.Errorf("%d rejected, want 10", rejected)
		}
		for i := range maxPendingJoinsTotal - maxPendingJoins {
			w.c.JoinGroup(Client{ID: "c"}, 9, w.newClient(fmt.Sprint(i), "c").joinRequest())
		}
		wantCode(t, "join", w.newClient("new", "c").join().result().ErrorCode, wire.CoordinatorNotAvailable)
		w.advance(10 * time.Second)
		wantCode(t, "join", w.newClient("new", "c").join().result().ErrorCode, wire.MemberIdRequired)
	})
}

func TestMemberIDsAlwaysFitAString(t *testing.T) {
	id := memberID(strings.Repeat("x", 40_000), wire.UUID{1})
	if len(id) != 512+37 || !strings.HasSuffix(id, "-01000000-0000-4000-8000-000000000000") {
		t.Fatalf("%d bytes, ends in %s", len(id), id[len(id)-40:])
	}
}

func TestUniqueProtocols(t *testing.T) {
	list := []wire.JoinGroupRequestProtocol{{Name: "a", Metadata: []byte{1}}, {Name: "b"}, {Name: "a", Metadata: []byte{2}}}
	got := uniqueProtocols(list)
	if !slices.EqualFunc(got, []string{"a", "b"}, func(p wire.JoinGroupRequestProtocol, n string) bool { return p.Name == n }) ||
		got[0].Metadata[0] != 1 {
		t.Fatalf("%+v", got)
	}
}
