package main

import (
	"cmp"
	"slices"
	"strings"
)

// byKey returns the messages of one type and family in the order of their keys.
func byKey(messages []*message, messageType string, f family) []*message {
	var found []*message
	for _, m := range messages {
		if m.Type == messageType && m.family == f {
			found = append(found, m)
		}
	}
	slices.SortFunc(found, func(a, b *message) int { return cmp.Compare(*a.APIKey, *b.APIKey) })
	return found
}

// emitAPIs writes the keys and the table of the APIs.
func emitAPIs(w *writer, table string, requests []*message) {
	w.line("// API keys.")
	w.line("const (")
	for _, m := range requests {
		w.line("APIKey%s int16 = %d", apiName(m), *m.APIKey)
	}
	w.line(")")
	w.line("")

	w.line("// %s is sorted by key. Removed APIs are omitted.", table)
	w.line("var %s = [...]API{", table)
	for _, m := range requests {
		flexibleFrom := -1
		if f := m.FlexibleVersions.intersect(m.ValidVersions); !f.empty() {
			flexibleFrom = f.low()
		}
		w.line("{APIKey%s, %q, %d, %d, %d, %s, %t},", apiName(m), apiName(m), m.ValidVersions.low(),
			m.ValidVersions.high, flexibleFrom, listeners(m), m.LatestVersionUnstable)
	}
	w.line("}")
}

func apiName(m *message) string {
	return strings.TrimSuffix(strings.TrimSuffix(m.Name, "Request"), "Response")
}

// listeners returns the Go expression for the wire.Listeners of a request.
func listeners(m *message) string {
	var names []string
	for _, l := range m.Listeners {
		names = append(names, exported(l)+"Listener")
	}
	if len(names) == 0 {
		return "0"
	}
	return strings.Join(names, "|")
}

// emitBodies writes the constructors of requests and responses by key.
func emitBodies(w *writer, messages []*message) {
	w.line("// NewRequest returns an empty request body, or nil if the key is unknown.")
	emitConstructor(w, "NewRequest", "Request", byKey(messages, "request", noFamily))
	w.line("// NewResponse returns an empty response body, or nil if the key is unknown.")
	emitConstructor(w, "NewResponse", "Message", byKey(messages, "response", noFamily))
}

// emitRecords writes the constructors of records by type.
func emitRecords(w *writer, messages []*message) {
	constructors := []struct {
		name, what, messageType string
		family                  family
	}{
		{"NewMetadataRecord", "metadata log record", "metadata", familyMetadata},
		{"NewRemoteLogRecord", "remote log metadata record", "metadata", familyRemoteLog},
		{"NewGroupKey", "group coordinator record key", "coordinator-key", familyGroup},
		{"NewGroupValue", "group coordinator record value", "coordinator-value", familyGroup},
		{"NewTransactionKey", "transaction coordinator record key", "coordinator-key", familyTransaction},
		{"NewTransactionValue", "transaction coordinator record value", "coordinator-value", familyTransaction},
		{"NewShareKey", "share coordinator record key", "coordinator-key", familyShare},
		{"NewShareValue", "share coordinator record value", "coordinator-value", familyShare},
	}
	for _, constructor := range constructors {
		w.line("// %s returns an empty %s, or nil if the type is unknown.", constructor.name, constructor.what)
		emitConstructor(w, constructor.name, "Record", byKey(messages, constructor.messageType, constructor.family))
	}
}

// emitConstructor writes a constructor as a switch rather than a map, which would have to be initialized at startup.
func emitConstructor(w *writer, name, result string, messages []*message) {
	parameter := "recordType"
	if result != "Record" {
		parameter = "apiKey"
	}

	w.line("func %s(%s int16) %s {", name, parameter, result)
	w.line("switch %s {", parameter)
	for _, m := range messages {
		w.line("case %d:", *m.APIKey)
		w.line("return new(%s)", m.Name)
	}
	w.line("}")
	w.line("return nil")
	w.line("}")
	w.line("")
}
