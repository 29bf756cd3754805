package tables

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

const (
	// keyMemory limits the decoding of a key, in bytes. It is fixed, because a key must have the same text on every writer.
	keyMemory = 4 << 20

	maxKeyForms     = 5
	maxKeyFormBytes = 200

	// The text of a decoded key starts with a brace. These prefixes keep the other forms apart from it, and from each other.
	textPrefix, bytesPrefix = "text:", "bytes:"
)

// key is the readable form of a record's key. It is zero if there is none.
type key struct {
	text []byte
	form string // see progress.KeyForms
}

// keyOf returns a registryError or column.ErrMemory, or else a key. One that does not decode completely is no error.
func (r *rows) keyOf(ctx context.Context, record *kgo.Record) (key, error) {
	if record.Key == nil {
		return key{}, nil
	}
	if 2*int64(len(record.Key)) > r.limits.row { // before its text is built
		return key{}, column.ErrMemory
	}

	dec, payload, err := r.keys.find(ctx, record)
	if _, failed := errors.AsType[registryError](err); failed {
		return key{}, err
	}

	// Any other error only means that the key has no usable schema.
	var object jsonrows.Object
	if dec == nil {
		object, _ = jsonrows.Scan(record.Key)
		dec, payload, _ = r.keys.findEnvelope(object)
	}

	if dec != nil {
		if k := dec.decodeKey(payload); k.text != nil {
			return k, nil
		}
	}
	return plainKey(record.Key, object), nil
}

// decodeKey returns a key without text unless all of the payload fits the schema.
func (d *decoder) decodeKey(payload []byte) key {
	d.MaxMemory = keyMemory
	row, err := d.Decode(payload)
	if err != nil || row.Partial || row.Unfit != nil {
		return key{}
	}

	if d.keyForm == "" {
		if slices.Contains([]string{"int", "long", "float", "double"}, row.Type) { // Avro's numbers, which can be widened
			row.Type = ""
		}
		d.keyForm = shortenForm(row.Type + formOf(d.Fields))
	}
	return key{jsonrows.Canonical(d.Fields, row.Values), d.keyForm}
}

// plainKey returns the key for bytes without a schema. object is nil unless they are one.
func plainKey(data []byte, object jsonrows.Object) key {
	if !isText(data) {
		return key{hex.AppendEncode([]byte(bytesPrefix), data), "bytes"}
	}

	result := key{data, "text"}
	for _, ambiguous := range []string{"{", textPrefix, bytesPrefix} {
		if bytes.HasPrefix(data, []byte(ambiguous)) {
			result.text = append([]byte(textPrefix), data...)
		}
	}

	if len(object) > 0 {
		var names []string // not sorted, because the text is not either
		for _, m := range object {
			name := string(m.Name)
			if m.Value[0] == '"' {
				name += " string"
			}
			names = append(names, name)
		}
		result.form = shortenForm("JSON text with " + strings.Join(names, ", "))
	}
	return result
}

func isText(data []byte) bool {
	return utf8.Valid(data) && !bytes.ContainsFunc(data, func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' })
}

// formOf returns the sorted names of fields with their types, in parentheses. Numbers are one type, because they have one notation.
func formOf(fields []column.Field) string {
	var all []string
	for _, f := range fields {
		typ := string(f.Type.Kind)
		if f.Type.Numeric || slices.Contains([]column.Kind{column.Int, column.Long, column.Float, column.Double, column.Decimal}, f.Type.Kind) {
			typ = "number"
		} else if len(f.Type.Fields) > 0 {
			typ += formOf(f.Type.Fields)
		}
		all = append(all, fmt.Sprintf("%.255q %s", f.Name, typ))
	}
	slices.Sort(all)
	return "(" + strings.Join(all, ", ") + ")"
}

// shortenForm bounds the description of a form, and keeps different ones apart.
func shortenForm(form string) string {
	if len(form) <= maxKeyFormBytes {
		return form
	}
	return fmt.Sprintf("%s (%08x)", limit.Truncate(form, maxKeyFormBytes), crc32.ChecksumIEEE([]byte(form)))
}

func (p *progress) addKeyForm(form string) {
	if form != "" && len(p.KeyForms) < maxKeyForms && !slices.Contains(p.KeyForms, form) {
		p.KeyForms = append(p.KeyForms, form)
	}
}
