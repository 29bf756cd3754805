package console

import (
	"bufio"
	"cmp"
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
	"github.com/brolga-io/brolga/internal/console/schemas"
	"github.com/brolga-io/brolga/internal/console/view"
)

// usage is printed for --help and after an invalid command line.
const usage = `USAGE: brolga console --bootstrap host:9092[,host:9092…] [options]

  --bootstrap LIST     bootstrap servers of a cluster; repeat for each cluster
  --name NAME          display name of the preceding cluster
  --connect URL        Kafka Connect URL of the preceding cluster, as http://connect:8083 or name=URL
  --schema-registry URL
                       schema registry of the preceding cluster, as http://[user:password@]registry:8081
  --listener URL       address to listen on, with an optional base path (default http://localhost:8080)
  --certificate FILE   PEM key and certificate for an https listener; reloaded when the file changes
  --users-file FILE    console users, one name:bcrypt-hash[:read-only] per line
  --read-only          reject all changes
  --allowed-host NAME  host name to accept in addition to localhost and IP addresses
  --state-file FILE    file that stores the clusters added in the console
  --ui-dir DIR         serve the UI from a directory instead of the embedded files

Clusters can also be defined with KAFKA_CLUSTERS_0_NAME, KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS and related variables.
brolga console hash-password reads a password from standard input and prints its hash.`

// arguments are the parsed arguments of brolga console.
type arguments struct {
	Options
	listener string
}

// Run implements `brolga console`, which serves a standalone console for remote clusters. It runs until SIGTERM or
// SIGINT and returns the exit code.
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
	fmt.Fprintf(stdout, "The console is available at %s\n", where)
	<-signals
	s.Close()
	return 0
}

// parseArguments parses the command line and the environment.
func parseArguments(args, environ []string, getenv func(string) string) (arguments, error) {
	a := arguments{listener: "http://localhost:8080"}
	flags := flag.NewFlagSet("brolga console", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	var invalid error
	flags.Func("bootstrap", "", func(v string) error {
		servers := splitServers(v)
		if len(servers) == 0 {
			return errors.New("must not be empty")
		}
		a.Clusters = append(a.Clusters, ClusterOptions{Name: servers[0], Source: view.SourceCommandLine, Bootstrap: servers})
		return nil
	})
	flags.Func("name", "", func(v string) error {
		if len(a.Clusters) == 0 {
			return errors.New("must follow --bootstrap")
		}
		a.Clusters[len(a.Clusters)-1].Name = v
		return nil
	})
	flags.Func("connect", "", func(v string) error {
		if len(a.Clusters) == 0 {
			return errors.New("must follow --bootstrap")
		}
		at, err := connectors.Parse(v)
		if err != nil {
			return err
		}
		last := &a.Clusters[len(a.Clusters)-1]
		last.Connect = append(last.Connect, at)
		return nil
	})
	flags.Func("schema-registry", "", func(v string) error {
		if len(a.Clusters) == 0 {
			return errors.New("must follow --bootstrap")
		}
		// The flag package would print the rejected value, which may contain a password.
		registry, err := schemas.ParseURLs(v)
		a.Clusters[len(a.Clusters)-1].Registry, invalid = registry, cmp.Or(invalid, err)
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
	if err := flags.Parse(args); err != nil || invalid != nil {
		return a, cmp.Or(err, invalid)
	}
	if flags.NArg() > 0 {
		return a, fmt.Errorf("unexpected argument %q", flags.Arg(0))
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
		fmt.Fprintln(stderr, "No password was provided on standard input.")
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
