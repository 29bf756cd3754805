package gc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

const (
	// concurrency is the number of concurrent requests for manifests or deletions.
	concurrency = 16
	// deleteBatch is the number of deletions between ownership checks.
	deleteBatch = 1000
	// maxCandidates limits the memory for candidates. Further garbage is left to later runs.
	maxCandidates = 1 << 20
	// maxDamaged limits adminapi.Collection.Damaged.
	maxDamaged = 100
	// candidateBytes estimates the memory for one object that is due for deletion.
	candidateBytes = 100
)

// mark records that a remote log needs an object.
type mark struct {
	remotelog.Object
	log    int32 // index in marks.keys
	listed bool  // sweep has found it in the store
}

// candidate describes the run that first found an object unmarked.
type candidate struct {
	at         time.Time
	generation int32
}

func compareObjects(a, b remotelog.Object) int {
	return cmp.Or(bytes.Compare(a.ID[:], b.ID[:]), cmp.Compare(a.Generation, b.Generation))
}

// marks holds the reachable objects of an image.
type marks struct {
	keys    []metadata.PartitionID
	objects []mark  // sorted, without duplicates
	damaged []error // per key; if any is set, objects is incomplete

	references []*reference
	listed     []bool // per object in Collector.backups, whether sweep has found it in the store
}

func (m *marks) find(o remotelog.Object) (int, bool) {
	return slices.BinarySearchFunc(m.objects, o, func(a mark, b remotelog.Object) int { return compareObjects(a.Object, b) })
}

// run performs one collection, based on image.
func (c *Collector) run(ctx context.Context, image *metadata.Image) error {
	started := c.opts.Now()
	if err := c.checkOwner(ctx); err != nil {
		return err
	}

	// The leader of a partition with a stale pointer may yet adopt uploads that nothing refers to now.
	for key, pointer := range image.RemoteLogs() {
		if pointer.Stale() {
			return fmt.Errorf("nothing can be deleted until the leader of %s-%d has searched for the uploads "+
				"that the quorum recovery has missed", image.TopicByID(key.TopicID).Name, key.Partition)
		}
	}

	exports, published, err := c.listBackups(ctx)
	if err != nil {
		return err
	}
	// The export is replaced before the holds are listed, because a restore may be taking one on it.
	if err := c.export(ctx, image, exports, published); err != nil {
		return err
	}

	reachable, err := c.mark(ctx, image)
	if err != nil {
		return err
	}
	if reachable.references, err = c.markBackups(ctx, image, published); err != nil {
		return err
	}
	reachable.listed = make([]bool, len(c.backups.objects))

	candidates, expired, err := c.sweep(ctx, image.Storage(), reachable, started)
	if err != nil {
		return err
	}

	// No data object is deleted if a manifest was unreadable or a descriptor had no intact copy, because the objects that it refers
	// to would pass for garbage.
	if err := c.report(ctx, image, reachable); err != nil {
		return err
	}

	c.candidates = candidates
	var deleted int
	for batch := range slices.Chunk(expired, deleteBatch) {
		// A clone of the cluster may have started since the last check.
		if err := c.checkOwner(ctx); err != nil {
			return err
		}
		gone := make([]bool, len(batch))
		err := c.opts.Sched.Parallel(len(batch), concurrency, func(i int) (err error) {
			gone[i], err = c.deleteOrSkip(ctx, batch[i].Name(c.storageID))
			return err
		})
		if err != nil {
			return err
		}
		for i, o := range batch {
			if gone[i] {
				delete(candidates, o)
				deleted++
			}
		}
	}

	if deleted > 0 {
		c.opts.Log.Info("Deleted unreferenced objects from the object store", "deleted", deleted, "referenced", len(reachable.objects),
			"inBackups", len(reachable.listed))
	}
	c.runAt = started.Add(c.opts.Interval)

	var problem string
	if skipped := c.skipped.Swap(nil); skipped != nil {
		problem = fmt.Sprint(health.SkippedObjects, *skipped)
		c.opts.Log.Warn("Skipped objects that cannot be deleted from the object store", "dataObjects", len(expired)-deleted, "err", *skipped)
		c.renewAt = time.Time{} // the store counts as unavailable until a deletion succeeds, such as that of the previous token
	}
	c.setStatus(func(s *adminapi.Collection) { s.CompletedMs, s.Error = c.opts.Now().UnixMilli(), problem })
	return nil
}

// deleteOrSkip deletes an object. If the store refuses, as Azure does for a blob with snapshots, the end of the run reports that. It
// returns an error only if the other objects would fail too.
func (c *Collector) deleteOrSkip(ctx context.Context, name string) (deleted bool, _ error) {
	err := c.opts.Storage.Store().Delete(ctx, name)
	if err == nil {
		return true, nil
	}

	for _, outage := range []error{ctx.Err(), objstore.ErrUnreachable, objstore.ErrTimeout, objstore.ErrNoCredentials} {
		if errors.Is(err, outage) {
			return false, err
		}
	}
	c.skipped.Store(&err)
	return false, nil
}

