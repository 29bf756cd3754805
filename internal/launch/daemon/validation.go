package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/schema"
	"github.com/brolga-io/brolga/internal/schema/registry"
	"github.com/brolga-io/brolga/internal/schema/validation"
)

// externalRegistry returns the registry that is configured for schema validation, or nil if there is none.
func externalRegistry(cfg *config.Static) (validation.Registry, error) {
	urls, userInfo := cfg.List("confluent.schema.registry.url"), cfg.String("confluent.basic.auth.user.info")
	if len(urls) == 0 {
		return nil, nil
	}
	return validation.NewRemote(urls, userInfo, time.Now)
}

// builtInRegistry adapts the node's own registry for schema validation.
type builtInRegistry struct{ *registry.Server }

// Lookup implements validation.Registry.
func (r builtInRegistry) Lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	s, err := r.Server.Lookup(ctx, id, subject)
	if errors.Is(err, registry.ErrNotFound) {
		return nil, nil
	}
	return s, err
}
