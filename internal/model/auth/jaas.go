package auth

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
)

// JAAS is an entry of sasl.jaas.config. It is only data: the module is compared with known
// names, and no code is loaded.
type JAAS struct {
	Module  string // fully qualified class name of the login module
	Options map[string]string
}

// The supported login modules. All others are rejected, because in Java some of them can be
// made to load code.
const (
	PlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	ScramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
	OAuthModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
	IAMModule   = "software.amazon.msk.auth.iam.IAMLoginModule"
)

// moduleOf returns the login module of a SASL mechanism.
func moduleOf(mechanism string) string {
	switch mechanism {
	case Plain:
		return PlainModule
	case OAuthBearer:
		return OAuthModule
	case MSKIAM:
		return IAMModule
	}
	return ScramModule
}

var errJAASEnd = errors.New("JAAS config entry not terminated by semi-colon")

// ParseJAAS parses a text with a single entry such as
//
//	org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";
func ParseJAAS(text string) (JAAS, error) {
	scanner := jaasScanner{rest: text}
	entry, err := scanner.entry(scanner.next())
	if err == nil && scanner.next().kind != jaasEnd {
		return JAAS{}, errors.New("JAAS config property contains more than one login module")
	}
	return entry, err
}

// ParseJAASFile parses a JAAS file, which has named sections with entries, such as
//
//	KafkaServer { …PlainLoginModule required username="a"; };
//
// Entries with unsupported modules are skipped, because they belong to other programs. In a KafkaServer section, they are an error.
func ParseJAASFile(text string) (map[string][]JAAS, error) {
	scanner := jaasScanner{rest: text}
	sections := map[string][]JAAS{}
	for {
		name := scanner.next()
		switch {
		case name.kind == jaasEnd:
			return sections, nil
		case name.kind != jaasWord || !scanner.next().is('{'):
			return nil, errors.New("a section of a JAAS file must begin with its name and an opening brace")
		}

		for first := scanner.next(); !first.is('}'); first = scanner.next() {
			entry, err := scanner.entry(first)
			switch {
			case err == nil:
				sections[name.text] = append(sections[name.text], entry)
			// A section for the broker is not another program's, so an unsupported module in it is an error.
			case !errors.Is(err, errJAASModule) || strings.HasSuffix(name.text, "KafkaServer"):
				return nil, err
			}
		}

		if !scanner.next().is(';') {
			return nil, errors.New("a section of a JAAS file must end with a closing brace and a semicolon")
		}
	}
}

var errJAASModule = errors.New("is not supported: use " + PlainModule + ", " + ScramModule + " or " + OAuthModule)

// entry parses an entry whose first word has already been read. Syntax errors quote nothing, because a typo can turn a password into
// any other token.
func (t *jaasScanner) entry(module jaasToken) (JAAS, error) {
	entry := JAAS{Module: module.text, Options: map[string]string{}}
	if module.kind == jaasEnd {
		return JAAS{}, errors.New("Login module not specified in JAAS config")
	}
	switch flag := t.next(); {
	case flag.kind == jaasEnd:
		return JAAS{}, errors.New("Login module control flag not specified in JAAS config")
	case !slices.Contains([]string{"REQUIRED", "REQUISITE", "SUFFICIENT", "OPTIONAL"}, strings.ToUpper(flag.text)):
		return JAAS{}, errors.New("Invalid login module control flag in JAAS config: expected 'required' after the login module")
	}

	for number := 1; ; number++ {
		key := t.next()
		switch {
		case key.kind == jaasEnd:
			return JAAS{}, errJAASEnd
		// The module is checked only at the end of the entry, so that ParseJAASFile can skip the entry and continue after it.
		case key.is(';') && !slices.Contains([]string{PlainModule, ScramModule, OAuthModule, IAMModule}, module.text):
			return JAAS{}, fmt.Errorf("the login module %s %w", module.text, errJAASModule)
		case key.is(';'):
			return entry, nil
		}

		equals, value := t.next(), t.next()
		if key.kind != jaasWord || !equals.is('=') || value.kind != jaasWord {
			return JAAS{}, fmt.Errorf("Value not specified for key number %d in JAAS config: check the quotes up to that option", number)
		}
		entry.Options[key.text] = value.text
	}
}

// Supports reports whether the entry is for a SASL mechanism.
func (e JAAS) Supports(mechanism string) bool { return e.Module == moduleOf(mechanism) }

