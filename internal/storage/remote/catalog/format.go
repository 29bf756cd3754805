package catalog

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/klauspost/compress/snappy"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// Errors about a backup. Use errors.Is to test for them.
var (
	// ErrDamaged indicates that the descriptor is corrupt, or that an object of the backup is missing or corrupt.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrNewerFormat indicates an intact object that this release cannot read.
	ErrNewerFormat = errors.New("the backup has a newer format; use a later release of brolga")
	// ErrNotFound indicates that no backup matches a selection, or that the backup has been deleted.
	ErrNotFound = errors.New("no such backup")
	// ErrAmbiguous indicates that a selection matches several backups, or the backups of several clusters.
	ErrAmbiguous = errors.New("the selection is ambiguous")
)

const (
	descriptorMagic   = "BRBD"
	descriptorVersion = 1
	// defaultsVersion adds Descriptor.Defaults. It is written only if there are any.
	defaultsVersion = 2
	// In every version, a descriptor starts with the magic number, the version, the length of the header's fields, the fields
	// and a CRC, which together take at most maxHeaderBytes. A corrupt version is thus not mistaken for a newer one.
	preambleBytes  = 4 + 2 + 2
	maxHeaderBytes = 4096
	maxNameBytes   = 1024

	exportMagic   = "BRMX"
	exportVersion = 1
	// An export starts with the magic number, the version, the image's end offset and epoch, and the time.
	exportHeaderBytes = 4 + 2 + 8 + 4 + 8

	// maxDescriptorBytes limits a descriptor before and after compression. It allows for millions of partitions.
	maxDescriptorBytes = 1 << 30
	// decodedExpansion estimates the memory of a decoded descriptor for each of its uncompressed bytes.
	decodedExpansion = 4
	// maxExpansion exceeds the highest ratio that Snappy can achieve.
	maxExpansion = 32
	// partitionBytes is the size of one entry of Descriptor.Partitions before compression.
	partitionBytes = 16 + 4 + 16 + 3*4 + 2*8 + 4 + 8 + 1 + 8
)

// hexID returns an ID in the form that object names use, because file systems may ignore case.
func hexID(id wire.UUID) string { return hex.EncodeToString(id[:]) }

func checksum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

func appendChecksum(b []byte) []byte { return binary.BigEndian.AppendUint32(b, checksum(b)) }

// cutChecksum returns b without its last four bytes, and whether they are the CRC of the rest.
func cutChecksum(b []byte) ([]byte, bool) {
	n := len(b) - 4
	if n < 0 {
		return nil, false
	}
	return b[:n], checksum(b[:n]) == binary.BigEndian.Uint32(b[n:])
}

func damaged(reason string) error { return fmt.Errorf("%w: %s", ErrDamaged, reason) }

// encoder appends big-endian fields to a buffer.
type encoder struct{ b []byte }

func (e *encoder) int16(v int16)    { e.b = binary.BigEndian.AppendUint16(e.b, uint16(v)) }
func (e *encoder) int32(v int32)    { e.b = binary.BigEndian.AppendUint32(e.b, uint32(v)) }
func (e *encoder) int64(v int64)    { e.b = binary.BigEndian.AppendUint64(e.b, uint64(v)) }
func (e *encoder) uuid(v wire.UUID) { e.b = append(e.b, v[:]...) }

func (e *encoder) string(v string) {
	e.int16(int16(len(v)))
	e.b = append(e.b, v...)
}

func (e *encoder) flags(first, second bool) {
	var v byte
	if first {
		v |= 1
	}
	if second {
		v |= 2
	}
	e.b = append(e.b, v)
}

// records appends the records of an image, without passwords.
func (e *encoder) records(image *metadata.Image) {
	level := image.Feature(metadata.MetadataVersion)
	for r := range image.Records() {
		if !secret(r) {
			at := len(e.b)
			e.int32(0) // the length, which is filled in below
			e.b = wire.AppendMetadataRecord(e.b, r, metadata.RecordVersion(r, level))
			binary.BigEndian.PutUint32(e.b[at:], uint32(len(e.b)-at-4))
		}
	}
}

