package container

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"

	"github.com/brolga-io/brolga/internal/base/stopsignal"
)

// Host provides a container with its process environment and the programs that it runs.
type Host struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Environ        []string // name=value
	Setenv         func(name, value string) error
	// Server is `brolga server`; it returns the exit code.
	Server  func(args []string, s Options, stdout, stderr io.Writer) int
	Service ServiceFunc
	// Tool runs the kafka-* tool that the first argument names.
	Tool func(stdout, stderr io.Writer, args ...string) int
}

// ServiceFunc runs the standalone service of a command, such as "console" for `brolga console`, and returns the exit code. signals may be
// nil, or contain a signal that arrived earlier.
type ServiceFunc func(command string, args []string, signals chan os.Signal, stdout, stderr io.Writer) int

// Options holds the options that a container passes to its server.
type Options struct {
	// Listen opens a listener. If it is nil, the server uses its default.
	Listen func(address string) (net.Listener, error)
	// Started is called when the server is ready for clients.
	Started func()
	// Signals buffers the signals received since the container started.
	Signals chan os.Signal
	// Levels maps loggers to their levels: TRACE, DEBUG, INFO, WARN, ERROR or FATAL. "root" sets the default.
	Levels map[string]string
	// SecretUsers are the users whose passwords the pod sets from a Kubernetes Secret at every start.
	SecretUsers []string
}

// Run is `brolga container`; it returns the exit code.
func Run(args []string, host Host) int {
	command := ""
	if len(args) > 0 {
		command, args = args[0], args[1:]
	}

	create := newContainer
	step := (*container).run
	switch command {
	case "run": // uses the defaults above
	case "zookeeper-server-start":
		create = newEnsembleMember
	case "configure":
		step = (*container).configure
	case "ensure":
		step = (*container).prepare
	case "launch":
		step = (*container).launch
	case "cub", "dub", "ub":
		return prerequisite(host, command, args)
	case "nc":
		return netcat(host, args)
	default:
		fmt.Fprintln(host.Stderr, "Unknown command", command)
		return 1
	}

	// The kernel discards signals that PID 1 does not handle, so install the handlers first.
	signals := make(chan os.Signal, 2)
	stopsignal.Notify(signals)
	defer signal.Stop(signals)

	c, err := create(args, host, signals)
	if err == nil {
		err = step(c)
	}
	if err != nil {
		fmt.Fprintln(host.Stderr, err)
		return 1
	}
	return c.exitCode
}
