package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/registry/validation"
)

// instance is a running node with its services.
type instance struct{ *host.Broker }

// startInstance starts a node, its schema registry, its HTTP proxy, its table writer and its console.
func startInstance(ctx context.Context, cfg *config.Static, opts node.Options) (*instance, error) {
	broker := &host.Broker{Config: cfg, Log: opts.Log, URLs: map[string]string{}}
	// The registry comes first, because the others use it.
	all := []*host.Service{services.Registry(), services.Proxy(), services.TableWriter(), services.Console()}
	opts.Preflight = func(listeners *security.Listeners) (err error) {
		for _, service := range all {
			err = errors.Join(err, broker.Check(service, listeners))
		}
		return err
	}

	// The node needs the validator in order to start, and the built-in registry needs the node. That registry is therefore attached below,
	// unless an external one is configured.
	external, err := validation.NewRemote(cfg, textfile.Read, time.Now)
	if err != nil {
		return nil, err
	}
	schemas := validation.New(opts.Log, time.Now)
	schemas.SetRegistry(external)
	opts.Schemas = schemas

	if broker.Node, err = node.Start(ctx, cfg, opts); err != nil {
		return nil, err
	}
	for _, service := range all {
		if err := broker.Serve(service); err != nil {
			return nil, errors.Join(err, broker.Close())
		}
		if service.ListenerKey == services.RegistryKey && broker.Registry != nil && external == nil {
			schemas.SetRegistry(validation.BuiltIn{Server: broker.Registry})
		}
	}
	if err := services.FollowSchemas(broker); err != nil {
		return nil, errors.Join(err, broker.Close())
	}
	return &instance{broker}, nil
}
