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
	o := defaults()
	root := &cobra.Command{
		Use:   "lab",
		Short: "Run a local multi-broker cluster for learning and failure testing",
		Long: `Starts a cluster on this machine, with one process per broker, and the web console.
It runs until you press Ctrl-C, and keeps its data for the next run.
You can stop, kill, pause and start brokers from a second terminal.

With --demo, a small shop runs on the cluster. start and stop then also accept the names of its
applications, and of the incidents poison-record and slow-consumer.`,
		Example: "brolga lab --brokers 3\nbrolga lab --demo\n\n# In a second terminal\nbrolga lab kill 2\nbrolga lab start poison-record",
		RunE:    func(*cobra.Command, []string) error { return runLab(o, env.Stdout) },
	}

	root.Flags().StringVar(&o.Dir, "dir", o.Dir, "`directory` for the lab's configuration and data")
	root.Flags().IntVar(&o.Brokers, "brokers", o.Brokers, "number of brokers")
	root.Flags().IntVar(&o.Port, "port", o.Port, "port of the first broker")
	root.Flags().IntVar(&o.ControllerPort, "controller-port", o.ControllerPort, "port of the first controller")
	root.Flags().IntVar(&o.registry.first, "registry-port", o.registry.first, "port of the first broker's schema registry, or 0 for none")
	root.Flags().IntVar(&o.proxy.first, "http-proxy-port", o.proxy.first, "port of the first broker's HTTP proxy, or 0 for none")
	root.Flags().IntVar(&o.catalog.first, "catalog-port", o.catalog.first, "port of the first broker's table catalog, or 0 for none")
	root.Flags().StringVar(&o.Console, "console", o.Console, "address of the web console, or none")
	root.Flags().BoolVar(&o.Secure, "secure", false, "enable TLS, authentication and ACLs; client files are written to the lab's "+
		"directory")
	root.Flags().BoolVar(&o.Demo, "demo", false, "run a small shop with schemas, several applications, a queue and dead letters")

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
			Args: cobra.ExactArgs(1), Complete: []native.Names{o.brokerIDs},
			Run: func(c *native.Call, args []string) error { return sendVerb(c, o.Dir, v.verb, args[0]) },
		}))
	}
	root.AddCommand(native.New(env, native.Spec{
		Use: "status", Short: "Show the state of the brokers and the demo", Example: "brolga lab status",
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
func sendVerb(c *native.Call, dir string, verb view.LabVerb, target string) error {
	// A target that is not a number names a part of the demo, which can be started and stopped, but not killed or paused.
	r := request{Verb: verb, Name: target}
	if id, err := strconv.ParseInt(target, 10, 32); err == nil {
		r = request{Verb: verb, Broker: int32(id)}
	} else if verb != view.LabStart && verb != view.LabStop {
		return native.Usagef("Invalid broker ID %s: expected a number such as 1, 2 or 3", target)
	}

	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	resp, err := send(dir, r)
	if err != nil {
		return err
	}
	return c.Print(resp.Brokers, func() { printStatus(c.Env.Stdout, resp.Brokers, resp.Demo) })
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
		fmt.Fprintf(table, "%s\t%s\n", p.Name, map[bool]view.LabState{true: view.LabRunning, false: view.LabStopped}[p.Running])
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
	stopsignal.Notify(signals)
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

	// The lab is usable without its console.
	page, err := serveConsole(l)
	if err != nil {
		fmt.Fprintln(stdout, "Failed to start the console:", err)
	}
	printWelcome(stdout, l, page != nil)

	<-signals
	signal.Reset(syscall.SIGINT, syscall.SIGTERM) // a second one ends this process at once, but a terminal may repeat SIGHUP
	fmt.Fprintln(stdout, "\nStopping the brokers …")
	if page != nil {
		page()
	}
	return l.Close()
}

// printWelcome prints the lab's endpoints and some commands to try.
func printWelcome(w io.Writer, l *Lab, hasConsole bool) {
	fmt.Fprintln(w)
	printStatus(w, l.Brokers(), nil)
	fmt.Fprintf(w, "\nBootstrap servers   %s\n", strings.Join(l.o.bootstrap(), ","))
	if hasConsole {
		fmt.Fprintf(w, "Web console         %s\n", l.o.Console)
	}
	if hasConsole && l.o.secured != nil {
		fmt.Fprintf(w, "                    log in as %s with the password from client.properties below\n", provision.AdminUser)
	}

	l.o.registry.print(w, "Schema registry")
	l.o.proxy.print(w, "HTTP proxy")
	l.o.catalog.print(w, "Table catalog")

	connection := []string{"-b", l.o.bootstrap()[0]}
	if l.o.secured != nil {
		clients := l.o.secured.Clients()
		fmt.Fprintf(w, "Client files        %s\n", clients)
		connection = append(connection, "--command-config", filepath.Join(clients, "client.properties"))
	}

	at := manage.CommandLine(connection...)
	broker := fmt.Sprint(min(2, l.o.Brokers))
	try := []string{
		fmt.Sprintf("brolga topic create testreplicated --partitions 2 --replication-factor %d %s", min(3, l.o.Brokers), at),
		"brolga topic describe testreplicated " + at,
		l.Command(broker, view.LabStop), l.Command(broker, view.LabStart),
	}
	if l.o.Demo {
		try = []string{"brolga consume orders --tail 5 " + at, l.Command("poison-record", view.LabStart), "brolga group describe billing " + at}
	}

	fmt.Fprintf(w, "\nTry in a second terminal:\n  %s\n", strings.Join(try, "\n  "))
	fmt.Fprintf(w, "Ctrl-C stops everything; the data is kept in %s\n", l.o.Dir)
}
