package schemas

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http/httptrace"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/client"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/schema/schemaclient"
)

// tool holds the state of one invocation.
type tool struct {
	env           *process.Env
	url           string
	commandConfig string
	json          bool

	// Set by connect:
	ctx      context.Context
	props    client.Props
	registry *schemaclient.Client
}

// Run runs `brolga schema`.
func Run(env *process.Env, args []string) int {
	t := &tool{env: env}
	cmd := &cobra.Command{
		Use:   "schema",
		Short: "Manage the schemas in a schema registry",
		Example: `  brolga schema register orders-value order.avsc
  brolga schema check order-v2.avsc --topic orders
  brolga schema diff orders-value`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.PersistentFlags().StringVar(&t.url, "registry", "",
		"`URL` of the schema registry (default: schema.registry.url in --command-config, $SCHEMA_REGISTRY_URL or "+client.DefaultRegistry+")")
	cmd.PersistentFlags().StringVar(&t.commandConfig, "command-config", "", "client properties `file` with credentials and TLS settings")
	cmd.AddCommand(t.listCommand(), t.getCommand(), t.registerCommand(), t.checkCommand(), t.diffCommand(), t.deleteCommand(),
		t.exportCommand(), t.importCommand(), t.takeOverCommand())
	return admin.RunCommand(env, cmd, args)
}

// run returns a cobra handler that creates the registry client and then calls f.
func (t *tool) run(f func(args []string) error) func(*cobra.Command, []string) error {
	return func(_ *cobra.Command, args []string) error {
		if err := t.connect(); err != nil {
			return err
		}
		slow := t.env.WarnIfSlow("still waiting for the schema registry. It cannot respond while the cluster has no controller quorum " +
			"or its topic has no leader; run brolga doctor to check.")
		slow.Stop() // it runs only during a request
		defer slow.Stop()
		t.ctx = httptrace.WithClientTrace(schemaclient.RequireCurrent(t.ctx), &httptrace.ClientTrace{
			GetConn:              func(string) { slow.Reset(process.SlowResponse) },
			GotFirstResponseByte: func() { slow.Stop() },
		})
		return client.ExplainRegistryError(f(args))
	}
}

func (t *tool) connect() (err error) {
	t.ctx, t.props = context.Background(), client.Props{}
	if t.commandConfig != "" {
		if t.props, err = client.LoadProps(t.commandConfig); err != nil {
			return fmt.Errorf("Failed to read %s: %w", t.commandConfig, err)
		}
	}
	t.props["schema.registry.url"] = cmp.Or(t.url, t.props["schema.registry.url"], t.env.Getenv("SCHEMA_REGISTRY_URL"))
	urls, err := client.RegistryURLs(t.props)
	if err != nil {
		return err
	}
	// The built-in registry accepts the cluster's credentials, so the file that works for the other tools works here too.
	ownCredentials := t.props["basic.auth.user.info"]+t.props["schema.registry.basic.auth.user.info"] != ""
	if t.props["sasl.jaas.config"] != "" && !ownCredentials && !slices.ContainsFunc(urls, exposesPassword) {
		t.props.OrDefault("basic.auth.credentials.source", "SASL_INHERIT")
	}
	t.registry, err = client.NewRegistry(t.props, t.env.Now)
	return err
}

// exposesPassword reports whether credentials for u would cross the network unencrypted, or u has its own.
func exposesPassword(u *url.URL) bool {
	loopback := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
	return u.User != nil || u.Scheme != "https" && !loopback
}

func (t *tool) jsonFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&t.json, "json", false, "print the result as JSON")
}

func (t *tool) printJSON(v any) error {
	e := json.NewEncoder(t.env.Stdout)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// arguments returns a validator for the number of positional arguments, whose error shows the usage.
func arguments(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most || slices.Contains(args, "") {
			return fmt.Errorf("Usage: %s %s", cmd.Parent().CommandPath(), cmd.Use)
		}
		return nil
	}
}

// count returns a number with a noun in the singular or plural.
func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
