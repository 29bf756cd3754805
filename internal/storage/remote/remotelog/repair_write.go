package remotelog

import (
	"errors"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// writer builds the manifest of a repaired log, from its oldest segment to its newest.
type writer struct {
	*repairer
	manifest   *manifest
	manifestAt location // of the last manifest that was stored
}

// write stores the patches and the new manifest, and returns its pointer.
func (r *repairer) write(patches map[int]int) (metadata.RemoteLog, error) {
	w := &writer{repairer: r, manifest: new(manifest)}

	count := len(r.segments)
	last := r.segments[count-1]
	lastIsPatched := slices.Contains(slices.Collect(maps.Values(patches)), count)
	if last.base >= r.pointer.EndOffset && !lastIsPatched {
		count-- // another leader may still upload the records of the gap
	}

	for i := w.keepPages(); i < count; {
		var err error
		if end, ok := patches[i]; ok {
			p := &patch{repairer: r, first: i, after: end, writer: w}
			err = p.build()
			i = end
		} else {
			err = w.keep(i, i == count-1)
			i++
		}
		if err != nil {
			return r.pointer, err
		}
	}

	pointer := w.manifest.pointer(w.manifestAt, r.start)
	pointer.Version = r.original.pointer.Version
	var err error
	pointer.Bytes, err = r.open(pointer).bytes(w.manifest)
	return pointer, err
}

// needsCopy reports whether an object is from a generation that was rolled back. A restore would not look for it in the backup.
func (r *repairer) needsCopy(s segment) bool { return s.Generation > r.opts.Generation }

// keepPages takes over the pages before the first change, and returns the number of their segments.
func (w *writer) keepPages() (kept int) {
	// There is such a segment, because a repair that changes nothing is not written.
	changed := slices.IndexFunc(w.segments, func(s segment) bool { return s.damaged || s.found || w.needsCopy(s) })
	for _, p := range w.pages {
		if p.end > w.start && p.end <= w.segments[changed].base {
			w.manifest.pages = append(w.manifest.pages, p)
			w.addEpochs(p.base, p.end)
			for w.segments[kept].end <= p.end {
				kept++
			}
		}
	}
	return kept
}

// addEpoch records the leader epoch of an offset, unless it is the current one.
func (w *writer) addEpoch(epoch int32, offset int64) {
	if n := len(w.manifest.epochs); n == 0 && epoch >= 0 {
		w.manifest.epochs = []commitlog.EpochEntry{{Epoch: epoch, StartOffset: w.start}}
	} else if n > 0 && epoch > w.manifest.epochs[n-1].Epoch && offset > w.manifest.epochs[n-1].StartOffset {
		w.manifest.epochs = append(w.manifest.epochs, commitlog.EpochEntry{Epoch: epoch, StartOffset: offset})
	}
}

// addEpochs records the known leader epochs of the offsets [from, to).
func (w *writer) addEpochs(from, to int64) {
	var starts []int64
	for _, h := range w.histories {
		for _, e := range epochsIn(h.epochs, max(from, w.start), to) {
			starts = append(starts, e.StartOffset)
		}
	}
	slices.Sort(starts)
	for _, offset := range starts {
		w.addEpoch(w.epochAt(offset), offset)
	}
}

// turnPage makes room for another entry. If the manifest is full, its last stored form becomes a page.
func (w *writer) turnPage() {
	if len(w.manifest.entries) == pageEntries {
		w.manifest.pages = append(w.manifest.pages, page{span: w.manifest.summary(), at: w.manifestAt})
		w.manifest.entries = nil
	}
}

// keep adds the ith segment unchanged. If it ends a page or the log, its object has to hold the new manifest, so it is copied.
func (w *writer) keep(i int, last bool) error {
	segment := w.segments[i]
	w.turnPage()
	w.addEpochs(segment.base, segment.end)

	holdsManifest := last || len(w.manifest.entries) == pageEntries-1
	if !segment.damaged && (holdsManifest || w.needsCopy(segment)) {
		return w.copySegment(&segment.entry)
	}

	if segment.placeholder() {
		// A transaction that was aborted in the placeholder was either open before the damaged segments, or began in them.
		for i > 0 && w.segments[i-1].damaged {
			i--
		}
		producers, err := w.producersBefore(i)
		if err != nil {
			return err
		}
		segment.firstAborted = min(producers.FirstUnstable(), w.segments[i].base)
	}

	w.manifest.entries = append(w.manifest.entries, segment.entry)
	if holdsManifest {
		return w.storeManifest()
	}
	return nil
}

// copySegment stores the batches of an intact segment in a new object, together with the new manifest.
func (w *writer) copySegment(e *entry) error {
	object, f, err := StoredSegment{w.Log, *e}.download(w.ctx)
	if err != nil {
		return err
	}
	producers, err := w.producersAfter(e)
	if err != nil {
		return err
	}

	copied := &builder{data: object[:e.snapshot().position], position: e.position, footer: *f, producers: producers}
	return w.store(copied, e)
}

// store adds a new segment. It has the upload time of the one that it replaces, which retention may depend on, and the
// same end of its ID, so that a manifest from before the repair still leads to it.
func (w *writer) store(b *builder, replaced *entry) error {
	w.turnPage()
	object, err := w.storage.newObject(w.manifest, w.opts.Generation)
	if err != nil {
		return err
	}
	if !replaced.ID.IsZero() && replaced.end == b.footer.end {
		same := linkTo(replaced.Object)
		copy(object.ID[len(object.ID)-linkBytes:], same[:])
	}

	// No epochs are passed, because the callers have already added them to the manifest.
	if _, err := b.finish(w.manifest, nil, identity{w.key, object.ID}, object.Generation, replaced.uploadedMs); err != nil {
		return err
	}
	w.manifestAt = w.manifest.last().manifest()
	return w.storage.store.Put(w.ctx, object.Name(w.storageID), b.data)
}

// storeManifest stores the manifest as an object of its own, because its last segment is damaged.
func (w *writer) storeManifest() error {
	object, err := w.storage.newObject(w.manifest, w.opts.Generation)
	if err != nil {
		return err
	}
	if !w.manifest.valid() {
		return errors.New("the segments that were found do not form a valid manifest")
	}

	w.manifest.firstUnstable = w.start // it is unknown which transactions are open
	data := w.manifest.append(nil, identity{w.key, object.ID})
	w.manifestAt = location{Object: object, length: int32(len(data))}
	return w.storage.store.Put(w.ctx, object.Name(w.storageID), data)
}
