package node

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/kafkaimport"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// preflight runs the startup checks before the first write, and determines the node's identity. A scratch node opens
// the directories and the metadata on an overlay of the file system, so every check in bootstrap.Identify, logdir.Open
// and openMetadata is part of the preflight.
func (n *Node) preflight(ctx context.Context) (err error) {
	overlay := vfs.NewOverlay(n.opts.FS)
	opts := n.bootstrapOptions()
	opts.FS = overlay

	// The import runs first, in the overlay, because bootstrap.Preflight rejects Kafka's directories until they are imported.
	if err := kafkaimport.Check(overlay, n.cfg); err != nil {
		return err
	}
	if err := bootstrap.Preflight(opts); err != nil {
		return err
	}
	if err := n.checkListeners(); err != nil {
		return err
	}

	if n.identity, err = bootstrap.Identify(ctx, opts); err != nil {
		return err
	}

	dirs, err := logdir.Check(n.logDirConfig(), overlay)
	if err != nil {
		return n.explainUnformatted(err)
	}

	scratch := &Node{
		cfg:       n.cfg,
		opts:      n.opts,
		log:       slog.New(slog.DiscardHandler),
		security:  n.security,
		clusterID: n.identity.ClusterID,
		metrics:   new(metrics.Registry),
		runtime:   shard.NewRuntime(n.opts.Clock),
	}
	defer scratch.runtime.Close()
	scratch.opts.FS = overlay

	if scratch.metadata, err = bootstrap.OpenMetadataDir(opts, n.identity, dirs); err != nil {
		return err
	}

	if n.plan, err = bootstrap.PlanQuorum(ctx, opts, n.identity, scratch.metadata); err != nil {
		return errors.Join(err, scratch.metadata.Close())
	}

	scratch.plan = n.plan
	if err = bootstrap.Explain(opts, scratch.openMetadata()); err == nil {
		err = scratch.metadataLog.ReplayStored(newPublisher(scratch.log))
	}
	// An openMetadata that has failed may still have opened the log.
	return errors.Join(scratch.closeMetadata(), err, scratch.metadata.Close())
}

// checkListeners verifies that all listeners can be opened. It releases the ports again, because other nodes treat an
// open port as a sign of a live process, and log recovery may take a long time.
func (n *Node) checkListeners() error {
	all := withoutSockets(slices.Concat(n.cfg.Listeners(), n.cfg.ControllerListeners()))
	if err := n.bind(all, n.opts.canBind); err != nil {
		return err
	}
	closeAll(all)

	if _, err := n.metricsAddress(); err != nil {
		return err
	}
	if n.opts.Preflight == nil {
		return nil
	}
	return n.opts.Preflight(n.security)
}
