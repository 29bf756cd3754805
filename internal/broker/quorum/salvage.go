package quorum

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Salvage is like Inspect, but also passes a snapshot and all later batches, committed or not, to o. If the directory is damaged,
// it reads as far as an unbroken sequence of intact batches leads from offset 0 or from an intact snapshot.
func Salvage(fsys vfs.FS, dir string, o Subscriber) (Stored, error) {
	stored, damage := inspect(vfs.NewOverlay(fsys), dir, o)
	if !errors.Is(damage, ErrLostEntries) && !errors.Is(damage, ErrDamagedState) {
		return stored, damage
	}

	overlay := vfs.NewOverlay(fsys)
	old, _, _ := loadHardState(overlay, dir) // either file may be the damaged one
	mark, _ := loadFlushMark(overlay, dir)
	intact, err := findRemains(overlay, dir)
	if err != nil {
		return Stored{}, err
	}
	start, batches := intact.longestRun()

	// Rebuild the directory from the intact parts, in the overlay only.
	// The hard state is a stand-in. With the highest possible term, it passes the loader's checks against the log and the mark.
	err = errors.Join(
		removeFilesExcept(overlay, dir, start.String()),
		vfs.WriteFile(overlay, filepath.Join(dir, fmt.Sprintf("%020d.log", start.EndOffset)), batches),
		(&hardState{RaftID: 1, DirectoryID: wire.UUID{1}, Term: maxTerm, Commit: old.Commit}).save(overlay, dir),
	)
	if err != nil {
		return Stored{}, err
	}

	stored, err = inspect(overlay, dir, o)
	// The result describes the stand-in, so these fields are corrected from the real files.
	stored.Damage = damage
	stored.Term = max(old.Term, mark.term, uint64(stored.LastEpoch))
	stored.RaftID = old.RaftID
	stored.Rejoining = old.Lost
	stored.HadPeers = len(old.Bindings) > 0
	stored.LostEndOffset = max(old.SyncedOffset, mark.offset, intact.snapshotEnd, stored.EndOffset)
	return stored, err
}

// remains holds the intact parts of a damaged metadata directory.
type remains struct {
	batches     map[int64][]byte // by base offset
	timestamps  map[int64]int64  // of the batches, by end offset
	starts      []SnapshotID     // the zero ID for offset 0, and the intact snapshots, oldest first
	snapshotEnd int64            // end of the newest snapshot, intact or not
}

// findRemains collects the intact batches and snapshots in dir.
func findRemains(fsys vfs.FS, dir string) (*remains, error) {
	intact := &remains{batches: map[int64][]byte{}, timestamps: map[int64]int64{}, starts: []SnapshotID{{}}}
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".log") {
			continue
		}
		data, err := vfs.ReadFile(fsys, filepath.Join(dir, e.Name()), math.MaxInt32)
		if err != nil {
			return nil, err
		}
		intact.addSegment(data)
	}

	ids, err := cleanAndListSnapshots(fsys, dir)
	for _, id := range ids {
		intact.snapshotEnd = id.EndOffset
		header, err := walkSnapshot(fsys, dir, id, "", nil)
		if err != nil && !errors.Is(err, errSnapshot) {
			return nil, err
		}
		// The timestamp reveals a file with the content of another snapshot.
		timestampMs, known := intact.timestamps[id.EndOffset]
		contradictsLog := known && timestampMs != header.LastTimestampMs
		if err == nil && !contradictsLog {
			intact.starts = append(intact.starts, id)
		}
	}
	return intact, err
}

// addSegment collects the batches with a valid CRC, skipping over any damage between them.
func (r *remains) addSegment(data []byte) {
	// next is the base offset that the following batch must have, or -1 at the start and after damage.
	for next := int64(-1); len(data) >= batch.HeaderSize; {
		header, raw, rest, err := batch.Next(data)
		if err != nil || header.Count < 1 || header.LastOffsetDelta != header.Count-1 || !batch.CheckCRC(raw) {
			data, next = data[1:], -1
			continue

		}
		if next < 0 || header.BaseOffset == next { // the CRC does not cover the offset
			r.batches[header.BaseOffset] = raw
			r.timestamps[header.NextOffset()] = header.MaxTimestamp
		}
		data, next = rest, header.NextOffset()
	}
}

// longestRun returns the start from which consecutive batches reach the highest offset, and those batches.
func (r *remains) longestRun() (start SnapshotID, batches []byte) {
	var end int64
	for _, id := range r.starts {
		var run []byte
		next := id.EndOffset
		for raw := r.batches[next]; raw != nil; raw = r.batches[next] {
			h, _ := batch.ParseHeader(raw) // addSegment has parsed it
			run = append(run, raw...)
			next = h.NextOffset()
		}
		if next > end {
			start, batches, end = id, run, next
		}
	}

	repairEpochs(batches, max(start.Epoch, 1))
	return start, batches
}

// repairEpochs makes the epochs of consecutive batches consistent, because the CRC does not cover them. A higher epoch is believed
// only if it begins with an empty entry and the next batch does not contradict it.
func repairEpochs(batches []byte, epoch int32) {
	for len(batches) > 0 {
		h, raw, rest, _ := batch.Next(batches)    // addSegment has parsed them
		following, err := batch.ParseHeader(rest) // fails for the last batch
		if err == nil && isNoOp(raw) && following.PartitionLeaderEpoch >= h.PartitionLeaderEpoch {
			epoch = max(epoch, h.PartitionLeaderEpoch)
		}
		batch.SetLeaderEpoch(raw, epoch)
		batches = rest
	}
}

// removeFilesExcept deletes the files in dir that are not named in keep. Subdirectories are kept.
func removeFilesExcept(fsys vfs.FS, dir string, keep ...string) error {
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !e.IsDir() && !slices.Contains(keep, e.Name()) {
			if err := fsys.Remove(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}
