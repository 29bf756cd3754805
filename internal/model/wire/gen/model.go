package main

import (
	"fmt"
	"strings"
)

// message is a definition with its Go structs.
type message struct {
	definition
	structs []*structType // the top-level struct comes first
}

// structType is one Go struct.
type structType struct {
	goName   string
	top      bool     // it is the message itself, not a nested struct
	valid    versions // valid versions of the message
	flexible versions // flexible subset of valid
	fields   []*field
	// needsIsDefault is set if the struct needs an isDefault method.
	needsIsDefault bool
}

// field is one field of a struct that is present in at least one valid version.
type field struct {
	goName      string
	kind        kind // kind of the value, or of the array's elements
	array       bool
	elem        *structType // for kindStruct
	isErrorCode bool        // the value is an ErrorCode
	external    bool        // the bytes may be sent from a file; see emitExternalRecords
	present     versions    // valid versions that have the field
	untagged    versions    // subset of present in which the field is untagged
	tagged      versions    // subset of present in which the field is tagged
	nullable    versions    // subset of present in which the value may be null
	tag         int         // -1 if the field has none
	defaultText string      // text of the default; see defaultValue
	about       string      // doc comment, which only brolga's own messages have
	extensions
}

// kind is the type of a value. Except for kindStruct, it is the type's name in the definitions.
type kind string

const (
	kindBool    kind = "bool"
	kindInt8    kind = "int8"
	kindInt16   kind = "int16"
	kindUint16  kind = "uint16"
	kindInt32   kind = "int32"
	kindUint32  kind = "uint32"
	kindInt64   kind = "int64"
	kindVarint  kind = "varint"
	kindVarlong kind = "varlong"
	kindFloat64 kind = "float64"
	kindUUID    kind = "uuid"
	kindString  kind = "string"
	kindBytes   kind = "bytes"
	kindRecords kind = "records"
	kindStruct  kind = "struct"
)

// minScalarBytes holds the minimum encoded sizes of the kinds that have no length prefix.
var minScalarBytes = map[kind]int{
	kindBool: 1, kindInt8: 1, kindInt16: 2, kindUint16: 2, kindInt32: 4, kindUint32: 4,
	kindInt64: 8, kindFloat64: 8, kindUUID: 16, kindVarint: 1, kindVarlong: 1,
}

// resolver turns one definition into structs.
type resolver struct {
	def     definition
	out     *message
	common  map[string]fieldDefinition
	structs map[string]*structType // keyed by name in the definition
}

// resolve converts a definition to Go structs. It returns nil for definitions that generate no code: the headers, which
// are handwritten, and messages without a valid version.
func resolve(def definition) (*message, error) {
	if def.Type == "header" || def.ValidVersions.empty() {
		return nil, nil
	}
	if def.ValidVersions.high == maxVersion {
		return nil, fmt.Errorf("valid versions %s have no upper bound", def.ValidVersions)
	}

	r := &resolver{
		def:     def,
		out:     &message{definition: def},
		common:  map[string]fieldDefinition{},
		structs: map[string]*structType{},
	}
	for _, common := range def.CommonStructs {
		r.common[common.Name] = common
	}

	if _, err := r.structOf("", def.Name, def.Fields); err != nil {
		return nil, err
	}
	r.out.markNeedsIsDefault()
	return r.out, nil
}

// structOf resolves a struct and adds it to the message. name is its name in the definition, which is empty for the top-level struct.
func (r *resolver) structOf(name, goName string, fields []fieldDefinition) (*structType, error) {
	resolved := &structType{
		goName:   goName,
		top:      name == "",
		valid:    r.def.ValidVersions,
		flexible: r.def.FlexibleVersions.intersect(r.def.ValidVersions),
	}
	r.structs[name] = resolved
	r.out.structs = append(r.out.structs, resolved)

	for _, d := range fields {
		f, err := r.fieldOf(d)
		if err != nil {
			return nil, fmt.Errorf("%s.%s: %w", goName, d.Name, err)
		}
		if !f.present.empty() {
			resolved.fields = append(resolved.fields, f)
		}
	}
	return resolved, nil
}

// fieldOf resolves a field, including the struct that it contains, if any.
func (r *resolver) fieldOf(def fieldDefinition) (*field, error) {
	f := &field{
		goName:      exported(def.Name),
		defaultText: string(def.Default),
		tag:         -1,
	}
	if r.def.family == familyPrivate {
		f.about, f.extensions = def.About, def.extensions
	}

	present := def.TaggedVersions // a tagged field may omit its versions
	if def.Versions != nil {
		present = *def.Versions
	}
	f.present = present.intersect(r.def.ValidVersions)
	f.tagged = def.TaggedVersions.intersect(f.present)
	f.untagged = f.present.before(f.tagged)
	f.nullable = def.NullableVersions.intersect(f.present)

	if def.Tag != nil {
		f.tag = *def.Tag
	}
	if def.FlexibleVersions != nil {
		return nil, fmt.Errorf("per-field flexible versions are not supported")
	}
	if !f.tagged.empty() && f.tagged.high != r.def.ValidVersions.high {
		return nil, fmt.Errorf("tagged versions %s end before the highest valid version", def.TaggedVersions)
	}

	typeName, array := strings.CutPrefix(def.Type, "[]")
	f.array = array
	f.kind = kind(typeName)
	_, isScalar := minScalarBytes[f.kind]
	hasLength := f.kind == kindString || f.kind == kindBytes || f.kind == kindRecords
	if !isScalar && !hasLength { // any other name is that of a struct
		f.kind = kindStruct
		elem, err := r.elemOf(typeName, def.Fields)
		if err != nil {
			return nil, err
		}
		f.elem = elem
		if f.Packed {
			elem.flexible = versions{}
		}
	}

	f.external = f.kind == kindRecords && r.def.Type == "response"
	namedErrorCode := !f.array && strings.HasSuffix(f.goName, "ErrorCode")
	f.isErrorCode = f.kind == kindInt16 && (namedErrorCode || def.EntityType == "errorCode")
	return f, f.check()
}

