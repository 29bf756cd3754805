package auth

import (
	"encoding/asn1"
	"encoding/hex"
	"strings"
	"unicode/utf8"
)

// nameKeywords are the attributes for which Java uses a keyword (RFC 2253). It writes the
// others as an object identifier with a hexadecimal value.
var nameKeywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.9": "STREET",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

type nameAttribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// nameAttributesSET is one component of a name. The suffix SET makes encoding/asn1 decode it as a SET OF instead of a SEQUENCE OF.
type nameAttributesSET []nameAttribute

// DistinguishedName formats the subject of a certificate (RawSubject) like Java's
// X500Principal, because mapping rules and ACLs expect that format.
func DistinguishedName(subject []byte) (string, error) {
	var parts []nameAttributesSET
	if rest, err := asn1.Unmarshal(subject, &parts); err != nil || len(rest) > 0 {
		return "", asn1.StructuralError{Msg: "invalid name"}
	}

	var b strings.Builder
	// RFC 2253 writes the components in reverse order.
	for i := len(parts) - 1; i >= 0; i-- {
		if b.Len() > 0 {
			b.WriteByte(',')
		}
		for j, a := range parts[i] {
			if j > 0 {
				b.WriteByte('+')
			}
			writeAttribute(&b, a)
		}
	}
	return b.String(), nil
}

func writeAttribute(b *strings.Builder, attribute nameAttribute) {
	keyword := nameKeywords[attribute.Type.String()]
	if keyword != "" && isText(attribute.Value) {
		b.WriteString(keyword)
		b.WriteByte('=')
		escapeName(b, string(attribute.Value.Bytes))
		return
	}

	if keyword == "" {
		keyword = attribute.Type.String()
	}
	b.WriteString(keyword)
	b.WriteString("=#")
	b.WriteString(hex.EncodeToString(attribute.Value.FullBytes))
}

// isText reports whether a value is one of ASN.1's string types with single bytes or UTF-8.
func isText(v asn1.RawValue) bool {
	switch v.Tag {
	case asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagIA5String, asn1.TagT61String, asn1.TagGeneralString:
		return v.Class == asn1.ClassUniversal && utf8.Valid(v.Bytes)
	}
	return false
}

// escapeName escapes a value, so that a comma in it does not look like the start of another
// attribute.
func escapeName(b *strings.Builder, value string) {
	// Spaces are escaped only at the start and at the end of the value.
	first := len(value) - len(strings.TrimLeft(value, " "))
	last := len(strings.TrimRight(value, " "))
	for i := range len(value) {
		switch c := value[i]; {
		case c == 0:
			b.WriteString(`\00`)
			continue
		case strings.IndexByte(",=+<>#;\"\\", c) >= 0, c == ' ' && (i < first || i >= last):
			b.WriteByte('\\')
		}
		b.WriteByte(value[i])
	}
}
