package serde

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"time"
	"unicode/utf8"
)

// jsonWriter converts the items of a binary format to JSON as they are read. It builds no tree, so
// it preserves the order of map keys and allocates little more than its output.
type jsonWriter struct {
	in, out []byte
}

// finish returns the output if the whole input was consumed.
func (w *jsonWriter) finish(err error) ([]byte, error) {
	switch {
	case err != nil:
		return nil, err
	case len(w.in) > 0:
		return nil, errTrailing
	case len(w.out) > MaxOutputBytes:
		return nil, errTooLarge
	}
	return w.out, nil
}

var errMapKey = errors.New("map key is not a scalar")

// container writes an array or a map. It calls item for each element, key or value while more, which
// receives the number of entries written so far, returns true.
func (w *jsonWriter) container(isMap bool, depth int, more func(n uint64) bool, item func(depth int) error) error {
	if depth >= MaxDepth {
		return errTooDeep
	}

	brackets := "[]"
	if isMap {
		brackets = "{}"
	}

	w.out = append(w.out, brackets[0])
	for n := uint64(0); more(n); n++ {
		if len(w.out) > MaxOutputBytes {
			return errTooLarge
		}
		if n > 0 {
			w.out = append(w.out, ',')
		}
		if isMap {
			if err := w.key(depth+1, item); err != nil {
				return err
			}
		}
		if err := item(depth + 1); err != nil {
			return err
		}
	}

	w.out = append(w.out, brackets[1])
	return nil
}

// key writes a map key. Keys that are not strings are quoted, as JSON requires.
func (w *jsonWriter) key(depth int, item func(depth int) error) error {
	start := len(w.out)
	if err := item(depth); err != nil {
		return err
	}

	switch w.out[start] {
	case '"': // already a string
	case '[', '{':
		return errMapKey
	default:
		w.out = append(w.out[:start], `"`+string(w.out[start:])+`"`...)
	}
	w.out = append(w.out, ':')
	return nil
}

// maxBigIntBits limits integers, because conversion to decimal takes more than linear time.
const maxBigIntBits = 4096

// scalar writes a decoded value. Byte strings become hex strings, and timestamps RFC 3339 strings.
func (w *jsonWriter) scalar(value any) error {
	switch v := value.(type) {
	case nil:
		w.out = append(w.out, "null"...)
	case bool:
		w.out = strconv.AppendBool(w.out, v)
	case int64:
		w.out = strconv.AppendInt(w.out, v, 10)
	case uint64:
		w.out = strconv.AppendUint(w.out, v, 10)
	case big.Int:
		if v.BitLen() > maxBigIntBits {
			return errTooLarge
		}
		w.out = v.Append(w.out, 10)
	case float32:
		w.float(float64(v), 32)
	case float64:
		w.float(v, 64)
	case string:
		return w.text(v)
	case []byte:
		w.out = append(hex.AppendEncode(append(w.out, '"'), v), '"')
	case time.Time:
		return w.text(v.UTC().Format(time.RFC3339Nano))
	default:
		return fmt.Errorf("unsupported type %T", v)
	}
	return nil
}

func (w *jsonWriter) float(f float64, bits int) {
	if math.IsNaN(f) || math.IsInf(f, 0) { // not numbers in JSON
		w.out = strconv.AppendQuote(w.out, strconv.FormatFloat(f, 'g', -1, bits))
		return
	}
	w.out = appendFloat(w.out, f, bits)
}

// text escapes only what JSON requires, so that a search for the original text finds it.
func (w *jsonWriter) text(s string) error {
	if !utf8.ValidString(s) {
		return errNotUTF8
	}

	w.out = append(w.out, '"')
	for i := range len(s) {
		switch c := s[i]; {
		case len(w.out) > MaxOutputBytes:
			return errTooLarge
		case c == '"' || c == '\\':
			w.out = append(w.out, '\\', c)
		case c == '\n':
			w.out = append(w.out, `\n`...)
		case c < 0x20:
			w.out = hex.AppendEncode(append(w.out, `\u00`...), []byte{c})
		default:
			w.out = append(w.out, c)
		}
	}
	w.out = append(w.out, '"')
	return nil
}
