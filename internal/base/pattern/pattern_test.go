package pattern

import (
	"errors"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestCompileLimitsTheExpandedSize(t *testing.T) {
	for expr, ok := range map[string]bool{
		`orders-.*|payments-\d{1,10}|\pL+`:            true,
		strings.Repeat("a-topic-name|", 2000):         true,
		"(?:" + strings.Repeat("a", 3000) + "){1000}": false,
		`((ab|cd|e){30}x{30}){30}{1}(`:                false,
		strings.Repeat(`\pL`, 5000):                   false,
		strings.Repeat("[a-z]{1000}", 100):            false,
	} {
		if _, err := Compile(expr); (err == nil) != ok {
			t.Errorf("Compile(%.40q) returned %v, want success %t", expr, err, ok)
		}
	}
}

// class returns a class of n separate characters.
func class(n int) string {
	var runes []rune
	for i := range rune(n) {
		runes = append(runes, 0x1000+2*i)
	}
	return "[" + string(runes) + "]"
}

func TestSlowPatternsAreRejectedBeforeParsing(t *testing.T) {
	for _, expr := range []string{
		"(?i)[" + strings.Repeat("B-\U0001e942", 100) + "]",
		"(?s-m)(?mi:[" + strings.Repeat(`B-\x{0000000001e942}`, 100) + "])",
		strings.Repeat("(?:", 2000) + class(5000) + strings.Repeat("|a)", 2000),
	} {
		if parseCost(expr) <= MaxCost {
			t.Errorf("%.40q costs only %d", expr, parseCost(expr))
		}
	}
}

// FuzzCompile verifies that an accepted pattern stays within MaxBytes, and keeps its meaning.
func FuzzCompile(f *testing.F) {
	for _, expr := range []string{
		"^" + class(10_000) + "{990}$", strings.Repeat("(a?)", 5000), strings.Repeat("(a?)", 600), strings.Repeat("a{0,1000}", 19),
		strings.Repeat(".", MaxCost-1), "(?i)" + strings.Repeat(`\pL`, 190), `^a|(b)$`, `(?i)\QA`, "|a", "*", "(?i)*",
	} {
		f.Add(expr, "aaab")
	}
	f.Fuzz(func(t *testing.T, expr, text string) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		re, err := Compile(expr)
		if err != nil {
			return
		}
		got := re.FindStringSubmatchIndex(text)
		runtime.ReadMemStats(&after)
		if n := after.TotalAlloc - before.TotalAlloc; n > MaxBytes {
			t.Errorf("%.40q allocates %d MiB", expr, n>>20)
		}
		if want := regexp.MustCompile(expr).FindStringSubmatchIndex(text); !slices.Equal(got, want) {
			t.Errorf("%.40q matches at %v, want %v", expr, got, want)
		}
	})
}

func TestBacktrackingLimits(t *testing.T) {
	for expr, want := range map[string]error{
		strings.Repeat("(a[)]", 9) + strings.Repeat(")+", 9): ErrTooComplex,
		strings.Repeat("(?=a)", 20):                          nil,
		`(?i)a{2000000000}`:                                  ErrTooComplex,
		`(?:(?:1{999}){999}){999}`:                           ErrTooComplex,
		`^(?!0)\d{8}(-\d{4}){3}-\d{12}.{0,2000000000}$`:      nil,
	} {
		if err := new(Budget(MaxCost)).ChargeBacktracking(expr); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", expr, err, want)
		}
	}
}
