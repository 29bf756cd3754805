package config

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Parse checks a value and returns it in canonical form, as DescribeConfigs shows it: trimmed, numbers without a plus
// sign, booleans in lower case, lists without spaces and duplicates. Passwords are not trimmed, and lists of throttled replicas keep their
// duplicates. The error is an *InvalidError.
//
// Class names are not checked: the user of the key decides which Java classes it supports.
func (d Def) Parse(value string) (string, error) {
	switch d.Type {
	case Boolean:
		return d.parseBoolean(value)
	case Int, Short, Long:
		return d.parseInteger(value)
	case Double:
		return d.parseDouble(value)
	case List:
		items := SplitList(value)
		if d.Rule.Kind != ThrottledReplicas {
			items = withoutDuplicates(items)
		}
		return strings.Join(items, ","), d.Rule.checkList(d.Name, items)
	case Password:
		return value, nil
	}

	value = strings.TrimSpace(value)
	return value, d.Rule.checkString(d.Name, value)
}

func (d Def) parseBoolean(value string) (string, error) {
	switch s := strings.TrimSpace(value); {
	case strings.EqualFold(s, "true"):
		return "true", nil
	case strings.EqualFold(s, "false"):
		return "false", nil
	default:
		return "", invalidValue(d.Name, s, "Expected value to be either true or false")
	}
}

func (d Def) parseInteger(value string) (string, error) {
	bits := 64
	switch d.Type {
	case Int:
		bits = 32
	case Short:
		bits = 16
	}

	s := strings.TrimSpace(value)
	n, err := strconv.ParseInt(s, 10, bits)
	if err != nil {
		return "", invalidValue(d.Name, s, "Not a number of type "+d.Type.String())
	}

	text := strconv.FormatInt(n, 10)
	return text, d.Rule.checkNumber(d.Name, text, float64(n))
}

func (d Def) parseDouble(value string) (string, error) {
	s := strings.TrimSpace(value)
	f, err := strconv.ParseFloat(s, 64)
	// ParseFloat also accepts NaN, underscores between digits, and hexadecimal numbers with their p exponents.
	if err != nil || math.IsNaN(f) || strings.ContainsAny(s, "_xXpP") {
		return "", invalidValue(d.Name, s, "Not a number of type DOUBLE")
	}

	text := formatDouble(f)
	return text, d.Rule.checkNumber(d.Name, text, f)
}

// formatDouble formats like Java's Double.toString: plain between 10⁻³ and 10⁷, otherwise with
// one digit before the point and an exponent.
func formatDouble(f float64) string {
	abs := math.Abs(f)
	if f == 0 || (abs >= 1e-3 && abs < 1e7) {
		s := strconv.FormatFloat(f, 'f', -1, 64)
		if !strings.Contains(s, ".") {
			s += ".0"
		}
		return s
	}

	mantissa, exponent, ok := strings.Cut(strconv.FormatFloat(f, 'E', -1, 64), "E")
	if !ok { // infinite
		return mantissa
	}

	if !strings.Contains(mantissa, ".") {
		mantissa += ".0"
	}
	sign := ""
	if exponent[0] == '-' {
		sign = "-"
	}
	return mantissa + "E" + sign + strings.TrimLeft(exponent, "+-0")
}

// SplitList splits a LIST value at commas and trims the elements. An empty value is an empty
// list.
func SplitList(value string) []string {
	value = strings.TrimSpace(value)
	if value == "" {
		return nil
	}
	items := strings.Split(value, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}

// SplitPatterns splits lists of regular expressions at their commas, except those in braces, in brackets or after a backslash. A blank
// item yields an empty expression, so that a list never becomes empty by mistake.
func SplitPatterns(lists ...string) (patterns []string) {
	item := regexp.MustCompile(`(\\.|\[[^]]*]|\{[^}]*}|[^,])*`)
	for _, list := range lists {
		for _, pattern := range item.FindAllString(list, -1) {
			patterns = append(patterns, strings.TrimSpace(pattern))
		}
	}
	return patterns
}

// withoutDuplicates removes duplicates, as Kafka 4.2 and later do. It overwrites items.
func withoutDuplicates(items []string) []string {
	kept := items[:0]
	for _, s := range items {
		if !slices.Contains(kept, s) {
			kept = append(kept, s)
		}
	}
	return kept
}
