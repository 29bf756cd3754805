package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestHolesOfOthersAreTested: every row of docs/evidence/cves.md names tests, and they exist.
func TestHolesOfOthersAreTested(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "docs", "evidence", "cves.md"))
	if err != nil {
		t.Fatal(err)
	}
	tests := allTests(t)
	row := regexp.MustCompile(`(?m)^\| (CVE-[^|]+|without a number) \| .+ \| (.*) \|$`)
	rows := row.FindAllStringSubmatch(string(text), -1)
	if len(rows) < 15 {
		t.Errorf("%d rows were found", len(rows))
	}
	for _, m := range rows {
		for name := range strings.SplitSeq(m[2], ", ") {
			if name = strings.Trim(name, "`"); !tests[name] {
				t.Errorf("%s: there is no test %q", m[1], name)
			}
		}
	}
}
