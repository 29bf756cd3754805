package batch

import (
	"math"
)

// ValidateOptions are the requirements for a produced batch.
type ValidateOptions struct {
	MaxBytes    int  // limit on the batch size (max.message.bytes); 0 means unlimited
	RequireKeys bool // compacted topics reject records without a key
	RejectZstd  bool // set for Produce versions below 7

	// MaxOutput limits the decompressed size of the batch in bytes; 0 means OutputCap. Beyond it, the error has OverLimit set.
	MaxOutput int64

	// MaxRecordBytes limits the decompressed size of each record in a compressed batch
	// (max.decompressed.message.bytes); 0 means unlimited.
	MaxRecordBytes int

	// LogAppendTime disables the timestamp checks, because the broker overwrites the timestamps.
	LogAppendTime bool
	NowMs         int64
	BeforeMaxMs   int64 // message.timestamp.before.max.ms
	AfterMaxMs    int64 // message.timestamp.after.max.ms
}

// Validate checks that b is exactly one batch that a client may produce: size, magic, CRC,
// flags, codec, counts, and the structure, keys and timestamps of its records, which it decompresses if necessary.
// The error is an *Error.
//
// As in Kafka, Validate changes b in one case: if MaxTimestamp is not the largest timestamp of
// the records, it corrects it and the CRC, because the time index relies on it.
func Validate(b []byte, opts ValidateOptions) (Header, error) {
	var h Header
	err := ValidateTo(&h, b, &opts)
	return h, err
}

// ValidateTo is like Validate, but decodes into header. This avoids copies that cost as much as validating a
// small batch. After an error, header is undefined.
func ValidateTo(header *Header, b []byte, opts *ValidateOptions) error {
	if err := checkEnvelope(header, b, opts.MaxBytes); err != nil {
		return err
	}
	if err := checkProduced(header, opts.RejectZstd); err != nil {
		return err
	}

	records := recordCheck{header: header, opts: opts, maxTimestamp: NoTimestamp, earliest: math.MinInt64, latest: math.MaxInt64}
	if !opts.LogAppendTime {
		records.earliest = saturatingSub(opts.NowMs, opts.BeforeMaxMs)
		records.latest = saturatingAdd(opts.NowMs, opts.AfterMaxMs)
	}
	if err := records.check(b[HeaderSize:]); err != nil {
		return err
	}

	if records.maxTimestamp != header.MaxTimestamp {
		setMaxTimestamp(b, records.maxTimestamp)
		header.decode(b) // for the new timestamp and CRC
	}
	return nil
}

// checkEnvelope checks that b is one intact batch, and decodes its header.
func checkEnvelope(header *Header, b []byte, maxBytes int) error {
	// A message in an older format can be shorter than HeaderSize, which parse would report as corruption.
	if len(b) > posMagic && b[posMagic] != Magic {
		return magicError(int8(b[posMagic]))
	}

	if err := header.parse(b); err != nil {
		return err
	}
	if header.Size() != len(b) {
		return sizeError(b)
	}
	if maxBytes > 0 && len(b) > maxBytes {
		return errorf(TooLarge, "The record batch size in the append is %d bytes which exceeds the maximum configured value of %d",
			len(b), maxBytes)
	}

	if !CheckCRC(b) {
		return errorf(Corrupt, "Record is corrupt (its stored CRC %d does not match its contents)", header.CRC)
	}
	return nil
}

// sizeError returns the error for input that is shorter or longer than one batch.
func sizeError(b []byte) error {
	_, _, rest, err := Next(b)
	if err != nil {
		return err
	}
	if _, _, _, err := Next(rest); err == nil {
		return errorf(InvalidRecord, "Produce requests must contain exactly one record batch per partition")
	}
	return errorf(Corrupt, "Record batch is corrupt (%d bytes after its end)", len(rest))
}

// checkProduced checks the header fields that a client controls.
func checkProduced(h *Header, rejectZstd bool) error {
	switch {
	case h.BaseOffset != 0:
		return errorf(InvalidRecord, "The baseOffset of the record batch should be 0, but it is %d", h.BaseOffset)
	case h.Count <= 0:
		return errorf(InvalidRecord, "Invalid reported count for record batch: %d", h.Count)
	case h.LastOffsetDelta != h.Count-1:
		return errorf(InvalidRecord, "Inconsistent batch offset range [0, %d] and count of records %d", h.LastOffsetDelta, h.Count)
	case !h.Codec().Valid():
		return errorf(UnsupportedCompression, "Unknown compression type id: %d", h.Codec())
	case rejectZstd && h.Codec() == Zstd:
		return errorf(UnsupportedCompression, "Produce requests with version < 7 are not allowed to use ZStandard compression")
	case h.IsControl():
		return errorf(InvalidRecord, "Clients are not allowed to write control records")
	case h.Attributes&^attrKnown != 0 || h.HasDeleteHorizon():
		return errorf(InvalidRecord, "Record batch has reserved attributes set: %#x", uint16(h.Attributes))
	case h.LogAppendTime():
		return errorf(InvalidTimestamp, "Invalid timestamp type in message. Producer should not set timestamp type to LogAppendTime.")
	}
	return checkProducer(h)
}

// checkProducer checks that the producer ID, epoch, sequence number and transactional flag are consistent.
func checkProducer(h *Header) error {
	switch {
	case h.ProducerID >= 0 && h.BaseSequence < 0:
		return errorf(InvalidRecord, "Invalid sequence number %d in record batch with producerId %d", h.BaseSequence, h.ProducerID)
	case h.ProducerID >= 0 && h.ProducerEpoch < 0:
		return errorf(InvalidRecord, "Invalid epoch %d in record batch with producerId %d", h.ProducerEpoch, h.ProducerID)
	case h.ProducerID < NoProducerID:
		return errorf(InvalidRecord, "Invalid producerId %d in record batch", h.ProducerID)
	case h.ProducerID < 0 && h.IsTransactional():
		return errorf(InvalidRecord, "Transactional record batch without a producerId")
	}
	return nil
}

// saturatingSub returns a-b, or math.MinInt64 if that overflows.
func saturatingSub(a, b int64) int64 {
	if d := a - b; (b >= 0) == (d <= a) {
		return d
	}
	return math.MinInt64
}

// saturatingAdd returns a+b, or math.MaxInt64 if that overflows.
func saturatingAdd(a, b int64) int64 {
	if s := a + b; (b >= 0) == (s >= a) {
		return s
	}
	return math.MaxInt64
}
