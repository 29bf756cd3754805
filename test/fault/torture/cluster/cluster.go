package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Options describe the cluster of a run.
type Options struct {
	Dir    string // directory for all files
	Binary string
	Nodes  int
	// Controllers is the number of controller-only nodes, which come first in the node list. The remaining nodes are
	// broker-only. If it is 0, every node has both roles.
	Controllers int
	Isolated    bool                  // use network namespaces (see Enter) instead of loopback
	Secured     bool                  // TLS and SCRAM on every listener, and an authorizer
	Dynamic     bool                  // dynamic quorum, whose voters can be added and removed (KIP-853)
	Console     bool                  // serve the web console on every node
	Properties  map[string]string     // additional properties for every node
	Env         func(id int) []string // additional environment variables for a node's process
	// DataDir returns the log.dirs of a node. If it is nil, a subdirectory of Dir is used.
	DataDir func(id int) (string, error)
	// Front returns the address to advertise for a node's listener. If it is nil, the listener's own address is
	// advertised.
	Front func(id int, listener, address string) (string, error)
	// Before is called before a node is restarted, while its files are not in use.
	Before func(n *Node)
	Say    func(format string, args ...any)
}

// Cluster holds the nodes of a run.
type Cluster struct {
	Options
	Nodes []*Node
	TLS   *tls.Config // client TLS configuration; nil unless Secured

	ports   proctest.Ports
	running sync.WaitGroup
}

// New creates the network and the directories and formats the nodes without starting them.
func New(o Options) (*Cluster, error) {
	c := &Cluster{Options: o}
	if o.Isolated {
		if err := createNetwork(o.Nodes); err != nil {
			return nil, err
		}
	}
	for id := 1; id <= o.Nodes; id++ {
		n := &Node{ID: id, c: c, binary: o.Binary, Home: filepath.Join(o.Dir, fmt.Sprint("node", id))}
		if err := os.MkdirAll(n.Home, 0o755); err != nil {
			return nil, err
		}
		n.Data = filepath.Join(n.Home, "data")
		if o.DataDir != nil {
			var err error
			if n.Data, err = o.DataDir(id); err != nil {
				return nil, err
			}
		}
		c.Nodes = append(c.Nodes, n)
	}
	if err := c.configure(); err != nil {
		return nil, err
	}
	for _, n := range c.Nodes {
		if err := n.Format(); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Format formats a node's data directory.
func (n *Node) Format(args ...string) error {
	if n.c.Dynamic {
		args = append(args, "--initial-controllers", n.c.initialControllers())
	}
	if n.c.Secured {
		args = append(args, "--add-scram", fmt.Sprintf("%s=[name=%s,password=%s]", mechanism, clientUser, password))
	}
	return proctest.Format(n.c.Binary, n.configFile(), args...)
}

// Start starts all nodes.
func (c *Cluster) Start() error {
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			return err
		}
	}
	return nil
}

// Heal restores network links and resumes or restarts processes. The caller is responsible for repairing disks.
func (c *Cluster) Heal() error {
	var errs []error
	if c.Isolated {
		_, err := c.Reconnect()
		errs = append(errs, err)
	}
	for _, n := range c.Nodes {
		n.Resume()
		errs = append(errs, n.Start())
	}
	return errors.Join(errs...)
}

// Stop stops all nodes in parallel.
func (c *Cluster) Stop(limit time.Duration) error {
	errs := make([]error, len(c.Nodes))
	var all sync.WaitGroup
	for i, n := range c.Nodes {
		all.Go(func() { errs[i] = n.Stop(limit) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// Close kills all remaining processes and waits for them.
func (c *Cluster) Close() {
	for _, n := range c.Nodes {
		n.Kill()
	}
	c.running.Wait()
	c.ports.Release()
}

// Node returns the node with the given ID, or nil.
func (c *Cluster) Node(id int32) *Node {
	if id < 1 || int(id) > len(c.Nodes) {
		return nil
	}
	return c.Nodes[id-1]
}

// Addresses returns the bootstrap addresses.
func (c *Cluster) Addresses() []string {
	var all []string
	for _, n := range c.Brokers() {
		all = append(all, n.Address)
	}
	return all
}

// Brokers returns the nodes that are brokers.
func (c *Cluster) Brokers() []*Node { return c.Nodes[c.Controllers:] }

// voters returns the nodes that are controllers.
func (c *Cluster) voters() []*Node {
	if c.Controllers > 0 {
		return c.Nodes[:c.Controllers]
	}
	return c.Nodes
}

func (c *Cluster) logf(format string, args ...any) {
	if c.Say != nil {
		c.Say(format, args...)
	}
}

func (c *Cluster) env(id int) []string {
	if c.Env == nil {
		return nil
	}
	return c.Env(id)
}
