package remotelog

import (
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// pageEntries is the number of entries at which a manifest becomes a page of its successor.
	pageEntries = 256
	// noAborts is span.firstAborted if no transaction was aborted.
	noAborts = math.MaxInt64

	// The encoded sizes of the elements of a manifest.
	spanSize  = 5 * 8
	pageSize  = spanSize + 16 + 3*4
	entrySize = spanSize + 16 + 5*4 + 8
	epochSize = 4 + 8
)

// span summarizes the offsets [base, end) of a segment or a page.
type span struct {
	base, end    int64
	bytes        int64 // size of the batches
	maxTimestamp int64
	firstAborted int64 // lowest first offset of the transactions whose abort markers are in the span
}

// entry describes a segment. Its batches, snapshot, footer and manifest are adjacent, in that order, from position on.
type entry struct {
	span
	Object
	position                                     int32
	snapshotLength, footerLength, manifestLength int32 // snapshotLength is 0 if there are no producers
	uploadedMs                                   int64
}

// placeholder reports whether the entry stands for offsets that a repair did not find, and whose loss has not been accepted.
func (e *entry) placeholder() bool { return e.footerLength == 0 }

func (e *entry) snapshot() location {
	return location{e.Object, e.position + int32(e.bytes), e.snapshotLength}
}
func (e *entry) footer() location   { return e.snapshot().next(e.footerLength) }
func (e *entry) manifest() location { return e.footer().next(e.manifestLength) }

// next returns the range of the given length that follows l.
func (l location) next(length int32) location {
	return location{l.Object, l.position + l.length, length}
}

// page refers to the entries of an earlier manifest. That manifest is in the object of its last entry, so it exists for
// as long as any of its segments is needed.
type page struct {
	span
	at location
}

// manifest lists the segments of a remote log: first those in pages, then entries. It is immutable.
type manifest struct {
	// firstUnstable is the first offset of the oldest transaction that is open at the end, or else the end offset.
	firstUnstable int64
	epochs        []commitlog.EpochEntry
	pages         []page
	entries       []entry // never empty
	// inherited is set if the manifest was written for another topic than the one that has read it. It is not stored.
	inherited bool
}

func (m *manifest) last() *entry { return &m.entries[len(m.entries)-1] }

func (m *manifest) base() int64 {
	if len(m.pages) > 0 {
		return m.pages[0].base
	}
	return m.entries[0].base
}

// logStart returns the log start offset at the time of the upload, at which the leader epochs were cut off.
func (m *manifest) logStart() int64 {
	firstEnd := m.entries[0].end
	if len(m.pages) > 0 {
		firstEnd = m.pages[0].end
	}

	// The log start offset is in the first page or segment, so an epoch that starts later does not show it.
	if len(m.epochs) == 0 || m.epochs[0].StartOffset >= firstEnd {
		return m.base()
	}
	return max(m.base(), m.epochs[0].StartOffset)
}

// pointer returns the pointer to a stored manifest, without Bytes and Version.
func (m *manifest) pointer(at location, start int64) metadata.RemoteLog {
	end := m.last().end
	return metadata.RemoteLog{
		StartOffset: start,
		EndOffset:   end,
		LastEpoch:   m.history().at(end - 1),
		Manifest:    metadata.ManifestLocation{Object: at.ID, Generation: at.Generation, Offset: at.position, Length: at.length},
	}
}

// size returns the length of the encoded manifest.
func (m *manifest) size() int {
	const fixedSize = sectionOverhead + 8 + 3*4 // with firstUnstable and the lengths of the three arrays
	return fixedSize + len(m.epochs)*epochSize + len(m.pages)*pageSize + len(m.entries)*entrySize
}

// summary returns the span of the entries, excluding pages.
func (m *manifest) summary() span {
	s := span{base: m.entries[0].base, end: m.last().end, maxTimestamp: batch.NoTimestamp, firstAborted: noAborts}
	for i := range m.entries {
		e := &m.entries[i]
		s.bytes += e.bytes
		s.maxTimestamp = max(s.maxTimestamp, e.maxTimestamp)
		s.firstAborted = min(s.firstAborted, e.firstAborted)
	}
	return s
}

// successor returns a copy of m to which an entry can be added. It omits everything that is wholly below start, because
// garbage collection may already have deleted it.
func (m *manifest) successor(start int64) *manifest {
	next := &manifest{
		epochs:  epochsIn(m.epochs, start, math.MaxInt64),
		pages:   slices.DeleteFunc(slices.Clone(m.pages), func(p page) bool { return p.end <= start }),
		entries: slices.DeleteFunc(slices.Clone(m.entries), func(e entry) bool { return e.end <= start }),
	}

	// If the list is still full, no entry was omitted, so the stored form of m can serve as a page.
	if len(next.entries) == pageEntries {
		next.pages = append(next.pages, page{span: m.summary(), at: m.last().manifest()})
		next.entries = nil
	}
	return next
}

