package main

import (
	"fmt"
	"strconv"
	"strings"
)

// emitMessage writes the structs of one message and their methods.
func emitMessage(w *writer, m *message) {
	for _, s := range m.structs {
		emitStruct(w, m, s)
		emitSetDefaults(w, s)
		emitDecode(w, s)
		emitAppend(w, s)
		if m.hasJSON() {
			emitJSON(w, s)
		}
		if s.needsIsDefault {
			emitIsDefault(w, s)
		}
	}
}

func emitStruct(w *writer, m *message, s *structType) {
	if s.top {
		emitTopComment(w, m, s)
	} else {
		w.line("// %s is a nested struct of %s.", s.goName, m.Name)
	}

	w.line("type %s struct {", s.goName)
	for _, f := range s.fields {
		if f.about != "" {
			w.line("// %s", f.about)
		}
		w.line("%s %s%s", f.goName, f.goType(), f.trailingComment(s.valid))
		if f.external {
			emitExternalRecords(w, f)
		}
	}
	w.line("}")
	w.line("")

	if s.top {
		emitIdentity(w, m, s)
	}
}

// emitExternalRecords declares the fields that let a server send a response's records from a file instead of memory.
// Neither field is encoded.
func emitExternalRecords(w *writer, f *field) {
	w.line("// %sSize is the size of %s if it is not held in memory. If %s is", f.goName, f.goName, f.goName)
	w.line("// nil and the size is not 0, Append writes only the length, and sets")
	w.line("// %sAt to the position at which the bytes must be inserted.", f.goName)
	w.line("%sSize int32", f.goName)
	w.line("%sAt int", f.goName)
}

func emitTopComment(w *writer, m *message, s *structType) {
	versions := fmt.Sprintf("versions %s", s.valid)
	if s.valid.low() == s.valid.high {
		versions = fmt.Sprintf("version %s", s.valid)
	}
	if !s.flexible.empty() {
		versions += fmt.Sprintf(", flexible from version %d", s.flexible.low())
	}
	if m.LatestVersionUnstable {
		versions += "; the latest version is unstable"
	}

	w.line("// %s is the %s (%s).", m.Name, m.role(), versions)
	if m.family == familyPrivate && m.About != "" {
		w.line("// %s", m.About)
	}
}

// role describes the message's purpose, for its doc comment.
func (m *message) role() string {
	switch m.Type {
	case "request", "response":
		return fmt.Sprintf("%s body for API key %d", m.Type, *m.APIKey)
	case "metadata":
		log := "metadata log"
		if m.family == familyRemoteLog {
			log = "remote log metadata topic"
		}
		return fmt.Sprintf("record of type %d in the %s", *m.APIKey, log)
	case "coordinator-key", "coordinator-value":
		part := strings.TrimPrefix(m.Type, "coordinator-")
		return fmt.Sprintf("%s for record type %d of the %s coordinator", part, *m.APIKey, m.family)
	}
	if m.family == familyPrivate {
		return "payload of a private API"
	}
	return "Kafka data structure of the same name"
}

// emitIdentity writes the methods that return the message's API key or record type.
func emitIdentity(w *writer, m *message, s *structType) {
	switch m.Type {
	case "request":
		w.line("// APIKey implements Request.")
		w.line("func (*%s) APIKey() int16 { return %d }", s.goName, *m.APIKey)
		w.line("")
	case "metadata", "coordinator-key", "coordinator-value":
		w.line("// RecordType implements Record.")
		w.line("func (*%s) RecordType() int16 { return %d }", s.goName, *m.APIKey)
		w.line("")
		w.line("// RecordVersions implements Record.")
		w.line("func (*%s) RecordVersions() (lowest, highest int16) { return %d, %d }",
			s.goName, s.valid.low(), s.valid.high)
		w.line("")
	}
}

// valueType returns the Go type of the field's value or, for an array, of its elements.
func (f *field) valueType() string {
	switch {
	case f.isErrorCode:
		return "ErrorCode"
	case f.kind == kindStruct:
		return f.elem.goName
	case f.kind == kindVarint:
		return "int32"
	case f.kind == kindVarlong:
		return "int64"
	case f.kind == kindUUID:
		return "UUID"
	case f.kind == kindBytes, f.kind == kindRecords:
		return "[]byte"
	}
	return string(f.kind)
}

func (f *field) goType() string {
	switch {
	case f.array:
		return "[]" + f.valueType()
	case f.pointer():
		return "*" + f.valueType()
	}
	return f.valueType()
}

// trailingComment returns a field's trailing comment. It lists the versions in which the field is present, nullable and tagged,
// and any non-zero default.
func (f *field) trailingComment(valid versions) string {
	var parts []string
	if f.present != valid {
		parts = append(parts, "versions "+f.present.openEnded(valid))
	}
	if f.nullable == f.present && !f.nullable.empty() {
		parts = append(parts, "nullable")
	} else if !f.nullable.empty() {
		parts = append(parts, "nullable "+f.nullable.openEnded(valid))
	}
	if !f.tagged.empty() {
		tag := "tag " + strconv.Itoa(f.tag)
		if f.tagged != f.present {
			tag += " in " + f.tagged.openEnded(valid)
		}
		parts = append(parts, tag)
	}
	if f.defaultText != "" && f.defaultText != "0" && f.defaultText != "false" {
		parts = append(parts, "default "+f.defaultText)
	}

	if len(parts) == 0 {
		return ""
	}
	return " // " + strings.Join(parts, ", ")
}

// openEnded formats the range, writing one that extends to the highest valid version as "3+".
func (v versions) openEnded(valid versions) string {
	if v.high == valid.high {
		v.high = maxVersion
	}
	return v.String()
}
