package kafkaimport

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/batch"
)

const (
	// maxBatchBytes limits the size of a batch. Kafka's limit for the metadata log is 8 MiB.
	maxBatchBytes = 32 << 20
	// maxStateBytes limits the size of the quorum-state file.
	maxStateBytes = 1 << 20
)

// errCorrupt means that a file has no intact batch at some position.
var errCorrupt = errors.New("corrupt or incomplete batch")

// replay reads the latest snapshot in dir and the log after it. A sole voter commits everything that it has written,
// so the whole log applies.
func replay(fsys vfs.FS, dir string) (*replayed, error) {
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	state := newReplayer()
	var snapshot string
	var segments []string
	for _, e := range entries { // in the order of their offsets
		if id, ok := quorum.ParseSnapshotName(e.Name()); ok {
			snapshot, state.snapshot = e.Name(), id
		}
	}

	for _, e := range entries {
		if offset, ok := segmentOffset(e.Name()); ok {
			if offset <= state.snapshot.EndOffset {
				segments = nil // the snapshot covers all earlier segments
			}
			segments = append(segments, e.Name())
		}
	}

	if snapshot != "" {
		if err := state.readSnapshot(fsys, filepath.Join(dir, snapshot)); err != nil {
			return nil, fmt.Errorf("%s: %w", filepath.Join(dir, snapshot), err)
		}
	}

	state.end = state.snapshot
	for i, name := range segments {
		if err := state.readSegment(fsys, filepath.Join(dir, name), i == len(segments)-1); err != nil {
			return nil, fmt.Errorf("%s: %w", filepath.Join(dir, name), err)
		}
	}

	if err := state.readState(fsys, filepath.Join(dir, quorum.KafkaStateName)); err != nil {
		return nil, err
	}
	return state.finish()
}

// segmentOffset returns the base offset in the name of a log segment.
func segmentOffset(name string) (int64, bool) {
	digits, ok := strings.CutSuffix(name, ".log")
	offset, err := strconv.ParseUint(digits, 10, 63)
	return int64(offset), ok && len(digits) == 20 && err == nil
}

// readState reads the epoch and, for a static quorum, the voters from Kafka's quorum-state file.
func (r *replayer) readState(fsys vfs.FS, path string) error {
	data, err := vfs.ReadFile(fsys, path, maxStateBytes)
	if err != nil {
		return err
	}

	var state struct {
		LeaderEpoch   int32
		CurrentVoters []struct{ VoterID int32 }
	}
	if err := json.Unmarshal(data, &state); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	r.end.Epoch = max(r.end.Epoch, state.LeaderEpoch)
	if len(state.CurrentVoters) > 0 && !r.dynamic {
		r.voters = nil
		for _, voter := range state.CurrentVoters {
			r.voters = append(r.voters, voter.VoterID)
		}
	}
	return nil
}

// readSnapshot applies a snapshot, which must end with its footer.
func (r *replayer) readSnapshot(fsys vfs.FS, path string) error {
	file, size, err := open(fsys, path)
	if err != nil {
		return err
	}
	defer file.Close()

	complete := false // the latest record is the footer
	_, err = eachBatch(file, size, func(header batch.Header, raw []byte) error {
		return eachRecord(raw, func(record batch.Record) error {
			complete = false
			switch {
			case header.IsControl():
				controlType, err := r.control(record.Key, record.Value)
				complete = controlType == batch.ControlSnapshotFooter
				return err
			case r.snapshot.EndOffset == 0:
				return nil // the controller copies these bootstrap records to the log
			}
			return r.record(record.Value)
		})
	})
	if err == nil && !complete {
		return errors.New("the snapshot has no footer")
	}
	return err
}

// readSegment applies the records from r.end onwards. Only the last segment may end with an incomplete write.
func (r *replayer) readSegment(fsys vfs.FS, path string, last bool) error {
	if base, _ := segmentOffset(filepath.Base(path)); base > r.end.EndOffset {
		return fmt.Errorf("the offsets from %d to %d are missing", r.end.EndOffset, base-1)
	}

	file, size, err := open(fsys, path)
	if err != nil {
		return err
	}
	defer file.Close()

	pos, err := eachBatch(file, size, r.logBatch)
	if !errors.Is(err, errCorrupt) || !last {
		return err
	}

	// Treating corruption as the end of the log would lose the topics that were created after it. An incomplete write has no
	// intact batch after it, so the later positions are searched for one, up to twice the size of the largest batch.
	rest := make([]byte, min(size-pos, 2*maxBatchBytes))
	if err := vfs.ReadFull(file, rest, pos); err != nil {
		return err
	}
	for i := 1; i+batch.HeaderSize <= len(rest); i++ {
		const magicAt = 16
		if rest[i+magicAt] != batch.Magic {
			continue
		}
		if _, raw, _, bad := batch.Next(rest[i:]); bad == nil && batch.CheckCRC(raw) {
			return fmt.Errorf("%w, followed by intact batches", err)
		}
	}

	r.tornBytes = size - pos
	return nil
}

// logBatch applies one batch of the log.
func (r *replayer) logBatch(header batch.Header, raw []byte) error {
	switch {
	case header.NextOffset() <= r.snapshot.EndOffset && r.end == r.snapshot:
		return nil // the snapshot covers the batch, and no later one has been applied
	case header.BaseOffset != r.end.EndOffset:
		return fmt.Errorf("expected a batch at offset %d, but found one at offset %d", r.end.EndOffset, header.BaseOffset)
	}

	r.end = quorum.SnapshotID{EndOffset: header.NextOffset(), Epoch: max(r.end.Epoch, header.PartitionLeaderEpoch)}
	err := eachRecord(raw, func(record batch.Record) error {
		if header.IsControl() {
			_, err := r.control(record.Key, record.Value)
			return err
		}
		return r.record(record.Value)
	})
	if err != nil {
		return fmt.Errorf("batch at offset %d: %w", header.BaseOffset, err)
	}
	return nil
}

// open opens a file for reading and returns its size.
func open(fsys vfs.FS, path string) (vfs.File, int64, error) {
	f, err := fsys.Open(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, 0, err
	}
	size, err := f.Size()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, size, nil
}

// eachBatch calls fn, which may retain raw, with each batch of a file. It returns the position at which it stopped, and errCorrupt
// if there is no intact batch at that position.
func eachBatch(file vfs.File, size int64, fn func(header batch.Header, raw []byte) error) (pos int64, err error) {
	var head [batch.HeaderSize]byte
	for pos < size {
		if size-pos < batch.HeaderSize {
			break
		}
		if err := vfs.ReadFull(file, head[:], pos); err != nil {
			return pos, err
		}

		header, err := batch.ParseHeader(head[:])
		if err != nil || int64(header.Size()) > min(size-pos, maxBatchBytes) {
			break
		}

		raw := make([]byte, header.Size())
		if err := vfs.ReadFull(file, raw, pos); err != nil {
			return pos, err
		}
		if !batch.CheckCRC(raw) {
			break
		}

		if err := fn(header, raw); err != nil {
			return pos, err
		}
		pos += int64(len(raw))
	}

	if pos < size {
		return pos, fmt.Errorf("%w at position %d", errCorrupt, pos)
	}
	return pos, nil
}

func eachRecord(raw []byte, fn func(batch.Record) error) error {
	in, err := batch.NewReader(raw, maxBatchBytes)
	if err != nil {
		return err
	}
	for in.Next() {
		if err := fn(in.Record()); err != nil {
			return err
		}
	}
	return in.Err()
}
