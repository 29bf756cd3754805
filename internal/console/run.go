package console

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/brolga-io/brolga/internal/console/connectors"
	"github.com/brolga-io/brolga/internal/console/view"
)

// usage is printed after an invalid command line.
const usage = `USAGE: brolga console --bootstrap host:9092[,host:9092…] [options]

  --bootstrap LIST     brokers of a cluster; once for each cluster
  --name NAME          name of the cluster before it
  --connect URL        Kafka Connect of the cluster before it, as http://connect:8083; name=URL gives it a name
  --listener URL       where the console is (http://localhost:8080), with a path if it lies below one
  --certificate FILE   key and certificate (PEM) for a listener with https; renewed without a restart
  --users-file FILE    who may log in: name:bcrypt-hash[:read-only], one a line
  --read-only          show everything, change nothing
  --allowed-host NAME  a name by which the console may be asked, beside localhost and addresses
  --state-file FILE    keeps the clusters that are added in the page
  --ui-dir DIR         serve the pages from a directory

Clusters are also taken from KAFKA_CLUSTERS_0_NAME, KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS and so on.
brolga console hash-password reads a password from standard input and prints its hash.`

// arguments are the parsed arguments of brolga console.
type arguments struct {
	Options
	listener string
}

// Run runs `brolga console`, which serves the console for other clusters. It runs until
// SIGTERM or SIGINT and returns the exit code.
func Run(args []string, stdout, stderr io.Writer) int {
	if len(args) == 1 && args[0] == "hash-password" {
		return hashPassword(os.Stdin, stdout, stderr)
	}
	a, err := parseArguments(args, os.Environ(), os.Getenv)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(stdout, usage)
		return 0
	}
	if err != nil {
		fmt.Fprintf(stderr, "%v\n\n%s\n", err, usage)
		return 1
	}
	a.Log = slog.New(slog.NewTextHandler(stderr, nil))
	if a.StateFile != "" {
		a.HistoryDir = filepath.Dir(a.StateFile)
		if err := os.MkdirAll(a.HistoryDir, 0o700); err != nil {
			a.Log.Warn("Failed to create the directory for the history; keeping it in memory", "err", err)
			a.HistoryDir = ""
		}
	}
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)
	s, where, err := Listen(a.listener, a.Options)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	fmt.Fprintf(stdout, "The console is on %s\n", where)
	<-signals
	s.Close()
	return 0
}

// parseArguments parses the command line and the environment.
func parseArguments(args, environ []string, getenv func(string) string) (arguments, error) {
	a := arguments{listener: "http://localhost:8080"}
	flags := flag.NewFlagSet("brolga console", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.Func("bootstrap", "", func(v string) error {
		servers := splitServers(v)
		if len(servers) == 0 {
			return errors.New("it is empty")
		}
		a.Clusters = append(a.Clusters, ClusterOptions{Name: servers[0], Source: view.SourceCommandLine, Bootstrap: servers})
		return nil
	})
	flags.Func("name", "", func(v string) error {
		if len(a.Clusters) == 0 {
			return errors.New("it stands behind a --bootstrap")
		}
		a.Clusters[len(a.Clusters)-1].Name = v
		return nil
	})
	flags.Func("connect", "", func(v string) error {
		if len(a.Clusters) == 0 {
			return errors.New("it stands behind a --bootstrap")
		}
		at, err := connectors.Parse(v)
		if err != nil {
			return err
		}
		last := &a.Clusters[len(a.Clusters)-1]
		last.Connect = append(last.Connect, at)
		return nil
	})
	flags.StringVar(&a.listener, "listener", a.listener, "")
	flags.Func("certificate", "", func(v string) (err error) {
		a.TLS, err = CertificateFile(v)
		return err
	})
	flags.StringVar(&a.UsersFile, "users-file", "", "")
	flags.BoolVar(&a.ReadOnly, "read-only", false, "")
	flags.StringVar(&a.StateFile, "state-file", defaultStateFile(), "")
	flags.StringVar(&a.UIDir, "ui-dir", "", "")
	flags.Func("allowed-host", "", func(v string) error { a.Hosts = append(a.Hosts, v); return nil })
	if err := flags.Parse(args); err != nil {
		return a, err
	}
	if flags.NArg() > 0 {
		return a, fmt.Errorf("%q is one argument too many", flags.Arg(0))
	}
	env, err := EnvironmentClusters(environ)
	if err != nil {
		return a, err
	}
	a.Clusters = append(a.Clusters, env...)
	a.BasePath = EnvironmentBase(getenv)
	return a, nil
}

// defaultStateFile returns a file in the user's configuration directory, or "" if there is
// none.
func defaultStateFile() string {
	dir, err := os.UserConfigDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "brolga", "console.json")
}

func hashPassword(in io.Reader, stdout, stderr io.Writer) int {
	line, err := bufio.NewReader(in).ReadString('\n')
	password := strings.TrimRight(line, "\r\n")
	if err != nil && !errors.Is(err, io.EOF) || password == "" {
		fmt.Fprintln(stderr, "There is no password on standard input.")
		return 1
	}
	hash, err := HashPassword([]byte(password))
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	fmt.Fprintln(stdout, hash)
	return 0
}
