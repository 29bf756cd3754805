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
	// HasSubjects reports whether there is a subject for the keys or values of a topic.
	HasSubjects func(ctx context.Context, topic string) (bool, error)
}

// subjectsTimeout limits the wait for a registry that is loading its schemas.
const subjectsTimeout = 3 * time.Second

// schemaAddress implements adminapi.SchemaAddressOperation.
func (a *API) schemaAddress(c *Call, query adminapi.SchemaTopic) (result adminapi.SchemaAddress, _ error) {
	if query.Topic != "" && !a.checkTopicAccess(c, auth.Describe, query.Topic) {
		return result, wire.Errorf(wire.TopicAuthorizationFailed, "%s needs the Describe permission on the topic.", c.principal())
	}

	result.Listener, _, _ = a.Config().Get("schema.registry.listener")
	registry := a.Registry.Load()
	if registry != nil && registry.URL != "" {
		result.Listener = registry.URL
	}

	if query.Topic != "" {
		result.Subjects = subjectsOf(c, registry, query.Topic)
	}
	return result, nil
}

// subjectsOf reports whether the registry has subjects for a topic. registry is nil if this process runs none.
func subjectsOf(c *Call, registry *Registry, topic string) adminapi.Subjects {
	if registry == nil && c.Image.TopicByName(metadata.SchemasTopic) == nil {
		return adminapi.NoSubjects
	}
	if registry == nil {
		return adminapi.UnknownSubjects
	}

	ctx, cancel := context.WithTimeout(context.Background(), subjectsTimeout)
	defer cancel()
	switch has, err := registry.HasSubjects(ctx, topic); {
	case err != nil:
		return adminapi.UnknownSubjects
	case has:
		return adminapi.SomeSubjects
	}
	return adminapi.NoSubjects
}
