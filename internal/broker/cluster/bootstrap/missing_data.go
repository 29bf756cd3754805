package bootstrap

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
)

// quorumTimeout is how long a node that has lost all its data looks for a quorum, whose controllers may be starting too.
const quorumTimeout = 10 * time.Second

// checkMissingData returns an error if a node that was formatted has only empty directories, and no quorum to join. The node
// responds to no controller meanwhile, so the others cannot count it as empty and form a new cluster with it.
func (o Options) checkMissingData(ctx context.Context) error {
	ids, err := readIdentities(o.FS, o.ownDirs())
	isEmpty := err == nil && ids == identities{}
	if !o.WasFormatted || !isEmpty || !o.restorePlan.IsZero() { // a restore is a deliberate new start
		return nil
	}

	// The later steps explain a rejected login, for which formatting would be the wrong advice.
	isRunning := func(c controller) bool { return c.knowsQuorum() || peer.Rejected(c.err) }
	for began := time.Now(); !isWholeQuorum(o.Config) && time.Since(began) < quorumTimeout; {
		if slices.ContainsFunc(o.queryAll(o.configuredControllers()), isRunning) {
			return nil
		}
		if sched.Sleep(ctx, discoveryBackoff) != nil {
			return ctx.Err()
		}
	}

	return fmt.Errorf("This node was formatted, but its directories (%s) are now empty or missing, and it has no running quorum to join. "+
		"Mount its volume or, if the disk was replaced, start the other controllers. To start over with a new, empty cluster, run: "+
		"kafka-storage format --cluster-id <new id> --config <file> (with --standalone for the first controller of a dynamic quorum)",
		strings.Join(o.ownDirs(), ", "))
}
