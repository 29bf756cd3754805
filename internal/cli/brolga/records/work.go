package records

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/net/http/httpguts"
	"golang.org/x/time/rate"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/worker"
)

// work is an invocation of brolga work.
type work struct {
	worker.Options
	url, headerFile           string
	headers, command          []string
	fromBeginning, fromLatest bool
	metrics                   *web.Address // nil without a listener
}

// WorkCommand returns brolga work.
func WorkCommand(env *process.Env) *cobra.Command {
	w := &work{}
	cmd := native.New(env, native.Spec{
		Use: "work GROUP TOPIC [-- COMMAND...]", Short: "Pass the jobs of a queue to a URL or a command",
		Connect: native.ClusterAndRegistry, Stream: true, Args: cobra.ArbitraryArgs, Complete: []native.Names{native.Groups, native.Topics},
		Long: "Join a share group, and post each record of a topic to a URL, or run a command with it as standard input. A job is one " +
			"line of JSON with the record, its group and its deliveryCount. Binary data is in base64, unless it has a schema or a flag " +
			"names its format. A job can come more than once.\n\n" +
			"Status 2xx or exit code 0 accepts the job. Status 422 or exit code 65 rejects it, which dead-letters it. A failure to connect " +
			"or to start the command, status 3xx, 401, 429 or 503, and exit code 75, 126 or 127 postpone the job, which uses no attempt. " +
			"So do status 403, 404, 405 and 502, unless the previous call succeeded. Any other result releases the job for a retry.\n\n" +
			"Locks are renewed while a job runs. After SIGTERM, SIGHUP or Ctrl-C, running jobs finish. A second signal cancels and " +
			"releases them.",
		Example: "brolga work billing payments --post http://localhost:3000/jobs --workers 16\n" +
			"brolga work thumbnails images --from-beginning -- ./resize.sh",
		Run: action.Connected(w.run, w.prepare, action.AtMostOne("from-beginning", "from-latest"),
			action.Excludes("raw", "key-deserializer", "value-deserializer")),
	})

	flags := cmd.Flags()
	flags.StringVar(&w.url, "post", "", "post each job to this `URL`")
	flags.StringArrayVarP(&w.headers, "header", "H", nil, "add this `header`, such as 'X-Queue: billing', to each request; can be repeated")
	flags.StringVar(&w.headerFile, "header-file", "", "`file` with secret headers, one 'Name: value' on each line")
	flags.IntVar(&w.Workers, "workers", 1, "`number` of jobs to run at the same time")
	flags.DurationVar(&w.Timeout, "timeout", 15*time.Minute, "cancel and release a job whose call takes longer")
	flags.BoolVar(&w.fromBeginning, "from-beginning", false, "if the group has no position and no setting, start with the oldest record")
	flags.BoolVar(&w.fromLatest, "from-latest", false, "if the group has no position and no setting, skip the existing records")
	flags.BoolVar(&w.Raw, "raw", false, "do not decode keys and values with their schemas")
	flagtype.ChoiceFlag(env, cmd, &w.KeyFormat, "key-deserializer", "`format` of the keys", worker.Formats()...)
	flagtype.ChoiceFlag(env, cmd, &w.ValueFormat, "value-deserializer", "`format` of the values", worker.Formats()...)
	flags.Var(&flagtype.ParsedFlag{Parse: w.setMetrics}, "metrics-listener", "serve /metrics and /healthz at this `address`, http://host:port")
	return cmd
}

func (w *work) setMetrics(text string) error {
	address, err := web.ParseAddress(text)
	if err != nil || address.TLS {
		return errors.New("expected an address such as http://0.0.0.0:9406")
	}
	w.metrics = &address
	return nil
}

// prepare checks the command line, and creates an HTTP handler.
func (w *work) prepare(c *native.Call) (err error) {
	w.Logf = func(format string, args ...any) {
		c.Env.Errln(c.Env.Now().UTC().Format(time.RFC3339) + " " + fmt.Sprintf(format, args...))
	}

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
		w.command = command
		_, err = exec.LookPath(command[0])
		return err
	}

	header, err := w.readHeaders(true)
	if err != nil {
		return err
	}
	if w.Handler, err = worker.Post(w.url, w.rereadHeaders(header)); err != nil {
		return native.Usagef("invalid --post: %w", err)
	}
	return nil
}

