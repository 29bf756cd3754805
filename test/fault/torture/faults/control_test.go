package faults

import (
	"bufio"
	"fmt"
	"net"
	"path/filepath"
	"testing"
	"time"
)

// TestCommands verifies that each command and response is a single line, and that any response other than "ok" is an
// error.
func TestCommands(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	commands := make(chan string, 3)
	go func() {
		for _, response := range []string{"ok", "unknown command", "ok 17"} {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			line, _ := bufio.NewReader(nc).ReadString('\n')
			commands <- line
			fmt.Fprintln(nc, response)
			nc.Close()
		}
	}()
	c := Control{socket}
	if err := c.SetClock(-26 * time.Hour); err != nil {
		t.Error(err)
	}
	if err := c.SetClock(0); err == nil || err.Error() != "unknown command" {
		t.Errorf("got error %v, want the error in the response", err)
	}
	if first, second := <-commands, <-commands; first != "clock-offset -26h0m0s\n" || second != "clock-offset 0s\n" {
		t.Errorf("got commands %q and %q", first, second)
	}
	if hit, err := c.ClearDiskFault(); err != nil || hit != 17 {
		t.Errorf("ClearDiskFault() = %d, %v; want 17", hit, err)
	} else if got, want := <-commands, "disk-right\n"; got != want {
		t.Errorf("got the command %q, want %q", got, want)
	}
	if err := (Control{socket + "x"}).SetClock(0); err == nil {
		t.Error("got no error without a listening process")
	}
}
