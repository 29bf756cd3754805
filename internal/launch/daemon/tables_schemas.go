package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"time"

	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/validation"
)

// schemaTimeout limits a table writer's request to a schema registry.
const schemaTimeout = 30 * time.Second

// externalRegistryLag is tables.WriterOptions.RegistryLag for a registry that may not catch up on request, as brolga's does.
const externalRegistryLag = time.Second

// tableSchemas gives a broker's table writer the schemas of its cluster.
type tableSchemas struct {
	n        *instance
	registry *schemaclient.Client
	// local is nil with an external registry. If the broker serves none, it is a private one, which connects on first use.
	local *registry.Server
}

func (n *instance) newTableSchemas() (_ *tableSchemas, err error) {
	s := &tableSchemas{n: n}
	if s.registry, err = validation.RemoteClient(n.cfg, os.ReadFile, time.Now); s.registry != nil || err != nil {
		return s, err
	}
	console, err := codec.ParseURLs(n.cfg.String("console.schema.registry.url"))
	if err != nil {
		return nil, fmt.Errorf("Invalid value for configuration console.schema.registry.url: %w", err)
	}
	o := schemaclient.Options{URLs: console.URLs, Timeout: schemaTimeout, Now: time.Now}
	if console.User != "" {
		o.Login = url.UserPassword(console.User, console.Password)
	}
	if !console.Configured() {
		if s.local = n.registry; s.local == nil {
			if s.local, err = registry.New(n.registryOptions()); err != nil {
				return nil, err
			}
		}
		o.URLs = []string{"http://localhost"}
		o.Transport = s.local.TransportAs(registry.User{Principal: auth.User("brolga-tables"), ReadOnly: true, Source: allSubjects{}})
	}
	s.registry, err = schemaclient.New(o)
	return s, err
}

func (s *tableSchemas) close() {
	if s.local != nil && s.local != s.n.registry {
		s.local.Close()
	}
}

// client implements tables.WriterOptions.Registry. Error rows are permanent, so it fails if there are schemas that it cannot read.
func (s *tableSchemas) client() (*schemaclient.Client, error) {
	if s.local == nil {
		return s.registry, nil
	}
	image := s.n.Image()
	if loss := image.SchemaLoss(registry.Topic); loss != "" {
		return nil, fmt.Errorf("topic %s %s; run brolga doctor", registry.Topic, loss)
	}
	if image.TopicByName(registry.Topic) != nil {
		return s.registry, nil
	}
	for record := range image.SchemaRecords() {
		if _, ok := record.(*wire.SchemaTopicRecord); ok {
			return nil, errors.New("the cluster's schemas are not in " + registry.Topic + "; set confluent.schema.registry.url on all brokers")
		}
	}
	return s.registry, nil // it asks the cluster, in case the image is outdated
}

// allSubjects is the registry.PermissionSource of a writer, which itself decides what each table may use.
type allSubjects struct{}

func (allSubjects) Permissions(context.Context, netip.Addr, []string) (registry.Permissions, error) {
	return registry.Permissions{Unrestricted: true}, nil
}
