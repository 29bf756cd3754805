package native

import (
	"strings"
	"testing"
)

func TestPatternsMatchWholeNames(t *testing.T) {
	names := []string{"ord", "orders", "or.ers", "reorders", "a[1]", "a1", "line\nbreak", "x/y"}
	for _, c := range []struct {
		text  string
		regex bool
		want  string
	}{
		{"ord", false, "ord"}, {"ord*", false, "ord orders"}, {"or?ers", false, "orders or.ers"}, {"or.*", false, "or.ers"},
		{"a[1]*", false, "a[1]"}, {"line*", false, "line\nbreak"}, {"x*", false, "x/y"},
		{"ord", true, "ord"}, {"ord.*", true, "ord orders"}, {"ord|a1", true, "ord a1"}, {`a\[1]`, true, "a[1]"},
	} {
		p, err := ParsePattern(c.text, c.regex)
		if got := strings.Join(p.Select(names), " "); err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
	for _, text := range []string{"*", "(", "a)|(?:b"} {
		if _, err := ParsePattern(text, true); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}
