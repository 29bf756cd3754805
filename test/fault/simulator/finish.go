package simulator

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// healLimit is how long replicas may take to get back in sync after all faults have ended.
const healLimit = 60 * time.Second

// newestImage returns the newest image of any node.
func (w *simulation) newestImage() *metadata.Image {
	best := metadata.Empty()
	for _, n := range w.nodes {
		if p := n.proc; p != nil && p.feed != nil && p.feed.image.EndOffset() > best.EndOffset() {
			best = p.feed.image
		}
	}
	return best
}

// heal ends all faults and the load.
func (w *simulation) heal() {
	w.stopped = true
	w.net.heal()
	for _, n := range w.nodes {
		n.slow, n.holdOff, n.full = 0, false, false
		if p := n.proc; p != nil && !p.dead {
			p.pausedUntil = 0
			p.files.dieAt, p.files.failAt = 0, 0
			if p.feed != nil {
				p.feed.slow = 0
			}
		}
		n.startIn(time.Millisecond)
	}
	w.note("HEAL")
	if w.tier != nil {
		w.tier.heal()
	}
}

// awaitRecovery reports whether everything has finished within healLimit. A key advances by one record per poll, so a backlog with key
// order can take longer. The limit therefore starts again as long as further records complete.
func (w *simulation) awaitRecovery() bool {
	for {
		before := w.shared.order.completed()
		if w.await(healLimit, func() bool { return w.unfinished() == "" }) {
			return true
		}
		if w.shared.order.completed() == before {
			return false
		}
	}
}

// finish ends all faults, waits until everything is in sync, reads all records and runs the
// checkers.
func (w *simulation) finish() {
	w.heal()
	// Remote reads take time, during which a retried batch may be committed to a partition that has already been read. The
	// final read therefore continues until a pass completes instantly.
	for positions := map[readerOf]int64{}; ; {
		if !w.awaitRecovery() {
			w.fail("I24 liveness: not recovered %v after all faults ended: %s", healLimit, w.unfinished())
			return
		}
		began := w.now()
		if w.readAll(positions); w.now() == began || len(w.found) > 0 {
			break
		}
	}
	w.readOffsets()
	for _, n := range w.nodes {
		w.seen.image(n.proc, "at the end", n.proc.feed.next)
		w.seen.dump(n.proc, "at the end", true)
	}
	w.checkCompacted()
	w.runCheckers()
	w.shared.check()
	w.checkCoordinators() // last, because it advances time
	w.clients.offsetAdmin.check()
	w.clients.shareOffsetAdmin.check()
	if w.tier != nil {
		w.tier.checkLeaks()
	}
}

// unfinished describes why the cluster has not converged yet, or returns "" if it has.
func (w *simulation) unfinished() string {
	image := w.newestImage()
	for _, n := range w.nodes {
		p := n.proc
		switch {
		case p == nil:
			return fmt.Sprintf("node %d is not running", n.id)
		case p.feed.image != image && p.feed.image.EndOffset() != image.EndOffset():
			return fmt.Sprintf("node %d has stale metadata", n.id)
		case !p.registrar.alive() || !p.registrar.unfenced || image.Broker(n.id).Fenced:
			return fmt.Sprintf("node %d is fenced", n.id)
		}
	}
	for t := range image.Topics() {
		for number, mp := range t.Partitions() {
			if mp.Leader < 0 || len(mp.ISR) != len(mp.Replicas) || len(mp.AddingReplicas)+len(mp.RemovingReplicas) > 0 {
				return fmt.Sprintf("%s-%d has leader %d, ISR %v and replicas %v", t.Name, number, mp.Leader, mp.ISR, mp.Replicas)
			}
			if reason := w.laggingReplica(t, number, mp); reason != "" {
				return reason
			}
		}
	}
	if w.mirror != nil {
		return ""
	}
	if reason := w.unfinishedTransactions(); reason != "" {
		return reason
	}
	if w.backups != nil {
		return w.backups.unfinished()
	}
	if w.tier != nil {
		return cmp.Or(w.tier.unfinished(), w.clients.unfinished())
	}
	return w.clients.unfinished()
}

// laggingReplica describes a replica that is behind its leader's log or high watermark, or returns "" if there is none.
func (w *simulation) laggingReplica(t *metadata.Topic, number int32, mp *metadata.Partition) string {
	leader, err := w.node(mp.Leader).proc.replicas.FindByID(w.newestImage(), t.ID, number)
	if err != nil || leader.Log() == nil {
		return fmt.Sprintf("%s-%d is missing on its leader, node %d: %v", t.Name, number, mp.Leader, err)
	}
	end := leader.Log().EndOffset()
	for _, id := range mp.Replicas {
		part, err := w.node(id).proc.replicas.FindByID(w.newestImage(), t.ID, number)
		if err != nil || part.Log() == nil {
			return fmt.Sprintf("%s-%d is missing on node %d: %v", t.Name, number, id, err)
		}
		if part.HighWatermark() != end || part.Log().EndOffset() != end || part.Log().StartOffset() < leader.Log().StartOffset() {
			return fmt.Sprintf("%s-%d on node %d has start offset %d, end offset %d and high watermark %d; the leader has start offset %d and "+
				"end offset %d",
				t.Name, number, id,
				part.Log().StartOffset(), part.Log().EndOffset(), part.HighWatermark(), leader.Log().StartOffset(), end)
		}
	}
	return ""
}

