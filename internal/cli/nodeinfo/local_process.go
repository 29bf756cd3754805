package nodeinfo

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
)

// LocalProcess describes a brolga or Kafka server process on this host. It is available only on Linux, for processes of
// the same user.
type LocalProcess struct {
	PID             int
	Files, MaxFiles int
	Memory          int64
	// MemoryLimit is the cgroup's memory limit, or the host's total memory if there is no limit.
	MemoryLimit int64
	InCgroup    bool
}

// ListenerProcess finds the process that listens on a TCP port. It returns nil if the process
// is not visible.
func ListenerProcess(port int) *LocalProcess {
	sockets := SocketsOf(port, listening)
	if len(sockets) == 0 {
		return nil
	}

	links, _ := filepath.Glob("/proc/[0-9]*/fd/*") // a constant pattern is never malformed
	// The process is the one that has a file descriptor for the socket's inode.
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
	Established = "01"
	listening   = "0A"
)

// SocketsOf returns the inodes of the sockets with this local port and state.
func SocketsOf(port int, wantedState string) []string {
	const state, inode = 3, 9 // columns of the tables
	var found []string
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(table)
		for _, line := range strings.Split(string(text), "\n") {
			fields := strings.Fields(line)
			if len(fields) > inode && fields[state] == wantedState && strings.HasSuffix(fields[1], fmt.Sprintf(":%04X", port)) {
				found = append(found, fields[inode])
			}
		}
	}
	return found
}

// describeProcess reads a process's use of files and memory, and its limits. What cannot be read is left at zero.
func describeProcess(pid int) *LocalProcess {
	proc := &LocalProcess{PID: pid}
	dir := fmt.Sprintf("/proc/%d/", pid)
	open, _ := os.ReadDir(dir + "fd")
	proc.Files = len(open)
	proc.MaxFiles = int(ProcField(dir+"limits", "Max open files"))

	const kib = 1024
	proc.Memory = ProcField(dir+"status", "VmRSS:") * kib
	proc.MemoryLimit = ProcField("/proc/meminfo", "MemTotal:") * kib

	// The files are those of the process's own cgroup (v2), of the root cgroup (v2), and of cgroup v1. Without a limit, v2 has "max",
	// which does not parse.
	group, _ := os.ReadFile(dir + "cgroup")
	_, path, _ := strings.Cut(strings.TrimSpace(string(group)), "0::")
	for _, file := range []string{
		"/sys/fs/cgroup" + path + "/memory.max", "/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes",
	} {
		text, err := os.ReadFile(file)
		limit, parseErr := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err == nil && parseErr == nil && limit < proc.MemoryLimit {
			proc.MemoryLimit, proc.InCgroup = limit, true
			break
		}
	}
	return proc
}

// serverArguments returns the arguments of a server process of brolga or Kafka. It returns nil
// for other processes.
func serverArguments(pid int) *LocalArgs {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	words := strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
	begin := slices.IndexFunc(words, func(w string) bool {
		return w == "server" || w == "kafka.Kafka" || strings.HasPrefix(filepath.Base(w), "kafka-server-start")
	})
	if begin < 0 {
		return nil
	}

	args := new(LocalArgs)
	for rest := words[begin+1:]; len(rest) > 0; rest = rest[1:] {
		value, inline := strings.CutPrefix(rest[0], "--override=")
		switch {
		case inline:
			args.Overrides = append(args.Overrides, value)
		case rest[0] == "--override" && len(rest) > 1:
			args.Overrides = append(args.Overrides, rest[1])
			rest = rest[1:]
		case slices.Contains([]string{"--apply", "--topic", "--nodes", "--max-replication-factor"}, rest[0]) && len(rest) > 1:
			rest = rest[1:] // the flag's value is not the file
		case !strings.HasPrefix(rest[0], "-"):
			args.File = rest[0]
		}
	}

	if args.File != "" && !filepath.IsAbs(args.File) {
		dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid)) // on error, the resulting path will not exist
		args.File = filepath.Join(dir, args.File)
	}
	return args
}

// SetCommands returns the commands that change a server setting, either by editing its file or by restarting it with
// different arguments. a is nil if the server's arguments are unknown.
func (a *LocalArgs) SetCommands(key, value string) []string {
	if a == nil {
		return []string{SetInFile("", key, value)}
	}

	overridden := func(o string) bool { return strings.HasPrefix(o, key+"=") }
	if a.File != "" && !slices.ContainsFunc(a.Overrides, overridden) {
		return []string{SetInFile(a.File, key, value)}
	}

	words := []string{adminclient.BrolgaCommand("server")}
	if a.File != "" {
		words = append(words, wording.ShellQuote(a.File))
	}
	for _, o := range append(slices.DeleteFunc(slices.Clone(a.Overrides), overridden), key+"="+value) {
		words = append(words, "--override", wording.ShellQuote(o))
	}
	return []string{strings.Join(words, " ")}
}

// ProcField returns the first number after name in a /proc file, or 0.
func ProcField(file, name string) int64 {
	text, _ := os.ReadFile(file)
	_, rest, _ := strings.Cut(string(text), name)
	if f := strings.Fields(rest); len(f) > 0 {
		n, _ := strconv.ParseInt(f[0], 10, 64)
		return n
	}
	return 0
}

// PortOf returns the port of a host:port, or 0.
func PortOf(address string) int {
	_, port, _ := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	return n
}

// ownAddress reports whether address is an IP address of this host.
func ownAddress(address string) bool {
	ip := net.ParseIP(address)
	if ip == nil {
		return false
	}
	if ip.IsLoopback() {
		return true
	}

	own, _ := net.InterfaceAddrs()
	for _, a := range own {
		if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
			return true
		}
	}
	return false
}

// ServedByBroker reports whether a server process of brolga or Kafka on this host listens on the port of an address.
func ServedByBroker(address string) bool {
	p := ListenerProcess(PortOf(address))
	return p != nil && (serverArguments(p.PID) != nil || runsThisExecutable(p.PID))
}

// runsThisExecutable reports whether another process runs brolga. In a container, a broker has the name of one of many entry points.
func runsThisExecutable(pid int) bool {
	own, ownErr := os.Stat("/proc/self/exe")
	other, err := os.Stat(fmt.Sprintf("/proc/%d/exe", pid))
	return pid != os.Getpid() && ownErr == nil && err == nil && os.SameFile(own, other)
}

// SetInFile returns the command that sets a key in a properties file by appending a line,
// since the last value of a key wins.
func SetInFile(file, key, value string) string {
	if file == "" {
		file = "server.properties"
	}
	return "printf " + wording.ShellQuote(`\n`+key+"="+strings.ReplaceAll(value, "%", "%%")+`\n`) + " >> " + wording.ShellQuote(file)
}
