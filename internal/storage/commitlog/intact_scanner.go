package commitlog

import (
	"errors"
	"hash/crc32"
	"io"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// intactScanner finds the batches with a valid CRC in a damaged segment file, including those behind the damage.
type intactScanner struct {
	headers *headerScanner
	base    int64
	buf     []byte
}

// newIntactScanner returns a scanner for the positions [pos, end) of the segment with the given base offset.
func newIntactScanner(r io.ReaderAt, base, pos, end int64) *intactScanner {
	return &intactScanner{headers: &headerScanner{r: r, pos: pos, end: end}, base: base, buf: make([]byte, 32<<10)}
}

// next returns the next intact batch and its position, or io.EOF.
func (sc *intactScanner) next() (batch.Header, int64, error) {
	const magicAt, crcFrom = 16, 21 // positions in a batch
	scanner := sc.headers

	// A damaged length cannot lead to the next batch, so every position is tried.
	for pos := scanner.pos; ; pos++ {
		scanner.pos = pos
		b, err := scanner.peek()
		if errors.Is(err, errBadHeader) {
			err = io.EOF // less than a header is left
		}
		if err != nil {
			return batch.Header{}, pos, err
		}

		if int8(b[magicAt]) != batch.Magic {
			continue
		}
		header, err := scanner.next()
		if err != nil || checkOrder(sc.base, sc.base, &header) != nil {
			continue
		}

		sum := crc32.New(castagnoli)
		covered := io.NewSectionReader(scanner.r, pos+crcFrom, scanner.pos-pos-crcFrom)
		if _, err := io.CopyBuffer(sum, covered, sc.buf); err != nil {
			return header, pos, err
		}
		if sum.Sum32() == header.CRC {
			return header, pos, nil
		}
	}
}

// mayHoldCommitted reports whether the data that recovery is about to remove, from position at of the first segment on, is more
// than a torn write: it has an intact batch, or starts with one that was written to its end. Batches that the journal
// will restore do not count.
func (l *Log) mayHoldCommitted(list []*segment, at int64) (bool, error) {
	for _, seg := range list {
		handle, err := l.openLog(seg)
		if err != nil {
			return false, l.storageErr("open segment in", err)
		}

		// The loop ends at the first batch that the journal lacks, or with an error, which is io.EOF if there is no such batch.
		header, found := fullyWritten(handle.file, at, seg.size.Load())
		scanner := newIntactScanner(handle.file, seg.base, at, seg.size.Load())
		for err == nil && (!found || l.isJournaled(header.BaseOffset)) {
			header, _, err = scanner.next()
			found = true
		}
		handle.release()

		if !errors.Is(err, io.EOF) {
			return err == nil, l.storageErr("read segment in", err)
		}
		at = 0
	}
	return false, nil
}

// fullyWritten returns the header at pos, and whether its batch is whole and does not end in the zeros of an unwritten block.
func fullyWritten(r io.ReaderAt, pos, size int64) (batch.Header, bool) {
	scanner := newHeaderScanner(r, pos, size)
	defer scanner.free()
	header, err := scanner.next()
	if err != nil {
		return header, false
	}
	var last [4]byte
	n, _ := r.ReadAt(last[:], scanner.pos-int64(len(last))) // a failed read shows in n
	return header, n == len(last) && last != [4]byte{}
}
