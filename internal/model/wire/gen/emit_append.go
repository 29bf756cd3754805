package main

import "regexp"

// usesFlexible finds uses of the variable flexible.
var usesFlexible = regexp.MustCompile(`\bflexible\b`)

// emitAppend writes the encoder of a struct.
func emitAppend(w *writer, s *structType) {
	if s.top {
		w.line("// Append implements Message.")
	}

	// The body is written first, because the variable flexible may be declared only if the body uses it.
	body := &writer{}
	e := encoder{writer: body, s: s}
	e.fields()
	e.taggedFields()

	w.line("func (m *%s) %s(dst []byte, version int16) []byte {", s.goName, s.method("append"))
	emitFlexible(w, s, body.String())
	w.Write(body.Bytes())
	w.line("return dst")
	w.line("}")
	w.line("")
}

// encoder writes the body of one encoder.
type encoder struct {
	*writer
	s *structType
}

func (e *encoder) fields() {
	emitUntaggedFields(e.writer, e.s, e.field)
}

// field emits the code that encodes f. It is a fieldEmitter.
func (e *encoder) field(f *field, possible versions, flexible string, tagged bool) {
	nullable := f.nullable.intersect(possible).condition(possible)
	name := "m." + f.goName
	switch {
	case f.needsLoop():
		e.loop(f, flexible, nullable)
	case f.array:
		e.line("dst = %s(dst, %s, %s, %s)", arrayAppender[f.kind], name, flexible, nullable)
	case f.pointer() && f.kind == kindStruct && !(tagged && f.Packed):
		e.nullableStruct(f, tagged)
	case f.kind == kindStruct:
		e.line("dst = %s.%s(dst, version)", name, f.elem.method("append"))
	case f.pointer():
		e.line("dst = appendNullableString(dst, %s, %s, %s)", name, flexible, nullable)
	case f.kind == kindString:
		e.line("dst = appendString(dst, %s, %s)", name, flexible)
	case f.external:
		e.line("dst, %sAt = appendRecords(dst, %s, %sSize, %s, %s)", name, name, name, flexible, nullable)
	case f.kind == kindBytes, f.kind == kindRecords:
		e.line("dst = appendBytes(dst, %s, %s, %s)", name, flexible, nullable)
	case f.isErrorCode:
		e.line("dst = AppendInt16(dst, int16(%s))", name)
	default:
		e.line("dst = Append%s(dst, %s)", valueReader[f.kind], name)
	}
}

// loop emits the code that encodes an array element by element. flexible and nullable are Go expressions.
func (e *encoder) loop(f *field, flexible, nullable string) {
	name := "m." + f.goName
	null := "false"
	switch nullable {
	case "false": // a nil slice is written as empty
	case "true":
		null = name + " == nil"
	default:
		null = name + " == nil && " + nullable
	}

	e.line("dst = appendLength(dst, len(%s), %s, %s)", name, null, flexible)
	e.line("for i := range %s {", name)
	e.field(f.element("i"), f.present, flexible, false)
	e.line("}")
}

// nullableStruct emits the code that encodes a struct after its presence marker, which is a varint in a tagged field.
func (e *encoder) nullableStruct(f *field, tagged bool) {
	name := "m." + f.goName
	if tagged {
		e.line("dst = AppendBool(dst, %s != nil)", name)
	} else {
		e.line("dst = appendStructPresent(dst, %s != nil)", name)
	}
	e.line("if %s != nil {", name)
	e.line("dst = %s.%s(dst, version)", name, f.elem.method("append"))
	e.line("}")
}

// taggedFields emits the code that encodes the end of a flexible struct: the number of tagged fields, and those that differ from
// their defaults.
func (e *encoder) taggedFields() {
	s := e.s
	condition := s.flexible.condition(s.valid)
	if condition == "false" {
		return
	}
	if condition != "true" {
		e.line("if flexible {")
		defer e.line("}")
	}

	tagged := s.taggedFields()
	if len(tagged) == 0 {
		e.line("dst = append(dst, 0)")
		return
	}

	// The generated code counts the fields in the byte dst[count] as it writes them.
	e.line("count, field := len(dst), 0")
	e.line("dst = append(dst, 0)")
	for _, f := range tagged {
		isWritten := f.differsFromDefault()
		if known := f.tagged.condition(s.flexible); known != "true" {
			isWritten = known + " && " + isWritten
		}
		e.line("if %s {", isWritten)
		e.line("dst[count]++")
		e.line("dst, field = beginTag(dst, %d)", f.tag)
		e.field(f, f.tagged, "true", true)
		e.line("dst = endTag(dst, field)")
		e.line("}")
	}
}

// arrayAppender names the functions of package wire that encode a whole array.
var arrayAppender = map[kind]string{
	kindInt8: "appendInt8s", kindInt16: "appendInt16s", kindInt32: "appendInt32s",
	kindInt64: "appendInt64s", kindUUID: "appendUUIDs", kindString: "appendStrings",
}
