package server

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunStop runs kafka-server-stop. It sends SIGTERM, or the signal named by the SIGNAL variable, to all server
// processes of this executable that the user may signal. --process-role and --node-id select servers by their
// configuration.
func RunStop(env *process.Env, args []string) int {
	want, problem := parseStopArgs(args)
	if problem != "" {
		env.Errln(problem)
		return 1
	}

	self, err := os.Readlink("/proc/self/exe")
	if err != nil {
		env.Errln("Failed to locate the brolga executable: " + err.Error())
		return 1
	}

	stopped := 0
	for _, p := range serverProcesses("/proc", self, os.Getpid()) {
		if !want.matches(p) {
			continue
		}
		if syscall.Kill(p.pid, want.signal) == nil {
			stopped++
		}
	}

	if stopped == 0 {
		env.Outln("No kafka server to stop")
		return 1
	}
	return 0
}

// stopArgs selects servers and the signal to send.
type stopArgs struct {
	signal     syscall.Signal
	role, node string // empty if any will do
}

// parseStopArgs parses the arguments of kafka-server-stop. The second result is an error message, or "".
func parseStopArgs(args []string) (stopArgs, string) {
	want := stopArgs{signal: syscall.SIGTERM}
	switch name := strings.TrimPrefix(os.Getenv("SIGNAL"), "SIG"); name {
	case "", "TERM":
	case "KILL":
		want.signal = syscall.SIGKILL
	case "INT":
		want.signal = syscall.SIGINT
	default:
		return want, "Unknown signal " + name
	}

	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		switch name {
		case "--process-role":
			want.role = value
		case "--node-id":
			want.node = value
		default:
			return want, "Unknown option " + arg
		}
	}
	return want, ""
}

// serverProcess is a running server and its arguments.
type serverProcess struct {
	pid  int
	args []string
	dir  string // working directory
}

// serverProcesses scans a /proc directory for server processes of the executable. The tools share that executable, so
// servers are identified by their arguments.
func serverProcesses(proc, executable string, ownPID int) []serverProcess {
	entries, err := os.ReadDir(proc)
	if err != nil {
		return nil
	}

	var found []serverProcess
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == ownPID {
			continue
		}

		exe, err := os.Readlink(filepath.Join(proc, entry.Name(), "exe"))
		// Linux appends this suffix if the binary was replaced after the process started.
		if err != nil || strings.TrimSuffix(exe, " (deleted)") != executable {
			continue
		}

		raw, err := os.ReadFile(filepath.Join(proc, entry.Name(), "cmdline"))
		if err != nil {
			continue
		}
		words := strings.Split(string(bytes.TrimRight(raw, "\x00")), "\x00")
		if args, ok := serverArgs(words); ok {
			// If the link is unreadable, dir is empty, and relative paths are resolved against our own directory.
			dir, _ := os.Readlink(filepath.Join(proc, entry.Name(), "cwd"))
			found = append(found, serverProcess{pid, args, dir})
		}
	}
	return found
}

// serverArgs returns the server's arguments if a command line runs the server.
func serverArgs(words []string) ([]string, bool) {
	if len(words) == 0 {
		return nil, false
	}
	name := strings.TrimSuffix(filepath.Base(words[0]), ".sh")
	if name == "kafka-server-start" {
		return words[1:], true
	}

	if strings.HasPrefix(name, "kafka-") || len(words) < 2 {
		return nil, false
	}
	switch strings.TrimSuffix(words[1], ".sh") {
	case "server", "server-start", "kafka-server-start":
		return words[2:], true
	}
	return nil, false
}

// matches reports whether a server has the wanted role and node ID. It reads them from the properties files and the overrides on the
// server's command line. The role is compared with the whole value of process.roles.
func (w stopArgs) matches(server serverProcess) bool {
	if w.role == "" && w.node == "" {
		return true
	}

	props := connection.Props{}
	for i, arg := range server.args {
		switch {
		case arg == "--override" && i+1 < len(server.args):
			props.Merge(joptsimple.ParseKeyValues(server.args[i+1 : i+2]))
		case strings.HasSuffix(arg, ".properties"):
			if !filepath.IsAbs(arg) {
				arg = filepath.Join(server.dir, arg)
			}
			if file, err := connection.ReadProps(arg); err == nil {
				props = file.Merge(props) // the overrides so far take precedence over the file
			}
		}
	}

	node := props["node.id"]
	if node == "" {
		node = props["broker.id"]
	}
	roleMatches := w.role == "" || strings.ReplaceAll(props["process.roles"], " ", "") == w.role
	nodeMatches := w.node == "" || node == w.node
	return roleMatches && nodeMatches
}
