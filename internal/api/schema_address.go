package api

import (
	"context"
	"time"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/wire"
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
func (a *API) schemaAddress(c *Call, q adminapi.SchemaTopic) (result adminapi.SchemaAddress, _ error) {
	if q.Topic != "" && !a.checkTopicAccess(c, auth.Describe, q.Topic) {
		return result, wire.Errorf(wire.TopicAuthorizationFailed, "%s needs the Describe permission on the topic.", c.principal())
	}
	result.Listener, _, _ = a.Config().Get("schema.registry.listener")
	registry := a.Registry.Load()
	if registry == nil {
		return result, nil
	}
	if registry.URL != "" {
		result.Listener = registry.URL
	}
	if q.Topic != "" {
		ctx, cancel := context.WithTimeout(context.Background(), subjectsTimeout)
		defer cancel()
		if has, err := registry.HasSubjects(ctx, q.Topic); err == nil {
			result.HasSubjects = &has
		}
	}
	return result, nil
}
