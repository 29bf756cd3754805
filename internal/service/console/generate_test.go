package console_test

import (
	"bytes"
	"os"
	"testing"

	"github.com/brolga-io/brolga/internal/service/console"
	"github.com/brolga-io/brolga/internal/service/console/spec"
)

// TestGeneratedFilesAreCurrent verifies that the committed generated files match the route table.
func TestGeneratedFilesAreCurrent(t *testing.T) {
	root, routes := console.Spec()
	openapi, err := spec.OpenAPI(root, routes)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string][]byte{
		"../../../docs/reference/console-openapi.json": openapi,
		"ui/src/api/types.ts":                          spec.TypeScript(root, routes),
	} {
		got, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s is not current: run . scripts/go-env.sh && go generate ./internal/service/console", path)
		}
	}
}