// prepareCommand creates the handler for a command. With --json, standard output is for the totals.
func (w *work) prepareCommand(json bool) error {
	guard, err := worker.StartGuard()
	if err != nil {
		return fmt.Errorf("failed to start the process that ends the commands after a crash: %w", err)
	}
	stdout := os.Stdout
	if json {
		stdout = os.Stderr
	}
	w.Handler = worker.Command(w.command, guard, stdout, os.Stderr)
	return nil
}

// rereadHeaders returns a function that reads the file for each call. While that is invalid, empty or missing, it keeps the latest headers.
func (w *work) rereadHeaders(first http.Header) func() http.Header {
	if !native.IsRegularFile(w.headerFile) { // a pipe can be read only once
		return first.Clone
	}

	var latest atomic.Pointer[http.Header]
	latest.Store(&first)
	failures := rate.Sometimes{Interval: time.Minute}
	return func() http.Header {
		if header, err := w.readHeaders(false); err == nil {
			latest.Store(&header)
		} else {
			failures.Do(func() { w.Logf("Keeping the previous headers: %v", err) })
		}
		return latest.Load().Clone()
	}
}

// readHeaders returns the headers of the flags and of the file. Its errors do not quote them.
func (w *work) readHeaders(mayBeEmpty bool) (http.Header, error) {
	lines := slices.Clone(w.headers)
	if w.headerFile != "" {
		text, err := textfile.Read(w.headerFile)
		if err != nil {
			return nil, err
		}
		if strings.TrimSpace(string(text)) == "" && !mayBeEmpty { // as while a program writes it
			return nil, fmt.Errorf("%s is empty", w.headerFile)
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

	if w.url == "" {
		if err := w.prepareCommand(c.JSON); err != nil {
			return err
		}
	}

	renewal := c.Renewal()
	if w.Kafka, err = renewal.KafkaOptions(); err != nil {
		return err
	}
	if host, err := os.Hostname(); err == nil && c.Target.Props["client.id"] == "" {
		w.Kafka = append(w.Kafka, kgo.ClientID("brolga-work-"+host))
	}
	w.Registry = registryOf(renewal)

	w.Monitor = worker.NewMonitor(w.Group, w.Topic, w.Workers, c.Env.Now)
	if w.metrics != nil {
		server, err := web.Listen(*w.metrics, web.Options{MaxConns: 64, WriteTimeout: 30 * time.Second})
		if err != nil {
			return fmt.Errorf("cannot serve --metrics-listener: %w", err)
		}
		defer server.Close()
		server.Serve(context.Background(), web.CheckLoopbackHost([]string{w.metrics.Host}, "--metrics-listener", w.Monitor.Handler()))
		w.Logf("Metrics are available at %s/metrics.", server.Address())
	}

	c.Env.WaitForSecondSignal()
	w.Logf("Started %s of group %s for topic %s.", wording.Count(w.Workers, "worker"), w.Group, w.Topic)
	defer context.AfterFunc(c.Context(), func() { w.Logf("Finishing the running jobs. A second signal releases them.") })()
	err = worker.Run(c.Context(), c.Env.UntilGraceExpires(), w.Options)

	totals := w.Monitor.Totals()
	return errors.Join(err, c.Print(totals, func() {
		if totals.Postponed > 0 {
			c.Env.Outf("Postponements: %d.\n", totals.Postponed)
		}
		c.Env.Outf("Jobs: %d accepted, %d rejected, %d released, %d unconfirmed.\n",
			totals.Accepted, totals.Rejected, totals.Released, totals.Unconfirmed)
	}))
}

// registryOf implements worker.Options.Registry. It keeps the registry, and the schemas in its cache, until the settings change.
func registryOf(renewal *native.Renewal) func() (*codec.Registry, error) {
	var registry *codec.Registry
	var madeFrom *native.Call
	return func() (*codec.Registry, error) {
		c := renewal.Latest()
		if c == madeFrom {
			return registry, nil
		}

		client, err := c.Registry()
		if err == nil {
			registry, madeFrom = codec.FromClient(c.Env.UntilGraceExpires(), client, c.Env.Now), c
			return registry, nil
		}
		if isAbsent(err) {
			err = nil
		}
		return nil, err
	}
}
