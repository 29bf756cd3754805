package records

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/deadletter"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// PreviewBytes is how much of a key, a value or a field a list of records shows.
const PreviewBytes = 256

// PayloadOf returns at most maxBytes of the raw data and of the decoded text, for display.
func PayloadOf(part codec.Part, maxBytes int) Payload {
	raw := part.Raw
	payload := Payload{Null: raw == nil, Size: len(raw), Encoding: EncodingText, Format: KindEmpty}
	if len(raw) == 0 && !part.Converted() { // with the schema ID in a header, zero bytes can be a message
		return payload
	}

	payload.Format = KindBinary
	payload.Deserializer = Deserializer(part.Format)
	payload.Error = part.Problem
	payload.Schema = part.Schema()

	shown := truncate(raw, maxBytes)
	payload.Truncated = len(shown) < len(raw)
	if part.Format == serde.String || serde.IsText(raw) {
		payload.Format, payload.Data = textKind(raw), string(shown)
	} else {
		payload.Encoding, payload.Data = EncodingBase64, base64.StdEncoding.EncodeToString(shown)
	}

	if part.Converted() {
		payload.Format, payload.Text = textKind(part.Text), string(truncate(part.Text, maxBytes))
		payload.TextTruncated = len(payload.Text) < len(part.Text)
	}
	return payload
}

// truncate returns at most n bytes of b, without cutting a UTF-8 sequence in two.
func truncate(b []byte, n int) []byte {
	if len(b) <= n {
		return b
	}
	return trimPartialRune(b[:n])
}

// trimPartialRune removes an incomplete UTF-8 sequence from the end of b.
func trimPartialRune(b []byte) []byte {
	for i := 1; i < utf8.UTFMax && i <= len(b); i++ {
		if utf8.RuneStart(b[len(b)-i]) {
			if !utf8.FullRune(b[len(b)-i:]) {
				return b[:len(b)-i]
			}
			break
		}
	}
	return b
}

// textKind distinguishes JSON from other text. Above one megabyte it checks only the first byte.
func textKind(b []byte) PayloadKind {
	const maxParsedBytes = 1 << 20
	var isJSON bool
	if len(b) > maxParsedBytes {
		isJSON = b[0] == '{' || b[0] == '['
	} else {
		isJSON = filter.LooksLikeJSON(b)
	}

	if isJSON {
		return KindJSON
	}
	return KindText
}

// MessageOf converts a record for display, truncating its key, its value and each header's value to maxBytes. Headers beyond a
// total size limit are omitted.
func MessageOf(decoded DecodedRecord, maxBytes int) Message {
	const logAppendTime = 1
	record := decoded.Record
	message := Message{
		Partition: record.Partition, Offset: jsontype.Int64(record.Offset), Timestamp: jsontype.Int64(record.Timestamp.UnixMilli()),
		LogAppendTime: record.Attrs.TimestampType() == logAppendTime,
		Key:           PayloadOf(decoded.Key, maxBytes), Value: PayloadOf(decoded.Value, maxBytes),
		Compression: CodecName(record.Attrs.CompressionType()), LeaderEpoch: record.LeaderEpoch,
		ProducerID: jsontype.Int64(record.ProducerID), ProducerEpoch: int32(record.ProducerEpoch), Transactional: record.Attrs.IsTransactional(),
		DeadLetter: deadletter.Of(record.Headers) != nil,
	}

	// Each header is charged an overhead, so that the limit also applies to many empty ones.
	const headerOverhead, minHeaderBytes = 128, 8 << 10
	left := max(maxBytes, minHeaderBytes)
	for i, h := range record.Headers {
		if left <= 0 {
			break
		}
		name := strings.Clone(wording.Clip(h.Key, max(maxBytes, PreviewBytes)))
		message.Headers = append(message.Headers, Header{Name: ValidUTF8(name), Value: PayloadOf(decoded.Headers[i], maxBytes)})
		left -= headerOverhead + min(len(h.Key), maxBytes) + min(len(h.Value), maxBytes)
	}

	if record.Attrs.IsControl() {
		message.Control = markerName(record.Key)
	}
	message.Note = describeInternal(record)
	if message.Note == "" && len(message.Headers) < len(record.Headers) {
		message.Note = fmt.Sprintf("Only %d of %d headers are shown.", len(message.Headers), len(record.Headers))
	}
	return message
}

// ValidUTF8 returns s unchanged if it is valid UTF-8, and as a quoted Go string otherwise.
func ValidUTF8(s string) string {
	if utf8.ValidString(s) {
		return s
	}
	return strconv.Quote(s)
}

// CodecName returns the name of a batch's compression codec.
func CodecName(codec uint8) string {
	names := []string{"none", "gzip", "snappy", "lz4", "zstd"}
	if int(codec) < len(names) {
		return names[codec]
	}
	return "unknown"
}

// markerName returns the type of a control record, given its key (an int16 version followed by an int16 type).
func markerName(key []byte) string {
	if len(key) < 4 {
		return "unknown"
	}
	switch binary.BigEndian.Uint16(key[2:]) {
	case 0:
		return "abort"
	case 1:
		return "commit"
	}
	return "other"
}

// describeInternal returns a summary of a __consumer_offsets record. It returns "" for other records and for those it
// cannot decode.
func describeInternal(record *kgo.Record) string {
	if record.Topic != "__consumer_offsets" || record.Attrs.IsControl() {
		return ""
	}

	key, err := wire.DecodeGroupRecordKey(record.Key)
	if err != nil {
		return ""
	}

	switch k := key.(type) {
	case *wire.OffsetCommitKey:
		if record.Value == nil {
			return fmt.Sprintf("Group %s: committed offset for %s-%d deleted.", k.Group, k.Topic, k.Partition)
		}
		value, _, err := wire.DecodeGroupRecordValue(key.RecordType(), record.Value)
		if v, ok := value.(*wire.OffsetCommitValue); ok && err == nil {
			return fmt.Sprintf("Group %s: committed offset for %s-%d is %d.", k.Group, k.Topic, k.Partition, v.Offset)
		}
	case *wire.GroupMetadataKey:
		if record.Value == nil {
			return fmt.Sprintf("Group %s deleted.", k.Group)
		}
		value, _, err := wire.DecodeGroupRecordValue(key.RecordType(), record.Value)
		if v, ok := value.(*wire.GroupMetadataValue); ok && err == nil {
			return fmt.Sprintf("Group %s: generation %d with %s.", k.Group, v.Generation, wording.Count(len(v.Members), "member"))
		}
	}
	return ""
}
