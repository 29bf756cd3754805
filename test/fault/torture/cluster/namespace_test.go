//go:build integration

package cluster

import (
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

// childEnvVar is set when the test binary is re-executed in new namespaces.
const childEnvVar = "BROLGA_TORTURE_TEST"

// TestNamespaces creates namespaces and runs the tests that need them.
func TestNamespaces(t *testing.T) {
	if err := Isolation(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skip("cannot create namespaces: ", err)
	}
	if os.Getenv(childEnvVar) != "" {
		t.Skip("inside already")
	}
	code, err := Enter(t.Context(), []string{"-test.run", "^TestDropPackets$", "-test.v"}, childEnvVar+"=1")
	if err != nil || code != 0 {
		t.Errorf("code %d, %v", code, err)
	}
}

// TestDropPackets verifies that Drop blocks and counts packets, and that Reconnect restores delivery.
func TestDropPackets(t *testing.T) {
	if os.Getenv(childEnvVar) == "" {
		t.Skip("TestNamespaces runs it in a world of its own")
	}
	if err := SetUpNamespace(); err != nil {
		t.Fatal(err)
	}
	if err := createNetwork(2); err != nil {
		t.Fatal(err)
	}
	c := &Cluster{Nodes: []*Node{{ID: 1}, {ID: 2}}}
	c.Isolated = true
	dial := func() error {
		conn, err := net.DialTimeout("tcp", address(1)+":9", time.Second)
		if err == nil {
			conn.Close()
		}
		return err
	}
	if err := dial(); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("before: %v", err)
	}
	if err := c.Drop(Client, 1, 100); err != nil {
		t.Fatal(err)
	}
	if err := dial(); !os.IsTimeout(err) {
		t.Errorf("dropped: %v", err)
	}
	if packets, err := c.Reconnect(); packets == 0 || err != nil {
		t.Errorf("%d packets were dropped, %v", packets, err)
	}
	if err := dial(); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("after: %v", err)
	}
	if err := c.Throttle(1, 64); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Unthrottle(1); err != nil {
		t.Error(err)
	}
}
