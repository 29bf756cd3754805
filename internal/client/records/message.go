package records

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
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

// PayloadOf returns at most n bytes of the raw data and of the decoded text, for display.
func PayloadOf(part codec.Part, n int) Payload {
	b := part.Raw
	p := Payload{Null: b == nil, Size: len(b), Encoding: EncodingText, Format: KindEmpty}
	if len(b) == 0 && !part.Converted() { // with the schema ID in a header, zero bytes can be a message
		return p
	}

	p.Format = KindBinary
	p.Deserializer = Deserializer(part.Format)
	p.Error = part.Problem
	p.Schema = part.Schema()

	shown := truncate(b, n)
	p.Truncated = len(shown) < len(b)
	if part.Format == serde.String || serde.IsText(b) {
		p.Format, p.Data = textKind(b), string(shown)
	} else {
		p.Encoding, p.Data = EncodingBase64, base64.StdEncoding.EncodeToString(shown)
	}

	if part.Converted() {
		p.Format, p.Text = textKind(part.Text), string(truncate(part.Text, n))
		p.TextTruncated = len(p.Text) < len(part.Text)
	}
	return p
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
	const enough = 1 << 20
	if (len(b) > enough && (b[0] == '{' || b[0] == '[')) || (len(b) <= enough && filter.LooksLikeJSON(b)) {
		return KindJSON
	}
	return KindText
}

// MessageOf converts a record for display, truncating its key, value and each header to n bytes. Headers beyond a total
// size limit are omitted.
func MessageOf(d DecodedRecord, n int) Message {
	r := d.Record
	m := Message{
		Partition: r.Partition, Offset: jsontype.Int64(r.Offset), Timestamp: jsontype.Int64(r.Timestamp.UnixMilli()),
		LogAppendTime: r.Attrs.TimestampType() == 1, Key: PayloadOf(d.Key, n), Value: PayloadOf(d.Value, n),
		Compression: CodecName(r.Attrs.CompressionType()), LeaderEpoch: r.LeaderEpoch,
		ProducerID: jsontype.Int64(r.ProducerID), ProducerEpoch: int32(r.ProducerEpoch), Transactional: r.Attrs.IsTransactional(),
		DeadLetter: deadletter.Of(r.Headers) != nil,
	}

	// Each header is charged an overhead, so that the limit also applies to many empty ones.
	const headerOverhead, minHeaderBytes = 128, 8 << 10
	left := max(n, minHeaderBytes)
	for i, h := range r.Headers {
		if left <= 0 {
			break
		}
		name := strings.Clone(wording.Clip(h.Key, max(n, PreviewBytes))) // a substring would keep the whole name in memory
		m.Headers = append(m.Headers, Header{Name: ValidUTF8(name), Value: PayloadOf(d.Headers[i], n)})
		left -= headerOverhead + min(len(h.Key), n) + min(len(h.Value), n)
	}

	if r.Attrs.IsControl() {
		m.Control = markerName(r.Key)
	}
	m.Note = describeInternal(r)
	if m.Note == "" && len(m.Headers) < len(r.Headers) {
		m.Note = fmt.Sprintf("Only %d of %d headers are shown.", len(m.Headers), len(r.Headers))
	}
	return m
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
func describeInternal(r *kgo.Record) string {
	if r.Topic != "__consumer_offsets" || r.Attrs.IsControl() {
		return ""
	}

	key, err := wire.DecodeGroupRecordKey(r.Key)
	if err != nil {
		return ""
	}

	switch k := key.(type) {
	case *wire.OffsetCommitKey:
		if r.Value == nil {
			return fmt.Sprintf("Group %s: committed offset for %s-%d deleted.", k.Group, k.Topic, k.Partition)
		}
		value, _, err := wire.DecodeGroupRecordValue(key.RecordType(), r.Value)
		if v, ok := value.(*wire.OffsetCommitValue); ok && err == nil {
			return fmt.Sprintf("Group %s: committed offset for %s-%d is %d.", k.Group, k.Topic, k.Partition, v.Offset)
		}
	case *wire.GroupMetadataKey:
		if r.Value == nil {
			return fmt.Sprintf("Group %s deleted.", k.Group)
		}
		value, _, err := wire.DecodeGroupRecordValue(key.RecordType(), r.Value)
		if v, ok := value.(*wire.GroupMetadataValue); ok && err == nil {
			return fmt.Sprintf("Group %s: generation %d with %s.", k.Group, v.Generation, wording.Count(len(v.Members), "member"))
		}
	}
	return ""
}

// ExportedRecord is a line of an NDJSON export. A part that names a deserializer contains the decoded
// text. All other parts contain their raw bytes in Encoding.
type ExportedRecord struct {
	Partition         int32            `json:"partition"`
	Offset            jsontype.Int64   `json:"offset"`
	Timestamp         jsontype.Int64   `json:"timestamp"`
	Key               *string          `json:"key"`
	Value             *string          `json:"value"`
	KeyDeserializer   string           `json:"keyDeserializer,omitempty"`
	ValueDeserializer string           `json:"valueDeserializer,omitempty"`
	Encoding          Encoding         `json:"encoding,omitempty"`
	Headers           []exportedHeader `json:"headers"`

	// A schema is present only if the part was decoded with it. Otherwise the error says why not.
	KeySchema   *codec.RecordSchema `json:"keySchema,omitempty"`
	ValueSchema *codec.RecordSchema `json:"valueSchema,omitempty"`
	KeyError    string              `json:"keyError,omitempty"`
	ValueError  string              `json:"valueError,omitempty"`
}

type exportedHeader struct {
	Name         string  `json:"name"`
	Value        *string `json:"value"`
	Deserializer string  `json:"deserializer,omitempty"`
}

// NewExportedRecord writes the parts that were not decoded as text if all of them are UTF-8, otherwise in base64.
func NewExportedRecord(d DecodedRecord) ExportedRecord {
	r := d.Record
	l := ExportedRecord{Partition: r.Partition, Offset: jsontype.Int64(r.Offset), Timestamp: jsontype.Int64(r.Timestamp.UnixMilli())}

	isBinary := func(p codec.Part) bool { return !utf8.Valid(p.Text) }
	if isBinary(d.Key) || isBinary(d.Value) || slices.ContainsFunc(d.Headers, isBinary) {
		l.Encoding = EncodingBase64
	}

	export := func(p codec.Part) (text *string, deserializer string) {
		switch {
		case p.Raw == nil:
			return nil, ""
		case p.Converted():
			return new(string(p.Text)), p.Format
		case l.Encoding == EncodingBase64:
			return new(base64.StdEncoding.EncodeToString(p.Raw)), ""
		}
		return new(string(p.Raw)), ""
	}

	l.Key, l.KeyDeserializer = export(d.Key)
	l.Value, l.ValueDeserializer = export(d.Value)
	l.KeyError, l.ValueError = d.Key.Problem, d.Value.Problem
	if d.Key.Converted() {
		l.KeySchema = d.Key.Schema()
	}
	if d.Value.Converted() {
		l.ValueSchema = d.Value.Schema()
	}

	l.Headers = make([]exportedHeader, len(r.Headers))
	for i, h := range r.Headers {
		l.Headers[i].Name = ValidUTF8(h.Key)
		l.Headers[i].Value, l.Headers[i].Deserializer = export(d.Headers[i])
	}
	return l
}
