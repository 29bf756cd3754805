package gc

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

func (c *cluster) markDamaged(_ context.Context, id wire.UUID) error {
	if b, ok := c.image.Backup(id); ok {
		b.Damaged = true
		c.apply(new(b.Record()))
	}
	return nil
}

// backup registers and publishes a backup of the current pointers. It also returns the name of the descriptor's data object.
func (c *cluster) backup(excluded ...int32) (*catalog.Descriptor, []string) {
	c.t.Helper()
	id, err := c.storage.NewID()
	must(c.t, err)
	d := &catalog.Descriptor{StorageID: storageID, Image: c.image,
		Backup: metadata.Backup{ID: id, Generation: c.image.Storage().Generation, TimeMs: c.now.UnixMilli(), Complete: true}}
	for i := range int32(3) {
		p, _ := c.image.RemoteLog(topicID, i)
		if slices.Contains(excluded, i) {
			p = metadata.RemoteLog{StartOffset: p.EndOffset, EndOffset: p.EndOffset, LastEpoch: -1}
		}
		d.Partitions = append(d.Partitions, catalog.Partition{Key: key(i), Log: p, Excluded: slices.Contains(excluded, i)})
	}
	must(c.t, catalog.Upload(c.t.Context(), c.store, d))
	c.apply(new(d.Record()))
	must(c.t, catalog.Publish(c.t.Context(), c.store, d))
	*c.now = c.now.Add(time.Second)
	return d, []string{catalog.DataObject(d.Backup).Name(storageID)}
}

func (c *cluster) unpublish(d *catalog.Descriptor) {
	must(c.t, catalog.Unpublish(c.t.Context(), c.store, storageID, d.Backup))
}

func (c *cluster) expire(d *catalog.Descriptor) {
	c.unpublish(d)
	c.apply(&wire.RemoveBackupRecord{Id: d.ID})
}

func (c *cluster) entries() []catalog.Entry {
	entries, err := catalog.ListStorage(c.t.Context(), c.store, storageID)
	must(c.t, err)
	return entries
}

func (c *cluster) damaged(d *catalog.Descriptor) bool {
	b, _ := c.image.Backup(d.ID)
	return b.Damaged
}

func TestBackupsKeepTheirObjectsUntilTheyExpire(t *testing.T) {
	c := newCluster(t)
	old, idle := c.upload(0, 260), c.upload(1, 1)
	first, firstObject := c.backup()
	c.raiseStart(0, 258)
	recent := c.upload(0, 1)
	second, secondObject := c.backup()
	c.apply(&wire.RemoveTopicRecord{TopicId: topicID})
	c.pass(long)
	c.expect("with both backups", old, idle, recent, firstObject, secondObject)
	c.expire(first)
	c.pass(long)
	c.expect("with the second backup", old[258:], idle, recent, secondObject)
	must(t, catalog.Verify(t.Context(), c.store, second, catalog.Options{}))
	c.expire(second)
	c.pass(long)
	if c.expect("without backups"); c.Status().Error != "" || c.Status().MissingObjects > 0 {
		t.Errorf("status %+v", c.Status())
	}
}

func TestRegistrationOrPublicationAloneKeepsABackup(t *testing.T) {
	for name, harm := range map[string]func(*cluster, *catalog.Descriptor){
		"crash before publishing": (*cluster).unpublish,
		"metadata rollback":       func(c *cluster, d *catalog.Descriptor) { c.apply(&wire.RemoveBackupRecord{Id: d.ID}) },
	} {
		c := newCluster(t)
		objects := c.upload(0, 2)
		d, descriptor := c.backup()
		c.raiseStart(0, 2)
		c.prepare(1)
		harm(c, d)
		c.pass(long)
		c.expect(name, objects, descriptor)
	}
}

// The backup expires just after the hold is taken, which may be between any two requests of a run.
func TestHoldKeepsAnExpiredBackup(t *testing.T) {
	for holdAt, reached := 0, true; reached; holdAt++ {
		c := newCluster(t)
		objects := c.upload(0, 2)
		d, _ := c.backup()
		c.raiseStart(0, 2)
		c.pass(3 * time.Hour)
		c.apply(&wire.RemoveBackupRecord{Id: d.ID})
		c.restart()
		e, requests := c.entries()[0], 0
		reached = false
		c.store.Inject = func(objstoretest.Op, string) objstoretest.Fault {
			if requests++; requests > holdAt {
				reached, c.store.Inject = true, nil
				must(t, catalog.Hold(t.Context(), c.store, e, d, wire.UUID{7}))
				c.unpublish(d)
			}
			return objstoretest.Fault{}
		}
		if c.Step(t.Context()); !reached {
			break
		}
		for o := range c.candidates {
			if slices.Contains(objects, o.Name(storageID)) {
				t.Errorf("request %d: a held object is a candidate", holdAt)
			}
		}
		c.pass(long)
		c.expect(fmt.Sprint("held at request ", holdAt), objects)
		must(t, catalog.Release(t.Context(), c.store, storageID, wire.UUID{7}))
		c.pass(long)
		c.expect("after the release")
	}
}

