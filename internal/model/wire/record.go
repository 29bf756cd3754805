package wire

import (
	"errors"
	"fmt"
)

var (
	// ErrUnknownRecordType is returned for a stored record of an unknown type.
	ErrUnknownRecordType = errors.New("unknown record type")
	// ErrUnsupportedRecordVersion is returned for a stored record of a known type but an unknown version.
	ErrUnsupportedRecordVersion = errors.New("unsupported record version")
)

// metadataFrameVersion is the version of the frame around records of the metadata log and the
// remote log metadata topic (KIP-631).
const metadataFrameVersion = 1

// AppendMetadataRecord appends a record of the metadata log or the remote log metadata topic
// in its stored form: frame version, record type, record version, and body.
func AppendMetadataRecord(dst []byte, record Record, version int16) []byte {
	dst = AppendUVarint(dst, metadataFrameVersion)
	dst = AppendUVarint(dst, uint32(record.RecordType()))
	dst = AppendUVarint(dst, uint32(version))
	return record.Append(dst, version)
}

// DecodeMetadataRecord is the inverse of AppendMetadataRecord for the metadata log. It returns the record and its
// version. Unlike in requests, trailing bytes are an error, because in the log they indicate corruption.
func DecodeMetadataRecord(b []byte) (Record, int16, error) {
	return decodeFramed(b, newAnyMetadataRecord)
}

// DecodeRemoteLogRecord is like DecodeMetadataRecord, for the remote log metadata topic.
func DecodeRemoteLogRecord(b []byte) (Record, int16, error) {
	return decodeFramed(b, NewRemoteLogRecord)
}

// decodeFramed decodes a record that AppendMetadataRecord has encoded. newRecord returns nil for an unknown type.
func decodeFramed(b []byte, newRecord func(recordType int16) Record) (Record, int16, error) {
	r := NewReader(b)
	frameVersion := r.UVarint()
	recordType := r.UVarint()
	version := r.UVarint()
	if r.err != nil {
		return nil, 0, r.err
	}
	if frameVersion != metadataFrameVersion {
		return nil, 0, fmt.Errorf("%w: unsupported metadata frame version %d", ErrMalformed, frameVersion)
	}
	if recordType > maxInt16 || version > maxInt16 {
		return nil, 0, fmt.Errorf("%w: record type %d or version %d is out of range", ErrMalformed, recordType, version)
	}

	record := newRecord(int16(recordType))
	if record == nil {
		return nil, 0, fmt.Errorf("%w %d", ErrUnknownRecordType, recordType)
	}

	if err := decodeRecord(r, record, int16(version)); err != nil {
		return nil, 0, err
	}
	if r.Remaining() > 0 {
		return nil, 0, fmt.Errorf("%w: %d trailing bytes after record type %d", ErrMalformed, r.Remaining(), recordType)
	}
	return record, int16(version), nil
}

// decodeRecord decodes a record whose version comes from the input.
func decodeRecord(r *Reader, record Record, version int16) error {
	if lowest, highest := record.RecordVersions(); version < lowest || version > highest {
		return fmt.Errorf("%w: version %d of record type %d", ErrUnsupportedRecordVersion, version, record.RecordType())
	}
	record.Decode(r, version)
	return r.err
}

const maxInt16 = 1<<15 - 1
