package wording

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestEscape(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`müller "a\b" 日本`:  `müller "a\b" 日本`,
		"a\nb\r\tc":        `a\nb\r\tc`,
		"\x1b[2J\x00\x7f":  `\x1b[2J\x00\x7f`,
		"\u009b2J\u0085":   `\u009b2J\u0085`,
		"\u202eabc\u2066":  `\u202eabc\u2066`,
		"\x9b2J\xe2\x80 �": `\x9b2J\xe2\x80 �`,
	} {
		if got := Escape(text); got != want {
			t.Errorf("Escape(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestEscapeErrorKeepsOnlyOurOwnLineBreaks(t *testing.T) {
	t.Parallel()
	cause := errors.New("no group a\nb")
	for want, err := range map[string]error{
		`no group a\nb`:                        cause,
		`no group a\nb` + "\n" + `Try c\nd.`:   fmt.Errorf("%w\nTry %s.", cause, "c\nd"),
		`\nc: no group a\nb` + "\n" + `other`:  fmt.Errorf("%s: %w", "\nc", errors.Join(cause, errors.New("other"))),
		`no group a\nb, c\nd, no group a\nb`:   fmt.Errorf("%w, %s, %w", cause, "c\nd", cause),
		`no group a\nb\nForged: no group a\nb`: fmt.Errorf("%s: %w", cause.Error()+"\nForged", cause),
	} {
		if got := EscapeError(err); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestShellReadsQuotedWordsBack(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("bash is not installed")
	}

	for _, word := range []string{"", "a b", "it's $(id) `id` !", "a\n", "\x1b1'; id; '\\", "\u202eé\u009b\xff7", "a\x00b"} {
		out, err := exec.Command("bash", "-c", "printf '<%s>' "+ShellQuote(word)).Output()
		if err != nil {
			t.Fatal(err)
		}
		if want := "<" + strings.ReplaceAll(word, "\x00", `\x00`) + ">"; string(out) != want {
			t.Errorf("bash reads %s as %q, want %q", ShellQuote(word), out, want)
		}
	}
}

func FuzzEscapedTextIsSafe(f *testing.F) {
	f.Add("a\n'\x1b\xff\u202e")
	f.Fuzz(func(t *testing.T, text string) {
		for _, got := range []string{Escape(text), ShellQuote(text)} {
			if !utf8.ValidString(got) || strings.ContainsFunc(got, unicode.IsControl) {
				t.Errorf("%q is unsafe", got)
			}
			if Escape(got) != got {
				t.Errorf("%q changes when it is printed", got)
			}
		}
	})
}

func TestShellQuoteDoesNotCompileItsPatternAgain(t *testing.T) {
	if got := testing.AllocsPerRun(100, func() { ShellQuote("orders-1") }); got > 5 {
		t.Errorf("got %.0f allocations, want at most 5", got)
	}
}