// secret reports whether a record sets a password, or an unknown broker key, which may be a plug-in's password.
func secret(r wire.Record) bool {
	setting, ok := r.(*wire.ConfigRecord)
	if !ok || setting.ResourceType != metadata.BrokerResource {
		return false
	}

	_, _, base := config.SplitListenerPrefix(setting.Name)
	def, known := config.Broker(base)
	return !known || def.Sensitive()
}

// decoder reads big-endian fields. Invalid input sets bad. Once the input is exhausted, it returns zeros.
type decoder struct {
	b   []byte
	bad bool
}

// bytes returns the next n bytes, or nil if there are fewer.
func (d *decoder) bytes(n int) []byte {
	if n < 0 || n > len(d.b) {
		d.b, d.bad = nil, true
		return nil
	}
	b := d.b[:n]
	d.b = d.b[n:]
	return b
}

// fixed is like bytes, but returns n zeros instead of nil.
func (d *decoder) fixed(n int) []byte {
	if b := d.bytes(n); b != nil {
		return b
	}
	return make([]byte, n)
}

func (d *decoder) int16() int16    { return int16(binary.BigEndian.Uint16(d.fixed(2))) }
func (d *decoder) int32() int32    { return int32(binary.BigEndian.Uint32(d.fixed(4))) }
func (d *decoder) int64() int64    { return int64(binary.BigEndian.Uint64(d.fixed(8))) }
func (d *decoder) uuid() wire.UUID { return wire.UUID(d.fixed(16)) }
func (d *decoder) string() string  { return string(d.bytes(int(d.int16()))) }

func (d *decoder) flags() (first, second bool) {
	v := d.fixed(1)[0]
	d.bad = d.bad || v > 3 // only two flags are defined
	return v&1 != 0, v&2 != 0
}

// image reads records up to the end of the input, whose CRC must have been verified.
func (d *decoder) image(endOffset int64, epoch int32) (*metadata.Image, error) {
	editor := metadata.NewEditor(metadata.Empty())
	for len(d.b) > 0 {
		b := d.bytes(int(d.int32()))
		if d.bad {
			break
		}

		record, _, err := wire.DecodeMetadataRecord(b)
		if err != nil { // the bytes are as they were written, so the record's type or version is unknown
			return nil, fmt.Errorf("%w (%w)", ErrNewerFormat, err)
		}
		if err := editor.Apply(record); err != nil {
			return nil, fmt.Errorf("%w: invalid metadata: %w", ErrDamaged, err)
		}
	}
	if d.bad {
		return nil, damaged("the descriptor is malformed")
	}

	image, _ := editor.Publish(endOffset, epoch)
	if err := image.CheckBrolgaFeatures(); err != nil {
		return nil, fmt.Errorf("%w (%w)", ErrNewerFormat, err)
	}
	return image, nil
}

