package cluster

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// testNode returns a node whose binary only sleeps.
func testNode(t *testing.T) *Node {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("requires /proc")
	}
	program := filepath.Join(t.TempDir(), "waits")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nexec sleep 60\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	n := &Node{ID: 1, c: &Cluster{}, binary: program, Home: t.TempDir()}
	n.Data = filepath.Join(n.Home, "data")
	n.c.Nodes = []*Node{n}
	t.Cleanup(n.c.Close)
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	return n
}

// TestWhileSuspended verifies that the process is suspended while the function runs and resumed afterwards, and that an exit
// that was allowed before is still allowed.
func TestWhileSuspended(t *testing.T) {
	for name, watched := range map[string]bool{"watched": true, "not watched": false} {
		t.Run(name, func(t *testing.T) {
			n := testNode(t)
			n.watch(watched)
			if err := n.WhileSuspended(func() error {
				if !n.Paused() || !threadsStopped(n.Pid()) {
					t.Error("process is not suspended")
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			if n.Paused() {
				t.Error("process is still suspended")
			}
			p, err := os.FindProcess(n.Pid())
			if err != nil {
				t.Fatal(err)
			}
			if err := p.Kill(); err != nil {
				t.Fatalf("killing the process: %v", err)
			}
			if !n.AwaitExit(waittest.Timeout) {
				t.Fatal("process did not exit")
			}
			n.c.running.Wait()
			if got := len(n.UnexpectedExits()) > 0; got != watched {
				t.Errorf("exit reported as unexpected: %v", got)
			}
		})
	}
	n := testNode(t)
	n.Kill()
	if n.WhileSuspended(func() error { return nil }) == nil {
		t.Error("suspending a stopped node succeeded, want an error")
	}
}
