package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// firstCopyGrace is the time for which a table's first copy is trusted even if delete.retention.ms is shorter. The holes that it meets
// are nearly always older than the table, and those hide no deletion of a copied key.
const firstCopyGrace = time.Minute

// hasHoles reports whether the batches of a chunk that was fetched from an offset lack any offsets, as they do after compaction.
func (c *chunk) hasHoles(offset int64) bool {
	for _, h := range c.batches {
		if h.BaseOffset > offset || h.Count <= h.LastOffsetDelta {
			return true
		}
		offset = h.NextOffset()
	}
	return false
}

// checkTombstones notes in the progress whether a hole that the round has passed may have held the tombstone of a copied key. Compaction
// keeps a tombstone for delete.retention.ms, so that is impossible if the table has caught up more recently.
func (r *round) checkTombstones(ctx context.Context) error {
	p, now := r.progress, time.Now()
	p.CaughtUpMs = max(cmp.Or(p.CaughtUpMs, p.AppendedMs), r.caughtUpMs) // a stored progress may lack CaughtUpMs
	if p.AppendedMs == 0 {
		p.CaughtUpMs = now.Add(firstCopyGrace).UnixMilli()
	}

	if r.passedHoles && !p.MissedTombstones {
		retentionMs, err := r.source.deleteRetentionMs(ctx)
		if err != nil {
			return fmt.Errorf("failed to read delete.retention.ms: %w", err)
		}
		p.MissedTombstones = now.UnixMilli()-p.CaughtUpMs > retentionMs
	}

	if r.lag(p) == 0 {
		p.CaughtUpMs = r.began.UnixMilli()
	}
	return nil
}

// deleteRetentionMs returns the topic's delete.retention.ms, or 0 if the writer may not read it.
func (s *source) deleteRetentionMs(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	described, err := kadm.NewClient(s.client).DescribeTopicConfigs(ctx, s.name)
	if _, denied := errors.AsType[*kadm.AuthError](err); denied {
		return 0, nil
	}
	for _, topic := range described {
		err = topic.Err
		for _, c := range topic.Configs {
			if c.Key == "delete.retention.ms" {
				return strconv.ParseInt(c.MaybeValue(), 10, 64)
			}
		}
	}
	return 0, err
}
