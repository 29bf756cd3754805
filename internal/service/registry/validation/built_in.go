package validation

import (
	"context"
	"errors"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// BuiltIn is a Registry in the same process.
type BuiltIn struct{ *registry.Server }

// Lookup implements Registry.
func (r BuiltIn) Lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	s, err := r.Server.Lookup(ctx, id, subject)
	if errors.Is(err, registry.ErrNotFound) {
		return nil, nil
	}
	return s, err
}
