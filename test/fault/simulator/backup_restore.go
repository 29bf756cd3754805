package simulator

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// restoreSpan is the duration of the faults and the load in a restored cluster.
const restoreSpan = 2500 * time.Millisecond

// restoration describes where a restored cluster came from.
type restoration struct {
	plan         *clusterrestore.Plan
	source       *cut
	sourceBucket *objstoretest.Bucket
	finishing    bool // restore finish has been requested
}

// restoreCluster prepares the restore of a backup as the command does, destroys the cluster, and runs the restored one.
func (b *backups) restoreCluster() {
	w, ctx, rng := b.w, context.Background(), b.rng
	store := &objstoretest.Client{Bucket: w.tier.bucket}
	o := clusterrestore.Options{SourceURL: "s3://source", Lazy: rng.IntN(4) == 0}
	for id := range int32(oneOf(rng, 3, 3, 4, 5)) {
		o.Brokers = append(o.Brokers, id+1)
	}
	var (
		d    *catalog.Descriptor
		plan *clusterrestore.Plan
	)
	entry, err := b.chooseBackup()
	if err == nil {
		d, err = catalog.Read(ctx, store, entry)
	}
	if err == nil {
		err = catalog.Verify(ctx, store, d, catalog.Options{Workers: 1})
	}
	if err == nil && !o.Lazy {
		o.HoldID, b.held = wire.UUID{0: 1}, d.ID
		err = catalog.Hold(ctx, store, entry, d, o.HoldID)
	}
	if err == nil {
		plan, err = clusterrestore.NewPlan(d, o)
	}
	if err != nil {
		w.fail("B8 restore: failed to prepare the restore of %s: %v", entry.ListedName(), err)
		return
	}
	if !o.Lazy && rng.IntN(3) == 0 && !b.deleteAllBackups() {
		return
	}
	b.checkReferences()
	w.note("RESTORE backup %s to %d brokers, lazy: %v", entry.ListedName(), len(o.Brokers), o.Lazy)
	b.counts.Restores++
	if o.Lazy {
		b.counts.Lazy++
	}
	if len(o.Brokers) != len(w.nodes) {
		b.counts.Resized++
	}
	for _, n := range w.nodes {
		n.kill("the cluster is destroyed")
	}
	w.close()
	next := b.newCluster(&restoration{plan: plan, source: b.saved[d.ID].cut, sourceBucket: w.tier.bucket}, len(o.Brokers))
	next.reportPanics(next.backups.runRestored)
	next.close()
	w.hash, w.count, w.planned, w.found = next.hash, next.count, w.planned+next.planned, append(w.found, next.found...)
	for name, n := range next.effective {
		w.effective[name] += n
	}
}

// chooseBackup returns a complete backup from the bucket.
func (b *backups) chooseBackup() (catalog.Entry, error) {
	all, err := catalog.List(context.Background(), b.store())
	if err == nil {
		_, err = catalog.Select(all, "")
	}
	if err != nil {
		return catalog.Entry{}, err
	}
	var weighted []catalog.Entry
	for _, e := range all {
		weighted = append(weighted, slices.Repeat([]catalog.Entry{e}, b.weight(e.ID))...)
	}
	return oneOf(b.rng, weighted...), nil
}

// deleteAllBackups leaves only the hold to protect the objects, and lets garbage collection run.
func (b *backups) deleteAllBackups() bool {
	b.counts.Held++
	if !b.runScript(func(s *script) {
		for s.update(); ; s.update() {
			if _, ok := b.image.Backup(b.held); !ok {
				break
			}
			for _, r := range s.image.Backups() {
				b.deleteBackup(s, r)
			}
		}
	}) {
		b.w.fail("B7 progress: the backups could not be deleted")
	}
	generation := b.image.Storage().Generation
	if !b.w.await(healLimit, func() bool { return b.image.Storage().Generation > generation+3 }) {
		b.w.fail("B7 progress: garbage collection does not run")
	}
	return len(b.w.found) == 0
}

// newCluster returns the simulation of a restored cluster. It continues the clock, the event numbers and the hash.
func (b *backups) newCluster(from *restoration, nodes int) *simulation {
	old, r := b.w, b.w.run
	r.Seed, r.Nodes, r.Span = ^r.Seed, nodes, min(r.Span, restoreSpan)
	w := newSimulation(r)
	w.run.seedParams.faultInterval = oneOf(b.rng, 200*time.Millisecond, 500*time.Millisecond, time.Second)
	w.begin, w.hash, w.count, w.sink = old.begin, old.hash, old.count, old.sink
	w.producerIDs = from.plan.State().FirstProducerId
	w.clients = &clients{w: w, nextPID: old.clients.nextPID, nextValue: old.clients.nextValue}
	w.clients.admin = &admin{client: w.clients.client(), c: w.clients}
	if b.rng.IntN(2) == 0 {
		w.tier.bucket = old.tier.bucket
	}
	w.tier.latency = oneOf(b.rng, 0, 20*time.Millisecond, 60*time.Millisecond) // so that downloads overlap with the faults
	next := w.backups
	next.restoration, next.counts, next.bank, next.copies = from, b.counts, b.bank, b.copies
	for _, p := range from.source.parts {
		if next.follows(p.topic) {
			*next.commits.of(p.topic, p.key, 0) = committedLog{slices.Clip(p.log.entries[:p.log.search(p.end)]), p.end}
		}
	}
	return w
}

