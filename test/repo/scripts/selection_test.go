//go:build integration

package scripts

import "testing"

// newSelection returns a repository with the real Makefile and a small module, whose binary prints "fresh".
func newSelection(t *testing.T) *repository {
	t.Helper()
	r := newRepository(t)
	for _, path := range []string{"Makefile", "scripts/test-selected.sh"} {
		r.write(path, r.original(path))
	}
	for path, text := range map[string]string{
		"go.mod":                "module example.com/m\n\ngo 1.26\n",
		"scripts/version.sh":    "#!/bin/sh\n",
		"scripts/link-tools.sh": "#!/bin/sh\n",
		"cmd/brolga/main.go":    `package main; func main() { println("fresh") }`,
		"proctest/proctest.go":  "package proctest",
		"unit/a/x_test.go": `package x; import ("flag"; "os"; "testing")
			func TestOne(t *testing.T) { t.Run("it's", func(*testing.T) {}); t.Run("other", func(*testing.T) {}) }
			func TestOneMore(t *testing.T) { if os.Getenv("BROLGA") != "" { t.Fail() } }
			func TestSlow(t *testing.T) { if flag.Lookup("test.short").Value.String() == "true" { t.Skip() } }
			func TestSkipped(t *testing.T) { t.Skip() }
			func TestCases(t *testing.T) { t.Run("run", func(*testing.T) {}); t.Run("skipped", func(t *testing.T) { t.Skip() }) }
			func BenchmarkOne(*testing.B) {}`,
		"unit/b/x_test.go": `package x; import "testing"; func TestBroken(t *testing.T) { t.Fail() }`,
		"suite/doc.go":     "package x",
		"suite/x_test.go": "//go:build integration\n\n" + `package x; import ("os"; "os/exec"; "testing"; _ "example.com/m/proctest")
			func TestBinary(t *testing.T) { out, _ := exec.Command(os.Getenv("BROLGA")).CombinedOutput(); t.Log(string(out)) }`,
	} {
		r.write(path, text)
	}
	return r
}

func TestMakeTestRunsTheSelection(t *testing.T) {
	t.Parallel()
	r := newSelection(t)
	r.run(0, "make test PKG=unit/a ARGS=-v", "PASS: TestOne ", "SKIP: TestSlow", "!unit/b")
	r.run(0, "make test PKG=./unit/a RUN='^TestOne$|^TestSlow$'", "PASS: TestOne ", "PASS: TestSlow", "!TestOneMore")
	r.run(0, `make test PKG=unit/... RUN="One/it's"`, "PASS: TestOne/it's", "!other")
	r.run(0, "make test PKG=unit/a RUN=Cases", "PASS: TestCases/run", "SKIP: TestCases/skipped")
	r.run(0, "make test PKG=unit/a RUN='^$' ARGS=\"-bench 'One$|Two' -benchtime 1x\"", "BenchmarkOne")
	r.run(2, "make test PKG='unit/a unit/b'", "FAIL: TestBroken")
}

func TestMakeTestFailsWithoutTests(t *testing.T) {
	t.Parallel()
	r := newSelection(t)
	for _, run := range []string{"Missing", "'TestOne$/missing'", "Skipped", "Cases/skipped"} {
		r.run(2, "make test PKG=unit/... RUN="+run, "no tests were run")
	}
	for _, packages := range []string{"suite", "suite/...", "'unit/a suite'", "missing"} {
		r.run(2, "make test PKG="+packages, "has no tests", "TAGS=integration")
	}
	r.run(2, "make test PKG=unit/a/x_test.go", "is a file")
	for _, parent := range []string{"unit", "./unit/"} {
		r.run(2, "make test PKG="+parent, "use PKG=unit/...")
	}
}

func TestMakeTestRejectsAMistypedSelection(t *testing.T) {
	t.Parallel()
	r := newSelection(t)
	r.run(2, "make test unit/a", "unit/a: not a target", "!Building")
	r.run(2, "make test PKG=unit/a unit/b", "unit/b: not a target", "PKG='dir1 dir2'", "!example.com/m/unit/a")
	for _, name := range []string{"pkg", "run", "tags", "args"} {
		r.run(2, "make test "+name+"=x", name+"=: use uppercase", "!Building")
	}

	// Other targets, and lowercase variables in the environment, are not mistakes.
	r.run(0, "pkg=x make clean build test help PKG=unit/a", "Building", "example.com/m/unit/a", "list the targets")
}

func TestMakeTestMentionsOmittedIntegrationTests(t *testing.T) {
	t.Parallel()
	r := newSelection(t)
	r.write("suite/unit_test.go", `package x; import "testing"; func TestHelper(*testing.T) {}`)
	r.run(0, "make test PKG=suite", "add TAGS=integration")
	r.run(0, "make test PKG=suite TAGS=integration", "!add TAGS=integration")
	r.run(0, "make test PKG=unit/a", "!add TAGS=integration")
}

func TestMakeTestBuildsTheBinaryOnlyForIntegrationTests(t *testing.T) {
	t.Parallel()
	r := newSelection(t)
	r.run(0, "BROLGA=/bin/true make test PKG=unit/a && make test PKG=unit/a TAGS=integration && [ ! -e bin/brolga ]")
	r.run(0, "make build && sed -i s/fresh/changed/ cmd/brolga/main.go")
	r.run(0, "BROLGA=/bin/true make test PKG=suite TAGS=integration RUN=Binary", "changed")
}

func TestMakeTestReusesThePackagesOfTheBuild(t *testing.T) {
	t.Parallel()
	r := newSelection(t)
	// The path makes the package new to the build cache.
	r.write("library/library.go", "package library; const Path = `"+r.dir+"`")
	r.write("cmd/brolga/import.go", `package main; import _ "example.com/m/library"`)
	r.write("unit/a/import_test.go", `package x; import _ "example.com/m/library" // `+r.dir)
	r.run(0, "make build", "example.com/m/library")
	r.run(0, "make test PKG=unit/a ARGS=-x", "-p example.com/m/unit/a ", "!-p example.com/m/library ")
}