// Encode returns the stored form of a descriptor, which must be valid. Equal descriptors have equal encodings.
func Encode(descriptor *Descriptor) []byte {
	var header, body encoder
	header.uuid(descriptor.StorageID)
	header.uuid(descriptor.ID)
	header.int32(descriptor.Generation)
	header.int64(descriptor.TimeMs)
	header.flags(descriptor.Complete, descriptor.Export)
	header.string(descriptor.Name)
	header.string(descriptor.ClusterID)
	header.int32(int32(descriptor.Image.TopicCount()))
	header.int32(int32(len(descriptor.Partitions)))
	header.int64(descriptor.Bytes())

	for _, p := range descriptor.Partitions {
		body.uuid(p.Key.TopicID)
		body.int32(p.Key.Partition)
		body.uuid(p.Log.Manifest.Object)
		body.int32(p.Log.Manifest.Generation)
		body.int32(p.Log.Manifest.Offset)
		body.int32(p.Log.Manifest.Length)
		body.int64(p.Log.StartOffset)
		body.int64(p.Log.EndOffset)
		body.int32(p.Log.LastEpoch)
		body.int64(p.Log.Bytes)
		body.flags(p.Incomplete, p.Excluded)
		body.int64(p.RewrittenMs)
	}

	version := int16(descriptorVersion)
	if len(descriptor.Defaults) > 0 {
		version = defaultsVersion
		body.int32(int32(len(descriptor.Defaults)))
		for _, key := range slices.Sorted(maps.Keys(descriptor.Defaults)) {
			body.string(key)
			body.string(descriptor.Defaults[key])
		}
	}

	body.int64(descriptor.Image.EndOffset())
	body.int32(descriptor.Image.Epoch())
	body.records(descriptor.Image)

	out := encoder{[]byte(descriptorMagic)}
	out.int16(version)
	out.int16(int16(len(header.b)))
	withHeader := appendChecksum(append(out.b, header.b...))
	return appendChecksum(slices.Concat(withHeader, snappy.Encode(nil, body.b)))
}

// decodeHeader decodes the start of a descriptor, and returns the bytes that follow the header.
func decodeHeader(b []byte) (entry Entry, rest []byte, err error) {
	preamble := decoder{b: b}
	magic := string(preamble.bytes(4))
	version := preamble.int16()
	length := int(preamble.int16())
	end := preambleBytes + length + 4 // including the header's CRC
	if preamble.bad || magic != descriptorMagic || length < 0 || end > min(len(b), maxHeaderBytes) {
		return entry, nil, damaged("the descriptor's header is corrupt")
	}

	// The CRC is checked first, so that a corrupt version is not mistaken for a newer one.
	header, ok := cutChecksum(b[:end])
	if !ok {
		return entry, nil, damaged("CRC mismatch in the descriptor's header")
	}
	if version != descriptorVersion && version != defaultsVersion {
		return entry, nil, fmt.Errorf("%w (descriptor version %d)", ErrNewerFormat, version)
	}

	fields := decoder{b: header[preambleBytes:]}
	entry.StorageID = fields.uuid()
	entry.ID = fields.uuid()
	entry.Generation = fields.int32()
	entry.TimeMs = fields.int64()
	entry.Complete, entry.Export = fields.flags()
	entry.Name = fields.string()
	entry.ClusterID = fields.string()
	entry.Topics = int(fields.int32())
	entry.Partitions = int(fields.int32())
	entry.Bytes = fields.int64()
	if fields.bad || len(fields.b) > 0 || entry.Partitions < 0 || !validName(entry.Name) {
		return Entry{}, nil, damaged("the descriptor's header is malformed")
	}
	return entry, b[end:], nil
}

// Decode decodes a descriptor or a metadata export. An export does not include its ID, which only Read sets. The error matches
// ErrDamaged or ErrNewerFormat.
func Decode(b []byte) (*Descriptor, error) {
	decode := decodeDescriptor
	if len(b) >= len(exportMagic) && string(b[:len(exportMagic)]) == exportMagic {
		decode = decodeExport
	}
	descriptor, err := decode(b)
	if err != nil {
		return nil, err
	}

	if err := descriptor.Validate(); err != nil {
		return nil, damaged(err.Error())
	}
	descriptor.Length = int32(len(b))
	return descriptor, nil
}

