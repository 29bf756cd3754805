package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Root returns the root of the repository, which is the nearest parent directory with a
// go.mod.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			t.Fatal("no go.mod found in any parent directory")
		}
		dir = filepath.Dir(dir)
	}
}

// FailMissing fails a test because a program that it needs is not installed.
func FailMissing(t testing.TB, what string) {
	t.Helper()
	t.Fatalf("%s is not installed; run make deps", what)
}

// Full reports whether slow tests and full matrices are enabled by BROLGA_TEST_FULL=1, as in make release-check.
func Full() bool { return os.Getenv("BROLGA_TEST_FULL") == "1" }

// FullOnly skips a test that is too slow for CI, unless Full is true.
func FullOnly(t testing.TB) {
	t.Helper()
	if !Full() {
		t.Skip("runs in make release-check (BROLGA_TEST_FULL=1)")
	}
}

// command returns the path of a program.
func command(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		FailMissing(t, name)
	}
	return path
}

// file returns the path of a file or directory in test/e2e/compat that scripts/deps.sh creates.
func file(t testing.TB, path, what string) string {
	t.Helper()
	full := filepath.Join(Root(t), "test", "e2e", "compat", path)
	if _, err := os.Stat(full); err != nil {
		FailMissing(t, what)
	}
	return full
}

// classPath returns the directory with the jars of a Maven profile. Profiles have different
// names in test/e2e/compat and test/e2e/apps.
func classPath(t testing.TB, profile string) string {
	t.Helper()
	apps := filepath.Join(Root(t), "test", "e2e", "apps", "java", "target", profile)
	if _, err := os.Stat(apps); err == nil {
		return apps
	}
	return file(t, "java/target/"+profile, "the class path "+profile)
}

// Kafka reports whether the tests run against Apache Kafka instead of brolga.
func Kafka() bool { return os.Getenv("COMPAT_TARGET") == "kafka" }
