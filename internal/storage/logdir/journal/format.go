package journal

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// CheckpointName is the name of the checkpoint file in a data directory.
const CheckpointName = "journal-checkpoint"

var fileNames = [2]string{".brolga_journal_0", ".brolga_journal_1"}

const (
	formatVersion = 1
	// blockBytes is the alignment of frames. A torn write of one frame therefore cannot damage the previous one.
	blockBytes      = 4096
	checksumBytes   = 4
	frameHeaderSize = 36
	entryHeaderSize = 21
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

func filePath(dir string, file uint8) string { return filepath.Join(dir, fileNames[file]) }

// checkpoint is the content of the checkpoint file.
type checkpoint struct {
	Version uint8
	// Active is false while the files are being created or removed. They then hold nothing that is needed.
	Active bool
	// Salt is random and never leaves the disk, so a producer cannot craft a record that looks like a frame.
	Salt [16]byte
	// FileBytes is a length that both files have durably reached.
	FileBytes int64
	// File has the oldest live frame, whose sequence number is First.
	File  uint8
	First uint64
	// Synced is a sequence number below which all frames are known to have been synced.
	Synced uint64
}

// frameHeader precedes the entries of a frame. The first block of each file is an empty frame with sequence number 0.
type frameHeader struct {
	Salt     [16]byte
	Sequence uint64
	Length   uint32 // of the entries
	Checksum uint32 // of the entries
}

// encode returns a fixed-size struct followed by its checksum.
func encode(v any) []byte {
	b, _ := binary.Append(nil, binary.BigEndian, v) // fails only for types without a fixed size
	return binary.BigEndian.AppendUint32(b, checksum(b))
}

// decode is the inverse of encode. It reports whether b starts with a valid value.
func decode(b []byte, v any) bool {
	n, err := binary.Decode(b, binary.BigEndian, v)
	return err == nil && len(b) >= n+checksumBytes && binary.BigEndian.Uint32(b[n:]) == checksum(b[:n])
}

// parseFrameHeader reports whether b starts with the header of a frame of the journal with the given salt.
func parseFrameHeader(b []byte, salt [16]byte) (h frameHeader, ok bool) {
	ok = bytes.HasPrefix(b, salt[:]) && decode(b, &h)
	return h, ok
}

// finishFrame fills in the header of b, which has space for it before the entries, and pads the frame with zeros to size bytes.
func finishFrame(b []byte, salt [16]byte, sequence uint64, size int) []byte {
	entries := b[frameHeaderSize:]
	header := frameHeader{Salt: salt, Sequence: sequence, Length: uint32(len(entries)), Checksum: checksum(entries)}
	copy(b, encode(header))

	padded := reserve(b, size-len(b))[:size]
	clear(padded[len(b):])
	return padded
}

// reserve is like slices.Grow, for memory that can be written to a file without the page cache.
func reserve(b []byte, n int) []byte {
	if len(b)+n <= cap(b) {
		return b
	}
	return append(vfs.AlignedBuffer(len(b)+n+min(len(b), 64<<10)), b...)
}

func aligned(n int64) int64 { return (n + blockBytes - 1) / blockBytes * blockBytes }

// appendEntry encodes an entry for the batches with offsets [from, end) of a log. It ends with size bytes of space for them. An entry
// without batches is a truncation to from.
func appendEntry(b []byte, log string, from, end int64, size int) []byte {
	b = reserve(b, entryHeaderSize+len(log)+size)
	b = binary.BigEndian.AppendUint64(b, uint64(from))
	b = binary.BigEndian.AppendUint64(b, uint64(end))
	b = binary.BigEndian.AppendUint32(b, uint32(size))
	b = append(b, byte(len(log)))
	b = append(b, log...)
	return b[:len(b)+size]
}

// parseEntry decodes the entry at the start of b. The position of its batches is relative to b.
func parseEntry(b []byte) (log []byte, entry Entry, ok bool) {
	if len(b) < entryHeaderSize {
		return nil, entry, false
	}

	// The header has the layout that appendEntry writes. Its last byte is the length of the log's name.
	entry.From = int64(binary.BigEndian.Uint64(b))
	entry.End = int64(binary.BigEndian.Uint64(b[8:]))
	entry.length = binary.BigEndian.Uint32(b[16:])
	entry.position = entryHeaderSize + int64(b[20])
	if entry.position+int64(entry.length) > int64(len(b)) {
		return nil, entry, false
	}
	return b[entryHeaderSize:entry.position], entry, true
}
