package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/fault"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/schema/registry"
)

const (
	// startTimeout limits the wait for nodes to become ready if the context has no earlier deadline.
	startTimeout = 2 * time.Minute
	pollInterval = 2 * time.Millisecond
)

// ErrClosed is returned when a node of a closed cluster is started or stopped, or a fault is injected into it.
var ErrClosed = errors.New("embedded: the cluster is closed")

// Cluster is one or more nodes that run in this process. Its methods are safe for concurrent use; those that start or
// stop nodes run one at a time.
type Cluster struct {
	id, dir     string
	members     []*member // in the order of their IDs
	controllers int       // the first members form the quorum

	faults       fault.Injector
	registry     *registry.Server // nil without a schema registry
	registryURL  string
	seededOffset int64 // end of the metadata that includes the initial topics

	mu     sync.Mutex // held while nodes start or stop
	closed atomic.Bool
}

// Start starts a cluster and returns when all of its brokers are ready for clients. The caller must call [Cluster.Close].
//
// ctx limits only the start, which also fails after two minutes. If Start fails, it leaves nothing behind.
func Start(ctx context.Context, opts ...Option) (*Cluster, error) {
	c := &Cluster{id: bootstrap.NewUUID().String()}
	if err := c.start(ctx, opts); err != nil {
		_ = c.Close() // its errors repeat the cause
		return nil, fmt.Errorf("embedded: %w", err)
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, opts []Option) error {
	o, err := newOptions(opts)
	if err != nil {
		return err
	}
	if c.dir, err = os.MkdirTemp("", "brolga-embedded-"); err != nil {
		return fmt.Errorf("failed to create the data directory: %w", err)
	}
	c.controllers = o.controllers()
	for id := 1; id <= o.nodes; id++ {
		m := &member{id: id, faults: &c.faults}
		c.members = append(c.members, m)
		if m.client, err = reservePort(); err == nil && o.nodes > 1 && id <= c.controllers {
			m.controller, err = reservePort()
		}
		if err != nil {
			return err
		}
	}
	out := &lockedWriter{w: o.log}
	for _, m := range c.members {
		if m.cfg, err = c.load(m, o); err != nil {
			return err
		}
		m.log = logging.New(out, logging.Options{JSON: m.cfg.String("log.format") == "json"}).With("node", m.id)
	}
	if o.registry || o.plan.NeedsRegistry() {
		if err := c.startRegistry(); err != nil {
			return err
		}
	}
	for _, m := range c.members {
		m.start(c.id)
	}
	if err := c.awaitReady(ctx); err != nil {
		return err
	}
	return c.seed(ctx, o.plan)
}

// Addrs returns the host:port of each broker, in the order of their IDs and including stopped ones. The addresses never
// change.
func (c *Cluster) Addrs() []string {
	addrs := make([]string, len(c.members))
	for i, m := range c.members {
		addrs[i] = m.client.address
	}
	return addrs
}

// BootstrapServers returns [Cluster.Addrs] separated by commas, the format of the client setting bootstrap.servers.
func (c *Cluster) BootstrapServers() string { return strings.Join(c.Addrs(), ",") }

// StopNode shuts a node down gracefully, as SIGTERM does: its partitions get new leaders, and its port refuses
// connections. The node keeps its data and its port. Stopping a stopped node does nothing. If the node had already
// failed, StopNode returns the cause.
func (c *Cluster) StopNode(id int) error { return c.withMember(id, (*member).stop) }

// StartNode starts a stopped node with its previous data and address, and returns when all running brokers list it as
// available. Its replicas may still be catching up. Starting a running node only waits for that condition.
//
// While most controllers are stopped, no broker can become ready. StartNode then returns immediately, and the call that
// restores the majority waits for all started nodes. Stopped nodes can therefore be started one by one, in any order.
//
// If ctx ends or two minutes pass first, the node is stopped again and StartNode returns an error.
func (c *Cluster) StartNode(ctx context.Context, id int) error {
	return c.withMember(id, func(m *member) error { return c.startMember(ctx, m) })
}

// RestartNode is [Cluster.StopNode] followed by [Cluster.StartNode].
func (c *Cluster) RestartNode(ctx context.Context, id int) error {
	return c.withMember(id, func(m *member) error {
		if err := m.stop(); err != nil {
			return err
		}
		return c.startMember(ctx, m)
	})
}

// Close stops all nodes, releases their ports and deletes their data. It returns the errors of nodes that have failed.
// Further calls do nothing.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed.Swap(true) {
		return nil
	}
	if c.registry != nil {
		c.registry.Close()
	}
	errs := make([]error, len(c.members))
	var stopping sync.WaitGroup
	for i, m := range c.members {
		m.disposable.Store(true)
		stopping.Go(func() { errs[i] = m.stop() })
	}
	stopping.Wait()
	for _, m := range c.members {
		m.client.release()
		m.controller.release()
		if m.log != nil {
			logging.Flush(m.log)
		}
	}
	if err := errors.Join(append(errs, os.RemoveAll(c.dir))...); err != nil {
		return fmt.Errorf("embedded: %w", err)
	}
	return nil
}

// withMember calls f while no other node starts or stops.
func (c *Cluster) withMember(id int, f func(*member) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed.Load():
		return ErrClosed
	case id < 1 || id > len(c.members):
		return fmt.Errorf("embedded: invalid node %d: the nodes are 1 to %d", id, len(c.members))
	}
	if err := f(c.members[id-1]); err != nil {
		return fmt.Errorf("embedded: %w", err)
	}
	return nil
}

func (c *Cluster) startMember(ctx context.Context, m *member) error {
	stopped := m.run.Load() == nil
	if stopped {
		m.start(c.id)
	}
	voters := 0
	for _, v := range c.members[:c.controllers] {
		if v.run.Load() != nil {
			voters++
		}
	}
	if voters <= c.controllers/2 {
		return nil
	}
	err := c.awaitReady(ctx)
	if err != nil && stopped {
		_ = m.stop() // its error repeats the cause
	}
	return err
}

// awaitReady waits until every started node is ready, or one has failed.
func (c *Cluster) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		var waiting []int
		for _, m := range c.members {
			if err := m.failure(); err != nil {
				return err
			}
			if m.run.Load() != nil && !c.isReady(m) {
				waiting = append(waiting, m.id)
			}
		}
		if len(waiting) == 0 {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("nodes %v did not become ready: %w", waiting, ctx.Err())
		}
	}
}

// isReady reports whether m serves clients and appears in the Metadata responses of all serving brokers. Until then, a
// client could see a smaller cluster, depending on the broker that it asks.
func (c *Cluster) isReady(m *member) bool {
	n := m.serving()
	if n == nil || n.Unready() != "" || n.Image().EndOffset() < c.seededOffset {
		return false
	}
	own := n.Image().Broker(int32(m.id))
	for _, other := range c.members {
		if o := other.serving(); o != nil {
			if seen := o.Image().Broker(int32(m.id)); own == nil || seen == nil || seen.Fenced || seen.Epoch != own.Epoch {
				return false
			}
		}
	}
	return true
}
