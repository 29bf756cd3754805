package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestMembersFromABackupAreRemoved(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		classic := w.stableGroup("classic", 2)[0]
		classic.commit("t", 0, 5)
		consumer, share, streams := w.newConsumer("consumer", "old", "t"), w.newShareMember("share", "old", "t"), w.newStreamsMember("old")
		members := map[string]func() wire.ErrorCode{"consumer": consumer.heartbeat, "share": share.heartbeat, "streams": streams.heartbeat}
		for name, heartbeat := range members {
			wantCode(t, name, heartbeat(), wire.None)
		}
		members["classic"] = classic.heartbeat
		w.advance(time.Second)
		end := w.log.End()
		newClassic, newConsumer := w.stableGroup("new", 1)[0], w.newConsumer("consumer", "new", "t")
		wantCode(t, "join", newConsumer.heartbeat(), wire.None)

		w.opts.RestoredEnd = func(int32) int64 { return end }
		w.log.FailAppends(shard.ErrOverloaded)
		w.restart()
		w.advance(time.Second)
		w.log.FailAppends(nil)
		w.advance(2 * time.Second)
		for name, heartbeat := range members {
			wantCode(t, name+" member from the backup", heartbeat(), wire.UnknownMemberId)
		}
		wantCode(t, "newer classic member", newClassic.heartbeat(), wire.None)
		wantCode(t, "newer consumer", newConsumer.heartbeat(), wire.None)
		if state, offset := w.state("classic"), w.committed("classic", "t", 0); state != "Empty" || offset != 5 {
			t.Errorf("the classic group is %s with offset %d", state, offset)
		}
	})
}

func TestOffsetsOfRestoredTopicsDoNotExpire(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.topics.suspended.Store("t", true)
		w.commit("g", "t", 0, 1).code()
		w.commit("g", "u", 0, 2).code()
		w.advance(2 * time.Hour)
		if got := w.offsetsOf("g"); got != "t-0=1 " {
			t.Fatalf("offsets %q while retention is suspended", got)
		}
		w.topics.suspended.Clear()
		w.advance(2 * time.Minute)
		if got := w.offsetsOf("g"); got != "" {
			t.Fatalf("offsets %q after the restore is finished", got)
		}
	})
}
