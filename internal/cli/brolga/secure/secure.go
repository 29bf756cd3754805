package secure

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/model/config"
)

// secureArgs holds the options of `brolga secure`.
type secureArgs struct {
	local     nodeinfo.LocalArgs
	cli       *native.Call
	dir       string
	hosts     []string
	port      int
	nodeCount int
	check     bool
}

// Command returns `brolga secure`, which generates certificates, credentials and client configuration files.
func Command(env *process.Env) *cobra.Command {
	opts := secureArgs{}
	cmd := native.New(env, native.Spec{
		Use:   "secure [--check [server.properties]]",
		Short: "Generate certificates and credentials, or audit access",
		Long: `Generates everything a node needs for encryption, authentication and authorization: a certificate
authority, a certificate, an admin user, a server configuration, and client configurations for
Java, Python, Node.js, Go and kcat. An existing data directory is reused.

Run it again to renew the certificate, even while the node is running. Nothing else is changed.

With --check, generates nothing and instead reports who can access each endpoint and which are
exposed. It checks a server.properties file or, with --bootstrap-server or --profile, every running broker.`,
		Example: `brolga secure && brolga server brolga-secure/server.properties
brolga secure --host broker.example.com
brolga secure --check server.properties
brolga lab --secure`,
		Args: opts.local.Args, Complete: []native.Names{native.Files}, Connect: native.Cluster,
		Local: func(*native.Call, []string) bool { return true },
		Run: func(c *native.Call, args []string) error {
			opts.cli = c
			switch {
			case opts.check:
				return opts.runCheck(c.Env)
			case len(args) > 0 || c.Target.Given() || len(c.Target.Props) > 0 || opts.local.Overrides != nil:
				return native.Usagef("A server.properties file, connection flags and --override can only be used with --check")
			}
			return opts.make(c.Env)
		},
	})

	flags := cmd.Flags()
	flags.StringVar(&opts.dir, "dir", "brolga-secure", "output `directory`")
	flags.StringArrayVar(&opts.hosts, "host", []string{"localhost"},
		"host `name` or IP address that clients use to reach the node; may be repeated")
	flags.IntVar(&opts.port, "port", 9092, "client listener `port`")
	flags.IntVar(&opts.nodeCount, "nodes", 3, "`number` of nodes to generate private keys for; at least 3")
	flags.BoolVar(&opts.check, "check", false, "report who can access each endpoint and which are exposed")
	opts.local.Register(cmd)
	return cmd
}

func (a *secureArgs) make(env *process.Env) error {
	if a.port < 1 || a.port > 65535 {
		return native.Usagef("Invalid port %d: must be between 1 and 65535", a.port)
	}
	for _, host := range a.hosts {
		if host == "" || strings.ContainsAny(host, " ,/\"'`\\") {
			return native.Usagef("Invalid host name %q", host)
		}
	}

	data, err := filepath.Abs(config.Standalone()["log.dirs"])
	if err != nil {
		return err
	}
	made, err := provision.Make(provision.Options{
		Dir: a.dir, Hosts: a.hosts, Ports: []int{a.port}, Nodes: a.nodeCount, DataDir: data, Now: env.Now(),
	})
	if err != nil {
		return err
	}

	result := map[string]any{"directory": a.dir, "renewed": made.Renewed, "validUntil": made.Until}
	if made.Renewed {
		env.Outf("Renewed the certificate in %s; it is valid until %s. Running nodes will load it within ten seconds.\n"+
			"Nothing else was changed.\n", a.dir, made.Until.Format(time.DateOnly))
		return a.cli.Result(result)
	}

	at := func(name string) string { return filepath.Join(a.dir, name) }
	env.Outf(`Created %s, with certificates valid until %s.

Start the node:
  %s %s
or, with Docker:
  docker compose -f docker-compose.yml -f %s up --detach

Connect as the admin user:
  brolga profile create secure --use --bootstrap-server %s --command-config %s
  kafka-topics --bootstrap-server %[6]s --command-config %[7]s --list
  kcat -F %s -L
Client configurations for Python, Node.js and Go are in %s.
`, a.dir, made.Until.Format(time.DateOnly), adminclient.BrolgaCommand("server"), at("server.properties"), at("docker-compose.yml"),
		net.JoinHostPort(a.hosts[0], fmt.Sprint(a.port)), at("clients/client.properties"), at("clients/kcat.conf"), at("clients"))
	return a.cli.Result(result)
}