func decodeDescriptor(b []byte) (*Descriptor, error) {
	header, rest, err := decodeHeader(b)
	if err != nil {
		return nil, err
	}
	if _, ok := cutChecksum(b); !ok || len(rest) < 4 {
		return nil, damaged("CRC mismatch in the descriptor")
	}

	// The sizes are checked before any memory is allocated for them.
	compressed := rest[:len(rest)-4]
	size, err := snappy.DecodedLen(compressed)
	if err != nil || size > min(maxDescriptorBytes, maxExpansion*len(compressed)) || header.Partitions > size/partitionBytes {
		return nil, damaged("the descriptor has an invalid length")
	}
	if err := objstore.CheckMemory("a backup's descriptor", int64(len(b))+decodedExpansion*int64(size)); err != nil {
		return nil, err
	}

	var body decoder
	if body.b, err = snappy.Decode(nil, compressed); err != nil {
		return nil, damaged("the descriptor cannot be decompressed")
	}

	descriptor := &Descriptor{
		Backup: header.Backup, StorageID: header.StorageID, ClusterID: header.ClusterID, Export: header.Export,
		Partitions: make([]Partition, header.Partitions),
	}
	for i := range descriptor.Partitions {
		p := &descriptor.Partitions[i]
		p.Key = metadata.PartitionID{TopicID: body.uuid(), Partition: body.int32()}
		p.Log.Manifest = metadata.ManifestLocation{
			Object: body.uuid(), Generation: body.int32(), Offset: body.int32(), Length: body.int32(),
		}
		p.Log.StartOffset = body.int64()
		p.Log.EndOffset = body.int64()
		p.Log.LastEpoch = body.int32()
		p.Log.Bytes = body.int64()
		p.Incomplete, p.Excluded = body.flags()
		p.RewrittenMs = body.int64()
	}

	if version := binary.BigEndian.Uint16(b[len(descriptorMagic):]); version == defaultsVersion {
		descriptor.Defaults = map[string]string{}
		for n := body.int32(); n > 0 && !body.bad; n-- {
			key := body.string()
			descriptor.Defaults[key] = body.string()
		}
	}

	// image also reports whether any of the earlier fields was malformed.
	endOffset, epoch := body.int64(), body.int32()
	descriptor.Image, err = body.image(endOffset, epoch)
	return descriptor, err
}

// encodeExport returns a metadata export. Its format predates descriptors, and is available at every feature level.
func encodeExport(image *metadata.Image, nowMs int64) []byte {
	e := encoder{[]byte(exportMagic)}
	e.int16(exportVersion)
	e.int64(image.EndOffset())
	e.int32(image.Epoch())
	e.int64(nowMs)
	e.records(image)
	return appendChecksum(e.b)
}

// decodeExport converts a metadata export to an incomplete descriptor, in which each partition has only its tiered records.
func decodeExport(b []byte) (*Descriptor, error) {
	b, ok := cutChecksum(b)
	if !ok || len(b) < exportHeaderBytes {
		return nil, damaged("CRC mismatch in the metadata export")
	}

	body := decoder{b: b[len(exportMagic):]}
	if version := body.int16(); version != exportVersion {
		return nil, fmt.Errorf("%w (export version %d)", ErrNewerFormat, version)
	}

	endOffset, epoch, timeMs := body.int64(), body.int32(), body.int64()
	image, err := body.image(endOffset, epoch)
	if err != nil {
		return nil, err
	}

	descriptor := &Descriptor{
		Backup:    metadata.Backup{Generation: image.Storage().Generation, TimeMs: timeMs},
		StorageID: image.Storage().ID,
		Image:     image,
		Export:    true,
	}
	for topic := range image.Topics() {
		for index := range topic.Partitions() {
			log, ok := image.RemoteLog(topic.ID, index)
			log.Version, log.StaleGeneration = 0, 0 // a descriptor stores neither
			if !ok {
				log.LastEpoch = -1 // unknown
			}
			key := metadata.PartitionID{TopicID: topic.ID, Partition: index}
			descriptor.Partitions = append(descriptor.Partitions, Partition{Key: key, Log: log, Incomplete: true})
		}
	}
	slices.SortFunc(descriptor.Partitions, func(a, b Partition) int { return CompareKeys(a.Key, b.Key) })
	return descriptor, nil
}
