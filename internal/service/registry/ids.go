package registry

import (
	"errors"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry/store"
	"github.com/brolga-io/brolga/internal/service/registry/topiclog"
)

// assignID returns the ID of a candidate that has passed all checks: the one that an import asks for, the one that it already has
// in its context, or a new one.
func (c *call) assignID(req *schemaRequest, cand *candidate) (int32, error) {
	context := store.ContextOf(cand.subject)
	reservation := adminapi.SchemaReservation{
		Context: context, Highest: c.store.MaxID(context), Fingerprint: c.store.Fingerprint(context, &cand.content),
	}

	if req.ID > 0 {
		// The caller has checked, with checkImport, that an ID that is in use stands for the same schema.
		if len(c.store.ByID(context, req.ID)) > 0 {
			return req.ID, nil
		}
		// Original covers the text as it was sent, which may be formatted differently from the one that is stored.
		original := cand.content
		original.Text = req.Text
		reservation.ID, reservation.Original = req.ID, c.store.Fingerprint(context, &original)
		return c.log.Reserve(c.ctx, reservation)
	}

	// Equal GUIDs do not prove equal content.
	for _, id := range c.store.IDs(context, cand.content.GUID()) {
		if others := c.store.ByID(context, id); len(others) > 0 && others[0].Content().Equal(&cand.content) {
			return id, nil
		}
	}
	return c.log.Reserve(c.ctx, reservation)
}

// checkReferrers returns an error if importing a version in the place of a lost one would change the meaning of a schema that
// references it. The reservation of that schema's ID covers the IDs of all its references, so it is checked when the last
// one returns. Until then, the schema cannot be resolved.
func (c *call) checkReferrers(added *store.Version) error {
	for _, referrer := range c.store.Referrers(added) {
		with, original, complete := c.store.FingerprintsWith(referrer, added)
		if !complete {
			continue
		}

		// original matches if the references were already missing when the ID was reserved, so nothing is known of them.
		reservation := adminapi.SchemaReservation{
			Context: store.ContextOf(referrer.Subject), ID: referrer.ID, Fingerprint: with, Original: original,
		}
		_, err := c.log.Reserve(c.ctx, reservation)
		if _, rejected := errors.AsType[topiclog.RejectedError](err); rejected {
			return fail(codeNotPermitted, "The schema with ID %d references version %d of subject %s, and this import could change its "+
				"meaning. Import its lost references with their original IDs, or delete it permanently first.",
				referrer.ID, added.Number, added.Subject)
		} else if err != nil {
			return err
		}
	}
	return nil
}
