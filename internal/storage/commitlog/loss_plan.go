package commitlog

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// LossPlan describes how to make a damaged log usable without its unreadable records. Every intact batch keeps its offsets,
// and the lost offsets become a gap, as after compaction.
type LossPlan struct {
	// Start and End are the log start and end offsets after Apply.
	Start, End int64
	// Lost holds the offsets whose records cannot be read, in ascending order.
	Lost []OffsetRange
	// Aborted holds the transactions whose outcome may be among the lost records. Apply aborts them.
	Aborted []AbortedTxn
	// Rewritten names the files with unreadable bytes. Apply keeps a copy of each with the suffix ".lost".
	Rewritten []string
	// Unexpected names the intact files that differ from the manifest. Apply accepts them as they are.
	Unexpected []string

	l       *Log
	parts   []*lossPart
	flushed int64 // offset up to which the log is known to have been synced
}

// OffsetRange is the offsets [From, To).
type OffsetRange struct{ From, To int64 }

// Empty reports whether the log is intact.
func (p *LossPlan) Empty() bool { return len(p.Lost)+len(p.Rewritten)+len(p.Unexpected) == 0 }

// lossPart is a segment of the repaired log.
type lossPart struct {
	base    int64
	oldSize int64 // size of the existing file, if any
	txnSum  int64 // see segment.txnSum
	changed bool  // the file must be written from pieces
	pieces  []lossPiece
}

// lossPiece is either a new batch or the positions [from, to) of the existing file.
type lossPiece struct {
	raw      []byte
	from, to int64
}

// lossPlanner walks through the intact batches of a log.
type lossPlanner struct {
	LossPlan
	manifest    *manifest
	epochs      epochCache
	producers   *producers
	undecided   []int64 // producers whose transactions still need an abort marker
	epoch       int32   // leader epoch of the last batch
	timestampMs int64   // largest timestamp of the last batch
}

// PlanLoss reads the whole log in dir, which must not be open, and returns what has been lost. It changes nothing.
func PlanLoss(dir string, opts Options) (*LossPlan, error) {
	l := newLog(dir, opts.Env)
	l.loadedState = new(loadedState)

	planner := &lossPlanner{LossPlan: LossPlan{l: l}, epoch: batch.NoLeaderEpoch, timestampMs: batch.NoTimestamp}
	files, err := planner.readState(opts)
	if err != nil {
		return nil, err
	}

	for i, file := range files {
		limit := int64(math.MaxInt64)
		if i+1 < len(files) {
			limit = files[i+1].base
		}
		if limit <= planner.Start {
			continue
		}
		planner.fillTo(file.base)
		if err := planner.addFile(file, limit); err != nil {
			return nil, l.storageErr("read segment in", err)
		}
	}

	// Flushed offsets after the last intact batch are lost too, and each remaining abort marker needs an offset.
	planner.fillTo(max(planner.flushed, planner.Start))
	planner.fillTo(planner.End + int64(len(planner.undecided)))
	return &planner.LossPlan, nil
}

// readState reads everything but the segments, which it returns.
func (p *lossPlanner) readState(opts Options) (files []logFile, err error) {
	l := p.l
	entries, err := l.readDir()
	if err != nil {
		return nil, err
	}

	for _, e := range entries {
		switch base, suffix, _ := parseOffsetName(e.Name()); {
		case strings.HasSuffix(suffix, swapSuffix):
			return nil, fmt.Errorf("a compaction of %s was interrupted; start and stop the broker to complete it", l.Dir())
		case suffix == snapshotSuffix:
			l.snapshots = append(l.snapshots, base)
		case suffix == logSuffix:
			info, err := e.Info()
			if err != nil {
				return nil, err
			}
			files = append(files, logFile{base: base, size: info.Size()})
		}
	}

	if p.manifest, err = l.readManifest(entries); err != nil {
		return nil, err
	}
	marker, tiered := tieredMarkerIn(entries)
	if p.manifest == nil || opts.Adopt {
		p.manifest = new(manifest)
	}

	p.Start = max(p.manifest.start, opts.LogStartOffset, marker)
	p.End = max(p.Start, p.manifest.first())
	p.flushed = opts.RecoveryPoint
	if n := len(p.manifest.sealed); n > 0 {
		p.flushed = max(p.flushed, p.manifest.sealed[n-1].end)
	} else if len(files) > 0 && (tiered || opts.Adopt) {
		p.End = max(p.End, files[0].base) // the offsets before the first segment are remote, or were deleted by another program
	}

	p.epochs.entries, _ = readEpochCheckpoint(l.env.FS, l.join(epochCheckpointName)) // the batches have the epochs too

	// A transaction may have begun before the first segment, for example in records that are now remote.
	first := p.End
	for _, f := range files {
		if f.base <= p.Start {
			first = f.base
		}
	}
	var at int64
	p.producers, at, err = l.producersBefore(first)
	if at != first {
		p.producers = newProducers(l.env.maxProducers())
	}
	return files, err
}

