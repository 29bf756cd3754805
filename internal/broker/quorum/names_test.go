package quorum

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3/tracker"
)

func TestMessagesUseNodeIDs(t *testing.T) {
	dir := wire.UUID{7}
	ms := members{{RaftID: InitialRaftID(1), NodeID: 1}, {RaftID: JoinedRaftID(dir), NodeID: 9, DirectoryID: dir, Learner: true}}
	for _, c := range []struct {
		format string
		args   []any
		want   string
	}{
		{"%x [term: %d] sent %s to %x, 100%%", []any{uint64(2), uint64(2), "MsgApp", JoinedRaftID(dir)}, "1 [term: 2] sent MsgApp to 9, 100%"},
		{"%x met %x and %x", []any{uint64(2), uint64(4), uint64(0)}, "1 met 3 and none"},
		{"%x met %x", []any{uint64(2), JoinedRaftID(wire.UUID{8})}, "1 met unknown"},
		{"%x switched to configuration %s", []any{uint64(2), tracker.Config{}}, "1 switched to configuration voters=[1] learners=[9]"},
		{"newRaft %x [peers: [%s], term: %d]",
			[]any{uint64(2), "2,4000000000000007", uint64(5)}, "newRaft 1 [peers: [voters=[1] learners=[9]], term: 5]"},
	} {
		if got := ms.formatWithNodeIDs(c.format, c.args); got != c.want {
			t.Errorf("%q: %q, want %q", c.format, got, c.want)
		}
	}
}
