package simulator

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// damage is a data object that a fault has changed, until the operator has dealt with it.
type damage struct {
	name     string
	original []byte
	offsets  adminapi.OffsetRange
	// accepts is set if the operator accepts the loss instead of restoring the object.
	accepts bool
}

// damageObject deletes, truncates, corrupts or overwrites a segment, which is often the newest one.
func damageObject(w *simulation, rng *rand.Rand) bool {
	t, ctx := w.tier, context.Background()
	topic := t.image.TopicByName(oneOf(rng, steadyTopic, lossyTopic))
	if topic == nil || t.of(topic, 0).damage != nil || t.of(topic, 0).pointer.Empty() {
		return false
	}
	l, id := t.of(topic, 0), t.image.Storage().ID
	var segments []remotelog.Segment
	for s, err := range t.newReader(nil).Log(id, l.key, l.pointer).Segments(ctx) {
		if err != nil {
			w.fail("T1 existence: %v: %v", l.at, err)
			return false
		}
		segments = append(segments, s)
	}
	s := segments[oneOf(rng, len(segments)-1, rng.IntN(len(segments)))]
	name, store := s.Object.Name(id), &objstoretest.Client{Bucket: t.bucket}
	object := t.bucket.Object(name)
	l.damage = &damage{name, slices.Clone(object), adminapi.OffsetRange{From: s.Base, To: s.End}, l.topic == lossyTopic}
	kind := rng.IntN(4)
	switch kind { // this client has no faults
	case 0:
		_ = store.Delete(ctx, name)
	case 1:
		_ = store.Put(ctx, name, object[:rng.IntN(len(object))])
	case 2:
		_ = store.Put(ctx, name, t.bucket.Object(segments[0].Object.Name(id)))
	default:
		object[rng.IntN(len(object))] ^= 1 << rng.IntN(8)
	}
	w.note("damage of kind %d to %v of %v in %s", kind, l.damage.offsets, l.at, name)
	return true
}

// repair is the operator's response to damage. It checks T10.
func (t *tier) repair(p *process, l *remoteLog) {
	d := l.damage
	q := adminapi.RepairRequest{Topic: l.topic, Scrub: []adminapi.OffsetRange{d.offsets}, Apply: true}
	plan, err := p.tiering.Repair(q)
	t.w.note("repair of %v: %+v, %v", l.at, plan, err)
	if err != nil || l.damage != d {
		return
	}
	if pointer, _ := p.feed.image.RemoteLog(l.key.TopicID, l.key.Partition); plan.Intact() && pointer == l.pointer {
		l.damage = nil
		t.counts.Repairs++
		t.verifySoon()
	}
	for _, lost := range plan.Lost {
		if lost.From < d.offsets.From || lost.To > d.offsets.To {
			t.w.fail("T10 repair: %v has lost %v, but only %v are damaged", l.at, lost, d.offsets)
		}
	}
	switch {
	case len(plan.Lost) == 0:
	case d.accepts:
		l.holes, q.Accept = append(l.holes, plan.Lost...), plan.Lost
		_, err = p.tiering.Repair(q)
		t.w.note("accept-loss on %v: %v", l.at, err)
	default:
		_ = (&objstoretest.Client{Bucket: t.bucket}).Put(context.Background(), d.name, d.original) // this client has no faults
	}
}

// abandoned reports whether the operator has accepted the loss of the offsets [from, to).
func (l *remoteLog) abandoned(from, to int64) bool {
	for offset := from; offset < to; offset++ {
		if !slices.ContainsFunc(l.holes, func(h adminapi.OffsetRange) bool { return h.From <= offset && offset < h.To }) {
			return false
		}
	}
	return true
}

// unmountStore restarts a node with an empty store, and later with the right one. It checks T11.
func unmountStore(w *simulation, rng *rand.Rand) bool {
	t, n := w.tier, w.anyNode(rng)
	if t.image.Storage().StoreID.IsZero() || t.mountPoint != nil || n.proc == nil || n.holdOff {
		return false
	}
	t.unmounted, t.mountPoint = n, new(objstoretest.Bucket)
	n.kill("to unmount its store")
	n.startIn(0)
	w.endAfter(rng, 2*time.Second, 4*time.Second, t.mount)
	return true
}

// mount ends unmountStore.
func (t *tier) mount() {
	if t.mountPoint == nil {
		return
	}
	n, names := t.unmounted, t.mountPoint.Names("")
	t.unmounted, t.mountPoint = nil, nil
	if len(names) > 0 {
		t.w.fail("T11 identity: node %d has written %v to the wrong store", n.id, names)
	}
	if n.proc != nil {
		n.kill("to mount its store")
		n.startIn(0)
	}
}

// bucketOf returns the store that a node sees when it starts.
func (t *tier) bucketOf(n *node) *objstoretest.Bucket {
	if n == t.unmounted {
		return t.mountPoint
	}
	return t.bucket
}
