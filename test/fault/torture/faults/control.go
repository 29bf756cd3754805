package faults

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"
)

// Variable is the environment variable that holds the path of the control socket.
const Variable = "BROLGA_FAULTS"

// MaxSocket is the maximum length of the socket path, in bytes.
const MaxSocket = 107

// commandTimeout is the timeout for a command. A suspended process does not respond.
const commandTimeout = 5 * time.Second

// Control sends commands to a broker process through its control socket.
type Control struct{ Socket string }

// SetClock sets the offset of the process's wall clock. An offset of 0 restores the real time.
func (c Control) SetClock(offset time.Duration) error {
	_, err := c.send(fmt.Sprintf("clock-offset %v", offset))
	return err
}

// Disk describes a fault injected into file operations.
type Disk struct {
	// Operations is "all" or a comma-separated list of "read", "write", "sync", "open" and "dir".
	Operations string
	// How is "hang", a delay to add to each operation, or the name of an error.
	How string
	// Part selects the affected files: "data", "metadata" or "all".
	Part string
}

func (d Disk) String() string { return fmt.Sprintf("%s %s %s", d.Operations, d.How, d.Part) }

// SetDiskFault injects the fault until ClearDiskFault is called.
func (c Control) SetDiskFault(d Disk) error {
	_, err := c.send("disk " + d.String())
	return err
}

// ClearDiskFault clears the fault and returns the number of operations that it affected.
func (c Control) ClearDiskFault() (hit int, err error) {
	response, err := c.send("disk-right")
	if err == nil {
		_, err = fmt.Sscan(response, &hit)
	}
	return hit, err
}

// send sends a line and returns the rest of the response after "ok".
func (c Control) send(line string) (string, error) {
	nc, err := net.DialTimeout("unix", c.Socket, commandTimeout)
	if err != nil {
		return "", err
	}
	defer nc.Close()
	if err := nc.SetDeadline(time.Now().Add(commandTimeout)); err != nil {
		return "", err
	}
	if _, err := fmt.Fprintln(nc, line); err != nil {
		return "", err
	}
	response, err := bufio.NewReader(nc).ReadString('\n')
	if err != nil {
		return "", err
	}
	rest, ok := strings.CutPrefix(strings.TrimSpace(response), "ok")
	if !ok {
		return "", errors.New(strings.TrimSpace(response))
	}
	return strings.TrimSpace(rest), nil
}
