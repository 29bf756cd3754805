package main

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// TestMutantsMatchTheCode verifies that every mutant still applies to the code. It does not run the mutants; make
// mutants does.
func TestMutantsMatchTheCode(t *testing.T) {
	const root = "../../.."
	mutants, err := load(root, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		if _, err := m.apply(root); err != nil {
			t.Errorf("%s/%s.txt: %v", mutantDir, m.name, err)
		}
		function, _, _ := strings.Cut(m.test.name, "/")
		if !declaresTest(t, filepath.Join(root, m.test.pkg), function) {
			t.Errorf("%s/%s.txt: package %s has no test %s", mutantDir, m.name, m.test.pkg, function)
		}
	}
}

func declaresTest(t *testing.T, dir, function string) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), "\nfunc "+function+"(") {
			return true
		}
	}
	return false
}

const header = "bug: Wrong.\nfile: a.go\ntest: ./a TestA/sub\n"

func TestParseReadsEditsOfSeveralFiles(t *testing.T) {
	got, err := parse("m", header+"tags: integration\n-- old --\n\ta\nb\n-- new --\nc\n-- file: b.go --\n-- old --\nd\n-- new --\n")
	want := mutant{"m", "Wrong.", target{"./a", "TestA/sub", "integration"}, []edit{{"a.go", "\ta\nb", "c"}, {"b.go", "d", ""}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("parse = %+v, %v, want %+v", got, err, want)
	}
}

func TestParseRejectsMalformedFiles(t *testing.T) {
	const pair = "-- old --\na\n-- new --\nb\n"
	for name, text := range map[string]string{
		"no description":  "file: a.go\ntest: ./a TestA\n" + pair,
		"no test name":    "bug: Wrong.\nfile: a.go\ntest: ./a\n" + pair,
		"unknown header":  header + "tests: x\n" + pair,
		"no edits":        header,
		"empty old":       header + "-- old --\n-- new --\nb\n",
		"old without new": header + pair + "-- old --\nc\n",
		"new without old": header + pair + "-- new --\nc\n",
		"unknown section": header + pair + "-- olde --\nc\n",
	} {
		if m, err := parse("m", text); err == nil {
			t.Errorf("%s: parse = %+v, want an error", name, m)
		}
	}
}

func TestIgnoreKeyMatchesTheCode(t *testing.T) {
	if _, err := ignoreKey.apply("../../.."); err != nil {
		t.Errorf("ignoreKey in keys.go: %v", err)
	}
}
