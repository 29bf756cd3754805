package clitest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// The binary is built once per test process.
var (
	buildOnce sync.Once
	built     string
	buildErr  error
)

// Binary returns the path of the brolga binary: the value of BROLGA (an absolute path) if that
// is set, or else a binary that is built on the first call. Packages that use it must call Main from
// TestMain.
func Binary(t *testing.T) string {
	t.Helper()
	if path := os.Getenv("BROLGA"); path != "" {
		return path
	}
	buildOnce.Do(func() {
		dir, err := os.MkdirTemp("", "brolga-cli-test")
		if err != nil {
			buildErr = err
			return
		}
		built = filepath.Join(dir, "brolga")
		if buildErr = listSources(); buildErr != nil {
			return
		}
		out, err := exec.Command("go", "build", "-buildvcs=false", "-o", built, mainPackage).CombinedOutput()
		if err != nil {
			buildErr = &exec.Error{Name: "go build: " + string(out), Err: err}
		}
	})
	if buildErr != nil {
		t.Fatal(buildErr)
	}
	return built
}

// Main runs a package's tests and then deletes the binary that Binary built.
func Main(m *testing.M) {
	m.Run()
	if built != "" {
		_ = os.RemoveAll(filepath.Dir(built))
	}
}

const mainPackage = "github.com/brolga-io/brolga/cmd/brolga"

// listSources reads the binary's source directories to make them inputs of the test cache. go test tracks only the
// files that the test process opens, not those that a child process compiles.
func listSources() error {
	const ownDirs = "{{if and .Module .Module.Main}}{{.Dir}}{{end}}"
	dirs, err := exec.Command("go", "list", "-buildvcs=false", "-deps", "-f", ownDirs, mainPackage).Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	for dir := range strings.Lines(string(dirs)) {
		if _, err := os.ReadDir(strings.TrimSuffix(dir, "\n")); err != nil {
			return err
		}
	}
	return nil
}