func TestNothingIsDeletedUnlessAllBackupsAreRead(t *testing.T) {
	for name, test := range map[string]struct {
		object  func(d *catalog.Descriptor, segments []string) string
		fault   objstoretest.Fault
		damaged bool
	}{
		"descriptor outage":  {descriptorID, objstoretest.Fault{Err: objstore.ErrTimeout}, false},
		"corrupt descriptor": {descriptorID, objstoretest.Fault{FlipBit: 9}, true},
		"manifest outage":    {lastSegment, objstoretest.Fault{Err: objstore.ErrTimeout}, false},
		"corrupt manifest":   {lastSegment, objstoretest.Fault{FlipBit: 9}, true},
	} {
		c := newCluster(t)
		objects := c.upload(0, 2)
		d, descriptor := c.backup()
		c.raiseStart(0, 2)
		_, orphan := c.prepare(1)
		c.fail(objstoretest.Get, test.object(d, objects), test.fault)
		c.pass(long)
		c.expect(name, objects, descriptor, []string{orphan})
		if !strings.Contains(c.Status().Error, catalog.ListedName(d.Backup)) || c.damaged(d) != test.damaged {
			t.Errorf("%s: damaged is %v, status %+v", name, c.damaged(d), c.Status())
		}
		c.expire(d)
		c.pass(long)
		c.expect(name + ", after the backup was deleted")
	}
}

func descriptorID(d *catalog.Descriptor, _ []string) string       { return fmt.Sprintf("%x", d.ID[:]) }
func lastSegment(_ *catalog.Descriptor, segments []string) string { return segments[len(segments)-1] }

func TestOneIntactDescriptorIsEnoughToMark(t *testing.T) {
	for _, directory := range []string{"/data/", "/backups/"} {
		c := newCluster(t)
		objects := c.upload(0, 2)
		d, descriptor := c.backup()
		c.raiseStart(0, 2)
		c.prepare(1)
		for _, name := range c.store.Names(storageID.String() + directory) {
			if strings.Contains(name, descriptorID(d, nil)) {
				c.store.Object(name)[200] ^= 1
			}
		}
		c.pass(long)
		if c.expect(directory, objects, descriptor); !c.damaged(d) {
			t.Errorf("the copy in %s is corrupt, but the backup is not flagged", directory)
		}
	}
}

func TestMissingObjectFlagsOnlyItsBackups(t *testing.T) {
	c := newCluster(t)
	objects := c.upload(0, 2)
	first, _ := c.backup()
	c.upload(0, 1)
	second, _ := c.backup()
	c.raiseStart(0, 1)
	third, _ := c.backup()
	c.pass(time.Minute)
	must(t, c.store.Delete(t.Context(), objects[0]))
	c.pass(2 * time.Hour)
	if got, want := [3]bool{c.damaged(first), c.damaged(second), c.damaged(third)}, [3]bool{true, true, false}; got != want {
		t.Errorf("the backups are damaged: %v, want %v", got, want)
	}
	s := c.Status()
	if s.MissingObjects != 1 {
		t.Errorf("%d objects are missing, want 1", s.MissingObjects)
	}
	if len(s.Damaged) != 2 {
		t.Errorf("the status reports damage in %q, want 2 entries", s.Damaged)
	}
}

func TestCoordinatorWithTheWrongStoreFlagsNothing(t *testing.T) {
	c := newCluster(t)
	c.upload(0, 1)
	d, _ := c.backup()
	c.raiseStart(0, 1)
	c.store = objstoretest.New()
	c.restart()
	if c.pass(time.Hour); c.damaged(d) || !strings.Contains(c.Status().Error, "storage.url") {
		t.Errorf("damaged is %v, status %+v", c.damaged(d), c.Status())
	}
	// A new backup shows that the store is in use, and the old one is lost.
	c.backup()
	if c.pass(2 * time.Hour); !c.damaged(d) {
		t.Errorf("not flagged; status %+v", c.Status())
	}
}

