package main

import (
	"fmt"
	"strconv"
	"strings"
)

func emitSetDefaults(w *writer, s *structType) {
	if s.top {
		w.line("// SetDefaults implements Message.")
	} else {
		w.line("// SetDefaults sets every field to its default value.")
	}
	w.line("func (m *%s) SetDefaults() {", s.goName)
	for _, f := range s.fields {
		emitFieldDefault(w, f)
	}
	w.line("}")
	w.line("")
}

// emitFieldDefault writes the statements that reset a field. Arrays keep their capacity unless they default to nil.
func emitFieldDefault(w *writer, f *field) {
	name := "m." + f.goName
	if f.external {
		w.line("%sSize, %sAt = 0, 0", name, name)
	}

	switch {
	case f.defaultsToNil():
		w.line("%s = nil", name)
	case f.array && f.nullable.empty():
		w.line("%s = %s[:0]", name, name)
	case f.array:
		w.line("%s = emptied(%s)", name, name) // nil would mean null
	case f.kind == kindBytes:
		w.line("%s = []byte{}", name)
	case f.pointer(): // a struct
		w.line("%s = new(%s)", name, f.elem.goName)
		w.line("%s.SetDefaults()", name)
	case f.kind == kindStruct:
		w.line("%s.SetDefaults()", name)
	default:
		w.line("%s = %s", name, f.defaultLiteral())
	}
}

// defaultsToNil reports whether the field's default is nil in Go. This includes nullable strings without an explicit
// default, for which Kafka uses the empty string in versions that lack the field.
func (f *field) defaultsToNil() bool {
	switch {
	case f.defaultText == "null", f.kind == kindRecords:
		return true
	case f.array:
		return false
	}
	nonNullableBytes := f.kind == kindBytes && f.nullable.empty()
	nullableString := f.kind == kindString && f.pointer()
	return nonNullableBytes || nullableString
}

// defaultLiteral returns the Go literal for a non-nil default.
func (f *field) defaultLiteral() string {
	switch f.kind {
	case kindBool:
		if f.defaultText == "" {
			return "false"
		}
		return f.defaultText
	case kindString:
		return strconv.Quote(f.defaultText)
	case kindUUID:
		return "ZeroUUID"
	}
	if f.defaultText == "" {
		return "0"
	}
	return f.defaultText
}

// emitIsDefault writes the method that tells whether a struct in a tagged field can be omitted.
func emitIsDefault(w *writer, s *structType) {
	w.line("func (m *%s) isDefault() bool {", s.goName)
	var all []string
	for _, f := range s.fields {
		all = append(all, f.equalsDefault())
	}
	w.line("return %s", strings.Join(all, " &&\n"))
	w.line("}")
	w.line("")
}

// equalsDefault returns a Go expression that tests whether the field has its default value.
func (f *field) equalsDefault() string {
	name := "m." + f.goName
	switch {
	case f.defaultsToNil() && (f.pointer() || !f.nullable.empty()):
		return name + " == nil"
	case f.array || f.kind == kindBytes || f.kind == kindRecords:
		if f.nullable.empty() {
			return fmt.Sprintf("len(%s) == 0", name)
		}
		return fmt.Sprintf("%s != nil && len(%s) == 0", name, name)
	case f.kind == kindStruct && f.pointer():
		return fmt.Sprintf("%s != nil && %s.isDefault()", name, name)
	case f.kind == kindStruct:
		return name + ".isDefault()"
	case f.kind == kindBool && f.defaultText == "true":
		return name
	case f.kind == kindBool:
		return "!" + name
	}
	return fmt.Sprintf("%s == %s", name, f.defaultLiteral())
}

// differsFromDefault returns the negation of equalsDefault. A tagged field is written only if it is true.
func (f *field) differsFromDefault() string {
	same := f.equalsDefault()
	switch {
	case strings.Contains(same, "&&"):
		return "!(" + same + ")"
	case strings.Contains(same, " == "):
		differs := strings.Replace(same, " == ", " != ", 1)
		return strings.Replace(differs, ") != 0", ") > 0", 1) // as in len(m.Topics) > 0
	case strings.HasPrefix(same, "!"):
		return same[1:]
	}
	return "!" + same
}
