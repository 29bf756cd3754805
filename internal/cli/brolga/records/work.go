package records

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/net/http/httpguts"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/worker"
)

// work is an invocation of brolga work.
type work struct {
	worker.Options
	url, headerFile           string
	headers                   []string
	fromBeginning, fromLatest bool
}

// WorkCommand returns brolga work.
func WorkCommand(env *process.Env) *cobra.Command {
	w := &work{}
	cmd := native.New(env, native.Spec{
		Use: "work GROUP TOPIC [-- COMMAND...]", Short: "Pass the jobs of a queue to a URL or a command",
		Connect: native.ClusterAndRegistry, Stream: true, Args: cobra.ArbitraryArgs, Complete: []native.Names{native.Groups, native.Topics},
		Long: "Join a share group, and post each record of a topic to a URL, or run a command with it as standard input. A job is the " +
			"record as brolga consume --json --nested prints it, with the fields group and deliveryCount. A job can come more than once.\n\n" +
			"Status 2xx or exit code 0 accepts the job. Status 422 or exit code 65 rejects it, which dead-letters it. After a failure to " +
			"connect, or status 3xx, 401, 429 or 503, the worker keeps the job and tries again, which uses no attempt. Any other result " +
			"releases the job for a retry.\n\n" +
			"Locks are renewed while a job runs. After SIGTERM or Ctrl-C, running jobs finish. A second signal cancels and releases them.",
		Example: "brolga work billing payments --post http://localhost:3000/jobs --workers 16\n" +
			"brolga work thumbnails images --from-beginning -- ./resize.sh",
		Run: action.Connected(w.run, w.prepare, action.AtMostOne("from-beginning", "from-latest")),
	})

	flags := cmd.Flags()
	flags.StringVar(&w.url, "post", "", "post each job to this `URL`")
	flags.StringArrayVarP(&w.headers, "header", "H", nil, "add this `header`, such as 'X-Queue: billing', to each request; can be repeated")
	flags.StringVar(&w.headerFile, "header-file", "", "`file` with secret headers, one 'Name: value' on each line")
	flags.IntVar(&w.Workers, "workers", 1, "`number` of jobs to run at the same time")
	flags.DurationVar(&w.Timeout, "timeout", 15*time.Minute, "cancel and release a job whose call takes longer")
	flags.BoolVar(&w.fromBeginning, "from-beginning", false, "if the group has no position and no setting, start with the oldest record")
	flags.BoolVar(&w.fromLatest, "from-latest", false, "if the group has no position and no setting, skip the existing records")
	flags.BoolVar(&w.Raw, "raw", false, "use the stored bytes of keys and values instead of decoding them")
	return cmd
}

// prepare checks the command line, and creates the handler.
func (w *work) prepare(c *native.Call) (err error) {
	names, command := c.Cmd.Flags().Args(), []string(nil)
	if dash := c.Cmd.ArgsLenAtDash(); dash >= 0 {
		names, command = names[:dash], names[dash:]
	}

	switch {
	case len(names) != 2 || (len(command) == 0) == (w.url == ""):
		return native.Usagef("expected a group, a topic, and either --post or a command after --")
	case w.Workers < 1 || w.Workers > 1000:
		return native.Usagef("--workers must be from 1 to 1000")
	case w.Timeout <= 0:
		return native.Usagef("--timeout must be positive")
	case w.url == "" && len(action.Given(c, "header", "header-file")) > 0:
		return native.Usagef("headers require --post")
	case w.url == "":
		stdout := os.Stdout
		if c.JSON { // standard output is for the totals
			stdout = os.Stderr
		}
		w.Handler, err = worker.Command(command, stdout, os.Stderr)
		return err
	}

	header, err := w.readHeaders()
	if err != nil {
		return err
	}
	if w.Handler, err = worker.Post(w.url, header); err != nil {
		return native.Usagef("invalid --post: %w", err)
	}
	return nil
}

// readHeaders returns the headers of the flags and of the file. Its errors do not quote them.
func (w *work) readHeaders() (http.Header, error) {
	lines := w.headers
	if w.headerFile != "" {
		text, err := textfile.Read(w.headerFile)
		if err != nil {
			return nil, err
		}
		lines = append(lines, strings.Split(string(text), "\n")...)
	}

	header := http.Header{}
	for i, line := range lines {
		name, value, ok := strings.Cut(strings.TrimSpace(line), ":")
		switch {
		case ok && httpguts.ValidHeaderFieldName(name) && httpguts.ValidHeaderFieldValue(value):
			header.Add(name, strings.TrimSpace(value))
		case i < len(w.headers):
			return nil, native.Usagef("invalid header: expected 'Name: value'")
		case ok || name != "": // the line is not blank
			return nil, native.Usagef("invalid header in line %d of %s: expected 'Name: value'", i-len(w.headers)+1, w.headerFile)
		}
	}
	return header, nil
}

func (w *work) run(c action.Call, args []string) (err error) {
	w.Group, w.Topic = args[0], args[1]
	var reset string
	if w.fromBeginning {
		reset = "earliest"
	} else if w.fromLatest {
		reset = "latest"
	}

	warnings, err := c.Cluster.PrepareQueue(w.Group, w.Topic, reset)
	if err != nil {
		return err
	}
	if warning := c.Cluster.SkipAbortedJobs(w.Group); warning != "" {
		warnings = append(warnings, warning)
	}
	for _, warning := range warnings {
		c.Warn(warning)
	}

	if w.Kafka, err = c.KafkaOptions(); err != nil {
		return err
	}
	w.Registry = func() (*codec.Registry, error) {
		client, err := c.Registry()
		if err == nil {
			return codec.FromClient(c.Env.UntilGraceExpires(), client, c.Env.Now), nil
		}
		if isAbsent(err) {
			err = nil
		}
		return nil, err
	}
	w.Logf = func(format string, args ...any) {
		c.Env.Errln(c.Env.Now().UTC().Format(time.RFC3339) + " " + fmt.Sprintf(format, args...))
	}

	c.Env.WaitForSecondSignal()
	w.Logf("Started %s of group %s for topic %s.", wording.Count(w.Workers, "worker"), w.Group, w.Topic)
	defer context.AfterFunc(c.Context(), func() { w.Logf("Finishing the running jobs. A second signal releases them.") })()
	totals, err := worker.Run(c.Context(), c.Env.UntilGraceExpires(), w.Options)

	return errors.Join(err, c.Print(totals, func() {
		c.Env.Outf("Jobs: %d accepted, %d rejected, %d released, %d unconfirmed.\n",
			totals.Accepted, totals.Rejected, totals.Released, totals.Unconfirmed)
	}))
}
