package commitlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

const (
	manifestName    = "brolga.manifest"
	manifestVersion = 2
	maxManifestFile = 64 << 20
)

// manifest lists the files that a log's directory must contain. See DESIGN.md.
//
// The file is a sequence of big-endian int64 values, followed by their CRC-32C: the version, start, tail, tailTxnSum, the
// number of sealed segments, the two fields of history, the five fields of each segment, and then pairs of a snapshot's offset and
// checksum. Version 1 has no history.
type manifest struct {
	start      int64           // log start offset
	sealed     []sealedSegment // ascending
	tail       int64           // base offset of the first segment that was not yet sealed and synced
	tailTxnSum int64
	snapshots  map[int64]uint32 // checksums of producer snapshots, by offset
	history    *history         // nil if it is unknown
}

// history is what a log remembers about the records that it has removed.
type history struct {
	purgedTo   int64 // PurgeState.End
	startEpoch int32 // LogStart.Epoch for the manifest's start offset
}

// sealedSegment is the manifest's entry for a segment that is complete and synced.
type sealedSegment struct {
	base, end int64 // the segment holds the offsets [base, end)
	size      int64
	firstCRC  int64 // CRC of the first batch, which tells files of the same size apart, or Unknown
	txnSum    int64 // see segment.txnSum
}

var errBadManifest = errors.New("malformed " + manifestName)

// first returns the base offset of the oldest segment.
func (m *manifest) first() int64 {
	if len(m.sealed) > 0 {
		return m.sealed[0].base
	}
	return m.tail
}

// trivial reports whether m says no more than a missing manifest does.
func (m *manifest) trivial() bool { return m.start == 0 && m.tail == 0 && m.tailTxnSum == 0 }

func (m *manifest) encode() []byte {
	values := []int64{1, m.start, m.tail, m.tailTxnSum, int64(len(m.sealed))} // version 1 unless there is a history
	if h := m.history; h != nil {
		values[0] = manifestVersion
		values = append(values, h.purgedTo, int64(h.startEpoch))
	}

	for _, s := range m.sealed {
		values = append(values, s.base, s.end, s.size, s.firstCRC, s.txnSum)
	}
	for _, offset := range slices.Sorted(maps.Keys(m.snapshots)) {
		values = append(values, offset, int64(m.snapshots[offset]))
	}

	b := make([]byte, 0, 8*len(values)+crc32.Size)
	for _, v := range values {
		b = binary.BigEndian.AppendUint64(b, uint64(v))
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decodeManifest(b []byte) (*manifest, error) {
	const headerValues, segmentValues = 5, 5
	n := len(b) - crc32.Size
	if n < 8*headerValues || n%8 != 0 || binary.BigEndian.Uint32(b[n:]) != crc32.Checksum(b[:n], castagnoli) {
		return nil, errBadManifest
	}

	values := make([]int64, n/8)
	for i := range values {
		values[i] = int64(binary.BigEndian.Uint64(b[8*i:]))
	}

	decoded := &manifest{start: values[1], tail: values[2], tailTxnSum: values[3], snapshots: map[int64]uint32{}}
	version, count := values[0], values[4]
	values = values[headerValues:]
	switch {
	case version == manifestVersion && len(values) >= 2 && values[0] >= 0:
		decoded.history = &history{purgedTo: values[0], startEpoch: int32(values[1])}
		values = values[2:]
	case version != 1:
		return nil, errBadManifest
	}

	if decoded.start < 0 || count < 0 || count > int64(len(values)/segmentValues) {
		return nil, errBadManifest
	}

	end := int64(0)
	for range count {
		sealed := sealedSegment{base: values[0], end: values[1], size: values[2], firstCRC: values[3], txnSum: values[4]}
		if sealed.base < end || sealed.end <= sealed.base || sealed.size < 0 {
			return nil, errBadManifest
		}
		decoded.sealed = append(decoded.sealed, sealed)
		end = sealed.end
		values = values[segmentValues:]
	}

	if decoded.tail < end || len(values)%2 != 0 {
		return nil, errBadManifest
	}
	for pair := range slices.Chunk(values, 2) {
		decoded.snapshots[pair[0]] = uint32(pair[1])
	}
	return decoded, nil
}

// readManifest returns the manifest among the log's directory entries, or nil if it is missing or malformed.
func (l *Log) readManifest(entries []fs.DirEntry) (*manifest, error) {
	if !hasFile(entries, manifestName) {
		return nil, nil
	}

	b, err := vfs.ReadFile(l.env.FS, l.join(manifestName), maxManifestFile)
	if err != nil && !errors.Is(err, vfs.ErrTooLarge) {
		return nil, l.storageErr("read the manifest in", err)
	}
	m, _ := decodeManifest(b) // nil if it is malformed
	return m, nil
}

func hasFile(entries []fs.DirEntry, name string) bool {
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
}
