package process

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Version is the Kafka version whose tools and protocol this binary follows. --version prints
// it.
const Version = version.Kafka

// Env is the process environment of a tool. Tests replace parts of it.
type Env struct {
	Stdin  io.Reader
	Stdout io.Writer
	Stderr io.Writer
	// Console is true if both stdin and stdout are terminals. Only then do tools print a prompt.
	Console bool
	// StdinIsTerminal is true if the input is typed, wherever the output goes.
	StdinIsTerminal bool
	// StdoutIsTerminal and StderrIsTerminal are false for a pipe or a file, whose contents a script may parse.
	StdoutIsTerminal, StderrIsTerminal bool

	Now func() time.Time
	// Random returns a number in [0, n).
	Random func(n int) int
	// Server runs "brolga server" with these arguments and returns the exit code. It is nil in a
	// binary without the server.
	Server func(args []string, stdout, stderr io.Writer) int
	// ServerConfig returns the validated configuration of "brolga server" with these arguments. It
	// is nil in a binary without the server.
	ServerConfig func(args []string) (*config.Static, error)
	// ForMachine is daemon.ForMachine, and InspectNode is node.Inspect. Both are nil in a binary without the server.
	ForMachine  func(*config.Static) *config.Static
	InspectNode func(*config.Static) (health.Contact, []health.Certificate, error)
	// ContainerConfig returns the server properties derived from the container environment, and the variable that sets
	// each of them. Outside a container, the properties are nil.
	ContainerConfig func() (props config.Properties, variables map[string]string, err error)
	// Getenv returns an environment variable.
	Getenv func(name string) string
	// Interrupts returns a channel for stopsignal.All, and a function that stops listening.
	Interrupts func() (<-chan os.Signal, func())
	// IgnoreSIGPIPE ignores SIGPIPE, so that writing to a closed pipe returns an error instead of terminating the
	// process. It may be nil.
	IgnoreSIGPIPE func()

	stopping      *stopping // nil unless the tool was started by runStoppable
	escapesValues bool      // see WithEscapedValues
}

// SystemEnv returns the environment of the real process.
func SystemEnv() *Env {
	return &Env{
		Stdin:      os.Stdin,
		Stdout:     os.Stdout,
		Stderr:     os.Stderr,
		Console:    isTerminal(os.Stdin) && isTerminal(os.Stdout),
		Now:        time.Now,
		Random:     rand.IntN,
		Getenv:     os.Getenv,
		Interrupts: systemInterrupts,

		StdinIsTerminal:  isTerminal(os.Stdin),
		StdoutIsTerminal: isTerminal(os.Stdout),
		StderrIsTerminal: isTerminal(os.Stderr),
		// Child processes would inherit the effect of signal.Ignore.
		IgnoreSIGPIPE: func() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) },
	}
}

// EnvWithOutput is SystemEnv with other output streams, for a command that another one runs.
func EnvWithOutput(stdout, stderr io.Writer) *Env {
	env := SystemEnv()
	env.Stdout, env.Stderr = stdout, stderr
	env.Console = false
	env.StdoutIsTerminal, env.StderrIsTerminal = false, false
	return env
}

func systemInterrupts() (<-chan os.Signal, func()) {
	ch := make(chan os.Signal, 2)
	signal.Notify(ch, stopsignal.All()...)
	return ch, func() { signal.Stop(ch) }
}

func isTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), getTermios)
	return err == nil
}

// Outf prints formatted text to standard output.
func (e *Env) Outf(format string, args ...any) {
	e.escapeValues(args)
	fmt.Fprintf(e.Stdout, format, args...)
}

// Outln prints each argument as a line to standard output.
func (e *Env) Outln(lines ...string) { e.printLines(e.Stdout, lines...) }

// Errln prints a line to standard error.
func (e *Env) Errln(text string) { e.printLines(e.Stderr, text) }

// Log writes a line in the format of the Java tools' log configuration, which prints WARN and
// above on stderr.
func (e *Env) Log(level, text, logger string) {
	e.Errf("[%s] %s %s (%s)\n", e.Now().Format("2006-01-02 15:04:05,000"), level, text, logger)
}

// LogException is like Log and adds the exception, without its stack trace.
func (e *Env) LogException(level, text, logger string, err error) {
	e.Log(level, text, logger)
	e.Errln(java.ExceptionLine(err))
}

// Errf prints formatted text to standard error.
func (e *Env) Errf(format string, args ...any) {
	e.escapeValues(args)
	fmt.Fprintf(e.Stderr, format, args...)
}

// SlowResponse is how long a command waits for a server before it says so.
const SlowResponse = 6 * time.Second

// WarnIfSlow prints a warning after SlowResponse, unless the timer is stopped first.
func (e *Env) WarnIfSlow(text string) *time.Timer {
	return time.AfterFunc(SlowResponse, func() { e.Errln("Warning: " + text) })
}
