package ops

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/secure"
)

// secureArgs holds the options of `brolga secure`.
type secureArgs struct {
	local      localArgs
	connection connectionArgs
	dir        string
	hosts      []string
	port       int
	nodeCount  int
	check      bool
}

// RunSecure runs `brolga secure`, which creates certificates, logins and client files.
func RunSecure(env *process.Env, args []string) int {
	a := secureArgs{}
	cmd := &cobra.Command{
		Use:   "secure",
		Short: "Make certificates, an administrator and client files for a secured cluster",
		Long: `Makes all that a node with encryption, logins and rights needs: a certificate authority, a
certificate, an administrator, a configuration, and ready files for clients in Java, Python,
Node and Go and for kcat. A data directory that exists is used on.

Run it again to renew the certificate, also while the node runs. Everything else stays as it is.

With --check it makes nothing, but tells who gets in and what is open: into a node that would
start by a server.properties or, with --bootstrap-server, into each running broker.`,
		Example: `  brolga secure && brolga server brolga-secure/server.properties
  brolga secure --host broker.example.com
  brolga secure --check server.properties
  brolga lab --secure`,
		RunE: func(_ *cobra.Command, args []string) error {
			if a.check {
				if err := a.local.parse(args); err != nil {
					return err
				}
				return a.runCheck(env)
			}
			if len(args) > 0 || a.connection.given() || a.local.overrides != nil {
				return errors.New("A server.properties, --bootstrap-server and --override go with --check only")
			}
			return a.make(env)
		},
	}
	f := cmd.Flags()
	f.StringVar(&a.dir, "dir", "brolga-secure", "`directory` for all the files")
	f.StringArrayVar(&a.hosts, "host", []string{"localhost"}, "`name` or address by which clients reach the node; may be repeated")
	f.IntVar(&a.port, "port", 9092, "`port` for clients")
	f.IntVar(&a.nodeCount, "nodes", 3, "`number` of nodes that get a private key; at least 3")
	f.BoolVar(&a.check, "check", false, "tell who gets in and what is open")
	a.connection.flags(cmd)
	a.local.flags(cmd)
	return runCobra(env, cmd, args)
}

func (a *secureArgs) make(env *process.Env) error {
	if a.port < 1 || a.port > 65535 {
		return fmt.Errorf("%d is no port: it must be between 1 and 65535", a.port)
	}
	for _, host := range a.hosts {
		if host == "" || strings.ContainsAny(host, " ,/\"'`\\") {
			return fmt.Errorf("%q is no name of a host", host)
		}
	}
	data, err := filepath.Abs(config.Standalone()["log.dirs"])
	if err != nil {
		return err
	}
	d, err := secure.Make(secure.Options{
		Dir: a.dir, Hosts: a.hosts, Ports: []int{a.port}, Nodes: a.nodeCount, DataDir: data, Now: env.Now(),
	})
	if err != nil {
		return err
	}
	if d.Renewed {
		env.Outf("The certificate in %s is new, and valid until %s. Running nodes use it within ten seconds.\nAll else is as it was.\n",
			a.dir, d.Until.Format(time.DateOnly))
		return nil
	}
	at := func(name string) string { return filepath.Join(a.dir, name) }
	env.Outf(`Made %s, with certificates that are valid until %s.

Start the node:
  %s %s
or, with Docker:
  docker compose -f docker-compose.yml -f %s up --detach

Connect to it as the user admin:
  kafka-topics --bootstrap-server %s --command-config %s --list
  kcat -F %s -L
Files for Python, Node and Go are in %s.
`, a.dir, d.Until.Format(time.DateOnly), ownTool("server"), at("server.properties"), at("docker-compose.yml"),
		net.JoinHostPort(a.hosts[0], fmt.Sprint(a.port)), at("clients/client.properties"), at("clients/kcat.conf"), at("clients"))
	return nil
}
