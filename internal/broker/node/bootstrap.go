package node

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// bootstrapOptions connects package bootstrap to this node's files and controller listeners.
func (n *Node) bootstrapOptions() bootstrap.Options {
	peerOpts := n.peerOptions("join", time.Second)
	peerOpts.Negotiate = false // a voter that is waiting for the cluster ID does not serve ApiVersions

	// There is no metadata yet, so only the nodes' own credentials are valid.
	logins := &api.Logins{Of: n.security.Logins, Image: metadata.Empty}
	return bootstrap.Options{
		Config:           n.cfg,
		FS:               n.opts.FS,
		Log:              n.log,
		ClusterID:        n.opts.ClusterID,
		Peer:             peerOpts,
		Serve:            n.serveBootstrap,
		Authenticate:     logins.Serve,
		AwaitControllers: n.opts.AutoFormatted,
		WasFormatted:     n.opts.WasFormatted,
	}
}

// serveBootstrap implements bootstrap.Options.Serve.
func (n *Node) serveBootstrap(h server.Handler) (stop func(), err error) {
	sockets := withoutSockets(n.cfg.ControllerListeners())
	if err := n.bind(sockets, nil); err != nil {
		return nil, err
	}

	s := server.New(server.Config{MaxRequestBytes: 1 << 16, Log: n.logger(logging.Server)}, h)
	n.accept(s, sockets)
	return func() {
		s.Shutdown(0)
		closeAll(sockets)
	}, nil
}
