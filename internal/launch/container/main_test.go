package container

import (
	"fmt"
	"os"
	"testing"
)

// TestMain gives the tests a temporary directory of their own. Run writes files with fixed names
// there, which would collide with those of another user or another run.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "container")
	if err == nil {
		err = os.Setenv("TMPDIR", dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := m.Run()
	os.RemoveAll(dir)
	os.Exit(code)
}