// scannedBatch is an intact batch and its position.
type scannedBatch struct {
	batch.Header
	pos int64
}

// addFile adds the intact batches of a file, whose offsets must be below limit.
func (p *lossPlanner) addFile(listed logFile, limit int64) error {
	seg := newSegment(listed.base, listed.size)
	handle, err := p.l.openLog(seg)
	if err != nil {
		return err
	}
	defer p.l.closeSegment(seg)
	defer handle.release()

	part := &lossPart{base: listed.base, oldSize: listed.size, txnSum: Unknown}
	p.parts = append(p.parts, part)
	p.End = listed.base

	var entry *sealedSegment
	if i := slices.IndexFunc(p.manifest.sealed, func(e sealedSegment) bool { return e.base == listed.base }); i >= 0 {
		entry = &p.manifest.sealed[i]
	}

	keptTo := int64(0) // position after the last batch that was kept
	keep := func(scanned *scannedBatch) error {
		if scanned.pos > keptTo {
			part.changed = true // damaged bytes precede the batch
			p.addLoss(scanned.BaseOffset, !isDataBatch(handle.file, keptTo, scanned.pos))
		}
		keptTo = scanned.pos + int64(scanned.Size())
		return p.addBatch(seg, handle.file, scanned)
	}
	if !belongsToAnotherLog(handle.file, listed, entry) {
		if err := p.eachInOrder(newIntactScanner(handle.file, listed.base, 0, listed.size), limit, keep); err != nil {
			return err
		}
	}

	part.changed = part.changed || keptTo < listed.size
	switch {
	case part.changed:
		p.Rewritten = append(p.Rewritten, offsetName(listed.base, logSuffix))
	case entry != nil && entry.size == listed.size:
		part.txnSum = entry.txnSum
		p.End = min(entry.end, limit) // the segment may end in a gap
	case entry != nil:
		p.Unexpected = append(p.Unexpected, offsetName(listed.base, logSuffix))
	}
	return nil
}

// belongsToAnotherLog reports whether a file has the expected size, but starts with a different intact batch.
func belongsToAnotherLog(r io.ReaderAt, f logFile, entry *sealedSegment) bool {
	if entry == nil || entry.size != f.size || entry.firstCRC == Unknown {
		return false
	}
	h, pos, err := newIntactScanner(r, f.base, 0, f.size).next()
	return err == nil && pos == 0 && int64(h.CRC) != entry.firstCRC
}

// isDataBatch reports whether the damaged positions [from, to) are one batch that cannot be a transaction marker.
func isDataBatch(r io.ReaderAt, from, to int64) bool {
	p := newHeaderScanner(r, from, to)
	defer p.free()
	h, err := p.next()
	mayBeMarker := h.IsControl() || (h.HasProducerID() && h.BaseSequence == batch.NoSequence)
	return err == nil && p.pos == to && !mayBeMarker
}

// eachInOrder calls keep for the intact batches whose offset and leader epoch, which the CRC does not cover, fit their neighbors.
func (p *lossPlanner) eachInOrder(scanner *intactScanner, limit int64, keep func(*scannedBatch) error) error {
	follows := func(header *batch.Header, offset int64, epoch int32) bool {
		return header.BaseOffset >= offset && (header.PartitionLeaderEpoch < 0 || header.PartitionLeaderEpoch >= epoch)
	}

	var held *scannedBatch // kept once its successor has confirmed it
	for {
		header, pos, err := scanner.next()
		switch {
		case errors.Is(err, io.EOF) && held != nil && !p.isMisplaced(held, limit):
			return keep(held)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case !follows(&header, p.End, p.epoch) || header.NextOffset() > limit:
			continue
		case held == nil: // nothing to confirm yet
		case follows(&header, held.NextOffset(), held.PartitionLeaderEpoch):
			if err := keep(held); err != nil {
				return err
			}
		case held.BaseOffset == p.End && header.BaseOffset < held.NextOffset():
			continue // held continues the log without a gap, so the new batch is the wrong one
		}
		// If no case applied, held conflicts with the new batch, and is dropped.
		held = &scannedBatch{Header: header, pos: pos}
	}
}

// isMisplaced reports whether the checkpoints contradict the last batch of a file, which no successor can confirm.
func (p *lossPlanner) isMisplaced(b *scannedBatch, limit int64) bool {
	if p.End >= p.flushed {
		return false
	}

	epoch, known := p.epochs.at(b.BaseOffset)
	// A batch that follows a gap, but would end exactly at the recovery point without it, has a corrupt base offset.
	inLastFile := limit == math.MaxInt64
	shifted := inLastFile && b.BaseOffset > p.End && p.End+int64(b.LastOffsetDelta)+1 == p.flushed
	epochTooHigh := known && b.NextOffset() <= p.flushed && b.PartitionLeaderEpoch > max(epoch, p.epoch)
	return shifted || epochTooHigh
}

