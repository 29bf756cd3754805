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

	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Command returns `brolga lab`.
func Command(env *process.Env) *cobra.Command {
	opts := defaults()
	root := &cobra.Command{
		Use:   "lab",
		Short: "Run a local multi-broker cluster for learning and failure testing",
		Long: `Starts a cluster on this machine, with one process per broker, and the web console.
It runs until you press Ctrl-C, and keeps its data for the next run.
You can stop, kill, pause and start brokers from a second terminal.
Backups and tiered storage use the directory store in the lab's directory.

With --demo, a small shop runs on the cluster. start and stop then also accept the names of its
applications, and of the incidents poison-record, slow-consumer and stuck-customer.`,
		Example: "brolga lab --brokers 3\nbrolga lab --demo\n\n# In a second terminal\nbrolga lab kill 2\nbrolga lab start poison-record",
		RunE:    func(*cobra.Command, []string) error { return runLab(opts, env.Stdout) },
	}

	root.Flags().StringVar(&opts.Dir, "dir", opts.Dir, "`directory` for the lab's configuration and data")
	root.Flags().IntVar(&opts.Brokers, "brokers", opts.Brokers, "number of brokers")
	root.Flags().IntVar(&opts.Port, "port", opts.Port, "port of the first broker")
	root.Flags().IntVar(&opts.ControllerPort, "controller-port", opts.ControllerPort, "port of the first controller")
	root.Flags().IntVar(&opts.registry.first, "registry-port", opts.registry.first,
		"port of the first broker's schema registry, or 0 for none")
	root.Flags().IntVar(&opts.proxy.first, "http-proxy-port", opts.proxy.first, "port of the first broker's HTTP proxy, or 0 for none")
	root.Flags().IntVar(&opts.catalog.first, "catalog-port", opts.catalog.first, "port of the first broker's table catalog, or 0 for none")
	root.Flags().StringVar(&opts.Console, "console", opts.Console, "address of the web console, or none")
	root.Flags().StringVar(&opts.Webhook, "webhook", "", "`URL` to which the console posts its notifications")
	root.Flags().BoolVar(&opts.Secure, "secure", false,
		"enable TLS, authentication and ACLs; client files are written to the lab's directory")
	root.Flags().BoolVar(&opts.Demo, "demo", false, "run a small shop with schemas, several applications, a queue and dead letters")

	for _, v := range []struct {
		verb view.LabVerb
		does string
	}{
		{view.LabStop, "Stop a broker gracefully (SIGTERM), or a part of the demo"}, {view.LabKill, "Kill a broker (SIGKILL)"},
		{view.LabStart, "Start a stopped broker, or a part of the demo"},
		{view.LabPause, "Pause a broker (SIGSTOP)"}, {view.LabResume, "Resume a paused broker (SIGCONT)"},
	} {
		root.AddCommand(native.New(env, native.Spec{
			Use: string(v.verb) + " BROKER", Short: v.does, Example: "brolga lab " + string(v.verb) + " 2",
			Args: cobra.ExactArgs(1), Complete: []native.Names{opts.brokerIDs},
			Run: func(c *native.Call, args []string) error { return sendVerb(c, opts.Dir, v.verb, args[0]) },
		}))
	}
	root.AddCommand(native.New(env, native.Spec{
		Use: "status", Short: "Show the state of the brokers and the demo", Example: "brolga lab status",
		Run: func(c *native.Call, _ []string) error { return sendVerb(c, opts.Dir, "", "0") },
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
func sendVerb(call *native.Call, dir string, verb view.LabVerb, target string) error {
	// A target that is not a number names a part of the demo, which can be started and stopped, but not killed or paused.
	req := request{Verb: verb, Name: target}
	if id, err := strconv.ParseInt(target, 10, 32); err == nil {
		req = request{Verb: verb, Broker: int32(id)}
	} else if verb != view.LabStart && verb != view.LabStop {
		return native.Usagef("Invalid broker ID %s: expected a number such as 1, 2 or 3", target)
	}

	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	resp, err := send(dir, req)
	if err != nil {
		return err
	}
	return call.Print(resp.Brokers, func() { printStatus(call.Env.Stdout, resp.Brokers, resp.Demo) })
}

// printStatus prints a line for each broker and each part of the demo.
func printStatus(w io.Writer, brokers []view.LabBroker, demo []view.DemoPart) {
	table := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "BROKER\tSTATE\tADDRESS\tPID")
	for _, b := range brokers {
		pid := "-"
		if b.PID != 0 {
			pid = strconv.Itoa(b.PID)
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\n", b.ID, b.State, b.Address, pid)
	}

	if len(demo) > 0 {
		fmt.Fprintln(table, "\nDEMO\tSTATE")
	}
	for _, p := range demo {
		state := view.LabStopped
		if p.Running {
			state = view.LabRunning
		}
		fmt.Fprintf(table, "%s\t%s\n", p.Name, state)
	}
	_ = table.Flush() // the terminal may be closed

	if slices.ContainsFunc(brokers, func(b view.LabBroker) bool { return b.State == view.LabStarting }) {
		fmt.Fprintln(w, "A starting broker waits until a majority of the controllers is running.")
	}
}

// runLab runs a lab until it is interrupted.
func runLab(opts Options, stdout io.Writer) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	opts.Program = program
	opts.Log = terminalLog(stdout)

	signals := make(chan os.Signal, 2)
	stopsignal.Notify(signals)
	defer signal.Stop(signals)

	notify := func(broker int32, what string) {
		fmt.Fprintf(stdout, "%s  broker %d %s\n", time.Now().Format(time.TimeOnly), broker, what)
	}
	lab, err := Open(opts, notify)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	started := make(chan error, 1)
	go func() { started <- lab.StartAll(ctx) }()
	select {
	case <-signals:
		cancel()
		<-started //nolint:errcheck // the start was cancelled
		return lab.Close()
	case err = <-started:
	}
	if err != nil {
		_ = lab.Close() // the first error is the one to report
		return err
	}

	// The lab is usable without its console.
	stopConsole, err := serveConsole(lab)
	if err != nil {
		fmt.Fprintln(stdout, "Failed to start the console:", err)
	}
	printWelcome(stdout, lab, stopConsole != nil)

	<-signals
	signal.Reset(syscall.SIGINT, syscall.SIGTERM) // a second one ends this process at once, but a terminal may repeat SIGHUP
	fmt.Fprintln(stdout, "\nStopping the brokers …")
	if stopConsole != nil {
		stopConsole()
	}
	return lab.Close()
}

// terminalLog returns the log of the lab's own process. It has only errors, such as those that the console refers to by an ID.
func terminalLog(w io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelError}))
}

