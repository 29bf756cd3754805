package lint_test

import (
	"regexp"
	"strings"
	"testing"
)

// maxFileSize keeps build output out of the repository, where it would stay forever.
const maxFileSize = 1 << 20

func TestNoLargeFiles(t *testing.T) {
	for _, path := range tracked(t) {
		if size := len(readTracked(t, path)); size > maxFileSize {
			t.Errorf("%s has %d bytes, want at most %d", path, size, maxFileSize)
		}
	}
}

// Lock files and scripts must work on every machine.
func TestNoLocalPathsOrRegistryHosts(t *testing.T) {
	// The patterns are assembled so that this file does not match them.
	join := func(parts ...string) *regexp.Regexp { return regexp.MustCompile(strings.Join(parts, "")) }
	forbidden := map[string]*regexp.Regexp{
		"a path of one machine":  join(`(^|[^a-zA-Z0-9_.])/(wo`, `rk|ro`, `ot|home/[a-z]+)/`),
		"the host of a registry": join(`repo1?\.mav`, `en|proxy\.gol`, `ang|registry\.npm`, `js|py`, `pi\.org|deb\.deb`, `ian\.org`),
	}
	for _, path := range tracked(t) {
		text := readTracked(t, path)
		if strings.Contains(path, "/testdata/") || strings.IndexByte(text, 0) >= 0 {
			continue // recordings and binary files
		}
		for what, re := range forbidden {
			if m := re.FindStringIndex(text); m != nil {
				t.Errorf("%s:%d: %s: %q", path, 1+strings.Count(text[:m[0]], "\n"), what, text[m[0]:m[1]])
			}
		}
	}
}
