package remotelog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Range is the offsets [From, To).
type Range = commitlog.OffsetRange

// RepairOptions are the arguments of Repair. Inventory is required.
type RepairOptions struct {
	Inventory *Inventory
	// Local is the leader's log, or nil. It must not evict during the repair.
	Local *commitlog.Log
	// Leading is set if Local is being served. No upload that ends beyond HighWatermark is then adopted. Otherwise, an upload
	// may replace the local records from HighWatermark on.
	Leading       bool
	HighWatermark int64
	// Copies returns other remote logs of the partition that are known to be this cluster's, such as those of its backups. It may be
	// nil, and is called only if they are needed.
	Copies func() ([]Log, error)
	// Scrub selects the segments that are downloaded and verified. If Probe is set, the sections of all others are verified too.
	Scrub []Range
	Probe bool
	// Accept lists the offsets that may be abandoned. Reads of other lost offsets continue to fail.
	Accept []Range
	// DryRun prevents writes. Otherwise, new objects get the garbage collection generation Generation.
	DryRun     bool
	Generation int32
}

// RepairPlan describes what Repair has found. All ranges are in ascending order.
type RepairPlan struct {
	// Damaged lists the offsets of missing or corrupt objects, and Reason describes the first damage.
	Damaged []Range
	Reason  string
	// Corrupt lists the objects that exist but fail verification.
	Corrupt []Object
	// Found lists the offsets of intact objects that the pointer does not reach, and Unconfirmed those of them that were recognized by
	// nothing but their partition and leader epochs.
	Found, Unconfirmed []Range
	// Forked is set if uploads were ignored because they have different records at the same offsets.
	Forked bool
	// Rebuilt lists the damaged offsets that can be uploaded again without a loss.
	Rebuilt []Range
	// Lost lists the offsets of which there is no copy. Abandoning them aborts the transactions in Aborted, whose outcome is lost.
	Lost    []Range
	Aborted []commitlog.AbortedTxn
}

// segment is a part of the log that is being repaired.
type segment struct {
	entry
	found   bool // the pointer does not reach it
	damaged bool
}

// repairer holds the state of one repair. Its access is to the pointer or, once one has been found, to a later upload.
type repairer struct {
	access
	opts RepairOptions
	plan RepairPlan

	start        int64     // the new log start offset
	histories    []history // most reliable first
	localTrusted bool      // the local log agrees with the pointer
	pages        []page    // of the root manifest
	segments     []segment // from start to the new remote end
	copies       []source  // nil until they are needed
	unlinked     []Range   // offsets to whose objects no link leads
	original     Log       // the log on which Repair was called
}

// maxRepairAttempts limits how often a repair starts again because a segment that it has not scrubbed turns out to be damaged.
const maxRepairAttempts = 8

// Repair rebuilds the remote log from the objects in the store, the intact batches of damaged objects, the local log and the copies.
// If the pointer is stale or ends before the local log, it also adopts later uploads. It returns the pointer to propose, which is
// l's own after a dry run or if nothing can be improved. Existing objects are never modified.
//
// Repair holds about four segments in memory. A store that is unavailable results in an error, never in a loss.
func (l Log) Repair(ctx context.Context, opts RepairOptions) (metadata.RemoteLog, RepairPlan, error) {
	for attempt := 1; ; attempt++ {
		r := &repairer{access: l.access(ctx, fresh), opts: opts, original: l}
		pointer, err := r.run()
		if damage, ok := errors.AsType[*DamageError](err); ok && attempt < maxRepairAttempts {
			// The next attempt verifies these offsets first, and so treats them as damaged.
			opts.Scrub = append(slices.Clip(opts.Scrub), Range{From: damage.From, To: damage.To})
			continue
		}
		if err != nil {
			return l.pointer, RepairPlan{}, advise(err)
		}
		return pointer, r.plan, nil
	}
}

// run makes one attempt at the repair. It fills in r.plan, and returns the pointer to propose.
func (r *repairer) run() (metadata.RemoteLog, error) {
	unchanged := r.pointer
	if err := r.findSegments(); err != nil {
		return unchanged, err
	}
	if err := r.checkSegments(); err != nil {
		return unchanged, err
	}
	patches, err := r.planPatches()
	if err != nil {
		return unchanged, err
	}

	extended := r.pointer != unchanged && r.start < r.pointer.EndOffset
	improved := len(patches) > 0 || len(r.plan.Found) > 0 || extended
	if r.opts.DryRun || !improved {
		return unchanged, nil
	}
	return r.write(patches)
}

