package commitlog

import (
	"errors"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// backlog is a log with batches of one record and of equal size. It counts the bytes that are read from its files.
type backlog struct {
	*testEnv
	log       *Log
	batchSize int
	readBytes atomic.Int64
}

type meteredFS struct {
	vfs.FS
	bytes *atomic.Int64
}

func (m meteredFS) Open(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	file, err := m.FS.Open(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return meteredFile{file, m.bytes}, nil
}

type meteredFile struct {
	vfs.File
	bytes *atomic.Int64
}

func (m meteredFile) ReadAt(p []byte, pos int64) (int, error) {
	m.bytes.Add(int64(len(p)))
	return m.File.ReadAt(p, pos)
}

func newBacklog(t *testing.T, batches int) *backlog {
	b := &backlog{testEnv: newTestEnv(t)}
	b.env.FS = meteredFS{b.mem, &b.readBytes}
	b.log = b.open()
	for range batches {
		b.grow()
	}
	return b
}

func (b *backlog) grow() {
	raw := records(1, 100_000, b.nowMs)
	b.batchSize = len(raw)
	b.append(b.log, 0, raw)
}

// flipSegmentBit inverts the lowest bit of a byte in the first segment.
func (w *testEnv) flipSegmentBit(l *Log, pos int) {
	w.t.Helper()
	file, err := w.mem.Open(l.path(0, logSuffix), os.O_RDWR, 0)
	if err != nil {
		w.t.Fatal(err)
	}
	defer file.Close()

	var value [1]byte
	_, readErr := file.ReadAt(value[:], int64(pos))
	value[0] ^= 1
	_, writeErr := file.WriteAt(value[:], int64(pos))
	if err := errors.Join(readErr, writeErr); err != nil {
		w.t.Fatal(err)
	}
}

// catchUp reads from offset in steps of the given number of batches. It returns the offset at which it ends, and why.
func (b *backlog) catchUp(offset int64, batches int) (int64, error) {
	for end := b.log.EndOffset(); offset < end; {
		slice, err := b.log.Read(offset, batches*b.batchSize, end, true)
		if err != nil {
			return offset, err
		}
		offset = slice.NextOffset
		slice.Release()
	}
	return offset, nil
}

func (b *backlog) wantCorruptAt(from, want int64) {
	b.t.Helper()
	for _, batches := range []int{1, 3, 1000} {
		if end, err := b.catchUp(from, batches); end != want || !errors.Is(err, ErrCorrupt) {
			b.t.Errorf("reading %d batches at a time ended at %d with %v, want ErrCorrupt at %d", batches, end, err, want)
		}
	}
}

func TestReadStopsAtABitThatFlippedAfterTheWrite(t *testing.T) {
	t.Parallel()
	for name, elapsedMs := range map[string]int64{"time passes": trustMs, "the clock is set back": -trustMs} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBacklog(t, 30)
			b.nowMs += elapsedMs
			b.flipSegmentBit(b.log, 25*b.batchSize+500)
			b.wantCorruptAt(0, 25)
		})
	}
}

// Neither the reads nor the appends of a busy log may renew the trust in its older batches.
func TestTrustExpiresInABusyLog(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, 5)
	for round := range 2 { // trust comes from the write at first, and then from a verification
		b.flipSegmentBit(b.log, 2*b.batchSize+500)
		for range trustMs / 1000 {
			if _, err := b.catchUp(0, 1000); err != nil {
				t.Fatalf("round %d: a trusted batch was verified: %v", round, err)
			}
			b.nowMs += 1000
			b.grow()
		}
		b.wantCorruptAt(0, 2)

		b.flipSegmentBit(b.log, 2*b.batchSize+500)
		if _, err := b.catchUp(0, 1000); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReaderAtTheEndVerifiesNothing(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, 1)
	if _, err := b.catchUp(0, 10); err != nil {
		t.Fatal(err)
	}

	b.readBytes.Store(0)
	for offset := int64(1); offset < 60; offset++ {
		b.nowMs += 700
		b.grow()
		if _, err := b.catchUp(offset, 10); err != nil {
			t.Fatal(err)
		}
	}
	if n := b.readBytes.Load(); n != 0 {
		t.Errorf("the reads took %d bytes from the file, want none", n)
	}
}

func TestReadersOfABacklogVerifyItOnce(t *testing.T) {
	t.Parallel()
	const batches = 100
	b := newBacklog(t, batches)
	b.nowMs += trustMs

	var readers sync.WaitGroup
	for step := 10; step < 18; step++ {
		readers.Go(func() {
			if _, err := b.catchUp(0, step); err != nil {
				t.Error(err)
			}
		})
	}
	readers.Wait()

	// Headers and the partial batch at the end of each chunk are read more than once.
	if got, size := b.readBytes.Load(), int64(batches*b.batchSize); got < size || got > size*3/2 {
		t.Errorf("eight readers took %d bytes from a file of %d", got, size)
	}
}

func TestBatchWithALoweredOffsetIsNotSkippedForATrustedOne(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, 10)
	b.nowMs += trustMs
	if _, err := b.catchUp(6, 10); err != nil {
		t.Fatal(err)
	}

	const lowestOffsetByte = 7
	b.flipSegmentBit(b.log, 5*b.batchSize+lowestOffsetByte) // 5 becomes 4
	b.wantCorruptAt(5, 5)
}

func TestTrustedRangesAreLimited(t *testing.T) {
	t.Parallel()
	var trusted trustedRanges
	for pos := int64(0); pos < 1000; pos += 2 {
		trusted.add(trustedRange{from: pos, to: pos + 1})
	}
	if n := len(trusted.ranges); n != maxTrustedRanges {
		t.Errorf("got %d ranges, want %d", n, maxTrustedRanges)
	}
	if to, _ := trusted.skip(998, 0, 0); to != 999 {
		t.Error("the newest range is not trusted")
	}
}

func TestReplayRejectsAnAbortThatHasBecomeACommit(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	l := w.open()
	data := txnBatch(1, 0, 0, 1, true)
	w.append(l, 0, data)
	abort := batch.BuildMarker(1, 0, batch.EndTxnMarker{}, w.nowMs)
	commit := batch.BuildMarker(1, 0, batch.EndTxnMarker{Commit: true}, w.nowMs)
	if _, err := l.Append(0, abort, AppendCheck{Origin: Coordinator}); err != nil {
		t.Fatal(err)
	}

	for i := batch.HeaderSize; i < len(abort); i++ {
		if abort[i] != commit[i] {
			w.flipSegmentBit(l, len(data)+i)
		}
	}
	if _, err := l.ReplayAt(l.EndOffset()); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
}
