package cluster

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
)

// Limits are the resource limits of a node's process. 0 means no limit.
type Limits struct {
	Files      int // maximum open file descriptors
	MemoryMiB  int // data segment limit, including the heap; GOMEMLIMIT is set to two thirds of it
	Processors int
}

func (l Limits) String() string {
	return fmt.Sprintf("%d file descriptors, %d MiB and %d CPUs", l.Files, l.MemoryMiB, l.Processors)
}

// Limit sets the limits for the next start.
func (n *Node) Limit(l Limits) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.limits = l
}

// command prepends the limits to a command line.
func (l Limits) command(args []string) []string {
	if l == (Limits{}) {
		return args
	}
	limits := []string{"prlimit"}
	if l.Files > 0 {
		limits = append(limits, fmt.Sprint("--nofile=", l.Files))
	}
	if l.MemoryMiB > 0 {
		limits = append(limits, fmt.Sprint("--data=", l.MemoryMiB<<20))
	}
	return append(limits, args...)
}

func (l Limits) env() []string {
	var env []string
	if l.MemoryMiB > 0 {
		env = append(env, fmt.Sprintf("GOMEMLIMIT=%dMiB", l.MemoryMiB*2/3))
	}
	if l.Processors > 0 {
		env = append(env, fmt.Sprint("GOMAXPROCS=", l.Processors))
	}
	return env
}

var openFiles = regexp.MustCompile(`Max open files +([0-9]+)`)

// Limited reports whether the process is running with these limits.
func (n *Node) Limited(l Limits) (bool, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", n.Pid()))
	if err != nil {
		return false, err
	}
	m := openFiles.FindSubmatch(text)
	if m == nil {
		return false, nil
	}
	files, err := strconv.Atoi(string(m[1]))
	return files == l.Files, err
}
