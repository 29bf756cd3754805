package daemon

import (
	"context"
	"errors"

	"github.com/brolga-io/brolga/internal/schema"
	"github.com/brolga-io/brolga/internal/schema/registry"
)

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