// epochsIn returns the epochs of the offsets [from, to). The first one starts no earlier than from.
func epochsIn(epochs []commitlog.EpochEntry, from, to int64) []commitlog.EpochEntry {
	var out []commitlog.EpochEntry
	for i, e := range epochs {
		endsAfterFrom := i+1 == len(epochs) || epochs[i+1].StartOffset > from
		if e.StartOffset < to && endsAfterFrom {
			out = append(out, commitlog.EpochEntry{Epoch: e.Epoch, StartOffset: max(e.StartOffset, from)})
		}
	}
	return out
}

func (e *encoder) span(s span, o Object) {
	for _, v := range [...]int64{s.base, s.end, s.bytes, s.maxTimestamp, s.firstAborted} {
		e.int64(v)
	}
	e.uuid(o.ID)
	e.int32(o.Generation)
}

func (d *decoder) span() (span, Object) {
	s := span{base: d.int64(), end: d.int64(), bytes: d.int64(), maxTimestamp: d.int64(), firstAborted: d.int64()}
	return s, Object{ID: d.uuid(), Generation: d.int32()}
}

func (m *manifest) append(dst []byte, id identity) []byte {
	return appendSection(dst, manifestMagic, id, func(out *encoder) {
		out.int64(m.firstUnstable)
		out.int32(int32(len(m.epochs)))
		for _, epoch := range m.epochs {
			out.int32(epoch.Epoch)
			out.int64(epoch.StartOffset)
		}

		out.int32(int32(len(m.pages)))
		for _, page := range m.pages {
			out.span(page.span, page.at.Object)
			out.int32(page.at.position)
			out.int32(page.at.length)
		}

		out.int32(int32(len(m.entries)))
		for _, entry := range m.entries {
			out.span(entry.span, entry.Object)
			for _, v := range [...]int32{entry.position, entry.snapshotLength, entry.footerLength, entry.manifestLength} {
				out.int32(v)
			}
			out.int64(entry.uploadedMs)
		}
	})
}

func decodeManifest(b []byte, id identity) (*manifest, error) {
	in, err := openSection(b, manifestMagic, id)
	if err != nil {
		return nil, err
	}

	result := &manifest{firstUnstable: in.int64(), inherited: topicOf(b) != id.log.TopicID}
	result.epochs = make([]commitlog.EpochEntry, in.count(epochSize))
	for i := range result.epochs {
		result.epochs[i] = commitlog.EpochEntry{Epoch: in.int32(), StartOffset: in.int64()}
	}

	result.pages = make([]page, in.count(pageSize))
	for i := range result.pages {
		s, o := in.span()
		result.pages[i] = page{span: s, at: location{Object: o, position: in.int32(), length: in.int32()}}
	}

	result.entries = make([]entry, in.count(entrySize))
	for i := range result.entries {
		s, o := in.span()
		result.entries[i] = entry{
			span: s, Object: o, position: in.int32(),
			snapshotLength: in.int32(), footerLength: in.int32(), manifestLength: in.int32(),
			uploadedMs: in.int64(),
		}
	}

	if !in.complete() || !result.valid() {
		return nil, corrupt("malformed manifest")
	}
	return result, nil
}

// valid reports whether the segments have neither gaps nor overlaps, the epochs increase and all lengths are in range.
func (m *manifest) valid() bool {
	if len(m.entries) == 0 || len(m.entries) > pageEntries || m.base() < 0 {
		return false
	}

	next := m.base()
	follows := func(s span) bool {
		ok := s.base == next && s.end > s.base && s.bytes >= 0
		next = s.end
		return ok
	}

	for _, p := range m.pages {
		if !follows(p.span) {
			return false
		}
	}

	for _, e := range m.entries {
		sections := int64(e.snapshotLength) + int64(e.footerLength) + int64(e.manifestLength)
		negative := min(e.position, e.snapshotLength, e.footerLength, e.manifestLength) < 0
		tooLarge := e.bytes > math.MaxInt32-int64(e.position)-sections // positions in an object are int32
		if !follows(e.span) || negative || tooLarge {
			return false
		}
	}

	previous := commitlog.EpochEntry{Epoch: -1, StartOffset: -1}
	for _, e := range m.epochs {
		if e.Epoch <= previous.Epoch || e.StartOffset <= previous.StartOffset || e.StartOffset >= next {
			return false
		}
		previous = e
	}
	return true
}
