package commitlog

import (
	"io"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// extent is a range of positions in a slice, before any batches were omitted.
type extent struct{ from, to int32 }

// OmitEmptyBatches removes the batches without records from the slice's contents, except for its last batch, from which a reader learns
// where to continue. It updates FirstOffset, and reports whether the slice has only that empty batch left. It may be called once.
//
// It performs no I/O unless the segment has an empty batch. What it cannot read, it keeps: sending the slice then reveals the fault.
func (s *Slice) OmitEmptyBatches() (noRecords bool) {
	if s.size == 0 || (s.seg != nil && !s.seg.hasEmptyBatch.Load()) {
		return false
	}

	batches := s.Batches()
	defer batches.Close()
	var kept []extent
	run := extent{} // the consecutive batches that are being kept
	for int(run.to) < s.size {
		header, end, err := batches.Next()
		switch {
		case err != nil:
			end = s.size // keep the rest
		case header.Size() == batch.HeaderSize && end < s.size: // unlike the count, a corrupt size cannot hide records unnoticed
			if run.to > run.from {
				kept = append(kept, run)
			}
			run = extent{int32(end), int32(end)}
			continue
		case kept == nil && run.to == run.from: // the first batch that is kept
			s.FirstOffset = header.BaseOffset
			noRecords = header.Size() == batch.HeaderSize
		}
		run.to = int32(end)
	}

	// If only leading batches were omitted, the rest is still one range of the file.
	if kept == nil {
		s.Cut(int(run.from), s.size) // still suitable for sendfile
		return noRecords
	}

	s.kept = append(kept, run)
	s.omitted = s.size
	for _, e := range s.kept {
		s.omitted -= int(e.to - e.from)
	}
	return false
}

// readKept implements ReadAt for a slice with omitted batches.
func (s *Slice) readKept(dst []byte, off int64) (copied int, _ error) {
	for _, e := range s.kept {
		size := int64(e.to - e.from)
		if off >= size {
			off -= size
			continue
		}

		part := dst[copied:min(len(dst), copied+int(size-off))]
		if err := s.copyAt(part, int(e.from)+int(off)); err != nil {
			return 0, err
		}
		copied += len(part)
		off = 0
		if copied == len(dst) {
			return copied, nil
		}
	}
	return copied, io.EOF
}
