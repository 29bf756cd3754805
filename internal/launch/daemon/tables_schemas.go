package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/registry"
	"github.com/brolga-io/brolga/internal/registry/validation"
	"github.com/brolga-io/brolga/internal/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/wire"
)

// schemaTimeout limits a table writer's request to a schema registry.
const schemaTimeout = 30 * time.Second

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
	console, err := schemas.ParseURLs(n.cfg.String("console.schema.registry.url"))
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
		o.Transport = s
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

// RoundTrip implements http.RoundTripper for the local registry. A producer can name any ID, so on a secured cluster an ID must belong
// to a subject that may be exported. References are not restricted, because registering one requires access to it.
func (s *tableSchemas) RoundTrip(r *http.Request) (*http.Response, error) {
	subjects := allowedSubjects{"*"}
	if strings.HasPrefix(r.URL.Path, "/schemas/") && s.n.IsSecured() {
		subjects = s.n.cfg.List("tables.allowed.topics")
	}
	return s.local.TransportAs(registry.User{Principal: auth.User("brolga-tables"), ReadOnly: true, Source: subjects}).RoundTrip(r)
}

// allowedSubjects is a registry.PermissionSource for patterns of config.MatchesTopic.
type allowedSubjects []string

func (a allowedSubjects) Permissions(_ context.Context, _ netip.Addr, topics []string) (registry.Permissions, error) {
	granted := registry.Permissions{Topics: map[string]int32{}}
	for _, topic := range topics {
		if config.MatchesTopic(a, topic) {
			granted.Topics[topic] = 1 << auth.Describe
		}
	}
	return granted, nil
}
