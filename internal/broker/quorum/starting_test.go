package quorum

import (
	"errors"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The listener opens before the quorum starts, and the sender logs any other rejection as an error.
func TestMessageBeforeStartIsRetried(t *testing.T) {
	o := aloneOptions(t, vfstest.NewMem())
	o.Role = newTestRole()
	q, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	defer q.Close()
	m := &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), From: new(q.opts.RaftID + 1), To: new(q.opts.RaftID), Term: new(uint64(1))}
	if err := q.Step(wire.UUID{1}, m); !errors.Is(err, ErrStarting) {
		t.Errorf("got %v, want ErrStarting", err)
	}
}
