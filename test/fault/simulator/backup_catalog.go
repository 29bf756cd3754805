package simulator

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// catalogView is what has been read from the bucket, with the production readers but without going through any broker.
type catalogView struct {
	reader   *remotelog.Storage
	saved    map[wire.UUID]*savedBackup
	pointers map[metadata.PartitionID]pointerObjects
}

// savedBackup is a backup that is or was registered.
type savedBackup struct {
	objects []string // the names of its segments and manifest pages
	cut     *cut     // nil unless the backup is complete
	// pending is the number of transactions that are open in some partition, and prepared those among them that commit.
	pending, prepared int
}

type pointerObjects struct {
	pointer metadata.RemoteLog
	objects []string
}

// directStore reads a cluster's objects without faults or latency.
type directStore struct {
	objstore.Store
	b *backups
}

// Get implements objstore.Store.
func (s directStore) Get(ctx context.Context, name string, off int64, buf []byte) error {
	bucket, name := s.b.locate(name)
	return (&objstoretest.Client{Bucket: bucket}).Get(ctx, name, off, buf)
}

func (b *backups) store() objstore.Store {
	return directStore{&objstoretest.Client{Bucket: b.w.tier.bucket}, b}
}

func (b *backups) remoteLog(key metadata.PartitionID, p metadata.RemoteLog) remotelog.Log {
	if b.reader == nil {
		b.reader = remotelog.New(remotelog.Options{
			Store: b.store(), Sched: checkerScheduler(),
		})
	}
	return b.reader.Log(b.image.Storage().ID, key, p)
}

func (b *backups) objectsOf(key metadata.PartitionID, p metadata.RemoteLog) (names []string, err error) {
	id := b.image.Storage().ID
	err = b.remoteLog(key, p).Objects(context.Background(), func(o remotelog.Object) { names = append(names, o.Name(id)) })
	return slices.Compact(names), err
}

// registered reads and checks a backup when its registration is committed.
func (b *backups) registered(r metadata.Backup) {
	w, name := b.w, "backup "+catalog.ListedName(r)
	w.note("%s is registered in generation %d, complete: %v", name, r.Generation, r.Complete)
	d, err := catalog.Load(context.Background(), b.store(), b.image.Storage().ID, r)
	if err != nil {
		w.fail("B1 existence: %s is unreadable: %v", name, err)
		return
	}
	saved, c := new(savedBackup), &cut{w: w, name: name}
	b.saved[r.ID] = saved
	for t := range d.Image.Topics() {
		for number, mp := range t.Partitions() {
			in := d.Partition(keyOf(t, number))
			p := &cutPart{topic: t.Name, key: in.Key, epoch: mp.LeaderEpoch, start: in.Log.StartOffset, end: in.Log.EndOffset,
				log: b.commits.of(t.Name, in.Key, mp.LeaderEpoch)}
			w.note("%s has %v [%d, %d) in epoch %d, incomplete: %v", name, p, p.start, p.end, p.epoch, in.Incomplete)
			objects, err := b.objectsOf(in.Key, in.Log)
			if saved.objects = append(saved.objects, objects...); err == nil && r.Complete && b.checks(t.Name) {
				c.parts = append(c.parts, p)
				err = b.remoteLog(in.Key, in.Log).Scan(context.Background(), func(_ batch.Header, raw []byte) (err error) {
					p.entries, err = p.log.parse(p.entries, raw)
					return err
				})
			}
			if err != nil {
				c.fail("B1 existence", "%v is unreadable: %v", p, err)
				return
			}
		}
	}
	if !r.Complete {
		b.counts.Incomplete++
		return
	}
	saved.cut = c
	c.checkInstant(b.commits.elected)
	c.check()
	b.count(saved)
}

// weight returns how likely a backup is to be chosen for a restore. Those with unfinished transactions are preferred. It is 0
// unless the backup is complete and has the bank's topics.
func (b *backups) weight(id wire.UUID) int {
	saved := b.saved[id]
	if saved == nil || saved.cut == nil || saved.cut.prepared == nil {
		return 0
	}
	return 1 + 5*min(1, saved.pending) + 20*min(1, saved.prepared)
}