// Check returns an error if the entry is for another mechanism.
func (e JAAS) Check(mechanism string) error {
	if !e.Supports(mechanism) {
		return fmt.Errorf("the login module for %s must be %s", mechanism, moduleOf(mechanism))
	}
	return nil
}

// CheckClient is like Check, but the modules of PLAIN and SCRAM serve either mechanism, because both only hold a name and a password.
func (e JAAS) CheckClient(mechanism string) error {
	if holdsPassword(e.Module) && holdsPassword(moduleOf(mechanism)) {
		return nil
	}
	return e.Check(mechanism)
}

func holdsPassword(module string) bool { return module == PlainModule || module == ScramModule }

// String formats the entry so that ParseJAAS can parse it. The text contains passwords.
func (e JAAS) String() string {
	var b strings.Builder
	b.WriteString(e.Module + " required")
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
	for _, key := range slices.Sorted(maps.Keys(e.Options)) {
		b.WriteString(" " + key + `="` + escape.Replace(e.Options[key]) + `"`)
	}
	return b.String() + ";"
}

type jaasKind int8

const (
	jaasEnd jaasKind = iota
	jaasWord
	jaasPunctuation
)

type jaasToken struct {
	kind jaasKind
	text string
}

func (t jaasToken) is(sign byte) bool { return t.kind == jaasPunctuation && t.text == string(sign) }

// jaasScanner splits a text into words, which may be quoted, and punctuation.
type jaasScanner struct{ rest string }

// next returns the next token, whose kind is jaasEnd at the end of the text.
func (t *jaasScanner) next() jaasToken {
	t.skip()
	if t.rest == "" {
		return jaasToken{}
	}

	c := t.rest[0]
	if c == '"' || c == '\'' {
		return t.quoted(c)
	}

	n := len(t.rest) - len(strings.TrimLeftFunc(t.rest, isJAASWordRune))
	if n == 0 {
		t.rest = t.rest[1:]
		return jaasToken{kind: jaasPunctuation, text: string(c)}
	}

	word := t.rest[:n]
	t.rest = t.rest[n:]
	return jaasToken{kind: jaasWord, text: word}
}

// skip skips white space and comments. Unlike in Java, a no-break space is white space, so that it cannot hide the option after it.
func (t *jaasScanner) skip() {
	for {
		t.rest = strings.TrimLeftFunc(t.rest, textfile.IsBlank)
		switch {
		case strings.HasPrefix(t.rest, "//"):
			_, t.rest, _ = strings.Cut(t.rest, "\n")
		case strings.HasPrefix(t.rest, "/*"):
			_, t.rest, _ = strings.Cut(t.rest[2:], "*/")
		default:
			return
		}
	}
}

func isJAASWordRune(c rune) bool {
	if c >= 0x80 {
		return !textfile.IsBlank(c)
	}
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || strings.ContainsRune("-_$.", c)
}

// quoted parses a quoted string with the escape sequences of Java's StreamTokenizer. Without a closing quote, it ends at the end of
// the line.
func (t *jaasScanner) quoted(quote byte) jaasToken {
	var b strings.Builder
	i := 1
	for ; i < len(t.rest) && t.rest[i] != quote && t.rest[i] != '\n' && t.rest[i] != '\r'; i++ {
		c := t.rest[i]
		if c == '\\' && i+1 < len(t.rest) {
			i++
			c = t.rest[i]
			if c >= '0' && c <= '7' {
				value, digits := octal(t.rest[i:])
				b.WriteRune(value)
				i += digits - 1
				continue
			}
			if j := strings.IndexByte("abfnrtv", c); j >= 0 {
				c = "\a\b\f\n\r\t\v"[j]
			}
		}
		b.WriteByte(c)
	}

	t.rest = t.rest[min(i+1, len(t.rest)):]
	return jaasToken{kind: jaasWord, text: b.String()}
}

// octal parses an octal escape of up to three digits, whose value is at most 0377.
func octal(s string) (value rune, digits int) {
	maxDigits := 2
	if s[0] <= '3' {
		maxDigits = 3
	}
	for digits < min(maxDigits, len(s)) && s[digits] >= '0' && s[digits] <= '7' {
		value = value<<3 | rune(s[digits]-'0')
		digits++
	}
	return value, digits
}