// runRestored runs the application on the restored cluster, with faults from the very start, and checks the result.
func (b *backups) runRestored() {
	w := b.w
	w.startNodes()
	for _, n := range w.nodes {
		n.lostData = true // a restored partition starts with one in-sync replica, which must not lose its disk before others join
	}
	b.load()
	if b.rng.IntN(3) == 0 {
		s := new(script)
		w.clients.perform(s, func() {
			s.sleep(0, w.run.Span)
			b.finishRestore(s)
		})
	}
	w.plan()
	w.runUntil(w.now() + w.run.Span)
	w.await(2*restoreSpan, b.working) // so that new orders follow the restored ones; some faults last longer than this
	if !b.settle() {
		return
	}
	if c := b.checkCluster(); len(w.found) == 0 {
		b.checkContinuation(c)
	}
	if !b.plan.State().Lazy && !b.backUpNow() {
		return
	}
	if !b.runScript(b.finishRestore) || !w.await(healLimit, func() bool { return len(maps.Collect(b.image.SuspendedTopics())) == 0 }) {
		w.fail("B7 progress: restore finish does not resume retention")
	}
}

func (b *backups) finishRestore(s *script) {
	b.finishing = true
	for s.call(s.anyNode(), "finish", func(p *process) wire.ErrorCode {
		_, err := p.storageClient().FinishRestore(nil)
		return codeOf(err)
	}) != wire.None {
		s.sleep(50*time.Millisecond, 200*time.Millisecond)
	}
}

// checkContinuation checks that the restored cluster has decided each transaction of the backup as the backup prescribes, and that
// the share group has not gone back.
func (b *backups) checkContinuation(c *cut) {
	shares, _ := b.source.sharePositions()
	for _, saved := range b.source.parts {
		if !b.follows(saved.topic) {
			continue
		}
		log := b.commits.of(saved.topic, saved.key, 0)
		before, now := log.entries[:log.search(saved.end)].outcomes(), log.outcomes()
		for i, o := range before {
			e, want := log.entries[i], aborted
			if b.source.prepared[e.ProducerID] {
				want = committed
			}
			if o == undecided && !e.IsControl() && now[i] != want {
				c.fail("B8 restore", "the transaction at %v@%d is %v instead of %v", saved, e.BaseOffset, now[i], want)
			}
		}
		delivered := b.w.shared.records[b.w.seen.at(saved.topic, saved.key.TopicID, saved.key.Partition)]
		for offset := range shares[saved.key].start {
			if delivered[offset] != nil {
				c.fail("B8 restore", "%v@%d is delivered to the share group, which had finished it", saved, offset)
				break
			}
		}
	}
}

// unfinishedShares describes a record that the share group has yet to receive in a restored cluster, or returns "".
func (b *backups) unfinishedShares() (reason string) {
	if b.restoration == nil {
		return ""
	}
	shares, _ := b.source.sharePositions()
	t := b.image.TopicByName(steadyTopic)
	for number := range t.Partitions() {
		key, at := keyOf(t, number), b.w.seen.at(t.Name, t.ID, number)
		new(cut).visible(&cutPart{start: shares[key].end, entries: b.commits.of(t.Name, key, 0).entries}, func(r batch.Record) {
			if b.w.shared.records[at][r.Offset] == nil {
				reason = fmt.Sprintf("%v@%d was not delivered to the share group", at, r.Offset)
			}
		})
	}
	return reason
}

// unfinishedDownloads describes what a restore has yet to do, or returns "".
func (b *backups) unfinishedDownloads() string {
	state := b.image.Restore()
	if state.Lazy {
		return ""
	}
	for key := range b.image.RemoteLogs() {
		if b.image.Restoring(key.TopicID, key.Partition) {
			return fmt.Sprintf("%s-%d still has a pointer", b.image.TopicByID(key.TopicID).Name, key.Partition)
		}
	}
	held := b.restoration != nil && len(b.sourceBucket.Names(catalog.HoldsPrefix(state.SourceID))) > 0
	if held || state.NeedsSource() || !state.HoldID.IsZero() {
		return fmt.Sprintf("the hold has not been released: %+v", state)
	}
	return ""
}

// changesSource is called when a restored cluster writes to the source's directory, which it may do only to release its hold.
// From then on the source may delete everything, so it does.
func (b *backups) changesSource(p *process, op objstoretest.Op, name string) {
	source := b.plan.State().SourceId
	if op != objstoretest.Delete || !strings.HasPrefix(name, catalog.HoldsPrefix(source)) {
		b.w.fail("B8 restore: node %d tries to %s %s, which belongs to the source", p.node.id, op, name)
		return
	}
	store := &objstoretest.Client{Bucket: b.sourceBucket}
	for _, name := range b.sourceBucket.Names(remotelog.DataPrefix(source)) {
		must(store.Delete(context.Background(), name))
	}
}

// locate returns the bucket and the name under which an object of this cluster is stored.
func (b *backups) locate(name string) (*objstoretest.Bucket, string) {
	own, state := b.w.tier.bucket, b.image.Restore()
	if !state.NeedsSource() || own.Object(name) != nil {
		return own, name
	}
	if o, ok := remotelog.ParseObject(b.image.Storage().ID, name); ok {
		return b.sourceBucket, o.Name(state.SourceID)
	}
	return own, name
}

// checkRetention checks the start offset of the short topic.
func (b *backups) checkRetention(c *cut, p *cutPart) {
	var restored int64
	if b.restoration != nil {
		restored = b.source.part(shortTopic, 0).start
	}
	kept := 0
	for _, e := range p.log.entries[p.log.search(p.start):] {
		kept += len(e.raw)
	}
	switch {
	case p.start <= restored:
	case b.restoration != nil && !b.finishing:
		c.fail("B8 restore", "%v starts at %d instead of %d although retention is suspended", p, p.start, restored)
	case kept < shortBytes/2: // retention also counts the uncommitted batches
		c.fail("B2 content", "%v starts at %d, which leaves %d bytes despite retention.bytes=%d", p, p.start, kept, shortBytes)
	}
}