// mark reads all manifests. It continues after a damaged one, so that all of them are reported.
func (c *Collector) mark(ctx context.Context, image *metadata.Image) (*marks, error) {
	reachable := new(marks)
	for key, pointer := range image.RemoteLogs() {
		if !pointer.Empty() {
			reachable.keys = append(reachable.keys, key)
		}
	}

	reachable.damaged = make([]error, len(reachable.keys))
	var mu sync.Mutex
	err := c.opts.Sched.Parallel(len(reachable.keys), concurrency, func(i int) error {
		pointer, _ := image.RemoteLog(reachable.keys[i].TopicID, reachable.keys[i].Partition)
		err := c.opts.Storage.Log(c.storageID, reachable.keys[i], pointer).Objects(ctx, func(o remotelog.Object) {
			mu.Lock()
			defer mu.Unlock()
			reachable.objects = append(reachable.objects, mark{Object: o, log: int32(i)})
		})
		if _, damaged := errors.AsType[*remotelog.DamageError](err); damaged {
			reachable.damaged[i] = err
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	slices.SortFunc(reachable.objects, func(a, b mark) int { return compareObjects(a.Object, b.Object) })
	reachable.objects = slices.CompactFunc(reachable.objects, func(a, b mark) bool { return a.Object == b.Object })
	return reachable, nil
}

// sweep lists the data objects. It returns the candidates, and those among them that are due for deletion. It leaves
// objects with other names alone.
func (c *Collector) sweep(ctx context.Context, state metadata.Storage, reachable *marks, now time.Time) (
	candidates map[remotelog.Object]candidate, expired []remotelog.Object, err error) {
	candidates = map[remotelog.Object]candidate{}
	err = c.opts.Storage.Store().List(ctx, remotelog.DataPrefix(state.ID), func(listed objstore.Object) error {
		object, ok := remotelog.ParseObject(state.ID, listed.Name)
		if !ok {
			return nil
		}

		// Both the backups and the remote logs may need the object. report counts it as missing unless each has it as listed.
		j, backedUp := c.backups.find(object)
		if backedUp {
			reachable.listed[j] = true
		}
		i, marked := reachable.find(object)
		if marked {
			reachable.objects[i].listed = true
			return nil
		}
		if backedUp {
			return nil
		}

		if object.Generation >= state.Generation-1 {
			return nil // its upload may still be committed
		}

		first, known := c.candidates[object]
		// A backup that began in the generation of the first run may refer to a pointer that has been replaced since.
		later := state.Generation > first.generation
		switch {
		case known && later && now.Sub(first.at) >= c.opts.Interval:
			candidates[object] = first
			expired = append(expired, object)
		case known && !first.at.After(now): // if the clock was set back, the wait starts again instead
			candidates[object] = first
		case len(candidates) < maxCandidates:
			candidates[object] = candidate{at: now, generation: state.Generation}
		}
		return objstore.CheckMemory("the list of garbage", candidateBytes*int64(len(expired))) // a store may repeat an object
	})
	return candidates, expired, err
}

// report publishes the missing objects. It returns an error if the marks are incomplete.
func (c *Collector) report(ctx context.Context, image *metadata.Image, reachable *marks) (incomplete error) {
	missing := 0
	affected := make([]bool, len(reachable.keys))
	for _, o := range reachable.objects {
		if !o.listed {
			missing++
			affected[o.log] = true
		}
	}

	owners := map[string]bool{} // keys of the backups and holds that lack an object
	for i, o := range c.backups.objects {
		if reachable.listed[i] {
			continue
		}
		if _, counted := reachable.find(o.Object); !counted {
			missing++
		}
		for _, owner := range c.backups.sets[o.set] {
			owners[owner.key] = true
		}
	}

	var names []string
	for i, key := range reachable.keys {
		if !affected[i] && reachable.damaged[i] == nil {
			continue
		}
		name := fmt.Sprintf("%s-%d", image.TopicByID(key.TopicID).Name, key.Partition)
		if len(names) < maxDamaged {
			names = append(names, name)
		}
		if incomplete == nil && reachable.damaged[i] != nil {
			incomplete = fmt.Errorf("nothing can be deleted until %s is repaired with brolga storage repair: %w", name, reachable.damaged[i])
		}
	}

	backups, err := c.reportBackups(ctx, reachable.references, owners)
	incomplete = cmp.Or(incomplete, err)
	names = append(names, backups[:min(len(backups), maxDamaged-len(names))]...)

	if missing > c.Status().MissingObjects {
		c.opts.Log.Error("Objects are missing from the object store", "objects", missing, "affected", names)
	}
	c.setStatus(func(s *adminapi.Collection) { s.MissingObjects, s.Damaged = missing, names })
	return incomplete
}
