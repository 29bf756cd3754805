package remotelog

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// mode determines how an access obtains what is not in the cache.
type mode int

const (
	cachedOnly mode = iota // fails with ErrPending
	budgeted               // waits for the memory budget
	direct                 // downloads without a reservation
	fresh                  // like direct, but ignores the cache
)

// access reads the objects of a remote log for one operation.
type access struct {
	Log
	ctx  context.Context
	mode mode
}

func (l Log) access(ctx context.Context, m mode) access { return access{l, ctx, m} }

func (l Log) itemKey(o Object, position int32) itemKey { return itemKey{l.key, o.ID, position} }

// sectionCost returns an upper bound on the memory of a decoded section.
func sectionCost(at location) int64 { return int64(at.length) * 3 / 2 }

// decodeFunc decodes and validates a section.
type decodeFunc func(b []byte, id identity) (any, error)

// downloadSection requests a section from the store and decodes it, without using the cache.
func (l Log) downloadSection(ctx context.Context, at location, decode decodeFunc) (value any, err error) {
	if at.position < 0 || at.length < sectionOverhead || at.length > maxSectionBytes {
		return nil, corrupt("invalid location of a section in " + at.Name(l.storageID))
	}

	err = l.storage.store.download(ctx, at.Name(l.storageID), at.position, make([]byte, at.length), func(b []byte) (err error) {
		value, err = decode(b, identity{l.key, at.ID})
		return err
	})
	return value, err
}

// sectionItem returns an item that downloads a section once the cache has admitted it.
func (l Log) sectionItem(at location, decode decodeFunc) *item {
	return &item{
		keys:  []itemKey{l.itemKey(at.Object, at.position)},
		size:  sectionCost(at),
		class: section,
		load: func() (any, int, error) {
			value, err := l.downloadSection(l.storage.ctx, at, decode)
			if err != nil {
				return nil, 0, err
			}
			return value, 1, nil
		},
	}
}

// readSection returns a decoded section. It is not pinned, so the caller should not keep it while it waits.
func readSection[T any](reader access, at location, decode decodeFunc) (result T, err error) {
	cache := &reader.storage.cache
	key := reader.itemKey(at.Object, at.position)
	var value any
	var cached *item
	if reader.mode != fresh {
		cached = cache.pinLoaded(key)
	}

	switch {
	case cached != nil:
		value = cached.value
		cache.unpin(cached, false)
	case reader.mode == cachedOnly:
		err = ErrPending
	case reader.mode == budgeted:
		cached = cache.pin(key, false, func(func(itemKey) bool) *item { return reader.sectionItem(at, decode) })
		if err = reader.await(cached.done); err == nil {
			value, err = cached.value, cached.err
		}
		cache.unpin(cached, false)
	default: // direct or fresh
		if value, err = reader.downloadSection(reader.ctx, at, decode); err == nil && reader.mode == direct {
			cache.offer(key, value, sectionCost(at))
		}
	}

	// The cache key does not include the kind of section, so a wrong location can find a value of another type.
	result, ok := value.(T)
	if err == nil && !ok {
		err = corrupt("two kinds of sections have the same location in " + at.Name(reader.storageID))
	}
	return result, err
}

func manifestDecoder(b []byte, id identity) (any, error) { return decodeManifest(b, id) }

func footerDecoder(e entry) decodeFunc {
	return func(b []byte, id identity) (any, error) { return decodeFooter(b, id, &e) }
}

// root returns the manifest that the pointer refers to. The remote log must not be empty.
func (a access) root() (*manifest, error) {
	at := locationOf(a.pointer.Manifest)
	root, err := readSection[*manifest](a, at, manifestDecoder)
	if err == nil && (root.last().end != a.pointer.EndOffset || root.base() > a.pointer.StartOffset) {
		err = corrupt("the manifest in " + at.Name(a.storageID) + " has other offsets than its pointer")
	}
	if err == nil && root.inherited && !a.rewound {
		err = corrupt("the manifest in " + at.Name(a.storageID) + " belongs to another topic")
	}
	return root, damage(err, a.pointer.StartOffset, a.pointer.EndOffset)
}

// page returns the entries of a page, and checks that they match its summary.
func (a access) page(p *page) ([]entry, error) {
	m, err := readSection[*manifest](a, p.at, manifestDecoder)
	if err == nil && m.summary() != p.span {
		err = corrupt("the page in " + p.at.Name(a.storageID) + " does not match its manifest")
	}
	if err != nil {
		return nil, damage(err, p.base, p.end)
	}
	return m.entries, nil
}

func (l Log) placeholderError(e *entry) error {
	if e.ID.IsZero() {
		return damage(ErrMissing, e.base, e.end)
	}
	return damage(fmt.Errorf("a repair found no intact copy of %s: %w", e.Name(l.storageID), ErrMissing), e.base, e.end)
}

func (a access) footer(e *entry) (*footer, error) {
	if e.placeholder() {
		return nil, a.placeholderError(e)
	}
	f, err := readSection[*footer](a, e.footer(), footerDecoder(*e))
	return f, damage(err, e.base, e.end)
}

