package lint_test

import (
	"regexp"
	"strings"
	"testing"
)

// maxFileSize keeps build output out of the repository, whose history would retain it permanently.
const maxFileSize = 1 << 20

func TestNoLargeFiles(t *testing.T) {
	for _, path := range tracked(t) {
		if size := len(readTracked(t, path)); size > maxFileSize {
			t.Errorf("%s has %d bytes, want at most %d", path, size, maxFileSize)
		}
	}
}

// TestNoLocalPathsOrRegistryHosts verifies that lock files and scripts contain nothing specific to one machine.
func TestNoLocalPathsOrRegistryHosts(t *testing.T) {
	// Each pattern begins with a literal, which keeps the search fast. The brackets prevent the patterns from matching
	// this file.
	var forbidden []*regexp.Regexp
	for _, pattern := range []string{
		`/work[/]`, `/root[/]`, `/home/[a-z]+/`,
		`repo1?[.]maven`, `proxy[.]golang`, `registry[.]npmjs`, `pypi[.]org`, `deb[.]debian[.]org`,
	} {
		forbidden = append(forbidden, regexp.MustCompile(pattern))
	}
	for _, path := range tracked(t) {
		text := readTracked(t, path)
		if strings.Contains(path, "/testdata/") || strings.IndexByte(text, 0) >= 0 {
			continue // recordings and binary files
		}
		for _, re := range forbidden {
			for _, m := range re.FindAllStringIndex(text, -1) {
				if text[m[0]] != '/' || startsPath(text, m[0]) {
					t.Errorf("%s:%d: %q is specific to one machine", path, 1+strings.Count(text[:m[0]], "\n"), text[m[0]:m[1]])
				}
			}
		}
	}
}

var pathCharacter = regexp.MustCompile(`[A-Za-z0-9_./-]`)

// startsPath reports whether text[i] is not the continuation of a path or URL.
func startsPath(text string, i int) bool { return i == 0 || !pathCharacter.MatchString(text[i-1:i]) }
