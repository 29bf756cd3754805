package tables

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// mark is the metadata of a writer's offsets in the group. Offsets that a user has set, or that belong to an earlier topic or to the
// source of a mirror, lack it.
func (s *source) mark() string { return "table of " + s.clusterID + "/" + s.topicID() }

// checkLoss asks the group whether a new table had a predecessor. Copying does not depend on the group, so after a failure the
// question is left to a later round.
func (p *progress) checkLoss(ctx context.Context, s *source) {
	if !p.LossUnknown {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	offsets, err := kadm.NewClient(s.client).FetchOffsets(ctx, adminapi.TableGroup)
	p.LossUnknown = err != nil && !errors.Is(err, kerr.GroupIDNotFound)
	for _, o := range offsets[s.name] {
		p.LossUnknown = p.LossUnknown || o.Err != nil
		earlierVersion := o.Metadata == "" && o.LeaderEpoch >= 0 // the tools for resetting offsets set no epoch
		if o.At > 0 && (o.Metadata == s.mark() || earlierVersion) {
			p.Lost = true
		}
	}
}
