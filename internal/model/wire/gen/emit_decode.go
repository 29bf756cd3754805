package main

import (
	"fmt"
	"slices"
)

// emitDecode writes the decoder of a struct.
func emitDecode(w *writer, s *structType) {
	if s.top {
		w.line("// Decode implements Message.")
	}

	// The body is written first, because the variable flexible may be declared only if the body uses it.
	body := &writer{}
	d := decoder{writer: body, s: s}
	d.fields()
	d.taggedFields()

	w.line("func (m *%s) %s(r *Reader, version int16) {", s.goName, s.method("decode"))
	w.line("m.SetDefaults()")
	emitFlexible(w, s, body.String())
	w.Write(body.Bytes())
	w.line("}")
	w.line("")
}

// decoder writes the body of one decoder.
type decoder struct {
	*writer
	s *structType
}

func (d *decoder) fields() {
	emitUntaggedFields(d.writer, d.s, d.field)
}

// A fieldEmitter emits the code that encodes or decodes f. possible is the range of versions that can reach that code, flexible is a
// Go expression that tests whether the version is flexible, and tagged is set inside a tagged field.
type fieldEmitter func(f *field, possible versions, flexible string, tagged bool)

// emitUntaggedFields calls emit for each untagged field, inside a version check if the field is not in all versions.
// Adjacent fields share a check.
func emitUntaggedFields(w *writer, s *structType, emit fieldEmitter) {
	open := "true" // the condition of the if statement that is open, or "true" if there is none
	for _, f := range s.fields {
		condition := f.untagged.condition(s.valid)
		if condition == "false" {
			continue
		}

		if condition != open {
			if open != "true" {
				w.line("}")
			}
			if condition != "true" {
				w.line("if %s {", condition)
			}
			open = condition
		}

		emit(f, f.untagged, s.flexibleIn(f.untagged), false)
	}
	if open != "true" {
		w.line("}")
	}
}

// field emits the code that decodes f. It is a fieldEmitter.
func (d *decoder) field(f *field, possible versions, flexible string, tagged bool) {
	nullable := f.nullable.intersect(possible).condition(possible)
	name := "m." + f.goName
	switch {
	case f.needsLoop():
		d.loop(f, flexible, nullable)
	case f.array:
		d.line("%s = r.%s(%s, %s, %s)", name, arrayReader[f.kind], name, flexible, nullable)
	case f.pointer() && tagged && f.Packed:
		d.line("%s = new(%s)", name, f.elem.goName)
		d.line("%s.decode(r, version)", name)
	case f.pointer() && f.kind == kindStruct:
		present := "structPresent"
		if tagged {
			present = "taggedStructPresent"
		}
		d.line("%s = nil", name)
		d.line("if r.%s() {", present)
		d.line("%s = new(%s)", name, f.elem.goName)
		d.line("%s.%s(r, version)", name, f.elem.method("decode"))
		d.line("}")
	case f.kind == kindStruct:
		d.line("%s.%s(r, version)", name, f.elem.method("decode"))
	case f.pointer():
		d.line("%s = r.nullableString(%s, %s)", name, flexible, nullable)
	case f.kind == kindString:
		d.line("%s = r.string(%s)", name, flexible)
	case f.kind == kindBytes && f.Copy:
		d.line("%s = slices.Clone(r.bytes(%s, %s))", name, flexible, nullable)
	case f.kind == kindBytes, f.kind == kindRecords:
		d.line("%s = r.bytes(%s, %s)", name, flexible, nullable)
	case f.isErrorCode:
		d.line("%s = ErrorCode(r.Int16())", name)
	default:
		d.line("%s = r.%s()", name, valueReader[f.kind])
	}
}

// loop emits the code that decodes an array element by element. flexible and nullable are Go expressions.
func (d *decoder) loop(f *field, flexible, nullable string) {
	name := "m." + f.goName
	// The slice grows by one element at a time, so the element to decode is always its last.
	element := f.element("len(" + name + ")-1")
	length := fmt.Sprintf("n := r.arrayLength(%s, %s, %d)", flexible, nullable, element.minBytes(d.s.flexible))

	if nullable == "false" { // emptied by SetDefaults
		d.line("for %s; len(%s) < n && r.err == nil; {", length, name)
	} else {
		d.line("if %s; n == nullLength {", length)
		d.line("%s = nil", name)
		d.line("} else {")
		d.line("%s = emptied(%s)", name, name)
		d.line("for len(%s) < n && r.err == nil {", name)
		defer d.line("}") // closes the else, after the loop
	}

	d.line("%s = extend(%s, n)", name, name)
	d.field(element, f.present, flexible, false)
	d.line("}")
}

// taggedFields emits the code that decodes the end of a flexible struct. It skips the tags that the version does not have.
func (d *decoder) taggedFields() {
	s := d.s
	condition := s.flexible.condition(s.valid)
	if condition == "false" {
		return
	}
	if condition != "true" {
		d.line("if flexible {")
		defer d.line("}")
	}

	tagged := s.taggedFields()
	if len(tagged) == 0 {
		d.line("r.skipTags()")
		return
	}

	d.line("for tags := r.tags(); tags.next(r); {")
	d.line("switch tags.tag {")
	for _, f := range tagged {
		d.line("case %d:", f.tag)
		known := f.tagged.condition(s.flexible)
		if known == "true" {
			d.field(f, f.tagged, "true", true)
			continue
		}
		d.line("if %s {", known)
		d.field(f, f.tagged, "true", true)
		d.line("} else {")
		d.line("tags.skip(r)")
		d.line("}")
	}
	d.line("default:")
	d.line("tags.skip(r)")
	d.line("}")
	d.line("}")
}

// taggedFields returns the fields with a tag in ascending order.
func (s *structType) taggedFields() []*field {
	var tagged []*field
	for _, f := range s.fields {
		if !f.tagged.empty() {
			tagged = append(tagged, f)
		}
	}
	slices.SortFunc(tagged, func(a, b *field) int { return a.tag - b.tag })
	return tagged
}

// flexibleIn returns a Go expression that tests whether the version is flexible, assuming that it is in the given
// range.
func (s *structType) flexibleIn(in versions) string {
	condition := s.flexible.intersect(in).condition(in)
	if condition == "true" || condition == "false" {
		return condition
	}
	return "flexible"
}

// emitFlexible declares the variable flexible if the body uses it.
func emitFlexible(w *writer, s *structType, body string) {
	if usesFlexible.MatchString(body) {
		w.line("flexible := %s", s.flexible.condition(s.valid))
	}
}

// valueReader names the methods of wire.Reader that decode a value without a length. With the prefix Append, the names are those of
// the functions that encode it.
var valueReader = map[kind]string{
	kindBool: "Bool", kindInt8: "Int8", kindInt16: "Int16", kindUint16: "Uint16",
	kindInt32: "Int32", kindUint32: "Uint32", kindInt64: "Int64",
	kindFloat64: "Float64", kindUUID: "UUID", kindVarint: "Varint", kindVarlong: "Varlong",
}

// arrayReader names the methods of wire.Reader that decode a whole array.
var arrayReader = map[kind]string{
	kindInt8: "int8s", kindInt16: "int16s", kindInt32: "int32s", kindInt64: "int64s",
	kindUUID: "uuids", kindString: "strings",
}
