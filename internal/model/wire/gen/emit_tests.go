package main

import "fmt"

// emitMessageInfos writes a table of messages for the tests.
func emitMessageInfos(w *writer, table string, messages []*message) {
	w.line("var %s = []messageInfo{", table)
	for _, m := range messages {
		key, flexibleFrom := -1, -1
		if m.APIKey != nil {
			key = int(*m.APIKey)
		}
		if f := m.FlexibleVersions.intersect(m.ValidVersions); !f.empty() {
			flexibleFrom = f.low()
		}
		w.line("{%q, %q, %d, %d, %d, %d, func() Message { return new(%s) }},", m.Name, m.Type, key,
			m.ValidVersions.low(), m.ValidVersions.high, flexibleFrom, m.Name)
	}
	w.line("}")
	w.line("")
}

// emitMessageList writes the tables that the tests need: all messages, and the fields that differ between versions.
func emitMessageList(w *writer, messages []*message) {
	w.line("// allMessages lists all of Kafka's messages.")
	emitMessageInfos(w, "allMessages", messages)

	w.line("// fieldVersions lists the versions in which a field is present and nullable, for")
	w.line("// every field that is absent or nullable in some version.")
	w.line("var fieldVersions = map[string]fieldInfo{")
	for _, m := range messages {
		for _, s := range m.structs {
			for _, f := range s.fields {
				if f.present != s.valid || !f.nullable.empty() {
					w.line("%q: {%s, %s},", s.goName+"."+f.goName, f.present.literal(), f.nullable.literal())
				}
			}
		}
	}
	w.line("}")
}

// literal returns the range as a Go literal for the tests.
func (v versions) literal() string {
	if v.empty() {
		return "never"
	}
	return fmt.Sprintf("versionRange{%d, %d}", v.low(), v.high)
}
