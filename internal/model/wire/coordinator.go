package wire

import "fmt"

// coordinatorKeyVersion is the version of all coordinator keys. A key starts with the type of
// the record instead of a version.
const coordinatorKeyVersion = 0

// AppendCoordinatorKey appends the key of a record in __consumer_offsets, __transaction_state
// or __share_group_state: the type of the record and the body.
func AppendCoordinatorKey(dst []byte, key Record) []byte {
	dst = AppendInt16(dst, key.RecordType())
	return key.Append(dst, coordinatorKeyVersion)
}

// AppendCoordinatorValue appends the value of a coordinator's record: its version and the
// body.
func AppendCoordinatorValue(dst []byte, value Record, version int16) []byte {
	dst = AppendInt16(dst, version)
	return value.Append(dst, version)
}

// DecodeGroupRecordKey decodes a __consumer_offsets key. It returns ErrUnknownRecordType for types added by later
// releases, which callers should skip.
func DecodeGroupRecordKey(b []byte) (Record, error) {
	return decodeCoordinatorKey(b, NewGroupKey)
}

// DecodeGroupRecordValue decodes a __consumer_offsets value of the given record type. It returns the value and its
// version.
func DecodeGroupRecordValue(recordType int16, b []byte) (Record, int16, error) {
	return decodeCoordinatorValue(recordType, b, NewGroupValue)
}

// DecodeTransactionRecordKey decodes a __transaction_state key.
func DecodeTransactionRecordKey(b []byte) (Record, error) {
	return decodeCoordinatorKey(b, NewTransactionKey)
}

// DecodeTransactionRecordValue decodes a __transaction_state value of the given record type. It returns the value and
// its version.
func DecodeTransactionRecordValue(recordType int16, b []byte) (Record, int16, error) {
	return decodeCoordinatorValue(recordType, b, NewTransactionValue)
}

// DecodeShareRecordKey decodes a __share_group_state key.
func DecodeShareRecordKey(b []byte) (Record, error) {
	return decodeCoordinatorKey(b, NewShareKey)
}

// DecodeShareRecordValue decodes a __share_group_state value of the given record type. It returns the value and its
// version.
func DecodeShareRecordValue(recordType int16, b []byte) (Record, int16, error) {
	return decodeCoordinatorValue(recordType, b, NewShareValue)
}

func decodeCoordinatorKey(b []byte, newKey func(recordType int16) Record) (Record, error) {
	r := NewReader(b)
	recordType := r.Int16()
	if r.err != nil {
		return nil, r.err
	}

	key := newKey(recordType)
	if key == nil {
		return nil, fmt.Errorf("%w %d", ErrUnknownRecordType, recordType)
	}
	return key, decodeRecord(r, key, coordinatorKeyVersion)
}

func decodeCoordinatorValue(recordType int16, b []byte, newValue func(int16) Record) (Record, int16, error) {
	value := newValue(recordType)
	if value == nil {
		return nil, 0, fmt.Errorf("%w %d", ErrUnknownRecordType, recordType)
	}

	r := NewReader(b)
	version := r.Int16()
	if r.err != nil {
		return nil, 0, r.err
	}
	return value, version, decodeRecord(r, value, version)
}
