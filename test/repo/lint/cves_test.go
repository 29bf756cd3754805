package lint_test

import (
	"regexp"
	"strings"
	"testing"
)

// TestKnownVulnerabilitiesAreTested verifies that every row of testdata/cves.md names existing tests.
func TestKnownVulnerabilitiesAreTested(t *testing.T) {
	text := readTracked(t, "test/repo/lint/testdata/cves.md")
	tests := allTests(t)
	row := regexp.MustCompile(`(?m)^\| (CVE-[^|]+|No CVE) \| .+ \| (.*) \|$`)
	rows := row.FindAllStringSubmatch(text, -1)
	if len(rows) < 15 {
		t.Errorf("found %d rows, want at least 15", len(rows))
	}
	for _, m := range rows {
		for name := range strings.SplitSeq(m[2], ", ") {
			if name = strings.Trim(name, "`"); !tests[name] {
				t.Errorf("%s: test %q does not exist", m[1], name)
			}
		}
	}
}
