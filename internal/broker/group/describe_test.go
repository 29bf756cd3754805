package group

import (
	"fmt"
	"math"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestListGroups(t *testing.T) {
	withEnv(t, func(o *Options) { o.Config.InitialRebalanceDelayMs = 0 }, func(w *testEnv) {
		w.stableGroup("stable", 1)
		wantCode(t, "leave", w.stableGroup("empty", 1)[0].leave(), wire.None)
		w.commit("simple", "t", 0, 1).code()
		pending := w.newClient("pending", "p")
		pending.join()
		moving := w.stableGroup("moving", 2)
		moving[0].join()
		for _, tt := range []struct {
			states, types []string
			want          string
		}{
			{
				nil, nil, "[empty Empty classic consumer moving PreparingRebalance classic consumer pending Empty classic  " +
					"simple Empty classic  stable Stable classic consumer]",
			},
			{[]string{"stable"}, nil, "[stable Stable classic consumer]"},
			{[]string{" PREPARINGrebalance", "Stable"}, nil, "[moving PreparingRebalance classic consumer stable Stable classic consumer]"},
			{[]string{"Empty"}, []string{"Classic"}, "[empty Empty classic consumer pending Empty classic  simple Empty classic ]"},
			{nil, []string{"CLASSIC", "consumer"},
				"[empty Empty classic consumer moving PreparingRebalance classic consumer pending Empty classic  simple " +
					"Empty classic  stable Stable classic consumer]"},
			{nil, []string{"consumer"}, "[]"},
			{[]string{"NoSuchState"}, nil, "[]"},
		} {
			if got := fmt.Sprint(w.listed(tt.states, tt.types)); got != tt.want {
				t.Errorf("states %q types %q: %s", tt.states, tt.types, got)
			}
		}
	})
}

func TestDescribeGroups(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a := w.newClient("g", "a").static("ia")
		w.runUntilIdle(a)
		describe := func(version int16, id string) wire.DescribeGroupsResponseDescribedGroup {
			return begin(w, "describe", func() *wire.DescribeGroupsResponse {
				return w.c.DescribeGroups(version, &wire.DescribeGroupsRequest{Groups: []string{id}})
			}).result().Groups[0]
		}
		d := describe(6, "g")
		m := d.Members[0]
		expectEqual(t, "member ID", m.MemberId, a.memberID)
		expectEqual(t, "instance ID", *m.GroupInstanceId, "ia")
		expectEqual(t, "client ID", m.ClientId, "a")
		expectEqual(t, "client host", m.ClientHost, "/127.0.0.1")
		expectEqual(t, "member metadata", string(m.MemberMetadata), string(subscription("t")))
		expectEqual(t, "assignment", string(m.MemberAssignment), "a")
		expectEqual(t, "authorized operations", d.AuthorizedOperations, math.MinInt32)
		expectEqual(t, "error code", d.ErrorCode.Name(), wire.None.Name())
		if d.ErrorMessage != nil {
			t.Errorf("got the error message %q, want none", *d.ErrorMessage)
		}
		t.Run("metadata and protocol belong to a stable group only", func(t *testing.T) {
			a.applyJoinResponse(a.join().result())
			d := describe(6, "g")
			expectEqual(t, "state", d.GroupState, "CompletingRebalance")
			expectEqual(t, "protocol type", d.ProtocolType, "consumer")
			expectEqual(t, "protocol", d.ProtocolData, "")
			expectEqual(t, "member metadata", string(d.Members[0].MemberMetadata), "")
		})
		t.Run("unknown, version 5", func(t *testing.T) {
			d := describe(5, "nobody")
			wantCode(t, "describe", d.ErrorCode, wire.None)
			expectEqual(t, "state", d.GroupState, "Dead")
			expectEqual(t, "group ID", d.GroupId, "nobody")
		})
		t.Run("unknown, version 6", func(t *testing.T) {
			d := describe(6, "nobody")
			wantCode(t, "describe", d.ErrorCode, wire.GroupIdNotFound)
			expectEqual(t, "state", d.GroupState, "Dead")
			expectEqual(t, "error message", *d.ErrorMessage, "Group nobody not found.")
		})
		t.Run("simple", func(t *testing.T) {
			w.commit("simple", "t", 0, 1).code()
			d := describe(6, "simple")
			expectEqual(t, "state", d.GroupState, "Empty")
			expectEqual(t, "protocol type", d.ProtocolType, "")
			expectEqual(t, "members", len(d.Members), 0)
		})
		t.Run("empty", func(t *testing.T) {
			wantCode(t, "leave", a.leave(), wire.None)
			d := describe(6, "g")
			expectEqual(t, "state", d.GroupState, "Empty")
			expectEqual(t, "protocol type", d.ProtocolType, "consumer")
			expectEqual(t, "protocol", d.ProtocolData, "")
		})
	})
}

func TestJavaHost(t *testing.T) {
	for host, want := range map[string]string{
		"127.0.0.1": "/127.0.0.1", "::1": "/0:0:0:0:0:0:0:1", "2001:db8::ff00:42": "/2001:db8:0:0:0:0:ff00:42",
		"::ffff:10.0.0.1": "/10.0.0.1", "fe80::1%eth0": "/fe80:0:0:0:0:0:0:1%eth0", "": "/", "pipe": "/pipe",
	} {
		if got := javaHost(host); got != want {
			t.Errorf("%q: %q, want %q", host, got, want)
		}
	}
}

func TestCounts(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.stableGroup("stable", 3)
		w.commit("simple", "t", 0, 1).code()
		w.commit("simple", "t", 1, 1).code()
		w.newClient("pending", "p").join()
		w.log.Hold() // collecting metrics does not wait for a commit
		w.commit("simple", "t", 2, 1)
		got := w.c.Counts()
		if want := (metrics.GroupCounts{Groups: 3, Offsets: 3, Empty: 2, Stable: 1, Members: 3}); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
		w.log.Release()
	})
}
