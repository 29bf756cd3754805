package dumplog

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// parseGroupRecord decodes a record of the group coordinator's log. The logs of the three coordinators differ only in their
// record types.
func parseGroupRecord(r *batch.Record) (recordText, error) {
	return coordinatorRecord(r, wire.DecodeGroupRecordKey, wire.DecodeGroupRecordValue)
}

func parseTransactionRecord(r *batch.Record) (recordText, error) {
	return coordinatorRecord(r, wire.DecodeTransactionRecordKey, wire.DecodeTransactionRecordValue)
}

func parseShareRecord(r *batch.Record) (recordText, error) {
	return coordinatorRecord(r, wire.DecodeShareRecordKey, wire.DecodeShareRecordValue)
}

// coordinatorRecord formats a record of a coordinator's log. A key or value that cannot be decoded is described in place of the key,
// so that the dump continues. A missing key is an error.
func coordinatorRecord(record *batch.Record, decodeKey func([]byte) (wire.Record, error),
	decodeValue func(int16, []byte) (wire.Record, int16, error)) (recordText, error) {
	if record.Key == nil {
		return recordText{}, &java.Exception{Class: "java.lang.RuntimeException",
			Text: fmt.Sprintf("Failed to decode message at offset %d using the specified decoder (message had a missing key)", record.Offset)}
	}

	key, err := decodeKey(record.Key)
	if errors.Is(err, wire.ErrUnknownRecordType) {
		return keyText(fmt.Sprintf("Unknown record type %d at offset %d, skipping.",
			int16(binary.BigEndian.Uint16(record.Key)), record.Offset)), nil
	}
	if err != nil {
		return keyText(fmt.Sprintf("Error at offset %d, skipping. %v", record.Offset, err)), nil
	}

	text := keyText(fmt.Sprintf(`{"type":"%d","data":%s}`, key.RecordType(), key.AppendJSON(nil, 0)))
	value := "<DELETE>"
	if record.Value != nil {
		decoded, version, err := decodeValue(key.RecordType(), record.Value)
		if err != nil {
			return keyText(fmt.Sprintf("Error at offset %d, skipping. %v", record.Offset, err)), nil
		}
		value = fmt.Sprintf(`{"version":"%d","data":%s}`, version, valueJSON(decoded, version))
	}
	text.value = &value
	return text, nil
}

func keyText(s string) recordText { return recordText{key: &s} }

// valueJSON formats a record's value as JSON. It prints the status of a transaction by name. For a consumer group, it also decodes
// the subscriptions and assignments, which are opaque bytes to the coordinator.
func valueJSON(value wire.Record, version int16) string {
	text := string(value.AppendJSON(nil, version))

	if txn, ok := value.(*wire.TransactionLogValue); ok {
		const field = `"transactionStatus":`
		return strings.Replace(text, field+strconv.Itoa(int(txn.TransactionStatus)),
			field+strconv.Quote(java.TransactionStatus(txn.TransactionStatus)), 1)
	}

	group, ok := value.(*wire.GroupMetadataValue)
	if !ok || group.ProtocolType != "consumer" {
		return text
	}
	var b strings.Builder
	for _, m := range group.Members {
		text = replaceBytes(&b, text, "subscription", m.Subscription, &wire.ConsumerProtocolSubscription{})
		text = replaceBytes(&b, text, "assignment", m.Assignment, &wire.ConsumerProtocolAssignment{})
	}
	b.WriteString(text)
	return b.String()
}

// replaceBytes replaces the bytes of the next field with the given name by the decoded message. It writes everything up
// to that point to b and returns the rest of text. A textual search for the field is safe, because quotes inside a JSON
// string are escaped.
func replaceBytes(b *strings.Builder, text, field string, content []byte, message jsonMessage) string {
	marker := `,"` + field + `":"`
	at := strings.Index(text, marker)
	if at < 0 || len(content) < 2 {
		return text
	}
	end := at + len(marker) + base64.StdEncoding.EncodedLen(len(content)) + 1 // after the closing quote

	// The content starts with its version. If it cannot be decoded, the base64 text stays.
	version := int16(binary.BigEndian.Uint16(content))
	in := wire.NewReader(content[2:])
	if version >= 0 {
		message.Decode(in, version)
	}
	if version < 0 || in.Err() != nil {
		b.WriteString(text[:end])
		return text[end:]
	}

	b.WriteString(text[:at+len(marker)-1]) // without the opening quote
	b.Write(message.AppendJSON(nil, version))
	return text[end:]
}
