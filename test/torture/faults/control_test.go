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
	orders := make(chan string, 3)
	go func() {
		for _, response := range []string{"ok", "no order", "ok 17"} {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			line, _ := bufio.NewReader(nc).ReadString('\n')
			orders <- line
			fmt.Fprintln(nc, response)
			nc.Close()
		}
	}()
	c := Control{socket}
	if err := c.SetClock(-26 * time.Hour); err != nil {
		t.Error(err)
	}
	if err := c.SetClock(0); err == nil || err.Error() != "no order" {
		t.Errorf("refused with %v", err)
	}
	if first, second := <-orders, <-orders; first != "clock-offset -26h0m0s\n" || second != "clock-offset 0s\n" {
		t.Errorf("ordered %q and %q", first, second)
	}
	if hit, err := c.ClearDiskFault(); hit != 17 || err != nil || <-orders != "disk-right\n" {
		t.Errorf("mended %d, %v", hit, err)
	}
	if err := (Control{socket + "x"}).SetClock(0); err == nil {
		t.Error("set the clock of nobody")
	}
}
