package gc

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// owner is a backup or a hold whose objects are all in the index.
type owner struct {
	key     string // see reference.key
	damaged bool   // one of the copies of its descriptor is unreadable
}

// index holds the objects of backups and holds from one run to the next. Descriptors and manifests are immutable, so each is read
// only once. Consecutive backups share most objects, and most objects have the same owners as many others, so the index takes
// about 24 bytes per object however many backups there are. The zero value is empty.
type index struct {
	owners  map[string]*owner
	objects []indexed  // sorted
	sets    [][]*owner // the sets of owners, which the objects share
}

// indexed is an object in the index.
type indexed struct {
	remotelog.Object
	set int32 // position of its owners in index.sets
}

func (x *index) find(o remotelog.Object) (int, bool) {
	return slices.BinarySearchFunc(x.objects, o, func(a indexed, b remotelog.Object) int { return compareObjects(a.Object, b) })
}

// add adds an owner and its objects, which may be unsorted and have duplicates.
func (x *index) add(newOwner *owner, objects []remotelog.Object) {
	slices.SortFunc(objects, compareObjects)
	objects = slices.Compact(objects)
	if x.owners == nil {
		x.owners = map[string]*owner{}
	}
	x.owners[newOwner.key] = newOwner

	// The two sorted lists are merged, and the sets are rebuilt. Objects that had the same set and that all gain the owner, or all do
	// not, share one new set.
	const noSet = -1
	type change struct {
		set   int32
		added bool
	}

	old, oldSets := x.objects, x.sets
	x.objects = make([]indexed, 0, max(len(old), len(objects)))
	x.sets = nil
	changed := map[change]int32{} // the position of each change's result in x.sets
	for len(old) > 0 || len(objects) > 0 {
		// The next object is only in old if order is negative, only in objects if it is positive, and otherwise in both.
		order := len(objects) - len(old) // only its sign matters, and only if one of them is empty
		if len(old) > 0 && len(objects) > 0 {
			order = compareObjects(old[0].Object, objects[0])
		}
		next := indexed{set: noSet}
		if order <= 0 {
			next, old = old[0], old[1:]
		}
		if order >= 0 {
			next.Object, objects = objects[0], objects[1:]
		}

		c := change{set: next.set, added: order >= 0}
		set, ok := changed[c]
		if !ok {
			var owners []*owner
			if c.set != noSet {
				owners = slices.Clone(oldSets[c.set])
			}
			if c.added {
				owners = append(owners, newOwner)
			}
			set = int32(len(x.sets))
			changed[c] = set
			x.sets = append(x.sets, owners)
		}
		x.objects = append(x.objects, indexed{next.Object, set})
	}
}

// retain removes the owners whose keys are not in keep, and the objects that only they had.
func (x *index) retain(keep map[string]bool) {
	maps.DeleteFunc(x.owners, func(key string, _ *owner) bool { return !keep[key] })
	for i := range x.sets {
		x.sets[i] = slices.DeleteFunc(x.sets[i], func(o *owner) bool { return !keep[o.key] })
	}
	x.objects = slices.DeleteFunc(x.objects, func(o indexed) bool { return len(x.sets[o.set]) == 0 })
}
