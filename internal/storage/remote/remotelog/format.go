package remotelog

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// MaxSegmentBytes limits the batches in a remote segment, unless it has only one.
	MaxSegmentBytes = 64 << 20

	formatVersion = 1
	// A section starts with a magic number, the version, the topic ID, the partition and the object ID, and ends with a CRC.
	identityPosition  = 4 + 2
	sectionHeaderSize = identityPosition + 16 + 4 + 16
	sectionOverhead   = sectionHeaderSize + 4
	maxSectionBytes   = 64 << 20
)

// The magic numbers of the sections.
const (
	snapshotMagic = "BRSN"
	footerMagic   = "BRFT"
	manifestMagic = "BRMF"
)

func checksum(b []byte) uint32 { return extendChecksum(0, b) }

func extendChecksum(crc uint32, b []byte) uint32 {
	return crc32.Update(crc, crc32.MakeTable(crc32.Castagnoli), b)
}

// Object identifies a data object.
type Object struct {
	ID wire.UUID // random
	// Generation is the garbage collection generation in which the object was written.
	Generation int32
}

// DataPrefix returns the prefix of the names of a cluster's data objects.
func DataPrefix(storageID wire.UUID) string { return storageID.String() + "/data/" }

// Name returns the name of the object in the store. The ID is hexadecimal, because file systems may ignore case.
func (o Object) Name(storageID wire.UUID) string {
	return fmt.Sprintf("%s%x-%d", DataPrefix(storageID), o.ID[:], o.Generation)
}

// ParseObject is the inverse of Object.Name. It returns false for any name that Name cannot produce.
func ParseObject(storageID wire.UUID, name string) (o Object, ok bool) {
	id, generation, _ := strings.Cut(strings.TrimPrefix(name, DataPrefix(storageID)), "-")
	// Parsing errors can be ignored, because the result is formatted again and compared with the name.
	raw, _ := hex.DecodeString(id)
	n, _ := strconv.ParseInt(generation, 10, 32)
	copy(o.ID[:], raw)
	o.Generation = int32(n)
	return o, n >= 0 && o.Name(storageID) == name
}

// location is a byte range of an object.
type location struct {
	Object
	position, length int32
}

func locationOf(m metadata.ManifestLocation) location {
	return location{Object{m.Object, m.Generation}, m.Offset, m.Length}
}

// identity is what a section belongs to.
type identity struct {
	log    metadata.PartitionID
	object wire.UUID
}

// encoder appends big-endian fields to a buffer.
type encoder struct{ b []byte }

func (e *encoder) int32(v int32)    { e.b = binary.BigEndian.AppendUint32(e.b, uint32(v)) }
func (e *encoder) int64(v int64)    { e.b = binary.BigEndian.AppendUint64(e.b, uint64(v)) }
func (e *encoder) uuid(v wire.UUID) { e.b = append(e.b, v[:]...) }

func (e *encoder) identity(id identity) {
	e.uuid(id.log.TopicID)
	e.int32(id.log.Partition)
	e.uuid(id.object)
}

// appendSection appends a section whose contents body writes.
func appendSection(dst []byte, magic string, id identity, body func(*encoder)) []byte {
	e := &encoder{binary.BigEndian.AppendUint16(append(dst, magic...), formatVersion)}
	e.identity(id)
	body(e)
	return binary.BigEndian.AppendUint32(e.b, checksum(e.b[len(dst):]))
}

// decoder reads big-endian fields. Once the input is exhausted, it returns zeros and sets short.
type decoder struct {
	b     []byte
	short bool
}

// topicOf returns the ID of the topic for which a section was written. The section must be at least as long as its header.
func topicOf(section []byte) wire.UUID { return wire.UUID(section[identityPosition:]) }

// openSection verifies a section's CRC, kind, version, partition and object, and returns a decoder of its contents. A restored
// topic shares the objects of its original, so only access.root checks the topic ID. That suffices, because the manifest names
// all other objects by their unique IDs.
func openSection(b []byte, magic string, id identity) (*decoder, error) {
	if len(b) < sectionOverhead {
		return nil, corrupt("truncated section")
	}

	b, crc := b[:len(b)-4], binary.BigEndian.Uint32(b[len(b)-4:])
	var want encoder
	id.log.TopicID = topicOf(b) // any topic is accepted here
	want.identity(id)

	// The CRC is checked first, so that a corrupt version is not mistaken for a newer one.
	switch version := binary.BigEndian.Uint16(b[4:]); {
	case checksum(b) != crc:
		return nil, corrupt("CRC mismatch in a section")
	case string(b[:4]) != magic:
		return nil, corrupt("unexpected kind of section")
	case version != formatVersion:
		return nil, fmt.Errorf("version %d: %w", version, ErrVersion)
	case !bytes.Equal(b[identityPosition:sectionHeaderSize], want.b):
		return nil, corrupt("the content belongs to another partition or object")
	}
	return &decoder{b: b[sectionHeaderSize:]}, nil
}

func (d *decoder) take(n int) []byte {
	if len(d.b) < n {
		d.b, d.short = nil, true
		return make([]byte, n)
	}
	b := d.b[:n]
	d.b = d.b[n:]
	return b
}

func (d *decoder) int32() int32    { return int32(binary.BigEndian.Uint32(d.take(4))) }
func (d *decoder) int64() int64    { return int64(binary.BigEndian.Uint64(d.take(8))) }
func (d *decoder) uuid() wire.UUID { return wire.UUID(d.take(16)) }

// count reads the length of an array, and checks that the input can hold that many elements of the given size.
func (d *decoder) count(size int) int {
	n := int(d.int32())
	if n < 0 || n > len(d.b)/size {
		d.b, d.short = nil, true
		return 0
	}
	return n
}

// complete reports whether the input was exactly as long as its fields.
func (d *decoder) complete() bool { return !d.short && len(d.b) == 0 }

func appendSnapshot(dst []byte, id identity, snapshot []byte) []byte {
	return appendSection(dst, snapshotMagic, id, func(e *encoder) { e.b = append(e.b, snapshot...) })
}

func decodeSnapshot(b []byte, id identity) ([]byte, error) {
	d, err := openSection(b, snapshotMagic, id)
	if err != nil {
		return nil, err
	}
	return d.b, nil
}
