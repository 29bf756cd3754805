package clitest

import (
	"strconv"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// ClosedPort returns a loopback port on which nothing listens. It is reserved until the test ends.
func ClosedPort(t *testing.T) string {
	t.Helper()
	var ports proctest.Ports
	t.Cleanup(ports.Release)
	port, err := ports.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	return strconv.Itoa(port)
}

// AwaitPort waits until a server that is ready listens at addr.
func AwaitPort(t *testing.T, addr string) {
	t.Helper()
	waittest.Eventually(t, func() error { return proctest.Connect(addr) })
}
