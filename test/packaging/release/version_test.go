package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// shell runs a script in a directory and returns its output.
func shell(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "BROLGA_VERSION=", "BROLGA_COMMIT=")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// TestVersionScript runs scripts/version.sh in each kind of source tree.
func TestVersionScript(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs Git")
	}
	dir := t.TempDir()
	shell(t, harness.Root(t), "tar -c .gitattributes scripts/version.sh internal/base/version/build.go | tar -x -C "+dir)
	head := shell(t, dir, "git init -q -b main; git add .; git -c user.name=a -c user.email=a@example.com commit -qm a; git rev-parse HEAD")
	for _, step := range []struct{ name, prepare, version, commit string }{
		{"a checkout without tags", ":", version.Source, head},
		{"an unrelated tag", "git tag v2-experiment", version.Source, head},
		{"an archive inside another checkout", "git archive --prefix a/ HEAD | tar -x; cd a", version.Source, ""},
		{"a release tag", "git tag v1.2.3-rc.1", "1.2.3-rc.1", head},
		{"uncommitted changes", "echo >>.gitattributes", "1.2.3-rc.1", head + "-dirty"},
		{"overrides", "export BROLGA_VERSION=v4.5.6 BROLGA_COMMIT=abc", "4.5.6", "abc"},
		{"an image's build context", "cp -R .git b.git; rm -r .git/objects", version.Source, head},
		{"packed references", "git --git-dir b.git pack-refs --all; rm -r .git/refs; cp b.git/packed-refs .git", version.Source, head},
		{"a detached head", "echo " + head + " >.git/HEAD", version.Source, head},
	} {
		got := shell(t, dir, step.prepare+`; echo "$(scripts/version.sh version)/$(scripts/version.sh commit)"`)
		if want := step.version + "/" + step.commit; got != want {
			t.Errorf("%s: got %s, want %s", step.name, got, want)
		}
	}
	// A source tree that is itself an archive has no placeholder left.
	if text := shell(t, filepath.Join(dir, "internal", "base", "version"), "cat build.go"); strings.Contains(text, "$Format") {
		shell(t, dir, `grep 'archiveCommit = "`+head+`"' a/internal/base/version/build.go`)
	}
}

func TestChartPinsTheVersionOfTheSource(t *testing.T) {
	if got := shell(t, harness.Root(t), "sed -n 's/^appVersion: //p' deploy/helm/brolga/Chart.yaml"); got != version.Source {
		t.Errorf("the chart's appVersion is %q, want %s", got, version.Source)
	}
}
