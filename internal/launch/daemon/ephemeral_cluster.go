package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/nodeset"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
)

// httpListeners returns the keys of the HTTP listeners, which each node of an ephemeral server opens on free ports.
func httpListeners() []string {
	return []string{services.RegistryKey, services.ProxyKey, services.CatalogKey, services.ConsoleKey, host.MetricsKey}
}

// run starts and seeds the nodes, and prints their addresses. It returns when ctx ends, the commands end or a node fails.
func (e *ephemeralSetup) run(ctx context.Context, opts node.Options, stdout io.Writer) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	set, err := nodeset.New(e.nodes, cancel)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, shutdown{stallTimeout: stallTimeout}.await(set.Close)) }()

	instances := make([]atomic.Pointer[instance], e.nodes) // the latest of each node
	for i := range instances {
		cfg, err := e.nodeConfig(set, i+1)
		if err != nil {
			return err
		}
		set.Add(int(cfg.NodeID()), opts, func(ctx context.Context, opts node.Options) (*node.Node, io.Closer, error) {
			opts.Log = opts.Log.With("node", cfg.NodeID())
			n, err := startInstance(ctx, cfg, opts)
			if err != nil {
				return nil, nil, err
			}
			instances[i].Store(n)
			return n.Node, n, nil
		})
	}

	if err := set.Start(ctx); err != nil {
		return err
	}
	if err := instances[0].Load().seed(ctx, e.plan); err != nil {
		return fmt.Errorf("Failed to set up the broker: %w", err)
	}
	// A client may contact any node first, so each must know the initial topics before the addresses are printed.
	if err := set.AwaitMetadata(ctx); err != nil {
		return err
	}

	if err := e.printAddresses(instances, stdout); err != nil {
		opts.Log.Error("Shutting down: failed to print the addresses", "err", err)
		return nil
	}

	if e.control {
		go func() {
			defer cancel()
			if err := opts.Faults.Serve(ctx, os.Stdin, stdout, set); err != nil {
				opts.Log.Error("Shutting down: failed to read or answer a command", "err", err)
			}
		}()
	}

	<-ctx.Done()
	return nil
}

// nodeConfig returns the configuration of a node. It has reserved ports in place of port 0, so that a restart keeps them.
func (e *ephemeralSetup) nodeConfig(set *nodeset.Set, id int) (_ *config.Static, err error) {
	own := config.Properties{"listeners": strings.Join(e.cfg.List("listeners"), ",")}
	for _, key := range httpListeners() {
		own[key] = e.cfg.String(key)
	}
	for key, value := range own {
		if own[key], err = set.Reserve(value); err != nil {
			return nil, err
		}
	}

	if e.nodes > 1 {
		const protocols = "listener.security.protocol.map"
		own["node.id"] = strconv.Itoa(id)
		own["log.dirs"] = filepath.Join(e.dir, strconv.Itoa(id))
		if known := e.cfg.String(protocols); !strings.Contains(known, "CONTROLLER:") {
			own[protocols] = known + ",CONTROLLER:PLAINTEXT"
		}
		set.Join(id, own)
	}

	args := slices.Clone(e.args)
	for key, value := range own {
		args = append(args, "--override", key+"="+value)
	}
	return e.load(args)
}
