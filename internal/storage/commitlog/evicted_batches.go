package commitlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// With a short local retention, a batch can be evicted while its producer is still retrying it. The lookback could then not
// recognize the retry after a restart, and the client would send the records again in a new epoch. Eviction therefore keeps
// the headers of each producer's last batches in a file, followed by their CRC-32C.
const (
	evictedBatchesName = "brolga.evicted-batches"
	// retryWindowMs exceeds the default delivery timeouts of the clients. Older segments are evicted without being read.
	retryWindowMs = 15 * 60 * 1000
)

// evictedBatches holds up to keptBatches headers per producer ID, oldest first.
type evictedBatches map[int64][]batch.Header

// add records a batch. Its signature is that of a visitor for eachHeader.
func (e evictedBatches) add(header *batch.Header, _ int64) {
	switch {
	case header.ProducerID == ResetProducerID:
		clear(e)
	case header.HasProducerID() && !header.IsControl():
		list := e[header.ProducerID]
		if n := len(list); n == 0 || list[n-1].BaseOffset < header.BaseOffset { // a crash can make an eviction run twice
			e[header.ProducerID] = append(list[max(0, n+1-keptBatches):], *header)
		}
	}
}

func (e evictedBatches) encode() (b []byte) {
	var header [batch.HeaderSize]byte
	for _, id := range slices.Sorted(maps.Keys(e)) {
		for _, h := range e[id] {
			batch.PutHeader(header[:], h)
			b = append(b, header[:]...)
		}
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// decodeEvictedBatches returns no batches if b is damaged.
func decodeEvictedBatches(b []byte) evictedBatches {
	e := evictedBatches{}
	n := len(b) - crc32.Size
	if n < 0 || binary.BigEndian.Uint32(b[n:]) != crc32.Checksum(b[:n], castagnoli) {
		return e
	}

	for header := range slices.Chunk(b[:n], batch.HeaderSize) {
		if h, err := batch.ParseHeader(header); err == nil {
			e.add(&h, 0)
		}
	}
	return e
}

// readEvictedBatches returns the contents of the file, or no batches if it is missing or damaged.
func (l *Log) readEvictedBatches() (evictedBatches, error) {
	b, err := vfs.ReadFile(l.env.FS, l.join(evictedBatchesName), maxSnapshotFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, vfs.ErrTooLarge) {
		return nil, l.storageErr("read the evicted batches in", err)
	}
	return decodeEvictedBatches(b), nil
}

// keepEvictedBatches adds the batches of seg, which is about to be evicted, to the file. next is the following segment. The caller
// holds layoutMu, and must sync the directory.
func (l *Log) keepEvictedBatches(seg, next *segment) error {
	// The next segment was created when seg stopped receiving batches, and createdMs is no earlier than that.
	if index := next.index.Load(); index != nil && l.env.Now()-index.createdMs > retryWindowMs {
		return nil
	}

	evicted, err := l.readEvictedBatches()
	if err != nil {
		return err
	}

	handle, err := l.openLog(seg)
	if err == nil {
		_, err = l.eachHeader(seg, handle.file, 0, seg.size.Load(), evicted.add)
		handle.release()
	}
	if err != nil && !errors.Is(err, ErrCorrupt) { // eviction is what removes a corrupt segment
		return l.storageErr("read segment in", err)
	}

	// Expired producers are dropped, which keeps the file from growing forever.
	l.mu.Lock()
	if l.producers != nil {
		maps.DeleteFunc(evicted, func(id int64, _ []batch.Header) bool { return l.producers.byID[id] == nil })
	}
	l.mu.Unlock()

	if len(evicted) == 0 {
		return l.fail("remove the evicted batches in", l.removeIfExists(l.join(evictedBatchesName)))
	}
	return l.fail("write the evicted batches in", vfs.ReplaceFile(l.env.FS, l.join(evictedBatchesName), evicted.encode()))
}

// evictedBatchesOf returns the evicted batches of p that end below offset before.
func (l *Log) evictedBatchesOf(p *producer, before int64) (found []batchMeta, _ error) {
	e, err := l.readEvictedBatches()
	for _, header := range e[p.id] {
		if header.ProducerEpoch == p.epoch && header.LastOffset() < before {
			found = append(found, metaOf(&header))
		}
	}
	return found, err
}