// findSegments covers the offsets from the log start offset to the new remote end with segments.
func (r *repairer) findSegments() (err error) {
	old := r.pointer
	localStart := int64(-1) // there is no local log
	if r.opts.Local != nil {
		if err := r.opts.Local.Load(); err != nil {
			return err
		}
		localStart = r.opts.Local.LocalStartOffset()
	}

	// The controller accepts uploads of the previous generation, so the search starts one before the last that is known. For a stale
	// pointer, that one is StaleGeneration-1.
	if old.Stale() {
		r.pointer, err = r.findLater(old.StaleGeneration - 2)
	} else if localStart > old.EndOffset {
		r.pointer, err = r.findLater(old.Manifest.Generation - 1)
	}
	if err != nil {
		return err
	}

	local, err := r.localHistory()
	if err != nil {
		return err
	}

	r.start = max(old.StartOffset, r.pointer.StartOffset)
	// The pointer itself shows only the leader epoch of its last record.
	last := commitlog.EpochEntry{Epoch: r.pointer.LastEpoch, StartOffset: r.pointer.EndOffset - 1}
	r.histories = []history{{epochs: []commitlog.EpochEntry{last}, end: r.pointer.EndOffset}}
	r.localTrusted = r.opts.Local != nil && r.trust(local)
	if r.localTrusted {
		r.start = max(r.start, r.opts.Local.StartOffset()) // the metadata may have missed a deletion
	}

	if r.segments, err = r.expand(r.access, r.start); err != nil {
		return err
	}
	// Any offsets between the remote end and the local log were evicted, so they were uploaded, but the search has not found them.
	if end := max(r.start, r.pointer.EndOffset); r.localTrusted && localStart > end {
		r.unlinked = append(r.unlinked, Range{From: end, To: localStart})
		r.noteReason(fmt.Errorf("offsets %d to %d are in neither the remote log nor the leader's log", end, localStart-1))
		r.segments = append(r.segments, r.placeholderFor(end, localStart, Object{})...)
	}

	for i := range r.segments {
		segment := &r.segments[i]
		segment.found = segment.found || segment.end > old.EndOffset
		if segment.placeholder() && i > 0 {
			segment.uploadedMs = r.segments[i-1].uploadedMs // its own is unknown
		}
	}
	return nil
}

// noteReason makes cause the plan's Reason, unless it already has one.
func (r *repairer) noteReason(cause error) { r.plan.Reason = cmp.Or(r.plan.Reason, cause.Error()) }

// placeholderFor returns a placeholder for the offsets [from, to), if there are any. o is the object that had the last of them, or zero.
func (r *repairer) placeholderFor(from, to int64, o Object) []segment {
	if from >= to {
		return nil
	}
	// With these values, no read or timestamp lookup skips the placeholder, and its producer state is unreadable rather than empty.
	now := r.storage.opts.Now().UnixMilli()
	e := entry{span: span{base: from, end: to, bytes: 1, maxTimestamp: now}, Object: o, snapshotLength: 1, uploadedMs: now}
	return []segment{{entry: e, damaged: true}}
}

