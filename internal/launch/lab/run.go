package lab

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/auth/provision"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/console/view"
)

// Command returns `brolga lab`.
func Command(env *process.Env) *cobra.Command {
	o := defaults()
	root := &cobra.Command{
		Use:   "lab",
		Short: "Run a local multi-broker cluster for learning and failure testing",
		Long: `Starts a cluster on this machine, with one process per broker, and the web console.
It runs until you press Ctrl-C, and keeps its data for the next run.
You can stop, kill, pause and start brokers from a second terminal.`,
		Example: "brolga lab --brokers 3\n\n# In a second terminal\nbrolga lab kill 2",
		RunE:    func(*cobra.Command, []string) error { return runLab(o, env.Stdout) },
	}
	root.Flags().StringVar(&o.Dir, "dir", o.Dir, "`directory` for the lab's configuration and data")
	root.Flags().IntVar(&o.Brokers, "brokers", o.Brokers, "number of brokers")
	root.Flags().IntVar(&o.Port, "port", o.Port, "port of the first broker")
	root.Flags().IntVar(&o.ControllerPort, "controller-port", o.ControllerPort, "port of the first controller")
	root.Flags().IntVar(&o.registry.first, "registry-port", o.registry.first, "port of the first broker's schema registry, or 0 for none")
	root.Flags().IntVar(&o.proxy.first, "http-proxy-port", o.proxy.first, "port of the first broker's HTTP proxy, or 0 for none")
	root.Flags().StringVar(&o.Console, "console", o.Console, "address of the web console, or none")
	root.Flags().BoolVar(&o.Secure, "secure", false, "enable TLS, authentication and ACLs; client files are written to the lab's "+
		"directory")
	for _, v := range []struct {
		verb view.LabVerb
		does string
	}{
		{view.LabStop, "Stop a broker gracefully " +
			"(SIGTERM)"}, {view.LabKill, "Kill a broker (SIGKILL)"}, {view.LabStart, "Start a stopped " +
			"broker"},
		{view.LabPause, "Pause a broker (SIGSTOP)"}, {view.LabResume, "Resume a paused broker (SIGCONT)"},
	} {
		root.AddCommand(native.New(env, native.Spec{
			Use: string(v.verb) + " BROKER", Short: v.does, Example: "brolga lab " + string(v.verb) + " 2",
			Args: cobra.ExactArgs(1), Complete: []native.Names{o.brokerIDs},
			Run: func(c *native.Call, args []string) error { return sendVerb(c, o.Dir, v.verb, args[0]) },
		}))
	}
	root.AddCommand(native.New(env, native.Spec{
		Use: "status", Short: "Show the state of the brokers", Example: "brolga lab status",
		Run: func(c *native.Call, _ []string) error { return sendVerb(c, o.Dir, "", "0") },
	}))
	for _, cmd := range root.Commands() {
		cmd.Flags().AddFlag(root.Flag("dir"))
	}
	return native.Service(env, root)
}

// brokerIDs lists the brokers of the running lab.
func (o *Options) brokerIDs(context.Context, *native.Call) (ids []string, _ error) {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	resp, err := send(dir, request{})
	if err != nil {
		return nil, err
	}
	for _, b := range resp.Brokers {
		ids = append(ids, fmt.Sprint(b.ID))
	}
	return ids, nil
}

// sendVerb sends a command to the running lab and prints the brokers' states.
func sendVerb(c *native.Call, dir string, verb view.LabVerb, broker string) error {
	id, err := strconv.ParseInt(broker, 10, 32)
	if err != nil {
		return native.Usagef("Invalid broker ID %s: expected a number such as 1, 2 or 3", broker)
	}
	dir, err = filepath.Abs(dir)
	if err != nil {
		return err
	}
	resp, err := send(dir, request{Verb: verb, Broker: int32(id)})
	if err != nil {
		return err
	}
	return c.Print(resp.Brokers, func() { printStatus(c.Env.Stdout, resp.Brokers) })
}

// printStatus prints a line for each broker.
func printStatus(w io.Writer, brokers []view.LabBroker) {
	table := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "BROKER\tSTATE\tADDRESS\tPID")
	for _, b := range brokers {
		pid := "-"
		if b.PID != 0 {
			pid = strconv.Itoa(b.PID)
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\n", b.ID, b.State, b.Address, pid)
	}
	_ = table.Flush() // the terminal may be closed
	if slices.ContainsFunc(brokers, func(b view.LabBroker) bool { return b.State == view.LabStarting }) {
		fmt.Fprintln(w, "A starting broker waits until a majority of the controllers is running.")
	}
}

// runLab runs a lab until it is interrupted.
func runLab(o Options, stdout io.Writer) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	o.Program = program
	o.Log = slog.New(slog.NewTextHandler(io.Discard, nil))
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	defer signal.Stop(signals)
	notify := func(broker int32, what string) {
		fmt.Fprintf(stdout, "%s  broker %d %s\n", time.Now().Format(time.TimeOnly), broker, what)
	}
	l, err := Open(o, notify)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	started := make(chan error, 1)
	go func() { started <- l.StartAll(ctx) }()
	select {
	case <-signals:
		cancel()
		<-started //nolint:errcheck // the start was cancelled
		return l.Close()
	case err = <-started:
	}
	if err != nil {
		_ = l.Close() // the first error is the one to report
		return err
	}
	page, err := serveConsole(l)
	if err != nil {
		fmt.Fprintln(stdout, "Failed to start the console:", err)
	}
	printWelcome(stdout, l, page != nil)
	<-signals
	signal.Stop(signals) // a second signal ends this process at once
	fmt.Fprintln(stdout, "\nStopping the brokers …")
	if page != nil {
		page()
	}
	return l.Close()
}

// printWelcome prints the lab's endpoints and some commands to try.
func printWelcome(w io.Writer, l *Lab, console bool) {
	fmt.Fprintln(w)
	printStatus(w, l.Brokers())
	fmt.Fprintf(w, "\nBootstrap servers   %s\n", strings.Join(l.o.bootstrap(), ","))
	if console {
		fmt.Fprintf(w, "Web console         %s\n", l.o.Console)
	}
	if console && l.o.secured != nil {
		fmt.Fprintf(w, "                    log in as %s with the password from client.properties below\n", provision.AdminUser)
	}
	l.o.registry.print(w, "Schema registry")
	l.o.proxy.print(w, "HTTP proxy")
	at := l.o.bootstrap()[0]
	if l.o.secured != nil {
		clients := l.o.secured.Clients()
		fmt.Fprintf(w, "Client files        %s\n", clients)
		at += " --command-config " + filepath.Join(clients, "client.properties")
	}
	fmt.Fprintf(w, `
Try in a second terminal:
  brolga topics --bootstrap-server %[1]s --create --topic testreplicated --partitions 2 --replication-factor %[2]d
  brolga topics --bootstrap-server %[1]s --describe --topic testreplicated
  brolga lab stop 2        # describe the topic again, then run: brolga lab start 2
Ctrl-C stops everything; the data is kept in %[3]s
`, at, min(3, l.o.Brokers), l.o.Dir)
}
