package registry

import (
	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/schema/registry/store"
)

// assignID returns the ID of a candidate that has passed all checks: the one that an import asks for, the one that it already has
// in its context, or a new one.
func (c *call) assignID(req *schemaRequest, k *candidate) (int32, error) {
	context := store.ContextOf(k.subject)
	q := adminapi.SchemaReservation{Context: context, Highest: c.store.MaxID(context), Fingerprint: c.store.Fingerprint(context, &k.content)}
	if req.ID > 0 {
		if len(c.store.ByID(context, req.ID)) > 0 {
			return req.ID, nil
		}
		original := k.content
		original.Text = req.Text
		q.ID, q.Original = req.ID, c.store.Fingerprint(context, &original)
		return c.log.Reserve(c.ctx, q)
	}
	for _, id := range c.store.IDs(context, k.content.GUID()) {
		if others := c.store.ByID(context, id); len(others) > 0 && others[0].Content().Equal(&k.content) {
			return id, nil
		}
	}
	return c.log.Reserve(c.ctx, q)
}
