package node

import (
	"context"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspeed"
)

const (
	// unresponsiveAfter is how long an operation may take on a node that does not have itself fenced, such as a single one.
	unresponsiveAfter = 10 * time.Second
	// repeatedStalls is the number of stalls in ten minutes at which a disk counts as slow.
	repeatedStalls = 3
	// slowBackgroundSync is the sync time from which a disk is slow with log.durability=os, where each sync has more to write.
	slowBackgroundSync = time.Second
	// limitingSync is the sync time from which the rate of a waiting producer is worth knowing.
	limitingSync = 10 * time.Millisecond
)

// watchHealth keeps the facts about the disks and the other brokers current until ctx ends. It never touches a disk.
func (n *Node) watchHealth(ctx context.Context) {
	ticker := time.NewTicker(diskspeed.Interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			n.announceDiskFailure()
			return
		case due := <-ticker.C:
			n.diskFacts.Store(new(n.judgeDisks(due)))
			n.departures.poll(n.Image())
		}
	}
}

// judgeDisks polls the meters, and returns the facts about the disks that hang or are slow.
func (n *Node) judgeDisks(due time.Time) (facts health.Facts) {
	self := n.cfg.NodeID()
	wantsFence := n.hanging != nil && n.hanging.Hangs.Load()
	cost := "Producers do not wait for its syncs, but changes of the metadata do if it holds the metadata log."
	if n.fsyncs() {
		cost = "Writes with acks=all, offset commits and transactions wait that long on the partitions that have an in-sync replica there."
	}

	for _, meter := range n.meters {
		disk, dir := meter.Poll(due, n.fsyncs() || wantsFence), logdir.AbsolutePath(meter.Dir)
		if wantsFence && disk.Blocked > diskspeed.Interval {
			facts.Add(health.DiskUnresponsive, self, "An operation in %s on broker %d has not returned for %v. "+
				"The broker is running, and has asked to be fenced until the disk responds.", dir, self, disk.Blocked)
		}
		if n.space.IsFake(meter.Dir) {
			continue // tests hide the speed of the host's disk together with its free space
		}

		if !wantsFence && disk.Blocked >= unresponsiveAfter {
			facts.Add(health.DiskUnresponsive, self, "An operation in %s on broker %d has not returned for %v. "+
				"Writes to its partitions are blocked.", dir, self, disk.Blocked)
		}

		sync := disk.Sync.Round(time.Millisecond)
		if disk.Slow && (n.fsyncs() || sync >= slowBackgroundSync) {
			facts.Add(health.DiskSlow, self, "Syncs in %s on broker %d have taken about %v for much of the last minute. %s", dir, self, sync, cost)
		} else if disk.Stalls >= repeatedStalls {
			facts.Add(health.DiskSlow, self, "The disk of %s on broker %d has stalled %d times in the last 10 minutes, "+
				"for at least 3 seconds each. Writes to its partitions wait during a stall.", dir, self, disk.Stalls)
		}
		if sync >= limitingSync && n.fsyncs() {
			facts.Add(health.SyncsLimitRate, self, "A sync in %s on broker %d takes about %v, "+
				"so a producer that waits for each record can write at most about %.3g records a second.", dir, self, sync, 1/sync.Seconds())
		}
	}
	return facts
}