// count records what a complete backup has exercised.
func (b *backups) count(saved *savedBackup) {
	c, compacted := saved.cut, false
	for _, p := range c.parts {
		compacted = compacted || (isCompacted(p.topic) && len(p.entries) < p.log.search(p.end))
		for i, o := range p.outcomes() {
			if e := p.entries[i]; o == undecided && len(e.records) > 0 {
				if saved.pending++; c.prepared[e.ProducerID] {
					saved.prepared++
				}
			}
		}
	}
	_, omitted := c.firstOmitted()
	for n, did := range map[*int]bool{&b.counts.Complete: true, &b.counts.UnderLoad: omitted != nil, &b.counts.Compacted: compacted,
		&b.counts.OpenTxns: saved.pending > saved.prepared, &b.counts.PreparedTxns: saved.prepared > 0} {
		if did {
			*n++
		}
	}
}

// watchReferences checks the references periodically. Objects never reappear and the check also runs just before a backup or
// a hold is removed, so it covers all times.
func (b *backups) watchReferences() {
	b.checkReferences()
	b.w.after(200*time.Millisecond, nil, "references", b.watchReferences)
}

// checkReferences checks B1.
func (b *backups) checkReferences() {
	if len(b.w.found) > 0 {
		return
	}
	id, checked := b.image.Storage().ID, map[string]bool{}
	need := func(what string, objects ...string) {
		for _, name := range objects {
			if checked[name] {
				continue
			}
			checked[name] = true
			if bucket, at := b.locate(name); bucket.Object(at) == nil {
				b.w.fail("B1 existence: %s needs %s, which does not exist", what, name)
				return
			}
		}
	}
	needBackup := func(what string, backup wire.UUID) {
		if saved := b.saved[backup]; saved != nil {
			need(what, saved.objects...)
		}
	}
	for _, r := range b.image.Backups() {
		need("registered backup "+catalog.ListedName(r), catalog.DataObject(r).Name(id))
		needBackup("registered backup "+catalog.ListedName(r), r.ID)
	}
	for _, name := range b.w.tier.bucket.Names(id.String() + "/") {
		if r, ok := catalog.ParsePublishedName(id, name); ok {
			needBackup(name, r.ID)
		} else if strings.HasPrefix(name, catalog.HoldsPrefix(id)) {
			needBackup(name, b.held)
		}
	}
	for key, p := range b.image.RemoteLogs() {
		what := fmt.Sprintf("the pointer of %s-%d", b.image.TopicByID(key.TopicID).Name, key.Partition)
		if b.pointers[key].pointer != p {
			objects, err := b.objectsOf(key, p)
			if err != nil {
				b.w.fail("B1 existence: %s is unreadable: %v", what, err)
			}
			b.pointers[key] = pointerObjects{p, objects}
		}
		need(what, b.pointers[key].objects...)
	}
}

// requested is called before a broker's request to the store takes effect.
func (b *backups) requested(p *process, op objstoretest.Op, name string, f objstoretest.Fault) {
	if f.Late && strings.Contains(name, "/backups/") {
		// Nothing fences the publication of a descriptor. If it arrives after the backup has been deleted, the objects survive
		// only because the delay is shorter than the interval of garbage collection, which is an hour in production.
		b.w.after(f.Before+gcInterval/3, nil, "late request", b.w.tier.bucket.ApplyLate)
	}
	switch {
	case op != objstoretest.Put && op != objstoretest.Delete:
	case b.restoration != nil && b.plan.State().Lazy:
		b.w.fail("B8 restore: node %d of a lazy cluster tries to %s %s", p.node.id, op, name)
	case b.restoration != nil && strings.HasPrefix(name, b.plan.State().SourceId.String()):
		b.changesSource(p, op, name)
	case op == objstoretest.Put:
	case strings.Contains(name, "/data/"):
		b.counts.Collected++
	case strings.Contains(name, "/backups/"):
		b.checkReferences()
	}
}
