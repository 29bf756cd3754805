package group

import (
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestCommitOfConsumerIsCheckedAsAWhole(t *testing.T) {
	const stale, tooLarge, unknown = wire.StaleMemberEpoch, wire.OffsetMetadataTooLarge, wire.UnknownMemberId
	for name, tc := range map[string]struct {
		member   string
		instance *string
		topic    string // of the second partition; the member owns only those of t
		metadata int    // size of the second partition's metadata
		want     [2]wire.ErrorCode
		stored   string
	}{
		"own partitions":             {"a", nil, "t", 0, [2]wire.ErrorCode{}, "t-0=5 t-1=6 "},
		"any instance ID":            {"a", new("other"), "t", 0, [2]wire.ErrorCode{}, "t-0=5 t-1=6 "},
		"another partition":          {"a", nil, "u", 0, [2]wire.ErrorCode{stale, stale}, ""},
		"too much metadata":          {"a", nil, "u", 5000, [2]wire.ErrorCode{wire.None, tooLarge}, "t-0=5 "},
		"metadata of unknown member": {"x", nil, "t", 5000, [2]wire.ErrorCode{unknown, unknown}, ""},
	} {
		withEnv(t, nil, func(w *testEnv) {
			a := w.newConsumer("g", "a", "t")
			wantCode(t, "join", a.heartbeat(), wire.None)
			req := commitOf("g", "t", 0, 5)
			req.MemberId, req.GroupInstanceId = tc.member, tc.instance
			req.GenerationIdOrMemberEpoch = a.epoch
			req.Topics = append(req.Topics, commitOf("g", tc.topic, 1, 6).Topics...)
			req.Topics[1].Partitions[0].CommittedMetadata = new(strings.Repeat("m", tc.metadata))

			wantCode(t, "join", w.newConsumer("g", "b", "u").heartbeat(), wire.None)
			w.advance(2 * time.Second)
			wantCode(t, "heartbeat into the next epoch", a.heartbeat(), wire.None)
			resp := w.commitRequest(9, req).result()
			got := [2]wire.ErrorCode{resp.Topics[0].Partitions[0].ErrorCode, resp.Topics[1].Partitions[0].ErrorCode}
			if stored := w.offsetsOf("g"); got != tc.want || stored != tc.stored {
				t.Errorf("%s: got %v and stored %q, want %v and %q", name, got, stored, tc.want, tc.stored)
			}
		})
	}
}

func TestShareGroupStoresNoTransactionalOffsets(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		wantCode(t, "join", w.newShareMember("g", "a", "t").heartbeat(), wire.None)
		wantCode(t, "commit", w.txnCommit("g", 7, 0, 0, 5, allowed), wire.GroupIdNotFound)
	})
}
