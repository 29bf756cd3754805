package lint_test

import (
	"go/version"
	"regexp"
	"strings"
	"testing"
)

// TestReleaseIsBuiltWithPatchedGo verifies that the job that publishes a release installs the latest patch release of Go, and
// checks it for vulnerabilities before building anything.
func TestReleaseIsBuiltWithPatchedGo(t *testing.T) {
	const oldestPatched = "go1.27.5"
	_, job, _ := strings.Cut(readTracked(t, ".github/workflows/release.yml"), "\n  publish:\n")
	steps, _, found := strings.Cut(job, "- run: scripts/goreleaser.sh release")
	if !found {
		t.Fatal("the publish job does not run GoReleaser")
	}
	setup, _, found := strings.Cut(steps, "- run: make vulncheck")
	if !found {
		t.Error("the publish job does not run make vulncheck before the release")
	}
	for _, bypass := range []string{"continue-on-error", " if: "} {
		if strings.Contains(job, bypass) {
			t.Errorf("with %q in the publish job, a failure of make vulncheck may not prevent the release", bypass)
		}
	}
	m := regexp.MustCompile(`go-version: ">=([\d.]+) .*\n +check-latest: true`).FindStringSubmatch(setup)
	if m == nil || version.Compare("go"+m[1], oldestPatched) < 0 {
		t.Errorf("the job must first install the latest patch release, and at least %s", oldestPatched)
	}
	for _, m := range regexp.MustCompile(`dockerfile: ([\w.]+)`).FindAllStringSubmatch(readTracked(t, ".goreleaser.yaml"), -1) {
		if strings.Contains(readTracked(t, m[1]), "go build") {
			t.Errorf("%s compiles the published image with another toolchain", m[1])
		}
	}
}

// TestPublishingActionsArePinned verifies that nobody can run code with the release's permissions by moving an action's tag.
func TestPublishingActionsArePinned(t *testing.T) {
	_, job, found := strings.Cut(readTracked(t, ".github/workflows/release.yml"), "\n  publish:\n")
	if !found {
		t.Fatal("the release workflow has no publish job")
	}
	pinned := regexp.MustCompile(`@[0-9a-f]{40} # v[\d.]+$`)
	for _, action := range regexp.MustCompile(`uses: .+`).FindAllString(job, -1) {
		if !pinned.MatchString(action) {
			t.Errorf("%s: write ACTION@COMMIT # VERSION", action)
		}
	}
}
