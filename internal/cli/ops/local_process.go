package ops

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// localProcess describes a brolga or Kafka server process on this host. It is available only on Linux, for processes of
// the same user.
type localProcess struct {
	pid             int
	files, maxFiles int
	memory          int64
	// memoryLimit is the cgroup's memory limit, or the host's total memory if there is no limit.
	memoryLimit int64
	group       bool
}

// listenerProcess finds the process that listens on a TCP port. It returns nil if the process
// is not visible.
func listenerProcess(port int) *localProcess {
	sockets := socketsOf(port, listening)
	if len(sockets) == 0 {
		return nil
	}
	links, _ := filepath.Glob("/proc/[0-9]*/fd/*") // a constant pattern is never malformed
	for _, link := range links {
		if to, err := os.Readlink(link); err == nil && to == "socket:["+sockets[0]+"]" {
			pid, _ := strconv.Atoi(strings.Split(link, "/")[2])
			return describeProcess(pid)
		}
	}
	return nil
}

// Socket states in /proc/net/tcp.
const (
	established = "01"
	listening   = "0A"
)

// socketsOf returns the inodes of the sockets with this local port and state.
func socketsOf(port int, in string) []string {
	const state, inode = 3, 9
	var found []string
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(table)
		for _, line := range strings.Split(string(text), "\n") {
			f := strings.Fields(line)
			if len(f) > inode && f[state] == in && strings.HasSuffix(f[1], fmt.Sprintf(":%04X", port)) {
				found = append(found, f[inode])
			}
		}
	}
	return found
}

func describeProcess(pid int) *localProcess {
	p := &localProcess{pid: pid}
	dir := fmt.Sprintf("/proc/%d/", pid)
	open, _ := os.ReadDir(dir + "fd")
	p.files = len(open)
	p.maxFiles = int(procField(dir+"limits", "Max open files"))
	const kib = 1024
	p.memory = procField(dir+"status", "VmRSS:") * kib
	p.memoryLimit = procField("/proc/meminfo", "MemTotal:") * kib
	group, _ := os.ReadFile(dir + "cgroup")
	_, path, _ := strings.Cut(strings.TrimSpace(string(group)), "0::")
	for _, file := range []string{
		"/sys/fs/cgroup" + path + "/memory.max", "/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes",
	} {
		text, err := os.ReadFile(file)
		if limit, bad := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && bad == nil && limit < p.memoryLimit {
			p.memoryLimit, p.group = limit, true
			break
		}
	}
	return p
}

// serverArguments returns the arguments of a server process of brolga or Kafka. It returns nil
// for other processes.
func serverArguments(pid int) *localArgs {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	words := strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
	begin := slices.IndexFunc(words, func(w string) bool {
		return w == "server" || w == "kafka.Kafka" || strings.HasPrefix(filepath.Base(w), "kafka-server-start")
	})
	if begin < 0 {
		return nil
	}
	a := new(localArgs)
	for rest := words[begin+1:]; len(rest) > 0; rest = rest[1:] {
		value, inline := strings.CutPrefix(rest[0], "--override=")
		switch {
		case inline:
			a.overrides = append(a.overrides, value)
		case rest[0] == "--override" && len(rest) > 1:
			a.overrides = append(a.overrides, rest[1])
			rest = rest[1:]
		case !strings.HasPrefix(rest[0], "-"):
			a.file = rest[0]
		}
	}
	if a.file != "" && !filepath.IsAbs(a.file) {
		dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid)) // on error, the resulting path will not exist
		a.file = filepath.Join(dir, a.file)
	}
	return a
}

// setCommands returns the commands that change a server setting, either by editing its file or by restarting it with
// different arguments.
func (a *localArgs) setCommands(key, value string) []string {
	if a == nil {
		return []string{setInFile("", key, value)}
	}
	overridden := func(o string) bool { return strings.HasPrefix(o, key+"=") }
	if a.file != "" && !slices.ContainsFunc(a.overrides, overridden) {
		return []string{setInFile(a.file, key, value)}
	}
	words := []string{brolgaCommand("server")}
	if a.file != "" {
		words = append(words, a.file)
	}
	for _, o := range append(slices.DeleteFunc(slices.Clone(a.overrides), overridden), key+"="+value) {
		words = append(words, "--override", o)
	}
	return []string{strings.Join(words, " ")}
}

// procField returns the first number after name in a /proc file, or 0.
func procField(file, name string) int64 {
	text, _ := os.ReadFile(file)
	_, rest, _ := strings.Cut(string(text), name)
	if f := strings.Fields(rest); len(f) > 0 {
		n, _ := strconv.ParseInt(f[0], 10, 64)
		return n
	}
	return 0
}

func (p *localProcess) memoryFix() []string {
	if p.group {
		return []string{"# for a container:", fmt.Sprintf("docker update --memory %d --memory-swap -1 <container>", 2*p.memoryLimit)}
	}
	return []string{"# list the processes that use the most memory:", "ps aux --sort -rss | head"}
}

func portOf(address string) int {
	_, port, _ := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	return n
}

// ownAddress reports whether address is an IP address of this host.
func ownAddress(address string) bool {
	ip := net.ParseIP(address)
	if ip == nil || ip.IsLoopback() {
		return ip != nil
	}
	own, _ := net.InterfaceAddrs()
	for _, a := range own {
		if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
			return true
		}
	}
	return false
}

// servedByBroker reports whether a server process of brolga or Kafka on this host listens on the port of an address.
func servedByBroker(address string) bool {
	p := listenerProcess(portOf(address))
	return p != nil && serverArguments(p.pid) != nil
}
