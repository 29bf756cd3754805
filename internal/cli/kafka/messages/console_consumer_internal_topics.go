package messages

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// coordinatorFormatter prints records of the internal topics as JSON. Like Kafka's formatters, it writes no newlines
// and skips records that have no key or an unrelated or unknown type.
type coordinatorFormatter struct {
	// toJSON returns nil for a record that is to be skipped.
	toJSON func(key, value []byte) (jsonObject, error)
}

func (f coordinatorFormatter) write(w io.Writer, r *kgo.Record) error {
	if r.Key == nil {
		return nil
	}

	object, err := f.toJSON(r.Key, r.Value)
	if err != nil {
		return &java.Exception{
			Class: "java.lang.RuntimeException", Text: fmt.Sprintf("Could not read record at offset %d due to: %v", r.Offset, err), Cause: err,
		}
	}

	if object != nil {
		_, _ = w.Write(object.bytes()) // a write error surfaces when the output is flushed
	}
	return nil
}

// jsonObject is a JSON object that keeps the order of its fields.
type jsonObject []jsonField

type jsonField struct {
	name  string
	value any
}

func (o jsonObject) bytes() []byte {
	var b bytes.Buffer
	b.WriteByte('{')
	for i, f := range o {
		if i > 0 {
			b.WriteByte(',')
		}
		writeJSON(&b, f.name)
		b.WriteByte(':')
		writeJSON(&b, f.value)
	}
	b.WriteByte('}')
	return b.Bytes()
}

func (o jsonObject) MarshalJSON() ([]byte, error) { return o.bytes(), nil }

func writeJSON(b *bytes.Buffer, v any) {
	enc := json.NewEncoder(b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v)
	b.Truncate(b.Len() - 1) // drop the trailing newline
}

// recordJSON puts key and value into a JSON object. A nil value is a tombstone.
func recordJSON(recordType int16, key jsonObject, value jsonObject, version int16) jsonObject {
	var valueJSON any
	if value != nil {
		valueJSON = jsonObject{{"version", version}, {"data", value}}
	}
	return jsonObject{{"key", jsonObject{{"type", recordType}, {"data", key}}}, {"value", valueJSON}}
}

// decodeGroupRecord parses a record of __consumer_offsets into its key, its value and the value's version. The value is nil for a
// tombstone. It returns a nil key without an error for a record type that this release does not know.
func decodeGroupRecord(rawKey, rawValue []byte) (wire.Record, wire.Record, int16, error) {
	key, err := wire.DecodeGroupRecordKey(rawKey)
	if errors.Is(err, wire.ErrUnknownRecordType) {
		return nil, nil, 0, nil
	}
	if err != nil || rawValue == nil {
		return key, nil, 0, err
	}

	value, version, err := wire.DecodeGroupRecordValue(key.RecordType(), rawValue)
	return key, value, version, err
}

// offsetRecordJSON converts an offset commit. It returns nil for other records.
func offsetRecordJSON(rawKey, rawValue []byte) (jsonObject, error) {
	k, v, version, err := decodeGroupRecord(rawKey, rawValue)
	if err != nil || k == nil {
		return nil, err
	}

	var keyJSON jsonObject
	switch k := k.(type) {
	case *wire.OffsetCommitKey:
		keyJSON = jsonObject{{"group", k.Group}, {"topic", k.Topic}, {"partition", k.Partition}}
	case *wire.LegacyOffsetCommitKey:
		keyJSON = jsonObject{{"group", k.Group}, {"topic", k.Topic}, {"partition", k.Partition}}
	default:
		return nil, nil
	}

	var valueJSON jsonObject
	switch v := v.(type) {
	case *wire.OffsetCommitValue:
		valueJSON = offsetValueJSON(v, version)
	case *wire.LegacyOffsetCommitValue:
		valueJSON = jsonObject{{"offset", v.Offset}, {"metadata", v.Metadata}, {"commitTimestamp", v.CommitTimestamp}}
	}

	return recordJSON(k.RecordType(), keyJSON, valueJSON, version), nil
}

// offsetValueJSON includes only the fields of the record's version.
func offsetValueJSON(value *wire.OffsetCommitValue, version int16) jsonObject {
	object := jsonObject{{"offset", value.Offset}}
	if version >= 3 {
		object = append(object, jsonField{"leaderEpoch", value.LeaderEpoch})
	}
	object = append(object, jsonField{"metadata", value.Metadata}, jsonField{"commitTimestamp", value.CommitTimestamp})
	if version == 1 {
		object = append(object, jsonField{"expireTimestamp", value.ExpireTimestamp})
	}
	if version >= 4 && value.TopicId != (wire.UUID{}) {
		object = append(object, jsonField{"topicId", value.TopicId.String()})
	}
	return object
}

