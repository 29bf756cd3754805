package remotelog

import (
	"context"
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// history has the leader epochs of a log that ends at end. Two logs of one cluster that have the same epoch at an offset are equal
// up to that offset (KIP-101).
type history struct {
	epochs []commitlog.EpochEntry
	end    int64
	// guessed lists the offsets of placeholders, whose epochs are unknown.
	guessed []Range
}

// at returns the leader epoch of an offset, or -1.
func (h history) at(offset int64) int32 {
	i := sort.Search(len(h.epochs), func(i int) bool { return h.epochs[i].StartOffset > offset })
	if i == 0 || offset >= h.end || within(h.guessed, offset) {
		return -1
	}
	return h.epochs[i-1].Epoch
}

func (m *manifest) history() history { return history{epochs: m.epochs, end: m.last().end} }

func within(ranges []Range, offset int64) bool {
	return slices.ContainsFunc(ranges, func(r Range) bool { return r.From <= offset && offset < r.To })
}

// localHistory returns the history of the local log. Its epochs are unknown if damage keeps them from being loaded, because a retry
// would not help, and the repair has other sources.
func (r *repairer) localHistory() (history, error) {
	if r.opts.Local == nil {
		return history{}, nil
	}

	epochs, err := r.opts.Local.Epochs()
	if err != nil && !errors.Is(err, commitlog.ErrCorrupt) {
		return history{}, err
	}
	return history{epochs: epochs, end: r.opts.Local.EndOffset()}, nil
}

// epochsDiffer reports whether two leader epochs are both known, and are not equal.
func epochsDiffer(a, b int32) bool { return a >= 0 && b >= 0 && a != b }

// epochAt returns the leader epoch that the repaired log must have at an offset, or -1 if that is unknown.
func (r *repairer) epochAt(offset int64) int32 {
	for _, h := range r.histories {
		if epoch := h.at(offset); epoch >= 0 {
			return epoch
		}
	}
	return -1
}

// trust adds the history of another copy of the log if it agrees with the pointer, and reports whether it does.
func (r *repairer) trust(h history) bool {
	last := min(h.end, r.pointer.EndOffset) - 1
	theirs, ours := h.at(last), r.epochAt(last)
	if ours < 0 {
		ours = r.pointer.LastEpoch // the epoch at that offset is unknown
	}
	if epochsDiffer(theirs, ours) {
		return false
	}

	r.histories = append(r.histories, h)
	return true
}

// open returns access to another remote log of the partition.
func (a access) open(p metadata.RemoteLog) access {
	a.pointer, a.rewound = p, true
	return a
}

// findLater returns the newest upload that continues the pointer, or the pointer itself. It considers the objects from a generation on.
func (r *repairer) findLater(generation int32) (metadata.RemoteLog, error) {
	heads, err := r.opts.Inventory.survey(r.ctx, r.key, generation)
	if err != nil {
		return r.pointer, err
	}

	var later []head
	for _, h := range heads {
		ok, err := r.continues(h)
		if err != nil {
			return r.pointer, err
		}
		if ok {
			later = append(later, h)
		}
	}

	best, err := r.choose(later, math.MaxInt64)
	if err != nil {
		return r.pointer, err
	}
	if best == nil {
		best = &head{pointer: r.pointer}
	}
	if r.plan.Forked {
		return best.pointer, nil
	}
	return r.addDamaged(best.pointer, generation)
}

// addDamaged extends a pointer by the damaged uploads that follow it, if the local log does not show how far the partition had got. The
// manifest of the result is then unreadable.
func (r *repairer) addDamaged(pointer metadata.RemoteLog, generation int32) (metadata.RemoteLog, error) {
	for _, damaged := range r.opts.Inventory.damaged {
		// If the footer is lost too, only the link shows to which partition the object belongs.
		follows := !pointer.Empty() && linkIn(damaged.Object) == linkTo(locationOf(pointer.Manifest).Object)
		ours := damaged.key == r.key || (damaged.key.TopicID.IsZero() && follows)
		localIsAhead := r.opts.Local != nil && r.opts.Local.EndOffset() > pointer.EndOffset
		if damaged.Generation < generation || !ours || localIsAhead {
			continue
		}

		remains, err := r.salvage(damaged.Object, pointer.EndOffset, math.MaxInt64)
		if err != nil {
			return pointer, err
		}

		// There is no manifest at this location. Reading it fails as damage, which makes a repair search from this object.
		next := pointer
		next.Manifest = metadata.ManifestLocation{Object: damaged.ID, Generation: damaged.Generation, Length: sectionOverhead}
		for _, run := range remains.runs {
			next.EndOffset = run.to
			_ = batch.ForEach(run.data, func(h batch.Header, _ []byte) error { // they have been verified
				next.LastEpoch = h.PartitionLeaderEpoch
				return nil
			})
		}

		switch {
		case remains.footer == nil:
			next.EndOffset++ // the number of lost records is unknown, but the loss must be reported
		case follows || remains.footer.base == pointer.EndOffset:
			next.EndOffset = remains.footer.end
		default:
			continue
		}

		if r.extends(next, pointer) {
			return r.addDamaged(next, generation)
		}
	}
	return pointer, nil
}

// extends reports whether the end offset and the last leader epoch of next allow it to replace current.
func (r *repairer) extends(next, current metadata.RemoteLog) bool {
	uncommitted := r.opts.Leading && next.EndOffset > r.opts.HighWatermark
	return next.EndOffset > current.EndOffset && next.LastEpoch >= current.LastEpoch && !uncommitted
}

// continues reports whether an upload extends the pointer without contradicting the local log.
func (r *repairer) continues(candidate head) (bool, error) {
	if !r.extends(candidate.pointer, r.pointer) {
		return false, nil
	}

	upload := r.open(candidate.pointer)
	root, err := upload.root()
	if err != nil {
		return false, err
	}
	if epochsDiffer(root.history().at(r.pointer.EndOffset-1), r.pointer.LastEpoch) {
		return false, nil
	}

	// A copy of the cluster writes other records in the same leader epochs. Unless the upload lists the pointer's own segment, the
	// batches at the pointer's end are therefore compared too.
	if !slices.ContainsFunc(root.entries, func(e entry) bool { return e.ID == r.pointer.Manifest.Object }) {
		if forked, err := conflict(upload.readRun, r.readRun, r.pointer.EndOffset-1); forked || err != nil {
			return false, err
		}
	}

	local, err := r.localHistory()
	if err != nil {
		return false, err
	}
	last := min(local.end, candidate.pointer.EndOffset) - 1
	if epochsDiffer(local.at(last), root.history().at(last)) {
		// A replica that has not led yet may itself be the one that has diverged, but not in its committed records.
		committed := min(last, r.opts.HighWatermark-1)
		agreesOnCommitted := !epochsDiffer(local.at(committed), root.history().at(committed))
		uploadIsNewer := candidate.pointer.LastEpoch > local.at(local.end-1)
		return !r.opts.Leading && agreesOnCommitted && uploadIsNewer, nil
	}

	forked, err := conflict(upload.readRun, r.readLocal, last)
	return !forked, err
}

// choose returns the last of the ordered heads that ends at or below limit and that no other contradicts, or nil. A copy of the
// cluster writes other records in the same leader epochs. Nothing shows which side is ours, so only their common part is used.
func (r *repairer) choose(heads []head, limit int64) (*head, error) {
	for _, best := range slices.Backward(heads) {
		if best.pointer.EndOffset > limit {
			continue
		}

		fork, err := r.findFork(best, heads)
		if err != nil {
			return nil, err
		}
		if fork < 0 {
			return &best, nil
		}

		limit = fork
		r.plan.Forked = true
	}
	return nil, nil
}

// findFork returns an offset at which one of the others conflicts with upload, or -1.
func (r *repairer) findFork(upload head, others []head) (int64, error) {
	own := map[wire.UUID]bool{}
	for e, err := range r.open(upload.pointer).all(0) {
		if err == nil {
			own[e.ID] = true
		} else if !isDamage(err) {
			return 0, err
		}
	}

	for _, other := range others {
		if own[other.pointer.Manifest.Object] {
			continue // it is an earlier state of the same log
		}
		last := min(upload.pointer.EndOffset, other.pointer.EndOffset) - 1
		if forked, err := conflict(r.open(upload.pointer).readRun, r.open(other.pointer).readRun, last); forked || err != nil {
			return last, err
		}
	}
	return -1, nil
}

// conflict reports whether two sources have different batches of the same leader epoch at an offset.
func conflict(a, b source, offset int64) (bool, error) {
	x, err := a.batchAt(offset)
	if x == nil {
		return false, err
	}
	y, err := b.batchAt(offset)
	if y == nil {
		return false, err
	}

	// Compaction changes the CRC of a batch when it removes records from it or sets its delete horizon.
	compacted := x.Count <= x.LastOffsetDelta || y.Count <= y.LastOffsetDelta || x.HasDeleteHorizon() || y.HasDeleteHorizon()
	return x.PartitionLeaderEpoch == y.PartitionLeaderEpoch && x.CRC != y.CRC && !compacted, nil
}

// Later is the result of FindLater.
type Later struct {
	// Log is the newest usable pointer, which may be the original one.
	Log metadata.RemoteLog
	// Omitted is set if there are even later uploads, which conflict with each other or need a damaged object.
	Omitted bool
}

// FindLater finds the uploads that followed an old pointer, as Repair does, but never writes to the store. generation is the garbage
// collection generation of the pointer's metadata. The log start offset rises to that of the last upload. With allowDamaged, the
// result may need a repair.
func (l Log) FindLater(ctx context.Context, inventory *Inventory, generation int32, allowDamaged bool) (Later, error) {
	// The high watermark serves as a limit on the end offset. Each round lowers it to before the first damage that it has found.
	r := &repairer{
		access: l.access(ctx, direct),
		opts:   RepairOptions{Inventory: inventory, Leading: true, HighWatermark: math.MaxInt64},
	}
	for {
		later, err := r.findLater(generation - 1) // the controller also accepts uploads of the previous generation
		result := Later{Log: l.pointer, Omitted: r.plan.Forked || r.opts.HighWatermark < math.MaxInt64}
		if err != nil || later == l.pointer {
			return result, err
		}

		later.StartOffset = max(later.StartOffset, l.pointer.StartOffset)
		usable := later.EndOffset
		for entry, err := range r.open(later).all(0) {
			if d, ok := errors.AsType[*DamageError](err); ok {
				usable = min(usable, d.To-1)
			} else if err != nil {
				return result, err
			} else if inventory.lacks(entry) || entry.placeholder() {
				usable = min(usable, entry.base)
			} else {
				later.Bytes += entry.bytes
			}
		}

		if usable == later.EndOffset || allowDamaged {
			result.Log = later
			return result, nil
		}
		r.opts.HighWatermark = usable
	}
}
