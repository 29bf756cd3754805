package group

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestOnlySmallGroupsAreAssignedInTheHeartbeat(t *testing.T) {
	for name, tc := range map[string]struct {
		members, partitions int32
		pause               time.Duration
		immediate           bool
	}{
		"small":               {smallGroupMembers, smallGroupPartitions, 2 * time.Second, true},
		"within the interval": {2, 4, 0, false},
		"many members":        {smallGroupMembers + 1, 4, 2 * time.Second, false},
		"many partitions":     {2, smallGroupPartitions + 1, 2 * time.Second, false},
	} {
		withEnv(t, nil, func(w *testEnv) {
			w.topics.put("new", 9, tc.partitions)
			for i := range tc.members {
				w.advance(tc.pause)
				c := w.newConsumer("g", fmt.Sprint(i), "new")
				wantCode(t, "join", c.heartbeat(), wire.None)
				if i == tc.members-1 && (c.epoch == w.machine().modernGroup("g").epoch) != tc.immediate {
					t.Errorf("%s: the last member joined in epoch %d", name, c.epoch)
				}
			}
		})
	}
}

func TestImmediateTargetSupersedesOneInProgress(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.newConsumer("g", "a", "t").heartbeat()
		w.newConsumer("g", "b", "t").heartbeat()
		w.advance(2 * time.Second)
		earlier := w.machine().modernGroup("g").epoch
		w.newConsumer("g", "c", "t").heartbeat()
		end := w.log.End()
		shard.Execute(w.c.partitions, "g", func(m *machine, t *shard.Operation) bool {
			m.modernGroup("g").setTargets(t, earlier, map[string]assignment{"a": nil})
			return true
		})
		if w.log.End() != end {
			t.Error("the earlier target assignment was stored")
		}
	})
}

func TestNewPreferredAssignorStartsARebalance(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a := w.newConsumer("g", "a", "t")
		wantCode(t, "join", a.heartbeat(), wire.None)
		for bumps, assignor := range []string{"uniform", "range"} { // the first is the default
			req := a.request()
			req.ServerAssignor = &assignor
			wantCode(t, "heartbeat", a.send(req).ErrorCode, wire.None)
			if got := w.machine().modernGroup("g").epoch; got != a.epoch+int32(bumps) {
				t.Errorf("%s: the group epoch went from %d to %d", assignor, a.epoch, got)
			}
		}
	})
}
