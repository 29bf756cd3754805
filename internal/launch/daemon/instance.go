package daemon

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/validation"
)

// instance is a running node with its services.
type instance struct {
	*node.Node
	cfg     *config.Static
	log     *slog.Logger
	console *console.Server // nil without a console
	// consoleURL is "" without a console.
	consoleURL string
	registry   *registry.Server // nil without a schema registry
	// registryURL is "" unless the schema registry is listening.
	registryURL string
	proxy       *httpproxy.Server // nil without an HTTP proxy
	// proxyURL is "" unless the HTTP proxy is listening.
	proxyURL string
	tables   *tableService // nil without tables.url
}

// startInstance starts a node, its schema registry, its HTTP proxy, its table writer and its console.
func startInstance(ctx context.Context, cfg *config.Static, opts node.Options) (*instance, error) {
	opts.Preflight = func(s *security.Listeners) error {
		return errors.Join(checkRegistry(cfg), checkProxy(cfg, s), checkTables(cfg), checkConsole(cfg, s))
	}

	// The node needs the validator in order to start, and the built-in registry needs the node. That registry is therefore attached below,
	// unless an external one is configured.
	external, err := validation.NewRemote(cfg, os.ReadFile, time.Now)
	if err != nil {
		return nil, err
	}
	schemas := validation.New(opts.Log, time.Now)
	schemas.SetRegistry(external)
	opts.Schemas = schemas

	started, err := node.Start(ctx, cfg, opts)
	if err != nil {
		return nil, err
	}
	inst := &instance{Node: started, cfg: cfg, log: opts.Log}

	if err := inst.serveRegistry(); err != nil {
		return nil, errors.Join(err, inst.Close())
	}
	if external == nil && inst.registry != nil {
		schemas.SetRegistry(validation.BuiltIn{Server: inst.registry})
	}

	if err := inst.serveProxy(); err != nil {
		return nil, errors.Join(err, inst.Close())
	}
	if err := inst.serveTables(); err != nil {
		return nil, errors.Join(err, inst.Close())
	}
	if err := inst.serveConsole(); err != nil {
		return nil, errors.Join(err, inst.Close())
	}
	return inst, nil
}

// Close stops the console, the table writer, the HTTP proxy, the schema registry and then the node.
func (n *instance) Close() error {
	if n.console != nil {
		n.console.Close()
	}
	if n.tables != nil {
		n.tables.Close()
	}
	if n.proxy != nil {
		n.proxy.Close()
	}
	if n.registry != nil {
		n.registry.Close()
	}
	return n.Node.Close()
}
