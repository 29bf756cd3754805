package wording

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Escape replaces control characters (C0, DEL, C1 and the bidirectional controls) and invalid UTF-8 with Go's escape sequences, so
// that text from a client can neither control a terminal nor start a line. Escaping the result again does not change it.
func Escape(text string) string { return escape(text, "") }

// EscapeText is like Escape, but keeps line breaks and tabs. It is for documents, such as a schema, and never for a name.
func EscapeText(text string) string { return escape(text, "\n\t") }

// EscapeLine is like Escape, but keeps the line breaks at the start, with which a caller separates paragraphs.
func EscapeLine(text string) string {
	line := strings.TrimLeft(text, "\n")
	return strings.TrimSuffix(text, line) + Escape(line)
}

func escape(text, keep string) string {
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		char := text[:size]
		unsafe := unicode.In(r, unicode.Cc, unicode.Bidi_Control) || (r == utf8.RuneError && size == 1)
		if unsafe && !strings.Contains(keep, char) {
			char = strings.Trim(strconv.Quote(char), `"`)
		}
		b.WriteString(char)
		text = text[size:]
	}
	return b.String()
}

// EscapeError returns the escaped message of err. It keeps only the line breaks that cannot be part of a name: those of errors.Join,
// and those right after a wrapped error, as in fmt.Errorf("%w\nNothing was changed.", err).
func EscapeError(err error) string {
	text := err.Error()

	// An error with several %w has the same method as a joined one, but another message.
	if list, ok := err.(interface{ Unwrap() []error }); ok && fmt.Sprint(errors.Join(list.Unwrap()...)) == text {
		var lines []string
		for _, cause := range list.Unwrap() {
			lines = append(lines, EscapeError(cause))
		}
		return strings.Join(lines, "\n")
	}

	if cause := errors.Unwrap(err); cause != nil {
		// If the cause appears twice, one of the two may be a name that imitates it.
		before, after, _ := strings.Cut(text, cause.Error())
		if len(before) == strings.LastIndex(text, cause.Error()) {
			return Escape(before) + EscapeError(cause) + EscapeLine(after)
		}
	}
	return Escape(text)
}

// plainWord matches a word that a shell takes literally.
var plainWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w.,:=/@%+-]+$`) })

// ShellQuote quotes s as a single word for a POSIX shell. The result has nothing that Escape would change: a word with such characters
// is written as $'...' with octal escapes, which bash, zsh and BusyBox understand. A shell that does not, such as an older dash,
// sees one harmless word that matches nothing.
func ShellQuote(s string) string {
	if plainWord().MatchString(s) {
		return s
	}
	if Escape(s) == s {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}

	// No argument can contain NUL. A shell would cut the word there, and what remains could be the name of something else.
	quoted := []byte("$'")
	for _, c := range []byte(strings.ReplaceAll(s, "\x00", `\x00`)) {
		if c < ' ' || c > '~' || c == '\'' || c == '\\' {
			quoted = fmt.Appendf(quoted, `\%03o`, c)
		} else {
			quoted = append(quoted, c)
		}
	}
	return string(quoted) + "'"
}

// ShellOperands quotes names as the last arguments of a command, so that none is taken for an option.
func ShellOperands(names ...string) string {
	var words []string
	if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "-") }) {
		words = []string{"--"}
	}
	for _, name := range names {
		words = append(words, ShellQuote(name))
	}
	return strings.Join(words, " ")
}
