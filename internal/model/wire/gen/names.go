package main

import (
	"fmt"
	"strings"
	"unicode"
)

// exported converts a name from a definition to an exported Go name.
func exported(name string) string {
	return strings.ToUpper(name[:1]) + name[1:]
}

// nestedName returns the Go name of a struct inside a message. Go has no nested types, so the message name is used as a
// prefix, unless the struct name already starts with it, as MetadataResponseTopic does.
func nestedName(messageName, structName string) string {
	if strings.HasPrefix(structName, messageName) && structName != messageName {
		return structName
	}
	return messageName + structName
}

// checkNames returns an error if two structs have the same name.
func checkNames(messages []*message) error {
	owner := map[string]string{}
	for _, m := range messages {
		for _, s := range m.structs {
			if other, taken := owner[s.goName]; taken {
				return fmt.Errorf("%s is defined in both %s and %s", s.goName, other, m.Name)
			}
			owner[s.goName] = m.Name
		}
	}
	return nil
}

// fileName returns gen_produce_request for ProduceRequest, and gen_k_raft_version_record for KRaftVersionRecord.
func fileName(goName string) string {
	var b strings.Builder
	b.WriteString("gen")
	for i, r := range goName {
		// A word starts at a capital that is next to a lowercase letter, which keeps acronyms together.
		beforeLower := i+1 < len(goName) && unicode.IsLower(rune(goName[i+1]))
		afterLower := i > 0 && unicode.IsLower(rune(goName[i-1]))
		if unicode.IsUpper(r) && (i == 0 || beforeLower || afterLower) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// constantName returns OffsetOutOfRange for OFFSET_OUT_OF_RANGE.
func constantName(constant string) string {
	var b strings.Builder
	for word := range strings.SplitSeq(constant, "_") {
		b.WriteString(exported(strings.ToLower(word)))
	}
	return b.String()
}
