package native

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Connect says what a command connects to, and so which connection flags it has.
type Connect int

const (
	// Offline commands have no connection flags.
	Offline Connect = iota
	// Cluster commands connect to the brokers.
	Cluster
	// ClusterAndRegistry commands connect to the brokers, the schema registry or both.
	ClusterAndRegistry
)

// Effect says what a command does to data, and so which safeguards it has.
type Effect int

const (
	// Reads is for commands without a preview, such as those that change nothing.
	Reads Effect = iota
	// Changes adds --dry-run.
	Changes
	// Destroys adds --dry-run and --yes. The command calls Confirm before its first change.
	Destroys
)

// Spec declares a command.
type Spec struct {
	Use, Short, Long string
	// Example has unindented command lines and comments.
	Example string
	Aliases []string
	// Args validates the positional arguments. If it is nil, there must be none.
	Args cobra.PositionalArgs
	// Complete has the names for each positional argument. The last entry repeats if Use contains "...".
	Complete []Names
	Connect  Connect
	// Local, if not nil, reports whether this invocation is about local files or the local node. If so, only flags select a
	// cluster, and without them Target is empty.
	Local  func(c *Call, args []string) bool
	Effect Effect
	// Stream means that --json prints any number of lines instead of one document.
	Stream bool
	// ReportsOutages turns off the warning that a slow command prints if the cluster has no quorum or object store.
	ReportsOutages bool
	// FailureCode, if not 0, replaces ExitFailure as the exit code for errors.
	FailureCode int
	Run         func(c *Call, args []string) error
}

// Call is one invocation of a command.
type Call struct {
	// Env is the environment for text output, and escapes all values (see process.Env.WithEscapedValues).
	// With --json, its Stdout is standard error.
	Env *process.Env
	// Stdout is standard output, even with --json.
	Stdout            io.Writer
	Cmd               *cobra.Command
	JSON, DryRun, Yes bool
	// Target is the selected cluster.
	Target nodeinfo.ConnectionArgs
	// Defaulted is true if Target is the default address because nothing has selected a cluster.
	Defaulted bool
	// Timeout is the time to wait for a response.
	Timeout time.Duration

	flush          func() error
	terminal       bool           // Stdout is a terminal
	profile        string         // the name of the profile in use, or ""
	fields         map[string]any // see Set
	registryProps  map[string]string
	registryFinder *kgo.Client // kept, because Registry is called again and again during an outage
	unresolved     error       // why Target is not set, during completion
	failureCode    int
	verifyRegistry bool // the registry and the brokers were selected separately, so they may not belong together
	reached        nodeinfo.Reached
	wrapDial       func(dialFunc) dialFunc // may be nil
	printed        bool                    // a JSON document has been printed
	secrets        map[string]string       // what Secret has returned, by variable
	rereading      bool                    // Resolve runs again; see Renewal
	closers        []func()                // close the clients when the command ends
}

// New builds a command. The caller may add flags to it.
func New(env *process.Env, spec Spec) *cobra.Command {
	cmd := &cobra.Command{
		Use: spec.Use, Short: spec.Short, Long: spec.Long, Example: spec.Example, Aliases: spec.Aliases,
		Args: spec.checkArgs, ValidArgsFunction: spec.completeArgs(env),
	}

	flags := cmd.Flags()
	flags.SortFlags = false
	if spec.Effect != Reads {
		flags.Bool("dry-run", false, "show what would change, and change nothing")
	}
	if spec.Effect == Destroys {
		flags.BoolP("yes", "y", false, "do not ask for confirmation")
	}
	if spec.Stream {
		flags.Bool("json", false, "print one JSON object per line")
	} else {
		flags.Bool("json", false, "print the result as JSON")
	}

	if spec.Connect != Offline {
		AddConnectionFlags(env, cmd, spec.Connect)
	}
	if spec.Local != nil {
		cmd.Flag("bootstrap-server").Usage = serversUsage
	}

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return Exit(process.Run(env, func(env *process.Env) int { return spec.run(NewCall(env, cmd), args) }))
	}
	return cmd
}

// NewCall returns the invocation of a command whose flags have been parsed. Commands that New builds do not need it.
func NewCall(env *process.Env, cmd *cobra.Command) *Call {
	c := &Call{Stdout: env.Stdout, Cmd: cmd, flush: env.Flush, terminal: env.StdoutIsTerminal, Timeout: defaultTimeout}
	c.JSON = c.flag("json") == "true"
	c.DryRun = c.flag("dry-run") == "true"
	c.Yes = c.flag("yes") == "true"

	text := *env
	if c.JSON {
		text.Stdout, text.StdoutIsTerminal = env.Stderr, env.StderrIsTerminal
	}
	c.Env = text.WithEscapedValues()
	return c
}

func (s *Spec) checkArgs(cmd *cobra.Command, args []string) error {
	switch {
	case s.Args == nil && len(args) > 0:
		return fmt.Errorf("unexpected argument %q", args[0])
	case s.Args == nil:
		return nil
	case slices.Contains(args, ""): // usually an unset shell variable
		return errors.New("an argument is empty")
	}

	err := s.Args(cmd, args)
	if err != nil && strings.Contains(err.Error(), "arg(s)") { // cobra's messages do not name the arguments
		_, expected, _ := strings.Cut(s.Use, " ")
		return fmt.Errorf("wrong number of arguments: expected %s, got %d", expected, len(args))
	}
	return err
}

// streamWatch limits the outage watch of producers and consumers, which can run for days.
const streamWatch = 15 * time.Second

// run selects the cluster, runs the command and reports its error. It returns the exit code.
func (s *Spec) run(c *Call, args []string) int {
	defer c.close()
	c.failureCode = s.FailureCode

	if s.Connect != Offline {
		local := s.Local != nil && s.Local(c, args)
		if err := c.Resolve(local); err != nil {
			return c.Report(err)
		}
	}

	run := func() int {
		err := s.Run(c, args)
		if err == nil && c.fields != nil && !c.printed {
			err = c.Result(c.fields)
		}
		if err == nil && c.JSON && !c.printed && !s.Stream {
			err = errors.New("the command succeeded, but has no JSON result; please report this as a bug")
		}

		// Errors of several partitions or groups have been merged as text by now.
		symptom := regexp.MustCompile(`unreachable|unavailable|unable to dial|run brolga doctor`)
		c.Target.BrokerLost = c.reached.Servers != nil && err != nil && symptom.MatchString(err.Error())
		return c.Report(err)
	}

	switch {
	case s.ReportsOutages:
		return run()
	case s.Stream:
		return c.Target.WatchOutage(c.Env, streamWatch, run)
	}
	return c.Target.WatchOutage(c.Env, math.MaxInt64, run)
}

func (c *Call) close() {
	for _, closeClient := range c.closers {
		closeClient()
	}
}

// flag returns the value of a flag, or "" if it was not given.
func (c *Call) flag(name string) string {
	if f := c.Cmd.Flags().Lookup(name); f != nil && f.Changed {
		return f.Value.String()
	}
	return ""
}

// Getenv returns an environment variable.
func (c *Call) Getenv(name string) string {
	if c.Env.Getenv == nil {
		return ""
	}
	return c.Env.Getenv(name)
}

// Context returns a context that ends on SIGINT or SIGTERM. A command that never calls it is terminated at once.
func (c *Call) Context() context.Context { return c.Env.UntilStopped() }

// RequestContext is Context with a deadline after Timeout.
func (c *Call) RequestContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(c.Context(), c.Timeout)
}