// A directory store looks empty while its file system is not mounted.
func TestStoreThatLooksEmptyFlagsNothing(t *testing.T) {
	c := newCluster(t)
	c.upload(0, 1)
	d, _ := c.backup()
	c.pass(2 * time.Hour)
	mounted := c.store.Bucket
	c.store.Bucket = new(objstoretest.Bucket)
	if c.pass(2 * time.Hour); c.damaged(d) || c.Status().MissingObjects == 0 {
		t.Errorf("damaged is %v, status %+v", c.damaged(d), c.Status())
	}
	c.store.Bucket = mounted
	if c.pass(2 * time.Hour); c.damaged(d) || c.Status().MissingObjects > 0 {
		t.Errorf("after the store has returned, damaged is %v, status %+v", c.damaged(d), c.Status())
	}
}

func TestManifestsOfBackupsAreReadOnce(t *testing.T) {
	c := newCluster(t)
	c.upload(1, 1)
	const backups = 100
	for range backups {
		c.upload(0, 1)
		c.backup()
	}
	c.apply(&wire.RemoveTopicRecord{TopicId: topicID})
	before := c.store.Stats(objstoretest.Get).Requests
	c.pass(long)
	// Each backup has two copies of its descriptor and one new manifest, and all share that of the idle partition.
	if got := c.store.Stats(objstoretest.Get).Requests - before; got != 3*backups+1 {
		t.Errorf("%d GET requests, want %d", got, 3*backups+1)
	}
}

// The controller accepts a backup for as long as its generation lasts, which a coordinator's clock can prolong.
func TestCandidatesOutliveTheirGeneration(t *testing.T) {
	c := newCluster(t)
	objects := c.upload(0, 1)
	c.pass(long)
	c.raiseStart(0, 1)
	c.pass(time.Minute)
	generation := c.image.Storage().Generation
	for range 3 {
		state := c.image.Storage()
		state.CollectedMs = c.now.Add(time.Hour).UnixMilli()
		must(t, c.update(t.Context(), state))
		c.pass(time.Hour)
	}
	if g := c.image.Storage().Generation; g != generation {
		t.Fatalf("generation %d, want %d", g, generation)
	}
	c.expect("in the same generation", objects)
	c.pass(long)
	c.expect("in a later generation")
}

func TestExportsOnlyWithoutARecentBackup(t *testing.T) {
	c := newCluster(t)
	c.upload(0, 1)
	exports := func() int {
		return len(slices.DeleteFunc(c.entries(), func(e catalog.Entry) bool { return !e.Export }))
	}
	if c.pass(time.Minute); exports() != 1 {
		t.Errorf("%d exports before the first backup", exports())
	}
	for range 8 {
		c.backup()
		c.pass(15 * time.Minute)
	}
	if exports() != 0 {
		t.Errorf("%d exports while backups are taken", exports())
	}
	if c.pass(3 * time.Hour); exports() != 1 {
		t.Errorf("%d exports after the backups have stopped", exports())
	}
}

func TestExportsContinueForExcludedTieredPartitions(t *testing.T) {
	for excluded, want := range []bool{true, false} { // only partition 0 has remote records
		c := newCluster(t)
		c.upload(0, 1)
		for range 8 {
			c.backup(int32(excluded))
			c.pass(15 * time.Minute)
		}
		if got := slices.ContainsFunc(c.entries(), func(e catalog.Entry) bool { return e.Export }); got != want {
			t.Errorf("partition %d is excluded: export is %v, want %v", excluded, got, want)
		}
	}
}

func TestIndexMatchesAModel(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var x index
	model := map[string][]remotelog.Object{}
	for step := range 300 {
		key := fmt.Sprint(random.IntN(12))
		if _, ok := model[key]; ok {
			delete(model, key)
			keep := map[string]bool{}
			for key := range model {
				keep[key] = true
			}
			x.retain(keep)
		} else {
			model[key] = nil
			for range random.IntN(20) {
				model[key] = append(model[key], remotelog.Object{ID: wire.UUID{byte(random.IntN(40))}})
			}
			x.add(&owner{key: key}, slices.Clone(model[key]))
		}
		for id := range byte(40) {
			o := remotelog.Object{ID: wire.UUID{id}}
			var got, want []string
			i, found := x.find(o)
			if found {
				for _, owner := range x.sets[x.objects[i].set] {
					got = append(got, owner.key)
				}
			}
			for key, objects := range model {
				if slices.Contains(objects, o) {
					want = append(want, key)
				}
			}
			slices.Sort(got)
			if slices.Sort(want); !slices.Equal(got, want) || found != (len(want) > 0) {
				t.Fatalf("step %d: object %d has owners %v, want %v", step, id, got, want)
			}
		}
	}
}
