package membership

import (
	"log/slog"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
)

func TestObserverContactsLeaderOnlyWithAutoJoin(t *testing.T) {
	for _, autoJoin := range []bool{false, true} {
		dialed := false
		v := NewVoter(VoterOptions{
			Log: slog.New(slog.DiscardHandler), Self: 2, AutoJoin: autoJoin,
			Leader:        func() (int32, int32) { return 1, 1 },
			Members:       func() []quorum.Member { return []quorum.Member{{NodeID: 1}} },
			LeaderAddress: func() (string, bool) { return "leader:9093", true },
			Connection: peer.Options{Dial: func(string, time.Duration) (net.Conn, error) {
				dialed = true
				return nil, syscall.ECONNREFUSED
			}},
		})
		if _ = v.step(); dialed != autoJoin {
			t.Errorf("AutoJoin=%t: got dialed=%t", autoJoin, dialed)
		}
	}
}
