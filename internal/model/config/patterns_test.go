package config

import (
	"slices"
	"testing"
)

func TestSplitPatterns(t *testing.T) {
	for list, want := range map[string][]string{
		"a, b.* ,c": {"a", "b.*", "c"}, `a{1,3},[,;]x,b\,c`: {"a{1,3}", "[,;]x", `b\,c`}, `a\\,b`: {`a\\`, "b"}, "": {""}, ",": {"", ""},
		"a{,b": {"a{", "b"},
	} {
		if got := SplitPatterns(list); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", list, got, want)
		}
	}
}
