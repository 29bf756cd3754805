package records

import (
	"encoding/base64"
	"slices"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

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
	KeySchema   *schemas.RecordSchema `json:"keySchema,omitempty"`
	ValueSchema *schemas.RecordSchema `json:"valueSchema,omitempty"`
	KeyError    string                `json:"keyError,omitempty"`
	ValueError  string                `json:"valueError,omitempty"`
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
	isBinary := func(p schemas.Part) bool { return !utf8.Valid(p.Text) }
	if isBinary(d.Key) || isBinary(d.Value) || slices.ContainsFunc(d.Headers, isBinary) {
		l.Encoding = EncodingBase64
	}
	export := func(p schemas.Part) (text *string, deserializer string) {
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
