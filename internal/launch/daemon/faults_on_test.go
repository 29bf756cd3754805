//go:build faults

package daemon

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/node"
)

// TestFaultyClock verifies that the wall clock jumps as requested while timers are unaffected.
func TestFaultyClock(t *testing.T) {
	var none node.Options
	if end, err := enableFaults("", &none); none.Clock != nil || err != nil {
		t.Errorf("without a socket: %v, %v", none.Clock, err)
	} else {
		end()
	}
	socket := filepath.Join(t.TempDir(), "s")
	for range 2 { // the second run finds the socket of the first
		var o node.Options
		end, err := enableFaults(socket, &o)
		if err != nil {
			t.Fatal(err)
		}
		clock := o.Clock
		nc, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		responses := bufio.NewScanner(nc)
		for _, command := range []struct {
			line   string
			ok     bool
			offset time.Duration
		}{
			{"clock-offset -24h", true, -24 * time.Hour}, {"clock-offset 87600h", true, 87600 * time.Hour},
			{"clock-offset much", false, 87600 * time.Hour}, {"", false, 87600 * time.Hour}, {"clock-offset 0s", true, 0},
		} {
			before := clock.Now()
			fmt.Fprintln(nc, command.line)
			if !responses.Scan() || (responses.Text() == "ok") != command.ok {
				t.Errorf("%q: %q", command.line, responses.Text())
			}
			wall := time.UnixMilli(sched.WallMs(clock))
			if off := time.Until(wall) - command.offset; off > time.Second || off < -10*time.Second {
				t.Errorf("%q: the wall clock is wrong by %v", command.line, time.Until(wall))
			}
			if d := clock.Now().Sub(before); d < 0 || d > 10*time.Second {
				t.Errorf("%q: a duration of %v", command.line, d)
			}
		}
		end()
		nc.Close()
	}
}

// TestFaultyDisk verifies that file operations hang, slow down and fail on command, and then recover.
func TestFaultyDisk(t *testing.T) {
	var d faultyDisk
	fsys := vfstest.NewErrorFS(vfstest.NewMem(), d.before)
	f, err := fsys.Open("f", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"", "write hang", "write hang here", "fly hang all", "write much all"} {
		if err := d.inject(command); err == nil {
			t.Errorf("%q was obeyed", command)
		}
	}
	for command, want := range map[string]error{"sync,write ENOMEM data": syscall.ENOMEM, "write EIO metadata": nil, "all 1ms data": nil} {
		if err := d.inject(command); err != nil {
			t.Fatal(err)
		}
		var got error
		for range 3 {
			got = errors.Join(got, f.Sync())
		}
		if hit := d.clear(); !errors.Is(got, want) || (hit > 0) != (command != "write EIO metadata") {
			t.Errorf("%q: %v, hit %d", command, got, hit)
		}
	}
	if err := d.inject("all hang all"); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- f.Sync() }()
	for d.fault.Load().hit.Load() == 0 {
		runtime.Gosched()
	}
	if hit := d.clear(); hit != 1 || <-done != nil {
		t.Errorf("%d operations hung", hit)
	}
}