// expand returns the segments of a remote log from an offset on. It searches the store for those that the manifest fails to list.
func (r *repairer) expand(reader access, from int64) (all []segment, err error) {
	if from >= reader.pointer.EndOffset {
		return nil, nil
	}

	// search adds the segments of [base, end), whose entries an error has made unreadable. If that is not damage, it is returned.
	search := func(cause error, base, end int64, last Object) error {
		if !isDamage(cause) {
			return cause
		}
		r.noteReason(cause)
		found, err := r.search(max(from, base), end, last)
		for _, s := range found {
			s.found = true
			all = append(all, s)
		}
		return err
	}

	root, err := reader.root()
	if err != nil {
		err = search(err, from, reader.pointer.EndOffset, locationOf(reader.pointer.Manifest).Object)
		return all, err
	}

	own := len(r.histories) // the index of this manifest's history
	r.histories = append(r.histories, root.history())
	if reader.pointer == r.pointer {
		r.pages = root.pages
	}

	all = r.placeholderFor(from, root.base(), Object{}) // the manifest may start later
	reader.pointer.StartOffset = from
	for entry, err := range reader.entries(root, from, nil) {
		unreadable, _ := errors.AsType[*DamageError](err)
		switch {
		case unreadable != nil: // a page
			i := slices.IndexFunc(root.pages, func(p page) bool { return p.base == unreadable.From })
			err = search(err, unreadable.From, unreadable.To, root.pages[i].at.Object)
		case err != nil: // returned below
		case entry.placeholder():
			r.histories[own].guessed = addRange(r.histories[own].guessed, entry.base, entry.end)
			err = search(reader.placeholderError(entry), entry.base, entry.end, entry.Object)
		case entry.base < from && from > r.start: // it overlaps its neighbor, so its batches must be copied
			all = append(all, r.placeholderFor(from, entry.end, entry.Object)...)
		default:
			all = append(all, segment{entry: *entry})
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// search returns the segments of [from, to), which no manifest lists. last is the object that ends at to, or zero if that is unknown.
// It follows the links between the objects back to an intact manifest.
func (r *repairer) search(from, to int64, last Object) (tail []segment, err error) {
	inventory := r.opts.Inventory
	if err := inventory.load(r.ctx); err != nil {
		return nil, err
	}

	// Each step goes back by one object, and puts the offsets that it has explained in front of tail. to and last then describe what
	// remains. The steps are limited, because the links could form a cycle.
	var intact *head
	for object, steps := last, 0; !object.ID.IsZero() && steps <= len(inventory.objects); steps++ {
		var previous Object
		if previous, intact, err = inventory.predecessor(r.ctx, object); err != nil {
			return nil, err
		}
		// A predecessor that does not fit is ignored. Its topic ID may differ, because a restored topic shares its original's objects.
		if intact != nil && (intact.key.Partition != r.key.Partition || intact.pointer.EndOffset > to) {
			intact, previous = nil, Object{}
		}
		if object == last && intact != nil {
			break // all remaining offsets after the head belong to last, so it need not be downloaded
		}

		// No manifest states the offsets of this object, so they are taken from what is left of it.
		remains, err := r.salvage(object, unknownBase, to)
		if err != nil {
			return nil, err
		}
		if len(remains.runs) > 0 {
			base := max(from, remains.runs[0].from)
			if intact != nil {
				base = max(from, intact.pointer.EndOffset)
			}
			end := max(base, min(to, remains.runs[len(remains.runs)-1].to))
			tail = slices.Concat(r.placeholderFor(base, end, object), r.placeholderFor(end, to, last), tail)
			to, last = base, previous
		}

		isFirstSegment := linkIn(object) == (link{})
		if to <= from || isFirstSegment {
			return append(r.placeholderFor(from, to, last), tail...), nil
		}
		if intact != nil {
			break
		}
		object = previous
	}

	// If the links have ended before an intact manifest, only the leader epochs can identify the earlier segments.
	if intact == nil {
		if intact, err = r.searchByEpoch(from, to, last); intact == nil {
			return append(r.placeholderFor(from, to, last), tail...), err
		}
	}

	older, err := r.expand(r.open(intact.pointer), from)
	return slices.Concat(older, r.placeholderFor(max(from, intact.pointer.EndOffset), to, last), tail), err
}

// searchByEpoch returns the newest upload in (from, to] whose leader epoch fits, or nil. It is for objects without links, and for
// the loss of several in a row.
func (r *repairer) searchByEpoch(from, to int64, last Object) (*head, error) {
	heads, err := r.opts.Inventory.survey(r.ctx, r.key, 0) // all generations
	if err != nil {
		return nil, err
	}

	r.unlinked = append(r.unlinked, Range{From: from, To: to})
	heads = slices.DeleteFunc(heads, func(h head) bool {
		end := h.pointer.EndOffset
		if end <= from || end > to {
			return true
		}
		return h.pointer.LastEpoch > r.pointer.LastEpoch || epochsDiffer(h.pointer.LastEpoch, r.epochAt(end-1))
	})

	if !last.ID.IsZero() {
		to-- // our segment that ends there is the damaged one
	}
	h, err := r.choose(heads, to)
	if h != nil {
		r.plan.Unconfirmed = addRange(r.plan.Unconfirmed, from, h.pointer.EndOffset)
	}
	return h, err
}

// checkSegments marks the segments that are damaged.
func (r *repairer) checkSegments() error {
	workers := surveyRequests
	if len(r.opts.Scrub) > 0 {
		workers = prefixRequests // each holds a whole segment in memory
	}

	failures := make([]error, len(r.segments))
	err := r.storage.opts.Sched.Parallel(len(r.segments), workers, func(i int) error {
		failures[i] = r.checkSegment(&r.segments[i].entry)
		if isDamage(failures[i]) {
			return nil
		}
		return failures[i]
	})
	if err != nil {
		return err
	}

	for i := range r.segments {
		segment := &r.segments[i]
		segment.damaged = failures[i] != nil
		if segment.damaged {
			r.noteReason(failures[i])
			if errors.Is(failures[i], ErrCorrupt) {
				r.plan.Corrupt = append(r.plan.Corrupt, segment.Object)
			}
			r.plan.Damaged = addRange(r.plan.Damaged, max(segment.base, r.start), segment.end)
		} else if segment.found {
			r.plan.Found = addRange(r.plan.Found, max(segment.base, r.start), segment.end)
		}
	}
	return nil
}

// checkSegment verifies a segment as thoroughly as the options require, which may be not at all.
func (r *repairer) checkSegment(seg *entry) error {
	switch {
	case seg.placeholder():
		return r.placeholderError(seg)
	case slices.ContainsFunc(r.opts.Scrub, func(s Range) bool { return s.From < seg.end && s.To > seg.base }):
		_, err := StoredSegment{r.Log, *seg}.Download(r.ctx)
		return err
	case r.opts.Probe || r.opts.Inventory.lacks(seg):
		// The manifest is at the end of the object, so reading it also detects truncation.
		_, err := readSection[*manifest](r.access, seg.manifest(), manifestDecoder)
		if err != nil {
			return damage(err, seg.base, seg.end)
		}
		return r.scrub(seg, false)
	}
	return nil
}

// addRange appends [from, to) to ascending ranges, and joins it with the last one if they touch.
func addRange(ranges []Range, from, to int64) []Range {
	if n := len(ranges); n > 0 && ranges[n-1].To >= from {
		ranges[n-1].To = max(ranges[n-1].To, to)
		return ranges
	}
	return append(ranges, Range{From: from, To: to})
}

// planPatches determines what is lost in each series of damaged segments. It returns the series that may be rebuilt, as the index of
// the end by the index of the start. A series is rebuilt entirely or not at all, because each segment needs the producer state
// of its predecessor.
func (r *repairer) planPatches() (map[int]int, error) {
	patches := map[int]int{}
	for i := 0; i < len(r.segments); {
		end := i
		for end < len(r.segments) && r.segments[end].damaged {
			end++
		}
		if end == i {
			i++
			continue
		}

		series := &patch{repairer: r, first: i, after: end}
		err := series.build()
		if errors.Is(err, errNoRoom) && end < len(r.segments) {
			// The markers can take offsets from the next segment if that is rebuilt too, so the series is planned again with it.
			r.segments[end].damaged = true
			continue
		}
		if err != nil {
			return nil, err
		}

		r.plan.Lost = append(r.plan.Lost, series.lost...)
		r.plan.Aborted = append(r.plan.Aborted, series.undecided...)
		if len(series.lost) == 0 {
			r.plan.Rebuilt = addRange(r.plan.Rebuilt, series.from, series.to)
		}
		if r.accepts(series.lost...) {
			patches[i] = end
		}
		i = end
	}
	return patches, nil
}

// accepts reports whether each of the lost ranges is within one that may be abandoned.
func (r *repairer) accepts(lost ...Range) bool {
	for _, l := range lost {
		if !slices.ContainsFunc(r.opts.Accept, func(a Range) bool { return a.From <= l.From && a.To >= l.To }) {
			return false
		}
	}
	return true
}

// ReplicaCopy returns the remote log with which a follower passes its local records to the leader's Repair. Its objects have an
// altered topic ID, so that no search mistakes its start for the log start offset.
func (l Log) ReplicaCopy(p metadata.RemoteLog) Log {
	l.pointer = p
	l.key.TopicID[0] ^= 0xff
	return l
}
