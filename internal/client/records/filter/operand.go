package filter

import (
	"fmt"
	"strconv"
	"strings"
)

// operand yields one value, or several if its path contains [*]. each calls fn for each value until fn returns false.
type operand interface {
	each(r *Record, fn func(value) bool) error
	String() string
}

// constant is a literal.
type constant struct {
	value
	source string
}

func (c constant) each(_ *Record, fn func(value) bool) error {
	fn(c.value)
	return nil
}

func (c constant) String() string { return c.source }

// field is a field of the record, with an optional JSON path.
type field struct {
	name   string
	header string // the name of the header, if name is "headers"
	path   []step
}

func (f field) each(record *Record, fn func(value) bool) error {
	switch f.name {
	case "partition":
		fn(value{kind: numeric, num: number{whole: int64(record.Partition)}, text: strconv.Itoa(int(record.Partition))})
		return nil
	case "offset":
		fn(value{kind: numeric, num: number{whole: record.Offset}, text: strconv.FormatInt(record.Offset, 10)})
		return nil
	case "timestamp":
		fn(value{kind: numeric, num: number{whole: record.Timestamp}, text: strconv.FormatInt(record.Timestamp, 10), isTimestamp: true})
		return nil
	case "topic":
		fn(value{kind: textual, text: record.Topic})
		return nil
	}

	b, present := f.bytes(record)
	switch {
	case !present && len(f.path) > 0 && f.path[0].name != "": // the dot may be part of the header's name
		return field{f.name, f.header + "." + f.path[0].name, f.path[1:]}.each(record, fn)
	case f.name == "key" && record.KeyUndecoded, f.name == "value" && record.ValueUndecoded, !present && record.HeadersIncomplete:
		return ErrUndecoded
	case !present:
		fn(value{})
		return nil
	case len(f.path) == 0:
		fn(bytesValue(b))
		return nil
	case b == nil:
		fn(value{})
		return nil
	}

	found := false
	var err error
	for _, doc := range [][]byte{record.Untagged[f.name], b} {
		if doc != nil && !found {
			err = find(doc, f.path, func(raw []byte) bool {
				found = true
				return fn(jsonValue(raw))
			})
		}
	}

	// Invalid JSON does not matter if a value was found before it.
	if err != nil && !found {
		return fmt.Errorf("%s: %w", f.name, err)
	}
	if !found {
		fn(value{})
	}
	return nil
}

// bytes returns the key, the value, or the last header with the field's header name.
func (f field) bytes(r *Record) ([]byte, bool) {
	switch f.name {
	case "key":
		return r.Key, true
	case "value":
		return r.Value, true
	}
	for i := len(r.Headers) - 1; i >= 0; i-- {
		if r.Headers[i].Name == f.header {
			return r.Headers[i].Value, true
		}
	}
	return nil, false
}

func (f field) String() string {
	var b strings.Builder
	b.WriteString(f.name)
	if f.header != "" {
		fmt.Fprintf(&b, "[%q]", f.header)
	}
	for _, s := range f.path {
		switch {
		case s.name != "":
			fmt.Fprintf(&b, "[%q]", s.name)
		case s.index == anyIndex:
			b.WriteString("[*]")
		default:
			fmt.Fprintf(&b, "[%d]", s.index)
		}
	}
	return b.String()
}

// sizeOf is the size function: the length of a string in bytes, or the number of elements in an array.
type sizeOf struct{ of operand }

func (s sizeOf) each(r *Record, fn func(value) bool) error {
	return s.of.each(r, func(v value) bool {
		n := len(v.text)
		switch {
		case v.isNull():
			return fn(value{})
		case v.kind == other && strings.HasPrefix(v.text, "["):
			n = 0
			count := &scanner{b: []byte(v.text)}
			_ = count.elements(']', func(int) error { n++; return count.skip() }) // already validated by find
		}
		return fn(value{kind: numeric, num: number{whole: int64(n)}, text: strconv.Itoa(n)})
	})
}

func (s sizeOf) String() string { return "size(" + s.of.String() + ")" }

// lowerOf is the lower function, which converts a string to lower case.
type lowerOf struct{ of operand }

func (l lowerOf) each(r *Record, fn func(value) bool) error {
	return l.of.each(r, func(v value) bool {
		v.text = strings.ToLower(v.text)
		return fn(v)
	})
}

func (l lowerOf) String() string { return "lower(" + l.of.String() + ")" }
