package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/fault"
	"github.com/brolga-io/brolga/internal/logdir/diskspace"
	"github.com/brolga-io/brolga/internal/node"
	"github.com/brolga-io/brolga/internal/schema/validation"
)

// member is the part of a node that survives restarts.
type member struct {
	id         int
	client     *port
	controller *port // nil on a node without a controller listener
	cfg        *config.Static
	log        *slog.Logger
	faults     *fault.Injector
	schemas    *validation.Validator // nil without a schema registry
	advertise  func(*node.Node)      // announces the schema registry; nil without one
	run        atomic.Pointer[run]   // nil while the node is stopped
	disposable atomic.Bool           // the data is about to be deleted
}

// run is a node from the call that starts it until the call that stops it.
type run struct {
	cancel context.CancelFunc
	node   atomic.Pointer[node.Node] // nil unless the node serves clients
	done   chan struct{}
	err    error // valid once done is closed
}

// start starts the node in the background.
func (m *member) start(clusterID string) {
	ctx, cancel := context.WithCancel(context.Background())
	r := &run{cancel: cancel, done: make(chan struct{})}
	m.run.Store(r)
	go func() {
		defer close(r.done)
		o := node.Options{Log: m.log, Listen: listen, ClusterID: clusterID, Faults: m.faults, Disposable: m.disposable.Load}
		if m.schemas != nil {
			o.Schemas = m.schemas
		}
		o.Space = diskspace.FromEnv(os.Getenv, func(message string) { m.log.Warn(message) })
		err := r.serve(ctx, m.cfg, o, m.advertise)
		for node.Restarts(err) {
			err = r.serve(ctx, m.cfg, o, m.advertise)
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			r.err = fmt.Errorf("node %d failed: %w", m.id, err)
		}
	}()
}

// serve runs a node until ctx is canceled or the node fails.
func (r *run) serve(ctx context.Context, cfg *config.Static, o node.Options, advertise func(*node.Node)) error {
	n, err := node.Start(ctx, cfg, o)
	if err != nil {
		return err
	}
	if advertise != nil {
		advertise(n)
	}
	r.node.Store(n)
	select {
	case <-ctx.Done():
	case err = <-n.Failed():
	}
	r.node.Store(nil)
	return errors.Join(err, n.Close())
}

// stop shuts the node down, if it is running, and returns the error with which it ended.
func (m *member) stop() error {
	r := m.run.Swap(nil)
	if r == nil {
		return nil
	}
	r.cancel()
	<-r.done
	return r.err
}

// serving returns the node if it serves clients, and otherwise nil.
func (m *member) serving() *node.Node {
	if r := m.run.Load(); r != nil {
		return r.node.Load()
	}
	return nil
}

// failure returns the error of a node that has ended without being stopped.
func (m *member) failure() error {
	if r := m.run.Load(); r != nil {
		select {
		case <-r.done:
			return r.err
		default:
		}
	}
	return nil
}
