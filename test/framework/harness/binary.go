package harness

import (
	"testing"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Binary returns the result of proctest.Binary, or fails the test.
func Binary(t testing.TB) string {
	t.Helper()
	path, err := proctest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	return path
}
