package nodeset

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/broker/node"
)

// Launch starts a node, and returns it with the closer of the node and its services.
type Launch func(context.Context, node.Options) (*node.Node, io.Closer, error)

// member is the part of a node that survives restarts.
type member struct {
	id      int
	options node.Options
	launch  Launch
	failed  func()              // called if the node fails after it has started, unless it restarts
	run     atomic.Pointer[run] // nil while the node is stopped
}

// run is a node from the call that starts it until the call that stops it.
type run struct {
	cancel context.CancelFunc
	node   atomic.Pointer[node.Node] // nil unless the node serves clients
	done   chan struct{}
	err    error // valid once done is closed
}

// start starts the node in the background.
func (m *member) start() {
	ctx, cancel := context.WithCancel(context.Background())
	current := &run{cancel: cancel, done: make(chan struct{})}
	m.run.Store(current)
	go func() {
		defer close(current.done)
		err := m.serve(ctx, current)
		for node.Restarts(err) {
			err = m.serve(ctx, current)
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			current.err = fmt.Errorf("node %d failed: %w", m.id, err)
		}
	}()
}

// serve runs a node until ctx is canceled or the node fails.
func (m *member) serve(ctx context.Context, current *run) error {
	n, closer, err := m.launch(ctx, m.options)
	if err != nil {
		return err
	}

	current.node.Store(n)
	select {
	case <-ctx.Done():
	case err = <-n.Failed():
	}
	current.node.Store(nil)

	if err != nil && !node.Restarts(err) {
		m.failed()
	}
	return errors.Join(err, closer.Close())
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

func (m *member) isStarted() bool { return m.run.Load() != nil }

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
