package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

// leaderlessAfter is how long a node may know no leader before it logs why, and the interval between those warnings.
const leaderlessAfter = 10 * time.Second

// logLeaderless logs each controller's response while this node knows no leader, until ctx ends.
func (n *Node) logLeaderless(ctx context.Context) {
	whileLeaderless(ctx, func() bool { return n.metadataLog.Status().LeaderID >= 0 }, func() {
		contact := n.bootstrapOptions().Contact(n.controllerCandidates()...)
		n.logger(logging.Quorum).Warn("This node has no active controller. "+contact.Remedy, "controllers", contact.Answers)
	})
}

// whileLeaderless calls warn after each leaderlessAfter without a leader. It checks often, so that short elections do not add up.
func whileLeaderless(ctx context.Context, hasLeader func() bool, warn func()) {
	for since := time.Now(); sched.Sleep(ctx, leaderlessAfter/10) == nil; {
		if hasLeader() {
			since = time.Now()
		} else if time.Since(since) >= leaderlessAfter {
			warn()
			since = time.Now()
		}
	}
}

// Inspect loads the credentials in a configuration, whose node need not be running, and queries the controllers with them. It takes
// a few seconds at most. The error says why the credentials cannot be loaded.
func Inspect(cfg *config.Static) (health.Contact, []health.Certificate, error) {
	effective := &config.Effective{Static: cfg}
	s, err := security.Open(func() *config.Effective { return effective }, slog.New(slog.DiscardHandler))
	if err != nil {
		return health.Contact{}, nil, err
	}
	defer s.Close()

	o := bootstrap.Options{Config: cfg, Peer: peer.Options{ClientID: "brolga-doctor", Dial: s.DialController(peer.DialTCP)}}
	return o.Contact(), s.Certificates(), nil
}