// elemOf returns the struct with the given name, which is defined inline, by an earlier field, among the common
// structs, or by another definition with the same versions.
func (r *resolver) elemOf(name string, fields []fieldDefinition) (*structType, error) {
	if s, ok := r.structs[name]; ok {
		return s, nil
	}

	if d, ok := r.def.siblings[name]; ok && d.ValidVersions == r.def.ValidVersions {
		m, err := resolve(d)
		if err != nil {
			return nil, err
		}
		return m.structs[0], nil
	}

	if fields == nil {
		c, ok := r.common[name]
		if !ok {
			return nil, fmt.Errorf("unknown type %s", name)
		}
		fields = c.Fields
	}

	// Only the names of Kafka's nested structs get a prefix; see private/README.md.
	if r.def.family == familyPrivate {
		return r.structOf(name, name, fields)
	}
	return r.structOf(name, nestedName(r.def.Name, name), fields)
}

// check rejects field types that the generator does not support.
func (f *field) check() error {
	isScalar := minScalarBytes[f.kind] != 0
	nullableValue := !f.array && !f.nullable.empty() // as opposed to a nullable array
	isTagged := !f.tagged.empty()

	switch {
	case f.kind == kindRecords && isTagged:
		return fmt.Errorf("tagged records are not supported")
	case f.Packed && (f.elem == nil || f.elem.top || len(f.elem.taggedFields()) > 0):
		return fmt.Errorf("only a nested struct without tagged fields can be packed")
	case f.array && f.kind == kindRecords:
		return fmt.Errorf("arrays of %s are not supported", f.kind)
	case isScalar && nullableValue:
		return fmt.Errorf("nullable %s is not supported", f.kind)
	case f.kind == kindStruct && nullableValue && f.nullable != f.present:
		return fmt.Errorf("a struct that is nullable in only some versions is not supported")
	case f.kind == kindString && nullableValue && isTagged && f.defaultText != "null":
		return fmt.Errorf("a tagged nullable string must default to null")
	case isTagged && f.tag < 0:
		return fmt.Errorf("field has tagged versions but no tag")
	}
	return nil
}

// needsLoop reports whether the field is an array for which package wire has no helper, so that the generated code needs a loop.
func (f *field) needsLoop() bool { return f.array && (f.isErrorCode || arrayReader[f.kind] == "") }

// element describes the element of an array at an index, which is a Go expression.
func (f *field) element(index string) *field {
	e := *f
	e.goName += "[" + index + "]"
	e.array, e.nullable = false, versions{}
	return &e
}

// method returns the name of one of the struct's methods, which are exported only for a whole message.
func (s *structType) method(name string) string {
	if s.top {
		return exported(name)
	}
	return name
}

// pointer reports whether the Go field is a pointer.
func (f *field) pointer() bool {
	return !f.array && !f.nullable.empty() && (f.kind == kindString || f.kind == kindStruct)
}

// minBytes returns the minimum encoded size of the value, or of one array element, across all versions that have the
// field.
func (f *field) minBytes(flexible versions) int {
	least := 0
	for v := f.present.low(); v <= f.present.high; v++ {
		if n := f.elementBytes(v, flexible.has(v)); v == f.present.low() || n < least {
			least = n
		}
	}
	return max(1, least)
}

// elementBytes returns the minimum encoded size of the value, or of one array element, in a version.
func (f *field) elementBytes(version int, flexible bool) int {
	if n := minScalarBytes[f.kind]; n != 0 {
		return n
	}

	// The shortest string or byte string is only its length.
	switch {
	case f.kind == kindStruct:
		return f.elem.minBytes(version)
	case flexible:
		return 1
	case f.kind == kindString:
		return 2
	}
	return 4
}

// minBytes returns the minimum encoded size of the struct in a version.
func (s *structType) minBytes(version int) int {
	flexible := s.flexible.has(version)
	total := 0
	if flexible {
		total = 1 // the number of tagged fields
	}

	for _, f := range s.fields {
		switch {
		case !f.untagged.has(version): // absent, or tagged and therefore optional
		case f.array && flexible, f.pointer() && f.kind == kindStruct:
			total++ // a compact length, or the presence marker of a null struct
		case f.array:
			total += 4
		default:
			total += f.elementBytes(version, flexible)
		}
	}
	return total
}

// markNeedsIsDefault marks the structs that need an isDefault method: those used as tagged fields, and the structs nested
// in them.
func (m *message) markNeedsIsDefault() {
	for _, s := range m.structs {
		for _, f := range s.fields {
			taggedStruct := f.kind == kindStruct && !f.array && !f.tagged.empty()
			if taggedStruct && f.defaultText != "null" { // a default of null is compared with nil instead
				f.elem.markNeedsIsDefault()
			}
		}
	}
}

func (s *structType) markNeedsIsDefault() {
	s.needsIsDefault = true
	for _, f := range s.fields {
		if f.kind == kindStruct && !f.array {
			f.elem.markNeedsIsDefault()
		}
	}
}
