package lint_test

import (
	"os"
	"testing"

	"golang.org/x/tools/go/packages"
)

// TestSourceIsValidOnMacOS checks the types of the files that Linux does not compile. That takes a tenth of the time of a build, which
// make dist does.
func TestSourceIsValidOnMacOS(t *testing.T) {
	if testing.Short() {
		t.Skip("runs in make lint")
	}

	config := &packages.Config{Mode: packages.LoadAllSyntax, Env: append(os.Environ(), "GOOS=darwin", "GOARCH=arm64", "CGO_ENABLED=0")}
	loaded, err := packages.Load(config, "github.com/brolga-io/brolga/cmd/brolga")
	if err != nil {
		t.Fatal(err)
	}
	for p := range packages.Postorder(loaded) {
		for _, err := range p.Errors {
			t.Error(err)
		}
	}
}