// printWelcome prints the lab's endpoints and some commands to try.
func printWelcome(w io.Writer, lab *Lab, hasConsole bool) {
	fmt.Fprintln(w)
	printStatus(w, lab.Brokers(), nil)
	fmt.Fprintf(w, "\nBootstrap servers   %s\n", strings.Join(lab.o.bootstrap(), ","))
	if hasConsole {
		fmt.Fprintf(w, "Web console         %s\n", lab.o.Console)
	}
	if hasConsole && lab.o.secured != nil {
		fmt.Fprintf(w, "                    log in as %s with the password from client.properties below\n", provision.AdminUser)
	}

	lab.o.registry.print(w, "Schema registry")
	lab.o.proxy.print(w, "HTTP proxy")
	lab.o.catalog.print(w, "Table catalog")

	connection := []string{"-b", lab.o.bootstrap()[0]}
	if lab.o.secured != nil {
		clients := lab.o.secured.Clients()
		fmt.Fprintf(w, "Client files        %s\n", clients)
		connection = append(connection, "--command-config", filepath.Join(clients, "client.properties"))
	}

	flags := manage.CommandLine(connection...)
	broker := fmt.Sprint(min(2, lab.o.Brokers))
	try := []string{
		fmt.Sprintf("brolga topic create testreplicated --partitions 2 --replication-factor %d %s", min(3, lab.o.Brokers), flags),
		"brolga topic describe testreplicated " + flags,
		lab.Command(broker, view.LabStop), lab.Command(broker, view.LabStart),
	}
	if lab.o.Demo {
		try = []string{
			"brolga consume orders --tail 5 " + flags,
			lab.Command("poison-record", view.LabStart),
			"brolga group describe billing " + flags,
		}
	}

	fmt.Fprintf(w, "\nTry in a second terminal:\n  %s\n", strings.Join(try, "\n  "))
	fmt.Fprintf(w, "Ctrl-C stops everything; the data is kept in %s\n", lab.o.Dir)
}
