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
	"slices"
	"strings"
	"syscall"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/connectors"
	"github.com/brolga-io/brolga/internal/console/login"
	"github.com/brolga-io/brolga/internal/console/schemas"
	"github.com/brolga-io/brolga/internal/console/sso"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/web"
)

// usage is printed for --help and after an invalid command line.
const usage = `USAGE: brolga console --bootstrap host:9092[,host:9092…] [options]

  --bootstrap LIST     bootstrap servers of a cluster; repeat for each cluster
  --name NAME          display name of the preceding cluster
  --connect URL        Kafka Connect URL of the preceding cluster, as http://connect:8083 or name=URL
  --schema-registry URL
                       schema registry of the preceding cluster, as http://[user:password@]registry:8081
  --property KEY=VALUE client property of the preceding cluster, such as security.protocol=SASL_SSL
  --listener URL       address to listen on, with an optional base path (default http://localhost:8080)
  --certificate FILE   PEM key and certificate for an https listener; reloaded when the file changes
  --users-file FILE    console users, one name:bcrypt-hash[:read-only] per line
  --read-only          reject all changes
  --allowed-host NAME  host name to accept in addition to localhost and IP addresses
  --state-file FILE    file that stores the clusters added in the console
  --ui-dir DIR         serve the UI from a directory instead of the embedded files

Single sign-on with OpenID Connect, for a cluster that accepts SASL/OAUTHBEARER:

  --oidc-issuer URL    issuer URL of the identity provider
  --oidc-client-id ID  client ID; set the secret, if any, in BROLGA_OIDC_CLIENT_SECRET
  --oidc-redirect-url URL
                       redirect URL (default: the address that the browser used, followed by /oidc/callback)
  --oidc-scopes LIST   scopes to request (default openid,profile,email)
  --oidc-parameter NAME=VALUE
                       additional parameter of the authorization request; can be repeated
  --oidc-token KIND    token to present to the brokers: access (default) or id
  --oidc-user-claim NAME
                       the brokers' sasl.oauthbearer.sub.claim.name (default sub)
  --oidc-ca-file FILE  PEM certificates to trust for the identity provider
  --oidc-required      do not accept passwords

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
		a.Clusters = append(a.Clusters, ClusterOptions{
			Name: servers[0], Source: view.SourceCommandLine, Bootstrap: servers, Properties: map[string]string{},
		})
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
	flags.Func("property", "", func(v string) error {
		// The flag package would print a rejected value, which may contain a password.
		if key, value, ok := strings.Cut(v, "="); ok && len(a.Clusters) > 0 {
			a.Clusters[len(a.Clusters)-1].Properties[key] = value
		} else {
			invalid = errors.New("--property must follow --bootstrap and have the form KEY=VALUE")
		}
		return nil
	})
	addSSOFlags(flags, &a.SSO)
	flags.StringVar(&a.listener, "listener", a.listener, "")
	flags.Func("certificate", "", func(v string) (err error) {
		a.TLS, err = web.CertificateFile(v)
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
	for i := range a.Clusters {
		if o := &a.Clusters[i]; o.Properties["sasl.jaas.config"] == "" {
			UseClusterLogin(o)
		}
	}
	a.Clusters = append(a.Clusters, env...)
	a.SSO.ClientSecret = getenv("BROLGA_OIDC_CLIENT_SECRET")
	for i := range a.Clusters {
		o := &a.Clusters[i]
		if a.SSO.Enabled() && len(o.Mechanisms) > 1 { // sasl.mechanism is not set
			o.Mechanisms = append(slices.Clone(o.Mechanisms), auth.OAuthBearer)
		}
	}
	a.BasePath = EnvironmentBase(getenv)
	return a, nil
}

func addSSOFlags(flags *flag.FlagSet, c *sso.Config) {
	c.Scopes = []string{"openid", "profile", "email"}
	flags.StringVar(&c.Issuer, "oidc-issuer", "", "")
	flags.StringVar(&c.ClientID, "oidc-client-id", "", "")
	flags.StringVar(&c.RedirectURL, "oidc-redirect-url", "", "")
	flags.Func("oidc-scopes", "", func(v string) error { c.Scopes = strings.Fields(strings.ReplaceAll(v, ",", " ")); return nil })
	flags.Func("oidc-parameter", "", func(v string) error { c.Parameters = append(c.Parameters, v); return nil })
	flags.Func("oidc-token", "", func(v string) error {
		if c.UseIDToken = v == "id"; !c.UseIDToken && v != "access" {
			return errors.New("must be access or id")
		}
		return nil
	})
	flags.StringVar(&c.UserClaim, "oidc-user-claim", "", "")
	flags.StringVar(&c.CAFile, "oidc-ca-file", "", "")
	flags.BoolVar(&c.Required, "oidc-required", false, "")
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
	hash, err := login.HashPassword([]byte(password))
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	fmt.Fprintln(stdout, hash)
	return 0
}
