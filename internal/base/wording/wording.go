package wording

import (
	"fmt"
	"regexp"
	"strings"
)

// Count formats a number with a singular or plural noun, as in "1 member" and "2 members".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// CountThat is like Count, but appends the singular or plural form of a predicate, as in "1 member is late" and "2
// members are late".
func CountThat(n int, noun, one, many string) string {
	if n == 1 {
		return "1 " + noun + " " + one
	}
	return Count(n, noun) + " " + many
}

// IDs formats broker IDs as "1, 2", or returns "none" if there are none.
func IDs(brokers []int32) string {
	if len(brokers) == 0 {
		return "none"
	}
	words := make([]string, len(brokers))
	for i, id := range brokers {
		words[i] = fmt.Sprint(id)
	}
	return strings.Join(words, ", ")
}

// Clip truncates s to n bytes and appends an ellipsis if anything was removed.
func Clip(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return s[:n] + "…"
}

// ShellQuote quotes s as a single word for a POSIX shell.
func ShellQuote(s string) string {
	if regexp.MustCompile(`^[\w.,:=/@%+-]+$`).MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
