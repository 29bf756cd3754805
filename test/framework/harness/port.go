package harness

import (
	"testing"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// FreePort returns a free TCP port on 127.0.0.1. The port is reserved until the test ends, even against tests in other
// processes.
func FreePort(t testing.TB) int {
	t.Helper()
	return FreePorts(t, 1)
}

// FreePorts is like FreePort for n consecutive ports. It returns the first one.
func FreePorts(t testing.TB, n int) int {
	t.Helper()
	var ports proctest.Ports
	t.Cleanup(ports.Release)
	port, err := ports.Reserve(n)
	if err != nil {
		t.Fatal(err)
	}
	return port
}
