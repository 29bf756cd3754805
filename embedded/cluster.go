package embedded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/api/fault"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/launch/nodeset"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/validation"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// ErrClosed is returned when a node of a closed cluster is started or stopped, or a fault is injected into it.
var ErrClosed = errors.New("embedded: the cluster is closed")

// Cluster is one or more nodes that run in this process. Its methods are safe for concurrent use; those that start or
// stop nodes run one at a time.
type Cluster struct {
	dir   string
	nodes *nodeset.Set
	addrs []string       // in the order of the IDs
	logs  []*slog.Logger // likewise

	faults      fault.Injector
	registry    *registry.Server // nil without a schema registry
	registryURL string
	closing     sync.Mutex // serializes Close
}

// Start starts a cluster and returns when all of its brokers are ready for clients. The caller must call [Cluster.Close].
//
// ctx limits only the start, which also fails if a wait for the nodes takes two minutes. If Start fails, it leaves nothing behind.
func Start(ctx context.Context, opts ...Option) (*Cluster, error) {
	c := &Cluster{}
	if err := c.start(ctx, opts); err != nil {
		_ = c.Close() // its errors repeat the cause
		return nil, fmt.Errorf("embedded: %w", err)
	}
	return c, nil
}

// start does the work of Start. If it fails, the caller must call Close to release what has been set up.
func (c *Cluster) start(ctx context.Context, opts []Option) error {
	settings, err := newOptions(opts)
	if err != nil {
		return err
	}

	// No callback is needed for a node that fails: StopNode or Close returns its error.
	if c.nodes, err = nodeset.New(settings.nodes, func() {}); err != nil {
		return err
	}
	if c.dir, err = os.MkdirTemp("", "brolga-embedded-"); err != nil {
		return fmt.Errorf("failed to create the data directory: %w", err)
	}

	for id := 1; id <= settings.nodes; id++ {
		if err := c.addNode(id, settings); err != nil {
			return err
		}
	}
	if err := c.startRegistry(settings.registry || settings.plan.NeedsRegistry()); err != nil {
		return err
	}

	if err := c.nodes.Start(ctx); err != nil {
		return err
	}
	return c.seed(ctx, settings.plan)
}

// addNode configures a node and registers how to start it, without starting it.
func (c *Cluster) addNode(id int, settings *options) error {
	address, err := c.nodes.Reserve("127.0.0.1:0")
	if err != nil {
		return err
	}
	cfg, err := c.loadConfig(id, address, settings)
	if err != nil {
		return err
	}

	log := logging.New(settings.log, logging.Options{JSON: cfg.String("log.format") == "json"}).With("node", id)
	c.addrs = append(c.addrs, address)
	c.logs = append(c.logs, log)

	nodeOpts := node.Options{Log: log, Faults: &c.faults, MaxReplicationFactor: settings.maxReplicas}
	nodeOpts.Space = diskspace.FromEnv(os.Getenv, func(message string) { log.Warn(message) })

	c.nodes.Add(id, nodeOpts, func(ctx context.Context, opts node.Options) (*node.Node, io.Closer, error) {
		// The registry is created after the nodes have been added, but before they start.
		if c.registryURL != "" {
			schemas := validation.New(log, time.Now)
			schemas.SetRegistry(validation.BuiltIn{Server: c.registry})
			opts.Schemas = schemas
		}

		n, err := node.Start(ctx, cfg, opts)
		if err != nil {
			return nil, nil, err
		}

		n.AdvertiseRegistry(api.Registry{URL: c.registryURL, Subjects: c.registry.TopicSubjects, Private: c.registryURL == ""})
		return n, n, nil
	})
	return nil
}

// Addrs returns the host:port of each broker, in the order of their IDs and including stopped ones. The addresses never
// change.
func (c *Cluster) Addrs() []string { return slices.Clone(c.addrs) }

// BootstrapServers returns [Cluster.Addrs] separated by commas, the format of the client setting bootstrap.servers.
func (c *Cluster) BootstrapServers() string { return strings.Join(c.Addrs(), ",") }

// StopNode shuts a node down gracefully, as SIGTERM does: its partitions get new leaders, and its port refuses
// connections. The node keeps its data and its port. Stopping a stopped node does nothing. If the node had already
// failed, StopNode returns the cause.
func (c *Cluster) StopNode(id int) error {
	if err := c.nodes.Stop(id); !errors.Is(err, nodeset.ErrStopped) {
		return wrapError(err)
	}
	return nil
}

// StartNode starts a stopped node with its previous data and address, and returns when all running brokers list it as
// available and its replicas are in sync. Starting a running node only waits for that condition.
//
// While most controllers are stopped, no broker can become ready. StartNode then returns immediately, and the call that
// restores the majority waits for all started nodes. Stopped nodes can therefore be started one by one, in any order.
//
// If ctx ends or two minutes pass first, StartNode returns an error, and stops the node again if this call has started it.
func (c *Cluster) StartNode(ctx context.Context, id int) error {
	return wrapError(c.nodes.Start(ctx, id))
}

// RestartNode is [Cluster.StopNode] followed by [Cluster.StartNode].
func (c *Cluster) RestartNode(ctx context.Context, id int) error {
	return wrapError(c.nodes.Restart(ctx, id))
}

// Close stops all nodes, releases their ports and deletes their data. It returns the errors of nodes that have failed.
// Further calls do nothing.
func (c *Cluster) Close() error {
	c.closing.Lock()
	defer c.closing.Unlock()
	if c.nodes == nil || c.nodes.Closed() {
		return nil
	}

	if c.registry != nil {
		c.registry.Close()
	}
	err := c.nodes.Close()
	for _, log := range c.logs {
		logging.Flush(log)
	}
	return wrapError(errors.Join(err, os.RemoveAll(c.dir)))
}

// wrapError converts an error of the node set to one of this package. It returns nil for nil.
func wrapError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, nodeset.ErrClosed):
		return ErrClosed
	}
	return fmt.Errorf("embedded: %w", err)
}
