//go:build integration

package docker

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestKubernetesManifest verifies that each object in the manifest matches the schema of its kind and has no unknown
// properties.
func TestKubernetesManifest(t *testing.T) {
	const validate = "test/compat/python/venv/bin/kubernetes-validate"
	needFile(t, validate)
	const manifest = "deploy/kubernetes/brolga.yaml"
	r := run(t, "", validate, "--strict", manifest)
	if output := r.stdout + r.stderr; r.code != 0 || strings.Count(output, " passed for resource ") != 3 {
		t.Errorf("ended with %d: %s", r.code, output)
	}
	text, err := os.ReadFile(manifest)
	if err != nil {
		t.Fatal(err)
	}
	wrong := filepath.Join(t.TempDir(), "wrong.yaml")
	if err := os.WriteFile(wrong, []byte(strings.Replace(string(text), "replicas: 3", "replicaz: 3", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := run(t, "", validate, "--strict", wrong); r.code == 0 {
		t.Error("a manifest with a misspelled key passed validation")
	}
}