// addBatch appends an intact batch to the last part.
func (p *lossPlanner) addBatch(seg *segment, file io.ReaderAt, scanned *scannedBatch) error {
	if len(p.undecided) > 0 {
		// The last gap had fewer offsets than there were transactions to abort. Their markers must precede any later one.
		p.addLoss(scanned.NextOffset(), scanned.IsControl())
		return nil
	}

	part := p.parts[len(p.parts)-1]
	// Consecutive batches of the existing file share one piece.
	if n := len(part.pieces); n == 0 || part.pieces[n-1].raw != nil || part.pieces[n-1].to != scanned.pos {
		part.pieces = append(part.pieces, lossPiece{from: scanned.pos})
	}
	part.pieces[len(part.pieces)-1].to = scanned.pos + int64(scanned.Size())

	p.End = scanned.NextOffset()
	p.epoch = max(p.epoch, scanned.PartitionLeaderEpoch)
	p.timestampMs = scanned.MaxTimestamp

	if !scanned.HasProducerID() {
		return nil
	}
	r := replay{l: p.l, state: p.producers}
	return r.replayBatch(seg, file, &scanned.Header, scanned.pos)
}

// fillTo adds segments for the missing offsets below end.
func (p *lossPlanner) fillTo(end int64) {
	for p.End < end {
		if n := len(p.parts); n == 0 || p.parts[n-1].base != p.End {
			p.parts = append(p.parts, &lossPart{base: p.End, txnSum: Unknown})
		}
		p.addLoss(min(end, p.End+math.MaxInt32), true) // an index cannot address more offsets in one segment
	}
}

// addLoss records that the offsets below end are lost, and adds abort markers and an empty batch in their place.
func (p *lossPlanner) addLoss(end int64, mayHaveMarkers bool) {
	if end <= p.End {
		return
	}

	if n := len(p.Lost); n > 0 && p.Lost[n-1].To == p.End {
		p.Lost[n-1].To = end
	} else {
		p.Lost = append(p.Lost, OffsetRange{From: p.End, To: end})
	}

	if mayHaveMarkers {
		p.findUndecided(end)
	}
	for len(p.undecided) > 0 && p.End < end {
		producer := p.producers.byID[p.undecided[0]]
		p.undecided = p.undecided[1:]
		marker := batch.EndTxnMarker{CoordinatorEpoch: max(producer.coordinatorEpoch, 0)}
		header := p.addNew(batch.BuildMarker(producer.id, producer.epoch, marker, p.timestampMs), p.End)
		t, _ := p.producers.complete(&header, marker, p.timestampMs) // the transaction is known to be open
		p.Aborted = append(p.Aborted, t.indexEntry())
	}

	if p.End < end {
		// The empty batch takes the last lost offset, so that the segment does not end in a gap.
		raw := batch.AppendEmpty(nil, batch.Header{
			MaxTimestamp:  p.timestampMs,
			ProducerID:    batch.NoProducerID,
			ProducerEpoch: batch.NoProducerEpoch,
			BaseSequence:  batch.NoSequence,
		})
		p.addNew(raw, end-1)
	}
}

// findUndecided selects the open transactions, except those that a snapshot at or after offset end shows to be still open.
func (p *lossPlanner) findUndecided(end int64) {
	later := newProducers(0)
	if i, _ := slices.BinarySearch(p.l.snapshots, end); i < len(p.l.snapshots) {
		b, _ := vfs.ReadFile(p.l.env.FS, p.l.path(p.l.snapshots[i], snapshotSuffix), maxSnapshotFile) // decoding fails instead
		if state, err := decodeProducers(b, p.producers.max); err == nil {
			later = state
		}
	}

	p.undecided = nil
	for _, t := range p.producers.open {
		stillOpen := slices.ContainsFunc(later.open, func(o openTxn) bool {
			return o.producerID == t.producerID && o.firstOffset <= t.firstOffset
		})
		if !stillOpen {
			p.undecided = append(p.undecided, t.producerID)
		}
	}
}

// addNew appends a new batch with one offset to the last part.
func (p *lossPlanner) addNew(raw []byte, offset int64) batch.Header {
	epoch, _ := p.epochs.at(offset)
	p.epoch = max(p.epoch, epoch)
	batch.SetBaseOffset(raw, offset)
	batch.SetLeaderEpoch(raw, p.epoch)

	part := p.parts[len(p.parts)-1]
	part.pieces = append(part.pieces, lossPiece{raw: raw})
	part.changed = true
	p.End = offset + 1

	header, err := batch.ParseHeader(raw)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return header
}
