package api

import (
	"context"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Registry is the schema registry in a broker's process.
type Registry struct {
	// URL, if not "", replaces schema.registry.listener, so that tools find a registry whose port the system chose.
	URL string
	// Subjects catches up with the cluster's schemas until ctx ends, and describes those of a topic. It fails if it has never caught up.
	Subjects func(ctx context.Context, topic string) (adminapi.TopicSubjects, error)
	// Private means that the registry serves no clients, and must not connect while the cluster has no schemas.
	Private bool
}

// subjectsTimeout limits the wait for a registry that is loading its schemas.
const subjectsTimeout = 3 * time.Second

// schemaAddress implements adminapi.SchemaAddressOperation.
func (a *API) schemaAddress(c *Call, query adminapi.SchemaTopic) (result adminapi.SchemaAddress, err error) {
	if query.Topic != "" && !a.checkTopicAccess(c, auth.Describe, query.Topic) {
		return result, wire.Errorf(wire.TopicAuthorizationFailed, "%s needs the Describe permission on the topic.", c.principal())
	}

	result.Listener, _, _ = a.Config().Get("schema.registry.listener")
	registry := a.Registry.Load()
	if registry != nil && registry.URL != "" {
		result.Listener = registry.URL
	}

	if query.Topic != "" {
		result.TopicSubjects, err = subjectsOf(c, registry, query.Topic)
	}
	return result, err
}

var errSchemasNotLoaded = wire.Errorf(wire.CoordinatorLoadInProgress, "The broker has not been able to read topic _schemas yet.")

// subjectsOf describes the subjects of a topic. registry is nil while the process starts.
func subjectsOf(c *Call, registry *Registry, topic string) (adminapi.TopicSubjects, error) {
	stored := c.Image.TopicByName(metadata.SchemasTopic)
	if stored == nil && (registry == nil || registry.Private) {
		return adminapi.TopicSubjects{Subjects: adminapi.NoSubjects}, nil
	}
	if registry == nil {
		return adminapi.TopicSubjects{}, errSchemasNotLoaded
	}

	ctx, cancel := context.WithTimeout(context.Background(), subjectsTimeout)
	defer cancel()
	if stored != nil && stored.Partition(0).Leader == metadata.NoLeader {
		cancel() // nothing can have changed, and topics without a schema must not wait
	}

	found, err := registry.Subjects(ctx, topic)
	if err != nil {
		return found, errSchemasNotLoaded
	}
	return found, nil
}
