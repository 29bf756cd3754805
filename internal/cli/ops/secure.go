package ops

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/auth/provision"
	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
)

// secureArgs holds the options of `brolga secure`.
type secureArgs struct {
	local      inspect.LocalArgs
	connection inspect.ConnectionArgs
	dir        string
	hosts      []string
	port       int
	nodeCount  int
	check      bool
	json       bool
}

// RunSecure runs `brolga secure`, which generates certificates, credentials and client configuration files.
func RunSecure(env *process.Env, args []string) int {
	a := secureArgs{}
	cmd := &cobra.Command{
		Use:   "secure",
		Short: "Generate certificates, an admin user and client configurations for a secured cluster",
		Long: `Generates everything a node needs for encryption, authentication and authorization: a certificate
authority, a certificate, an admin user, a server configuration, and client configurations for
Java, Python, Node.js, Go and kcat. An existing data directory is reused.

Run it again to renew the certificate, even while the node is running. Nothing else is changed.

With --check, generates nothing and instead reports who can access each endpoint and which are
exposed. It checks a server.properties file or, with --bootstrap-server, every running broker.`,
		Example: `  brolga secure && brolga server brolga-secure/server.properties
  brolga secure --host broker.example.com
  brolga secure --check server.properties
  brolga lab --secure`,
		RunE: func(_ *cobra.Command, args []string) error {
			if a.check {
				if err := a.local.Parse(args); err != nil {
					return err
				}
				return a.runCheck(env)
			}
			if len(args) > 0 || a.connection.Given() || a.local.Overrides != nil {
				return errors.New("A server.properties file, --bootstrap-server and --override can only be used with --check")
			}
			if a.json {
				return errors.New("--json can only be used with --check")
			}
			return a.make(env)
		},
	}
	f := cmd.Flags()
	f.StringVar(&a.dir, "dir", "brolga-secure", "output `directory`")
	f.StringArrayVar(&a.hosts, "host", []string{"localhost"}, "host `name` or IP address that clients use to reach the node; may be "+
		"repeated")
	f.IntVar(&a.port, "port", 9092, "client listener `port`")
	f.IntVar(&a.nodeCount, "nodes", 3, "`number` of nodes to generate private keys for; at least 3")
	f.BoolVar(&a.check, "check", false, "report who can access each endpoint and which are exposed")
	f.BoolVar(&a.json, "json", false, "with --check, print the report as JSON")
	a.connection.Register(cmd)
	a.local.Register(cmd)
	return admin.RunCommand(env, cmd, args)
}

func (a *secureArgs) make(env *process.Env) error {
	if a.port < 1 || a.port > 65535 {
		return fmt.Errorf("Invalid port %d: must be between 1 and 65535", a.port)
	}
	for _, host := range a.hosts {
		if host == "" || strings.ContainsAny(host, " ,/\"'`\\") {
			return fmt.Errorf("Invalid host name %q", host)
		}
	}
	data, err := filepath.Abs(config.Standalone()["log.dirs"])
	if err != nil {
		return err
	}
	d, err := provision.Make(provision.Options{
		Dir: a.dir, Hosts: a.hosts, Ports: []int{a.port}, Nodes: a.nodeCount, DataDir: data, Now: env.Now(),
	})
	if err != nil {
		return err
	}
	if d.Renewed {
		env.Outf("Renewed the certificate in %s; it is valid until %s. Running nodes will load it within ten seconds.\nNothing else was "+
			"changed.\n",
			a.dir, d.Until.Format(time.DateOnly))
		return nil
	}
	at := func(name string) string { return filepath.Join(a.dir, name) }
	env.Outf(`Created %s, with certificates valid until %s.

Start the node:
  %s %s
or, with Docker:
  docker compose -f docker-compose.yml -f %s up --detach

Connect as the admin user:
  kafka-topics --bootstrap-server %s --command-config %s --list
  kcat -F %s -L
Client configurations for Python, Node.js and Go are in %s.
`, a.dir, d.Until.Format(time.DateOnly), admin.BrolgaCommand("server"), at("server.properties"), at("docker-compose.yml"),
		net.JoinHostPort(a.hosts[0], fmt.Sprint(a.port)), at("clients/client.properties"), at("clients/kcat.conf"), at("clients"))
	return nil
}