// snapshot returns the producer snapshot at the end of a segment. The caller must not modify it.
func (a access) snapshot(e *entry) ([]byte, error) {
	if e.placeholder() {
		return nil, a.placeholderError(e)
	}
	if e.snapshotLength == 0 {
		return commitlog.EmptyProducerSnapshot(), nil
	}
	b, err := readSection[[]byte](a, e.snapshot(), func(b []byte, id identity) (any, error) { return decodeSnapshot(b, id) })
	return b, damage(err, e.base, e.end)
}

// entries returns the segments that end after from and the log start offset, oldest first. If match is not nil, it skips
// the pages and segments for which match returns false. The iteration may be continued after an unreadable page.
func (a access) entries(root *manifest, from int64, match func(*span) bool) iter.Seq2[*entry, error] {
	from = max(from, a.pointer.StartOffset)
	wanted := func(s *span) bool { return s.end > from && (match == nil || match(s)) }
	return func(yield func(*entry, error) bool) {
		each := func(entries []entry) bool {
			for i := range entries {
				if wanted(&entries[i].span) && !yield(&entries[i], nil) {
					return false
				}
			}
			return true
		}

		for i := range root.pages {
			if !wanted(&root.pages[i].span) {
				continue
			}
			entries, err := a.page(&root.pages[i])
			if err != nil && !yield(nil, err) {
				return
			}
			if !each(entries) {
				return
			}
		}
		each(root.entries)
	}
}

// extent is the value of an item that holds verified blocks.
type extent struct {
	position int32
	data     []byte
}

// slice returns the part of the extent that holds blocks. The first of them must be in it, but later ones may be cut off.
func (x extent) slice(blocks []block) []byte {
	last := blocks[len(blocks)-1]
	from := blocks[0].position - x.position
	to := min(int(last.position-x.position+last.length), len(x.data))
	return x.data[from:to]
}

// extentItem returns an item for the first blocks, up to limit bytes (but at least one block) or the first cached one.
func (l Log) extentItem(object Object, blocks []block, limit int, cached func(itemKey) bool) *item {
	it := &item{class: unread}
	for i, b := range blocks {
		key := l.itemKey(object, b.position)
		if i > 0 && (it.size+int64(b.length) > int64(limit) || cached(key)) {
			break
		}
		it.keys = append(it.keys, key)
		it.size += int64(b.length)
	}

	it.size = int64(bufferSize(int(it.size)))
	blocks = slices.Clone(blocks[:len(it.keys)]) // so that the footer can be freed
	it.load = func() (any, int, error) { return l.downloadBlocks(l.storage.ctx, object, blocks) }
	return it
}

// downloadBlocks returns the intact blocks at the start of blocks and their number. If there are fewer than requested, it
// also returns the reason.
func (l Log) downloadBlocks(ctx context.Context, object Object, blocks []block) (verified extent, intact int, err error) {
	last := blocks[len(blocks)-1]
	position := blocks[0].position
	buf := l.storage.cache.buffers.get(int(last.position + last.length - position))

	err = l.storage.store.download(ctx, object.Name(l.storageID), position, buf, func(data []byte) error {
		verified, intact = extent{position: position, data: data[:0]}, 0 // each attempt starts over
		for _, b := range blocks {
			if checksum(data[len(verified.data):][:b.length]) != b.crc {
				return corrupt("CRC mismatch in a block")
			}
			verified.data = data[:len(verified.data)+int(b.length)]
			intact++
		}
		return nil
	})
	crcMismatch := errors.Is(err, ErrCorrupt) && !errors.Is(err, objstore.ErrShort)
	if err != nil && !crcMismatch {
		return extent{}, 0, err // a failed retry may have overwritten the blocks that were intact
	}
	return verified, intact, err
}

// pinBlocks returns the data of one or more of the first blocks, which are in segment seg, and the pinned item that holds
// it. A download covers up to limit bytes.
func (a access) pinBlocks(seg *entry, blocks []block, limit int, throttled bool) (*item, []byte, error) {
	cache := &a.storage.cache
	key := a.itemKey(seg.Object, blocks[0].position)
	if a.mode == cachedOnly {
		it := cache.pinLoaded(key)
		if it == nil {
			return nil, nil, ErrPending
		}
		return it, it.value.(extent).slice(blocks), nil
	}

	for {
		it := cache.pin(key, throttled, func(cached func(itemKey) bool) *item {
			return a.extentItem(seg.Object, blocks, limit, cached)
		})
		err := a.await(it.done)
		if err == nil {
			loaded := it.value.(extent)
			switch intactEnd := loaded.position + int32(len(loaded.data)); {
			case blocks[0].position < intactEnd:
				return it, loaded.slice(blocks), nil
			case blocks[0].position == intactEnd || loaded.data == nil: // this block is the corrupt one, or the request has failed
				err = it.err
			default: // an earlier block of a shared download is corrupt, but this one may be intact, so it is requested again
			}
		}

		cache.unpin(it, false)
		if err != nil {
			return nil, nil, damage(err, seg.base, blocks[0].end)
		}
	}
}

// await returns nil once done is closed, or the context's error.
func (a *access) await(done <-chan struct{}) error {
	if a.storage.opts.Sched.Wait(a.ctx, done) {
		return nil
	}
	return a.ctx.Err()
}
