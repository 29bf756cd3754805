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

	"github.com/brolga-io/brolga/internal/node"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/vfs"
)

// TestFaultyClock: the wall clock jumps as requested, but timers do not.
func TestFaultyClock(t *testing.T) {
	var none node.Options
	if end, err := misbehave("", &none); none.Clock != nil || err != nil {
		t.Errorf("without a socket: %v, %v", none.Clock, err)
	} else {
		end()
	}
	socket := filepath.Join(t.TempDir(), "s")
	for range 2 { // the second one finds the socket of the first
		var o node.Options
		end, err := misbehave(socket, &o)
		if err != nil {
			t.Fatal(err)
		}
		clock := o.Clock
		nc, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		answers := bufio.NewScanner(nc)
		for _, order := range []struct {
			line   string
			ok     bool
			offset time.Duration
		}{
			{"clock-offset -24h", true, -24 * time.Hour}, {"clock-offset 87600h", true, 87600 * time.Hour},
			{"clock-offset much", false, 87600 * time.Hour}, {"", false, 87600 * time.Hour}, {"clock-offset 0s", true, 0},
		} {
			before := clock.Now()
			fmt.Fprintln(nc, order.line)
			if !answers.Scan() || (answers.Text() == "ok") != order.ok {
				t.Errorf("%q: %q", order.line, answers.Text())
			}
			wall := time.UnixMilli(shard.WallMs(clock))
			if off := time.Until(wall) - order.offset; off > time.Second || off < -10*time.Second {
				t.Errorf("%q: the wall clock is wrong by %v", order.line, time.Until(wall))
			}
			if d := clock.Now().Sub(before); d < 0 || d > 10*time.Second {
				t.Errorf("%q: a duration of %v", order.line, d)
			}
		}
		end()
		nc.Close()
	}
}

// TestWrongDisk: file operations hang, are slow and fail as requested, and then work again.
func TestWrongDisk(t *testing.T) {
	var d wrongDisk
	fsys := vfs.NewErrorFS(vfs.NewMem(), d.before)
	f, err := fsys.Open("f", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	for _, order := range []string{"", "write hang", "write hang here", "fly hang all", "write much all"} {
		if err := d.spoil(order); err == nil {
			t.Errorf("%q was obeyed", order)
		}
	}
	for order, want := range map[string]error{"sync,write ENOMEM data": syscall.ENOMEM, "write EIO metadata": nil, "all 1ms data": nil} {
		if err := d.spoil(order); err != nil {
			t.Fatal(err)
		}
		var got error
		for range 3 {
			got = errors.Join(got, f.Sync())
		}
		if hit := d.mend(); !errors.Is(got, want) || (hit > 0) != (order != "write EIO metadata") {
			t.Errorf("%q: %v, hit %d", order, got, hit)
		}
	}
	if err := d.spoil("all hang all"); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- f.Sync() }()
	for d.fault.Load().hit.Load() == 0 {
		runtime.Gosched()
	}
	if hit := d.mend(); hit != 1 || <-done != nil {
		t.Errorf("%d operations hung", hit)
	}
}