// groupRecordJSON converts the metadata of a classic group. It returns nil for other records.
func groupRecordJSON(rawKey, rawValue []byte) (jsonObject, error) {
	k, v, version, err := decodeGroupRecord(rawKey, rawValue)
	group, isGroup := k.(*wire.GroupMetadataKey)
	if err != nil || !isGroup {
		return nil, err
	}

	var valueJSON jsonObject
	if v, ok := v.(*wire.GroupMetadataValue); ok {
		valueJSON = groupValueJSON(v, version)
	}

	return recordJSON(k.RecordType(), jsonObject{{"group", group.Group}}, valueJSON, version), nil
}

// groupValueJSON includes only the fields of the record's version.
func groupValueJSON(value *wire.GroupMetadataValue, version int16) jsonObject {
	members := make([]jsonObject, len(value.Members))
	for i, member := range value.Members {
		object := jsonObject{{"memberId", member.MemberId}}
		if version >= 3 {
			object = append(object, jsonField{"groupInstanceId", member.GroupInstanceId})
		}
		object = append(object, jsonField{"clientId", member.ClientId}, jsonField{"clientHost", member.ClientHost})
		if version >= 1 {
			object = append(object, jsonField{"rebalanceTimeout", member.RebalanceTimeout})
		}
		members[i] = append(object, jsonField{"sessionTimeout", member.SessionTimeout},
			jsonField{"subscription", member.Subscription}, jsonField{"assignment", member.Assignment})
	}

	object := jsonObject{
		{"protocolType", value.ProtocolType}, {"generation", value.Generation}, {"protocol", value.Protocol}, {"leader", value.Leader},
	}
	if version >= 2 {
		object = append(object, jsonField{"currentStateTimestamp", value.CurrentStateTimestamp})
	}
	return append(object, jsonField{"members", members})
}

// transactionRecordJSON converts a record of __transaction_state. It returns nil if the key is not that of a transaction.
func transactionRecordJSON(rawKey, rawValue []byte) (jsonObject, error) {
	key, err := wire.DecodeTransactionRecordKey(rawKey)
	if errors.Is(err, wire.ErrUnknownRecordType) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	txnKey, isTransaction := key.(*wire.TransactionLogKey)
	if !isTransaction {
		return nil, nil
	}

	keyJSON := jsonObject{{"transactionalId", txnKey.TransactionalId}}
	if rawValue == nil {
		return recordJSON(key.RecordType(), keyJSON, nil, 0), nil
	}

	value, version, err := wire.DecodeTransactionRecordValue(key.RecordType(), rawValue)
	if err != nil {
		return nil, err
	}
	return recordJSON(key.RecordType(), keyJSON, transactionValueJSON(value.(*wire.TransactionLogValue)), version), nil
}

// transactionValueJSON omits tagged fields that have their default value.
func transactionValueJSON(value *wire.TransactionLogValue) jsonObject {
	object := jsonObject{{"producerId", value.ProducerId}}
	if value.PreviousProducerId != -1 {
		object = append(object, jsonField{"previousProducerId", value.PreviousProducerId})
	}
	if value.NextProducerId != -1 {
		object = append(object, jsonField{"nextProducerId", value.NextProducerId})
	}
	object = append(object, jsonField{"producerEpoch", value.ProducerEpoch})
	if value.NextProducerEpoch != -1 {
		object = append(object, jsonField{"nextProducerEpoch", value.NextProducerEpoch})
	}
	object = append(object, jsonField{"transactionTimeoutMs", value.TransactionTimeoutMs},
		jsonField{"transactionStatus", java.TransactionStatus(value.TransactionStatus)})

	var partitions []jsonObject
	for _, p := range value.TransactionPartitions {
		partitions = append(partitions, jsonObject{{"topic", p.Topic}, {"partitionIds", p.PartitionIds}})
	}
	// A null array is printed as null, and an empty one as [].
	var partitionsJSON any
	if value.TransactionPartitions != nil {
		partitionsJSON = append([]jsonObject{}, partitions...)
	}

	object = append(object, jsonField{"transactionPartitions", partitionsJSON},
		jsonField{"transactionLastUpdateTimestampMs", value.TransactionLastUpdateTimestampMs},
		jsonField{"transactionStartTimestampMs", value.TransactionStartTimestampMs})

	if value.ClientTransactionVersion != 0 {
		object = append(object, jsonField{"clientTransactionVersion", value.ClientTransactionVersion})
	}
	return object
}
