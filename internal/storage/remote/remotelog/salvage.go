package remotelog

import (
	"bytes"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// remains are the intact parts of a damaged object.
type remains struct {
	runs     []run   // ascending
	footer   *footer // nil if it is damaged
	snapshot []byte  // nil if it or the footer is damaged
}

// unknownBase stands for the base offset of a segment that no manifest lists.
const unknownBase = -1

// salvage extracts the intact parts of a segment with the offsets [base, end). base may be unknownBase. Unless a block's CRC
// vouches for a batch, it must also satisfy plausible.
func salvage(object []byte, id identity, base, end int64, plausible func(*batch.Header) bool) *remains {
	result := new(remains)
	if _, owner, err := trailingManifest(object); err == nil && owner.object != id.object {
		return result // it was overwritten with another segment, whose offsets may well be the same
	}

	object = bytes.TrimPrefix(object, []byte(mergedMagic))
	snapshotAt, footerAt := findSection(object, snapshotMagic, id), findSection(object, footerMagic, id)
	var size int // of the batches, according to the footer
	result.footer, size = salvageFooter(object[footerAt:], id)
	if result.footer == nil || size > footerAt {
		// Without a usable footer, the batches have to be found by their own CRCs.
		result.footer = nil
		batches := object[:min(snapshotAt, footerAt)]
		runs := scanRuns(batches, plausible)
		foundSection := len(batches) < len(object)
		if foundSection && base >= 0 && fills(runs, len(batches), base, end) {
			result.runs = []run{{from: base, to: end, data: batches}} // the damage is in the footer, so any gaps are from compaction
		} else {
			result.runs = confirmedRuns(runs, base, end)
		}
		return result
	}

	// The snapshot is between the batches and the footer. It is omitted if there are no producers.
	if size == footerAt {
		result.snapshot = commitlog.EmptyProducerSnapshot()
	} else {
		result.snapshot, _ = decodeSnapshot(object[size:footerAt], id) // nil if it is damaged
	}

	from := result.footer.base
	for _, block := range result.footer.blocks {
		data := object[block.position:][:block.length]
		if checksum(data) == block.crc {
			result.runs = append(result.runs, run{from: from, to: block.end, data: data})
		} else if runs := scanRuns(data, plausible); !fills(runs, len(data), from, block.end) {
			// A corrupt block is dropped if all its batches look intact, because any of them may then be the wrong one.
			result.runs = append(result.runs, confirmedRuns(runs, from, block.end)...)
		}
		from = block.end
	}
	if from < result.footer.end {
		result.runs = append(result.runs, run{from: from, to: result.footer.end}) // offsets that compaction has left without batches
	}
	return result
}

// contradicts reports whether batches that no footer vouches for cannot be those of a manifest entry.
func (r *remains) contradicts(seg *entry) bool {
	if r.footer != nil || seg.placeholder() {
		return false
	}

	size, newest := int64(0), batch.NoTimestamp
	for _, run := range r.runs {
		size += int64(len(run.data))
		_ = batch.ForEach(run.data, func(h batch.Header, _ []byte) error { // they have been verified
			if h.Count > 0 {
				newest = max(newest, h.MaxTimestamp)
			}
			return nil
		})
	}

	complete := len(r.runs) == 1 && r.runs[0].from <= seg.base && r.runs[0].to == seg.end
	exceeds := size > seg.bytes || newest > seg.maxTimestamp
	matches := size == seg.bytes && newest == seg.maxTimestamp
	return exceeds || (complete && !matches)
}

// findSection returns the position of a section, or len(object). No record can imitate one, because the object ID was chosen later.
func findSection(object []byte, magic string, id identity) int {
	const idPosition = sectionHeaderSize - len(id.object)
	for at := idPosition; at < len(object); at++ {
		i := bytes.Index(object[at:], id.object[:])
		if i < 0 {
			break
		}
		if at += i; bytes.HasPrefix(object[at-idPosition:], []byte(magic)) {
			return at - idPosition
		}
	}
	return len(object)
}

// salvageFooter decodes the footer at the start of b without a manifest entry, or returns nil. It also returns the size of the batches.
func salvageFooter(b []byte, id identity) (*footer, int) {
	// A first pass finds the length of the footer, and makes up the entry that decodeFooter compares it with.
	d := decoder{b: b}
	d.take(sectionHeaderSize)
	expected := entry{span: span{base: d.int64(), end: d.int64()}}
	for range d.count(blockSize) {
		expected.bytes += int64(d.int32())
		d.take(blockSize - 4)
	}
	d.take(d.count(abortedSize)*abortedSize + 4) // and the CRC

	f, _ := decodeFooter(b[:len(b)-len(d.b)], id, &expected)
	return f, int(expected.bytes)
}

// scannedRun is a series of adjacent batches with valid CRCs and consecutive offsets.
type scannedRun struct {
	run
	position, batches int  // where it starts in the scanned data, and the number of its batches
	final             bool // nothing follows it
}

// scanRuns looks for intact batches at every position of data, and groups them into runs.
func scanRuns(data []byte, plausible func(*batch.Header) bool) (runs []scannedRun) {
	const magicPosition, magic = 16, 2
	// Records that imitate batch headers must not make the scan quadratic.
	budget := 16 * len(data)
	for at := 0; at+batch.HeaderSize <= len(data) && budget > 0; at++ {
		if data[at+magicPosition] != magic {
			continue
		}

		header, raw, _, err := batch.Next(data[at:])
		if err != nil || !plausible(&header) {
			continue
		}
		budget -= len(raw)
		if !batch.CheckCRC(raw) {
			continue
		}

		n := len(runs)
		continuesRun := n > 0 && runs[n-1].to == header.BaseOffset && runs[n-1].position+len(runs[n-1].data) == at
		if !continuesRun {
			runs = append(runs, scannedRun{run: run{from: header.BaseOffset}, position: at})
		}
		last := &runs[len(runs)-1]
		last.to = header.NextOffset()
		last.data = data[last.position : at+len(raw)]
		last.batches++
		last.final = at+len(raw) == len(data)
		at += len(raw) - 1 // the loop adds 1
	}
	return runs
}

// fills reports whether the runs are in order, have a total of size bytes and end at the offset end.
func fills(runs []scannedRun, size int, base, end int64) bool {
	for i, run := range runs {
		// The first run may start early, after DeleteRecords. If it is a single batch among others, its offset may be corrupt instead.
		mayStartEarly := i == 0 && (run.batches != 1 || len(runs) == 1)
		if run.from < base && !mayStartEarly {
			return false
		}
		base = run.to
		size -= len(run.data)
	}
	return size == 0 && base == end
}

// confirmedRuns returns the runs whose offsets, which no CRC covers, are confirmed by a neighbor or by the bounds [base, end).
func confirmedRuns(runs []scannedRun, base, end int64) (confirmed []run) {
	// A run that ends both the data and the offsets is trusted, so the others must end before it.
	next, limit := base, end
	if n := len(runs); n > 0 && runs[n-1].final && runs[n-1].to == end {
		limit = runs[n-1].from
	}

	for _, candidate := range runs {
		first := candidate.position == 0
		last := candidate.final && candidate.to == end
		fits := (first || candidate.from >= next) && candidate.to > next && (last || candidate.to <= limit)
		hasNeighbor := candidate.batches > 1
		matchesBound := last || (first && (candidate.from == base || candidate.to == end || base < 0))
		if fits && (hasNeighbor || matchesBound) {
			confirmed = append(confirmed, candidate.run)
			next = candidate.to
		}
	}
	return confirmed
}
