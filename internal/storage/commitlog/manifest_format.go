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

	v := make([]int64, n/8)
	for i := range v {
		v[i] = int64(binary.BigEndian.Uint64(b[8*i:]))
	}

	m := &manifest{start: v[1], tail: v[2], tailTxnSum: v[3], snapshots: map[int64]uint32{}}
	version, count := v[0], v[4]
	v = v[headerValues:]
	if version == manifestVersion && len(v) >= 2 && v[0] >= 0 {
		m.history = &history{purgedTo: v[0], startEpoch: int32(v[1])}
		v = v[2:]
	} else if version != 1 {
		return nil, errBadManifest
	}

	if m.start < 0 || count < 0 || count > int64(len(v)/segmentValues) {
		return nil, errBadManifest
	}

	end := int64(0)
	for range count {
		s := sealedSegment{base: v[0], end: v[1], size: v[2], firstCRC: v[3], txnSum: v[4]}
		if s.base < end || s.end <= s.base || s.size < 0 {
			return nil, errBadManifest
		}
		m.sealed = append(m.sealed, s)
		end = s.end
		v = v[segmentValues:]
	}

	if m.tail < end || len(v)%2 != 0 {
		return nil, errBadManifest
	}
	for pair := range slices.Chunk(v, 2) {
		m.snapshots[pair[0]] = uint32(pair[1])
	}
	return m, nil
}

// readManifest returns the manifest among the log's directory entries, or nil if it is missing or malformed.
func (l *Log) readManifest(entries []fs.DirEntry) (*manifest, error) {
	if !hasFile(entries, manifestName) {
		return nil, nil
	}

	b, err := vfs.ReadFile(l.env.FS, l.join(manifestName), maxManifestFile)
	if err != nil && !errors.Is(err, vfs.ErrTooLarge) {
		return nil, l.storage("read the manifest in", err)
	}
	m, _ := decodeManifest(b) // nil if it is malformed
	return m, nil
}

func hasFile(entries []fs.DirEntry, name string) bool {
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
}
