package console

import (
	"encoding/base64"
	"encoding/csv"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

var csvColumns = []string{
	"partition", "offset", "timestamp", "key", "value", "headers", "encoding", "keyDeserializer", "valueDeserializer",
	"keyError", "valueError",
}

// csvHeader is an element of the JSON array in the column headers.
type csvHeader struct {
	Name         string  `json:"name"`
	Value        *string `json:"value"`
	Deserializer string  `json:"deserializer,omitempty"`
}

// writeRow writes the csvColumns of a record. The parts that were not decoded are text if all of them are UTF-8, and otherwise base64.
func writeRow(table *csv.Writer, d records.DecodedRecord) error {
	var encoding records.Encoding
	isBinary := func(p codec.Part) bool { return !utf8.Valid(p.Text) }
	if isBinary(d.Key) || isBinary(d.Value) || slices.ContainsFunc(d.Headers, isBinary) {
		encoding = records.EncodingBase64
	}

	show := func(p codec.Part) (shown *string, deserializer string) {
		switch {
		case p.Raw == nil:
			return nil, ""
		case p.Converted():
			return new(string(p.Text)), p.Format
		case encoding == records.EncodingBase64:
			return new(base64.StdEncoding.EncodeToString(p.Raw)), ""
		}
		return new(string(p.Raw)), ""
	}
	key, keyDeserializer := show(d.Key)
	value, valueDeserializer := show(d.Value)

	record := d.Record
	var headers []byte
	if len(record.Headers) > 0 {
		list := make([]csvHeader, len(record.Headers))
		for i, h := range record.Headers {
			list[i].Name = records.ValidUTF8(h.Key)
			list[i].Value, list[i].Deserializer = show(d.Headers[i])
		}
		var err error
		if headers, err = encode(list); err != nil {
			return err
		}
	}

	return table.Write([]string{
		text(record.Partition), text(record.Offset), record.Timestamp.UTC().Format("2006-01-02T15:04:05.000Z"), cell(key), cell(value),
		string(headers), string(encoding), keyDeserializer, valueDeserializer, safeCell(d.Key.Problem), safeCell(d.Value.Problem),
	})
}

// cell returns the CSV cell for an optional text.
func cell(s *string) string { return safeCell(jsontype.OrZero(s)) }

// safeCell prefixes an apostrophe to a CSV cell that a spreadsheet would otherwise evaluate as a formula.
func safeCell(s string) string {
	if s != "" && strings.ContainsRune("=+-@\t\r", rune(s[0])) {
		return "'" + s
	}
	return s
}