// readerOf identifies the final read of a partition with one isolation level.
type readerOf struct {
	history.Partition
	isolation int8
}

// readAll reads every topic to its end, from the leaders. It starts at the given positions, and advances them.
func (w *simulation) readAll(positions map[readerOf]int64) {
	for t := range w.newestImage().Topics() {
		if replica.IsInternal(t.Name) || t.Name == keyedTopic || t.Name == deadTopic {
			continue
		}
		for number, mp := range t.Partitions() {
			w.readPartition(t, number, mp, positions)
		}
	}
}

func (w *simulation) readPartition(t *metadata.Topic, number int32, mp *metadata.Partition, positions map[readerOf]int64) {
	p := w.node(mp.Leader).proc
	part, err := p.replicas.FindByID(w.newestImage(), t.ID, number)
	if err != nil {
		w.fail("final read of %s-%d failed: %v", t.Name, number, err)
		return
	}
	at := w.seen.at(t.Name, t.ID, number)
	read := func(isolation int8, each func(
		d *wire.FetchResponsePartitionData, from int64, fn func(batch.Header, batch.Record), next *int64,
	) error, into *[]history.Poll) {
		next := max(part.Log().StartOffset(), positions[readerOf{at, isolation}])
		defer func() { positions[readerOf{at, isolation}] = next }()
		for next < part.HighWatermark() {
			before, req := next, fetchOf(t.ID, number, next)
			req.IsolationLevel = isolation
			d := p.awaitRecords(req)
			if start := part.Log().StartOffset(); start > next { // retention ran during a download
				next = start
				continue
			}
			err := each(d, next, func(b batch.Header, rec batch.Record) {
				*into = append(*into, history.Poll{
					Partition: at, Consumer: "final read", Offset: rec.Offset, Epoch: b.PartitionLeaderEpoch, Value: string(rec.Value), At: w.now(),
				})
			}, &next)
			if err != nil || d.ErrorCode != 0 || next == before {
				w.fail("final read of %v stopped at offset %d of %d: %v %v", at, next, part.HighWatermark(), d.ErrorCode, err)
				return
			}
		}
	}
	read(0, func(d *wire.FetchResponsePartitionData, from int64, fn func(batch.Header, batch.Record), next *int64) error {
		return eachRecordOf(d.Records, from, fn, next)
	}, &w.seen.h.Final)
	if t.Name == steadyTopic {
		read(readCommitted, committedRecords, &w.seen.h.FinalCommitted)
	}
}

// readOffsets records the committed offsets of each transactional ID's group.
func (w *simulation) readOffsets() {
	for _, id := range w.txnIDs() {
		leader := w.newestImage().TopicByName(metadata.OffsetsTopic).Partition(shard.PartitionOf(groupOf(id), 2)).Leader
		p, fetched := w.node(leader).proc, false
		p.call(func() {
			req := &wire.OffsetFetchRequest{GroupId: groupOf(id), RequireStable: true,
				Topics: []wire.OffsetFetchRequestTopic{{Name: steadyTopic, PartitionIndexes: []int32{0}}}}
			resp := p.groups.OffsetFetch(7, req)
			fetched = resp.ErrorCode == wire.None && resp.Topics[0].Partitions[0].ErrorCode == wire.None
			if fetched {
				w.seen.h.TxnOffsets = append(w.seen.h.TxnOffsets, history.TxnOffset{ID: id, Offset: resp.Topics[0].Partitions[0].CommittedOffset})
			}
		})
		if !w.await(10*time.Second, func() bool { return fetched }) {
			w.fail("I10: failed to fetch the offset committed by %s", id)
		}
	}
}

// runCheckers runs the checkers, after removing legitimately deleted data from the history: deleted topics, and records below
// a log's start offset.
func (w *simulation) runCheckers() {
	h := &w.seen.h
	if w.tier != nil {
		w.tier.checkStarts()
		w.tier.prepareHistory(h)
	}
	starts := map[history.Partition]int64{}
	for t := range w.newestImage().Topics() {
		for number, mp := range t.Partitions() {
			if part, err := w.node(mp.Leader).proc.replicas.FindByID(w.newestImage(), t.ID, number); err == nil {
				starts[w.seen.at(t.Name, t.ID, number)] = part.Log().StartOffset()
			}
		}
	}
	gone := func(p history.Partition, offset int64) bool {
		start, there := starts[p]
		return !there || offset < start || strings.HasPrefix(p.Topic, keyedTopic)
	}
	for i := range h.Produces {
		if p := &h.Produces[i]; p.Outcome == history.OK && gone(p.Partition, p.Offset) {
			p.Outcome = history.Unknown
		}
	}
	polls := h.Polls
	h.Polls = slices.DeleteFunc(slices.Clone(polls), func(p history.Poll) bool { return gone(p.Partition, p.Offset) })
	for _, f := range h.Check() {
		w.fail("%s", f)
	}
}
