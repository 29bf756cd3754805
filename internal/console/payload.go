package console

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/deadletter"
	"github.com/brolga-io/brolga/internal/records/filter"
	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/records/serde"
	"github.com/brolga-io/brolga/internal/wording"
)

// payload returns at most n bytes of the raw data and of the decoded text, for display.
func payload(part schemas.Part, n int) view.Payload {
	b := part.Raw
	p := view.Payload{Null: b == nil, Size: len(b), Encoding: view.EncodingText, Format: view.KindEmpty}
	if len(b) == 0 && !part.Converted() { // with the schema ID in a header, zero bytes can be a message
		return p
	}
	p.Format = view.KindBinary
	p.Deserializer = records.Deserializer(part.Format)
	p.Error = part.Problem
	p.Schema = part.Schema()
	shown := truncate(b, n)
	p.Truncated = len(shown) < len(b)
	if part.Format == serde.String || serde.IsText(b) {
		p.Format, p.Data = textKind(b), string(shown)
	} else {
		p.Encoding, p.Data = view.EncodingBase64, base64.StdEncoding.EncodeToString(shown)
	}
	if part.Converted() {
		p.Format, p.Text = textKind(part.Text), string(truncate(part.Text, n))
		p.TextTruncated = len(p.Text) < len(part.Text)
	}
	return p
}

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
func textKind(b []byte) view.PayloadKind {
	const enough = 1 << 20
	if len(b) > enough && (b[0] == '{' || b[0] == '[') || len(b) <= enough && filter.LooksLikeJSON(b) {
		return view.KindJSON
	}
	return view.KindText
}

// message converts a record for display, truncating its key, value and each header to n bytes. Headers beyond a total
// size limit are omitted.
func message(d decodedRecord, n int) view.Message {
	r := d.record
	m := view.Message{
		Partition: r.Partition, Offset: jsontype.Int64(r.Offset), Timestamp: jsontype.Int64(r.Timestamp.UnixMilli()),
		LogAppendTime: r.Attrs.TimestampType() == 1, Key: payload(d.key, n), Value: payload(d.value, n),
		Compression: codecName(r.Attrs.CompressionType()), LeaderEpoch: r.LeaderEpoch,
		ProducerID: jsontype.Int64(r.ProducerID), ProducerEpoch: int32(r.ProducerEpoch), Transactional: r.Attrs.IsTransactional(),
		DeadLetter: deadletter.Of(r.Headers) != nil,
	}
	const headerOverhead, minHeaderBytes = 128, 8 << 10
	left := max(n, minHeaderBytes)
	for i, h := range r.Headers {
		if left <= 0 {
			break
		}
		name := strings.Clone(wording.Clip(h.Key, max(n, previewBytes)))
		m.Headers = append(m.Headers, view.Header{Name: validUTF8(name), Value: payload(d.headers[i], n)})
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

// validUTF8 returns s unchanged if it is valid UTF-8, and as a quoted Go string otherwise.
func validUTF8(s string) string {
	if utf8.ValidString(s) {
		return s
	}
	return strconv.Quote(s)
}

func codecName(codec uint8) string {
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

// messageBytes estimates the memory used by m.
func messageBytes(m *view.Message) int64 {
	const overhead = 128
	n := 3*overhead + len(m.Key.Data) + len(m.Value.Data) + len(m.Key.Text) + len(m.Value.Text) + len(m.Fields)*previewBytes
	n += len(m.Key.Error) + len(m.Value.Error)
	for _, h := range m.Headers {
		n += overhead + len(h.Name) + len(h.Value.Data) + len(h.Value.Text)
	}
	return int64(n)
}
